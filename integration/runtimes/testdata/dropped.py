"""Checks the warning about a dropped loop result. Only the handlers named warns_* may cause it."""

import warnings
from contextlib import nullcontext
from datetime import UTC, datetime

import solotick

days = solotick.Calendar(unit="day", time_zone="UTC", first="2026-01-01")


def page(cursor):
    return [], None


def work(*_):
    pass


def warns_after_items(run):
    run.items(
        lambda after: (["a"], False), str, work,
    )
    work()


def warns_after_each(run):
    days.each(run, work)
    work()


def warns_after_another_each(run):
    days.each(run, work)
    work()


def checks_result_of_each(run):
    if not days.each(run, work):
        return
    work()


def warns_after_block(run):
    with nullcontext():
        if not run.final:
            solotick.current().pages(page)
    work()


def warns_after_try(run):
    try:
        run.pages(page)
    except KeyError:
        return
    work()


def warns_in_else_of_try(run):
    try:
        run.pages(page)
    except KeyError:
        pass
    else:
        work()


def warns_after_retries(run):
    for _ in range(3):
        run.pages(page)
        break
    work()


def warns_in_return(run):
    run.pages(page)
    return {"deleted": work()}


def breaks_out_of_loop(run):
    for task in ("mail", "cleanup"):
        if task == "mail":
            run.pages(page)
            break
        work()


def breaks_past_else(run):
    while True:
        with nullcontext():
            run.pages(page)
            break
        work()
    else:
        work()


def ends_with_case(run):
    match run.final:
        case False:
            run.pages(page)
        case True:
            work()


def ends_with_loop(run):
    run.pages(page)


def ends_with_loop_in_branch(run):
    if not run.final:
        run.pages(page)
    else:
        work()


def returns_result(run):
    return run.pages(page)


def returns_response(run):
    run.pages(page)
    return {"statusCode": 200}


def checks_result(run):
    if not run.pages(page):
        return
    work()


def closes_in_finally(run):
    try:
        run.pages(page)
    finally:
        work()


def returns_from_branch(run):
    if not run.final:
        run.pages(page)
        return
    work()


def asserts_like_a_test(run):
    run.pages(page)
    assert run.committed


def misses_caller_of_helper(run):
    returns_result(run)
    work()


def misses_unused_variable(run):
    _ = run.pages(page)
    work()


def misses_code_without_file(run):
    exec("run.pages(page)\nwork()")


for name, handler in list(globals().items()):
    if not hasattr(handler, "__code__") or handler.__code__.co_varnames[:1] != ("run",):
        continue
    with warnings.catch_warnings(record=True) as shown:
        warnings.simplefilter("error")
        for _ in range(2):
            with solotick.FakeRun(tick=datetime(2026, 1, 3, tzinfo=UTC)) as run:
                handler(run)
            assert run.committed, name
    assert len(shown) == 2 * name.startswith("warns_"), (name, shown)  # once for each FakeRun
    assert all(("calendar.each(" in str(warning.message)) == name.endswith("each") for warning in shown), name
    print(name)

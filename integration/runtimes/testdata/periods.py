"""Checks Calendar against a file of cases, and checks each with a FakeRun."""

import json
import sys
import zoneinfo
from contextlib import suppress
from datetime import datetime
from pathlib import Path

from solotick import Calendar, FakeRun, Period, RetryAfter, RunError, Skip


def time(text):
    return text and datetime.fromisoformat(text)


def error_of(call, *args):
    try:
        return f"no error: {call(*args)!r:.200}"
    except ValueError as error:
        return str(error)


def check_cases(file):
    for case in json.loads(Path(file).read_text()):
        calendar = Calendar(unit=case["unit"], time_zone=case["timeZone"], first=case["first"])
        run = FakeRun(since=time(case.get("since")), tick=time(case.get("tick")))
        if "error" in case:
            assert case["error"] in error_of(calendar.ended, run), (case, error_of(calendar.ended, run))
        elif "count" in case:
            assert len(calendar.ended(run)) == case["count"], case
        else:
            got = [[p.key, *(t.isoformat().replace("+00:00", "Z") for t in (p.start, p.end))] for p in calendar.ended(run)]
            assert got == case["periods"], (case, got)


days = Calendar(unit="day", time_zone="Europe/Berlin", first="2026-06-01")
tick = time("2026-06-04T02:00:00Z")


def check_each(prefix, **options):
    calls = []

    def handle(day):
        calls.append(day.key)
        if len(calls) == 2:
            raise RetryAfter(60)
        if len(calls) == 3:
            raise Skip("no data")

    run = FakeRun(tick=tick, **options)
    assert days.each(run, handle) is False
    assert days.each(run, handle) is True
    assert calls == ["2026-06-01", "2026-06-02", "2026-06-02", "2026-06-03"], calls
    assert run.skipped == {prefix + "2026-06-02": "no data"}, run.skipped


def check_commit() -> None:
    """A commit before the last period would lose the later periods."""

    def commit(_: Period) -> None:
        run.commit()

    def ignore(day: Period) -> None:
        with suppress(Exception):
            commit(day)

    def skip(day: Period) -> None:
        ignore(day)
        raise Skip("not stored")

    for handle in commit, ignore, skip:
        run = FakeRun(tick=tick)
        assert "later periods" in error_of(days.each, run, handle)
        assert not run.committed
        assert not run.skipped

        run.commit()  # ends the loop early
        assert run.committed

    run = FakeRun(tick=tick)
    assert days.each(run, lambda _: None) is True
    run.commit()

    run = FakeRun(tick=tick)
    with suppress(RunError):  # the loop cannot save its position after a commit
        days.each(run, lambda day: day.key == "2026-06-03" and run.commit())
    assert run.committed


def check_without_zone_data():
    """Must run first, because Python caches the zones that it has loaded."""
    sys.modules["tzdata"] = None
    zoneinfo.reset_tzpath([])
    assert "bundle the tzdata package" in error_of(days.ended, FakeRun(tick=tick))
    assert len(Calendar(unit="hour", time_zone="UTC", first="2026-06-04T00").ended(FakeRun(tick=tick))) == 2

    del sys.modules["tzdata"]
    zoneinfo.reset_tzpath()


check_without_zone_data()
check_cases(sys.argv[1])
check_commit()
check_each("")
check_each("final/", partitions=4, final=True)
assert "use ended" in error_of(days.each, FakeRun(tick=tick, partitions=4), sys.exit)
assert "invalid first day None" in error_of(Calendar(unit="day", time_zone="UTC", first=None).ended, FakeRun(tick=tick))
assert "to a later one" in error_of(Calendar(unit="day", time_zone="Asia/Tokyo", first="0001-01-01").ended, FakeRun(tick=tick))
assert "must have a tzinfo" in error_of(days.ended, FakeRun(tick=datetime(2026, 6, 4)))
print("passed")

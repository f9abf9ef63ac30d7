"""Handlers that were written for earlier releases. Each appends its effects to the file in EFFECTS.

The event's field "do" names a step that fails."""

import json
import os

import solotick


def step(event, name):
    if event["do"] == name:
        raise ConnectionError(f"step {name} timed out")
    with open(os.environ["EFFECTS"], "a") as effects:
        print(name, file=effects)


def three_pages(run, event):
    def page(cursor):
        number = cursor or 1
        step(event, str(number))
        return [], number + 1 if number < 3 else None

    return run.pages(page)


def logs_its_cursor(event):
    run = solotick.current()
    if run.cursor:
        print("resuming at page", json.loads(run.cursor))
    if three_pages(run, event) and event["do"] == "notify":
        raise ConnectionError("the chat webhook timed out")


def pages(event):
    if three_pages(solotick.current(), event):
        step(event, "publish")


def retried(event):
    try:
        pages(event)
    except ConnectionError:
        pages(event)


def keys(event):
    def list_after(after):
        return [key for key in "123" if key > after], False

    if solotick.current().items(list_after, str, lambda key, _: step(event, key)):
        step(event, "publish")


def tokens(event):
    def list_page(token):
        return {None: ([], "a"), "a": (["1"], "b"), "b": (["2", "3"], None)}[token]

    if solotick.current().items(list_page=list_page, key=str, handle=lambda key, _: step(event, key)):
        step(event, "publish")


def days(event):
    calendar = solotick.Calendar(unit="day", time_zone="UTC", first="2026-11-28")
    if calendar.each(solotick.current(), lambda day: step(event, day.key)):
        step(event, "publish")


def totals(event):
    """Adds one line to its partition's result for each item. The final step reports the number of lines."""
    run = solotick.current()
    results = os.environ["EFFECTS"] + ".partition"
    if run.final:
        total = 0
        for partition in range(run.partitions):
            with open(f"{results}{partition}") as result:
                total += len(result.readlines())
        step(event, f"total={total}")
        return

    def handle(key, _):
        if event["do"] == "skip":
            raise solotick.Skip("invalid")
        step(event, key)
        with open(f"{results}{run.partition}", "a") as result:
            print(key, file=result)

    open(f"{results}{run.partition}", "a").close()
    if run.items(lambda after: ([key for key in "1234" if key > after], False), str, handle) and event["do"] == f"after {run.partition}":
        raise ConnectionError(f"step after {run.partition} timed out")


def clears_its_output(event):
    if not solotick.current().cursor:
        open(os.environ["EFFECTS"], "w").close()
    pages(event)


def hourly_pages(event):
    """Takes a rule's event, so a file names the step that fails. The hour 04 has the steps 04/1 and 04/2."""
    with open(os.environ["EFFECTS"] + ".failing") as failing:
        event["do"] = failing.read()

    def page(cursor):
        step(event, f"{event['time'][11:13]}/{cursor or 1}")
        return [], None if cursor else 2

    return solotick.current().pages(page)

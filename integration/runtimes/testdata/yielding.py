"""A handler that writes three rows, yields once at the last, and retries an unfinished loop."""

import os
from pathlib import Path

import solotick

OUTPUT = Path(os.environ["OUTPUT"])
WAITED = OUTPUT.with_suffix(".waited")


def write(row):
    if row == 2 and not WAITED.exists():
        WAITED.touch()
        raise solotick.RetryAfter(60)
    with OUTPUT.open("a") as output:
        output.write(str(row))
    return []


def loop(run):
    def page(cursor):
        row = cursor or 0
        return write(row), row + 1 if row < 2 else None

    if os.environ["LOOP"] == "pages":
        return run.pages(page)
    if os.environ["LOOP"] == "items":
        return run.items(lambda after: ([key for key in "012" if key > after], False), str, lambda key, _: write(int(key)))
    hours = solotick.Calendar(unit="hour", time_zone="UTC", first="2000-01-01T00")
    return hours.each(run, lambda hour: write(hour.start.hour - run.since.hour))


for _ in range(int(os.environ["ATTEMPTS"])):
    run = solotick.current()
    if not run.cursor:
        OUTPUT.write_text("")
    if loop(run):
        break

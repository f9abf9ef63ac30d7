"""Sends one report for each day that has ended, even after missed ticks. See docs/recipes.md for the limits.

Bundle the tzdata package, in case the runtime has no time zone data.

SOLOTICK_SPEC={"finishWithin": "6h"}
FIRST_DAY=the first day to report, as YYYY-MM-DD
MAIL_URL=an API that ignores a repeated idempotency key
"""

import json
import os
from urllib.request import Request, urlopen

import solotick

days = solotick.Calendar(unit="day", time_zone="Europe/Berlin", first=os.environ.get("FIRST_DAY"))


def handler(event: object, context: object) -> None:
    finished = days.each(solotick.current(), lambda day: send_report(day, f"report/{day.key}"))
    if not finished:
        return  # the next run continues the loop


def send_report(day: solotick.Period, idempotency_key: str) -> None:
    """Replace this with your report. Select its rows with day.start <= time < day.end, never by the clock."""
    headers = {"Content-Type": "application/json", "Idempotency-Key": idempotency_key}
    urlopen(Request(os.environ["MAIL_URL"], json.dumps({"day": day.key}).encode(), headers), timeout=10).close()

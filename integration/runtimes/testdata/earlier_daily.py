"""The daily recipe as it was before Calendar. Users have copies of it, so do not change it.

SOLOTICK_SPEC={"finishWithin": "6h"}
FIRST_DAY=the first day to report, as YYYY-MM-DD
MAIL_URL=an API that ignores a repeated idempotency key
"""

import json
import os
from datetime import date, datetime, timedelta
from urllib.request import Request, urlopen
from zoneinfo import ZoneInfo  # bundle the tzdata package, in case the runtime has no time zone data

import solotick

ZONE = ZoneInfo("Europe/Berlin")


def handler(event: object, context: object) -> None:
    first = first_day()
    run = solotick.current()
    if not run.tick:
        raise ValueError("this job needs a tick: use --tick now, or a trigger that sends the scheduled time")

    days = ended_days(first, run.since, run.tick)
    finished = run.items(
        list_after=lambda after: ([day for day in days if not after or day > after], False),
        key=str,
        handle=lambda day, _: send_report(day, f"report/{day}"),  # the loop's own key changes with the tick
    )
    if not finished:
        return  # the next run continues the loop


def first_day() -> date:
    text = os.environ.get("FIRST_DAY", "")
    try:
        return date.fromisoformat(text)
    except ValueError:
        raise ValueError(f'invalid FIRST_DAY "{text}": must be the first day to report, as YYYY-MM-DD') from None


def ended_days(first: date, since: datetime | None, tick: datetime) -> list[str]:
    """Returns the days that ended between since and tick, but none before first."""
    start = max(first, since.astimezone(ZONE).date()) if since else first
    today = tick.astimezone(ZONE).date()
    return [str(start + timedelta(days=n)) for n in range((today - start).days)]


def send_report(day: str, idempotency_key: str) -> None:
    """Replace this with your report. Select its data by day, never by the clock."""
    headers = {"Content-Type": "application/json", "Idempotency-Key": idempotency_key}
    urlopen(Request(os.environ["MAIL_URL"], json.dumps({"day": day}).encode(), headers), timeout=10).close()

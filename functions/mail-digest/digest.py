"""Emails a digest of the orders placed since the last digest.

The handler needs no solotick library. It gets its interval from the run API at SOLOTICK_RUN.

If a run crashes while sending, the email may or may not have been sent. Each run therefore
saves a checkpoint before it sends. If a retry finds the checkpoint, it sends again and marks
the subject as a possible duplicate. To send at most once, return at that point instead.
"""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from functools import cache
from typing import Any
from urllib.request import urlopen

import boto3

# An order may reach the index some time after it was placed.
SETTLE_TIME = timedelta(minutes=10)

client = cache(boto3.client)  # reuse clients across runs


@dataclass
class Run:
    """The current run's interval and checkpoint state."""

    since: datetime
    tick: datetime
    send_started: bool


@dataclass
class Order:
    id: str
    placed_at: datetime
    cents: int


def handler(event: dict[str, Any], context: object) -> dict[str, int]:
    run = current_run()
    orders = list(orders_between(run.since - SETTLE_TIME, run.tick - SETTLE_TIME))
    if not orders:
        return {"orders": 0}
    subject, text = digest(orders)
    if run.send_started:
        subject += " (possible duplicate)"
    else:
        run_api("/checkpoint", {"Cursor": "sending"})
    client("sesv2").send_email(
        FromEmailAddress=os.environ["SOLOTICK_DIGEST_FROM"],
        Destination={"ToAddresses": [os.environ["SOLOTICK_DIGEST_TO"]]},
        Content={"Simple": {"Subject": {"Data": subject}, "Body": {"Text": {"Data": text}}}},
    )
    return {"orders": len(orders)}


def digest(orders: list[Order]) -> tuple[str, str]:
    """Returns the email's subject and body."""
    lines = [f"{o.placed_at:%d %b %H:%M}  {o.id:<20} {o.cents / 100:>10.2f}" for o in orders]
    total = sum(o.cents for o in orders) / 100
    return f"{len(orders)} new orders for {total:.2f}", "\n".join(lines) + "\n"


def orders_between(after: datetime, until: datetime) -> Iterator[Order]:
    """Yields the orders placed in (after, until], querying one daily partition at a time."""
    first, last = milliseconds(after) + 1, milliseconds(until)
    pages = client("dynamodb").get_paginator("query")
    day = after.date()
    while day <= until.date():
        for page in pages.paginate(
            TableName=os.environ["SOLOTICK_ORDERS_TABLE"],
            IndexName="byDay",
            KeyConditionExpression="placedOn = :day AND placedAt BETWEEN :first AND :last",
            ExpressionAttributeValues={
                ":day": {"S": day.isoformat()},
                ":first": {"N": str(first)},
                ":last": {"N": str(last)},
            },
        ):
            for item in page["Items"]:
                at = datetime.fromtimestamp(int(item["placedAt"]["N"]) / 1000, UTC)
                yield Order(item["orderId"]["S"], at, int(item["total"]["N"]))
        day += timedelta(days=1)


def milliseconds(time: datetime) -> int:
    return round(time.timestamp() * 1000)


def current_run() -> Run:
    run = run_api("/run")
    if not run["tick"] or not run["since"]:
        raise ValueError("a digest requires a tick: pass --tick")
    return Run(datetime.fromisoformat(run["since"]), datetime.fromisoformat(run["tick"]), run["cursor"] is not None)


def run_api(path: str, body: dict[str, str] | None = None) -> Any:
    """Calls the run API: POST if there is a body, otherwise GET."""
    data = None if body is None else json.dumps(body).encode()
    with urlopen(os.environ["SOLOTICK_RUN"] + path, data) as response:
        return json.load(response)

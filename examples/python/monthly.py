"""Records one fee for each customer and each month that has ended, even after missed ticks.

See docs/recipes.md for the tables and the limits.

SOLOTICK_SPEC={"finishWithin": "6h"}
FIRST_MONTH=the first month to bill, as YYYY-MM
"""

import os
import re
from datetime import date, datetime, timedelta
from decimal import Decimal
from typing import Any
from zoneinfo import ZoneInfo  # bundle the tzdata package, in case the runtime has no time zone data

import boto3
import solotick

ZONE = ZoneInfo("Europe/Berlin")
MAX_WRITES = 99  # in one page

customers = boto3.resource("dynamodb").Table("customers")


def handler(event: object, context: object) -> None:
    first = parse_month("FIRST_MONTH", os.environ.get("FIRST_MONTH", ""))
    run = solotick.current()
    if not run.tick:
        raise ValueError("this job needs a tick: use --tick now, or a trigger that sends the scheduled time")

    months = ended_months(first, run.since, run.tick)
    if not months:
        return
    if len(months) > MAX_WRITES:
        raise ValueError(f"cannot bill {len(months)} months in one run: the limit is {MAX_WRITES}, so check FIRST_MONTH")

    def page(cursor: Any) -> tuple[Any, Any]:
        start: dict[str, Any] = {"ExclusiveStartKey": cursor} if cursor else {}
        found = customers.scan(Limit=MAX_WRITES // len(months), ConsistentRead=True, **start)
        writes = [fee for customer in found["Items"] for fee in fees_for(customer, months)]
        return solotick.marshal(writes), found.get("LastEvaluatedKey")

    if not run.pages(page):
        return  # the next run continues the loop


def ended_months(first: date, since: datetime | None, tick: datetime) -> list[date]:
    """Returns the months that ended between since and tick, but none before first. A month is represented by its first day."""
    month = max(first, local_month(since)) if since else first
    months = []
    while month < local_month(tick):
        months.append(month)
        month = (month + timedelta(days=31)).replace(day=1)
    return months


def local_month(time: datetime) -> date:
    return time.astimezone(ZONE).date().replace(day=1)


def parse_month(name: str, value: object) -> date:
    if not re.fullmatch(r"[0-9]{4}-(0[1-9]|1[0-2])", str(value)):
        raise ValueError(f'invalid {name} "{value}": must be a month, as YYYY-MM')
    return date.fromisoformat(f"{value}-01")


def fees_for(customer: dict[str, Any], months: list[date]) -> list[dict[str, Any]]:
    """Returns the writes for the months in which the customer was subscribed. A late run also finds newer customers."""
    first = parse_month(f"firstMonth of customer {customer['id']}", customer.get("firstMonth", ""))
    last = parse_month(f"lastMonth of customer {customer['id']}", customer.get("lastMonth", "9999-12"))
    if not isinstance(customer.get("price"), Decimal):
        raise ValueError(f"invalid price of customer {customer['id']}: must be a number")

    return [
        {
            "Update": {
                "TableName": "fees",
                "Key": {"id": customer["id"], "month": f"{month:%Y-%m}"},
                "UpdateExpression": "SET cents = if_not_exists(cents, :price)",  # a rerun keeps an existing fee
                "ExpressionAttributeValues": {":price": customer["price"]},
            }
        }
        for month in months
        if first <= month <= last
    ]

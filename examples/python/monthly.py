"""Records one fee for each customer and each month that has ended, even after missed ticks.

See docs/recipes.md for the tables and the limits. Bundle the tzdata package, in case the runtime has no time zone data.

SOLOTICK_SPEC={"finishWithin": "6h"}
FIRST_MONTH=the first month to bill, as YYYY-MM
"""

import os
import re
from decimal import Decimal
from typing import Any

import boto3
import solotick

MAX_WRITES = 99  # in one page

calendar = solotick.Calendar(unit="month", time_zone="Europe/Berlin", first=os.environ.get("FIRST_MONTH"))
customers = boto3.resource("dynamodb").Table("customers")


def handler(event: object, context: object) -> None:
    run = solotick.current()
    months = [month.key for month in calendar.ended(run)]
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


def valid_month(name: str, value: object) -> str:
    if not re.fullmatch(r"[0-9]{4}-(0[1-9]|1[0-2])", str(value)):
        raise ValueError(f'invalid {name} "{value}": must be a month, as YYYY-MM')
    return str(value)


def fees_for(customer: dict[str, Any], months: list[str]) -> list[dict[str, Any]]:
    """Returns the writes for the months in which the customer was subscribed. A late run also finds newer customers."""
    first = valid_month(f"firstMonth of customer {customer['id']}", customer.get("firstMonth", ""))
    last = valid_month(f"lastMonth of customer {customer['id']}", customer.get("lastMonth", "9999-12"))
    if not isinstance(customer.get("price"), Decimal):
        raise ValueError(f"invalid price of customer {customer['id']}: must be a number")

    return [
        {
            "Update": {
                "TableName": "fees",
                "Key": {"id": customer["id"], "month": month},
                "UpdateExpression": "SET cents = if_not_exists(cents, :price)",  # a rerun keeps an existing fee
                "ExpressionAttributeValues": {":price": customer["price"]},
            }
        }
        for month in months
        if first <= month <= last  # keys sort by time
    ]

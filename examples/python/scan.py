"""Reminds the users who opted in. Each partition scans one segment of the table.

SOLOTICK_SPEC={"finishWithin": "6h", "partitions": 4}
SOLOTICK_PARTITIONED=true

With finishWithin, the job runs only once after missed ticks, so each user gets one reminder for them all:
https://github.com/solotick/solotick/blob/main/docs/jobs.md#kinds-of-handler
"""

from typing import Any

import boto3
import solotick
from boto3.dynamodb.conditions import Attr
from mail import send_reminder

users = boto3.resource("dynamodb").Table("users")


def handler(event: object, context: object) -> None:
    run = solotick.current()

    def list_page(token: Any) -> tuple[list[dict[str, Any]], Any]:
        start: dict[str, Any] = {"ExclusiveStartKey": token} if token else {}
        found = users.scan(FilterExpression=Attr("optIn").eq(True), Limit=100, Segment=run.partition, TotalSegments=run.partitions, **start)
        return found["Items"], found.get("LastEvaluatedKey")  # a filtered page can be empty

    finished = run.items(
        list_page=list_page,
        partitioned=True,  # Segment selects the partition, so items must not filter again
        key=lambda user: str(user["id"]),
        handle=lambda user, idempotency_key: send_reminder(str(user["id"]), idempotency_key),
    )
    if not finished:
        return  # the next run continues the loop

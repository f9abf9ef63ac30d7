"""An ordinary Lambda handler that does not use solotick."""

import boto3

bills = boto3.resource("dynamodb").Table("bills")


def handler(event: dict[str, str], context: object) -> str:
    bills.put_item(Item={"id": event["customer"], "cents": 1200})
    return "billed " + event["customer"]

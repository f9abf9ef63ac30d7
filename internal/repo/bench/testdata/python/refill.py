"""A handler that uses boto3 to reset a quota."""

import boto3

dynamodb = boto3.client("dynamodb")


def handler(event: object, context: object) -> None:
    dynamodb.update_item(
        TableName="shop",
        Key={"pk": {"S": "quota"}},
        UpdateExpression="SET credits = :n",
        ExpressionAttributeValues={":n": {"N": "100"}},
    )

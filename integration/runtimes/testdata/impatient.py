"""Increments a counter with two equal calls and a short timeout. It reports each attempt to ATTEMPT_URL."""

import os
from urllib.request import urlopen

import boto3
from botocore.config import Config

db = boto3.client("dynamodb", config=Config(read_timeout=1, retries={"max_attempts": 50}))
db.meta.events.register("before-send", lambda **_: urlopen(os.environ["ATTEMPT_URL"]).close())


def handler(event: object, context: object) -> None:
    for _ in range(2):
        db.update_item(TableName="bills", Key={"id": {"S": "a"}}, UpdateExpression="ADD written :one", ExpressionAttributeValues={":one": {"N": "1"}})

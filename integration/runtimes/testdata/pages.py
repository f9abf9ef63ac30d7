"""Writes three pages with checkpoints and then commits. Each write must apply exactly once."""

import json
import os
import urllib.request

import boto3

run = os.environ["SOLOTICK_RUN"]
calls = 0


def write(path: str, name: str) -> None:
    """Increments the named item through the AWS SDK."""
    add = {"TableName": "bills", "Key": {"id": name}, "UpdateExpression": "ADD written :one", "ExpressionAttributeValues": {":one": 1}}
    client = boto3.resource("dynamodb", endpoint_url=run + path).meta.client
    client.transact_write_items(TransactItems=[{"Update": add}])
    global calls
    calls += 1
    if calls == int(os.environ.get("DIE_AFTER", "0")):
        os._exit(9)


with urllib.request.urlopen(run + "/run") as response:
    begin = int(json.load(response)["cursor"] or 0)
for page in range(begin, 3):
    write(f"/checkpoint/{page + 1}", f"page {page}")
write("/commit", "summary")

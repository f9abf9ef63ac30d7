"""Calls the handler with an event from standard input, and prints the result."""

import json
import sys

from bill import handler
from botocore.exceptions import ClientError

print("ready", flush=True)
event = json.loads(sys.stdin.readline())
try:
    print(handler(event, None), flush=True)
except ClientError as e:
    print("ClientError", e.response["Error"]["Code"], e, flush=True)

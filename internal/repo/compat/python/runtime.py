"""A Lambda runtime client that needs no packages. Its argument names a function in handlers.py."""

import json
import os
import sys
from urllib.request import ProxyHandler, build_opener

import handlers

API = f"http://{os.environ['AWS_LAMBDA_RUNTIME_API']}/2018-06-01/runtime/invocation"
direct = build_opener(ProxyHandler({}))

while True:
    with direct.open(f"{API}/next") as invocation:
        request_id, event = invocation.headers["Lambda-Runtime-Aws-Request-Id"], json.load(invocation)
    try:
        route, body = "response", getattr(handlers, sys.argv[1])(event)
    except Exception as error:
        route, body = "error", {"errorType": type(error).__name__, "errorMessage": str(error)}
    direct.open(f"{API}/{request_id}/{route}", json.dumps(body).encode()).close()

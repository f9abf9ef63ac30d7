"""A handler with an internal extension. With FLUSH, the extension waits for the handler's end."""

import json
import os
import queue
import threading
import time
from typing import Any
from urllib.request import Request, urlopen

API = f"http://{os.environ['AWS_LAMBDA_RUNTIME_API']}/2020-01-01/extension/"
IDENTIFIER = "Lambda-Extension-Identifier"

received: queue.Queue[str] = queue.Queue()
ended = threading.Semaphore(0)


def receive(identifier: str) -> None:
    """Pass each invocation's request ID to the handler."""
    while True:
        with urlopen(Request(API + "event/next", headers={IDENTIFIER: identifier})) as response:
            received.put(json.load(response)["requestId"])
        if os.environ.get("FLUSH"):
            ended.acquire()


with urlopen(Request(API + "register", b'{"events": ["INVOKE"]}', {"Lambda-Extension-Name": "agent"})) as registered:
    threading.Thread(target=receive, args=[registered.headers[IDENTIFIER]], daemon=True).start()


def begin() -> bool:
    """Save a checkpoint if the tick has none, and report whether it had none."""
    with urlopen(os.environ["SOLOTICK_RUN"] + "/run?since=optional") as response:
        if json.load(response).get("cursor"):
            return False
    urlopen(os.environ["SOLOTICK_RUN"] + "/checkpoint", b'{"Cursor": "half"}').close()
    return True


def handler(event: dict[str, Any], context: Any) -> dict[str, Any]:
    """Check the extension's event, then do what the function's event asks for."""
    if (request := received.get()) != context.aws_request_id:
        raise ValueError(f"the extension received request {request}")
    if event["do"] == "sleep" or (event["do"] == "resume" and begin()):
        print("sleeping", flush=True)
        time.sleep(3600)
    ended.release()
    return {"pid": os.getpid()}

"""An ordinary Lambda handler that does not use solotick."""

import os
import subprocess
import time
from typing import Any


def mark(name: str) -> None:
    """Write a timestamp every 2 ms until the process is killed."""
    with open(os.path.join(os.environ["MARKS"], name), "a", encoding="ascii") as marks:
        while True:
            print(time.time_ns(), file=marks, flush=True)
            time.sleep(0.002)


def handler(event: dict[str, Any], context: Any) -> dict[str, Any]:
    """Do what the event asks for."""
    print("handler started:", event["do"], flush=True)
    if event["do"] == "fail":
        raise ValueError("no such customer")
    if event["do"] == "sleep":
        time.sleep(3600)
    if event["do"] == "mark":
        subprocess.Popen([os.environ["MARKER"], "marks", "grandchild"], start_new_session=True)
        mark("child")
    return {"event": event, "at": time.time_ns(), "pid": os.getpid(), "left": context.get_remaining_time_in_millis()}

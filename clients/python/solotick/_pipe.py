"""Sends notices through the wrapper's pipe, which the wrapper reads before each request and before the run's result."""

from __future__ import annotations

import json
import os
import stat
import sys
from collections.abc import Mapping
from contextlib import suppress
from typing import Any, NoReturn


def notify(pipe: Mapping[str, Any] | None, notice: Mapping[str, Any]) -> bool:
    """Reports whether the notice is in the pipe."""
    if not pipe:
        return False

    for target in (pipe["fd"], pipe["path"]):  # a child process may lack the descriptor
        with suppress(OSError):
            found = os.stat(target)
            if stat.S_ISFIFO(found.st_mode) and str(found.st_ino) == pipe["inode"]:
                with open(target, "wb", buffering=0, closefd=isinstance(target, str)) as file:
                    file.write(json.dumps(notice).encode() + b"\n")
                return True
    return False


def end_run(pipe: Mapping[str, Any] | None, notice: Mapping[str, Any]) -> None:
    """Sends a notice after which nothing can complete the tick. If that fails, it ends this process."""
    if not notify(pipe, notice):
        _end_process(f"cannot send {json.dumps(notice)} to the wrapper, so this process ends")


def exit_process(pipe: Mapping[str, Any] | None, reason: str) -> NoReturn:
    """Fails the run, and ends this process."""
    notify(pipe, {"Event": "Exit", "Reason": reason})
    _end_process(reason)


def _end_process(reason: str) -> NoReturn:
    try:
        os.write(2, f"solotick: {reason}\n".encode())
        sys.stdout.flush()
    finally:
        os._exit(1)  # a handler can catch sys.exit

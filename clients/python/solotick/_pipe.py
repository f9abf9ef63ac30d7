"""Sends notices through the wrapper's pipe, which the wrapper reads before each request and before the run's result."""

from __future__ import annotations

import json
import os
import signal
import stat
from collections.abc import Mapping
from contextlib import suppress
from typing import Any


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
    """Sends a notice after which nothing can complete the tick. If that fails, it kills this process."""
    if notify(pipe, notice):
        return

    try:
        os.write(2, f"solotick: cannot send {json.dumps(notice)} to the wrapper, so this process ends\n".encode())
    finally:
        os.kill(os.getpid(), signal.SIGKILL)

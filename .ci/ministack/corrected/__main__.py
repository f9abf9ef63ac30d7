"""Runs ministack with the patches that solotick's tests need.

The patches replace private functions, so they work with only one ministack version.
Each module describes its patches.
"""

import os
import signal
import threading
import time
from importlib.metadata import version

if version("ministack") != "1.5.33":
    raise SystemExit(f"these patches require ministack 1.5.33, found {version('ministack')}: verify each patch before upgrading")

from ministack.app import main  # noqa: E402

from . import aliases, conditions, functions, keys, layers, resources, schedules, simulator, stacks  # noqa: E402


def exit_with(parent):
    """Stops this server and its functions after the parent process exits."""
    while os.getppid() == parent:
        time.sleep(1)
    os.killpg(0, signal.SIGTERM)


threading.Thread(target=exit_with, args=(os.getppid(),), daemon=True).start()
for part in aliases, conditions, functions, keys, layers, resources, schedules, simulator, stacks:
    part.patch()
main()

"""Tracks the lease of each result of current(), to recognize a run that has ended."""

from __future__ import annotations

import itertools
import os
import threading
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any
from weakref import WeakKeyDictionary

if TYPE_CHECKING:
    from ._run import Run


class Leases:
    """The results of current(). It is safe for concurrent use."""

    def __init__(self) -> None:
        self._lock = threading.RLock()  # a signal handler can checkpoint while its thread holds the lock
        self._calls = itertools.count(1)
        self._leases: WeakKeyDictionary[Run, object] = WeakKeyDictionary()
        self._latest_call = 0  # the newest call that has returned
        self._latest_lease: object = None

        if hasattr(os, "register_at_fork"):  # a child must not inherit a lock that another thread holds
            os.register_at_fork(after_in_child=self._replace_lock)

    def _replace_lock(self) -> None:
        self._lock = threading.RLock()

    def next_call(self) -> int:
        """Numbers a call of current(). Call it before the request, because an ended run's response can arrive last."""
        with self._lock:
            return next(self._calls)

    def record(self, run: Run, call: int, info: Mapping[str, Any]) -> None:
        """Records the result of a call of current(), given the wrapper's response."""
        # A token alone neither identifies nor orders leases, because each trigger and partition has its own lock.
        # One lease can also span a resumed tick and the next tick, which are separate runs.
        lease = (info["token"], info.get("held"), info.get("tick"))

        with self._lock:
            self._leases[run] = lease
            if call > self._latest_call:
                self._latest_call = call
                self._latest_lease = lease

    def has_ended(self, run: Run) -> bool:
        """Reports whether a later call of current() has returned a run with another lease or tick."""
        with self._lock:
            return run in self._leases and self._leases[run] != self._latest_lease

    def sharing(self, run: Run) -> list[Run]:
        """Returns the results of current() that share a run's lease. A handler can hold several."""
        with self._lock:
            return [other for other, lease in self._leases.items() if lease == self._leases.get(run)]

"""A run for unit tests, which follows the wrapper's rules."""

from __future__ import annotations

import json
import logging
import sys
import warnings
from collections import Counter
from collections.abc import Iterable, Mapping
from contextlib import suppress
from datetime import datetime
from typing import Any

from . import _writes
from ._dropped import dropped_result
from ._run import Functions, Run, RunError, encode, overrides
from ._writes import Write

_MAX_CURSOR = 4096
_DEFAULT_MAX_CURSOR = 512
_DEFAULT_MAX_SKIPS = 5
# The wrapper's cursor for list_after has this many bytes of field names, and this many keys.
_KEY_FIELDS = 83
_KEYS_IN_CURSOR = 3


class _Yield(Exception):
    """Ends a loop that leaves work for the next run."""


class _Wait(_Yield):
    """Ends a loop whose function has raised RetryAfter."""


class FakeRun(Run):
    """A run for unit tests. Within a with statement, current() returns it.

        with solotick.FakeRun(tick=noon, since=eleven) as run:
            handler({}, None)
        assert len(run.writes) == 3

    It records requests instead of sending them, rejects invalid requests, and warns of common
    mistakes. It does not evaluate expressions. Another with statement is the tick's next run.
    Its start is never unknown: without since, the interval has no lower bound.

    yield_after=N makes a loop return False after N pages or items, as at a deadline. RetryAfter
    does so too. After an exception or RetryAfter, resume the loop in another with statement. The
    wrapper resumes only in the next run, so a handler must not retry its loop.

    loop_finished=True simulates a retry after the loop: the loop returns True without calling any
    function, and the cursor is "null" unless you pass one.

    max_cursor is the job's maxCursor. Without it, a checkpoint or key that needs more than the
    wrapper's default of 512 causes a warning. To test crashes, use `solotick invoke`."""

    def __init__(
        self, *, tick: datetime | None = None, since: datetime | None = None, cursor: str | None = None,
        token: int = 1, partition: int = 0, partitions: int = 1, final: bool = False,
        yield_after: int | None = None, loop_finished: bool = False, max_cursor: int | None = None,
    ) -> None:
        if yield_after is not None and yield_after < 1:
            raise ValueError(f"invalid yield_after {yield_after}: must be at least 1")

        super().__init__(tick=tick, since=since, cursor=cursor, token=token, partition=partition, partitions=partitions, final=final)
        self.yield_after = yield_after
        self.loop_finished = loop_finished
        self.max_cursor = _MAX_CURSOR if max_cursor is None else max_cursor
        self._warns_of_size = max_cursor is None
        self.writes: list[Write] = []
        self.checkpoints: list[str] = []
        """The saved cursors. Pass one to another FakeRun to resume from it."""
        self.committed = False
        """Whether the handler called commit, or its loop finished."""
        self.counts: Counter[str] = Counter()
        self.skipped: dict[str, str] = {}
        """The reason for each skipped key."""
        self.retry_after: float | None = None
        self._after = ""  # what restricts further requests: "a commit", "a yield" or "a finished loop"
        self._looped = False  # whether another loop would be the run's second
        self._interrupted = False  # whether this run's loop has failed or yielded
        self._completed_by_return = False  # whether the previous run has completed the tick, although committed is False
        self._shown_warnings: set[str] = set()
        self._steps = 0
        self._skips = 0
        self._tokens: list[object] = []  # the page tokens that the loop has reached, in any run
        self._resume()

    def _resume(self) -> None:
        """Sets the cursor that the next call of the handler sees."""
        if self.checkpoints:
            self.cursor = self.checkpoints[-1]
        if self.loop_finished and not self.cursor:
            self.cursor = "null"

    def __enter__(self) -> FakeRun:
        if self._completed_by_return:
            self._warn_once(
                "a handler that returns completes its tick, even without commit, so the wrapper would not start this run: "
                "to leave work for the next run, use pages or items; if the test catches an error, catch it outside the `with` statement"
            )

        self._completed_by_return = False
        self._interrupted = False
        self._resume()
        if self._after != "a commit":
            self._after = ""
            self._looped = False
            self._steps = 0
            self.retry_after = None
        overrides.append(self)
        return self

    def __exit__(self, error_type: object = None, *_: object) -> None:
        self._completed_by_return = error_type is None and not self.committed and not self._interrupted
        overrides.remove(self)

    def _send(self, route: str, body: dict[str, Any]) -> Any:
        sent = json.loads(encode(body))
        if route == "count":
            if any(type(n) is not int for n in sent.values()):
                raise RunError("SerializationException", f"invalid count {body}: must be an integer")
            self.counts.update(body)
            return
        commits_after_loop = self._after == "a finished loop" and route == "commit"
        if self._after and not commits_after_loop:
            raise _refused(f"{route} is not allowed after {self._after}")
        if route == "checkpoint":
            _check_cursor(body["Cursor"], self.max_cursor)
            self._warn_of_size("a checkpoint", len(body["Cursor"].encode()))
        self._write(body["TransactItems"])
        if route == "checkpoint":
            self.checkpoints.append(body["Cursor"])
        else:
            self.committed = True
            self._after = "a commit"

    def _warn_once(self, message: str) -> None:
        """Warns without failing a test that treats warnings as errors, because the handler can be correct."""
        if message in self._shown_warnings:
            return

        self._shown_warnings.add(message)
        with suppress(Exception):  # a test can replace showwarning
            if _may_raise_recorded_warnings():
                print(f"solotick: {message}", file=sys.stderr)
            else:  # pytest hides the stderr of a test that passes, but shows its warnings
                warnings.showwarning(UserWarning(f"solotick: {message}"), UserWarning, "FakeRun", 0)

    def _warn_of_size(self, subject: str, needed: int) -> None:
        if self._warns_of_size and needed > _DEFAULT_MAX_CURSOR:
            self._warns_of_size = False
            warnings.warn(
                f"{subject} needs a maxCursor of {needed} bytes, but the wrapper's default is {_DEFAULT_MAX_CURSOR}: "
                "shorten it, or raise maxCursor in SOLOTICK_SPEC and pass the same max_cursor to FakeRun",
                stacklevel=1,
            )

    def _write(self, writes: list[Write]) -> None:
        sent = json.loads(encode(writes))
        for problem in _writes.problems(sent):
            raise RunError("SerializationException", problem)
        if len(writes) > _writes.MAX_WRITES:
            raise _refused(f"the transaction has {len(writes)} writes: must be at most {_writes.MAX_WRITES}")

        repeated = _repeated_item(sent)
        if repeated:
            self._warn_once(f"DynamoDB rejects a transaction with two writes to one item: merge the writes to {repeated}")
        self.writes += writes

    def _loop(self, start: dict[str, Any], functions: Functions) -> bool:
        if dropped := dropped_result():
            self._warn_once(f"{dropped}; behind the wrapper, every run fails here")
        if self._interrupted and self in overrides:  # without a with statement, the end of a run is unknown
            self._warn_once(
                "the loop was called again in the same run, which fails or loses pages behind the wrapper: "
                "remove the handler's retry, or start the test's next run in another `with` statement"
            )

        if self._after == "a yield" and self._looped:
            return False
        if self._after == "a commit":
            raise _refused("a loop is not allowed after a commit")
        if self._looped:
            raise _refused("a run can have only one loop: do not call it again to retry the code after it")
        if start.get("MaxSkips", 0) < 0:
            raise _refused("max_skips must not be negative")
        if start["Start"] == "items" and self.partitions > 1 and not self.final and start["Partitioned"] == start["Shared"]:
            raise _refused("set exactly one of partitioned (the list has one partition's items) and shared (it has all items) in the loop")
        self._after = ""
        self._looped = True
        items = self._token_items if start.get("Tokens") else self._key_items
        loop = self._pages if start["Start"] == "pages" else items
        try:
            if self.loop_finished:
                logging.getLogger("solotick").warning("the loop has already finished, so this run skips it: variables that the loop fills are empty")
            else:
                loop(start, functions, json.loads(self.cursor or "null"))
        except _Yield as end:
            self._after = "a yield"
            self._interrupt(resumable=isinstance(end, _Wait))
            return False
        except BaseException:
            self._interrupt(resumable=True)
            raise
        self.loop_finished = True
        self.committed = True
        self._after = "a finished loop"
        return True

    def _interrupt(self, *, resumable: bool) -> None:
        """Ends an unfinished loop. If a test calls its handler again, the handler's setup must see a cursor."""
        self._interrupted = True
        self._looped = not resumable
        self._resume()

    def _pages(self, _start: Mapping[str, Any], functions: Functions, cursor: Any) -> None:
        while True:
            self._step()
            reply = self._call(functions, "page", {"cursor": cursor})
            if reply["Next"] is None:
                return self._write(reply["TransactItems"])
            cursor = self._advance(reply["Next"], reply["TransactItems"])

    def _key_items(self, start: Mapping[str, Any], functions: Functions, cursor: Any) -> None:
        after = (cursor or {}).get("after_item", "")
        more = True
        seen = {after}
        while more:
            listed = self._call(functions, "list", {"after": after})
            more = listed["More"]
            if more and not listed["Keys"]:
                raise _refused("list_after returned no items, but reported more: use list_page for a list that can have empty pages")
            _check_keys(listed["Keys"], seen, (self.max_cursor - _KEY_FIELDS) // _KEYS_IN_CURSOR)
            self._warn_of_size("an item key", _KEY_FIELDS + _KEYS_IN_CURSOR * max(map(_size, listed["Keys"]), default=0))
            for index, after in enumerate(listed["Keys"]):
                if start.get("Partitioned") or self.owns(after):
                    self._handle(start, functions, index, after)
                self._advance({"after_item": after})

    def _token_items(self, start: Mapping[str, Any], functions: Functions, cursor: Any) -> None:
        token, handled = (cursor["token"], cursor["handled"]) if cursor else (None, [])
        if token not in self._tokens or token is None:  # the list starts, or a test has replaced the cursor
            self._tokens = [token]
        while True:
            listed = self._call(functions, "list_page", {"cursor": token})
            _check_keys(listed["Keys"], set(), _MAX_CURSOR)
            if listed["Next"] is not None and listed["Next"] in self._tokens:
                raise _refused(f"the page token {listed['Next']!r:.200} is repeated")
            own = {key: index for index, key in enumerate(listed["Keys"]) if start.get("Partitioned") or self.owns(key)}
            cursor_size = _size(_compact(token)) + 11 * len(own) + max(map(_size, own), default=0) + 100
            if cursor_size > _MAX_CURSOR:
                raise _refused(f"a page of {len(own)} items and its token do not fit in a cursor of {_MAX_CURSOR} bytes: use smaller pages")
            for key, index in own.items():
                if key not in handled:
                    self._handle(start, functions, index, key)
                    handled.append(key)
                    self.checkpoints.append(_compact({"token": token, "handled": handled}))
            if listed["Next"] is None:
                return
            token = listed["Next"]
            handled = []
            self._tokens.append(token)
            self.checkpoints.append(_compact({"token": token, "handled": handled}))

    def _handle(self, start: Mapping[str, Any], functions: Functions, index: int, key: str) -> None:
        self._step()
        reply = self._call(functions, "handle", {"index": index, "idempotency_key": f"fake-{key}"})
        if "Skip" not in reply:
            self._skips = 0
        elif self._skips >= (start["MaxSkips"] or _DEFAULT_MAX_SKIPS):
            raise _refused(f'item "{key}": {reply["Skip"]}; it was not skipped, because the previous {self._skips} were')
        else:
            self.skipped[key] = reply["Skip"]
            self._skips += 1

    def _step(self) -> None:
        if self._steps == self.yield_after:
            raise _Yield
        self._steps += 1

    def _call(self, functions: Functions, name: str, call: Mapping[str, Any]) -> dict[str, Any]:
        reply = functions[name](call)
        encode(reply)

        if self._after == "a commit":
            self._warn_once(
                "commit was called inside the loop, so the wrapper fails the loop and drops the page's writes: "
                "to end the loop early, raise your own exception, catch it in the handler, and then call commit"
            )

        if "RetryAfter" in reply:
            self.retry_after = reply["RetryAfter"]
            raise _Wait
        return reply

    def _advance(self, cursor: object, writes: Iterable[Write] = ()) -> object:
        """Saves a loop's cursor, unless the loop has been there before and so would never end."""
        text = json.dumps(cursor, separators=(",", ":"))
        if text == self.cursor or text in self.checkpoints:
            raise _refused(f"the position {text} is repeated")
        if self._after:  # the page function has called commit
            raise _refused(f"checkpoint is not allowed after {self._after}")
        _check_cursor(_compact(cursor), _MAX_CURSOR)  # maxCursor does not limit a page token
        self._write(list(writes))
        self.checkpoints.append(text)
        return cursor


def _refused(message: str) -> RunError:
    return RunError("RunRefused", message)


def _may_raise_recorded_warnings() -> bool:
    """Detects pytest.warns if warnings are errors. It records with an "always" filter, and then raises unexpected warnings."""
    actions = [action for action, *_ in warnings.filters]
    return "error" in actions and ("always", None, Warning, None, 0) in warnings.filters


def _repeated_item(writes: list[Write]) -> str | None:
    """Describes the first item that two actions name. It ignores a Put, whose key attributes are unknown."""
    actions = [action for write in writes for action in write.values() if action]
    targets = [(action.get("TableName"), action.get("Key")) for action in actions]
    for table, key in targets:
        if table and key and targets.count((table, key)) > 1:
            return f"{key!r:.200} in table {table!r:.200}"
    return None


def _compact(value: object) -> str:
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def _size(text: str) -> int:
    """Returns a string's size in a cursor."""
    return len(_compact(text).encode()) - 2


def _check_cursor(cursor: object, limit: int) -> None:
    if not isinstance(cursor, str) or not 0 < len(cursor.encode()) <= limit:
        raise _refused(f"invalid cursor {cursor!r:.200}: must be a string of 1 to {limit} bytes")


def _check_keys(keys: list[str], seen: set[str], limit: int) -> None:
    for key in keys:
        if not 0 < _size(key) <= limit:
            raise _refused(f"invalid item key {key!r:.200}: must have 1 to {limit} bytes as JSON")
        if key in seen:
            raise _refused(f'item key "{key}" is repeated')
        seen.add(key)

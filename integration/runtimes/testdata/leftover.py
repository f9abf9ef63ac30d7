"""Handlers that use a Run after its invocation."""

import functools
import threading
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress

import solotick

pool = ThreadPoolExecutor()
started, resumed = threading.Event(), threading.Event()
leftovers: list[Future[object]] = []
cached_run = functools.cache(solotick.current)


def add(key: str) -> list[solotick.Write]:
    increment = {"UpdateExpression": "ADD written :one", "ExpressionAttributeValues": {":one": {"N": "1"}}}
    return [{"Update": {"TableName": "bills", "Key": {"id": {"S": key}}, **increment}}]


def late_write() -> list[solotick.Write]:
    """Waits for the next invocation, and returns a write."""
    started.set()
    resumed.wait()
    return add("a")


def new_loop(run: solotick.Run) -> bool:
    writes = late_write()
    return run.pages(lambda _: (writes, None))


tasks: dict[str, Callable[[solotick.Run], object]] = {
    "commit": lambda run: run.commit(late_write()),
    "checkpoint": lambda run: run.checkpoint("late", late_write()),
    "count": lambda run: run.count("late", len(late_write())),
    "new loop": new_loop,
    "running loop": lambda run: run.pages(lambda _: (late_write(), None)),
}


def handler(event: dict[str, str], context: object) -> str:
    """The event's field "do" names the task that a failing run leaves behind."""
    run = solotick.current()
    if event["do"]:
        leftovers.append(pool.submit(tasks[event["do"]], run))
        started.wait()
        raise OSError("status 503")

    resumed.set()
    error = leftovers.pop().exception()

    pool.submit(solotick.current).result().checkpoint("own", add("b"))
    run.commit(add("c"))
    return error.code if isinstance(error, solotick.RunError) else str(error or "accepted")


def cached(event: object, context: object) -> None:
    with suppress(Exception):
        cached_run().commit(add("a"))

"""Warns about a handler that drops the result of its loop and continues.

The check reads the source of the call, so it also works if the loop finishes. It sees only the calling function."""

from __future__ import annotations

import ast
import functools
import linecache
import sys
import warnings
from contextlib import suppress

_LOOPS = {"items": "run.items", "pages": "run.pages", "each": "calendar.each"}
_CALLER = 3  # the frames are this module's, _loop, items or pages, and then their caller


def warn_if_result_dropped() -> None:
    """Checks the statement that started a loop. Only the method _loop may call it."""
    with suppress(Exception):  # the check must never fail a run
        caller = sys._getframe(_CALLER)
        if caller.f_globals.get("__package__") == __package__:  # Calendar.each
            caller = sys._getframe(_CALLER + 1)
        _check(caller.f_code.co_filename, caller.f_lineno)


@functools.cache  # warns once for each line
def _check(file: str, line: int) -> None:
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # the parser would repeat its warnings about the file
        module = ast.parse("".join(linecache.getlines(file)))
    parents = {child: node for node in ast.walk(module) for child in ast.iter_child_nodes(node)}
    for statement in parents:
        method = _dropped_loop(statement, line)
        if method and _does_work(_next_statement(statement, parents)):
            warning = UserWarning(
                f"solotick: the result of {method} is dropped, so the code after it also runs if the loop is unfinished: "
                f"write `if not {_LOOPS[method]}(...): return`"
            )
            # Unlike warn, showwarning never raises the warning. Unlike a log record, pytest shows it for a test that passes.
            warnings.showwarning(warning, UserWarning, file, line)


def _dropped_loop(node: ast.AST, line: int) -> str | None:
    """Returns the loop's name if the node is a statement on the line that consists only of the loop's call."""
    if not isinstance(node, ast.Expr) or not isinstance(node.value, ast.Call):
        return None
    method: str | None = getattr(node.value.func, "attr", None)
    on_line = node.lineno <= line <= (node.end_lineno or node.lineno)
    return method if on_line and method in _LOOPS else None


def _next_statement(node: ast.AST, parents: dict[ast.AST, ast.AST]) -> ast.AST | None:
    """Returns the statement of the same function that runs after a node. It omits finally blocks, which run even after a return."""
    while not isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.Module)):
        parent = parents[node]
        following = [statement for statement in _rest_of_block(node, parent) if not isinstance(statement, ast.Pass)]
        if following and not isinstance(following[0], (ast.Break, ast.Continue)):
            return following[0]
        node = parent
    return None


def _rest_of_block(node: ast.AST, parent: ast.AST) -> list[ast.AST]:
    for name in ("body", "orelse", "finalbody"):
        block: list[ast.AST] = getattr(parent, name, [])
        if name == "body" and isinstance(parent, ast.Try):
            block = [*parent.body, *parent.orelse]
        if node in block:
            return block[block.index(node) + 1:]
    return []


def _does_work(statement: ast.AST | None) -> bool:
    if statement is None or isinstance(statement, (ast.Raise, ast.Assert)):  # a test can call a loop itself, and then assert
        return False
    if isinstance(statement, ast.Return):
        return any(isinstance(node, ast.Call) for node in ast.walk(statement))
    return True

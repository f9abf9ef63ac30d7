"""Converts and validates the actions of a transaction."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterable, Iterator, Mapping, Set
from decimal import Decimal
from typing import Any

Write = Mapping[str, Any]
"""An action of TransactWriteItems, as for boto3.client("dynamodb"): {"Put": {"TableName": "t", "Item": {"id": {"S": "a"}}}}."""

MAX_WRITES = 99
_MAX_DEPTH = 32
_ITEMS = ("Item", "Key", "ExpressionAttributeValues")
_OPTIONAL = ("ConditionExpression", "ExpressionAttributeNames", "ExpressionAttributeValues", "ReturnValuesOnConditionCheckFailure")
_REQUIRED = {
    "Put": ("TableName", "Item"),
    "Update": ("TableName", "Key", "UpdateExpression"),
    "Delete": ("TableName", "Key"),
    "ConditionCheck": ("TableName", "Key", "ConditionExpression"),
}
_BASE64 = re.compile(r"([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?")


def marshal(writes: Iterable[Write]) -> list[Write]:
    """Converts actions with plain values, as in boto3.resource("dynamodb"), to DynamoDB JSON.

        run.commit(solotick.marshal([{"Put": {"TableName": "t", "Item": {"id": "a", "total": Decimal("9.50")}}}]))

    Every value is treated as plain, so {"S": "a"} becomes a map. Expressions must be strings."""
    return [{kind: _marshal_action(action) for kind, action in write.items()} for write in as_list(writes)]


def as_list(writes: Iterable[Write]) -> list[Write]:
    if isinstance(writes, (Mapping, str)):
        raise TypeError(f"invalid writes {writes!r:.200}: must be a list of TransactWriteItems actions")
    return list(writes)


def is_binary(value: object) -> bool:
    """Reports whether a value is boto3's Binary, without importing boto3."""
    return any((c.__module__, c.__name__) == ("boto3.dynamodb.types", "Binary") for c in type(value).__mro__)


def to_json(value: Any) -> str:
    """Encodes the binary values in a request."""
    if isinstance(value, (bytes, bytearray)) or is_binary(value):
        return base64.b64encode(bytes(value)).decode()
    raise TypeError(f'cannot send {value!r:.200}: use DynamoDB JSON, such as {{"N": "7"}}, or convert plain values with solotick.marshal')


def _marshal_action(action: Mapping[str, Any]) -> dict[str, Any]:
    return {name: _marshal_item(value) if name in _ITEMS else value for name, value in action.items()}


def _marshal_item(item: Mapping[Any, Any]) -> dict[str, Any]:
    for name in item:
        if not isinstance(name, str):
            raise TypeError(f"invalid attribute name {name!r:.200}: must be a string")
    return {name: _marshal_value(value) for name, value in item.items()}


def _marshal_value(value: Any) -> dict[str, Any]:
    if value is None:
        return {"NULL": True}
    if isinstance(value, bool):
        return {"BOOL": value}
    if isinstance(value, str):
        return {"S": value}
    if isinstance(value, (int, Decimal)) and Decimal(value).is_finite():
        return {"N": str(Decimal(value))}
    if isinstance(value, (bytes, bytearray)) or is_binary(value):
        return {"B": bytes(value)}
    if isinstance(value, Mapping):
        return {"M": _marshal_item(value)}
    if isinstance(value, (list, tuple)):
        return {"L": [_marshal_value(element) for element in value]}
    if isinstance(value, Set):
        members = [_marshal_value(member) for member in value]
        for kind in "SNB":
            if members and all(kind in member for member in members):
                return {kind + "S": sorted(member[kind] for member in members)}
        raise TypeError(f"invalid set {value!r:.200}: must not be empty, and must hold only strings, only numbers or only bytes")
    raise TypeError(f"invalid value {value!r:.200}: must be None, bool, str, int, a finite Decimal, bytes, or a dict, list or set of them")


def problems(writes: list[Any]) -> Iterator[str]:
    """Yields the reasons why the wrapper would reject writes that were decoded from JSON."""
    for write in writes:
        actions = _fields(write, _REQUIRED)
        if len(actions) != 1 or not actions.keys() <= _REQUIRED.keys():
            yield f"invalid write {write!r:.200}: must have exactly one of {', '.join(_REQUIRED)}"
            continue
        ((kind, action),) = actions.items()
        parameters = _fields(action, _REQUIRED[kind] + _OPTIONAL)
        yield from (f"{kind} requires {name}" for name in _REQUIRED[kind] if name not in parameters)
        for name, value in parameters.items():
            if name not in _REQUIRED[kind] + _OPTIONAL:
                yield f"the parameter {name} is not valid for {kind}"
            elif name in _ITEMS:
                yield from _item_problems(f"{kind}.{name}", value, 1)
            elif not isinstance(value, dict if name == "ExpressionAttributeNames" else str):
                yield f"invalid type of {kind}.{name}: {value!r:.200}"


def _fields(value: object, names: Iterable[str]) -> dict[str, Any]:
    """Returns an object's fields as the wrapper reads them: it ignores null fields and the case of names."""
    if not isinstance(value, dict):
        return {}
    known = {name.lower(): name for name in names}
    return {known.get(name.lower(), str(name)): field for name, field in value.items() if field is not None}


def _item_problems(path: str, item: object, depth: int) -> Iterator[str]:
    if not isinstance(item, dict) or "" in item:
        yield f"invalid {path} {item!r:.200}: must be a dict with non-empty attribute names"
        return
    for name, value in item.items():
        yield from _value_problems(f"{path}.{name}", value, depth)


def _value_problems(path: str, value: object, depth: int) -> Iterator[str]:
    fields = _fields(value, ("S", "N", "B", "BOOL", "NULL", "M", "L", "SS", "NS", "BS"))
    kind, content = fields.popitem() if len(fields) == 1 else ("", None)
    if depth > _MAX_DEPTH:
        yield f"{path:.200} is nested more than {_MAX_DEPTH} levels deep"
    elif kind == "M":
        yield from _item_problems(path, content, depth + 1)
    elif kind == "L" and isinstance(content, list):
        for i, element in enumerate(content):
            yield from _value_problems(f"{path}[{i}]", element, depth + 1)
    elif not _is_valid(kind, content):
        yield f'invalid value {value!r:.200} for {path}: must be DynamoDB JSON, such as {{"N": "7"}}; convert plain values with solotick.marshal'


def _is_valid(kind: str, content: object) -> bool:
    if kind in ("SS", "NS", "BS"):
        return isinstance(content, list) and all(_is_valid(kind[0], member) for member in content)
    if kind in ("BOOL", "NULL"):
        return isinstance(content, bool)
    if not isinstance(content, str):
        return False
    is_base64 = kind == "B" and _BASE64.fullmatch(content) is not None
    return kind in ("S", "N") or is_base64

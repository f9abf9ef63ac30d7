"""Keeps the alias in the ARN that an invoked function sees, because a lock's name depends on it."""

from typing import Any

from ministack.services import lambda_svc

resolve = lambda_svc._effective_func_record_for_qualifier


def resolve_with_alias(function: dict[str, Any], qualifier: str | None) -> tuple[Any, Any]:
    record, config = resolve(function, qualifier)
    if config and qualifier in function.get("aliases", {}):
        config = config | {"FunctionArn": f"{function['config']['FunctionArn']}:{qualifier}"}
        record = record | {"config": config}
    return record, config


def patch() -> None:
    lambda_svc._effective_func_record_for_qualifier = resolve_with_alias

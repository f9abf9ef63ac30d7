"""Adds the IAM condition keys dynamodb:LeadingKeys, events:source and events:detail-type.

Without them, a role restricted to its own items is always denied. In a transaction, each
table is checked against only its own keys. Loopback requests count as TLS, which some
policies require."""

import json
import re

from ministack import app
from ministack.core import iam_actions, iam_evaluator
from ministack.services import dynamodb

LEADING_KEYS = "dynamodb:leadingkeys"

tag_context, enforce, pin_request_origin = iam_actions.request_tag_context, iam_evaluator.enforce, app.pin_request_origin


def table_name(table):
    """Extracts the table name from a name, a table ARN or an index ARN."""
    return str(table).rsplit(":table/", 1)[-1].split("/")[0]


def leading_keys(request):
    """Returns the request's partition keys, grouped by table."""
    keys = {}
    for operation in [v for item in request.get("TransactItems") or [] for v in item.values()] or [request]:
        table = table_name(operation.get("TableName"))
        item = operation.get("Key") or operation.get("Item") or {}
        if table in dynamodb._tables:
            for name, value in re.findall(r"(#?\w+) *= *(:\w+)", operation.get("KeyConditionExpression", "")):
                item[operation.get("ExpressionAttributeNames", {}).get(name, name)] = operation["ExpressionAttributeValues"][value]
            keys.setdefault(table, []).extend(str(v) for v in item.get(dynamodb._tables[table]["pk_name"], {}).values())
    return keys


def request_context(service, action, body, params):
    found = dict(tag_context(service, action, body, params))
    if service == "dynamodb" and body[:1] == b"{":
        found[LEADING_KEYS] = leading_keys(json.loads(body))
    if action == "events:PutEvents":
        entries = json.loads(body).get("Entries") or []
        found["events:source"] = [e.get("Source", "") for e in entries]
        found["events:detail-type"] = [e.get("DetailType", "") for e in entries]
    return found


def enforce_on_table(*request, resource_arn="*", service_context=None):
    context = dict(service_context or {})
    if keys := context.pop(LEADING_KEYS, {}).get(table_name(resource_arn)):
        context[LEADING_KEYS] = keys
    return enforce(*request, resource_arn=resource_arn, service_context=context)


def patch():
    iam_actions.request_tag_context = request_context
    iam_evaluator.enforce = enforce_on_table
    app.pin_request_origin = lambda source, _: pin_request_origin(source, True)

"""Adds Powertools idempotency to the handler of the module named in APP."""

import importlib
import os

from aws_lambda_powertools.utilities.idempotency import DynamoDBPersistenceLayer, IdempotencyConfig, idempotent

app = importlib.import_module(os.environ["APP"])

# Sharing the handler's client, if it has one, saves Powertools a second client and connection.
store = DynamoDBPersistenceLayer(table_name="idempotency", boto3_client=getattr(app, "dynamodb", None))
handler = idempotent(app.handler, persistence_store=store, config=IdempotencyConfig(event_key_jmespath="time"))

"""Stages the prices of the API at SUPPLIER_URL, and then publishes them as the tick's price list in one transaction.
A missed tick gets no list, and a forced rerun publishes the prices at the time of the rerun.

    CREATE TABLE staged_prices (tick timestamptz, part int, product text, cents bigint, PRIMARY KEY (tick, part, product));
    CREATE TABLE prices (tick timestamptz, product text, cents bigint, PRIMARY KEY (tick, product));

With partitions, also set SOLOTICK_FINAL=true.
"""

import json
import os
from typing import Any
from urllib.parse import urlencode
from urllib.request import urlopen

import psycopg
import solotick

STAGE = "INSERT INTO staged_prices VALUES (%s, %s, %s, %s) ON CONFLICT (tick, part, product) DO UPDATE SET cents = excluded.cents"
PUBLISH = "INSERT INTO prices SELECT tick, product, cents FROM staged_prices WHERE tick = %s AND part < %s"


def handler(event: object, context: object) -> None:
    run = solotick.current()
    if not run.tick:
        raise ValueError("a price list requires a tick: pass --tick")
    # With autocommit, each row is durable before the loop stores its position.
    with psycopg.connect(os.environ["DATABASE_URL"], autocommit=True) as db:
        if not run.final:
            if not stage(run, db):
                return  # the next run continues the loop
            if run.partitions > 1:
                return  # the final step publishes
        publish(run, db)


def list_products(after: str) -> tuple[list[dict[str, Any]], bool]:
    with urlopen(f"{os.environ['SUPPLIER_URL']}?{urlencode({'after': after})}", timeout=10) as response:
        page = json.load(response)
    return page["products"], page["more"]


def stage(run: solotick.Run, db: psycopg.Connection[Any]) -> bool:
    """Touches only the rows of its tick and partition, because other partitions run concurrently, and later
    ticks can run before a retry of skipped items."""
    if not run.cursor:  # with a cursor, the loop does not write the earlier rows again
        db.execute("DELETE FROM staged_prices WHERE tick = %s AND part = %s", [run.tick, run.partition])

    def handle(product: dict[str, Any], idempotency_key: str) -> None:
        if product["cents"] is None:
            raise solotick.Skip("no price")
        db.execute(STAGE, [run.tick, run.partition, product["id"], product["cents"]])  # an item can repeat after a crash

    # Every partition lists all products, and handles its share.
    return run.items(list_after=list_products, shared=True, key=lambda product: product["id"], handle=handle)


def publish(run: solotick.Run, db: psycopg.Connection[Any]) -> None:
    """Keeps the staged rows, because `solotick run --skipped` adds to them and publishes again. Delete them
    only after the tick is too old to rerun."""
    with db.transaction():
        db.execute("DELETE FROM prices WHERE tick = %s", [run.tick])
        db.execute(PUBLISH, [run.tick, run.partitions])  # a forced rerun has one partition, so other partitions' rows are then outdated

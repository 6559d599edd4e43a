"""Requests that commit: the quickstart beside its bare statements, and the rate of sagas."""
import os
import re
import sqlite3
import subprocess
import time
import uuid
from collections.abc import Callable, Iterator
from contextlib import closing
from functools import partial
from pathlib import Path

import psycopg  # type: ignore[import-not-found]
from programs import Program, drom, filled, free_port, new_file
from results import Race, require_equal
from web import TURN, load, serve, wait_for_port

ORDER = '{"customer":"ada","item":"tea"}'
SHARING = 32  # orders in a commit


def statements(count: int, new_id: str) -> list[str]:
    """What that many orders cannot do without, in two transactions. Reading and marking the events are left out."""
    accept = ["INSERT INTO orders (customer, item) VALUES ('ada', 'tea') RETURNING id",
              f"INSERT INTO outbox_orders (key, type, payload) VALUES ('7', 'order.created', '{ORDER}')"]
    ship = [f"INSERT INTO drom_inbox (consumer, message_id) VALUES ('shipping', {new_id}) ON CONFLICT DO NOTHING",
            "INSERT INTO shipments VALUES (7, 'tea')"]
    return ["BEGIN", *accept * count, "COMMIT", "BEGIN", *ship * count, "COMMIT"]


class Sqlite:
    """A new database."""

    def __init__(self) -> None:
        self.file = new_file(".db")
        self.bean = filled("database.yaml", type="sqlite", place=f"file: {self.file}", id="INTEGER")

    def number(self, query: str) -> int:
        with closing(sqlite3.connect(self.file)) as db:
            return int(db.execute(query).fetchone()[0])

    def bare_rate(self, sharing: int, _pipelined: bool) -> float:
        script = statements(sharing, "hex(randomblob(18))")
        with closing(sqlite3.connect(self.file, isolation_level=None)) as db:
            db.execute("PRAGMA synchronous = FULL")
            orders, start = 0, time.perf_counter()
            while time.perf_counter() - start < TURN:
                for statement in script:
                    db.execute(statement).fetchall()
                orders += sharing
            return orders / (time.perf_counter() - start)


class Postgres:
    """A new database. The program reaches it at `port`, if that is a proxy's."""

    def __init__(self, port: int = 0) -> None:
        self.name = "peers_" + uuid.uuid4().hex[:8]
        with psycopg.connect(os.environ["DROM_TEST_POSTGRES"], autocommit=True) as server:
            server.execute(f"CREATE DATABASE {self.name}")
        self.url = os.environ["DROM_TEST_POSTGRES"].replace("dbname=postgres", f"dbname={self.name}")
        url = re.sub(r"port=\d+", f"port={port}", self.url) if port else self.url
        self.bean = filled("database.yaml", type="postgres", place=f"url: {url}", id="BIGSERIAL")

    def run(self, *statements: str) -> list[tuple[int]]:
        with psycopg.connect(self.url, autocommit=True) as db:
            last = [db.execute(statement) for statement in statements][-1]
            return list(last) if last.description else []

    def number(self, query: str) -> int:
        return self.run(query)[0][0]

    def bare_rate(self, sharing: int, pipelined: bool) -> float:
        text = ";\n".join(statements(sharing, "gen_random_uuid()::text")).replace('":"', '": "') + ";"
        script = new_file(".sql", f"\\startpipeline\n{text}\n\\endpipeline" if pipelined else text)
        said = subprocess.check_output(["pgbench", "-n", "-Mprepared", "-c10", f"-T{TURN}", "-f", script, self.url], text=True)
        return sharing * float(re.findall(r"tps = ([\d.]+)", said)[0])


Store = Callable[[], Sqlite | Postgres]


def started(start: Callable[..., Program], port: int, *files: str | Path) -> Program:
    program = serve(start, port, *files)
    wait_for_port(program, port)
    return program


def quickstart(batch: bool = False) -> tuple[str | Path, ...]:
    """With `batch`, as in examples/quickstart. Without, every release runs it."""
    if not batch:
        return (filled("orders.yaml", accepted="", shipped=""),)
    return (filled("orders.yaml", accepted="batch: 64", shipped="batch: 500"),)


def order_rate(store: Store, run: Callable[..., Program] = drom, check: Callable[[], None] = lambda: None, batch: bool = False,
               connections: int = 64) -> float:
    """From the first request to the last shipment. `check` is called before the program ends."""
    db, port = store(), free_port()
    with started(run, port, db.bean, *quickstart(batch)) as program:
        start = time.perf_counter()
        load(port, "/orders", connections, TURN, ORDER)
        program.wait_until(lambda: db.number("SELECT (SELECT count(*) FROM orders) - (SELECT count(*) FROM shipments)") <= 0, 0.01)
        seconds = time.perf_counter() - start
        check()
    shipped = db.number("SELECT count(*) FROM shipments")
    require_equal("one shipment for an order", shipped, db.number("SELECT count(DISTINCT order_id) FROM shipments"))
    return shipped / seconds


def bare_order_rate(store: Store, sharing: int = 1, pipelined: bool = False) -> float:
    db = store()
    with started(drom, free_port(), db.bean, *quickstart()):  # creates the tables
        pass
    return db.bare_rate(sharing, pipelined)


def saga_rate(start: Callable[..., Program], store: Store) -> float:
    db, port = store(), free_port()
    with started(start, port, db.bean, filled("saga.yaml")):
        rate = load(port, "/orders", 64, TURN, ORDER)
    whole = db.number("SELECT count(*) FROM (SELECT 1 FROM work GROUP BY id HAVING count(*) = 3 AND count(DISTINCT step) = 3) AS s")
    require_equal("each answered saga has its three rows", whole >= 0.99 * rate * TURN, True)
    return rate


def orders(name: str, store: Store, target: float) -> Iterator[Race]:
    yield Race(f"quickstart without batch on {name}, orders/s", "its bare statements", target).run(
        partial(order_rate, store), partial(bare_order_rate, store))


def batched_orders(name: str, store: Store, peer: str, target: float | None, pipelined: bool = False) -> Iterator[Race]:
    yield Race(f"quickstart on {name}, orders/s", peer, target).run(
        partial(order_rate, store, batch=True), partial(bare_order_rate, store, SHARING, pipelined))


RACES: dict[str, Callable[[], Iterator[Race]]] = {
    "quickstart-sqlite": partial(batched_orders, "SQLite", Sqlite, f"its bare statements, {SHARING} in a commit", 0.75),
    "quickstart-postgres": partial(batched_orders, "PostgreSQL", Postgres, f"its bare statements, {SHARING} in a commit", 0.75),
    "quickstart-pipeline": partial(batched_orders, "PostgreSQL", Postgres, "the same in one round trip", None, pipelined=True),
    "orders-sqlite": partial(orders, "SQLite", Sqlite, 2),
    "orders-postgres": partial(orders, "PostgreSQL", Postgres, 1.1),
}

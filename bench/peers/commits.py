"""Requests that commit: the quickstart beside its bare statements, and sagas beside an earlier release."""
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
from programs import RELEASE, Program, drom, filled, free_port, new_file, release
from results import Race, require_equal
from web import TURN, load, serve, wait_for_port

ORDER = '{"customer":"ada","item":"tea"}'
# What an order cannot do without, in two transactions. Reading and marking the event are left out.
STATEMENTS = (
    "BEGIN", "INSERT INTO orders (customer, item) VALUES ('ada', 'tea') RETURNING id",
    f"INSERT INTO outbox_orders (key, type, payload) VALUES ('7', 'order.created', '{ORDER}')", "COMMIT",
    "BEGIN", "INSERT INTO drom_inbox (consumer, message_id) VALUES ('shipping', {uuid}) ON CONFLICT DO NOTHING",
    "INSERT INTO shipments VALUES (7, 'tea')", "COMMIT")


class Sqlite:
    """A new database."""

    def __init__(self) -> None:
        self.file = new_file(".db")
        self.bean = filled("database.yaml", type="sqlite", place=f"file: {self.file}", id="INTEGER")

    def number(self, query: str) -> int:
        with closing(sqlite3.connect(self.file)) as db:
            return int(db.execute(query).fetchone()[0])

    def bare_rate(self) -> float:
        statements = [text.replace("{uuid}", "hex(randomblob(18))") for text in STATEMENTS]
        with closing(sqlite3.connect(self.file, isolation_level=None)) as db:
            db.execute("PRAGMA synchronous = FULL")
            orders, start = 0, time.perf_counter()
            while time.perf_counter() - start < TURN:
                for statement in statements:
                    db.execute(statement).fetchall()
                orders += 1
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

    def bare_rate(self) -> float:
        script = new_file(".sql", ";\n".join(STATEMENTS).replace("{uuid}", "gen_random_uuid()::text").replace('":"', '": "') + ";")
        said = subprocess.check_output(["pgbench", "-n", "-Mprepared", "-c10", f"-T{TURN}", "-f", script, self.url], text=True)
        return float(re.findall(r"tps = ([\d.]+)", said)[0])


Store = Callable[[], Sqlite | Postgres]


def started(start: Callable[..., Program], port: int, *files: Path) -> Program:
    program = serve(start, port, *files)
    wait_for_port(program, port)
    return program


def order_rate(store: Store, run: Callable[..., Program] = drom, check: Callable[[], None] = lambda: None) -> float:
    """From the first request to the last shipment. `check` is called before the program ends."""
    db, port = store(), free_port()
    with started(run, port, db.bean, filled("orders.yaml")) as program:
        start = time.perf_counter()
        load(port, "/orders", 64, TURN, ORDER)
        program.wait_until(lambda: db.number("SELECT (SELECT count(*) FROM orders) - (SELECT count(*) FROM shipments)") <= 0, 0.05)
        seconds = time.perf_counter() - start
        check()
    shipped = db.number("SELECT count(*) FROM shipments")
    require_equal("one shipment for an order", shipped, db.number("SELECT count(DISTINCT order_id) FROM shipments"))
    return shipped / seconds


def bare_order_rate(store: Store) -> float:
    db = store()
    with started(drom, free_port(), db.bean, filled("orders.yaml")):  # creates the tables
        pass
    return db.bare_rate()


def saga_rate(start: Callable[..., Program], store: Store) -> float:
    db, port = store(), free_port()
    with started(start, port, db.bean, filled("saga.yaml")):
        rate = load(port, "/orders", 64, TURN, ORDER)
    whole = db.number("SELECT count(*) FROM (SELECT 1 FROM work GROUP BY id HAVING count(*) = 3 AND count(DISTINCT step) = 3) AS s")
    require_equal("each answered saga has its three rows", whole >= 0.99 * rate * TURN, True)
    return rate


def orders(name: str, store: Store, target: float) -> Iterator[Race]:
    yield Race(f"quickstart on {name}, orders/s", "its bare statements", target).run(
        partial(order_rate, store), partial(bare_order_rate, store))


def sagas(name: str, store: Store, target: float) -> Iterator[Race]:
    yield Race(f"64 sagas at once on {name}, sagas/s", f"release {RELEASE}", target).run(
        partial(saga_rate, drom, store), partial(saga_rate, release, store))


RACES: dict[str, Callable[[], Iterator[Race]]] = {
    "orders-sqlite": partial(orders, "SQLite", Sqlite, 2),
    "orders-postgres": partial(orders, "PostgreSQL", Postgres, 1.1),
    "sagas-sqlite": partial(sagas, "SQLite", Sqlite, 0.9),
    "sagas-postgres": partial(sagas, "PostgreSQL", Postgres, 1.25),
}

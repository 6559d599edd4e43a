"""The rows and changes of a table to Kafka: Debezium, and the route that `drom import-debezium` writes for it."""
import json
import os
import subprocess
import time
import urllib.request
from collections.abc import Iterator
from functools import partial

import psycopg  # type: ignore[import-not-found]
from brokers import Mover
from channels import Outbox, Record, Topic, kafka
from programs import DEBEZIUM, Program, drom, filled, free_port, java, new_file
from results import SCALE, Race, require_equal

ROW = "'customer ' || n, rpad(n || ' ', 100, 'x'), n / 100.0, n % 2 = 0, '2026-01-01Z'::timestamptz + n * interval '1 s'"
LOADED = int(300_000 * SCALE)
CONVERTERS = {f"{part}.converter{name}": value for part in ("key", "value")
              for name, value in (("", "org.apache.kafka.connect.json.JsonConverter"), (".schemas.enable", "false"))}


class Table(Outbox):
    def __init__(self) -> None:
        super().__init__("customers")
        self.run("CREATE TABLE customers (id bigserial PRIMARY KEY, name text, note text, total numeric(12, 2), active boolean, "
                 "at timestamptz)")
        self.columns = "INSERT INTO customers (name, note, total, active, at)"

    def fill(self, count: int) -> None:
        """Each row in a transaction of its own."""
        self.run("SET synchronous_commit = off",
                 f"DO $$ BEGIN FOR n IN 1..{count} LOOP {self.columns} VALUES ({ROW}); COMMIT; END LOOP; END $$", "CHECKPOINT")

    def connector(self) -> tuple[Topic, dict[str, str]]:
        topic = Topic(suffix=".public.customers")
        name = topic.name.partition(".")[0]
        return topic, {
            "name": name, "connector.class": "io.debezium.connector.postgresql.PostgresConnector", "plugin.name": "pgoutput",
            "database.hostname": "127.0.0.1", "database.port": str(psycopg.conninfo.conninfo_to_dict(self.url)["port"]),
            "database.user": "postgres", "database.dbname": self.name, "slot.name": name.replace("-", "_"), "topic.prefix": name,
            "table.include.list": "public.customers", "poll.interval.ms": "5", "max.batch.size": "8192", "max.queue.size": "32768",
                       **CONVERTERS}

    def drop_slots(self) -> None:
        while self.run("SELECT 1 FROM pg_replication_slots WHERE active AND database = current_database()"):
            time.sleep(0.1)
        self.run("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = current_database()")


class Connect:
    """One JVM for all connectors, so that it stays warm."""

    def __init__(self) -> None:
        self.port, offsets = free_port(), new_file(".offsets")
        offsets.unlink()
        self.program = java(DEBEZIUM, "org.apache.kafka.connect.cli.ConnectStandalone",
                            filled("connect.properties", kafka=kafka(), offsets=offsets, port=self.port))
        self.program.wait_for_line("Kafka Connect started")

    def call(self, method: str, path: str, settings: dict[str, str] | None = None) -> None:
        urllib.request.urlopen(urllib.request.Request(f"http://127.0.0.1:{self.port}/connectors/{path}", json.dumps(settings).encode(),
                                                      {"Content-Type": "application/json"}, method=method)).close()


def imported(settings: dict[str, str]) -> Program:
    connector = new_file(".json", json.dumps(settings | {"bootstrap.servers": kafka()}))
    route = subprocess.check_output([os.environ["DROM_PROGRAM"], "import-debezium", connector], text=True, stderr=subprocess.DEVNULL)
    return drom(new_file(".yaml", route.replace("takeOver", "#")))


def rows_in(records: list[Record], prefix: str) -> list[tuple[bytes, str]]:
    """Keys, schemas and new rows, without the prefix that is in the names of schemas."""
    bare = [(key.replace(prefix.encode(), b""), json.loads(value.replace(prefix.encode(), b""))) for key, value in records]
    return sorted((key, json.dumps([value.get("schema"), value.get("payload", value)["after"]])) for key, value in bare)


def load_rate(program: Program, topic: Topic) -> float:
    """From the first record on, so the start does not count."""
    program.wait_until(topic.count)
    start, first = time.perf_counter(), topic.count()
    program.wait_until(lambda: topic.count() >= LOADED)
    return (LOADED - first) / (time.perf_counter() - start)


def streams(connect: Connect, with_schemas: bool) -> Iterator[Race]:
    tables, subject = (Table(), Table()), "changes with schemas" if with_schemas else "changes of a table"
    schemas = {f"{part}.converter.schemas.enable": json.dumps(with_schemas) for part in ("key", "value")}
    (our_topic, our_settings), (their_topic, their_settings) = (table.connector() for table in tables)
    ours, theirs = Mover(imported(our_settings | schemas), tables[0], our_topic), Mover(connect.program, tables[1], their_topic)
    connect.call("PUT", their_settings["name"] + "/config", their_settings | schemas)
    with ours.program:
        ours.program.wait_for_line("has read all rows")
        connect.program.wait_until(lambda: tables[1].run("SELECT 1 FROM pg_stat_replication JOIN pg_stat_activity USING (pid) "
                                                         "WHERE datname = current_database()"))
        require_equal(subject, rows_in(ours.sample(), our_settings["name"]), rows_in(theirs.sample(), their_settings["name"]))
        theirs.rate(100_000 if with_schemas else 250_000)
        race = Race(f"{subject} to Kafka, rows/s", "Debezium", 1 if with_schemas else 1.5)
        yield race.run(partial(ours.rate, 50_000), partial(theirs.rate, 50_000))
        peaks = [mover.program.megabytes("VmHWM") for mover in (ours, theirs)]
        if not with_schemas:
            yield Race("peak memory for the changes, MB", "Debezium", 5, True, peaks[:1], peaks[1:])
    connect.call("DELETE", their_settings["name"])
    for table in tables:
        table.drop_slots()


def beside_debezium() -> Iterator[Race]:
    connect, full = Connect(), Table()
    full.run(f"{full.columns} SELECT {ROW} FROM generate_series(1, {LOADED}) AS n", "VACUUM ANALYZE customers", "CHECKPOINT")

    def their_load() -> float:
        topic, settings = full.connector()
        connect.call("PUT", settings["name"] + "/config", settings)
        rate = load_rate(connect.program, topic)
        connect.call("DELETE", settings["name"])
        full.drop_slots()
        return rate

    def our_load() -> float:
        topic, settings = full.connector()
        with imported(settings) as program:
            rate = load_rate(program, topic)
        full.drop_slots()
        return rate

    with connect.program:
        their_load()
        yield Race("first load of a table to Kafka, rows/s", "Debezium", 1.6).run(our_load, their_load)
        yield from streams(connect, with_schemas=False)
        yield from streams(connect, with_schemas=True)


RACES = {"tables": beside_debezium}

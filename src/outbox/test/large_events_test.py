"""Each source that reads a database drains a backlog of large events in little memory. Argument: the program `drom`.

DROM_LARGE_EVENTS changes the number of events of 1 MB."""
import collections
import json
import os
import re
import sys
import time
import unittest
import uuid
from pathlib import Path

from durable_nodes import Cluster, Node, available
from http_mock import HttpMock
from ports import free_port
from rig import TIMEOUT_S, until

PROGRAM = ""
SMALL, LARGE, KEYS = 600, int(os.environ.get("DROM_LARGE_EVENTS", "1000")), 100
COUNT = SMALL + LARGE + 1  # the last event exceeds the bound of a read
PEAK_MAX_MB = 150
RETRIES = "initialDelay=50ms&maxDelay=200ms&maximumAttempts=0"
MAPPED = "format=mapped&table=docs&keyColumn=k&sentPolicy=delete"


def size_of(number):
    return 10 if number <= SMALL else 1_000_000 if number < COUNT else 9_000_000


class Receiver(HttpMock):
    """Fails the first large events, and is slow with the next."""

    def __init__(self, port):
        self.got, self.large = {}, 0
        super().__init__(port=port, keep_alive=True)

    def answer(self, request):
        found = re.search(rb"#(\d+):", request.body)
        number = int(found[1])
        if number > SMALL:
            self.large += 1
            if self.large <= 10:
                return 500
            if self.large <= 40:
                time.sleep(0.1)
        self.got.setdefault((request.path, number), request.body.index(b"#", found.end()) - found.end())
        return 200


class LargeEvents(unittest.TestCase):
    def prepare(self, kind, *sources, steps=""):
        if not available(kind):
            self.skipTest("no server")
        self.port, self.sources = free_port(), sources
        routes = "".join(f'\n- from: {{ uri: {json.dumps(uri)}, steps: [{steps}to: "http://127.0.0.1:{self.port}/{n}?httpMethod=POST"] }}'
                         for n, uri in enumerate(sources))
        self.cluster = self.enterContext(Cluster(PROGRAM, kind, routes))
        self.sql = self.cluster.sql
        if kind == "postgres":
            self.addCleanup(self.drop_slots)

    def drop_slots(self):
        ours = "pg_replication_slots WHERE database = current_database()"
        until(lambda: self.cluster.count(ours + " AND active") == 0, "the slots are free")
        self.sql("SELECT pg_drop_replication_slot(slot_name) FROM " + ours)

    def start(self):
        node = Node(self.cluster)
        self.addCleanup(node.kill)
        return node

    def run_until(self, line):
        node = self.start()
        node.until_match(line)
        self.assertEqual(node.stop(), 0)

    def fill(self, into, more="", small=10):
        size = f"CASE WHEN i <= {SMALL} THEN {small} WHEN i < {COUNT} THEN 1000000 ELSE 9000000 END"
        payload, numbers = {
            "postgres": (f"'#' || i || ':' || repeat('xxxxxxxxxx', {size} / 10) || '#'", f"generate_series(1, {COUNT}) AS i"),
            "mysql": (f"concat('#', i, ':', repeat('xxxxxxxxxx', {size} / 10), '#')", f"(SELECT seq AS i FROM seq_1_to_{COUNT}) AS n"),
            "sqlite": (f"'#' || i || ':' || hex(zeroblob({size} / 2)) || '#'",
                       f"(WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {COUNT}) SELECT i FROM n)"),
        }[self.cluster.kind]
        settings = "SET default_toast_compression = lz4; " * (self.cluster.kind == "postgres")
        self.sql(f"{settings}INSERT INTO {into} SELECT i % {KEYS}, {payload}{more} FROM {numbers}")

    def drain(self, ordered=True, sizes=size_of, outage="running: "):
        """The target is down at first."""
        node = self.start()
        node.until_match(outage)
        time.sleep(2)
        receiver = self.enterContext(Receiver(self.port))
        until(lambda: len(receiver.got) == COUNT * len(self.sources), lambda: f"all events; {len(receiver.got)} came", 0.1, 5 * TIMEOUT_S)
        peak = int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{node.process.pid}/status").read_text())[1]) // 1024
        print(f"{peak} MB ", end="", file=sys.stderr)
        last = collections.Counter()
        for (path, number), size in receiver.got.items():
            self.assertEqual(size, sizes(number))
            self.assertTrue(not ordered or last[path, number % KEYS] < number, f"event {number} was overtaken")
            last[path, number % KEYS] = number
        self.assertLess(peak, PEAK_MAX_MB)

    def outbox(self, kind, *options, table="outbox_x", started="running: "):
        self.prepare(kind, *(f"outbox:x?{RETRIES}&{one}" for one in options))
        self.run_until(started)
        self.fill(table + (" (`key`, payload)" if kind == "mysql" else " (key, payload)"))
        self.drain()

    def test_claim_postgres(self):
        self.outbox("postgres", "mode=claim")

    def test_claim_mysql(self):
        self.outbox("mysql", "mode=claim")

    def test_claim_sqlite(self):
        self.outbox("sqlite", "sentPolicy=delete")

    def test_log(self):
        self.outbox("postgres", "mode=log", table="outbox_x_log")

    def test_cdc(self):
        self.outbox("postgres", f"mode=cdc&slot=s{uuid.uuid4().hex}", table="outbox_x_log", started="the replication stream is read")

    def test_subscribers(self):
        self.outbox("postgres", "subscriber=a", "subscriber=b")

    def test_subscriber_of_a_log(self):
        self.outbox("postgres", "mode=log&subscriber=a", table="outbox_x_log")

    def test_tenant(self):
        self.prepare("postgres", f"outbox:x?{RETRIES}&tenants=shop*")
        self.sql("CREATE SCHEMA shop1")
        self.cluster.drom("outbox", "init", "--table", "shop1.outbox_x", "--apply")
        self.fill("shop1.outbox_x (key, payload)")
        self.drain()

    def test_table_without_a_counter(self):
        self.prepare("postgres", f"outbox:x?{RETRIES}&{MAPPED}&createdColumn=at")
        self.sql("CREATE TABLE docs (k text, payload text, at timestamptz UNIQUE, id uuid PRIMARY KEY DEFAULT gen_random_uuid())")
        self.fill("docs", ", now() + i * interval '1 microsecond'")
        self.drain()

    def query(self, kind, columns, options=""):
        self.prepare(kind, f"sql:SELECT * FROM docs ORDER BY id?delay=1ms{options}&onConsume=DELETE FROM docs WHERE id = :#id",
                     steps="setBody: { simple: '${body[payload]}' }, ")
        self.sql(f"CREATE TABLE docs (k text, {columns} PRIMARY KEY)")
        self.fill("docs (k, payload)")
        self.drain(ordered=False)

    def test_sql_source(self):
        self.query("postgres", "payload text, id serial", "&maxMessagesPerPoll=8")

    def test_whole_query_postgres(self):
        self.query("postgres", "payload text, id serial")

    def test_whole_query_mysql(self):
        self.query("mysql", "payload longtext, id serial")

    def test_whole_query_sqlite(self):
        self.query("sqlite", "payload text, id integer")

    def capture(self, options=""):
        self.prepare("postgres", f"debezium-postgres:x?tableIncludeList=public.docs&slotName=s{uuid.uuid4().hex}{options}")
        self.sql("CREATE TABLE docs (k text, payload text, id serial PRIMARY KEY)")

    def test_capture_snapshot(self):
        self.capture()
        self.fill("docs")
        self.drain(ordered=False)

    def test_capture_stream(self):
        self.capture("&snapshotMode=never")
        self.run_until("reads replication slot")
        self.fill("docs")
        self.drain(ordered=False, outage="nothing is sent")

    def test_capture_of_values_that_an_update_leaves_unchanged(self):
        self.capture("&snapshotMode=never")
        self.sql("ALTER TABLE docs ALTER payload SET STORAGE EXTERNAL")
        self.fill("docs", small=3000)
        self.run_until("reads replication slot")
        self.sql("UPDATE docs SET k = 'other'")
        self.drain(ordered=False, sizes=lambda number: max(3000, size_of(number)))


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main(verbosity=2)

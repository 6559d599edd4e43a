"""Replicas, applications and schemas share a database: starts, our DDL, and `drom status`. Argument: the program `drom`."""
import json
import os
import re
import subprocess
import sys
import tempfile
import unittest
import urllib.parse

import durable_nodes
import sqlserver
from topology import PATIENCE_S, Engine, Node, require, until

BEAN = '- beans: [ { name: db, type: drom.%s, properties: { url: "%s", init: "%s" } } ]\n'
STORES = """
- beans:
    - { name: sagas, type: drom.sqlSagaService }
    - { name: inbox, type: drom.sqlIdempotentRepository }
    - { name: claims, type: drom.sqlClaimStore }
    - { name: keys, type: drom.idempotencyKeys }
- from: { uri: "outbox:orders",
          steps: [ saga: { name: trip, correlation: { constant: a }, steps: [ sagaStep: { name: a, steps: [log: a] } ] } ] }
- from: { uri: "seda:jobs?durable=true", steps: [log: a] }
"""


def call(*command, code=0):
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert done.returncode == code, (command, done.returncode, done.stdout, done.stderr)
    return done.stdout.strip()


class Shared:
    name = f"shared{os.getpid()}"
    own_sql = staticmethod(str)

    def drom(self, *words, code=0):
        return call(sys.argv[1], *words, "--url", self.url, code=code)

    def run_together(self, count, url, init=""):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        engines = [Engine(folder, f"e{i}", BEAN % (self.bean, url, self.own_sql(init)) + STORES).start() for i in range(count)]
        for engine in engines:
            until(engine.ready, "the replica is ready")
        for engine in engines:
            self.assertEqual(engine.stop(), 0)

    def test_replicas_that_start_together_run_init_in_turn(self):
        self.run_together(3, self.url, "CREATE TABLE IF NOT EXISTS seeds (id int PRIMARY KEY); INSERT INTO seeds SELECT 1 "
                          f"WHERE NOT EXISTS (SELECT 1 FROM seeds); {self.sleep}")

    def test_status_finds_an_outbox_in_another_schema_that_never_had_a_relay(self):
        table = f"{self.name}_sales.events"
        self.sql(f"CREATE SCHEMA {self.name}_sales")
        self.drom("outbox", "init", "--table", table, "--apply")
        self.sql(f"INSERT INTO {table} (payload, created_at) VALUES ('a', '2020-01-01')")
        self.assertRegex(self.drom("status", code=2), f"late +outbox:{table}:")


class Pooled(Shared, unittest.TestCase):
    bean, sleep, variable = "postgres", "SELECT pg_sleep(0.3)", "DROM_TEST_POSTGRES_POOLER"

    def setUp(self):
        if self.variable not in os.environ:
            self.skipTest(f"{self.variable} is not set")
        server, database = os.environ["DROM_TEST_POSTGRES"], f"{self.name}_{abs(hash(self.id()))}"
        call("psql", server, "-c", f"CREATE DATABASE {database}")
        self.addCleanup(call, "psql", server, "-c", f"DROP DATABASE {database} WITH (FORCE)")
        self.direct, self.url = f"{server} dbname={database}", f"{os.environ[self.variable]} dbname={database}"

    def sql(self, text):
        return call("psql", "-qtA", self.direct, "-c", text)

    def test_status_sees_all_stores_of_a_schema_and_only_its_name_selects_one_for_a_change(self):
        self.sql("CREATE SCHEMA tenant")
        for schema in "public", "tenant":
            self.run_together(1, f"{self.direct} options=-csearch_path={schema}")
            self.sql(f"INSERT INTO {schema}.outbox_orders (payload, status) VALUES ('a', 'dead')")
        stores = [store["id"] for store in json.loads(self.drom("status", "--json", code=2))["stores"]]
        own = [store for store in stores if "@" not in store]
        self.assertCountEqual([store.split(":")[0] for store in own], ["outbox", "saga", "timer"])
        self.assertCountEqual(stores, own + [f"{store}@tenant" for store in own])
        console = Node([sys.argv[1], "console", "--url", self.url], self.enterContext(tempfile.TemporaryDirectory()) + "/log").start()
        self.addCleanup(console.kill)
        address, token = until(lambda: re.search(r"(http://[\d.:]+)\S*token=([\w-]+)", console.log()), "the link").groups()
        shown = json.loads(call("curl", "-sH", f"Authorization: Bearer {token}", f"{address}/api/v1/stores"))
        self.assertCountEqual([store["id"] for store in shown["stores"]], stores)
        self.drom("dlq", "retry", "--all")
        self.assertEqual(self.sql("SELECT status FROM tenant.outbox_orders"), "dead")
        self.drom("dlq", "retry", "--store", "outbox:orders@tenant")
        self.assertEqual(self.sql("SELECT status FROM tenant.outbox_orders"), "due")


class Postgres(Pooled):
    variable = "DROM_TEST_POSTGRES"

    def test_an_overloaded_pool_keeps_the_transactions_of_a_split_apart(self):
        """Every fifth part fails in its second statement. Parts of 300 kB overfill the buffers of a pipeline."""
        with durable_nodes.Cluster(sys.argv[1], "postgres", """
- errorHandler: { deadLetterChannel: { deadLetterUri: "sql:INSERT INTO dead VALUES (:#${header.n})" } }
- from:
    uri: timer:once?repeatCount=1&delay=0
    steps:
      - to: sql:SELECT n, repeat('x', 300000) AS text FROM generate_series(1, 100) AS n
      - split:
          simple: "${body}"
          parallelProcessing: true
          steps:
            - setHeader: { name: n, simple: "${body[n]}" }
            - transacted:
                steps:
                  - to: "sql:INSERT INTO parts VALUES (:#n, :#text) RETURNING text?noop=true"
                  - to: "sql:SELECT 1 / (:#n % 5)"
""") as cluster:
            cluster.sql("CREATE TABLE parts (n int, text text); CREATE TABLE dead (n int)")
            routes = cluster.folder / "routes.yaml"
            routes.write_text(routes.read_text().replace("properties: {", "properties: {poolSize: 2, "))
            durable_nodes.Node(cluster)
            cluster.until(lambda: cluster.count("parts") + cluster.count("dead") >= 100, "all parts")
            self.assertEqual(cluster.sql("SELECT n FROM parts WHERE length(text) = 300000 ORDER BY n"),
                             [[str(n)] for n in range(100) if n % 5])
            self.assertEqual(cluster.sql("SELECT n FROM dead ORDER BY n"), [[str(n)] for n in range(5, 101, 5)])

    def test_a_missing_index_of_a_large_outbox_is_built_beside_its_writers(self):
        init, insert = ("outbox", "init", "--name", "orders", "--apply"), "INSERT INTO outbox_orders (payload) SELECT 'a'"
        self.drom(*init)
        self.sql(f"DROP INDEX outbox_orders_due; {insert} FROM generate_series(1, 15000)")
        with subprocess.Popen(["psql", "-q", self.direct], stdin=subprocess.PIPE, text=True) as writer:
            print(f"BEGIN; {insert};", file=writer.stdin, flush=True)
            sessions = "FROM pg_stat_activity WHERE datname = current_database() AND"
            until(lambda: self.sql(f"SELECT 1 {sessions} state = 'idle in transaction' AND query LIKE 'INSERT%'"), "a transaction is open")
            build = subprocess.Popen([sys.argv[1], *init, "--url", self.url], stderr=subprocess.DEVNULL)
            self.addCleanup(build.kill)
            waiting = f"{sessions} query LIKE 'CREATE INDEX CONCURRENTLY%' AND wait_event = 'virtualxid'"
            until(lambda: self.sql(f"SELECT 1 {waiting}"), "the build waits")
            self.sql(f"{insert}; SELECT pg_cancel_backend(pid) {waiting}")
            self.assertEqual(build.wait(PATIENCE_S), 1)
        self.drom(*init)
        self.assertEqual(self.sql("SELECT indisvalid FROM pg_index WHERE indexrelid = 'outbox_orders_due'::regclass"), "t")


@unittest.skipUnless("DROM_TEST_MARIADB" in os.environ, "DROM_TEST_MARIADB is not set")
class Mariadb(Shared, unittest.TestCase):
    bean, sleep = "mysql", "SELECT sleep(0.3)"

    def setUp(self):
        self.server = urllib.parse.urlsplit(os.environ["DROM_TEST_MARIADB"])
        self.url = self.server._replace(path=self.name).geturl()
        self.sql(f"CREATE DATABASE {self.name}")
        self.addCleanup(self.sql, f"DROP DATABASE {self.name}; DROP DATABASE IF EXISTS {self.name}_sales")

    def sql(self, text):
        at = self.server
        return call("mariadb", "--no-defaults", f"-h{at.hostname}", f"-P{at.port}", f"-u{at.username}",
                    f"--password={at.password or ''}", "-e", text)


@sqlserver.cases
class SqlServer(Shared, unittest.TestCase):
    bean, own_sql = "sqlserver", staticmethod(sqlserver.tsql)

    def setUp(self) -> None:
        scratch = self.enterContext(sqlserver.Scratch())
        self.url, self.sql = scratch.url, scratch.rows
        self.sleep = "SELECT count(*) FROM pg_sleep(0.3)" if sqlserver.is_babelfish() else "WAITFOR DELAY '00:00:00.3'"


if __name__ == "__main__":
    require("DROM_TEST_POSTGRES" in os.environ or sqlserver.URL, "PostgreSQL")
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])

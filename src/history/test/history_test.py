#!/usr/bin/env python3
"""The history beside messages while its database misbehaves. Usage: history_test.py DROM [TEST...]"""
import concurrent.futures
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import unittest
import uuid
from collections.abc import Iterator

import sqlserver
from durable_nodes import Cluster, Node, available
from service import free_port

PROGRAM = sys.argv.pop(1)
ROUTES = """
- route: {id: plain, from: {uri: "platform-http:/plain", steps: [{setBody: {constant: ok}}]}}
- route:
    id: query
    history: false
    from: {uri: "platform-http:/query", steps: [{transacted: {steps: [{to: "sql:SELECT 1"}]}}]}
"""


class Scenarios:
    kind = ""

    def setUp(self):
        if not available(self.kind):
            self.skipTest("no server")
        self.cluster = self.enterContext(Cluster(PROGRAM, self.kind, ROUTES))

    def change_bean(self, old, new):
        file = self.cluster.folder / "routes.yaml"
        file.write_text(file.read_text().replace(old, new, 1))

    def start(self, *options):
        self.management = free_port()
        settings = {"drom.history.enabled": "true", "drom.history.keyHeaders": "order",
                    "drom.management.host": "127.0.0.1", "drom.management.port": self.management}
        self.node = Node(self.cluster, options, **settings)
        self.cluster.until(lambda: self.node.request("/query")[0] == 200, "the start", 0.02)

    def metric(self, name):
        page = self.node.request("/metrics", port=self.management)[1]
        return int(re.search(rf"^drom_history_{name} (\d+)", page, re.MULTILINE)[1])

    def send(self, order):
        self.assertEqual(self.node.request("/plain", headers={"order": str(order)}), (200, "ok"))

    def wait_for(self, name, value):
        self.cluster.until(lambda: self.metric(name) == value, f"{name} = {value}", 0.02)

    def test_the_stop_writes_what_all_threads_have_recorded(self):
        self.start("--threads", "2")
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(self.send, range(40)))
        self.assertEqual(self.node.stop(), 0)
        self.assertEqual(self.cluster.count("drom_history_key"), 80)  # a key and a trace each
        self.assertNotIn("WARN", self.cluster.log())


class ServerScenarios(Scenarios):
    lock = waiting = ""  # `waiting` leaves out the test's own LOCK, which can wait for a write
    bytes_type = "bytea"

    @contextlib.contextmanager
    def locked(self) -> Iterator[None]:
        with subprocess.Popen(self.cluster.client[:-1], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as holder:
            print(self.lock, file=holder.stdin, flush=True)
            yield

    def test_a_locked_table_takes_no_connection_from_the_routes(self):
        self.change_bean("properties: {", "properties: {poolSize: 1, ")
        self.start()
        self.send(1)
        self.wait_for("moments_total", 1)
        with self.locked():
            self.cluster.until(lambda: self.send(2) or self.cluster.sql(self.waiting), "a waiting write")
            self.assertEqual(self.node.request("/query")[0], 200)
            self.assertTrue(self.cluster.sql(self.waiting))
            written = self.metric("moments_total")
        self.cluster.until(lambda: self.metric("moments_total") > written, "the write", 0.02)
        self.assertEqual(self.metric("dropped_total"), 0)

    def test_a_login_that_cannot_create_tables_writes_once_they_exist(self):
        user = "u" + uuid.uuid4().hex[:12]
        password = self.create_user(user)
        self.change_bean("properties: {", f"properties: {{user: {user}, password: {password}, ")
        self.start()
        self.send(1)
        self.wait_for("failing", 1)
        self.assertIn("create the tables that the guide", self.cluster.log())
        guide = (pathlib.Path(__file__).parents[3] / "docs/guide/history.md").read_text()
        tables = re.search(r"```sql\n(.*?)```", guide, re.DOTALL)[1]
        self.cluster.sql(tables.replace("bytea", self.bytes_type))
        self.wait_for("moments_total", 1)
        self.wait_for("failing", 0)


class Sqlite(Scenarios, unittest.TestCase):
    kind = "sqlite"


class Postgres(ServerScenarios, unittest.TestCase):
    kind = "postgres"
    lock = "BEGIN; LOCK TABLE drom_history_part;"
    waiting = "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock' AND query NOT LIKE 'LOCK%'"

    def admin(self, statement):
        subprocess.run(["psql", "-XAtq", "-d", os.environ["DROM_TEST_POSTGRES"], "-c", statement],
                       check=True, stdout=subprocess.DEVNULL)

    def create_user(self, user):
        self.cluster.sql(f"CREATE USER {user} PASSWORD 'pw{user}'; REVOKE CREATE ON SCHEMA public FROM PUBLIC;"
                         f"ALTER DEFAULT PRIVILEGES GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO {user}")
        self.addCleanup(self.cluster.sql, f"DROP OWNED BY {user}; DROP USER {user}")
        return f"pw{user}"

    def test_an_outage_stops_neither_messages_nor_the_process(self):
        self.start()
        self.send(1)
        self.wait_for("moments_total", 1)
        name = self.cluster.sql("SELECT current_database()")[0][0]
        self.admin(f"ALTER DATABASE {name} ALLOW_CONNECTIONS false")
        self.admin(f"SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE datname = '{name}'")
        self.send(2)
        self.wait_for("failing", 1)
        self.send(3)
        self.assertEqual(self.node.stop(), 0)
        self.assertIn("2 moments were not recorded", self.cluster.log())


class Mysql(ServerScenarios, unittest.TestCase):
    kind, bytes_type = "mysql", "longblob"
    lock = "LOCK TABLES drom_history_part WRITE;"
    waiting = ("SELECT 1 FROM information_schema.processlist WHERE db = database() AND state LIKE 'Waiting for table%' "
               "AND info NOT LIKE 'LOCK%'")

    def create_user(self, user):
        name = self.cluster.sql("SELECT database()")[0][0]
        self.cluster.sql(f"CREATE USER {user} IDENTIFIED BY 'pw{user}';"
                         f"GRANT SELECT, INSERT, UPDATE, DELETE ON {name}.* TO {user}")
        self.addCleanup(self.cluster.sql, f"DROP USER {user}")
        return f"pw{user}"


@sqlserver.cases
class SqlServer(ServerScenarios, unittest.TestCase):
    kind, bytes_type = "sqlserver", "varbinary(max)"
    waiting = "SELECT 1 FROM sys.sysprocesses WHERE dbid = db_id() AND blocked <> 0"

    def locked(self) -> contextlib.AbstractContextManager[None]:
        return self.cluster.scratch.uncommitted("ALTER TABLE drom_history_part ADD held int")  # Babelfish ignores TABLOCKX

    def create_user(self, user: str) -> str:
        self.cluster.scratch.add_user(user)
        self.cluster.sql(f"GRANT SELECT, INSERT, UPDATE, DELETE ON SCHEMA::dbo TO {user}")
        return self.cluster.scratch.password


if __name__ == "__main__":
    unittest.main()

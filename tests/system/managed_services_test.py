"""The limits of managed services, imitated on PostgreSQL and MariaDB of this test's own. Arguments: the program `drom`, and tests."""
import json
import os
import subprocess
import sys
import unittest
from pathlib import Path

from durable_nodes import Cluster, Node
from pg_proxy import PgProxy
from rig import until, until_equal

BEAN = '- beans: [ { name: db, type: drom.jdbc, properties: { url: "%s", %s } } ]\n'
RELAY = '- from: { uri: "outbox:orders?%s", steps: [ log: "got ${body}." ] }\n'
WRITER = '- from: { uri: "platform-http:/in", steps: [ to: "outbox:orders?%s" ] }\n'
QUERY = '- from: { uri: "platform-http:/%s", steps: [ to: "sql:%s" ] }\n'
CAPTURE = ('- from: { uri: "debezium-postgres:%s?tableIncludeList=public.t&slotName=%s&publicationName=%s", '
           'steps: [ log: "row ${body[id]}." ] }\n')
REFUSE = """ALTER FUNCTION pg_catalog.%(name)s(%(takes)s) RENAME TO hidden_%(name)s;
CREATE FUNCTION pg_catalog.%(name)s(%(takes)s) RETURNS %(gives)s LANGUAGE plpgsql AS $$ BEGIN
  RAISE 'not supported here' USING ERRCODE = '%(state)s'; END $$"""


class Case(unittest.TestCase):
    kind = "postgres"

    def setUp(self):
        self.cluster = self.enterContext(Cluster(sys.argv[1], self.kind, ""))
        self.sql, self.file = self.cluster.sql, self.cluster.folder / "routes.yaml"
        self.url = self.cluster.url
        if self.kind == "postgres":
            self.port, self.name = self.sql("SELECT inet_server_port(), current_database()")[0]
            self.url = f"postgresql://postgres@127.0.0.1:{self.port}/{self.name}?sslmode=disable"

    def write(self, routes, url=None, options=""):
        self.file.write_text(BEAN % (url or self.url, options) + routes)

    def start(self, *arguments, **more):
        self.write(*arguments, **more)
        starts = self.cluster.log().count("running: ")
        self.node = Node(self.cluster, ["--shutdown-timeout", "2"])
        self.node.while_running(lambda: self.cluster.log().count("running: ") > starts, "the start")

    def doctor(self, *arguments, **more):
        self.write(*arguments, **more)
        return subprocess.run([sys.argv[1], "doctor", self.file], capture_output=True, text=True, check=False).stdout

    def attention(self):
        return " ".join(one["what"] for one in json.loads(self.cluster.drom("status", "--json").stdout)["attention"])

    def relays(self, text):
        self.assertEqual(self.node.request("/in", text)[0], 200, self.cluster.log())
        self.node.until_match(f"got {text}[.]")

    def refuse(self, name, state, gives="pg_lsn", takes=""):
        self.sql(REFUSE % {"name": name, "state": state, "gives": gives, "takes": takes})

    def role(self, name, options=""):
        self.sql(f"CREATE ROLE {name} {options}")
        self.addCleanup(subprocess.run, ["psql", "-Xq", os.environ["DROM_TEST_POSTGRES"], "-c", f"DROP ROLE IF EXISTS {name}"],
                        capture_output=True)


class Proxies(Case):
    def test_a_proxy_that_refuses_options_keeps_the_schema_of_the_url(self):
        self.sql("CREATE SCHEMA shop")
        proxy = self.enterContext(PgProxy(self.cluster, key=None, refuses_options=True))
        self.start(RELAY % "" + WRITER % "", proxy.url + "&schema=shop&supa=base-pooler.x")
        self.relays("a")
        self.assertEqual(self.cluster.count("shop.outbox_orders"), 1)

    def test_the_option_pooler_is_refused_for_other_databases(self):
        bean = '- beans: [ { name: db, type: drom.jdbc, properties: { url: "jdbc:sqlite::memory:", pooler: false } } ]\n'
        self.file.write_text(bean + RELAY % "")
        done = subprocess.run([sys.argv[1], "validate", self.file], capture_output=True, text=True, check=False)
        self.assertIn("pooler needs PostgreSQL", done.stdout + done.stderr)

    def test_without_cancel_requests_a_statement_past_its_timeout_does_not_commit(self):
        self.sql("CREATE TABLE t (id int)")
        proxy = self.enterContext(PgProxy(self.cluster, key=None))
        self.start(QUERY % ("slow", "INSERT INTO t SELECT 1 FROM pg_sleep(3)"), proxy.url, "statementTimeout: 500ms")
        self.assertEqual(self.node.request("/slow")[0], 503)
        until_equal(lambda: self.cluster.count("pg_stat_activity WHERE wait_event = 'PgSleep'"), 0, pause=0.1)
        self.assertEqual(self.cluster.count("t"), 0)

    def test_an_option_says_that_a_proxy_keeps_its_sessions(self):
        self.sql("CREATE SCHEMA shop")
        proxy = self.enterContext(PgProxy(self.cluster, key="invented", refuses_options=True))
        self.start(RELAY % "" + WRITER % "", proxy.url + "&schema=shop", "pooler: false")
        self.relays("a")
        listeners = "pg_stat_activity WHERE datname = current_database() AND query ILIKE 'LISTEN%'"
        until_equal(lambda: self.cluster.count(listeners), 1, pause=0.1)
        self.assertEqual(self.cluster.count("shop.outbox_orders"), 1)
        self.assertNotIn("pooler", self.cluster.log())

    def test_sessions_that_the_server_ends_when_idle_cost_no_request(self):
        self.sql(f"ALTER DATABASE {self.name} SET idle_session_timeout = '1s'")
        self.start(QUERY % ("pid", "SELECT pg_backend_pid() AS pid?outputType=SelectOne"))
        # All must have ended: of a session that ends while a statement is on its way, nobody knows the outcome.
        sessions = "pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()"
        for _ in range(3):
            until_equal(lambda: self.cluster.count(sessions), 0, pause=0.1)
            self.assertEqual(self.node.request("/pid")[0], 200, self.cluster.log())


class Functions(Case):
    def test_log_mode_needs_no_position_of_the_write_ahead_log(self):
        for name in ("pg_current_wal_lsn", "pg_current_wal_insert_lsn", "pg_current_wal_flush_lsn"):
            self.refuse(name, "55000")
        self.assertIn("no problems found", self.doctor(RELAY % "mode=log"))
        self.start(RELAY % "mode=log" + WRITER % "")
        self.relays("a")
        self.assertIn("cannot ask for the position of the log", self.doctor(RELAY % "mode=cdc"))

    def test_the_doctor_runs_what_a_reader_of_the_log_runs(self):
        self.refuse("pg_current_snapshot", "0A000", "pg_snapshot")
        self.assertIn("the log cannot be read here", self.doctor(RELAY % "mode=log"))

    def test_capture_does_without_the_timeline(self):
        self.refuse("pg_walfile_name", "0A000", "text", "pg_lsn")
        self.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
        self.start(CAPTURE % ("shop", self.name, self.name))
        self.node.until_match("row 1[.]")
        self.sql("INSERT INTO t VALUES (2)")
        self.node.until_match("row 2[.]")

    def test_the_cure_is_one_that_the_service_allows(self):
        self.role("plain", "LOGIN")
        url = self.url.replace("postgres@", "plain@")
        self.assertIn("ALTER ROLE plain REPLICATION", self.doctor(RELAY % "mode=cdc", url))
        for role, cure in ("rds_superuser", "GRANT rds_replication TO plain"), ("neon_superuser", "Neon's console"):
            self.role(role)
            report = self.doctor(RELAY % "mode=cdc", url)
            self.assertIn(cure, report)
            self.assertNotIn("ALTER ROLE plain REPLICATION", report)
            self.sql(f"DROP ROLE {role}")


class Losses(Case):
    def test_a_loss_of_tableless_events_stays_until_it_is_dismissed(self):
        self.start(RELAY % "mode=cdc" + WRITER % "mode=cdc&tableless=true")
        self.node.until_match("stream is read")
        self.relays("a")
        self.node.stop()
        self.assertNotIn("can be lost", self.attention())
        drop = "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = current_database() AND NOT active"
        until(lambda: self.sql(drop), "the slot is dropped", 0.1)
        for _ in range(2):
            self.start(RELAY % "mode=cdc")
            until(lambda: "tableless events can be lost" in self.attention(), "the report", 0.1)
            self.node.stop()
        self.refuse("date_trunc", "42501", "timestamptz", "text, timestamptz")
        self.assertIn("a report of lost events cannot be read", self.cluster.drom("status").stdout)
        self.sql("DROP FUNCTION date_trunc(text, timestamptz); ALTER FUNCTION hidden_date_trunc(text, timestamptz) RENAME TO date_trunc")
        self.sql(self.attention().partition("dismiss this with: ")[2])
        self.assertNotIn("can be lost", self.attention())

    def test_a_first_tableless_writer_starts_beside_an_open_transaction(self):
        self.cluster.drom("outbox", "init", "--name", "orders", "--mode", "log", "--apply")
        with subprocess.Popen(["psql", "-XAtq", self.url], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as other:
            print("BEGIN; SELECT txid_current();", file=other.stdin, flush=True)
            other.stdout.readline()
            self.start(WRITER % "mode=cdc&tableless=true", options="statementTimeout: 10m")
        self.assertEqual(self.node.request("/in", "a")[0], 200, self.cluster.log())

    def test_a_reader_is_told_that_its_name_is_that_of_another(self):
        self.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
        self.start(CAPTURE % ("shop-sync", "first", "first"))
        until(lambda: "row 1." in self.cluster.log() and self.cluster.count("drom_capture_shop_sync_mark WHERE lsn > '0/0'"), "a mark", 0.1)
        self.start(CAPTURE % ("shop_sync", "second", "second"))
        self.node.until_match("belong to another reader, which has replication slot first")
        self.assertNotIn("DELETE FROM", self.doctor(CAPTURE % ("shop_sync", "second", "second")))

    def test_rows_that_stay_unmarked_at_a_stop_give_the_exit_code_1(self):
        self.sql("CREATE TABLE t (id int, done bool); INSERT INTO t VALUES (1, false)")
        self.start('- from: { uri: "sql:SELECT id FROM t WHERE NOT done?onConsume=UPDATE t SET done = 1 / (id - 1) = 0", '
                   'steps: [ log: begun, delay: { constant: 1000 } ] }\n')
        self.node.until_match("begun")
        self.assertEqual(self.node.stop(), 1, self.cluster.log())

    def test_so_does_an_event_that_is_sent_while_its_database_is_away(self):
        self.start('- from: { uri: "outbox:orders", steps: [ log: begun, delay: { constant: 1500 } ] }\n' + WRITER % "")
        self.node.request("/in", "a")
        self.node.until_match("begun")
        subprocess.run(["psql", "-Xq", os.environ["DROM_TEST_POSTGRES"], "-c", f"ALTER DATABASE {self.name} ALLOW_CONNECTIONS false", "-c",
                        f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '{self.name}'"],
                       check=True, capture_output=True)
        self.assertEqual(self.node.stop(), 1, self.cluster.log())


class Mariadb(Case):
    kind = "mysql"

    @unittest.skipIf("DROM_PREFIX_MARIADB" in os.environ, "MySQL has another name for this setting")
    def test_an_archive_opens_where_each_table_needs_a_primary_key(self):
        self.sql("SET GLOBAL innodb_force_primary_key = 1")
        self.addCleanup(self.sql, "SET GLOBAL innodb_force_primary_key = DEFAULT")
        self.start(RELAY % "sentPolicy=archive" + WRITER % "", self.url + "&reconnect=true&pool=5")
        self.relays("a")
        until_equal(lambda: self.cluster.count("outbox_orders_archive"), 1, pause=0.1)


if __name__ == "__main__":
    if "DROM_TEST_OWN_SERVER" not in os.environ:
        script = Path(__file__).resolve().parents[1] / "support/with_servers.sh"
        os.execve(script, [script, sys.executable, "-B", *sys.argv],
                  os.environ | {"DROM_SERVERS": "postgres mariadb", "DROM_TEST_OWN_SERVER": "1"})
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])

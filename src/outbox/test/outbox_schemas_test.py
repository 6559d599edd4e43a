"""Relays on tables of one name in several schemas, and on tables that are migrated. Argument: the program `drom`."""
import os
import re
import subprocess
import sys
import unittest
import uuid

from service import data_folder
from topology import Engine, require, until

MAPPED = "x?format=mapped&table=events&"


class Schemas(unittest.TestCase):
    def setUp(self):
        self.folder, name = self.enterContext(data_folder()), "schemas" + uuid.uuid4().hex[:8]
        self.url = "postgresql://postgres@127.0.0.1:" + re.search(r"port=(\d+)", os.environ["DROM_TEST_POSTGRES"])[1] + "/"
        self.sql(f"CREATE DATABASE {name}")
        self.url += name
        self.sql("CREATE TABLE events (id int, payload text)")
        self.drom("public", "outbox", "init", "--uri", f"outbox:{MAPPED}sentPolicy=delete", "--apply")
        self.sql("DROP TABLE events; CREATE SCHEMA a; CREATE SCHEMA b")

    def sql(self, text):
        return subprocess.check_output(["psql", "-qtAX", self.url, "-c", text], text=True).strip()

    def url_of(self, schema):
        return f"{self.url}?options=-csearch_path%3D{schema},public"

    def drom(self, schema, *arguments):
        return subprocess.check_output([sys.argv[1], *arguments, "--url", self.url_of(schema)], text=True)

    def create(self, schema, *init):
        self.sql(f"SET search_path = {schema}; " + subprocess.check_output([sys.argv[1], *init, "--dialect", "postgres"], text=True)
                 + ("" if schema == "public" else "; DROP TABLE drom_lease"))

    def run_routes(self, schema, routes):
        beans = f'- beans: [{{ name: db, type: drom.postgres, properties: {{ url: "{self.url_of(schema)}" }} }}]\n'
        engine = Engine(self.folder, uuid.uuid4().hex, beans + routes).start()
        self.addCleanup(engine.kill)
        until(lambda: engine.page("/health/startup")[0] == 200, "the start")
        return engine

    def relay(self, schema, uri):
        steps = """[validate: { simple: "${body} != 'bad'" }, log: "got ${body}"]"""
        return self.run_routes(schema, f'- from: {{ uri: "outbox:{uri}&maxPollDelay=50&lease=3s", steps: {steps} }}')

    def gets_all(self, relay, table):
        self.sql(f"INSERT INTO {table} (key, payload) SELECT i, '{table}:' || i FROM generate_series(1, 40) AS i")
        until(lambda: len(set(re.findall(rf"got {table}:\d+", relay.log()))) == 40, f"all events of {table}")

    def test_each_schema_has_its_own_leases(self):
        relays = {}
        for schema in "public", "a", "b":
            self.create(schema, "outbox", "init", "--name", "x", "--mode", "log")
            relays[schema] = self.relay(schema, "x?mode=log")
        for schema, relay in relays.items():
            self.gets_all(relay, f"{schema}.outbox_x")
            self.gets_all(relay, f"{schema}.outbox_x_log")
        self.assertEqual(self.sql("SELECT resource FROM drom_lease WHERE bucket = 63 AND owner <> '' ORDER BY 1").split(),
                         ["a.outbox_x", "b.outbox_x", "outbox_x"])
        owner = self.sql("SELECT DISTINCT owner FROM drom_lease WHERE resource = 'a.outbox_x'")
        self.assertIn(owner, self.drom("a", "outbox", "status", "--name", "x", "--json"))

    def test_each_schema_has_its_own_queues(self):
        routes = """
- from: { uri: "timer:t?period=1&repeatCount=40", steps: [setBody: { simple: "${exchangeId}" }, to: "seda:q?durable=true"] }
- from: { uri: "seda:q?durable=true", steps: [log: "got ${body}"] }"""
        for schema in "a", "b":
            self.create(schema, "groups", "init")
            engine = self.run_routes(schema, routes)
            until(lambda engine=engine: len(set(re.findall(r"got \S+", engine.log()))) == 40, f"all messages of {schema}")

    def test_a_subscriber_that_ends_leaves_those_of_other_schemas_alone(self):
        for schema in "public", "a", "b":
            self.create(schema, "outbox", "init", "--name", "x")
            self.create(schema, "outbox", "init", "--name", "x", "--subscriber", "mail")
            subscriber = self.relay(schema, "x?subscriber=mail")
            self.gets_all(subscriber, f"{schema}.outbox_x")
            self.assertEqual(subscriber.stop(), 0)
        for schema in "public", "a":
            self.drom(schema, "outbox", "unsubscribe", "--name", "x", "--subscriber", "mail", "--yes")
        self.assertEqual(self.sql("SELECT DISTINCT resource FROM drom_lease WHERE resource LIKE '%mail%' ORDER BY 1").split(),
                         ["b.outbox_x__mail", "outbox_x__mail:subscriber"])
        self.gets_all(self.relay("b", "x?batchSize=50"), "b.outbox_x")
        until(lambda: self.sql("SELECT count(*) FROM b.outbox_x__mail WHERE status = 'due'") == "40", "the subscriber has its copies")

    def test_an_outbox_uses_neither_the_log_nor_the_subscribers_of_its_namesake(self):
        self.create("public", "outbox", "init", "--name", "x")
        for name in "mail", "billing":
            self.assertEqual(self.relay("public", f"x?mode=log&subscriber={name}").stop(), 0)
        self.create("a", "outbox", "init", "--name", "x")
        relay = self.relay("a", "x?mode=log&subscriber=mail")
        self.gets_all(relay, "a.outbox_x")
        self.gets_all(relay, "a.outbox_x_log")
        for table in "mail", "mail_log", "billing", "billing_log":
            self.assertEqual(self.sql(f"SELECT count(*) FROM public.outbox_x__{table}"), "0", table)

    def test_added_tables_do_not_hide_the_leases_that_a_schema_uses(self):
        self.create("a", "outbox", "init", "--name", "x")
        for schema in "a", "b":
            self.drom(schema, "outbox", "init", "--name", "y", "--apply")
        self.run_routes("a", """
- beans: [{ name: sagas, type: drom.sqlSagaService }]
- from: { uri: "seda:q?durable=true",
          steps: [saga: { name: s, correlation: { constant: a }, steps: [sagaStep: { name: a, steps: [log: a] }] }] }""")
        tables = "SELECT schemaname, tablename FROM pg_tables WHERE tablename IN ('drom_lease', 'drom_saga', 'drom_timer') ORDER BY 1, 2"
        self.assertEqual(self.sql(tables).split(), ["a|drom_saga", "a|drom_timer", "b|drom_lease", "public|drom_lease"])

    def test_a_dead_row_of_one_schema_holds_back_no_row_of_another(self):
        for schema, first, second in ("a", "bad", "good"), ("b", "good", "bad"):
            self.sql(f"CREATE TABLE {schema}.events (id serial, payload text)")
            self.sql(f"INSERT INTO {schema}.events (payload) VALUES ('{first}'), ('{second}')")
            relay = self.relay(schema, MAPPED + "sentPolicy=delete")
            until(lambda relay=relay: "got good" in relay.log() and "dead" in relay.log(), f"both rows of {schema}")
        self.assertEqual(self.sql("SELECT resource, row_id FROM drom_trouble ORDER BY 2").split(), ["events|1", "b.events|2"])
        relay.kill()
        self.drom("b", "outbox", "retry", "--uri", f"outbox:{MAPPED}sentPolicy=delete", "--state", "dead")
        self.assertEqual(self.sql("SELECT resource FROM drom_trouble"), "events")

    def test_a_relay_follows_the_migrations_of_its_table(self):
        self.sql("CREATE TABLE a.events (id serial, key text, payload text, sent boolean)")
        relay = self.relay("a", MAPPED + "sentColumn=sent&sentPolicy=archive")
        self.sql("".join(f"ALTER TABLE a.{table} ADD tenant text, ALTER sent TYPE timestamptz USING NULL;"
                         for table in ("events", "events_archive")))
        self.sql("INSERT INTO a.events (payload, tenant) VALUES ('x', 'acme')")
        self.assertEqual(until(lambda: self.sql("SELECT tenant, sent <= now() FROM a.events_archive"), "the archived row"), "acme|t")
        self.assertEqual(relay.log().count("got x"), 1)
        self.sql("".join(f"ALTER TABLE a.{table} ALTER payload TYPE bytea USING payload::bytea;" for table in ("events", "events_archive"))
                 + "INSERT INTO a.events (payload) VALUES ('y')")
        until(lambda: relay.log().count("got ") > 1, "the event with bytes")
        self.assertIn("got y", relay.log())


if __name__ == "__main__":
    require("DROM_TEST_POSTGRES" in os.environ, "PostgreSQL")
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)

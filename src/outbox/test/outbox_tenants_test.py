"""One relay route for the tables of many tenants. Arguments: the program `drom`, and tests."""
import contextlib
import re
import subprocess
import sys
import unittest
import uuid

from durable_nodes import Cluster, available
from topology import Engine, judge, until

RECORD = """transacted: { steps: [idempotentConsumer: { header: eventId, idempotentRepository: inbox, name: record,
  steps: [to: "sql:INSERT INTO got (tenant, k, n) VALUES (:#tenant, :#${header[outbox.key]}, :#${body})"] }] }"""


class Scenarios:
    kind, noun, options, quote = "postgres", "SCHEMA", "", '"'

    def setUp(self):
        if not available(self.kind):
            self.skipTest("no server")
        self.cluster = self.enterContext(Cluster(sys.argv[1], self.kind, "\n", whole_server=True))
        self.prefix = "t" + uuid.uuid4().hex[:8] + "_"
        init = subprocess.check_output([sys.argv[1], "outbox", "init", "--name", "x", "--dialect", self.kind], text=True)
        self.ddl, self.counter = init[:init.index("CREATE TABLE IF NOT EXISTS drom_lease")], 0
        self.cluster.sql("CREATE TABLE got (seq serial PRIMARY KEY, tenant text, k text, n text)")

    def place(self, tenant):
        return self.quote + self.prefix + tenant + self.quote

    def client(self, tenant):
        """The command for SQL in the tenant's place, which follows as its last argument or on its input."""
        return ["env", f"PGOPTIONS=-csearch_path={self.place(tenant)}", *self.cluster.client]

    def sql(self, tenant, text):
        return subprocess.check_output([*self.client(tenant), text], text=True).split()

    def add(self, *tenants, migrated=True):
        for tenant in tenants:
            self.cluster.sql(f"CREATE {self.noun} {self.place(tenant)}")
            self.addCleanup(self.drop, tenant)
            if migrated:
                self.sql(tenant, self.ddl)

    def drop(self, tenant):
        self.cluster.sql(f"SET client_min_messages = error; DROP SCHEMA IF EXISTS {self.place(tenant)} CASCADE")

    def write(self, tenant, count=3, payload=None, keys=3):
        events = [(f"k{n % keys}", payload or n) for n in range(self.counter, self.counter + count)]
        self.counter += count
        self.sql(tenant, f"INSERT INTO outbox_x ({self.quote}key{self.quote}, payload, headers) VALUES "
                 + ",".join(f"""('{key}', '{n}', '{{"tenant": "forged"}}')""" for key, n in events))
        return [((self.prefix + tenant, key), n) for key, n in events]

    def relay(self, options=None, steps=""):
        routes = (self.cluster.folder / "routes.yaml").read_text() + f"""
- beans: [{{ name: inbox, type: drom.sqlIdempotentRepository }}]
- from:
    uri: "outbox:x?{options or f'tenants={self.prefix}*'}&maxPollDelay=200&lease=3s{self.options}"
    steps: [{steps} validate: {{ simple: "${{body}} != 'bad'" }}, {RECORD.replace(chr(10), "")}]"""
        engine = Engine(self.cluster.folder, uuid.uuid4().hex, routes).start()
        self.addCleanup(engine.kill)
        until(engine.ready, "the start")
        self.engine = engine
        return engine

    def effects(self):
        return [((tenant, key), int(n)) for tenant, key, n in self.cluster.sql("SELECT tenant, k, n FROM got ORDER BY seq")]

    def arrive(self, events):
        until(lambda: self.engine.ready() is not None and set(events) <= set(self.effects()), "the events arrive")

    def drom(self, *words, offline=False):
        routes = self.engine.log_path.replace(".log", ".yaml")
        place = [routes] if offline else ["--url", f"http://127.0.0.1:{self.engine.port}"]
        ran = subprocess.run([sys.argv[1], *words, *place], capture_output=True, text=True)
        return ran.stdout + ran.stderr

    @contextlib.contextmanager
    def locked(self, tenant):
        with subprocess.Popen(self.client(tenant)[:-1], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as holder:
            lock = "BEGIN; LOCK TABLE outbox_x;" if self.kind == "postgres" else "LOCK TABLES outbox_x WRITE;"
            print(lock, file=holder.stdin, flush=True)
            yield

    def test_tenants_come_and_go_without_a_restart(self):
        self.add("a", "B-2")
        events = self.write("a") + self.write("B-2")
        relay = self.relay()
        self.arrive(events)
        self.add("c")
        self.drop("a")
        self.arrive(self.write("c") + self.write("B-2"))
        until(lambda: re.search(r"^drom_outbox_tenants\S* 2$", relay.page("/metrics")[1], re.M), "two tenants")
        self.add("a")  # its ids begin anew
        self.arrive(self.write("a"))
        self.assertEqual(relay.stop(), 0)
        for tenant in "a", "B-2", "c":
            self.assertEqual(self.sql(tenant, "SELECT DISTINCT status FROM outbox_x"), ["sent"])

    def test_a_query_lists_and_names_them(self):
        self.add("a", "b")
        self.cluster.sql(f"CREATE TABLE customers (place text, name text); INSERT INTO customers VALUES ('{self.prefix}a', 'Acme')")
        self.cluster.sql("INSERT INTO customers VALUES ('x; DROP TABLE got', 'Bobby')")
        self.write("a", 1)
        self.write("b", 1)
        self.relay("tenantQuery=SELECT place, name FROM customers")
        self.arrive([(("Acme", "k0"), 0)])
        self.assertIn("its name has other signs", self.drom("status"))
        self.cluster.sql("ALTER TABLE customers RENAME TO clients")
        until(lambda: "cannot be listed" in self.drom("status"), "the report")
        self.write("a", 1)
        self.arrive([(("Acme", "k2"), 2)])
        self.assertEqual(len(self.effects()), 2)

    def test_a_tenant_that_is_locked_or_not_migrated_delays_no_other(self):
        self.add("well", "locked")
        self.add("late", migrated=False)
        relay = self.relay()
        with self.locked("locked"):
            until(lambda: f"tenant {self.prefix}locked: it is locked" in self.drom("status"), "the report")
            self.assertIn(f"tenant {self.prefix}late: it is not migrated", self.drom("status"))
            self.assertIn(f"tenant {self.prefix}late: it is not migrated", self.drom("doctor", offline=True))
            self.assertEqual(len(re.findall(r"^drom_outbox_tenant_down", relay.page("/metrics")[1], re.M)), 2)
            self.arrive(self.write("well"))
            self.assertIn(f"{self.prefix}well:1", self.drom("trace", "k0"))
            self.assertTrue(relay.ready())
        self.sql("late", self.ddl)
        self.arrive(self.write("late") + self.write("locked"))
        self.assertNotIn("tenant " + self.prefix, self.drom("status"))

    def test_a_quiet_tenant_passes_the_backlog_of_a_huge_one(self):
        self.add("huge", "quiet")
        for _ in range(4):
            self.write("huge", 1500, keys=50)
        self.relay(steps="delay: { constant: 200 },")
        until(self.effects, "the first effect")
        self.arrive(self.write("quiet", 1))
        self.assertLess(len(self.effects()), 3000)

    def test_a_dead_event_is_found_and_retried_in_its_tenant(self):
        self.add("a", "b")
        self.write("a", 1, payload="bad")
        self.relay()
        self.arrive(self.write("b"))
        until(lambda: self.sql("a", "SELECT status FROM outbox_x") == ["dead"], "the dead event")
        self.add("late", migrated=False)
        until(lambda: "not migrated" in self.drom("status"), "the report")
        self.assertIn(self.prefix + "a:1", self.drom("dlq", "list", "--all"))
        self.sql("a", "UPDATE outbox_x SET payload = '99'")
        self.assertIn("1 item will be tried again", self.drom("dlq", "retry", self.prefix + "a:1"))
        self.arrive([((self.prefix + "a", "k0"), 99)])

    def test_sent_events_are_purged_in_each_tenant(self):
        self.add("a", "b")
        for tenant in "ab":
            self.sql(tenant, "INSERT INTO outbox_x (payload, status, sent_at) VALUES ('0', 'sent', '2020-01-01'), ('1', 'dead', NULL)")
        self.relay()
        for tenant in "ab":
            until(lambda tenant=tenant: self.sql(tenant, "SELECT payload FROM outbox_x") == ["1"], "the purge")

    def test_two_processes_that_are_killed_lose_nothing_and_keep_the_order(self):
        tenants, events = "abcde", []
        self.add(*tenants)
        relays = [self.relay(), self.relay()]
        for turn in range(4):
            for tenant in tenants:
                events += self.write(tenant, 40, keys=8)
            until(lambda turn=turn: len(self.effects()) > 200 * turn + 10, "some arrive")
            relays[turn % 2].kill()
            until(relays[turn % 2].start().ready, "the start")
        self.arrive(events)
        self.assertEqual(judge(events, self.effects()), {})


class Schemas(Scenarios, unittest.TestCase):
    pass


class Databases(Scenarios, unittest.TestCase):
    noun, options = "DATABASE", "&tenantKind=database"

    def client(self, tenant):
        return [*self.cluster.client[:-2], f"{self.cluster.url} dbname={self.prefix}{tenant}", "-c"]

    def drop(self, tenant):
        self.cluster.sql(f"DROP DATABASE IF EXISTS {self.place(tenant)} WITH (FORCE)")

    def test_a_database_that_is_down_delays_no_other(self):
        self.add("well", "down")
        held = self.write("down")
        self.cluster.sql(f"ALTER DATABASE {self.place('down')} ALLOW_CONNECTIONS false")
        self.relay()
        self.arrive(self.write("well"))
        until(lambda: f"tenant {self.prefix}down: " in self.drom("status"), "the report")
        self.cluster.sql(f"ALTER DATABASE {self.place('down')} ALLOW_CONNECTIONS true")
        self.arrive(held)


class Mysql(Scenarios, unittest.TestCase):
    kind, noun, quote = "mysql", "DATABASE", "`"

    def client(self, tenant):
        return [*self.cluster.client[:-2], self.prefix + tenant, "-e"]

    def drop(self, tenant):
        self.cluster.sql(f"DROP DATABASE IF EXISTS {self.place(tenant)}")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)

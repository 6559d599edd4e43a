"""One relay route for the tables of many tenants. Arguments: the program `drom`, and tests."""
import contextlib
import re
import subprocess
import sys
import unittest
import uuid

from durable_nodes import Cluster, available
from tenant_key_cases import KeyCases
from tenant_refusal_cases import Refusals
from topology import Engine, judge, until

RECORD = """transacted: { steps: [idempotentConsumer: { header: eventId, idempotentRepository: inbox, name: record,
  steps: [to: "sql:INSERT INTO got (tenant, k, n) VALUES (:#tenant, :#${header[outbox.key]}, :#${body})"] }] }"""

# The type of an event names its route. Each effect is a row of `notes`, which the tenants and the data source have.
SCOPED = """
- beans:
    - { name: inbox, type: drom.sqlIdempotentRepository }
    - { name: sagas, type: drom.sqlSagaService }
    - { name: stored, type: drom.sqlAggregationRepository }
    - { name: groups, type: drom.aggregateController }
- from:
    uri: "outbox:x?tenants=PREFIX*&maxPollDelay=50&lease=3s"
    steps: [setHeader: { name: id, constant: "1" }, toD: "direct:on-${header.eventType}"]
- from: { uri: "direct:note", steps: [to: "sql:INSERT INTO notes (what) VALUES (:#${body})"] }
- from:
    uri: direct:on-book
    steps:
      - saga:
          name: trip
          correlation: { header: id }
          steps: [sagaWait: { name: approved, timeout: 1h }, sagaStep: { name: note, action: "direct:note" }]
- from: { uri: "direct:on-approve", steps: [to: "saga:signal?name=trip&event=approved&correlation=${header.id}"] }
- from:
    uri: direct:on-block
    steps: [saga: { completion: "direct:completed", steps: [log: a block] }]
- from: { uri: "direct:completed", steps: [setBody: { constant: completed }, to: "direct:note"] }
- from: { uri: "direct:on-remind", steps: [to: "seda:timers?durable=true&timerKey=${header.id}&delay=1h"] }
- from: { uri: "direct:on-cancel", steps: [to: "seda:timers?durable=true&timerKey=${header.id}&operation=cancel"] }
- from: { uri: "direct:on-ring", steps: [to: "seda:timers?durable=true&timerKey=${header.id}"] }
- from: { uri: "seda:timers?durable=true", steps: [to: "direct:note"] }
- from:
    uri: direct:on-stored
    steps: [aggregate: { GROUP, aggregationRepository: stored }]
- from: { uri: "direct:on-memory", steps: [to: "direct:note", aggregate: { GROUP }] }
- from: { uri: "direct:on-discard", steps: [bean: { ref: groups, method: forceDiscardingOfAllGroups }] }
- from: { uri: "direct:on-complete", steps: [bean: { ref: groups, method: "forceCompletionOfGroup(${header.id})" }] }
- from:
    uri: direct:on-once
    steps:
      - transacted: {}
      - idempotentConsumer: { header: id, idempotentRepository: inbox, steps: [to: "direct:note", to: "outbox:x"] }
- from: { uri: "direct:on-later", steps: [transacted: {}, to: "direct:note", to: "seda:later"] }
- from: { uri: "seda:later", steps: [to: "direct:note"] }
- from: { uri: "direct:on-wrong", steps: [to: "sql:INSERT INTO notes (wrong) VALUES (1)"] }
- from: { uri: "outbox:x?maxPollDelay=50", steps: [to: "direct:note"] }
""".replace("GROUP", """correlationExpression: { header: id }, aggregationStrategy: GroupedBody, completionSize: 2, completionTimeout: 1h,
  aggregateController: groups, steps: [setBody: { simple: "${exchangeProperty.CamelAggregatedCorrelationKey}:${body[0]}${body[last]}" },
  to: "direct:note"]""".replace("\n", ""))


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
    uri: "outbox:x?{options or f'tenants={self.prefix}*'}&tenantScope=keys&maxPollDelay=200&lease=3s{self.options}"
    steps: [{steps} validate: {{ simple: "${{body}} != 'bad'" }}, {RECORD.replace(chr(10), "")}]"""
        return self.start(routes)

    def start(self, routes, *arguments, **options):
        engine = Engine(self.cluster.folder, uuid.uuid4().hex, routes, *arguments, **options).start()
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
        until(lambda: self.sql("a", "SELECT status FROM outbox_x") == ["parked"], "the parked event")
        self.add("late", migrated=False)
        until(lambda: "not migrated" in self.drom("status"), "the report")
        self.assertIn(self.prefix + "a:1", self.drom("dlq", "list", "--all"))
        self.sql("a", "UPDATE outbox_x SET payload = '99'")
        self.assertIn("1 item will be tried again", self.drom("dlq", "retry", self.prefix + "a:1"))
        self.arrive([((self.prefix + "a", "k0"), 99)])

    def test_commands_with_only_the_database_see_its_tenants_and_no_others(self):
        self.add("a", "B-2", "other")
        self.cluster.sql(f"CREATE TABLE customers (place text); INSERT INTO customers VALUES ('{self.prefix}a'), ('{self.prefix}B-2')")
        for tenant in "a", "B-2", "other":
            self.sql(tenant, f"INSERT INTO outbox_x ({self.quote}key{self.quote}, payload, status) VALUES ('k0', '0', 'dead')")
        relay = self.relay("tenantQuery=SELECT place FROM customers")
        self.assertIn(self.prefix + "a:1", self.drom("outbox", "list", "--name", "x"))
        until(lambda: self.cluster.count("drom_lease WHERE resource LIKE '%:tenants:%:%:%'") == 2, "the notes")
        self.assertEqual(relay.stop(), 0)

        def drom(*words):
            ran = self.cluster.drom(*words)
            return ran.stdout + ran.stderr

        for words in ("dlq", "list", "--all"), ("outbox", "list"), ("outbox", "list", "--name", "x"), ("dlq", "show", "k0"):
            self.assertEqual(sorted(set(re.findall(self.prefix + r"(\S+):1", drom(*words)))), ["B-2", "a"], words)
        self.assertRegex(drom("outbox", "status", "--name", "x"), r"outbox:x.tenants( +0){6} +2")
        if self.kind == "postgres":  # on MariaDB these read the databases of other tests
            self.assertIn(self.prefix + "B-2:1", drom("trace", "k0"))
            self.assertIn("outbox:x.tenants", drom("status"))
            self.assertNotIn(self.prefix + "a.outbox_x", drom("status"))
        if self.noun == "SCHEMA":
            self.assertIn("k0", drom("dlq", "list", "--all", "--store", f"outbox:{self.prefix}a.outbox_x"))
        self.assertIn("1 item will be tried again", drom("dlq", "retry", self.prefix + "a:1"))
        self.assertIn("1 item in the tables of all tenants", drom("dlq", "discard", "--all", "--dry-run"))
        self.assertIn("1 item discarded", drom("dlq", "discard", "--all", "--yes"))
        self.assertEqual([self.sql(tenant, "SELECT status FROM outbox_x") for tenant in ("a", "B-2", "other")], [["due"], [], ["dead"]])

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


class InSchemas(KeyCases, Scenarios):
    def send(self, tenant, kind, payload="-", key="1", status="sent"):
        """Waits until the route has handled it, unless `status` is None."""
        self.sql(tenant,
                 f"INSERT INTO outbox_x ({self.quote}key{self.quote}, type, payload, headers) VALUES ('{key}', '{kind}', '{payload}', "
                 f"""'{{"tenant": "{self.prefix}forged", "drom.tenant": ["{self.prefix}forged", "db"]}}')""")
        if status:
            until(lambda: self.sql(tenant, "SELECT status FROM outbox_x ORDER BY id DESC LIMIT 1") == [status], f"{kind} of {tenant}")

    def noted(self, a, b):
        """Takes the notes of both tenants away."""
        for tenant, notes in ("a", a), ("B-2", b):
            until(lambda tenant=tenant, notes=notes: self.sql(tenant, "SELECT what FROM notes ORDER BY 1") == notes, f"{notes} of {tenant}")
            self.sql(tenant, "DELETE FROM notes")

    def test_the_tenant_reaches_a_polled_query_and_a_further_outbox(self):
        self.add("a", "B-2")
        tables = "CREATE TABLE notes (what text); CREATE TABLE names (name text, used int); INSERT INTO names VALUES ('{}', 0)"
        self.cluster.sql(tables.format("shared"))
        self.sql("a", tables.format("a"))
        self.sql("B-2", tables.format("B-2"))
        routes = (self.cluster.folder / "routes.yaml").read_text() + f"""
- from:
    uri: "outbox:x?tenants={self.prefix}*&maxPollDelay=50&lease=3s"
    steps: [poll: "sql:SELECT name FROM names?onConsume=UPDATE names SET used = 1", setBody: {{ simple: "${{body.name}}" }}, to: "outbox:y"]
- from: {{ uri: "outbox:y?maxPollDelay=50&lease=3s", steps: [to: "sql:INSERT INTO notes VALUES (:#${{body}})"] }}"""
        new = self.start(routes)
        for tenant in "a", "B-2":
            self.send(tenant, "any")
        self.noted(["a"], ["B-2"])
        self.assertEqual([self.sql(tenant, "SELECT used FROM names") for tenant in ("a", "B-2")], [["1"], ["1"]])
        self.assertNotIn("E08", new.log())

    def test_keys_and_statements_belong_to_their_tenant(self):
        self.add("a", "B-2")
        self.cluster.sql("CREATE TABLE notes (what text)")
        self.sql("a", "CREATE TABLE notes (what text)")
        self.sql("B-2", "CREATE TABLE notes (n int, what varchar(20))")
        bean = (self.cluster.folder / "routes.yaml").read_text().replace("properties: {", "properties: {outbox: sends, ")
        routes = bean + SCOPED.replace("PREFIX", self.prefix)
        first = self.start(routes)
        self.assertNotIn("E08", first.log())
        for kind in "book", "remind", "stored":
            self.send("a", kind, "a")
            self.send("B-2", kind, "b")
        self.send("B-2", "cancel")
        self.assertEqual(self.cluster.count("drom_timer"), 1)
        self.assertIn("waiting", self.drom("saga", "show", f"trip/{self.prefix}a/1"))
        self.assertEqual(first.stop(), 0)
        self.start(routes)
        self.send("B-2", "approve")
        self.noted([], ["b"])
        self.send("a", "stored", "c")
        self.noted(["1:ac"], [])
        self.send("a", "memory", "a", key="held", status=None)
        self.send("B-2", "memory", "b", key="held", status=None)
        self.noted(["a"], ["b"])
        self.send("a", "discard")
        self.send("B-2", "complete")
        self.noted([], ["1:bb", "1:bb"])
        for kind, payload in ("ring", "ring"), ("block", "-"), ("later", "later"), ("approve", "-"):
            self.send("a", kind, payload)
        self.noted(["a", "completed", "later", "later", "ring"], [])
        self.send("a", "wrong", key="2", status=None)
        until(lambda: self.sql("a", "SELECT count(last_error) FROM outbox_x") == ["1"], "the error")
        for tenant, payload in ("a", "a"), ("B-2", "b"), ("a", "again"):
            self.send(tenant, "once", payload)
        self.noted(["a", "a"], ["b", "b"])  # one each through the shared outbox
        self.assertRegex(self.drom("doctor", offline=True), r"wrong.*it can run in the schema of a tenant")


class Schemas(Refusals, InSchemas, unittest.TestCase):
    def test_an_event_that_is_sent_on_keeps_its_type_and_has_a_stable_id(self):
        self.add("a", "b")
        self.start((self.cluster.folder / "routes.yaml").read_text() + f"""
- from:
    uri: "outbox:x?tenants={self.prefix}*&maxPollDelay=50"
    steps:
      - to: outbox:merged
      - unmarshal: {{ json: {{}} }}
      - to: outbox:merged
      - setBody: {{ constant: "[2]" }}
      - to: outbox:merged
- from:
    uri: outbox:own?maxPollDelay=50
    steps: [filter: {{ simple: "${{header.eventType}} == 'first'", steps: [to: "outbox:own"] }}]""")
        for tenant in "ab":
            self.sql(tenant, """INSERT INTO outbox_x (event_id, type, payload, created_at)
                                VALUES ('1', 'order.created', '{"n": 1}', '2026-01-01')""")
        until(lambda: self.sql("a", "UPDATE outbox_x SET status = 'due' WHERE status = 'sent' RETURNING id"), "the first delivery")
        until(lambda: self.cluster.count("outbox_merged") == 9, "the second delivery")
        self.assertEqual(self.cluster.sql("SELECT coalesce(type, '-'), count(*), count(DISTINCT event_id::uuid) "
                                          "FROM outbox_merged GROUP BY 1 ORDER BY 2"),
                         [["-", "3", "2"], ["order.created", "6", "4"]])
        self.cluster.sql("INSERT INTO outbox_own (type, payload) VALUES ('first', '1')")
        until(lambda: self.cluster.sql("SELECT type, status FROM outbox_own ORDER BY id") == [["first", "sent"], ["", "sent"]],
              "one new event")

    def test_ids_of_sent_on_events_differ_by_header_and_a_unique_index_takes_each_once(self):
        routes = (self.cluster.folder / "routes.yaml").read_text() + """
- from: { uri: "outbox:first?maxPollDelay=50", steps: [to: "outbox:second", to: "outbox:single"] }
- from: { uri: "outbox:second?maxPollDelay=50", steps: [to: "outbox:third"] }"""
        relay = self.start(routes)
        until(lambda: self.cluster.count("pg_tables WHERE tablename LIKE 'outbox%'") == 4, "the tables")
        self.cluster.sql("CREATE UNIQUE INDEX ON outbox_single (event_id)")
        self.assertEqual(relay.stop(), 0)
        self.start(routes)
        self.cluster.sql("INSERT INTO outbox_first (payload) VALUES ('1')")
        for count, change in enumerate(("", "", """, headers = '{"to": "bob"}'"""), 1):
            until(lambda change=change, count=count: count == 1 or self.cluster.sql(
                f"UPDATE outbox_first SET status = 'due'{change} WHERE status = 'sent' RETURNING id"), "the replay")
            until(lambda count=count: self.cluster.count("outbox_third") == count, "the copies")
        until(lambda: self.cluster.count("outbox_first WHERE status = 'sent'") == 1, "the last delivery")
        self.assertEqual(self.cluster.count("outbox_single"), 2)
        self.assertEqual(self.cluster.sql("SELECT count(DISTINCT event_id) FROM outbox_third"), [["2"]])

    def test_statements_get_the_types_of_each_tenant_and_fail_without_its_schema(self):
        self.add("a", "b")
        self.cluster.sql("CREATE TABLE moods (mood text)")
        for tenant in "ab":
            self.sql(tenant, f"CREATE TYPE mood AS ENUM ('{tenant}'); CREATE TABLE moods (mood mood)")
        insert = 'to: "sql:INSERT INTO moods VALUES (:#${body})"'
        relay = self.start((self.cluster.folder / "routes.yaml").read_text() + f"""
- from:
    uri: "outbox:x?tenants={self.prefix}*&tenantScope=all&maxPollDelay=50"
    steps: [{insert}, transacted: {{ steps: [to: "seda:q?durable=true&delay=1h", {insert}] }}]
- from: {{ uri: "seda:q?durable=true", steps: [{insert}] }}""")
        for tenant in "abab":
            self.send(tenant, "any", tenant)
        for tenant in "ab":
            self.assertEqual(self.sql(tenant, "SELECT count(*) FROM moods UNION ALL SELECT count(last_error) FROM outbox_x"), ["4", "0"])
        self.drop("a")
        self.cluster.sql("UPDATE drom_timer SET due_at = 0")
        until(lambda: f'schema "{self.prefix}a" does not exist' in relay.log(), "the error")
        until(lambda: self.sql("b", "SELECT count(*) FROM moods") == ["6"], "the timers")
        self.assertEqual(self.cluster.count("moods"), 0)

    def test_statements_fail_in_a_schema_that_is_forbidden(self):
        self.add("a")
        role = self.prefix + "relay"
        self.cluster.sql(f"CREATE TABLE moods (mood text); CREATE ROLE {role} LOGIN; "
                         f"GRANT ALL ON SCHEMA public, {self.place('a')} TO {role}; "
                         f"GRANT ALL ON ALL TABLES IN SCHEMA public, {self.place('a')} TO {role}")
        self.addCleanup(self.cluster.sql, f"DROP OWNED BY {role}; DROP ROLE {role}")
        relay = self.start((self.cluster.folder / "routes.yaml").read_text().replace("user=postgres", f"user={role}") + f"""
- from: {{ uri: "outbox:x?tenants={self.prefix}*&tenantScope=all&maxPollDelay=50", steps: [to: "seda:q?durable=true&delay=1h"] }}
- from: {{ uri: "seda:q?durable=true", steps: [to: "sql:INSERT INTO moods VALUES ('any')"] }}""")
        self.send("a", "any")
        self.cluster.sql(f"REVOKE USAGE ON SCHEMA {self.place('a')} FROM {role}; UPDATE drom_timer SET due_at = 0")
        until(lambda: self.cluster.count("drom_timer WHERE last_error LIKE '%permission denied for schema%'") == 1, "the error")
        self.assertEqual((self.cluster.count("moods"), relay.stop()), (0, 0))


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

    def test_a_database_can_be_copied_renamed_and_dropped(self):
        self.add("a")
        self.relay()
        self.arrive(self.write("a", 1))
        for tenant in "copy", "b":
            self.addCleanup(self.drop, tenant)
        for statement, served in ((f"CREATE DATABASE {self.place('copy')} TEMPLATE {self.place('a')}", "copy"),
                                  (f"ALTER DATABASE {self.place('copy')} RENAME TO {self.place('b')}", "b"),
                                  (f"DROP DATABASE {self.place('b')}", "a")):
            # The server waits only 5 s for the relay.
            until(lambda statement=statement: subprocess.run([*self.cluster.client, statement]).returncode == 0, statement)
            self.arrive(self.write(served, 1))

    def test_a_removed_tenant_loses_its_connection(self):
        self.add("a")
        self.cluster.sql(f"CREATE TABLE customers AS SELECT '{self.prefix}a' AS place")
        self.relay("tenantQuery=SELECT place FROM customers")
        self.arrive(self.write("a", 1))
        self.cluster.sql("DELETE FROM customers")
        until(lambda: self.cluster.count(f"pg_stat_activity WHERE datname = '{self.prefix}a'") == 0, "no connection")
        until(lambda: self.cluster.count("drom_lease WHERE resource LIKE '%:tenants:%:%:%'") == 0, "no note")


class Mysql(InSchemas, unittest.TestCase):
    kind, noun, quote = "mysql", "DATABASE", "`"

    def client(self, tenant):
        return [*self.cluster.client[:-2], self.prefix + tenant, "-e"]

    def drop(self, tenant):
        self.cluster.sql(f"DROP DATABASE IF EXISTS {self.place(tenant)}")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)

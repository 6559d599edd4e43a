"""Policies that hide rows of stores, and what else `drom doctor` tells a user with few rights. Arguments: the program `drom`, and tests."""
import random
import re
import sys
import unittest

from http_mock import HttpMock
from store_schema_test import ALL_STORES, BEANS, HISTORY, RELAY, Case
from topology import until

HOOKS = BEANS + """    - { name: hooks, type: drom.webhooks, properties: { allowPrivateAddresses: true } }
- from: { uri: "outbox:x?maxPollDelay=50&maximumAttempts=1&initialDelay=50&maxDelay=200", steps: [to: "customer-webhooks:hooks"] }
"""
CLAIMS = BEANS + """    - { name: claims, type: drom.sqlClaimStore }
- from: { uri: "outbox:x?maxPollDelay=50", steps: [claimCheck: { operation: Get, store: claims }, log: "got ${body}"] }
"""
FINDING = "row-level security can hide rows of "


class Receiver(HttpMock):
    def __init__(self):
        self.bodies = []
        super().__init__()

    def answer(self, handler):
        self.bodies.append(handler.body.decode())
        return 200, b""


class Limited(Case):
    def doctor(self, routes, *arguments, code=0):
        return self.drom("doctor", self.file(routes), *arguments, code=code)


class RowSecurity(Limited):
    def secure(self, *tables, verb="ENABLE"):
        self.cluster.sql("".join(f"ALTER TABLE {table} {verb} ROW LEVEL SECURITY;" for table in tables))

    def running(self, routes, *arguments):
        engine = self.start(routes, *arguments)
        engine.until_match("running: ")
        return engine

    def publish(self, customer, body):
        self.cluster.sql(f"""INSERT INTO outbox_x (key, payload, headers)
                             VALUES ('{customer}', '{body}', '{{"customer": "{customer}"}}')""")

    def test_which_policies_count(self):
        login, me = self.granted(RELAY), self.user
        one, two = "CREATE POLICY a ON outbox_x ", "; CREATE POLICY b ON outbox_x "
        self.secure("outbox_x")
        for change, hides in (
                ("", True), (one + "USING (key = 'a')", True), (one + "TO postgres USING (true)", True),
                (one + "FOR SELECT USING (true)", True), (f"{one}USING (key = 'a'){two}TO {me} USING (true)", False),
                (f"{one}USING (true){two}AS RESTRICTIVE USING (key = 'a')", True),
                (f"{one}USING (true){two}AS RESTRICTIVE TO postgres USING (false)", False),
                (f"GRANT pg_monitor TO {me}; {one}TO pg_monitor USING (true)", False), (f"ALTER TABLE outbox_x OWNER TO {me}", False),
                ("ALTER TABLE outbox_x FORCE ROW LEVEL SECURITY", True), (f"ALTER ROLE {me} BYPASSRLS", False)):
            self.cluster.sql("SET client_min_messages = error; DROP POLICY IF EXISTS a ON outbox_x; DROP POLICY IF EXISTS b ON outbox_x;"
                             + change)
            self.assertEqual(FINDING in self.doctor(RELAY, *login), hides, change)

    def test_a_rule_hides_nothing_if_one_of_its_conditions_holds_without_a_row(self):
        """The rules are generated, and the rows that the user gets show whether the verdict is safe."""
        login, me, dice = self.granted(RELAY), self.user, random.Random(1)
        self.cluster.sql(f"GRANT pg_monitor TO {me}; INSERT INTO outbox_x (key, type) VALUES ('a', 't'), ('b', NULL), (NULL, 'u')")
        self.secure("outbox_x")
        true = [f"current_user = '{me}'", "pg_has_role('pg_monitor', 'MEMBER')", "'(' <> ') OR ('", "(SELECT 1) IN (1, 2)"]
        others = ["current_user = 'other'", "current_setting('app.role', true) = 'admin'", "key = 'a'", "type IS NULL",
                  "key = 'x'' OR true OR ''y'", "CASE WHEN false OR true OR false THEN key = 'a' END",
                  "(key = 'a' AND (false OR true OR false))",
                  "EXISTS (SELECT WHERE outbox_x.key = 'a')", "ARRAY[false OR true OR false] = ARRAY[key = 'a']"]
        for number in range(16):
            terms = dice.sample(others, 2) + dice.sample(true, number % 2)
            dice.shuffle(terms)
            rule = " OR ".join(terms)
            self.cluster.sql("SET client_min_messages = error; DROP POLICY IF EXISTS a ON outbox_x;"
                             f"CREATE POLICY a ON outbox_x USING ({rule})")
            hides = self.cluster.sql(f"SET ROLE {me}; SELECT count(*) FROM outbox_x")[-1] != ["3"]
            self.assertEqual((FINDING in self.doctor(RELAY, *login), hides), (number % 2 == 0,) * 2, rule)

    def test_a_log_is_read_under_a_policy_that_names_the_user(self):
        routes = RELAY.replace("?maxPoll", "?mode=log&maxPoll")
        login = self.granted(routes)
        self.cluster.sql(f"CREATE POLICY own ON outbox_x_log "
                         f"USING (key = current_setting('app.key', true) OR current_user = '{self.user}')")
        self.secure("outbox_x_log")
        engine = self.running(routes, *login)
        self.insert("outbox_x_log")
        self.assertNotIn(FINDING, engine.until_match("got ").string)

    def test_an_event_waits_although_one_endpoint_of_its_customer_is_visible(self):
        login = self.granted(HOOKS)
        self.cluster.sql(f"""INSERT INTO drom_hooks_endpoints (customer, id, url, secret, event_types)
                             VALUES ('shown', 'e', 'http://127.0.0.1:9/', 'whsec_{'abcd' * 8}', 'other.*');
                             CREATE POLICY own ON drom_hooks_endpoints USING (customer = 'shown')""")
        self.secure("drom_hooks_endpoints")
        self.publish("shown", "unwanted")
        self.running(HOOKS, *login)
        until(lambda: self.cluster.count("outbox_x WHERE last_error IS NOT NULL"), "the event fails")
        self.assertEqual(self.value("SELECT status, attempts FROM outbox_x"), "due 0")

    def test_each_table_of_each_store_is_found(self):
        login = self.granted(ALL_STORES, *HISTORY, "-D", "schema=drom")
        tables = self.cluster.sql("SELECT schemaname, tablename FROM pg_tables WHERE schemaname IN ('drom', 'public') "
                                  "AND tablename <> 'drom_actions'")
        self.secure(*map(".".join, tables))
        names = re.search(r"add (\S+) to the property", self.doctor(ALL_STORES, *login))[1]
        self.assertCountEqual(names.split(","), [name for _, name in tables])
        self.assertNotIn(FINDING, self.doctor(ALL_STORES, *login, "-D", "drom.sql.acceptRowSecurity=" + names))

    def test_start_and_status_name_a_mapped_table_and_that_of_a_tenant(self):
        login = self.granted(RELAY)
        self.cluster.sql(f"""CREATE SCHEMA t_1; CREATE SCHEMA t_2; CREATE TABLE t_1.outbox_x (LIKE outbox_x INCLUDING ALL);
            CREATE TABLE "Events" (id uuid PRIMARY KEY, aggregatetype text, aggregateid text, type text, payload jsonb);
            GRANT USAGE ON SCHEMA t_1 TO {self.user}; GRANT ALL ON t_1.outbox_x, "Events" TO {self.user}""")
        self.secure("t_1.outbox_x", '"Events"')
        routes = BEANS + ('- from: { uri: "outbox:x?tenants=t_*", steps: [log: got] }\n'
                          '- from: { uri: "outbox:y?format=debezium&table=Events&ordering=none", steps: [log: got] }')
        self.cluster.sql("\n" + self.drom("ddl", self.file(routes), "--grant", self.user, *login).replace(" Events ", ' "Events" '))
        both = FINDING + 'public."Events", t_1.outbox_x from'
        self.assertIn(both, self.doctor(routes, *login))
        self.assertIn(both, self.drom("status", self.file(routes), *login, code=2))
        self.assertIn(FINDING + "t_1.outbox_x", self.drom("status", "--url", login[1].removeprefix("url="), code=2))
        self.assertIn(FINDING + 'public."Events"', self.running(routes, *login).log())

    def test_events_and_deliveries_outlast_a_policy_that_comes_while_it_runs(self):
        login, receiver = self.granted(HOOKS), self.enterContext(Receiver())
        for customer, state in (("hidden", "paused"), ("shown", "active")):
            self.cluster.sql("INSERT INTO drom_hooks_endpoints (customer, id, url, secret, state) "
                             f"VALUES ('{customer}', 'e', '{receiver.url}/', 'whsec_{'abcd' * 8}', '{state}')")
        engine = self.running(HOOKS, *login)
        self.publish("hidden", "queued")
        until(lambda: self.value("SELECT status FROM outbox_x") == "sent", "a delivery waits")
        self.cluster.sql("CREATE POLICY own ON drom_hooks_endpoints USING (customer = 'shown')")
        self.secure("drom_hooks_endpoints")
        self.publish("hidden", "kept")
        self.publish("shown", "passes")
        warning = engine.until_match("tables of data source.*" + FINDING + r".*(CREATE POLICY .*?\(true\))")
        self.assertEqual(self.value("SELECT status, attempts FROM outbox_x WHERE payload = 'kept'"), "due 0")
        self.cluster.sql(warning[1] + "; UPDATE drom_hooks_endpoints SET state = 'active'")
        self.publish("nobody", "dropped")
        until(lambda: len(receiver.bodies) == 3 and not self.cluster.count("outbox_x WHERE status <> 'sent'"), "all events")
        self.assertEqual([body for body in receiver.bodies if body != "passes"], ["queued", "kept"])

    def test_under_an_accepted_policy_a_customer_can_have_no_endpoint(self):
        login = self.granted(HOOKS)
        self.secure("drom_hooks_endpoints")
        self.publish("nobody", "dropped")
        engine = self.running(HOOKS, *login, "-D", "drom.sql.acceptRowSecurity=other, drom_hooks_endpoints")
        until(lambda: self.value("SELECT status FROM outbox_x") == "sent", "the event is sent")
        self.assertNotIn(FINDING, engine.log())

    def test_the_checkpoint_of_a_log_passes_no_hidden_event(self):
        routes = RELAY.replace("?maxPoll", "?mode=log&maxPoll")
        engine = self.running(routes, *self.granted(routes))
        self.secure("outbox_x_log")
        self.insert("outbox_x_log")
        engine.until_match("row-level security policy for table")
        self.cluster.sql("CREATE POLICY every ON outbox_x_log USING (true)")
        engine.until_match("got ")

    def test_a_part_of_a_log_with_a_policy_is_not_truncated(self):
        routes = RELAY.replace("?maxPoll", "?mode=log&maxPoll")
        engine = self.running(routes, *self.granted(routes))
        self.secure("outbox_x_log_0")
        self.insert("outbox_x_log")
        self.cluster.sql("SELECT setval('outbox_x_log_slot', 1)")
        engine.until_match(FINDING)
        self.assertEqual(self.cluster.count("outbox_x_log"), 1)
        self.secure("outbox_x_log_0", verb="DISABLE")
        until(lambda: not self.cluster.count("outbox_x_log"), "it is truncated")

    def test_a_hidden_payload_is_no_unknown_ticket(self):
        login, ticket = self.granted(CLAIMS), "9" * 14 + "-" + "a" * 32
        self.cluster.sql(f"INSERT INTO drom_claims VALUES ('{ticket}', 'text ', 'payload')")
        self.secure("drom_claims")
        self.publish("any", ticket)
        engine = self.running(CLAIMS, *login)
        until(lambda: self.value("SELECT last_error FROM outbox_x"), "an attempt")
        self.secure("drom_claims", verb="DISABLE")
        engine.until_match("got payload")


class Cures(Limited):
    def test_grants_work_without_the_search_path_of_the_service(self):
        routes = ALL_STORES + '- from: { uri: "direct:a", steps: [to: "sql:SELECT 1 FROM drom_lease"] }'
        login = self.granted(routes, "-D", "schema=drom", "-D", "mode=log")
        self.cluster.sql("".join(f"REVOKE ALL ON {what} SCHEMA drom FROM {self.user};"
                                 for what in ("ALL TABLES IN", "ALL SEQUENCES IN", "")))
        for _ in ("the schema", "what it holds"):
            cures = re.findall("hint: (GRANT .*)", self.doctor(routes, *login, code=1))
            self.cluster.sql(";".join(cures).replace("what the statement needs", "SELECT"))
        self.assertIn("no problems found", self.doctor(routes, *login))

    def test_what_holds_vacuum_back_is_named_where_there_are_stores(self):
        # This view stands before that of the catalog, so the test need not wait until a transaction is old.
        self.cluster.sql("CREATE VIEW public.pg_prepared_xacts AS SELECT '3'::xid AS transaction, 'forgotten'::text AS gid, "
                         "now() - interval '1 hour' AS prepared, current_database() AS database;"
                         f"ALTER DATABASE {self.value('SELECT current_database()')} SET search_path = public, pg_catalog")
        plain = '- from: { uri: "timer:t", steps: [log: tick] }'
        inbox = "    - { name: inbox, type: drom.sqlIdempotentRepository }\n"
        self.assertIn("ROLLBACK PREPARED 'forgotten'", self.doctor(BEANS + inbox + plain, "-D", "url=" + self.url))
        self.assertNotIn("forgotten", self.doctor(BEANS + plain, "-D", "url=" + self.url))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)

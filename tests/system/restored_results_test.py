"""Results that a protection or a speed-up must leave as they are, each beside what that protection is for. Argument: the program `drom`."""
import base64
import gzip
import json
import re
import subprocess
import sys
import unittest
from pathlib import Path

from durable_nodes import Cluster, available
from rig import until, until_equal
from topology import Engine


class Case(unittest.TestCase):
    kind = "postgres"

    def setUp(self):
        if not available(self.kind):
            self.skipTest("no server")
        self.cluster = self.enterContext(Cluster(sys.argv[1], self.kind, ""))
        self.sql, self.starts = self.cluster.sql, 0

    def start(self, source, steps, *arguments, more=""):
        self.starts += 1
        route = json.dumps({"from": {"uri": source, "steps": steps}})
        routes = f"{Path(self.cluster.folder, 'routes.yaml').read_text()}\n- {route}\n{more}"
        engine = Engine(self.cluster.folder, f"run{self.starts}", routes, *arguments).start()
        self.addCleanup(engine.kill)
        engine.until_match("running: ")
        return engine

    def column(self, query):
        return [row[0] for row in self.sql(query)]

    def drain(self):
        until_equal(lambda: self.column("SELECT count(*) FROM outbox_x WHERE status = 'due'"), ["0"])


class Order(Case):
    """Each statement notes how many others are running."""
    NOTE = {"to": "sql:SELECT note(:#${bodyAs(String)})"}
    COUNT = 12

    def relay(self, options, steps, key="NULL", more=""):
        self.sql("""CREATE TABLE IF NOT EXISTS notes (n serial, body text, beside int); TRUNCATE notes;
            CREATE OR REPLACE FUNCTION note(text) RETURNS void LANGUAGE plpgsql AS $$ BEGIN
              PERFORM pg_advisory_xact_lock_shared(1), pg_sleep(0.05);
              IF $1 = '5' THEN RAISE 'refused'; END IF;
              INSERT INTO notes (body, beside) SELECT $1, count(*) - 1 FROM pg_locks WHERE locktype = 'advisory' AND objid = 1
                AND database = (SELECT oid FROM pg_database WHERE datname = current_database()); END $$""")
        engine = self.start("outbox:x?maxPollDelay=50" + options, steps, more=more)
        self.sql(f"INSERT INTO outbox_x (key, payload) SELECT {key}, n FROM generate_series(1, {self.COUNT}) n ORDER BY n")
        self.drain()
        engine.stop()
        return self.column("SELECT body FROM notes ORDER BY n"), self.column("SELECT max(beside) > 0 FROM notes") == ["t"]

    def test_events_without_a_key_take_turns_and_a_dead_one_holds_none_back(self):
        in_order = [str(n) for n in range(1, self.COUNT + 1) if n != 5]
        called = "- " + json.dumps({"from": {"uri": "direct:note", "steps": [self.NOTE]}})
        for options, steps, more in (
                ("", [self.NOTE], ""), ("&ordering=none", [self.NOTE], ""),
                ("", [{"filter": {"simple": "${body} != 'x'", "steps": [self.NOTE]}}], ""),
                ("", [{"to": "direct:note"}], called), ("", [self.NOTE, {"to": "outbox:y"}], "")):
            with self.subTest(options=options, steps=steps):
                self.assertEqual(self.relay(options, steps, more=more), (in_order, False))

    def test_other_events_and_routes_overlap(self):
        for options, steps, key in (("", [self.NOTE], "n"), ("&maxInFlight=8", [self.NOTE], "NULL"),
                                    ("", [{"delay": {"constant": 1}}, self.NOTE], "NULL"), ("", [{"transacted": {}}, self.NOTE], "NULL")):
            with self.subTest(options=options, steps=steps, key=key):
                self.assertTrue(self.relay(options, steps, key)[1])


class CapturedRows(Case):
    def is_refused(self, options, target):
        (path := self.cluster.folder / "given.yaml").write_text(
            Path(self.cluster.folder, "routes.yaml").read_text() + "\n- " +
            json.dumps({"from": {"uri": "debezium-postgres:shop?tableIncludeList=public.a" + options, "steps": [{"to": target}]}}))
        ran = subprocess.run([sys.argv[1], "validate", path], capture_output=True, text=True, check=False)
        self.assertEqual(ran.returncode, 78 if "E0825" in ran.stderr else 0, ran.stderr)
        return "E0825" in ran.stderr and "ordering=commit" in ran.stderr

    def test_a_route_that_writes_them_into_tables_is_told_of_the_order_of_commits(self):
        self.assertTrue(self.is_refused("", "sql:INSERT INTO b VALUES (:#id)"))
        for options, target in (("&ordering=commit", "sql:DELETE FROM b"), ("&ordering=key", "sql:DELETE FROM b"),
                                ("", "sql:SELECT a FROM b"), ("", "outbox:x"), ("", "log:row")):
            self.assertFalse(self.is_refused(options, target), options + target)


class Raised(Case):
    def kinds(self, calls):
        """The kind of error that a handler sees for each call."""
        kinds = ("rejected", "transient", "denied", "not_connected")
        steps = [{"doTry": {"steps": [{"to": f"sql:{call}"}],
                            "doCatch": [{"exception": [kind], "steps": [{"log": f"call {n} is {kind}"}]} for kind in kinds]}}
                 for n, call in enumerate(calls)]
        log = self.start("timer:t?delay=0&repeatCount=1", [*steps, {"log": "all called"}]).until_match("all called").string
        return re.findall(r"call \d+ is (\w+)", log)

    def test_a_state_that_a_function_borrows_refuses_the_message(self):
        self.sql("CREATE FUNCTION refuse(text) RETURNS void LANGUAGE plpgsql AS $$ BEGIN RAISE 'no' USING ERRCODE = $1; END $$")
        borrowed = ["55006", "55000", "2200H", "42883", "42702", "42809", "57000", "57P04", "72000", "F0000", "HV000", "XX000", "XX001"]
        calls = [f"SELECT refuse('{state}')" for state in [*borrowed, "40001", "55P03", "42501"]]
        self.assertEqual(self.kinds(calls), ["rejected"] * len(borrowed) + ["transient", "transient", "denied"])


class RaisedOnMariaDb(Raised):
    kind = "mysql"

    def test_a_state_that_a_function_borrows_refuses_the_message(self):
        calls = [f"SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = {number}" for number in (1004, 1180, 1364, 1467, 1644, 1213)]
        self.assertEqual(self.kinds(calls), ["rejected"] * 5 + ["transient"])


class Payload(Case):
    TEXT = '{"n": [1, 2], "ship": "a \\"b\\", express:"}'

    def results(self, steps, options="", *arguments):
        engine = self.start("outbox:x?maxPollDelay=50" + options, [
            {"multicast": {"steps": [{"pipeline": {"steps": [*one, {"log": f"result {n} ${{body}}"}]}} for n, one in enumerate(steps)]}}],
            *arguments)
        self.sql("ALTER TABLE outbox_x ALTER payload TYPE jsonb USING payload::jsonb")
        engine.stop()
        engine.start()
        self.sql(f"INSERT INTO outbox_x (payload) VALUES ('{self.TEXT}')")
        self.drain()
        engine.stop()
        return re.findall(r"result \d+ (.*)", engine.log()), engine.log()

    @staticmethod
    def holds(test):
        return [{"choice": {"when": [{"simple": test, "steps": [{"setBody": {"constant": "yes"}}]}],
                            "otherwise": {"steps": [{"setBody": {"constant": "no"}}]}}}]

    def test_the_payload_is_a_document_or_by_the_option_a_text(self):
        tests = ["${body} contains 'express'", "${contains(express)}", "${body} contains 'ship'"]
        for options, expected in ("", ["no", "no", "yes"]), ("&jsonPayload=text", ["yes"] * 3):
            self.setUp()
            self.assertEqual(self.results(list(map(self.holds, tests)), options)[0], expected)

    def test_a_format_for_bytes_takes_the_text(self):
        encode = {"marshal": {"base64": {"lineLength": 0}}}
        (plain, packed), _ = self.results([[encode], [{"marshal": {"gzipDeflater": {}}}, encode]], "&jsonPayload=text")
        self.assertEqual([base64.b64decode(plain).decode(), gzip.decompress(base64.b64decode(packed)).decode()], [self.TEXT] * 2)


class MarkedRows(Case):
    kind = "sqlite"
    SEND = {"to": "outbox:x"}

    def ids(self, counter, *arguments, send=SEND, more=""):
        """How many ids the two rows have that are made of equal sales. Without `arguments`, the application deletes the first sale."""
        self.sql(f"CREATE TABLE sales (n INTEGER PRIMARY KEY {counter}, payload text, sent text)")
        self.start("outbox:sales?format=mapped&table=sales&idColumn=n&payloadColumn=payload&sentColumn=sent&maxPollDelay=50",
                   [{"removeHeaders": {"pattern": "*", "excludePattern": "outbox.eventId"}}, send], *arguments, more=more)
        for _ in range(1 if arguments else 2):
            self.sql("DELETE FROM sales")
            self.sql("INSERT INTO sales (payload) VALUES ('tea')")
            until(lambda: self.sql("SELECT 1 FROM sales WHERE sent IS NOT NULL"))
        until_equal(lambda: self.cluster.count("outbox_x"), 2)
        return len(set(self.column("SELECT event_id FROM outbox_x")))

    def test_a_number_that_the_database_gives_again_is_another_event(self):
        self.assertEqual(self.ids(""), 2)

    def test_also_in_a_transaction(self):
        self.assertEqual(self.ids("", send={"transacted": {"steps": [self.SEND]}}), 2)

    def test_also_in_a_split(self):
        self.assertEqual(self.ids("", send={"split": {"tokenize": ",", "steps": [self.SEND]}}), 2)

    def test_also_in_a_saga(self):
        self.assertEqual(self.ids("", send={"saga": {"steps": [self.SEND]}}), 2)

    def test_also_as_a_dead_letter(self):
        channel = "- onException: { exception: [data], handled: true, steps: [to: 'outbox:x'] }"
        self.assertEqual(self.ids("", send={"validate": {"simple": "${body} == 'rum'"}}, more=channel), 2)

    def test_a_repeat_keeps_its_id_where_numbers_only_rise(self):
        self.assertEqual(self.ids("AUTOINCREMENT", "--fail-once", "outbox.sent"), 1)


class SentOn(Case):
    def ids(self, options, column, row, *arguments, times=1):
        """The different ids of the rows and of the CloudEvents that are made of `row`."""
        self.sql(f"DROP TABLE IF EXISTS sales; CREATE TABLE sales (n bigint PRIMARY KEY, payload text, {column})")
        steps = [{"to": "outbox:x"}, {"transformDataType": {"toType": "application-cloudevents+json"}}, {"to": "outbox:y"}]
        engine = self.start(f"outbox:sales?format=mapped&table=sales&sequenceColumn=n&payloadColumn=payload&maxPollDelay=50&{options}",
                            steps, *arguments)
        self.sql("DELETE FROM outbox_x; DELETE FROM outbox_y")
        for _ in range(times):
            self.sql(f"INSERT INTO sales VALUES (1, 'tea', {row})")
            until(lambda: "sentColumn" in options or not self.cluster.count("sales"))
        until_equal(lambda: self.cluster.count("outbox_y"), 2)
        engine.stop()
        events = self.column("SELECT payload FROM outbox_y")
        return len(set(self.column("SELECT event_id FROM outbox_x"))), len({json.loads(one)["id"] for one in events})

    def test_a_row_with_the_id_of_a_deleted_one_is_another_event(self):
        for options, column, row in (("idColumn=n", "extra int", "0"), ("idColumn=extra", "extra text", "'sale-1'"),
                                     ("idColumn=n&createdColumn=extra", "extra timestamptz", "'2026-01-01 10:00:00Z'")):
            with self.subTest(options):
                self.assertEqual(self.ids(options + "&sentPolicy=delete", column, row, times=2), (2, 2))

    def test_no_column_is_taken_for_a_name_in_the_statements_of_the_relay(self):
        columns = ", ".join(f"{letter} int" for letter in "abcdefghijklmopqrstuvwxyz")
        self.assertEqual(self.ids("idColumn=n&sentPolicy=delete", columns, "0", times=2), (2, 2))

    def test_an_event_that_only_one_row_can_be_keeps_its_id(self):
        for options, column, row in (("idColumn=extra&sentPolicy=delete", "extra uuid", "gen_random_uuid()"),
                                     ("idColumn=n&sentColumn=extra", "extra timestamptz", "NULL"),
                                     ("idColumn=n&createdColumn=extra&sentPolicy=delete", "extra timestamptz",
                                      "'2026-01-01 10:00:00.25Z'"),
                                     ("idColumn=extra&sentPolicy=delete", "extra text", "'01ARZ3NDEKTSV4RRFFQ69G5FAV'")):
            with self.subTest(options):
                self.assertEqual(self.ids(options, column, row, "--fail-once", "outbox.sent"), (1, 1))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)

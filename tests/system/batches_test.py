"""Routes that are written for one message give the same results when the engine makes batches. Argument: the program `drom`."""
import json
import os
import subprocess
import sys
import unittest

from durable_nodes import Cluster, Node, available
from rig import until, until_equal

PROGRAM = sys.argv.pop(1)
ROWS = 700
TABLES = ["CREATE TABLE items (id integer PRIMARY KEY, name varchar(20) CHECK (name <> 'bad'))",
          "CREATE TABLE notes (id integer, note varchar(900))",
          "CREATE TABLE work (id integer PRIMARY KEY, name varchar(20), state varchar(9), CHECK (name <> 'stuck' OR state IS NULL))"]
BATCH = "transacted: { batch: 200 }"
INSERT = 'to: "sql:INSERT INTO items VALUES (:#id, :#name)"'
NOTE = 'to: "sql:INSERT INTO notes VALUES (:#${exchangeProperty.CamelSplitIndex}, :#${exception.message})"'
TREE = "CREATE TABLE tree (id integer PRIMARY KEY, parent integer REFERENCES tree DEFERRABLE INITIALLY DEFERRED)"
LINK = 'to: "sql:INSERT INTO tree VALUES (:#id, CASE :#name WHEN \'tea 20\' THEN 21 END)"'
FILE = """
- from:
    uri: "file:{{in}}?initialDelay=0&delay=20&move=done&moveFailed=failed"
    steps: [%s]"""
CSV = "unmarshal: { csv: { useMaps: true, lazyLoad: true } }"
POLL = """
- from:
    uri: sql:SELECT id, name FROM work WHERE state IS NULL ORDER BY id
    parameters:
      initialDelay: 0
      maxMessagesPerPoll: 300
      onConsume: "UPDATE work SET state = 'done' WHERE id = :#id"
      onConsumeFailed: "UPDATE work SET state = 'failed' WHERE id = :#id"
    steps: [%s]"""


def split(steps, options="streaming: true"):
    return f'split: {{ simple: "${{body}}", {options}, steps: [{steps}] }}'


class Sqlite(unittest.TestCase):
    kind = "sqlite"

    def prepare(self, routes, *statements):
        if not available(self.kind):
            self.skipTest(f"no {self.kind}")
        self.db = self.enterContext(Cluster(PROGRAM, self.kind, routes))
        for statement in (*TABLES, *statements):
            self.db.sql(statement)

    def load(self, steps, names=None, statements=(), handler=""):
        """The folder in which the file ends. `names` replaces those of some ids."""
        self.prepare(handler + FILE % f"{CSV}, {steps}", *statements)
        (folder := self.db.folder / "in").mkdir()
        (folder / "a.csv").write_text("id,name\n" + "".join(f"{n},{(names or {}).get(n, f'tea {n}')}\n" for n in range(ROWS)))
        Node(self.db, **{"in": folder})
        return until(lambda: list(folder.glob("*/a.csv")), "the end of the file")[0].parent.name

    def poll(self, steps, names=None, options=()):
        rows = ", ".join(f"({n}, '{(names or {}).get(n, 'tea')}')" for n in range(ROWS))
        self.prepare(POLL % steps, f"INSERT INTO work (id, name) VALUES {rows}")
        return Node(self.db, options)

    def ids(self, rows):
        return [int(row[0]) for row in self.db.sql(f"SELECT id FROM {rows} ORDER BY id")]

    def test_each_part_in_a_transaction_has_its_own_values(self):
        kinds = 'setBody: { jq: \'(.id | tonumber) as $n | {id: $n, name: [null, "007", $n, "$1 ?"][$n % 4]}\' }'
        self.assertEqual(self.load(f"transacted: {{}}, {split(f'{kinds}, {INSERT}')}"), "done")
        self.assertEqual(self.db.sql("SELECT id, coalesce(name, '-') FROM items ORDER BY id"),
                         [[str(n), ["-", "007", str(n), "$1 ?"][n % 4]] for n in range(ROWS)])

    def test_the_first_bad_part_of_a_transaction_is_named(self):
        check = "validate: { simple: \"${body[name]} != 'odd'\" }"
        self.assertEqual(self.load(f"transacted: {{}}, {split(f'{check}, {INSERT}')}", {532: "bad", 540: "bad", 541: "odd"}), "failed")
        self.assertIn("('a.csv', part 533)", self.db.log())
        self.assertNotIn("(statement ", self.db.log())
        self.assertEqual(self.ids("items"), [])

    def test_a_caught_error_keeps_exactly_the_parts_before_it(self):
        drop = "filter: { simple: \"${body[name]} == 'odd'\", steps: [setBody: { json: { id: 9999 } }] }"
        caught = f"doTry: {{ steps: [{split(f'{drop}, {INSERT}')}], doCatch: [{{ exception: [java.lang.Exception], steps: [log: no] }}] }}"
        self.assertEqual(self.load(f"transacted: {{}}, {caught}", {33: "odd"}), "done")
        self.assertEqual(self.ids("items"), list(range(33)))

    def test_each_bad_part_of_a_batch_goes_to_its_handler_alone(self):
        bad = [0, 7, 8, 199, 200, 450, ROWS - 1]
        handler = f"\n- onException: {{ exception: [java.lang.Exception], handled: {{ constant: true }}, steps: [{NOTE}] }}"
        self.assertEqual(self.load(split(f"{BATCH}, {INSERT}"), dict.fromkeys(bad, "bad"), handler=handler), "done")
        self.assertEqual(self.ids("items"), [n for n in range(ROWS) if n not in bad])
        self.assertEqual(self.ids("notes WHERE note NOT LIKE '%(statement %'"), bad)

    def test_no_part_commits_behind_one_that_stops_the_split(self):
        self.assertEqual(self.load(split(f"{BATCH}, {INSERT}", "stopOnException: true"), {250: "bad"}), "failed")
        self.assertEqual(self.ids("items"), list(range(250)))

    def test_each_part_gets_its_own_count(self):
        insert = ('to: "sql:INSERT IGNORE INTO items VALUES (:#id, :#name)"' if self.kind == "mysql" else
                  INSERT.replace(')"', ') ON CONFLICT DO NOTHING"'))
        known = 'filter: { simple: "${header.CamelSqlUpdateCount} == 0", steps: [to: "sql:INSERT INTO notes (id) VALUES (:#id)"] }'
        self.load(f"{BATCH}, {split(f'{insert}, {known}')}", statements=["INSERT INTO items (id) VALUES (3), (24), (25), (698)"])
        self.assertEqual(self.ids("notes"), [3, 24, 25, 698])

    def test_a_count_is_there_for_a_computed_header_name(self):
        note = 'to: "sql:INSERT INTO notes VALUES (:#id, :#${variable.n})"'
        read = """setVariable: { name: n, jq: 'header("CamelSqlUpdate" + "Count")' }"""
        self.load(f"{BATCH}, " + split(f"{INSERT}, {read}, {note}"))
        self.assertEqual(self.db.count("notes WHERE note = '1'"), ROWS)

    def test_a_part_reads_what_the_one_before_has_written(self):
        for table in ("notes", "seen"):
            steps = (f'to: "sql:SELECT id FROM {table}?outputType=SelectOne&outputHeader=n", '
                     'to: "sql:UPDATE notes SET id = :#${header.n} + 1"')
            for route in (f"{BATCH}, {split(steps)}", split(f"{BATCH}, {steps}")):
                self.load(route, statements=["INSERT INTO notes (id) VALUES (0)", "CREATE VIEW seen AS SELECT id FROM notes"])
                self.assertEqual(self.ids("notes"), [ROWS], route)

    def test_a_child_row_gets_the_generated_id_of_its_own_parent(self):
        counter, last = {"sqlite": ("integer", "last_insert_rowid()"), "mysql": ("integer AUTO_INCREMENT", "LAST_INSERT_ID()"),
                         "postgres": ("serial", "lastval()")}[self.kind]
        steps = f'to: "sql:INSERT INTO parents (line) VALUES (:#id)", to: "sql:INSERT INTO items VALUES ({last}, :#id)"'
        for route in (f"{BATCH}, {split(steps)}", split(f"{BATCH}, {steps}")):
            self.load(route, statements=[f"CREATE TABLE parents (id {counter} PRIMARY KEY, line varchar(20))"])
            self.assertEqual(self.db.count("items JOIN parents USING (id) WHERE line = name"), ROWS, route)

    def test_an_error_of_several_writes_names_its_step_and_part(self):
        first = 'to: "sql:INSERT INTO notes (id) VALUES (:#id)"'
        self.assertEqual(self.load(f"{BATCH}, {split(f'{first}, {INSERT}, {first}')}", {332: "bad"}), "failed")
        self.assertIn("/to2 ('a.csv', part 333)", self.db.log())
        self.assertEqual(self.ids("notes"), [])

    def test_a_later_part_does_not_satisfy_a_deferred_constraint(self):
        if self.kind == "mysql":
            self.skipTest("it has no deferred constraints")
        self.load(split(f"{BATCH}, {LINK}"), statements=[TREE])
        self.assertEqual(self.ids("tree"), [n for n in range(ROWS) if n != 20])
        self.assertEqual(self.db.log().count("a deferred constraint of table tree"), 1)

    def test_no_row_overtakes_a_redelivery(self):
        once = "validate: { simple: \"${body[name]} == 'tea' || ${header.CamelRedelivered} == true\" }"
        policy = "redeliveryPolicy: { maximumRedeliveries: 1, redeliveryDelay: 1 }"
        for block in (f"transacted: {{ batch: 200, {policy} }}", f"onException: {{ exception: [java.lang.Exception], {policy} }}, {BATCH}"):
            self.poll(f'{block}, {once}, setBody: {{ simple: "${{body[id]}}" }}, to: "outbox:out"', {20: "late", 21: "late", 400: "late"})
            until_equal(lambda: self.ids("work WHERE state IS NULL"), [], pause=0.1)
            self.assertEqual(self.db.sql("SELECT payload FROM outbox_out ORDER BY id"), [[str(n)] for n in range(ROWS)], block)

    def test_each_row_of_a_poll_gets_its_own_mark(self):
        check = "filter: { simple: \"${body[name]} == 'stuck'\", steps: [stop: {}] }"
        self.poll(f"{BATCH}, {check}, {INSERT}", {5: "bad", 299: "bad", 400: "stuck"})
        until_equal(lambda: self.ids("work WHERE state IS NULL"), [400], pause=0.1)
        self.assertEqual(self.ids("work WHERE state = 'failed'"), [5, 299])
        self.assertEqual(self.ids("items"), [n for n in range(ROWS) if n not in (5, 299, 400)])

    def test_two_events_of_each_message_stay_in_order(self):
        event = 'setBody: { simple: "${header.n}%s" }, to: "outbox:out?key=one"'
        self.poll(f'setHeader: {{ name: n, simple: "${{body[id]}}" }}, {BATCH}, {event % "a"}, {event % "b"}')
        until_equal(lambda: self.ids("work WHERE state IS NULL"), [], pause=0.1)
        self.assertEqual(self.db.sql("SELECT payload FROM outbox_out ORDER BY id"), [[f"{n}{x}"] for n in range(ROWS) for x in "ab"])


class MariaDb(Sqlite):
    kind = "mysql"

    def test_the_parts_in_a_transaction_share_round_trips_without_an_option(self):
        if os.environ.get("DROM_PREFIX_MARIADB"):
            self.skipTest("MySQL shares only the commit")
        seen = "(SELECT variable_value FROM information_schema.session_status WHERE variable_name = 'COM_STMT_EXECUTE')"
        self.load(f'transacted: {{}}, {split(INSERT)}, to: "sql:INSERT INTO notes (id) VALUES ({seen})"')
        self.assertLess(self.ids("notes")[0], ROWS / 10)

    def test_a_procedure_that_commits_doubles_no_row(self):
        procedure = ("DELIMITER //\nCREATE PROCEDURE note(n integer, name text) BEGIN START TRANSACTION; "
                     "INSERT INTO notes (id) VALUES (n); INSERT INTO items VALUES (n, name); END//")
        self.load(split(f'{BATCH}, to: "sql:CALL note(:#id, :#name)"'), {7: "bad"}, [procedure])
        self.assertEqual(self.ids("notes"), [n for n in range(ROWS) if n != 7])
        self.assertEqual(self.db.log().count("a procedure or DDL could commit"), 1)

    def test_a_rollback_that_leaves_rows_is_reported(self):
        for engine, warns in (("InnoDB", False), ("MyISAM", True)):
            self.load(split(f"{BATCH}, {INSERT}"), {40: "bad"}, [f"ALTER TABLE items ENGINE = {engine}"])
            self.assertEqual("a rollback has left rows" in self.db.log(), warns)


class Postgres(Sqlite):
    kind = "postgres"

    def commits(self, table):
        return int(self.db.sql(f"SELECT count(DISTINCT xmin::text) FROM {table}")[0][0])

    def test_rows_and_their_marks_share_commits_only_with_the_option(self):
        for steps, commits in ((f"{BATCH}, {INSERT}", 5), (f"transacted: {{}}, {INSERT}", ROWS)):
            self.poll(steps)
            until_equal(lambda: self.ids("work WHERE state IS NULL"), [], pause=0.1)
            self.assertEqual((self.commits("items"), self.commits("work")), (commits, commits))

    def test_constraints_that_the_block_makes_immediate_allow_batches(self):
        self.load(split(f"{BATCH}, to: 'sql:SET CONSTRAINTS ALL IMMEDIATE', {LINK}"), statements=[TREE])
        self.assertEqual(self.ids("tree"), [n for n in range(ROWS) if n != 20])
        self.assertLess(self.commits("tree"), 15)

    def test_a_deferred_constraint_is_found_behind_a_view_and_a_parent(self):
        leaf = TREE.replace("tree", "leaf")
        for ways in ("CREATE VIEW twig AS TABLE leaf; CREATE VIEW tree AS TABLE twig",
                     "CREATE TABLE tree (LIKE leaf) PARTITION BY RANGE (id); ALTER TABLE tree ATTACH PARTITION leaf DEFAULT"):
            self.load(split(f"{BATCH}, {LINK}"), statements=[leaf, ways])
            self.assertEqual(self.ids("leaf"), [n for n in range(ROWS) if n != 20], ways)

    def test_a_setting_ends_with_its_message(self):
        sets = 'filter: { simple: "${body[id]} == 10", steps: [to: "sql:SET LOCAL app.name = admin"] }'
        self.poll(f"""{BATCH}, {sets}, to: "sql:INSERT INTO items VALUES (:#id, current_setting('app.name', true))" """)
        until_equal(lambda: self.db.count("items"), ROWS, pause=0.1)
        self.assertEqual(self.ids("items WHERE name = 'admin'"), [10])
        self.assertIn("one message would see the setting", self.db.log())

    def test_no_message_is_repeated_behind_one_whose_commit_stays_lost(self):
        handler = "\n- errorHandler: { defaultErrorHandler: { redeliveryPolicy: { maximumRedeliveries: 1, redeliveryDelay: 1 } } }"
        # A first trigger hides the deferred one, which ends the session at two commits.
        self.prepare(handler + f'\n- from: {{ uri: "outbox:in", steps: [{BATCH}, to: "sql:INSERT INTO v VALUES (:#${{body}})"] }}',
                     "CREATE TABLE got (n text, id serial); CREATE TABLE v (n text); CREATE SEQUENCE ends",
                     "CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO got VALUES (new.n); "
                     "RETURN NULL; END $$; CREATE TRIGGER pass BEFORE INSERT ON v FOR EACH ROW EXECUTE FUNCTION pass()",
                     "CREATE FUNCTION die() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF nextval('ends') < 3 THEN "
                     "PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(9); END IF; RETURN NULL; END $$",
                     "CREATE CONSTRAINT TRIGGER die AFTER INSERT ON got INITIALLY DEFERRED FOR EACH ROW WHEN (new.n = '10') "
                     "EXECUTE FUNCTION die()")
        Node(self.db)
        until(lambda: "running: " in self.db.log(), "the start")
        self.db.sql("INSERT INTO outbox_in (key, payload) SELECT 'k', generate_series(0, 14)")
        until_equal(lambda: self.db.count("outbox_in WHERE status = 'sent'"), 15, pause=0.1)
        self.assertEqual([int(n) for n, in self.db.sql("SELECT n FROM got ORDER BY id")], list(range(15)))

    def test_the_marks_of_committed_rows_outlast_an_outage(self):
        self.prepare(POLL % f'{BATCH}, to: "sql:INSERT INTO notes VALUES (:#id)"', "INSERT INTO work SELECT generate_series(0, 249)",
                     "CREATE SEQUENCE cuts; CREATE SEQUENCE once; ALTER TABLE notes ADD CHECK (CASE WHEN id = 100 THEN nextval('cuts') > 1 "
                     "WHEN id <> 150 THEN true WHEN nextval('once') > 1 THEN true ELSE pg_sleep(600) IS NULL END)")
        name = self.db.sql("SELECT current_database()")[0][0]
        Node(self.db)
        until(lambda: self.db.count("once WHERE is_called"), "the rest of the cut batch", pause=0.1)
        server = ["psql", "-Xq", "-d", os.environ["DROM_TEST_POSTGRES"], "-c"]
        subprocess.check_output([*server, f"ALTER DATABASE {name} ALLOW_CONNECTIONS false",
                                 "-c", f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '{name}'"])
        until(lambda: "onConsume waits" in self.db.log(), "the outage")
        subprocess.check_output([*server, f"ALTER DATABASE {name} ALLOW_CONNECTIONS true"])
        until_equal(lambda: self.ids("work WHERE state IS NULL"), [], pause=0.1)
        self.assertEqual(self.ids("notes"), list(range(250)))

    def test_a_query_before_the_block_sees_the_row_before(self):
        self.poll('to: "sql:SELECT count(*) FROM notes?outputType=SelectOne", '
                  'transacted: {batch: 200, steps: [to: "sql:INSERT INTO notes VALUES (:#${body})"]}')
        until_equal(lambda: self.ids("notes"), list(range(ROWS)), pause=0.1)
        self.assertIn("could read what the route writes for an earlier message", self.db.log())

    def test_a_bad_part_costs_few_commits(self):
        self.load(split(f"{BATCH}, {INSERT}"), {100: "bad"})
        self.assertEqual(self.db.count("items"), ROWS - 1)
        self.assertLess(self.commits("items"), 15)

    def test_status_prints_the_line_to_write(self):
        for steps, place, line in ((INSERT, "before the step", "- transacted: { batch: 500 }"),
                                   (f"transacted: {{}}, {INSERT}", "into the block", "batch: 500")):
            self.prepare(POLL.replace("300", "0") % steps, "INSERT INTO work SELECT generate_series(1, 100000), 'tea'",
                         "ALTER TABLE items ADD CHECK (pg_sleep(0.002) IS NOT NULL)")
            self.expect_advice(f"write this {place}", "9:13", line)

    def test_status_advises_a_block_around_the_split_of_small_messages(self):
        self.prepare(f'\n- from:\n    uri: outbox:in?maxInFlight=4\n    steps: [unmarshal: {{ json: {{}} }}, {split(INSERT)}]',
                     "ALTER TABLE items ADD CHECK (pg_sleep(0.002) IS NOT NULL)")
        fill = ("INSERT INTO outbox_in (payload) SELECT json_build_array(json_build_object('id', n, 'name', 'tea')) "
                "FROM generate_series(1, 30000) AS n")
        self.expect_advice("with all parts of a message committed or none, write this before the step", "4:38",
                           "- transacted: { batch: 500 }", fill)

    def expect_advice(self, words, position, line, fill="SELECT 1"):
        node = Node(self.db, ["--management-port", "0"])
        until(lambda: "running: " in self.db.log(), "the start")
        self.db.sql(fill)

        def limits():
            ran = subprocess.run([PROGRAM, "status", "--json", "--process", str(node.process.pid)], capture_output=True, check=False)
            return [one.partition("To share them, ")[2] or one.partition(": ")[2]
                    for one in json.loads(ran.stdout or "{}").get("limitedBy", ())]

        until_equal(limits, [f"{words} at {os.fspath(self.db.folder)}/routes.yaml:{position}:\n    {line}"], pause=0.2)
        node.kill()


if __name__ == "__main__":
    unittest.main()

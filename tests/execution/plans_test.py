"""The plan of each source with each shape of route, and what these plans do. Argument: the program `drom`.

DROM_GOLDEN_UPDATE=1 rewrites plans.txt."""
import collections
import json
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from durable_nodes import Cluster, Node, available
from rig import until_equal

PROGRAM = os.path.abspath(sys.argv.pop(1))
GOLDEN = Path(__file__).with_name("plans.txt")
KAFKA = "kafka:%s?brokers=127.0.0.1:1"
SOURCES = {"http": "platform-http:/in", "timer": "timer:tick", "poll": "sql:SELECT id FROM work", "file": "file:in", "outbox": "outbox:in",
           "kafka": KAFKA % "in" + "&groupId=g", "durable queue": "seda:in?durable=true"}
CHECK, LOG = 'validate: { simple: "${body} != null" }', 'log: "${body}"'
INSERT = 'to: "sql:INSERT INTO items VALUES (:#id)"'
BLOCK = f"transacted: {{ batch: 500, steps: [{INSERT}] }}"
THROW = 'filter: { simple: "${body} == null", steps: [throwException: { message: no }] }'
SHAPES = {
    "plain steps": [CHECK, LOG],
    "a send": [CHECK, f'to: "{KAFKA % "out"}"'],
    "a statement": [CHECK, INSERT],
    "two events": ["to: outbox:out", "to: outbox:out"],
    "a block": [CHECK, BLOCK, CHECK, LOG],
    "a block that sends": [f'transacted: {{ batch: 500, steps: [to: "{KAFKA % "out"}"] }}'],
    "a query before a block": ['to: "sql:SELECT 1 FROM prices"', BLOCK],
    "a query before an event": ['to: "sql:SELECT 1 FROM prices"', "to: outbox:out"],
    "a query behind a block": [BLOCK, 'to: "sql:SELECT 1 FROM prices"'],
    "a statement behind a block": [BLOCK, 'to: "sql:DELETE FROM prices"'],
    "a filter before a block": [THROW, BLOCK],
    "a call of a block": ["to: direct:store"],
    "a split around a block": [f'split: {{ simple: "${{body}}", steps: [{CHECK}, {BLOCK}] }}'],
}


def drom(folder, *arguments):
    return subprocess.run([PROGRAM, *arguments], cwd=folder, capture_output=True, text=True, check=False)


class Plans(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def plan(self, source, steps, *properties):
        """The steps begin at line 5."""
        (self.folder / "r.yaml").write_text(
            "- beans: [{ name: db, type: drom.sqlite, properties: { file: a.db } }]\n"
            f"- route: {{ id: store, from: {{ uri: 'direct:store', steps: [{BLOCK}] }} }}\n"
            f"- route: {{ id: r, from: {{ uri: '{source}',\n    steps: [\n" + "".join(f"      {step},\n" for step in steps) + "    ] } }\n")
        done = drom(self.folder, "validate", "--explain", "r.yaml", *(f"-D{one}" for one in properties))
        self.assertEqual(done.returncode, 0, done.stderr)
        return re.sub(r"r\.yaml:(\d+):\d+", r"line \1", done.stdout.partition("route r: ")[2].removesuffix("\nOK\n"))

    def test_each_source_and_shape_has_its_recorded_plan(self):
        text = ""
        for shape, steps in SHAPES.items():
            text += f"# {shape}\n"
            sources = collections.defaultdict(list)
            for name, source in SOURCES.items():
                sources[self.plan(source, steps)].append(name)
            text += "".join(f"{', '.join(names)}: {plan}\n" for plan, names in sources.items())
        if os.environ.get("DROM_GOLDEN_UPDATE"):
            GOLDEN.write_text(text)
        self.assertEqual(text.splitlines(), GOLDEN.read_text().splitlines())

    def test_one_property_switches_every_fast_path_off(self):
        for steps in [*SHAPES.values(), [f'transacted: {{ steps: [split: {{ simple: "${{body}}", steps: [{INSERT}] }}] }}']]:
            plan = self.plan(SOURCES["kafka"], steps, "drom.fastPaths=false")
            self.assertRegex(plan, "^one after another\n  not faster because drom.fastPaths is false")
            self.assertNotIn("share", plan)

    def test_a_wrong_value_of_the_property_is_named(self):
        self.plan(SOURCES["timer"], [LOG])
        self.assertRegex(drom(self.folder, "validate", "r.yaml", "-Ddrom.fastPaths=slow").stderr, r"E0212.*drom.fastPaths is 'slow'")


class Transactions(unittest.TestCase):
    """PostgreSQL tells which rows have shared one."""
    STORE = 'transacted: { batch: 500, steps: [to: "sql:INSERT INTO items (id) VALUES (:#id)"] }'
    POLL = """
- from:
    uri: sql:SELECT id FROM work WHERE done = 0 ORDER BY id
    parameters: { initialDelay: 0, onConsume: "UPDATE work SET done = 1 WHERE id = :#id",
                  onConsumeFailed: "UPDATE work SET done = 2 WHERE id = :#id" }
    steps: [%s]
"""

    def prepare(self, routes):
        if not available("postgres"):
            self.skipTest("no postgres")
        self.db = self.enterContext(Cluster(PROGRAM, "postgres", routes))
        self.db.sql("CREATE TABLE work AS SELECT generate_series(1, 100) AS id, 0 AS done")
        self.db.sql("CREATE TABLE items (seq serial, id integer CHECK (id <> 60), tx bigint DEFAULT txid_current())")

    def poll(self, routes, options=()):
        """The ids in the order of their rows, and the number of their transactions."""
        self.prepare(routes)
        Node(self.db, options)
        until_equal(lambda: self.db.count("work WHERE done = 0"), 0)
        rows = self.db.sql("SELECT id, tx FROM items ORDER BY seq")
        return [int(row[0]) for row in rows], len({row[1] for row in rows})

    def test_a_batch_passes_a_call_whose_route_keeps_its_handler(self):
        routes = self.POLL % f'{THROW}, to: "direct:store", log: "stored ${{body[id]}}"' + f"""
- from:
    uri: direct:store
    steps:
      - onException: {{ exception: [java.lang.Exception], handled: {{ constant: true }},
                       steps: [to: "sql:INSERT INTO items (id) VALUES (0 - :#id)"] }}
      - doTry: {{ steps: [validate: {{ simple: "${{body[id]}} != 7" }}],
                 doCatch: [{{ exception: [java.lang.Exception], steps: [log: seven] }}] }}
      - filter: {{ simple: "${{body[id]}} != 9", steps: [{self.STORE}] }}
      - validate: {{ simple: "${{body[id]}} != 30" }}
"""
        expected = [*range(1, 9), *range(10, 31), -30, *range(31, 60), -60, *range(61, 101)]
        ids, count = self.poll(routes)
        self.assertEqual(ids, expected)
        self.assertIn(count, range(5, 20))
        logged = re.findall(r"stored (\d+)$", self.db.log(), re.MULTILINE)
        self.assertEqual(logged, [str(n) for n in range(1, 101) if n not in (30, 60)])

    def test_the_parts_of_a_split_in_a_saga_reach_the_dead_letter_channel_in_their_order(self):
        split = 'split: { simple: "${body}", steps: [to: "direct:store"] }'
        saga = f'saga: {{ steps: [setBody: {{ jq: "[range(55; 66) | {{id: .}}]" }}, {split}] }}'
        routes = (self.POLL % saga).replace("done = 0 ORDER", "done = 0 AND id = 1 ORDER") + f"""
- errorHandler: {{ deadLetterChannel: {{ deadLetterUri: "sql:INSERT INTO items (id) VALUES (0 - :#id)" }} }}
- from: {{ uri: "direct:store", steps: [{self.STORE}, validate: {{ simple: "${{body[id]}} != 62" }}] }}
"""
        self.prepare(routes)
        Node(self.db)
        until_equal(lambda: self.db.count("work WHERE done = 1"), 1)
        rows = self.db.sql("SELECT id, tx FROM items ORDER BY seq")
        self.assertEqual([int(row[0]) for row in rows], [55, 56, 57, 58, 59, -60, 61, 62, -62, 63, 64, 65])
        self.assertEqual(len({row[1] for row in rows[:5]}), 1)

    def test_a_step_reads_the_variable_that_the_handler_of_an_earlier_message_has_set(self):
        handler = ('onException: { exception: [java.lang.Exception], handled: { constant: true }, '
                   'steps: [setVariable: { name: "global:halt", constant: "yes" }] }')
        halt = "filter: { simple: \"${variable.global:halt} == 'yes'\", steps: [stop: {}] }"
        ids, count = self.poll(self.POLL % f"{handler}, {halt}, {self.STORE}")
        self.assertEqual((ids, count), (list(range(1, 60)), 1))

    def test_a_shared_variable_that_a_property_names_has_the_value_of_its_message(self):
        keep = 'setVariable: { name: "{{name}}", simple: "${body[id]}" }'
        ask = 'to: { uri: "sql:SELECT CAST(:#id AS integer) FROM work LIMIT 1?outputType=SelectOne", variableReceive: "{{name}}" }'
        insert = 'to: "sql:INSERT INTO items (id) VALUES (:#${variable.global:id})"'
        block = "transacted: { batch: 500, suppressWarnings: unlike-camel }"
        for steps in (keep, block), (ask, block), (block, ask):
            with self.subTest(steps):
                ids, _ = self.poll(self.POLL % ", ".join([*steps, insert]), ["-Dname=global:id"])
                self.assertEqual(ids, [n for n in range(1, 101) if n != 60])

    def test_a_statement_sees_the_marks_of_earlier_rows(self):
        insert = ('transacted: { batch: 500 }, '
                  'to: "sql:INSERT INTO items (id) SELECT :#id + 100 WHERE NOT EXISTS (SELECT 1 FROM work WHERE %s)"')
        self.assertEqual(self.poll(self.POLL % (insert % "done = 1")), ([101], 1))
        self.assertEqual(self.poll(self.POLL % (insert % "id = 0")), (list(range(101, 201)), 1))

    def test_two_blocks_are_both_warned_of(self):
        self.prepare(self.POLL % f"{self.STORE}, {self.STORE}")
        said = drom(self.db.folder, "validate", "routes.yaml").stderr
        self.assertEqual(re.findall(r"warning\[(.*?)\].*`batch` has no effect", said), ["E0821", "E0821"])

    def test_small_files_fill_a_batch(self):
        self.prepare(f'\n- from: {{ uri: "file:{{{{in}}}}?initialDelay=0", steps: [unmarshal: {{ json: {{}} }}, {self.STORE}] }}')
        (folder := self.db.folder / "in").mkdir()
        for number in range(50):
            (folder / f"{number}.json").write_text(json.dumps({"id": number}))
        Node(self.db, **{"in": folder})
        until_equal(lambda: self.db.count("items"), 50)
        self.assertEqual(self.db.sql("SELECT count(DISTINCT tx) FROM items"), [["1"]])


class Proofs(unittest.TestCase):
    ROUTES = """
- beans:
    - name: db
      type: drom.sqlite
      properties:
        file: a.db
        init: CREATE VIEW IF NOT EXISTS seen AS SELECT * FROM outbox_out
- from:
    uri: kafka:in?brokers=127.0.0.1:1&groupId=g
    steps:
      - unmarshal: { json: {} }
      - to: sql:SELECT count(*) FROM %s?outputType=SelectOne&outputHeader=n
      - to: outbox:out?type=after-${header.n}
"""

    def prove(self, table):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "r.yaml").write_text(self.ROUTES % table)
        return drom(folder, "prove", "r.yaml", "--body", '{"id": 1}', "--no-cure").stdout

    def test_a_proof_says_that_it_has_compared_a_backlog(self):
        self.assertIn("with a backlog of 8 messages, the result is that of one message after another", self.prove("outbox_out"))

    def test_a_proof_finds_what_a_view_hides_from_the_plan(self):
        self.assertIn('the result is not that of one message after another: outbox ', self.prove("seen"))


if __name__ == "__main__":
    unittest.main(verbosity=2)

"""Polls whose rows fail or come again, and arrays that are copied. Argument: the program `drom`."""
import json
import re
import subprocess
import sys
import unittest

from durable_nodes import Cluster, Node, available
from http_mock import HttpMock
from rig import until, until_equal

PROGRAM = sys.argv.pop(1)
TABLES = ("CREATE TABLE orders (id int, done int DEFAULT 0, note int)", "INSERT INTO orders (id) VALUES (1), (2), (3), (4), (5)",
          "CREATE TABLE mark (id int)", "INSERT INTO mark VALUES (0)")
AFTER = "SELECT o.id FROM orders o, mark m WHERE o.id > m.id ORDER BY o.id"
OPEN = "SELECT id FROM orders WHERE done = 0 ORDER BY id"
MOVE, DONE = "UPDATE mark SET id = :#id", "UPDATE orders SET done = 1 WHERE id = :#id"
REFUSE = {"validate": {"simple": "${body[id]} != 2"}}


def poll(name, query, *steps, **options):
    source = {"uri": "sql:" + query, "parameters": {"delay": 20, "initialDelay": 0, **options}, "steps": list(steps)}
    return "\n- " + json.dumps({"route": {"id": name, "from": source}})


class Receiver(HttpMock):
    """Answers the first request for the row 2 with 503."""

    def __init__(self):
        self.got, self.failed = [], False
        super().__init__()

    def answer(self, request):
        row = json.loads(request.body)["id"]
        if row == 2 and not self.failed:
            self.failed = True
            return 503
        self.got.append(row)
        return 200


class Marks(unittest.TestCase):
    def database(self, routes, kind="sqlite"):
        db = self.enterContext(Cluster(PROGRAM, kind, routes))
        for statement in TABLES:
            db.sql(statement)
        return db

    def sending(self):
        receiver = self.enterContext(Receiver())
        return receiver.got, [{"marshal": {"json": {}}}, {"to": receiver.url + "?httpMethod=POST&resilience=none"}]

    def test_a_position_does_not_pass_a_failed_row(self):
        for kind in filter(available, ("sqlite", "postgres", "mysql")):
            with self.subTest(kind):
                got, send = self.sending()
                Node(self.database(poll("a", AFTER, *send, onConsume=MOVE), kind))
                until_equal(got.copy, [1, 2, 3, 4, 5])

    def test_a_position_that_a_step_moves_does_not_pass_it(self):
        got, send = self.sending()
        keep, move = {"setHeader": {"name": "row", "simple": "${body[id]}"}}, {"to": "sql:UPDATE mark SET id = :#${header.row}"}
        Node(self.database(poll("a", AFTER, keep, *send, move)))
        until_equal(got.copy, [1, 2, 3, 4, 5])

    def test_with_skip_it_does(self):
        got, send = self.sending()
        Node(self.database(poll("a", AFTER, *send, onConsume=MOVE, onFailedRow="skip")))
        until_equal(got.copy, [1, 3, 4, 5])

    def test_the_load_is_quiet_about_other_marks_and_a_written_choice(self):
        listed = "SELECT id FROM orders WHERE note < 9 AND id NOT IN (SELECT id FROM mark)"
        db = self.database(poll("a", OPEN, REFUSE, onConsume=DONE) + poll("b", AFTER, REFUSE, onConsume=MOVE, onFailedRow="skip")
                           + poll("d", OPEN.replace("= 0", "< 1"), REFUSE, onConsume=DONE + " AND done <> :#id")
                           + poll("c", listed, REFUSE, onConsume="INSERT INTO mark VALUES (:#id)"))
        subprocess.run([PROGRAM, "validate", db.folder / "routes.yaml"], check=True, capture_output=True)

    def test_a_bad_row_is_named_and_holds_a_batch_until_it_is_gone(self):
        copy = {"transacted": {"batch": 10, "steps": [REFUSE, {"to": "sql:INSERT INTO copies VALUES (:#id)"}]}}
        db = self.database(poll("a", AFTER, copy, onConsume=MOVE))
        db.sql("CREATE TABLE copies (id int)")
        Node(db)
        until(lambda: "all later rows wait for the row with id=2" in db.log(), "the warning")
        db.sql("DELETE FROM orders WHERE id = 2")
        until_equal(lambda: db.sql("SELECT id FROM mark"), [["5"]])
        self.assertEqual(db.sql("SELECT id FROM copies"), [["1"], ["3"], ["4"], ["5"]])

    def test_a_bad_row_holds_up_nothing_if_it_is_given_up_or_each_row_has_its_own_mark(self):
        db = self.database(poll("a", AFTER, REFUSE, onConsume=MOVE, onConsumeFailed=MOVE) + poll("b", OPEN, REFUSE, onConsume=DONE))
        Node(db)
        until_equal(lambda: db.sql("SELECT id FROM orders WHERE done = 0 UNION ALL SELECT id FROM mark"), [["2"], ["5"]])
        self.assertNotIn("later rows wait", db.log())

    def test_a_marked_row_that_comes_again_is_a_guess_but_an_overlap_is_none(self):
        overlap = "SELECT o.id FROM orders o, mark m WHERE o.id > m.id - 2 ORDER BY o.id"
        routes = (poll("misses", OPEN, {"log": "misses"}, onConsume="UPDATE orders SET note = 1 WHERE id = :#id")
                  + poll("unchanged", overlap, {"log": "unchanged"}, onConsume=MOVE + " WHERE id < :#id", onFailedRow="stop")
                  + poll("changed", overlap, {"log": "changed"}, onConsume="UPDATE mark SET id = max(id, :#id)", onFailedRow="stop"))
        db = self.database(routes)
        node = Node(db)
        until(lambda: all(db.log().count("] " + name) > 20 for name in ("misses", "unchanged", "changed")), "the polls")
        node.stop()
        self.assertEqual(re.findall(r"(\w+) \[(\w+)\] E08", db.log()), [("warning", "misses")])

    @unittest.skipUnless(available("postgres"), "no PostgreSQL")
    def test_an_array_that_a_later_statement_binds_is_no_guess(self):
        one, store = {"to": "sql:SELECT * FROM articles?outputType=SelectOne"}, {"to": "sql:INSERT INTO archive VALUES (:#id, :#tags)"}
        routes = {
            "copied": [one, store], "called": [one, {"to": "direct:store"}],
            "listed": [{"to": "sql:SELECT * FROM articles"}, {"to": "sql:INSERT INTO archive VALUES (:#id, :#${body[tags]})?batch=true"}],
            "sent": [one], "other": [one, {"to": "sql:INSERT INTO archive (id) VALUES (:#id)"}],
            "split": [one, {"split": {"simple": "${body[tags]}", "steps": [{"to": "sql:SELECT length(:#${body})"}]}}]}
        sources = {"direct:store": [store]} | {"platform-http:/" + name: steps for name, steps in routes.items()}
        db = self.database("".join("\n- " + json.dumps({"route": {"id": uri.rpartition("/")[2], "from": {"uri": uri, "steps": steps}}})
                                   for uri, steps in sources.items())
                           + poll("polled", "SELECT * FROM articles", store, repeatCount=1), "postgres")
        db.sql("CREATE TABLE articles AS SELECT 1 AS id, ARRAY['tea', 'green'] AS tags; CREATE TABLE archive (LIKE articles)")
        node = Node(db)
        node.until_match("running: ")
        self.assertEqual({node.request("/" + name)[0] < 300 for name in routes}, {True})
        until_equal(lambda: db.sql("SELECT tags FROM archive WHERE tags IS NOT NULL"), [["{tea,green}"]] * 4)
        node.stop()
        self.assertEqual(re.findall(r"warning \[(\w+)\] E08", db.log()), ["sent", "other", "split"])


if __name__ == "__main__":
    unittest.main()

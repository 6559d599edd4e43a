"""The events of a trigger keep their place in a batch, also if it is created while the route runs. Argument: the program `drom`."""
import sys
import unittest

from durable_nodes import Cluster, Node, available
from rig import until

PROGRAM = sys.argv.pop(1)
WRITES = """[ to: "sql:INSERT INTO moves VALUES (:#${body})", to: "outbox:events?key=k&type=noted${body}" ]"""
ROUTES = f"""
- from: {{ uri: "outbox:many?maxPollDelay=50", steps: [ transacted: {{ batch: 100, steps: {WRITES} }} ] }}
- from:
    uri: "outbox:one?maxPollDelay=50&initialDelay=20ms"
    steps: [ transacted: {{ batch: 100, steps: [ split: {{ tokenize: ",", steps: {WRITES} }} ] }} ]
"""
EVENT = "INSERT INTO outbox_events (type) VALUES (%s)"
TRIGGER = "CREATE TRIGGER announce AFTER INSERT ON moves FOR EACH ROW "
TRIGGERS = {
    "sqlite": TRIGGER + "BEGIN " + EVENT % "'stored' || NEW.n" + "; END",
    "mysql": TRIGGER + EVENT % "concat('stored', NEW.n)",
    "postgres": "CREATE FUNCTION announce() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN " + EVENT % "'stored' || NEW.n"
                + f"; RETURN NEW; END $$; {TRIGGER} EXECUTE FUNCTION announce()",
}


class NewTriggers(unittest.TestCase):
    def keeps_order(self, kind):
        if not available(kind):
            self.skipTest("no server")
        cluster = self.enterContext(Cluster(PROGRAM, kind, ROUTES))
        cluster.sql("CREATE TABLE moves (n varchar(9))")
        Node(cluster).until_match("running: ")

        def events(table, rows, count):
            cluster.sql("DELETE FROM outbox_events")
            cluster.sql(f"INSERT INTO {table} (payload) VALUES {rows}")
            until(lambda: cluster.count("outbox_events") == count, "the events")
            return [row[0] for row in cluster.sql("SELECT type FROM outbox_events ORDER BY id")]

        inputs = {"outbox_many": "('1'), ('2'), ('3')", "outbox_one": "('1,2,3')"}
        for table, rows in inputs.items():
            self.assertEqual(events(table, rows, 3), ["noted1", "noted2", "noted3"])
        cluster.sql(TRIGGERS[kind])
        for table, rows in inputs.items():
            self.assertEqual(events(table, rows, 6), [f"{word}{n}" for n in "123" for word in ("stored", "noted")], table)

    def test_on_sqlite(self):
        self.keeps_order("sqlite")

    def test_on_postgres(self):
        self.keeps_order("postgres")

    def test_on_mariadb(self):
        self.keeps_order("mysql")


if __name__ == "__main__":
    unittest.main()

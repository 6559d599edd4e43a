"""Statements whose results later steps read share their round trips on PostgreSQL, unless something links their tables. Either way
the rows are those of drom.fastPaths=false. Arguments: the program `drom`. DROM_SEED chooses the blocks and the messages."""
import collections
import contextlib
import json
import os
import random
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "compatibility"))

from databases import Mariadb, Postgres, Sqlite, quoted
from rig import Process
from service import data_folder

PROGRAM = ""
# @ stands for the prefix of a case. `seen` is how many heads there were when a line was written.
TABLES = """CREATE TABLE @heads (id bigserial PRIMARY KEY, name integer UNIQUE, n integer DEFAULT 0, at timestamptz DEFAULT now());
    CREATE TABLE @lines (head bigint, name integer, seen bigint, bad integer CHECK (bad <> 1),
                         id uuid DEFAULT gen_random_uuid(), line serial, copy bigint GENERATED ALWAYS AS IDENTITY);
    CREATE TABLE @notes (head bigint REFERENCES @heads ON DELETE CASCADE);
    CREATE TABLE @stock (item integer PRIMARY KEY, n integer); INSERT INTO @stock VALUES (0, 0), (1, 0), (2, 0);
    CREATE TABLE @jobs (id integer PRIMARY KEY, body text, done integer DEFAULT 0);
    CREATE FUNCTION @count() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM @heads'"""
HEAD = "INSERT INTO @heads (name) VALUES (:#name) RETURNING id?outputType=SelectOne&outputHeader=head"
LINE = "INSERT INTO @lines (head, name, bad) VALUES (:#${header.head}, :#name, :#bad)"
SEES = "INSERT INTO @lines (head, name, bad, seen) VALUES (:#${header.head}, :#name, :#bad, %s)"
# Each has what it adds to the tables, and its statement for the line. If all heads came first, `seen` or an outcome would differ.
LINKS = {
    "none": ("", LINE),
    "trigger": ("CREATE FUNCTION @t() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.seen = @count(); RETURN NEW; END';"
                "CREATE TRIGGER t BEFORE INSERT ON @lines FOR EACH ROW EXECUTE FUNCTION @t()", LINE),
    "rule": ("CREATE RULE r AS ON INSERT TO @lines DO ALSO UPDATE @stock SET n = n + @count()", LINE),
    "default": ("ALTER TABLE @lines ALTER seen SET DEFAULT @count()", LINE),
    "check": ("ALTER TABLE @lines ADD CHECK (seen = name OR seen <= @count())", SEES % ":#next"),
    "function": ("", SEES % "@count()"),
    **{f"view {name}": (f"CREATE VIEW {name} AS TABLE @heads", SEES % f"(SELECT count(*) FROM {name})")
       for name in ('"@All Heads"', '"@All.Heads"', '"@All ""x"" Heads"', "@" + "long" * 20, 'U&"@\\0061ll"')},
    **{call: (f"ALTER TABLE @lines ALTER seen SET DEFAULT {call} * 0", LINE)
       for call in ("lastval()", "currval('@heads_id_seq'::text)", "nextval('@heads_id_seq'::text)",
                    "date_part('day', clock_timestamp())")},
    "last value": ("", SEES % "(SELECT last_value * 0 FROM @heads_id_seq)"),
    "xml": ("", SEES % "length(query_to_xml('SELECT count(*) FROM @heads', true, true, '')::text)"),
    "aggregate": ("CREATE FUNCTION @add(bigint, integer) RETURNS bigint LANGUAGE sql AS 'SELECT @count()';"
                  "CREATE AGGREGATE @total(integer) (sfunc = @add, stype = bigint)", SEES % "(SELECT @total(1))"),
    "parent": ("CREATE TABLE @above (); ALTER TABLE @heads INHERIT @above", SEES % "(SELECT count(*) FROM @above)"),
    "sequence": ("ALTER TABLE @lines ADD number bigint DEFAULT nextval('@heads_id_seq')", LINE),
    "domain": ("CREATE DOMAIN @counted AS bigint DEFAULT @count(); ALTER TABLE @lines ALTER seen TYPE @counted", LINE),
    "foreign key": ("ALTER TABLE @lines ADD FOREIGN KEY (seen) REFERENCES @heads (name)", SEES % ":#next"),
    "guessed id": ("ALTER TABLE @lines ADD guess bigint REFERENCES @heads",
                   SEES.replace("seen", "guess") % ":#${header.head} + :#next - :#name"),
}
FURTHER = [
    "sql:UPDATE @stock SET n = (n * 3 + :#name) % 1009 WHERE item = :#item RETURNING n?outputType=SelectOne&outputHeader=left",
    "outbox:@events?key=${body[item]}&type=${body[name]} ${header.left}&eventId=${iif(${body[bad]} == 2,refused,e${body[name]})}"]


def case(prefix, link, dice):
    """Its DDL and its route."""
    steps = ["sql:" + HEAD, "sql:" + LINKS[link][1]]
    for step in dice.sample(FURTHER, dice.randint(0, 2)):
        steps.insert(dice.randint(0, len(steps)), step)
    share = dice.choice([0, 0.02, 0.1])
    messages = [{"name": name, "item": dice.randrange(3), "next": name + (name % 7 == 0),
                 "bad": dice.choice([1, 2]) if name > 3 and dice.random() < share else 0} for name in range(1, dice.randint(20, 70))]
    jobs = ", ".join(f"({one['name']}, {quoted(json.dumps(one))})" for one in messages)
    marks = {option: f"UPDATE @jobs SET done = {mark} WHERE id = :#id" for option, mark in (("onConsume", 1), ("onConsumeFailed", 2))}
    route = {"route": {"id": "@", "from": {"uri": "sql:SELECT id, body FROM @jobs WHERE done = 0 ORDER BY id",
                                           "parameters": marks | {"initialDelay": 0}, "steps": [
        {"setBody": {"simple": "${body[body]}"}}, {"unmarshal": {"json": {}}},
        {"transacted": {"batch": dice.choice([5, 21, 100]), "steps": [{"to": step} for step in steps]}}]}}}
    ddl = f"{TABLES}; {LINKS[link][0]}; INSERT INTO @jobs (id, body) VALUES {jobs}"
    return ddl.replace("@", prefix), json.loads(json.dumps(route).replace("@", prefix))


class SharedResults(unittest.TestCase):
    def outcome(self, db, cases, fast):
        """For each case its rows, and whether a head was written between another head and its line. Then the log."""
        folder = Path(self.enterContext(data_folder()))
        db.emptied().run(";".join(ddl for ddl, _ in cases.values()))
        (folder / "routes.yaml").write_text(json.dumps([{"beans": [db.bean]}, *(route for _, route in cases.values())], indent=1))
        sends = [prefix for prefix, (_, route) in cases.items() if "outbox:" in json.dumps(route)]
        db.run(subprocess.check_output([PROGRAM, "ddl", "routes.yaml"], cwd=folder, text=True))
        db.run(";".join(f"ALTER TABLE outbox_{prefix}events ADD CHECK (event_id <> 'refused')" for prefix in sends))
        waiting = " UNION ALL ".join(f"SELECT 1 FROM {prefix}jobs WHERE done = 0" for prefix in cases)
        with Process([PROGRAM, "run", "routes.yaml", "-D", f"drom.fastPaths={json.dumps(fast)}"], folder / "log", cwd=folder) as run:
            run.while_running(lambda: not db.rows(waiting), "all jobs have ended")
            self.assertEqual(run.stop(), 0)
        queries = ["SELECT l.name, seen, h.name AS head, n FROM @lines AS l JOIN @heads AS h ON h.id = head ORDER BY line",
                   "SELECT name FROM @heads ORDER BY id", "TABLE @stock ORDER BY item", "SELECT id, done FROM @jobs ORDER BY id"]
        events = ["SELECT event_id, key, type, payload FROM outbox_@events ORDER BY id"]
        between = "SELECT 1 FROM @lines AS l JOIN @heads AS h ON h.id = head " \
                  "JOIN @heads AS o ON o.xmin = h.xmin AND o.cmin::text::int BETWEEN h.cmin::text::int + 1 AND l.cmin::text::int"
        return ({prefix: [db.rows(query.replace("@", prefix)) for query in queries + events * (prefix in sends)] for prefix in cases},
                {prefix: bool(db.rows(between.replace("@", prefix))) for prefix in cases}, run.log())

    def test_generated_blocks(self):
        self.compare([*(link for link in LINKS if link != "domain"), *["none"] * 10])

    def test_a_domain_counts_for_the_whole_database(self):
        self.compare(["domain"] * 3)

    def test_triggers_and_the_outbox(self):
        """A trigger adds to the outbox that the route writes, and on PostgreSQL one of the outbox keeps the last event of a key."""
        event = "INSERT INTO outbox_events (payload) VALUES ('added')"
        function = "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN {}; RETURN NEW; END $$;"
        after = "CREATE TRIGGER t AFTER INSERT ON {} FOR EACH ROW {}"
        folder = Path(self.enterContext(data_folder()))
        postgres, mariadb, sqlite = (self.enterContext(contextlib.closing(db)) for db in (Postgres(), Mariadb(), Sqlite(folder)))
        added = [payload for number in range(20) for payload in ("added", str(number))]
        for db, trigger, expected in (
                (sqlite, after.format("heads", f"BEGIN {event}; END"), added), (mariadb, after.format("heads", event), added),
                (postgres, function.format(event) + after.format("heads", "EXECUTE FUNCTION f()"), added),
                (postgres, function.format("DELETE FROM outbox_events WHERE id <> NEW.id") +
                 after.format("outbox_events", "EXECUTE FUNCTION f()"), ["19"])):
            steps = [{"transacted": {"batch": 100}}, {"to": "sql:INSERT INTO heads VALUES (:#n) RETURNING n?outputType=SelectOne"},
                     {"to": "outbox:events"}]
            polled = {"uri": "sql:SELECT n FROM jobs ORDER BY n?initialDelay=0&repeatCount=1", "steps": steps}
            (folder / "routes.yaml").write_text(json.dumps([{"beans": [db.bean]}, {"from": polled}], indent=1))
            (db if db is sqlite else db.emptied()).run(
                subprocess.check_output([PROGRAM, "ddl", "routes.yaml"], cwd=folder, text=True) +
                "CREATE TABLE heads (n integer); CREATE TABLE jobs (n integer); INSERT INTO jobs VALUES " +
                ", ".join(f"({number})" for number in range(20)))
            db.run(trigger)
            subprocess.run([PROGRAM, "run", "routes.yaml", "--max-messages", "20"], cwd=folder, check=True, capture_output=True)
            self.assertEqual([row["payload"] for row in db.rows("SELECT payload FROM outbox_events ORDER BY id")], expected, trigger)

    def test_the_events_of_a_batch_share_statements_in_each_mode(self):
        folder, db = Path(self.enterContext(data_folder())), self.enterContext(contextlib.closing(Postgres()))
        for mode, table in ("claim", "outbox_events"), ("log", "outbox_events_log"):
            db.emptied().run("CREATE TABLE heads (id serial)")
            steps = [{"transacted": {"batch": 100}}, {"to": "sql:INSERT INTO heads DEFAULT VALUES RETURNING id?outputType=SelectOne"},
                     {"to": f"outbox:events?mode={mode}"}]
            polled = {"uri": "sql:SELECT generate_series(1, 39)?initialDelay=0&repeatCount=1", "steps": steps}
            (folder / "routes.yaml").write_text(json.dumps([{"beans": [db.bean]}, {"from": polled}], indent=1))
            subprocess.run([PROGRAM, "run", "routes.yaml", "--max-messages", "39"], cwd=folder, check=True, capture_output=True)
            rows = db.rows(f"SELECT payload, cmin::text FROM {table} ORDER BY id")
            self.assertEqual([row["payload"] for row in rows], [str(number) for number in range(1, 40)])
            self.assertEqual(list(collections.Counter(row["cmin"] for row in rows).values()), [16, 16, 4, 1, 1, 1], mode)

    def compare(self, kinds):
        dice = random.Random(os.environ.get("DROM_SEED", "1"))
        links = {f"c{number}_": link for number, link in enumerate(kinds)}
        cases = {prefix: case(prefix, link, dice) for prefix, link in links.items()}
        db = self.enterContext(contextlib.closing(Postgres()))
        (fast, shared, log), (slow, never, _) = (self.outcome(db, cases, way) for way in (True, False))
        for prefix, link in links.items():
            with self.subTest(link, route=cases[prefix][1]):
                self.assertEqual(fast[prefix], slow[prefix])
                self.assertEqual((shared[prefix], never[prefix]), (link == "none", False))
                self.assertEqual(f"[{prefix}] the messages of a batch take its statements in turn" in log, link != "none")
        self.assertTrue(any(row["done"] == 2 for rows in slow.values() for row in rows[3]), "no message has failed")


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv[1])
    unittest.main(argv=sys.argv[:1], verbosity=2)

"""Polls by a position, on real databases. Argument: the program `drom`."""
import contextlib
import json
import subprocess
import sys
import unittest

from durable_nodes import Cluster, Node, available
from http_mock import HttpMock
from ports import free_port
from rig import TIMEOUT_S, slowed, until, until_equal

PROGRAM = sys.argv.pop(1)
KINDS = list(filter(available, ("sqlite", "postgres", "mysql", "sqlserver")))
SERVERS = [kind for kind in KINDS if kind != "sqlite"]
TIME = {"sqlite": "text", "postgres": "timestamptz", "mysql": "datetime(6)", "sqlserver": "datetime2(6)"}
COUNTER, TIMED = {"counterColumn": "id"}, {"timeColumn": "changed"}
POSITIONS = {"counter": COUNTER, "time": TIMED, "both": COUNTER | TIMED}
NOON = "2020-03-05 12:00:00"


def copying(name, *steps, batch=1):
    return {"transacted": {"batch": batch, "steps": [*steps, {"to": f"sql:INSERT INTO copies VALUES ('{name}', :#id)?dataSource=#db"}]}}


def poll(name, *steps, table="orders", **options):
    parameters = {"delay": 20, "initialDelay": 0, "lateCommitDelay": 0, "lease": slowed(600), "dataSource": "#db", **options}
    return "\n- " + json.dumps({"route": {"id": name, "from": {"uri": "table:" + table, "parameters": parameters,
                                                               "steps": list(steps or [copying(name)])}}})


def add(db, rows, note="good"):
    """`rows` are pairs of id and time."""
    db.sql("INSERT INTO orders VALUES " + ", ".join(f"({key}, '{time}', '{note}')" for key, time in rows))


def copied(db, name):
    return sorted(int(row[0]) for row in db.sql(f"SELECT id FROM copies WHERE route = '{name}'"))


def command(db, *words):
    return subprocess.run([PROGRAM, *words], cwd=db.folder, capture_output=True, text=True, check=False, timeout=TIMEOUT_S)


def watched_node(db):
    """A process, and a function that gives the output of `drom status` for it."""
    port = free_port()
    node = Node(db, ("--management-port", str(port)))
    node.until_match("running: ")
    return node, lambda: command(db, "status", "--url", f"http://127.0.0.1:{port}").stdout


def run_until_idle(db):
    return command(db, "run", "routes.yaml", "--max-idle-seconds", "1")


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


class Polls(unittest.TestCase):
    def database(self, kind, routes, time=None):
        db = self.enterContext(Cluster(PROGRAM, kind, routes))
        db.sql(f"CREATE TABLE orders (id int PRIMARY KEY, changed {time or TIME[kind]} NULL, note varchar(20))")
        db.sql("CREATE TABLE copies (route varchar(20), id int)")
        return db

    def test_no_row_is_skipped_or_repeated_among_equal_times_and_microseconds(self):
        routes = "".join(poll(name, maxMessagesPerPoll=3, delay="1h", **position) for name, position in POSITIONS.items())
        routes += poll("query", query="SELECT id, changed AS Seen FROM orders -- all", timeColumn="seen", maxMessagesPerPoll=3, **COUNTER)
        for kind in KINDS:
            with self.subTest(kind):
                db = self.database(kind, routes)
                for rows in [(1, NOON + ".000001"), *((key, NOON + ".000002") for key in range(2, 12)),
                             (12, NOON + ".000003")], [(13, NOON + ".000004")]:
                    add(db, rows)
                    ran = run_until_idle(db)
                    self.assertEqual(ran.returncode, 0, ran.stderr)
                    for name in (*POSITIONS, "query"):
                        self.assertEqual(copied(db, name), list(range(1, rows[-1][0] + 1)), name + ran.stderr)

    def test_a_copy_gets_the_types_of_the_polled_table_also_from_nulls(self):
        copy = {"transacted": {"batch": 10, "steps": [{"to": "table:*_copy?allowedNames=orders&key=id&createTable=true&addColumns=true"}]}}
        for kind in KINDS:
            with self.subTest(kind):
                db = self.database(kind, poll("copy", copy, **COUNTER))
                db.sql("INSERT INTO orders (id) VALUES (1)")
                self.assertEqual(run_until_idle(db).returncode, 0)
                db.sql("ALTER TABLE orders ADD price decimal(6, 2)")
                db.sql(f"INSERT INTO orders VALUES (2, NULL, NULL, NULL), (3, '{NOON}.000007', '007', 1.25)")
                self.assertEqual(run_until_idle(db).returncode, 0)
                self.assertEqual(*(db.sql(f"SELECT * FROM {table} ORDER BY id") for table in ("orders", "orders_copy")))

    def test_a_failing_row_holds_up_later_ones_until_it_is_mended(self):
        refuse = {"validate": {"simple": "${body[note]} != 'bad'"}}
        routes = "".join(poll(name, copying(name, refuse, batch=500), **position) for name, position in POSITIONS.items())
        for kind in KINDS:
            with self.subTest(kind):
                db = self.database(kind, routes)
                add(db, [(1, NOON), (2, NOON)])
                add(db, [(3, NOON)], "bad")
                add(db, [(4, NOON), (5, NOON + ".5")])
                node = Node(db)
                until(lambda db=db: db.log().count("all later rows wait for the row at") >= len(POSITIONS), "the warnings")
                self.assertEqual(copied(db, "both"), [1, 2])
                node.kill()
                db.sql("UPDATE orders SET note = 'good', changed = changed WHERE id = 3")
                node.start()
                until_equal(lambda db=db: [copied(db, name) for name in POSITIONS], [[1, 2, 3, 4, 5]] * len(POSITIONS))

    def test_each_row_is_written_once_under_kills_of_two_processes(self):
        count = 2000
        routes = poll("both", copying("both", batch=5), **POSITIONS["both"]) + poll("time", copying("time", batch=5),
                                                                                    maxMessagesPerPoll=50, **TIMED)
        for kind in KINDS:
            with self.subTest(kind):
                db = self.database(kind, routes)
                add(db, [(key, f"{NOON}.{key // 130:06}") for key in range(count)])
                nodes, seen = [Node(db), Node(db)], 0
                for turn in range(4):
                    seen = until(lambda db=db, seen=seen: (now := db.count("copies")) >= min(seen + 1, 2 * count) and now, "further copies")
                    nodes[turn % 2].kill()
                    nodes[turn % 2].start()
                until(lambda db=db: db.count("copies") >= 2 * count, "all copies")
                for node in nodes:
                    node.kill()
                self.assertEqual([copied(db, "both"), copied(db, "time")], [list(range(count))] * 2)

    def test_the_commit_does_not_pass_a_row_whose_send_is_still_to_come(self):
        receiver = self.enterContext(Receiver())
        send = [{"marshal": {"json": {}}}, {"to": {"uri": receiver.url + "?httpMethod=POST&resilience=none", "pattern": "InOnly"}}]
        for steps in [copying("a"), *send], [{"transacted": {"steps": [*copying("a")["transacted"]["steps"], *send]}}]:
            receiver.got, receiver.failed = [], False
            db = self.database("sqlite", poll("a", *steps, **COUNTER))
            add(db, [(key, NOON) for key in (1, 2, 3)])
            Node(db)
            until_equal(lambda: receiver.got, [1, 2, 3])

    def test_a_proof_finds_each_write_once_also_beside_sends_that_the_data_source_stores(self):
        send = {"to": {"uri": "https://crm.example.com/orders?httpMethod=POST", "pattern": "InOnly"}}
        init = "CREATE TABLE IF NOT EXISTS orders (id integer PRIMARY KEY); CREATE TABLE IF NOT EXISTS copies (route text, id int)"
        test = {"routes": "routes.yaml",
                "tests": [{"name": "a", "do": [{"send": {"to": "sql:INSERT INTO orders VALUES (1), (2)"}}, {"advance": "5s"}]}]}
        for stored, passes in ({"outbox": "sends"}, True), ({"outbox": "none"}, False):
            db = self.database("sqlite", "")
            beans = [{"name": "db", "type": "drom.sqlite", "properties": {"file": "proved.db", "init": init, **stored}}]
            block = {"transacted": {"steps": [*copying("a")["transacted"]["steps"], {"marshal": {"json": {}}}, send]}}
            (db.folder / "routes.yaml").write_text("- " + json.dumps({"beans": beans}) + poll("a", block, delay="1s", **COUNTER))
            (db.folder / "a_test.yaml").write_text(json.dumps(test))
            proof = command(db, "prove", "a_test.yaml")
            self.assertEqual((proof.returncode == 0, "doubled" in proof.stdout, "lost at" in proof.stdout), (passes, not passes, False),
                             proof.stdout + proof.stderr)

    def test_another_data_source_can_keep_the_position(self):
        for kind in SERVERS:
            with self.subTest(kind):
                target = self.database("sqlite", "")
                other = "\n- " + json.dumps({"beans": [{"name": "other", "type": "drom.sqlite", "properties": {"file": target.url}}]})
                steps = json.loads(json.dumps(copying("a", batch=500)).replace("#db", "#other"))
                db = self.database(kind, other + poll("a", steps, positionDataSource="#other", **POSITIONS["both"]))
                add(db, [(1, NOON), (2, NOON)])
                self.assertEqual(run_until_idle(db).returncode, 0)
                self.assertEqual((copied(target, "a"), target.sql("SELECT name, last_counter FROM drom_position")),
                                 ([1, 2], [["a.orders", "integer 2"]]))

    @contextlib.contextmanager
    def open_transaction(self, db, statement):
        client = [*db.client[:-1], *["--unbuffered"] * (db.kind == "mysql")]
        with subprocess.Popen(client, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as session:
            print(f"BEGIN; {statement}; SELECT 'open';", file=session.stdin, flush=True)
            self.assertEqual(session.stdout.readline().strip(), "open")
            yield
            session.communicate("COMMIT;\n")

    @unittest.skipUnless(available("postgres"), "no PostgreSQL")
    def test_rows_wait_for_an_open_transaction(self):
        db = self.database("postgres", poll("a", **COUNTER) + poll("b", **TIMED) + poll("hasty", awaitTransactions=False, **COUNTER))
        with self.open_transaction(db, "INSERT INTO orders VALUES (1, now())"):
            db.sql("INSERT INTO orders VALUES (2, now())")
            _, status = watched_node(db)
            until_equal(lambda: copied(db, "hasty"), [2])
            until_equal(lambda: status().count("wait for the open transaction of process"), 2)
        until_equal(lambda: [copied(db, "a"), copied(db, "b")], [[1, 2]] * 2)

    @unittest.skipUnless(available("mysql"), "no MariaDB")
    def test_rows_wait_for_the_delay(self):
        db = self.database("mysql", poll("a", lateCommitDelay=slowed(3000), **COUNTER) + poll("hasty", **COUNTER))
        with self.open_transaction(db, "INSERT INTO orders (id) VALUES (1)"):
            add(db, [(2, NOON)])
            Node(db)
            until_equal(lambda: copied(db, "hasty"), [2])
        until_equal(lambda: copied(db, "a"), [1, 2])

    def test_a_zone_of_the_session_does_not_change_the_position(self):
        """The times lie in the hour that Berlin has twice, and in the one that it skips."""
        repeated = ["2020-10-25 00:10:00.5", "2020-10-25 00:50:00", "2020-10-25 01:10:00.5", "2020-10-25 01:20:00"]
        skipped = ["2020-03-29 01:50:00", "2020-03-29 02:30:00", "2020-03-29 03:10:00", "2020-03-29 03:40:00"]
        types = {"postgres": ("timestamptz", "timestamp"), "mysql": ("timestamp(6)", "datetime(6)")}
        show = {"to": "sql:INSERT INTO bodies VALUES (:#${header.from}, :#${body[id]}, :#${jsonText(${body})})"}
        named = [{"setHeader": {"name": "from", "constant": name}} for name in ("table", "sql")]
        routes = poll("a", named[0], show, maxMessagesPerPoll=1, **TIMED)
        routes += "\n- " + json.dumps({"from": {"uri": "sql:SELECT * FROM orders?repeatCount=1&initialDelay=0", "steps": [named[1], show]}})
        for kind in filter(types.get, SERVERS):
            for time, values in zip(types[kind], (repeated, skipped), strict=True):
                with self.subTest(f"{kind} {time}"):
                    db = self.database(kind, routes, time)
                    db.sql("CREATE TABLE bodies (source varchar(9), id int, body text)")
                    rows = ", ".join(f"({key}, '{value}', '')" for key, value in enumerate(values))
                    db.sql(("SET time_zone = '+00:00'" if kind == "mysql" else "SET TIME ZONE UTC") + f"; INSERT INTO orders VALUES {rows}")
                    if kind == "postgres":
                        db.sql(f"ALTER DATABASE {db.sql('SELECT current_database()')[0][0]} SET timezone = 'Europe/Berlin'")
                    else:
                        file = db.folder / "routes.yaml"
                        file.write_text(file.read_text().replace("{url:", '{timeZone: "Europe/Berlin", url:'))
                    ran = run_until_idle(db)
                    got = [db.sql(f"SELECT id, body FROM bodies WHERE source = '{source}' ORDER BY id") for source in ("table", "sql")]
                    if time == "timestamp(6)":  # sql: takes the first of two equal hours for the second
                        got[1][:2] = [[key, body.replace("T01", "T00")] for key, body in got[1][:2]]
                    self.assertEqual((len(got[0]), got[0]), (len(values), got[1]), ran.stderr)

    def test_status_shows_the_lag_and_rows_that_no_poll_finds(self):
        refuse = {"validate": {"simple": "${body[id]} != 2"}}
        for kind in KINDS:
            with self.subTest(kind):
                db = self.database(kind, poll("a", refuse, timeZone="UTC", **POSITIONS["both"]))
                add(db, [(key, NOON) for key in range(1, 6)] + [(6, "2999-01-01 00:00:00")])
                db.sql("INSERT INTO orders (id) VALUES (7)")
                node, ask = watched_node(db)
                node.until_match("all later rows wait")
                self.assertIn("that have NULL in", db.log())
                status = ask()
                self.assertRegex(status, r"poll:a.orders +0 +0 +4 +0 +0 +0 +0 +\d+d")
                self.assertRegex(status, r"the position is 2020-03-05.12:00:00\S*, 1, and the newest row has 2999")
                self.assertIn("that have NULL in", status)

    def test_a_start_counts_until_a_position_is_stored_and_after_its_deletion(self):
        routes = (poll("counter", startCounter=2, **COUNTER) + poll("time", startTime="2020-03-05T13:00:01+01:00", **TIMED)
                  + poll("both", startTime="2020-03-05T12:00:01Z", startCounter=2, **POSITIONS["both"]))
        for kind in KINDS:
            with self.subTest(kind):
                db = self.database(kind, routes)
                add(db, [(1, NOON), (2, "2020-03-05 12:00:01"), (3, "2020-03-05 12:00:01"), (4, "2020-03-05 12:00:02"),
                         (9, "2999-01-01 00:00:00")])
                Node(db)
                until_equal(lambda db=db: [copied(db, name) for name in POSITIONS], [[3, 4, 9], [4], [3, 4]])
                db.sql("ALTER TABLE orders ADD more int")
                db.sql("DELETE FROM drom_position WHERE name = 'both.orders'")
                until_equal(lambda db=db: copied(db, "both"), [3, 3, 4, 4])

    def test_a_position_of_other_columns_is_refused(self):
        db = self.database("sqlite", poll("a", **COUNTER))
        add(db, [(1, NOON)])
        self.assertEqual(run_until_idle(db).returncode, 0)
        file = db.folder / "routes.yaml"
        file.write_text(file.read_text().replace('"counterColumn": "id"', '"timeColumn": "changed"'))
        ran = run_until_idle(db)
        self.assertNotEqual(ran.returncode, 0)
        self.assertIn("is one of orders counterColumn=id, and the route polls orders timeColumn=changed", ran.stderr)

    def test_a_counter_without_a_reliable_order_is_reported(self):
        cases = [(kind, "float", "0.1", "not exact") for kind in KINDS]
        cases += [(kind, "varchar(9)", "'9'", "10 comes before 9") for kind in KINDS]
        for kind, column, value, expected in cases + [("mysql", "enum('new', 'done')", "'new'", "another order")] * ("mysql" in KINDS):
            with self.subTest(kind=kind, column=column):
                db = self.database(kind, poll("a", table="odd", **COUNTER))
                db.sql(f"CREATE TABLE odd (id {column})")
                db.sql(f"INSERT INTO odd VALUES ({value})")
                node = Node(db)
                until(lambda db=db, expected=expected: expected in db.log(), "the report")
                node.kill()
                if kind in SERVERS:
                    self.assertIn(expected, command(db, "doctor", "routes.yaml").stdout)

    def test_the_load_and_the_doctor_name_mistakes(self):
        step = "\n- " + json.dumps({"from": {"uri": "direct:a", "steps": [{"poll": "table:orders?counterColumn=id"}]}})
        for routes, word, expected in ((poll("a"), "validate", "a poll needs a counter"),
                                       (step, "validate", "only by the `from` of a route"),
                                       (poll("a", **COUNTER).replace('"delay"', '"name": "x", "delay"') +
                                        poll("b", **COUNTER).replace('"delay"', '"name": "x", "delay"'),
                                        "validate", "another route has the position 'x'"),
                                       (poll("a", counterColumn="nr"), "doctor", "orders has no column nr"),
                                       (poll("a", **COUNTER), "doctor", "can be polled"),
                                       (poll("a", **COUNTER), "ddl", "drom_position")):
            with self.subTest(expected):
                done = command(self.database("sqlite", routes), word, "routes.yaml")
                self.assertIn(expected, done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main()

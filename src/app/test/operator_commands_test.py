"""`drom ps`, `status`, `top`, `trace`, `dlq` and `outbox replay` as an operator runs them, beside a process and without one.
Argument: the program `drom`."""
import getpass
import json
import os
import pty
import re
import signal
import sqlite3
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from contextlib import closing
from pathlib import Path

from rig import Process, until
from service import PATIENCE_S, free_port

PROGRAM = ""
TOKEN = "write-0123456789abcdef"
ROUTES = """
- beans:
    - name: db
      type: drom.sqlite
      properties:
        file: "{{file:shop.db}}"
        init: CREATE TABLE IF NOT EXISTS got (who TEXT, body TEXT)
    - { name: payments, type: drom.resilience }
- route:
    id: accept
    from:
      uri: platform-http:/orders
      steps:
        - to: outbox:orders?type=order.created&key=${header.order}
- route:
    id: shipping
    from:
      uri: outbox:orders?subscriber=shipping&failurePolicy=skip
      steps:
        - filter:
            simple: ${body} contains 'tee'
            steps:
              - throwException: { exceptionType: data, message: "no tee for order ${header[outbox.key]}" }
        - to: sql:INSERT INTO got VALUES ('shipping', :#${bodyAs(String)})
- route:
    id: mail
    from:
      uri: outbox:orders?subscriber=mail
      steps:
        - to:
            uri: sql:INSERT INTO got VALUES ('mail', :#${bodyAs(String)})
            parameters: { resilience: payments }
"""
EVERY_KIND = """
- beans:
    - { name: db, type: drom.sqlite, properties: { file: shop.db, init: "CREATE TABLE IF NOT EXISTS stock (taken TEXT UNIQUE)" } }
    - { name: parcels, type: drom.sqlAggregationRepository, properties: { maximumRedeliveries: 1, recoveryInterval: 50ms } }
    - { name: sagas, type: drom.sqlSagaService, properties: { dataSource: db, maxRetryAttempts: 1 } }
- from:
    uri: platform-http:/orders
    steps:
      - to: seda:later?durable=true&timerKey=${header.order}
      - to: { uri: "seda:import?durable=true", parameters: { key: "${header.order}" } }
      - to: seda:book?durable=true
      - aggregate:
          correlationExpression: { header: order }
          aggregationStrategy: UseLatest
          aggregationRepository: parcels
          completionSize: 1
          steps: [to: "sql:INSERT INTO stock VALUES ('group')"]
- from:
    uri: seda:later?durable=true&maximumRedeliveries=1&recoveryInterval=50ms
    steps: [to: "sql:INSERT INTO stock VALUES ('timer')"]
- route:
    id: import
    errorHandler: { deadLetterChannel: { deadLetterUri: "dead-letters:shop" } }
    from: { uri: "seda:import?durable=true", steps: [to: "sql:INSERT INTO stock VALUES ('letter')"] }
- from:
    uri: seda:book?durable=true
    steps:
      - saga:
          name: order
          correlation: { header: order }
          steps:
            - sagaStep: { name: reserve, action: "log:reserved", compensation: "sql:INSERT INTO stock VALUES ('saga')" }
            - sagaStep: { name: charge, steps: [throwException: { exceptionType: data, message: no money }] }
"""
BACKLOG = """
- from: { uri: "platform-http:/slow", steps: [delay: { constant: "300" }] }
- from: { uri: "timer:fill?repeatCount=500&period=1&delay=0", steps: [to: "seda:work"] }
- route:
    id: send
    from:
      uri: seda:work?concurrentConsumers=4
      steps: [to: "http://127.0.0.1:{{drom.http.port}}/slow?connectionsPerRoute={{connections}}"]
"""
IDLE = "- route: { id: idle, from: { uri: 'timer:idle?period=1h&delay=1h', steps: [log: idle] } }"
WRONG = '{"z": 9007199254740993,  "price": 1.10, "item": "tee"}'
MENDED = WRONG.replace("tee", "tea")


class Operator(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="drom-system-")))
        self.environment = {name: value for name, value in os.environ.items() if name not in ("VISUAL", "DROM_MANAGEMENT_TOKEN")}
        self.environment |= {"XDG_RUNTIME_DIR": str(self.folder), "TMPDIR": str(self.folder)}

    def spawn(self, *arguments, cwd=None, env=None, **options):
        process = subprocess.Popen([PROGRAM, *arguments], cwd=cwd or self.folder, env=self.environment | (env or {}), **options)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def drom(self, *arguments, code=0, given=b"", terminal=False, **options):
        """Standard output; self.errors has the rest. `given` is piped in, or typed."""
        keyboard, stdin = pty.openpty() if terminal else (None, subprocess.PIPE)
        if terminal:
            self.addCleanup(os.close, keyboard)
            self.addCleanup(os.close, stdin)
            os.write(keyboard, given)
        process = self.spawn(*arguments, stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE, **options)
        self.bytes, errors = process.communicate(None if terminal else given, timeout=PATIENCE_S)
        output, self.errors = self.bytes.decode(errors="replace"), errors.decode()
        if os.environ.get("DROM_SHOW") and "--json" not in arguments:
            print(f"$ drom {' '.join(arguments)}\n{output}{self.errors}[{process.returncode}]")
        if code is not None:
            self.assertEqual(process.returncode, code, output + self.errors)
        return output

    def objects(self, *arguments, **options):
        return [json.loads(line) for line in self.drom(*arguments, "--json", **options).splitlines()]

    def start(self, *arguments, routes=ROUTES, place=".", env=None):
        folder = self.folder / place
        folder.mkdir(exist_ok=True)
        (folder / "shop.yaml").write_text(routes)
        self.port, self.management = free_port(), free_port()
        (folder / "log").write_text("")
        command = [PROGRAM, "run", "shop.yaml", "--management-port", self.management, "-D", "drom.http.host=127.0.0.1",
                   "-D", f"drom.http.port={self.port}", *arguments]
        drom = self.enterContext(Process(command, folder / "log", cwd=folder, env=self.environment | (env or {})))
        drom.while_running(lambda: any(one["pid"] == drom.process.pid and one.get("routesStarted", 0) == one.get("routes")
                                       for one in self.objects("ps")), "all routes are started")
        return drom.process

    def order(self, key, body):
        urllib.request.urlopen(f"http://127.0.0.1:{self.port}/orders?order={key}", body.encode(), PATIENCE_S).close()

    def sql(self, statement, *rows):
        with closing(sqlite3.connect(self.folder / "shop.db", timeout=PATIENCE_S)) as db, db:
            return (db.executemany(statement, rows) if rows else db.execute(statement)).fetchall()

    def got(self, who):
        return [body for name, body in self.sql("SELECT * FROM got") if name == who]

    def outbox_with(self, *rows):
        """A database without a process. Each row is key, status, error, body."""
        self.drom("outbox", "init", "--name", "orders", "--url", "shop.db", "--apply")
        self.sql("INSERT INTO outbox_orders (key, status, last_error, payload) VALUES (?, ?, ?, ?)", *rows)

    def states(self):
        return dict(self.sql("SELECT id, status FROM outbox_orders"))


class BesideAProcess(Operator):
    def test_a_dead_event_is_found_mended_and_shipped_once(self):
        process = self.start("-D", "drom.history.enabled=true")
        self.assertIn("nothing needs attention", self.drom("status"))
        self.assertEqual(self.drom("dlq", "list"), "")
        self.assertIn("nothing is dead or parked", self.errors)
        self.order(42, WRONG)
        self.order(43, WRONG)
        event = until(lambda: re.search(r"event (\S+) of key '42'", (self.folder / "log").read_text()))[1]
        until(lambda: [group["count"] for group in self.objects("dlq", "list")] == [2])

        self.assertRegex(self.drom("ps"), rf"\n{process.pid} +\S+ +\S+ +3/3 ")
        self.assertRegex(self.drom("status", code=2), r"dead +subscriber:orders.shipping: 2 items\n +2 like id 1 \(key 42\): .*no tee")
        self.assertRegex(self.drom("top", "--once", "--interval", "0.1"), r"\naccept +started +0 +0 +0 +- +2 +0 ")
        until(lambda: any(moment["outcome"] == "failed" for moment in self.objects("trace", "42")[0]["moments"]))
        self.assertRegex(self.drom("trace", event), r"(?s)orders.shipping, id 1, key 42: dead.*\n2\d{3}-\S+ +shipping .* failed: no tee")
        self.drom("trace", "44", code=3)

        self.assertEqual(self.drom("dlq", "show", event, "--body"), WRONG)
        self.drom("dlq", "edit", "42", "--dry-run", given=MENDED.encode())
        self.assertIn(WRONG, self.drom("dlq", "show", "42"))
        self.drom("dlq", "edit", "--key", "42", "--dry-run", given=MENDED.encode())
        self.drom("dlq", "edit", "--key", "1", "--dry-run", given=MENDED.encode(), code=3)  # the id of the event
        self.assertIn(WRONG, self.drom("dlq", "show", "--key", "42"))
        self.drom("dlq", "edit", "42", "--reason", "a typing error", given=MENDED.encode())
        self.assertEqual(until(lambda: self.got("shipping")), [MENDED])
        shown = self.drom("dlq", "show", "42", "--store", "orders.shipping")
        self.assertRegex(shown, rf"edit by {getpass.getuser()}\b.*: a typing error")
        self.assertIn(WRONG, shown.partition("before an edit")[2])
        self.drom("dlq", "retry", "42", code=3)

        self.drom("dlq", "discard", "43", "--yes")
        self.drom("dlq", "retry", "--all", code=3)
        process.terminate()
        process.wait(PATIENCE_S)
        self.assertEqual((self.got("shipping"), self.got("mail")), ([MENDED], [WRONG, WRONG]))

    def test_one_retry_covers_every_kind_of_store(self):
        self.start(routes=EVERY_KIND)
        self.sql("INSERT INTO stock VALUES ('group'), ('letter'), ('saga'), ('timer')")
        self.order(42, "x")
        kinds = ["dead-letters", "group", "saga", "timer"]
        until(lambda: sorted(group["store"].split(":")[0] for group in self.objects("dlq", "list")) == kinds)
        for source in ([], ["shop.db"], ["shop.yaml"]):
            found = self.objects("status", *source, code=2)[0]["attention"]
            self.assertEqual(sorted(one["subject"].split(":")[0] for one in found if one["kind"] in ("dead", "parked")), kinds)
        self.assertIn("4 things need attention", self.drom("status", code=2))
        self.assertEqual(len(re.findall(r"(?m)^\S+, id \S+, key 42: ", self.drom("dlq", "show", "42"))), 4)
        self.sql("DELETE FROM stock")
        self.assertIn("4 items will be tried again", self.drom("dlq", "retry", "42"))
        until(lambda: sorted(self.sql("SELECT * FROM stock")) == [("group",), ("letter",), ("saga",), ("timer",)])
        until(lambda: not self.objects("status", code=None)[0]["attention"])

    def test_a_replay_reaches_one_subscriber(self):
        self.start()
        for key in ("a", "b"):
            self.order(key, key)
        until(lambda: len(self.sql("SELECT * FROM got")) == 4)
        self.drom("outbox", "replay", "--key", "a", code=64)
        self.assertIn("mail, shipping", self.errors)
        self.drom("outbox", "replay", "--subscriber", "mail", code=64)
        self.drom("outbox", "replay", "--to", "1h", "--subscriber", "mail", code=3)
        self.assertEqual(self.objects("outbox", "replay", "--from", "1h", "--subscriber", "mail", "--dry-run")[0]["total"], 2)
        self.drom("outbox", "replay", "--key", "b", "--subscriber", "mail", "--name", "orders")
        until(lambda: len(self.got("mail")) == 3)
        self.drom("outbox", "replay", "1", "--subscriber", "mail", "--url", "shop.db")
        until(lambda: len(self.got("mail")) == 4)
        self.assertEqual((self.got("mail")[2:], sorted(self.got("shipping"))), (["b", "a"], ["a", "b"]))

    def test_status_names_a_breaker_a_route_and_what_waits_for_them(self):
        self.start(env={"DROM_MANAGEMENT_TOKEN": TOKEN})
        url = f"http://127.0.0.1:{self.management}"
        self.drom("breaker", "open", "payments", "--url", url, env={"DROM_MANAGEMENT_TOKEN": TOKEN})
        self.order(7, "x")
        urllib.request.urlopen(urllib.request.Request(url + "/api/v1/routes/state", b'{"id": "accept", "action": "suspend"}', {
            "Authorization": "Bearer " + TOKEN, "Content-Type": "application/json"}), timeout=PATIENCE_S).close()
        wanted = {("breaker", "payments"), ("route", "accept"), ("late", "subscriber:orders.mail")}
        until(lambda: wanted <= {(one["kind"], one["subject"])
                                 for one in self.objects("status", "--max-age", "1ms", code=2)[0]["attention"]})
        self.assertIn("-> drom trace 7\n", self.drom("status", "--max-age", "1ms", code=2))

    def test_status_names_the_option_that_limits_a_backlog_and_does_not_call_it_a_fault(self):
        window = "route send: raise concurrentConsumers (now 4)"
        process = self.start("-D", "connections=2", routes=BACKLOG)
        pool = f"calls to 127.0.0.1:{self.port}: raise connectionsPerRoute (now 2)"
        until(lambda: self.objects("status")[0]["limitedBy"] == [pool, window])
        process.kill()
        process.wait()
        self.start("-D", "connections=20", routes=BACKLOG)
        until(lambda: self.drom("status").endswith(f"since its start.\nLimited by {window}\n"))

    def test_status_names_the_pool_of_a_data_source(self):
        if "DROM_TEST_POSTGRES" not in os.environ:
            self.skipTest("no PostgreSQL")
        bean = f'- beans: [{{ name: db, type: drom.postgres, properties: {{ url: "{os.environ["DROM_TEST_POSTGRES"]}", poolSize: 2 }} }}]'
        self.start(routes=re.sub('to: "http://.*"', 'transacted: { steps: [to: "sql:SELECT pg_sleep(0.2)"] }', BACKLOG) + bean)
        until(lambda: "data source db: raise poolSize (now 2)" in self.objects("status")[0]["limitedBy"])

    def test_of_several_processes_a_change_needs_one(self):
        first, second = (self.start(routes=IDLE, place=place) for place in ("a", "b"))
        self.assertEqual(len(self.objects("status")), 2)
        self.drom("dlq", "retry", "--all", code=64)
        self.assertRegex(self.errors, rf"(?s)pid {first.pid}.*--process")
        self.assertIn(f"pid {second.pid}", self.objects("top", "--once", "--interval", "0.1", cwd=self.folder / "b")[0]["source"])
        self.assertIn(f"pid {first.pid}", self.drom("status", "--process", str(first.pid)))
        self.drom("status", "--process", "nobody", code=1)
        first.kill()
        first.wait()
        self.assertEqual([one["pid"] for one in self.objects("ps")], [second.pid])

    def test_a_token_of_the_runtime_file_goes_to_its_own_address_alone(self):
        self.start(routes=IDLE, env={"DROM_MANAGEMENT_TOKEN": TOKEN})
        nowhere = f"http://127.0.0.1:{free_port()}"
        self.drom("status", env={"http_proxy": nowhere, "HTTP_PROXY": nowhere, "no_proxy": ""})
        self.drom("status", "--url", f"http://127.0.0.1:{self.management}")
        other = f"http://localhost:{self.management}"
        self.drom("status", "--url", other, code=64)
        self.assertIn("DROM_MANAGEMENT_TOKEN", self.errors)
        self.drom("status", "--url", other, env={"DROM_MANAGEMENT_TOKEN": "wrong"}, code=1)
        self.assertNotIn(TOKEN, self.drom("status", "--url", other, env={"DROM_MANAGEMENT_TOKEN": TOKEN}) + self.drom("ps", "--json"))

    def test_a_port_with_tls_must_show_its_own_certificate(self):
        def certificate(name):
            subprocess.run(f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=localhost "
                           f"-addext subjectAltName=DNS:localhost -keyout {name}.key -out {name}.pem".split(),
                           cwd=self.folder, check=True, capture_output=True)
        certificate("own")
        token = {"DROM_MANAGEMENT_TOKEN": TOKEN}
        self.start("-D", "drom.management.certificateFile=own.pem", "-D", "drom.management.keyFile=own.key", routes=IDLE, env=token)
        self.drom("status", cwd="/")
        url = f"https://localhost:{self.management}"
        self.drom("status", "--url", url, "--ca-file", "own.pem", env=token)
        self.drom("status", "--url", url, env=token, code=1)
        certificate("other")
        os.replace(f"{self.folder}/other.pem", f"{self.folder}/own.pem")  # without its key, so the port keeps the first
        self.drom("status", code=1)
        self.assertIn("certificate", self.errors)


class WithoutAProcess(Operator):
    def dlq(self, *arguments, **options):
        return self.drom("dlq", *arguments, "--url", "shop.db", **options)

    def test_the_commands_say_how_to_reach_something(self):
        self.assertEqual(self.drom("ps"), "")
        self.assertIn("--management-port", self.errors)
        for command in ("status", "top", "trace 42", "dlq list", "outbox replay --key 42"):
            self.drom(*command.split(), code=1)
            self.assertRegex(self.errors, "--management-port.*--url")
        self.drom("status", "--url", "absent.db", code=66)
        self.drom("status", "--url", "", code=64)

    def test_status_reads_a_database_or_a_route_file_and_changes_nothing(self):
        self.outbox_with(("1", "dead", "refused", "x"), ("2", "due", "unclear", "x"), ("3", "due", "timed out", "x"))
        self.drom("outbox", "park", "2", "--name", "orders", "--url", "shop.db")
        self.sql("UPDATE outbox_orders SET attempts = 2, next_attempt_at = '2999-01-01T00:00:00.000Z', "
                 "created_at = '2020-01-01T00:00:00.000Z' WHERE key = '3'")
        (self.folder / "shop.yaml").write_text(ROUTES)
        before = (self.sql("SELECT * FROM sqlite_master"), self.sql("SELECT * FROM outbox_orders"))
        for source in (["--url", "shop.db"], ["shop.db"], ["shop.yaml"]):
            found = {one["kind"]: one for one in self.objects("status", *source, code=2)[0]["attention"]}
            self.assertEqual(set(found), {"store", "dead", "parked", "retrying", "late"})
            self.assertIn("last error: timed out", found["retrying"]["why"])
        self.assertIn("-> drom dlq list --store outbox:orders --routes shop.yaml\n", self.drom("status", "shop.yaml", code=2))
        self.assertRegex(self.drom("top", "--once", "--url", "shop.db"), r"outbox:orders +0 +0 +0 +0 +1 +1 +1 ")
        self.assertIn("drom.history.enabled", self.drom("trace", "3", "--url", "shop.db"))
        self.assertEqual((self.sql("SELECT * FROM sqlite_master"), self.sql("SELECT * FROM outbox_orders")), before)
        self.assertNotIn("nothing needs", self.drom("status", "shop.yaml", "-D", "file=absent.db", code=None))
        self.assertFalse((self.folder / "absent.db").exists())

    def test_a_cause_selects_its_dead_items_and_no_others(self):
        self.outbox_with(("k1", "dead", "no stock of item 17", "x"), ("k2", "parked", "no stock of item 18", "x"),
                         ("k3", "dead", "wrong postcode", "x"), ("k4", "due", "no stock of item 19", "x"))
        self.sql("UPDATE outbox_orders SET attempts = 1, next_attempt_at = '2999-01-01T00:00:00.000Z' WHERE id = 4")
        cause = re.search(r"\n(\w{8}) +1 +dead .* no stock of item #\n", self.dlq("list"))[1]
        self.assertEqual([item["id"] for item in self.objects("dlq", "list", "--cause", cause, "--url", "shop.db")], ["1", "2"])
        self.assertRegex(self.dlq("discard", "--cause", cause, "--dry-run"), r"(?s)2 items to discard.* k1 .* k2 ")
        self.dlq("discard", "--cause", "no such cause", "--yes", code=3)
        self.dlq("discard", "--cause", "", "--all", "--yes", code=64)
        self.dlq("discard", "--yes", code=64)
        self.dlq("discard", "--cause", cause, code=64)
        self.dlq("discard", "--cause", cause, terminal=True, given=b"\n", code=1)
        self.assertEqual(len(self.states()), 4)
        self.dlq("discard", "--cause", "no stock", terminal=True, given=b"y\n")
        self.assertEqual(self.states(), {3: "dead", 4: "due"})
        self.assertEqual([job["changed"] for job in self.objects("dlq", "retry", "--all", "--url", "shop.db")], [1])
        self.assertEqual(self.sql("SELECT status, attempts FROM outbox_orders"), [("due", 0), ("due", 1)])

    def test_a_name_that_is_an_id_and_a_key_changes_nothing(self):
        self.outbox_with(("2", "dead", "e", "x"), ("9", "dead", "e", "x"), ("9", "dead", "e", "x"))
        self.dlq("discard", "2", "--yes", code=64)
        self.assertIn("--id, --key", self.errors)
        self.dlq("discard", "9", "77", "--yes", code=3)
        self.dlq("edit", "9", given=b"y", code=64)
        self.assertEqual(len(self.states()), 3)
        self.dlq("retry", "--id", "2")
        self.assertEqual(self.states(), {1: "dead", 2: "due", 3: "dead"})

    def test_the_replay_of_a_dead_event_names_the_command_for_it(self):
        self.outbox_with(("k", "dead", "e", "x"))
        for which in (["--key", "k"], ["1"]):
            said = self.drom("outbox", "replay", *which, "--url", "shop.db", code=3)
            self.assertIn("`drom dlq retry`", said + self.errors)

    def test_an_editor_changes_only_what_was_edited(self):
        self.outbox_with(("k", "dead", "e", WRONG))
        for editor in ("true", "false", "truncate -s 0"):
            self.dlq("edit", "k", terminal=True, env={"EDITOR": editor}, code=1)
        self.dlq("edit", "k", code=1)
        self.assertIn("standard input is empty", self.errors)
        self.dlq("edit", "k", terminal=True, env={"EDITOR": "sed -i -e s/tee/tea/ -e '$a\\'"})  # it also ends the last line
        self.assertEqual(self.sql("SELECT status, payload FROM outbox_orders"), [("due", MENDED)])
        self.assertEqual(list(self.folder.glob("drom-edit-*")), [])

    def test_an_edit_takes_bytes_and_headers(self):
        self.outbox_with(("k", "dead", "e", "x"))
        self.sql("""UPDATE outbox_orders SET headers = '{"region":"us","count":3,"old":"x","password":"hunter2"}'""")
        body = bytes(range(256)) + b"\r\n"
        (self.folder / "body").write_bytes(body)
        self.dlq("edit", "k", "--file", "absent", code=1)
        with (self.folder / "body").open() as piped:
            self.assertEqual(self.spawn("dlq", "edit", "k", "--header", "region=eu", "--url", "shop.db", stdin=piped,
                                        stderr=subprocess.DEVNULL).wait(PATIENCE_S), 64)
        self.dlq("edit", "k", "--remove-header", "old")
        self.assertEqual(self.sql("SELECT status, payload FROM outbox_orders"), [("due", "x")])
        self.sql("UPDATE outbox_orders SET status = 'dead'")
        self.dlq("edit", "k", "--file", "body", "--header", "region=eu")
        self.dlq("show", "k", "--body")
        self.assertEqual(self.bytes, body)
        headers = json.loads(self.sql("SELECT headers FROM outbox_orders")[0][0])
        self.assertEqual(headers, {"region": "eu", "count": 3, "password": "hunter2"})
        self.assertNotIn("hunter2", self.dlq("show", "k"))

    def test_control_characters_do_not_reach_the_terminal(self):
        text = "ä\x1b[2J\r\x9b1m\x07"
        self.outbox_with((text, "dead", text, text))
        for command, code in (("dlq list", 0), ("dlq list --all", 0), ("dlq show 1", 0), ("status", 2), ("trace 1", 0),
                              ("dlq discard 1 --dry-run", 0)):
            output = self.drom(*command.split(), "--url", "shop.db", code=code)
            self.assertIn(r"ä\x1b[2J\x0d\xc2\x9b1m\x07", output)
            self.assertNotRegex(output + self.errors, "[\x1b\r\x9b\x07]")

    def test_times_are_read_in_their_usual_spellings(self):
        self.outbox_with(("a", "sent", None, "x"), ("b", "sent", None, "x"))
        self.sql("UPDATE outbox_orders SET created_at = '2020-03-01T07:30:00.000Z' WHERE key = 'a'")
        replay = ("outbox", "replay", "--url", "shop.db", "--dry-run")
        for times, keys in ((["--from", "2020-03-01", "--to", "2020-03-02"], "a"), (["--from", "2020-03-01 07:30 UTC"], "ab"),
                            (["--from", "2020-03-01T08:31+01:00", "--to", "now"], "b"), (["--to", "2020-03-01 08:31:00 +0100"], "a"),
                            (["--from", "yesterday"], "b"), (["--to", "00:00", "--key", "a"], "a"), (["--to", "90m ago"], "a")):
            self.assertEqual("".join(item["key"] for item in self.objects(*replay, *times)[0]["sample"]), keys, times)
        for times in (["--from", "20200301"], ["--from", "03/01/2020"], ["--from", "1h", "--to", "2h"], ["--key", "", "--from", "1h"]):
            self.drom(*replay, *times, code=64)
        self.assertEqual(set(self.states().values()), {"sent"})

    def test_ctrl_c_cancels_the_rest_of_a_job(self):
        self.outbox_with(*[(str(key), "dead", "e", "x") for key in range(1200)])
        self.dlq("retry", "--id", "1")
        with closing(sqlite3.connect(self.folder / "shop.db", isolation_level=None)) as holder:
            holder.execute("BEGIN IMMEDIATE")
            job = self.spawn("dlq", "retry", "--all", "--url", "shop.db", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            self.assertIn("1199 items to retry", job.stdout.readline())
            job.send_signal(signal.SIGINT)
            first = job.stdout.readline()
        output = first + job.stdout.read()
        self.assertEqual(job.wait(PATIENCE_S), 130, output)
        retried = list(self.states().values()).count("due") - 1
        self.assertLess(retried, 1199)
        self.assertIn(f"{retried} of 1199 items", output)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()

"""`drom prove` on flawed routes, their cures, sound routes and the examples. Argument: the program `drom`.

In flawed/ and in advised/, which have no cure, a comment at the end of a line names the findings that must point to it."""
import json
import os
import pathlib
import re
import select
import shlex
import signal
import socket
import subprocess
import sys
import tempfile
import textwrap
import unittest
import urllib.parse
from xml.etree import ElementTree

import sqlserver
from rig import Process, until, until_equal
from samples import DECLINED, INLINE, ON_SERVER, RACE, RELAY

PROGRAM = ""
HERE = pathlib.Path(__file__).resolve().parent
EXAMPLES = HERE.parents[2] / "examples"
BODY = ["--body", '{"id": 7, "item": "tea"}']


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = {**os.environ, "TMPDIR": str(self.scratch), "HOOK_SECRET": "whsec_" + "a" * 32}

    def drom(self, *arguments, code=None):
        done = subprocess.run([PROGRAM, *map(str, arguments)], cwd=self.folder, env=self.environment, capture_output=True,
                              text=True, timeout=600, check=False)
        self.assertEqual(list(self.scratch.iterdir()), [])
        if code is not None:
            self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def prove(self, *arguments, code):
        return json.loads(self.drom("prove", "--json", *arguments, code=code).stdout)

    def write(self, name, text):
        (self.folder / name).write_text(text)
        return name

    def findings(self, report):
        return {(one["fault"], one["line"]) for proof in report["proofs"] for one in proof["findings"]}

    def marked(self, text):
        return {(fault, number) for number, line in enumerate(text.splitlines(), 1) for fault in line.partition("  # ")[2].split()}

    def cured(self, text, cure):
        lines = text.splitlines(keepends=True)
        for edit in sorted(cure, key=lambda edit: -edit["firstLine"]):
            lines[edit["firstLine"] - 1:edit["lastLine"]] = [edit["yaml"]]
        return "".join(lines)


class Routes(Case):
    def test_each_flaw_is_found_at_its_line_and_its_cure_passes(self):
        for file in sorted((HERE / "flawed").iterdir()):
            with self.subTest(file.name):
                text = file.read_text()
                report = self.prove(file, *BODY, code=1)
                self.assertEqual(self.findings(report), self.marked(text))
                cured = self.write(file.name, self.cured(text, report["proofs"][0]["cure"]))
                self.assertGreater(self.prove(cured, *BODY, "--no-cure", code=0)["proofs"][0]["kills"], 3)

    def test_each_flaw_without_a_cure_is_found_at_its_line(self):
        objections = {"late_action": "let the compensation", "sent_before_commit": "go on to table orders"}
        for file in sorted((HERE / "advised").iterdir()):
            with self.subTest(file.name):
                report = self.prove(file, *BODY, code=1)
                self.assertEqual(self.findings(report), self.marked(file.read_text()))
                (proof,) = report["proofs"]
                self.assertEqual(proof["cure"], [])
                self.assertIn(objections.get(file.stem, ""), proof["cureObjection"] or "")

    def test_no_sound_route_is_accused(self):
        for file in sorted((HERE / "sound").iterdir()):
            with self.subTest(file.name):
                (proof,) = self.prove(file, *BODY, code=0)["proofs"]
                self.assertGreater(proof["kills"], 3)
                self.assertEqual(proof["warnings"], [])
                self.assertEqual([line[:17] for line in proof["notTried"]], ["whether the limit"] * ("throttle" in file.read_text()))

    def test_a_stored_cursor_is_followed(self):
        for name in ("changes", "since"):
            with self.subTest(name):
                (proof,) = self.prove(HERE / f"{name}_test.yaml", code=0)["proofs"]
                self.assertEqual(proof["notTried"] + proof["warnings"], [])
        routes, test = ((HERE / name).read_text() for name in ("changes.yaml", "changes_test.yaml"))
        self.write("changes_test.yaml", test)
        self.write("changes.yaml", routes.replace("- transacted:", "- pipeline:"))
        self.assertRegex(self.drom("prove", "changes_test.yaml", "--no-cure", code=1).stdout, "(?s)lost at changes.yaml:24.*The next poll")
        self.write("changes.yaml", routes.replace("cursor = :#next", "cursor = 'after ' || :#next"))
        self.assertIn("not tried: the cursor or time in the request at changes.yaml:13", self.drom("prove", "changes_test.yaml").stdout)
        self.write("since.yaml", (HERE / "since.yaml").read_text())
        newest_first = (HERE / "since_test.yaml").read_text().replace("{ id: 1 }, { id: 2 }, { id: 3 }", "{ id: 3 }, { id: 2 }, { id: 1 }")
        self.assertIn("unless the newest come first", self.drom("prove", self.write("since_test.yaml", newest_first)).stdout)

    def test_a_saga_that_compensates_without_a_fault(self):
        self.prove(self.write("sound_test.yaml", DECLINED % "to: http://trips.invalid/cancel"), code=0)
        swallows = "doTry: { steps: [to: 'http://trips.invalid/cancel'], doCatch: [{ exception: [java.lang.Exception], steps: [] }] }"
        report = self.prove(self.write("flawed_test.yaml", DECLINED % swallows), "--no-cure", code=1)
        self.assertEqual(self.findings(report), {("lost", 5)})

    def test_a_relay_whose_events_another_program_writes(self):
        file = self.write("relay_test.yaml", RELAY)
        self.drom("test", file, code=0)
        self.assertGreater(self.prove(file, code=0)["proofs"][0]["kills"], 1)
        routes = self.write("relay.yaml", textwrap.dedent(RELAY.partition("\n")[2].partition("tests:")[0]).replace("{{test.dir}}/", ""))
        self.assertIn("write a test whose step `sql` inserts", self.drom("prove", routes, *BODY, code=78).stdout)
        self.prove(routes, *BODY, "--route", "billing", code=0)

    def test_the_examples(self):
        tested = set()
        for file in sorted(EXAMPLES.glob("*/*_test.yaml")):
            with self.subTest(file.name):
                tested |= {file.parent / name for name in re.findall(r"\w+\.yaml", re.search(r"^routes:.*", file.read_text(), re.M)[0])}
                self.drom("test", file, code=0)
                # All paths of these take too long.
                one_path = {"booking": ["--filter", "dearer"], "partner_files": ["--filter", "reported"]}
                report = self.prove(file, *one_path.get(file.parent.name, []), code=0)
                self.assertEqual(report["acceptedButNotFound"] + [one for proof in report["proofs"] for one in proof["warnings"]], [])
        self.assertEqual(tested, {file for file in EXAMPLES.glob("*/*.yaml") if not file.name.endswith("_test.yaml")})


class Cures(Case):
    def proof(self, *steps, source="rabbitmq:shop?addresses=broker.invalid&queues=orders"):
        database = {"file": "shop.db", "init": "CREATE TABLE IF NOT EXISTS orders (id, item)"}
        text = (f"- beans: [{{ name: db, type: drom.sqlite, properties: {json.dumps(database)} }}]\n"
                f"- from:\n    uri: {source}\n    steps:\n" +
                "".join(f"      - {step}\n" for step in ["unmarshal: { json: {} }", *steps]))
        return self.prove(self.write("routes.yaml", text), *BODY, code=1)["proofs"][0]

    def moves(self, proof):
        return any("outbox:" in edit["yaml"] for edit in proof["cure"])

    def test_a_send_goes_behind_an_outbox_only_if_its_receiver_gets_the_same(self):
        insert, kafka = 'to: "sql:INSERT INTO orders VALUES (:#id, :#item)"', "kafka:orders?brokers=broker.invalid:9092"
        plain = self.proof(insert, f"to: {kafka}")
        self.assertTrue(self.moves(plain))
        self.assertIn("the publisher must give each message its own id, ${header[rabbitmq.messageId]}", plain["cureNeeds"])
        item = 'simple: "${body[item]}"'
        for name, steps in {
                "a property in an option": [f"setProperty: {{ name: item, {item} }}", insert,
                                            f'to: "{kafka}&key=${{exchangeProperty.item}}"'],
                "a header that names the key": [f"setHeader: {{ name: CamelKafkaKey, {item} }}", insert, f"to: {kafka}"],
                "a credential": ["setHeader: { name: Authorization, constant: Bearer a }", insert, "to: http://payments.invalid/a"],
                "an answer that is stored": ["to: http://payments.invalid/a", insert]}.items():
            with self.subTest(name):
                proof = self.proof(*steps)
                self.assertFalse(self.moves(proof))
                self.assertEqual("the queue stores `Authorization`" in str(proof["cureNeeds"]), name == "a credential")
                self.assertNotIn("Bearer a", str(proof["cure"]))

    def test_a_caller_still_learns_that_a_service_has_refused(self):
        proof = self.proof('to: "sql:INSERT INTO orders VALUES (:#id, :#item)"', "to: http://payments.invalid/a",
                           "setBody: { constant: ok }", source="platform-http:/orders")
        self.assertTrue(proof["cure"])
        self.assertFalse(self.moves(proof))

    def test_an_event_for_another_program_is_not_written_after_a_refusal(self):
        proof = self.proof("to: { uri: 'http://payments.invalid/a', variableReceive: charge }", "to: outbox:shipments")
        self.assertTrue(proof["cure"])
        self.assertNotIn("outbox:events", json.dumps(proof["cure"]))

    def test_a_route_that_goes_on_after_a_refused_statement_still_does(self):
        caught = "doTry: { steps: [to: 'sql:INSERT INTO orders VALUES (1, 2)'], doCatch: [{ exception: [rejected], steps: [] }] }"
        proof = self.proof(caught, 'to: "sql:INSERT INTO orders VALUES (:#id, :#item)"')
        self.assertEqual(proof["cure"], [])
        self.assertIn("leave out table orders when sql:INSERT INTO orders VALUES (1, 2) refuses", proof["cureObjection"])

    def test_an_inbox_inside_another_step_gets_a_transaction_and_no_second_inbox(self):
        text = """- beans:
    - { name: db, type: drom.sqlite, properties: { file: shop.db, init: CREATE TABLE IF NOT EXISTS orders (id) } }
    - { name: inbox, type: drom.sqlIdempotentRepository }
- from:
    uri: platform-http:/orders
    steps:
      - unmarshal: { json: {} }
      - pipeline:
          steps:
            - idempotentConsumer:
                simple: "${body[id]}"
                idempotentRepository: inbox
                steps: [to: "sql:INSERT INTO orders VALUES (:#id)"]
"""
        cured = self.cured(text, self.prove(self.write("routes.yaml", text), *BODY, code=1)["proofs"][0]["cure"])
        self.assertEqual([cured.count(word) for word in ("transacted:", "idempotentConsumer:", "${body[id]}", "Key")], [1, 1, 1, 0], cured)

    def test_only_the_secrets_of_a_cure_are_hidden(self):
        login = '{ username: shop, password: "hush, hush", knownHostsFile: hosts, fileName: "${body[id]}.json" }'
        proof = self.proof('to: "sql:INSERT INTO orders VALUES (:#id, :#item)"', f"to: {{ uri: 'sftp:a.invalid/in', parameters: {login} }}")
        self.assertIn(login.replace("hush, hush", "*" * 10), "".join(edit["yaml"] for edit in proof["cure"]))

    def test_a_time_is_not_replaced_by_an_id(self):
        proof = self.proof('setHeader: { name: at, simple: "${date:now:yyyyMMddHHmmssSSS}" }',
                           'setHeader: { name: Idempotency-Key, header: at }',
                           'to: "sql:INSERT OR IGNORE INTO orders SELECT :#id, :#at WHERE NOT EXISTS (SELECT 1 FROM orders)"',
                           "to: http://payments.invalid/a")
        self.assertEqual(proof["cure"], [])

    def test_no_step_is_enclosed_that_no_trial_has_reached(self):
        insert = 'to: "sql:INSERT INTO orders VALUES (:#id, :#item)"'
        large = 'filter: { simple: "${body[id]} > 100", steps: [to: "kafka:large?brokers=broker.invalid:9092"] }'
        proof = self.proof(insert, large, insert)
        self.assertEqual((proof["cure"], proof["cureObjection"]), ([], "enclose the step at routes.yaml:7, which this test does not reach"))


class Reports(Case):
    def test_the_story_its_repetition_and_junit(self):
        file = self.write("order_test.yaml", INLINE)
        out = self.drom("prove", ".", "--junit", "report.xml", code=1).stdout
        for part in [f"doubled at ./{file}:10: to sql:INSERT", f"killed after the commit at {file}:10",
                     'table orders also has {"id":1,"token":', f"# in place of ./{file}:10", f"not reached:\n  ./{file}:14: log never\n",
                     "assumed:\n"]:
            self.assertIn(part, out)
        self.assertNotIn("hush", out)
        (case,) = ElementTree.parse(self.folder / "report.xml").iter("testcase")
        self.assertEqual(case.get("name"), "an order <is> stored")
        self.assertIn("doubled at", case.find("failure").get("message"))
        again = self.drom(*shlex.split(re.search("repeat: drom (.*)", out)[1]), code=1).stdout
        self.assertRegex(again, r"(?s)\(1 kill\).*has written.*a new process starts.*has written.*doubled at")
        self.write(file, self.cured(INLINE, self.prove(file, code=1)["proofs"][0]["cure"]))
        self.drom("prove", file, code=0)

    def test_story_and_advice_fit_the_route(self):
        (finding,) = self.prove(HERE / "flawed/send_in_inbox.yaml", *BODY, "--no-cure", code=1)["proofs"][0]["findings"]
        self.assertIn("Remove `outbox: none` from the data source", finding["advice"])
        (finding,) = self.prove(HERE / "flawed/saga_step.yaml", *BODY, "--no-cure", code=1)["proofs"][0]["findings"]
        self.assertNotIn("does not come again", finding["story"])
        routes = ("- beans: [{ name: db, type: drom.sqlite, properties: { file: a.db, init: CREATE TABLE IF NOT EXISTS t (n) } }]\n"
                  "- from: { uri: direct:a, steps: [to: outbox:a] }\n"
                  "- from: { uri: outbox:a, steps: [to: 'sql:INSERT INTO t VALUES (1)'] }\n")
        out = self.drom("prove", self.write("routes.yaml", routes), *BODY, "--only", "kill:after-commit:routes.yaml:3#1", code=1).stdout
        self.assertIn("the work that was not marked as done runs again", out)
        self.write("routes.yaml", routes.replace("to: 'sql:INSERT INTO t VALUES (1)'", "throwException: { message: no tea }"))
        (proof,) = self.prove("routes.yaml", *BODY, "--no-cure", code=78)["proofs"]
        self.assertEqual(proof["error"], "no event reaches its end without a fault: no tea")

    def test_warnings_are_no_faults(self):
        file = self.write("trip_test.yaml", DECLINED.replace(', compensation: "direct:cancel"', "") % "log: cancelled" +
                          "    expect: { sagas: { trip/t1: completed } }\n")
        out = self.drom("prove", file, code=0).stdout
        self.assertIn("warning: trip_test.yaml:13: this action writes", out)
        self.assertRegex(out, "warning: the test fails without a fault: .*compensated")
        lost = ("- from: { uri: direct:a, steps: [to: 'seda:b?waitForTaskToComplete=Never'] }\n"
                "- from: { uri: seda:b, steps: [throwException: { message: no tea }] }\n")
        self.assertRegex(self.drom("prove", self.write("lost.yaml", lost), *BODY, code=0).stdout,
                         "warning: the routes log an error.*no tea")

    def test_a_key_of_any_clock_is_found(self):
        route = ("- beans: [{ name: db, type: drom.sqlite, properties: { file: a.db } }]\n- from:\n    uri: direct:a\n    steps:\n"
                 """      - to: "sql:SELECT date('now')?outputType=SelectOne&outputHeader=day"\n"""
                 "      - to: http://payments.invalid/charges?idempotencyKey=${%s}\n")
        for key in ["date:now:ss", "date:now:yyyyMMdd", "date-with-timezone:now:GMT+8:yyyyMMdd", "header.day"]:
            with self.subTest(key):
                report = self.prove(self.write("routes.yaml", route % key), *BODY, "--no-cure", code=1)
                self.assertEqual(self.findings(report), {("doubled", 6)})

    def test_rows_with_swapped_values_differ(self):
        text = (HERE / "flawed/swapped_balances.yaml").read_text().replace("id INTEGER", "id NUMERIC")
        self.assertEqual(self.findings(self.prove(self.write("bank.yaml", text), *BODY, "--no-cure", code=1)), self.marked(text))

    def test_an_accepted_finding_is_no_fault(self):
        accept = "accept:\n  - { fault: %s, at: 'order_test.yaml:10', because: the report counts distinct ids }\n"
        file = self.write("order_test.yaml", INLINE + accept % "doubled")
        self.assertIn("accepted: doubled at order_test.yaml:10", self.drom("prove", file, code=0).stdout)
        self.write(file, INLINE + accept % "lost")
        self.assertIn("accepted, but not found", self.drom("prove", file, "--no-cure", code=1).stdout)
        self.write(file, INLINE + accept % "twice")
        self.assertIn("expected lost, doubled", self.drom("prove", file, code=78).stderr)

    def test_a_timer_doubles_only_what_a_further_tick_would_not(self):
        route = ("- beans: [{ name: db, type: drom.sqlite, properties: { file: ':memory:', init: CREATE TABLE t AS SELECT 1 AS n } }]\n"
                 "- from:\n    uri: timer:tick\n    steps:\n      - to: sql:%s\n"
                 "      - split: { simple: '${body}', steps: [to: mock:out, to: sql:%s] }\n")
        self.prove(self.write("beat.yaml", route % ("SELECT n FROM t", "SELECT 1")), code=0)
        report = self.prove(self.write("poll.yaml", route % ("SELECT n FROM t", "DELETE FROM t")), "--no-cure", code=1)
        self.assertEqual(self.findings(report), {("doubled", 6)})

    def test_a_proof_says_that_no_schedule_repeats_a_failed_run(self):
        routes = self.write("daily.yaml", "- from: { uri: 'cron:a?schedule=0 2 * * *', steps: [log: due] }\n")
        for message in [], BODY:
            report = self.prove(routes, *message, code=0)
            self.assertIn("does not repeat a run that has failed", " ".join(report["assumptions"]))

    def test_what_cannot_be_proved_says_why(self):
        route = "- from:\n    uri: direct:{}\n    steps:\n      - {}\n"
        for text, arguments, code, part in [
            (route.format("a", "to: mock:out"), [], 64, "--body"),
            (route.format("a", "to: mock:out"), [*BODY, "--only", "kill:nowhere"], 64, "no such boundary"),
            (route.format("a", "to: mock:out") + route.format("b", "to: mock:out"), BODY, 78, "--route"),
            (route.format("a", "to: mock:out"), ["--header", "a=1"], 64, "belong to --body"),
            (route.format("a", "to: mock:out"), [*BODY, "--filter", "a"], 64, "chooses among tests"),
            (route.format("a", "throwException: { message: '{{b}} tea' }"), [*BODY, "-D", "a=1", "b=green"], 78, "green tea"),
            (route.format("a", "too: mock:out"), BODY, 78, "E0"),
            (route.format("a", "throwException: { message: no tea }"), BODY, 78, "fails without any fault"),
            ("- beans: [{ name: db, type: drom.postgres }]\n" + route.format("a", "to: sql:SELECT 1"), BODY, 78, "--scratch-url"),
        ]:
            with self.subTest(part):
                done = self.drom("prove", self.write("routes.yaml", text), *arguments, code=code)
                self.assertIn(part, done.stdout + done.stderr)
        self.drom("prove", "missing_test.yaml", code=66)

    def test_the_line_that_repeats_a_fault_is_whole_and_has_no_secret(self):
        file = self.write("routes.yaml", "- from: { uri: direct:a, steps: [to: mock:out] }\n")
        out = self.drom("prove", file, "--body", '{"id":1,"password":"hush"}', "--header", "Authorization=Bearer hush", code=1).stdout
        self.assertNotIn("hush", out)
        self.drom(*shlex.split(re.search("repeat: drom (.*)", out)[1]), code=1)
        self.assertIn("# no two messages may have the same `id` in their body", out)
        self.write(file, "- from: { uri: direct:a, steps: [to: 'mock:{{b}}', "
                         "to: 'sftp:a.invalid/a?username=a&knownHostsFile=a&password={{a}}'] }\n")
        self.assertIn("routes.yaml 'a=***' ", self.drom("prove", file, *BODY, "--no-cure", "-D", "b=out", "a=hush", code=1).stdout)


class Isolation(Case):
    def test_no_server_folder_or_program_is_touched(self):
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        place = f"127.0.0.1:{server.getsockname()[1]}"
        (self.folder / "in").mkdir()
        self.write("in/real.txt", "real")
        targets = [f"http://{place}/a", f"webhook:http://{place}/b?allowPrivateAddresses=true", f"rabbitmq:a?addresses={place}",
                   f"kafka:a?brokers={place}&transactionalIdPrefix=a", "amqp:a?connectionFactory=jms", f"redis:{place}?command=XADD&key=a",
                   f"file:{self.folder}/out", "file:../../out", "stream:file?fileName=lines.txt", "exec:/usr/bin/touch?args=ran",
                   "sql:INSERT INTO t VALUES (1)"]
        sources = [f"kafka:b?brokers={place}&groupId=g", f"rabbitmq:b?addresses={place}&queues=b", "amqp:b?connectionFactory=jms",
                   f"redis:{place}?command=XREADGROUP&key=b&group=g", f"file:in?move={self.folder}/done", "platform-http:/a"]
        beans = [{"name": "db", "type": "drom.sqlite", "properties": {"file": "real.db", "init": "CREATE TABLE IF NOT EXISTS t (n)"}},
                 {"name": "jms", "type": "drom.amqp", "properties": {"brokerUrl": f"amqp://{place}"}}]
        routes = [{"beans": beans}, {"from": {"uri": "direct:a", "steps": [{"to": uri} for uri in targets]}},
                  *({"from": {"uri": uri, "steps": [{"to": "direct:a"}]}} for uri in sources)]
        self.write("routes.yaml", json.dumps(routes))
        properties = f"properties: {{ drom.exec.allow: /usr/bin/touch, drom.http.port: {server.getsockname()[1]} }}\n"
        self.write("a_test.yaml", "routes: routes.yaml\n" + properties +
                   "tests: [{ name: a, do: [send: { to: 'file:in?fileName=a.txt', body: a }] }]\n")
        before = sorted(self.folder.rglob("*"))
        report = self.prove("a_test.yaml", "--only", "kill:before-ack:routes.yaml:1#1", code=1)
        self.assertIn("lines.txt also has a", json.dumps(report))
        # A message that must fail meets no fault, so this runs little but the check of `expect`.
        self.write("a_test.yaml", "routes: routes.yaml\n" + properties +
                   "tests: [{ name: a, do: [{ send: { to: direct:a, body: a }, expect: { error: data } }] }]\n")
        self.assertIn("the exchange ended well", self.drom("prove", "a_test.yaml", "--no-cure").stdout)
        self.assertEqual(sorted(self.folder.rglob("*")), before)
        self.assertEqual(select.select([server], [], [], 0)[0], [])

        inbox = {"name": "inbox", "type": "drom.redisIdempotentRepository"}
        step = {"idempotentConsumer": {"simple": "${body}", "idempotentRepository": "inbox", "steps": [{"to": "mock:a"}]}}
        self.write("routes.yaml", json.dumps([{"beans": [{"name": "cache", "type": "drom.redis", "properties": {"host": place}}, inbox]},
                                              {"from": {"uri": "direct:a", "steps": [step]}}]))
        self.assertIn("beans have none", self.drom("prove", "routes.yaml", *BODY, code=78).stdout)
        self.assertEqual(select.select([server], [], [], 0)[0], [])

    def test_sqlite_attaches_no_file(self):
        bean = {"name": "db", "type": "drom.sqlite", "properties": {"file": "a.db", "init": f"ATTACH '{self.folder}/real.db' AS b"}}
        self.write("routes.yaml", json.dumps([{"beans": [bean]}, {"from": {"uri": "direct:a", "steps": [{"to": "mock:a"}]}}]))
        self.assertIn("attached", self.drom("prove", "routes.yaml", *BODY, code=78).stdout)
        self.assertFalse((self.folder / "real.db").exists())

    def test_a_signal_leaves_nothing_behind(self):
        with subprocess.Popen([PROGRAM, "prove", EXAMPLES / "booking"], env=self.environment, stdout=subprocess.DEVNULL) as process:
            until(lambda: process.poll() is not None or list(self.scratch.glob("*/*/journal")), "a journal", 0.01)
            process.send_signal(signal.SIGTERM)
        self.assertEqual(process.returncode, 128 + signal.SIGTERM)
        self.assertEqual(list(self.scratch.iterdir()), [])

    def test_run_has_no_failpoints(self):
        self.environment["DROM_FAILPOINTS"] = "uow.before_commit=kill"
        self.write("routes.yaml", "- beans: [{ name: db, type: drom.sqlite, properties: { file: a.db } }]\n"
                   "- from: { uri: 'timer:a?delay=0', steps: [transacted: { steps: [to: sql:SELECT 1] }, log: committed] }\n")
        with Process([PROGRAM, "run", "routes.yaml"], self.folder / "log", cwd=self.folder, env=self.environment) as drom:
            drom.until_match("committed")
            self.assertEqual(drom.stop(), 0)


class Servers(Case):
    def server(self, variable):
        if variable not in os.environ:
            raise (AssertionError if os.environ.get("DROM_CI") else unittest.SkipTest)(f"{variable} is not set")
        return os.environ[variable]

    def check(self, kind, url, databases, own_sql=str):
        sound = self.write("sound.yaml", own_sql(ON_SERVER) % (kind, "outbox:orders"))
        flawed = self.write("flawed.yaml", own_sql(ON_SERVER) % (kind, "kafka:orders?brokers=broker.invalid:9092"))
        # A lease must end, and a rollback skips a generated id.
        for fault in ["kill:after-send:sound.yaml:24#1", "kill:before-commit:sound.yaml:13#1"]:
            self.assertEqual(self.prove(sound, *BODY, "--scratch-url", url, "--only", fault, code=0)["trials"], 1)
        report = self.prove(flawed, *BODY, "--scratch-url", url, "--only", "kill:after-commit:flawed.yaml:13#1", code=1)
        self.assertEqual(self.findings(report), {("lost", 20)})
        # The second process waits for the lock of the inbox. Without one, it does not see the row of the first.
        fault = "freeze:before-write:%s#1"
        self.assertEqual(self.prove(sound, *BODY, "--scratch-url", url, "--only", fault % "sound.yaml:19", code=0)["trials"], 1)
        self.write("race.yaml", own_sql(RACE) % kind)
        report = self.prove("race.yaml", *BODY, "--scratch-url", url, "--only", fault % "race.yaml:9", code=1)
        self.assertEqual(self.findings(report), {("doubled", 9)})
        for fault in ["database-away:before-write:sound.yaml:19#1", "deadlock:before-commit:sound.yaml:13#1"]:
            self.assertEqual(self.prove(sound, *BODY, "--scratch-url", url, "--only", fault, code=0)["trials"], 1)
        # A group's timeout passes, although the server's clock is not virtual.
        group = (HERE / "sound/stored_group.yaml").read_text().replace("drom.sqlite", "drom." + kind).replace("file:", "host:")
        self.write("group.yaml", group)
        report = self.prove("group.yaml", *BODY, "--scratch-url", url, "--only", "kill:after-send:group.yaml:20#1", code=0)
        self.assertEqual(report["proofs"][0]["repeatedSends"], 1)
        # Other tests prove routes on the same server, so a database can be in use now. None may stay.
        names = re.findall(r"drom_prove_\d+", databases())
        until_equal(lambda: [name for name in names if name in databases()], [], pause=0.5)

    def test_postgres(self):
        server = self.server("DROM_TEST_POSTGRES")
        url = "postgresql://?" + urllib.parse.urlencode(dict(word.split("=", 1) for word in server.split()))
        self.check("postgres", url,
                   lambda: subprocess.check_output(["psql", "-XAt", "-d", server, "-c", "SELECT datname FROM pg_database"], text=True))

    def test_mariadb(self):
        url = self.server("DROM_TEST_MARIADB")
        client = ["mariadb", "--no-defaults", "--skip-ssl", "-uroot", "-S", os.environ["DROM_TEST_MARIADB_SOCKET"]]
        self.check("mariadb", url, lambda: subprocess.check_output([*client, "-e", "SHOW DATABASES"], text=True))

    def test_sqlserver(self) -> None:
        if not sqlserver.available():
            self.skipTest("no server")
        self.check("sqlserver", sqlserver.URL, lambda: str(sqlserver.master().values("SELECT name FROM sys.databases")),
                   lambda text: sqlserver.tsql(text).replace("SERIAL, item TEXT, at TIMESTAMP", "int IDENTITY, item TEXT, at datetime2"))


if __name__ == "__main__":
    PROGRAM = str(pathlib.Path(sys.argv.pop(1)).resolve())
    unittest.main()

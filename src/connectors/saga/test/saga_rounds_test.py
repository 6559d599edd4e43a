"""Sagas with loops in real processes on each database, and beside the previous release. Argument: the program `drom`."""
import json
import pathlib
import re
import subprocess
import sys
import unittest

from releases import released_program
from saga_rig import Database, Target, until
from service import Service, data_folder

DROM = sys.argv.pop(1)
ROUTES = """
- beans:
    - BEAN
    - {name: sagas, type: drom.sqlSagaService, properties: {lease: 1s}}
- from:
    uri: platform-http:/start
    steps:
      - saga:
          name: plan
          correlation: {header: n}
          steps:
            - sagaStep: {name: open, action: "URL/open/${header.n}", compensation: URL/close}
            - STEP
- from:
    uri: platform-http:/tick
    steps:
      - to: "saga:signal?name=plan&event=tick&correlation=${header.n}&messageId=${body}"
      - setBody: {header: SagaSignal}
- from: {uri: "platform-http:/undo", steps: [to: "saga:compensate?name=plan&correlation=${header.n}", setBody: {header: SagaStatus}]}
"""
STOPS = """- from: {uri: "direct:outer", steps: [filter: {header: a, steps: [to: "direct:outer"]}, to: "direct:inner"]}
- from: {uri: "direct:parts", steps: [split: {tokenize: ",", steps: [to: "direct:inner"]}]}
- from: {uri: "direct:inner", steps: [stop: {}]}
"""
WAIT = "sagaWait: {name: tick}"
CHARGE = "sagaStep: {name: charge, action: 'URL/charge/${header.n}', compensation: URL/refund}"
LOOP = f"loop: {{constant: 500, steps: [{CHARGE}, {WAIT}]}}\n          event: [{{name: cancel}}]"


class Sqlite(unittest.TestCase):
    store = "sqlite"

    def setUp(self):
        self.db = self.enterContext(Database(self.store, self.enterContext(data_folder())))
        self.keys = []
        self.target = self.enterContext(Target(self.answer))

    def answer(self, _path, headers):
        self.keys.append(headers["idempotency-key"].partition("/")[2])
        return 204, ""

    def node(self, step, program=DROM, properties="", change=("", "")):
        data = self.enterContext(data_folder())
        routes = ROUTES.replace("STEP", step).replace("URL", self.target.url).replace("BEAN", self.db.bean)
        pathlib.Path(data, "r.yaml").write_text(routes.replace(*change))
        pathlib.Path(data, "application.properties").write_text("drom.http.host=127.0.0.1\ndrom.http.port={{port}}\n" + properties)
        node = Service([program, "run", data + "/r.yaml"], data)
        self.addCleanup(node.kill)
        return node

    def post(self, node, path, body="x", status=200, saga=1):
        found, _, text = node.request("POST", f"{path}?n={saga}", body, {"Content-Type": "text/plain"})
        self.assertEqual(found, status, node.log())
        return text.decode()

    def drom(self, *arguments):
        return subprocess.check_output([DROM, *arguments, "--url", self.db.url], text=True)

    def test_a_saga_does_not_grow_with_its_rounds(self):
        node = self.node(LOOP)
        self.post(node, "/start")
        rows = self.db.count("drom_saga_step")
        for tick in range(120):
            self.assertEqual(self.post(node, "/tick", str(tick)), "accepted")
        node.kill()
        node = self.node(LOOP)
        self.assertEqual([self.post(node, "/tick", tick) for tick in ("20", "119")], ["duplicate"] * 2)
        self.assertEqual(self.keys, ["open/do"] + [f"charge/{number}/do" for number in range(121)])
        self.assertEqual((self.db.count("drom_saga_step"), self.db.count("drom_saga_event")), (rows, 100))
        shown = json.loads(self.drom("saga", "show", "plan/1", "--json"))
        self.assertEqual((shown["path"], shown["signals"]), (["open", "loop1: round 121 of 500", "charge", "tick"], []))
        self.drom("saga", "signal", "plan/1", "cancel")
        until(lambda: self.db.count("drom_saga WHERE status = 'completed'"), "the end")
        self.assertEqual(json.loads(self.drom("saga", "show", "plan/1", "--json"))["path"][1:],
                         ["loop1: 121 rounds", "charge", "saga.event: cancel"])
        self.assertNotIn("no wait has taken", node.log())
        self.assertEqual(self.post(node, "/undo"), "completed")
        self.assertIn("E0821", node.log())

    def test_a_signal_goes_to_its_round(self):
        node = self.node(LOOP, change=("messageId=", "round="))
        self.post(node, "/start")
        self.post(node, "/tick", "1", status=503)
        self.assertEqual([self.post(node, "/tick", number) for number in "001"], ["accepted", "duplicate", "accepted"])
        self.assertEqual(self.keys[-1], "charge/2/do")

    def test_a_burst_keeps_its_order_also_beside_the_last_release(self):
        cart = ("loop: {constant: 500, steps: [sagaWait: {name: next, event: [{name: tick, steps: [sagaStep: "
                "{name: put, transacted: true, action: 'sql:INSERT INTO line VALUES (:#${variable.tick})'}]}, "
                "{name: done, steps: [sagaComplete: {}]}]}]}")
        send = "to: 'saga:signal?name=plan&correlation=${header.n}&event=%s&messageId=${body}'"
        more = (f"- from: {{uri: 'platform-http:/burst', steps: [transacted: {{}}, split: {{tokenize: ',', steps: [{send % 'tick'}]}}]}}\n"
                f"- from: {{uri: 'platform-http:/done', steps: [{send % 'done'}]}}\n")
        change = "- from: {uri:", more + "- from: {uri:"
        self.db.rows("CREATE TABLE line (item varchar(9))")
        new = self.node(cart, change=change)
        old = self.node(cart, released_program(self.enterContext(data_folder())), change=change)
        items = [f"i{number}" for number in range(60, 0, -1)]
        # All signals are stored before their saga starts, and so wait together.
        for number, (bursts, ends, runs) in enumerate([(new, new, old), (new, old, new), (old, new, new)], 1):
            self.post(bursts, "/burst", ",".join(items), saga=number)
            self.post(ends, "/done", saga=number)
            # It has no body if this request has run the saga to its end, but the other process can take the saga first.
            self.assertIn(runs.request("POST", f"/start?n={number}", "x")[0], (200, 204))
            until(lambda number=number: self.db.count("drom_saga WHERE status = 'completed'") == number, "the end")
            self.assertEqual(self.db.count("line"), number * len(items))

    def test_a_compensation_waits_for_its_reply_through_a_kill(self):
        step = ("sagaStep: {name: hold, action: URL/hold, compensation: URL/free, compensationReply: tick, compensationRefusal: nay, "
                "suppressWarnings: shadowed-value}"
                "\n            - sagaWait: {name: never}")
        node = self.node(step)
        self.post(node, "/start")
        self.assertEqual((self.post(node, "/tick"), self.post(node, "/undo")), ("late", "compensating"))
        node.kill()
        self.assertIn("Waits for the reply to the compensation of step 'hold' in saga plan", self.drom("trace", "1"))
        node = self.node(step)
        self.drom("saga", "signal", "plan/1", "nay")
        until(lambda: self.db.count("drom_saga WHERE status = 'compensation_failed'"), "the refusal")
        self.drom("saga", "retry", "plan/1")
        until(lambda: self.db.count("drom_saga WHERE status = 'compensating' AND signals = 1"), "the next wait")
        self.assertEqual([self.post(node, "/tick") for _ in range(2)], ["accepted", "duplicate"])
        self.assertEqual(self.keys, ["open/do", "hold/do", "hold/undo", "open/undo", "hold/undo"])
        self.assertEqual((self.db.count("drom_saga WHERE status = 'compensated'"), self.db.count("drom_saga_event")), (1, 0))

    def test_the_trace_has_each_round_and_no_event_that_has_not_come(self):
        node = self.node(LOOP, properties="drom.history.enabled=true\n")
        self.post(node, "/start")
        for tick in range(24):
            self.post(node, "/tick", str(tick))
        until(lambda: "sagaStep, round 25" in self.drom("trace", "1"), "the history")
        shown = self.drom("trace", "1")
        self.assertEqual(re.findall(r"sagaStep, round (\d+) \(charge", shown), [str(number) for number in range(1, 26)])
        self.assertNotIn("cancel:", shown)


class Postgres(Sqlite):
    store = "postgres"


class Mysql(Sqlite):
    store = "mysql"


class SqlServer(Sqlite):
    store = "sqlserver"


class Warnings(unittest.TestCase):
    def test_doubtful_loops_and_stops(self):
        file = pathlib.Path(self.enterContext(data_folder()), "r.yaml")
        call = "sagaStep: {name: a, action: 'http://a.invalid/a'}"
        for step, part in [(f"loop: {{constant: 3, steps: [{CHARGE}, {WAIT}]}}", ""),
                           (f"loop: {{constant: 3, steps: [{CHARGE}]}}\n            - {WAIT}", "only the round that is under way"),
                           (f"loop: {{constant: 3, steps: [{call}, {WAIT}]}}", "reply of the round before"),
                           (f"loop: {{constant: true, doWhile: true, copy: true, steps: [{call}, {WAIT}]}}", ""),
                           (f"sagaStep: {{name: a, steps: [filter: {{header: a, steps: [stop: {{}}]}}]}}\n            - {WAIT}",
                            "sagaComplete"),
                           (f"sagaStep: {{name: a, action: 'direct:outer'}}\n            - {WAIT}", "the `stop` in direct:outer"),
                           (f"sagaStep: {{name: a, action: 'direct:parts'}}\n            - {WAIT}", ""),
                           ("sagaWait: {name: tick, deadline: {constant: P1M}}", "needs `timeZone`"),
                           ("sagaWait: {name: tick, deadline: {constant: P1M}, timeZone: Europe/Berlin}", "")]:
            with self.subTest(step):
                routes = (ROUTES + STOPS).replace("STEP", step).replace("URL", "http://a.invalid")
                file.write_text(routes.replace("BEAN", Database("sqlite", ".").bean))
                ran = subprocess.run([DROM, "validate", file], capture_output=True, text=True, check=False)
                self.assertIn(part, ran.stderr)
                self.assertEqual((ran.returncode, ran.stderr.count("[E08")), (78, 1) if part else (0, 0), ran.stderr)


if __name__ == "__main__":
    unittest.main()

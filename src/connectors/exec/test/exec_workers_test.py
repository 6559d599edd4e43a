"""Workers of `exec:`: those of the guide, and one that misbehaves as its message asks. Argument: the program `drom`."""

import json
import os
import re
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from amqp_peer.case import PeerCase, body, main, route, trying
from doctor import doctor, sending
from seams import BEANS, saga, split, transacted

GUIDE = (Path(__file__).parents[1] / "README.md").read_text()
NODE = shutil.which("node")
ALLOWED = "-Ddrom.exec.allow=" + ",".join(filter(None, [sys.executable, NODE]))
OBEDIENT = """
import json, os, sys, time
for line in sys.stdin:
    m = json.loads(line)
    code, m["body"] = m["headers"].get("code", "pass"), m.get("body")
    exec(code)
    print(json.dumps(m), flush=True)
    if m["headers"].get("last"):
        sys.exit()
open("ended", "w").close()
"""


class Workers(PeerCase):
    def worker(self, text=OBEDIENT, name="w.py", program=sys.executable, options="workers=1"):
        (self.folder / name).write_text(text)
        return f"exec:{program}?args={name}&workingDir={self.folder}&{options}"

    def start(self, *items):
        return super().start(*items, arguments=[ALLOWED])

    def run_code(self, code, content="x", **headers):
        return self.post("/a", content, code=code, **headers)[1]

    def pid(self):
        return int(self.run_code("m['body'] = str(os.getpid())"))

    def check_guide(self, name, program, traceback):
        text = re.search(rf"(?:#|//) {name}\n(.*?)```", GUIDE, re.DOTALL)[1]
        self.assertLessEqual(len(text.splitlines()), 10)
        self.start(trying("a", {"unmarshal": {"json": {}}}, {"to": self.worker(text, name, program)}))
        order = {"count": 2, "cents": 150, "note": "ü\n\u2028🐪" * 20_000}
        for _ in range(2):
            self.assertEqual(json.loads(self.post("/a", json.dumps(order))[1]), {**order, "total": 300})
            self.assertRegex(self.post("/a", '{"count": 0, "cents": 1}')[1], "^data: .*the count is too low")
            self.assertRegex(self.post("/a", "null")[1], f"(?s)^transient: .*exit value 1.*{traceback}")
        self.assertIn(traceback, self.drom.log())

    def test_the_python_worker_of_the_guide(self):
        self.check_guide("price.py", sys.executable, "Traceback")

    def test_the_node_worker_of_the_guide(self):
        if not NODE:
            (self.fail if os.environ.get("DROM_CI") else self.skipTest)("needs node")
        self.check_guide("price.js", NODE, "TypeError")

    def test_what_a_worker_gets_and_can_change(self):
        self.start(trying("a", {"to": self.worker()}),
                   trying("h", {"to": self.worker()}, body("${header.a}|${header.b}|${header.CamelFileName}|${body}")))
        names = json.loads(self.run_code("m['body'] = list(m['headers'])", Authorization="Bearer t", Cookie="c", a="1"))
        self.assertEqual({"a", "Authorization", "Cookie"} & set(names), {"a"})
        change = "m['headers'] = {'a': None, 'b': 2, 'CamelFileName': 'f'}; del m['body']"
        self.assertEqual(self.post("/h", "x", code=change, a="1")[1], "|2||x")
        binary = bytes(range(256))
        self.assertEqual(self.drom.request("POST", "/a", binary, {"code": "del m['body']", "Content-Type": "image/png"})[2], binary)
        for error, expected in [("'plain'", "^data: .*plain"), ("{'kind': 'transient', 'message': 'busy'}", "^transient: .*busy"),
                                ("{'kind': 'bug'}", "^data: .*'bug' is unknown")]:
            before = self.pid()
            self.assertRegex(self.run_code("m['error'] = " + error), expected)
            self.assertEqual(self.pid(), before)
        self.assertEqual(self.run_code("sys.stderr.write('e' * 300_000)"), "x")

    def test_a_request_is_one_line_for_every_reader(self):
        self.start(trying("a", {"unmarshal": {"json": {}}}, {"to": self.worker()}))
        text = "a\n\r\v\f\x1c\x1d\x1e\x85\u2028\u2028b\\\u2029"
        answer = self.run_code("m['body'] = [len(line.splitlines()), m['body']]", json.dumps(text))
        self.assertEqual(json.loads(answer), [1, text])

    def test_an_empty_error_is_none(self):
        self.start(trying("a", {"to": self.worker()}))
        for error in ("''", "False", "None", "0", "[]"):
            self.assertEqual(self.run_code("m['error'] = " + error), "x", error)
        for error in ("True", "{}"):
            self.assertRegex(self.run_code("m['error'] = " + error), "^data: .*has reported an error")

    def test_of_two_bodies_the_changed_one_counts(self):
        self.start(trying("a", {"to": self.worker()}), trying("tree", {"unmarshal": {"json": {}}}, {"to": self.worker()}))
        pdf = "%PDF-1.4\nall ASCII"
        for sent, change, expected in [
            ("x", "bodyBase64='bmV3'", "new"), ("x", "bodyBase64='bmV3', body=None", "new"), ("x", "bodyBase64='', body='y'", "y"),
            ("x", "bodyBase64='bmV3', body='y'", "^data: .*a new body and a new bodyBase64"), ("x", "bodyBase64='?'", "^data: .*no base64"),
            (pdf, "body=str(len(m['bodyBase64']))", "24"), (pdf, "bodyBase64='bmV3'", "new"),
        ]:
            self.assertRegex(self.run_code(f"m.update({change})", sent), expected if expected[0] == "^" else f"^{expected}$")
        self.assertEqual(self.post("/tree", '{"a": [1.10, 2]}', code="m['bodyBase64'] = 'bmV3'")[1], "new")

    def test_stray_output_costs_no_message(self):
        self.start(trying("a", {"to": self.worker()}))
        before = self.pid()
        twice = "print(json.dumps(m), flush=True)"
        late = twice + "; time.sleep(0.1); print('tidied up')"  # when the next request waits
        for code in ("print('working')", "print({'a': 1})", "print(json.dumps({'level': 30}))", twice, late, "pass",
                     "print(json.dumps({'id': 4711}))", "print('{\\n  a: 1\\n}', flush=True)"):
            self.assertEqual([self.run_code(code, str(n)) for n in range(3)], ["0", "1", "2"], code)
        logs = "print(json.dumps({'level': 'info', 'id': m['id']}), flush=True); time.sleep(0.1); m['error'] = 'no'"
        self.assertRegex(self.run_code(logs), "^data: .*no")
        self.assertNotIn("second-answer", self.drom.log())
        self.assertEqual(self.run_code("print(json.dumps(m | {'body': 'y'}, indent=1), flush=True); time.sleep(0.1)"), "y")
        self.assertEqual(self.pid(), before)
        self.assertIn("belongs on standard error: working", self.drom.log())
        self.assertRegex(self.run_code("print('last words', flush=True); sys.exit(3)"), "(?s)^transient: .*last words")

    def test_a_printed_request_that_was_taken_for_the_answer_is_reported(self):
        self.start(trying("a", {"to": self.worker()}))
        go_on = self.folder / "go-on"
        waits = f"[time.sleep(0.01) for _ in iter(lambda: os.path.exists('{go_on}'), True)]"
        self.assertEqual(self.run_code(f"print(line, end='', flush=True); {waits}; m['body'] = 'y'"), "x")
        go_on.touch()
        self.assertEqual(self.run_code("m['body'] = 'z'"), "z")
        self.drom.until(lambda: "shadowed-value/second-answer" in self.drom.log(), "the warning")

    def test_a_worker_that_cannot_start_is_an_outage(self):
        uri = self.worker("import late_library\n" + OBEDIENT.replace("exec(code)", "assert m['body'] != 'bad'"))
        report = doctor(sys.argv[1], [sending(self.worker(name="sound.py"), uri)], ALLOWED).expect("E0703.*did not start")
        self.assertIn("No module named 'late_library'", report.text)
        inbox = self.folder / "in"
        inbox.mkdir()
        (inbox / "good").write_text("good")
        self.start(route(f"file:{inbox}?moveFailed=failed&delay=20&initialDelay=0&retryDelay=20ms&maximumRetryDelay=50ms", {"to": uri}))
        self.drom.until(lambda: self.metric("drom_route_failed_total") >= 4 or (inbox / "failed").exists(), "several attempts")
        self.assertFalse((inbox / "failed").exists())
        (self.folder / "late_library.py").touch()
        self.drom.until((inbox / ".camel/good").exists, "the good file")
        (self.folder / "bad").write_text("bad")
        (self.folder / "bad").rename(inbox / "bad")
        self.drom.until((inbox / "failed/bad").exists, "the file at which the worker dies")
        report = doctor(sys.argv[1], [sending(uri, self.worker("input(); open('got', 'w')", "eof.py"))], ALLOWED).expect()
        self.assertIn("the worker starts", report.ok)
        self.assertFalse((self.folder / "got").exists())

    def test_a_bad_worker_is_replaced(self):
        self.start(trying("a", {"to": self.worker(options="workers=1&timeout=3s&maxOutputSize=1MB")}))
        for code, expected in [("time.sleep(1000)", "^timeout: "), ("os.kill(os.getpid(), 9)", "^transient: .*signal 9"),
                               ("m['body'] = float('nan')", "^transient: .*no answer"), ("del m['id']", "^transient: .*lacks the id"),
                               ("sys.stdout.write(json.dumps(m) + '\\n'); m['error'] = 'no'", "^transient: .*two answers"),
                               ("m['id'] += 1", "^transient: .*lacks the id"), ("m['body'] = 'x' * 2_000_000", "^transient: .*wrote more"),
                               ("print('{', end='', flush=True); sys.exit()", "^transient: .*exit value 0")]:
            before = self.pid()
            self.assertRegex(self.run_code(code), expected)
            self.assertFalse(Path(f"/proc/{before}").exists(), code)
        self.assertEqual([self.run_code("pass", str(n), last="yes") for n in range(3)], ["0", "1", "2"])

    def test_a_death_costs_no_other_message(self):
        self.start(trying("a", {"to": self.worker(options="workers=3")}))
        with ThreadPoolExecutor(8) as pool:
            answers = list(pool.map(lambda n: self.run_code("pass" if n % 20 else "1 / 0", str(n)), range(100)))
        self.assertEqual([one if one.isdigit() else "ZeroDivisionError" in one for one in answers],
                         [str(n) if n % 20 else True for n in range(100)])

    def test_workers_end_with_the_engine(self):
        for end in ("terminate", "kill"):
            self.start(trying("a", {"to": self.worker()}))
            self.pid()
            getattr(self.drom, end)()
            self.drom.until((self.folder / "ended").exists, "the end of the worker")
            (self.folder / "ended").unlink()

    def test_inside_other_steps(self):
        uri = self.worker()
        call = {"to": uri}
        dead = {"errorHandler": {"deadLetterChannel": {"deadLetterUri": "direct:dead"}}, **route("platform-http:/dead", call)}
        table = {"transacted": transacted(call), "split": split(call, aggregationStrategy="UseLatest"), "saga": saga("s", {"action": uri})}
        self.start(BEANS, {"route": dead}, route("direct:dead", {"log": "dead ${body}: ${header.deadLetterReason}"}),
                   *(trying(name, step, body("<${body}>")) for name, step in table.items()))
        for name in table:
            self.assertEqual(self.post("/" + name, "a", code="m['body'] += '!'")[1], "<a!>", name)
        self.post("/dead", "a", code="1 / 0")
        self.assertRegex(self.drom.log(), "dead a: .*ZeroDivisionError")


if __name__ == "__main__":
    main()

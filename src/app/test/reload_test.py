"""`drom run --dev` reloads for what its routes are made of, and for nothing else. Argument: the program `drom`."""
import os
import signal
import sys
import tempfile
import threading
import unittest
from pathlib import Path

from http_mock import HttpMock
from rig import TIMEOUT_S, Process, until

TICK = '- from: { uri: "timer:%s?period=100&delay=0", steps: [%s, log: "says ${body}"] }\n'
WORKER = "import json, sys\nfor line in sys.stdin: print(json.dumps({'id': json.loads(line)['id'], 'body': 'OLD'}), flush=True)\n"
# The steps that set the body, and the file that they are made of.
INPUTS = (
    ('setBody: { constant: "{{word}}" }', "application.properties", "word = OLD\ndrom.exec.allow = " + sys.executable),
    ('setBody: { simple: "resource:file:texts/word.txt" }', "texts/word.txt", "OLD"),
    ('to: "mustache:word.mustache"', "word.mustache", "OLD"),
    ('to: "sql:classpath:word.sql"', "word.sql", "SELECT 'OLD' AS word"),
    (f'to: "exec:{sys.executable}?args=-u worker.py&workers=1"', "worker.py", WORKER),
    ("to: kamelet:word", "word.kamelet.yaml",
     "kind: Kamelet\nmetadata: { name: word }\nspec: { template: { from: { uri: kamelet:source, steps: [setBody: { constant: OLD }] } } }"),
)
BEANS = "- beans: [{ name: db, type: drom.sqlite, properties: { file: shop.db, init: CREATE TABLE IF NOT EXISTS t (a) } }]\n"


class Reload(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def save(self, name, text):
        (path := self.folder / name).parent.mkdir(exist_ok=True)
        (self.folder / "swap").write_text(text)
        (self.folder / "swap").replace(path)

    def start(self, name="."):
        """Its log is in the project's folder too."""
        self.drom = self.enterContext(Process([PROGRAM, "run", name, "--dev"], self.folder / "drom.log", cwd=self.folder))
        self.drom.until_match("running: ")

    def reloads(self):
        return self.drom.log().count("routes reloaded")

    def test_what_the_routes_write_into_the_folder_reloads_nothing(self):
        writes = ('setBody: { constant: "a: 1" }, to: "sql:INSERT INTO t VALUES (1)", to: "outbox:x", '
                  'to: "file:out?fileName=${exchangeId}.yaml", to: "file:.?fileName=state.properties&fileExist=Append"')
        self.save("a.yaml", BEANS + TICK % ("a", writes))
        self.start()
        until(lambda: self.drom.log().count("says a: 1") >= 20)
        self.save("b.yaml", TICK % ("b", "setBody: { constant: added }"))
        until(lambda: self.drom.log().count("says added") >= 10)
        self.assertEqual(self.reloads(), 1)
        (self.folder / "b.yaml").unlink()
        until(lambda: self.reloads() == 2)

    def test_each_file_that_a_load_reads_is_watched_also_beside_a_named_route_file(self):
        for _, name, text in INPUTS:
            self.save(name, text)
        self.save("a.yaml", BEANS + "".join(TICK % (n, step) for n, (step, _, _) in enumerate(INPUTS)))
        self.start("a.yaml")
        for n, (_, name, text) in enumerate(INPUTS):
            self.save(name, text.replace("OLD", f"new{n}"))
            until(lambda n=n: self.reloads() > n, f"a reload for {name}")
            self.drom.until_match(f"says .*new{n}")
            self.assertEqual(self.reloads(), n + 1, name)

    def test_a_missing_file_is_reported_once_and_taken_when_it_comes(self):
        self.save("a.yaml", TICK % ("a", "setBody: { constant: old }"))
        self.start()
        self.save("a.yaml", TICK % ("a", 'setBody: { simple: "resource:file:later.txt" }'))
        seen = self.drom.until_match("the old routes stay").string.count("says old")
        until(lambda: self.drom.log().count("says old") >= seen + 10)
        self.assertEqual(self.drom.log().count("the old routes stay"), 1)
        self.save("later.txt", "found")
        self.drom.until_match("says found")

    def test_routes_that_cannot_start_wait_for_the_next_save(self):
        self.save("a.yaml", TICK % ("a", "setBody: { constant: old }"))
        self.start()
        self.save("a.yaml", BEANS.replace("CREATE", "CRATE") + TICK % ("a", 'to: "sql:SELECT 1"'))
        self.drom.until_match("no route runs until")
        self.save("a.yaml", TICK % ("a", "setBody: { constant: mended }"))
        self.drom.until_match("says mended")
        self.assertEqual(self.drom.stop(), 0)

    def reload_during_a_call(self):
        called, self.answered = threading.Event(), threading.Event()
        server = self.enterContext(HttpMock(lambda _: called.set() or self.answered.wait(TIMEOUT_S) and 200))
        self.addCleanup(self.answered.set)
        self.save("a.yaml", f'- from: {{ uri: "timer:t?delay=0&repeatCount=1", steps: [to: "{server.url}", log: finished] }}')
        self.start()
        until(called.is_set)
        self.save("a.yaml", TICK % ("a", "setBody: { constant: new }"))
        self.drom.until_match("stopping")

    def test_a_stop_signal_during_a_reload_lets_the_old_routes_finish(self):
        for number in signal.SIGINT, signal.SIGTERM:
            self.setUp()
            self.reload_during_a_call()
            self.drom.process.send_signal(number)
            until(lambda: not self.catches(signal.SIGTERM))
            self.answered.set()
            self.assertEqual(self.drom.process.wait(TIMEOUT_S), 0)
            self.assertEqual(("finished" in self.drom.log(), self.reloads()), (True, 0))

    def test_a_second_signal_ends_the_process_at_once(self):
        self.reload_during_a_call()
        self.drom.process.terminate()
        until(lambda: not self.catches(signal.SIGTERM))
        self.drom.process.terminate()
        self.assertEqual(self.drom.process.wait(TIMEOUT_S), -signal.SIGTERM)

    def catches(self, number):
        status = Path(f"/proc/{self.drom.process.pid}/status").read_text()
        return int(status.split("SigCgt:")[1].split()[0], 16) >> (number - 1) & 1


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main(verbosity=2)

"""Results that routes of earlier releases rely on, where a send, a source and a restart meet."""
import collections
import os
import re
import socket
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from contextlib import closing
from pathlib import Path

from http_mock import HttpMock
from ports import free_port
from rig import TIMEOUT_S, Process, until, until_equal

ROOT = Path(__file__).resolve().parents[2]
BEANS = """- beans: [{name: db, type: drom.sqlite, properties: {file: shop.db,
            init: 'CREATE TABLE IF NOT EXISTS jobs (id INTEGER PRIMARY KEY, state TEXT)'}}]
"""


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = os.environ | dict.fromkeys(("DROM_STATE_DIR", "XDG_RUNTIME_DIR"), str(self.folder))
        self.starts = 0

    def write(self, routes):
        (self.folder / "routes.yaml").write_text(BEANS + routes)

    def start(self, *options):
        self.starts += 1
        process = Process([PROGRAM, "run", "routes.yaml", *options], self.folder / f"{self.starts}.log", cwd=self.folder,
                          env=self.environment)
        self.enterContext(process).until_match("running: ")
        return process

    def drom(self, *words):
        return subprocess.run([PROGRAM, *words], cwd=self.folder, env=self.environment, capture_output=True, text=True, check=False)

    def sql(self, text):
        with closing(sqlite3.connect(self.folder / "shop.db", timeout=TIMEOUT_S)) as database, database:
            return database.execute(text).fetchall()

    def add_events(self, *keys):
        self.sql("INSERT INTO outbox_events (key, payload) VALUES " + ", ".join(f"('{key}', '{{}}')" for key in keys))


class Delete(Case):
    def receiver(self):
        """Its first answer never comes, and then it knows nothing."""
        self.asked, ended = [], threading.Event()

        def answer(request):
            self.asked.append(request.path)
            if len(self.asked) == 1:
                ended.wait(TIMEOUT_S)
            return 404

        mock = self.enterContext(HttpMock(answer))
        self.addCleanup(ended.set)
        return mock.url

    def test_after_a_kill_only_the_event_that_can_have_been_sent_is_done(self):
        self.write(f"- from: {{uri: 'outbox:events', steps: [toD: '{self.receiver()}/${{header[outbox.key]}}?httpMethod=DELETE']}}")
        first = self.start()
        self.add_events("old")
        until(lambda: self.asked)
        first.kill()
        self.start()
        until_equal(lambda: self.sql("SELECT status FROM outbox_events"), [("sent",)])
        self.add_events("new")
        until_equal(lambda: self.sql("SELECT status FROM outbox_events ORDER BY id"), [("sent",), ("parked",)])
        self.assertIn("okStatusCodeRange=200-299,404", self.sql("SELECT max(last_error) FROM outbox_events")[0][0])

    def test_a_polled_row_is_done_after_a_kill_and_fails_after_a_clean_start(self):
        self.write(f"""- from:
    uri: sql:SELECT id FROM jobs WHERE state IS NULL
    parameters: {{delay: 20, initialDelay: 0, onConsume: "UPDATE jobs SET state = 'done' WHERE id = :#id",
                 onConsumeFailed: "UPDATE jobs SET state = 'failed' WHERE id = :#id"}}
    steps: [toD: '{self.receiver()}/${{body[id]}}?httpMethod=DELETE']""")
        first = self.start()
        self.sql("INSERT INTO jobs (id) VALUES (1)")
        until(lambda: self.asked)
        first.kill()
        second = self.start()
        until_equal(lambda: self.sql("SELECT state FROM jobs"), [("done",)])
        second.stop()
        self.sql("INSERT INTO jobs (id) VALUES (2)")
        self.start()
        until_equal(lambda: self.sql("SELECT state FROM jobs ORDER BY id"), [("done",), ("failed",)])


class WrittenLimit(Case):
    def most_at_once(self, steps, requests=8):
        """At the host `@`, whose answers are slow. `%` is another slow host."""
        counts, lock = collections.Counter(), threading.Lock()

        def answer(_request):
            with lock:
                counts["running"] += 1
                counts["most"] = max(counts["most"], counts["running"])
            time.sleep(0.6)
            with lock:
                counts.update(running=-1, ended=1)
            return 200

        host, other = self.enterContext(HttpMock(answer)), self.enterContext(HttpMock(lambda _: time.sleep(0.4) or 200))
        steps = steps.replace("@", host.url).replace("%", other.url)
        self.write(f"- from: {{uri: 'outbox:events?maxInFlight=2', steps: [{steps}]}}")
        self.start()
        self.add_events(*range(8))
        until_equal(lambda: counts["ended"], requests)
        return counts["most"]

    def test_holds_for_urls_of_one_host(self):
        self.assertLessEqual(self.most_at_once("toD: 'webhook:@/${header[outbox.key]}?allowPrivateAddresses=true'"), 2)

    def test_lets_a_quick_url_pass_the_backlog_of_a_slow_one(self):
        paths = []
        host = self.enterContext(HttpMock(lambda request: paths.append(request.path) or time.sleep(request.path == "/slow") or 200))
        self.write("- from: {uri: 'outbox:events?maxInFlight=2', steps: "
                   f"[toD: 'webhook:{host.url}/${{header[outbox.type]}}?allowPrivateAddresses=true']}}")
        self.start()
        self.sql("INSERT INTO outbox_events (key, type) VALUES " + "".join(f"({key}, 'slow'), " for key in range(60)) + "('q', 'quick')")
        until(lambda: "/quick" in paths)
        self.assertLess(paths.index("/quick"), 40)

    def test_holds_for_the_branches_of_a_choice(self):
        sends = [f"steps: [to: 'webhook:@/{path}?allowPrivateAddresses=true']" for path in "ab"]
        self.assertLessEqual(self.most_at_once(
            f"choice: {{when: [{{simple: '${{header[outbox.id]}} > 4', {sends[0]}}}], otherwise: {{{sends[1]}}}}}"), 2)

    def test_holds_behind_slow_receivers_that_the_messages_choose(self):
        self.assertLessEqual(self.most_at_once("setHeader: {name: url, simple: '%/${header[outbox.key]}'}, "
                                               "toD: 'webhook:${header.url}?allowPrivateAddresses=true', to: '@/erp'"), 2)


class KillsWhileWaiting(Case):
    def test_a_file_that_waits_for_its_target_is_not_set_aside(self):
        port = free_port()
        self.write(f"""- errorHandler: {{defaultErrorHandler: {{redeliveryPolicy:
    {{maximumRedeliveries: -1, redeliveryDelay: 1h, maximumRedeliveryDelay: 1h, retryAttemptedLogLevel: INFO}}}}}}
- from: {{uri: 'file:in?moveFailed=failed&delay=20&initialDelay=0', steps: [to: 'http://127.0.0.1:{port}/?maxRetries=0']}}""")
        (self.folder / "in").mkdir()
        (self.folder / "in/order.txt").write_text("tea")
        for _ in range(9):
            process = self.start()
            self.assertNotIn("set aside", process.until_match(r"redelivery 1 .*|set aside")[0])
            time.sleep(0.1)  # the note follows that line
            process.kill()
        bodies = []
        with HttpMock(lambda request: bodies.append(request.body) or 200, port):
            self.start()
            until_equal(lambda: bodies, [b"tea"])


class Requests(Case):
    def warnings(self, send, after):
        self.write(f"- from: {{uri: 'platform-http:/in', steps: [transacted: {{steps: [to: {send}]}}, {after}]}}")
        checked = self.drom("validate", "routes.yaml")
        self.assertEqual(checked.returncode, 0, checked.stderr)
        return checked.stdout + checked.stderr

    def test_an_assumed_request_is_warned_of_and_a_log_line_makes_none(self):
        warning, insert = "leaves before the commit", "to: 'sql:INSERT INTO jobs (state) VALUES (:#${body})'"
        self.assertIn(warning, self.warnings("'nats:orders'", insert))
        for send, after in (("'nats:orders'", "log: '${body}'"), ("'nats:orders'", "to: 'log:orders'"),
                            ("'nats:orders'", "wireTap: 'log:orders'"),
                            ("'nats:price?requestTimeout=1s'", insert), ("{uri: 'nats:orders', pattern: InOnly}", insert)):
            self.assertNotIn(warning, self.warnings(send, after), (send, after))


class DryRun(Case):
    def test_star_reaches_no_sql_server(self):
        server = self.enterContext(socket.create_server(("127.0.0.1", free_port())))
        server.setblocking(False)
        port = server.getsockname()[1]
        for bean in (f"drom.jdbc, properties: {{url: 'jdbc:sqlserver://127.0.0.1:{port}'}}",
                     f"com.microsoft.sqlserver.jdbc.SQLServerDataSource, properties: {{serverName: 127.0.0.1, portNumber: {port}}}"):
            self.write(f"- beans: [{{name: orders, type: {bean}}}]\n"
                       "- from: {uri: 'timer:t?delay=0', steps: [to: 'sql:DELETE FROM t?dataSource=#orders', log: 'has ${routeId} run']}")
            process = self.start("--stub", "*")
            process.until_match(r"has \w+ run")
            self.assertIn("*,*missing", process.log())
            self.assertRaises(BlockingIOError, server.accept)


class Commands(Case):
    def test_dlq_takes_a_route_file_and_else_names_its_process(self):
        self.write("- from: {uri: 'outbox:events?failurePolicy=skip', "
                   "steps: [throwException: {exceptionType: data, message: no postcode}]}")
        first = self.start()
        self.add_events("a")
        until_equal(lambda: self.sql("SELECT status FROM outbox_events"), [("dead",)])
        first.stop()
        (self.folder / "other.yaml").write_text("- from: {uri: 'direct:a', steps: [log: a]}")
        with Process([PROGRAM, "run", "other.yaml", "--management-port", free_port()], self.folder / "other.log", cwd=self.folder,
                     env=self.environment) as other:
            other.until_match("running: ")
            for source in "routes.yaml", "shop.db", ".":
                (self.folder / "other.yaml").unlink(missing_ok=True)
                self.assertIn("no postcode", self.drom("dlq", "list", source).stdout, source)
            for command in ("dlq", "list"), ("breaker", "open", "none"):
                self.assertIn(f"asking other (pid {other.process.pid}", self.drom(*command).stderr)

    def test_bash_completes_the_verbs_of_each_group_and_no_example(self):
        def completed(*words):
            script = '. "$0"; COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)); _drom "$1"; echo "${COMPREPLY[*]}"'
            return subprocess.check_output(["bash", "-c", script, ROOT / "packaging/completion.bash", PROGRAM, *words], text=True).split()

        listed = re.findall(r"^  ([a-z][a-z-]+)   ", self.drom("--help").stdout, re.MULTILINE)
        self.assertLessEqual({"init", "test", "run", "status", "dlq"}, set(listed))
        self.assertEqual(completed(""), listed)
        self.assertEqual(completed("outbox", "st"), ["status"])
        self.assertEqual(completed("run", "a.yaml", "--dev"), ["--dev"])
        self.assertEqual(completed("validate", ""), [])
        self.assertEqual(completed("init", "outb"), ["outbox"])
        self.assertEqual(completed("init", "outbox", ""), [])

    def test_the_man_page_has_a_section_for_each_verb(self):
        page = subprocess.check_output([ROOT / "packaging/man_page.sh", PROGRAM], text=True, timeout=TIMEOUT_S)
        sections = re.findall(r'^\.SS "drom (.+)"$', page, re.MULTILINE)
        listed = re.findall(r"^  ([a-z][a-z-]+)   ", self.drom("--help").stdout, re.MULTILINE)
        self.assertEqual([name for name in sections if " " not in name], listed)
        self.assertLessEqual({"init", "outbox retry", "dlq list"}, set(sections))
        self.assertNotIn("init relay", sections)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main(verbosity=2)

"""`drom status` and the metrics name work that is due and does not move, and only while that lasts. Argument: the program `drom`."""
import json
import os
import pathlib
import re
import signal
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.request

from durable_nodes import Cluster, Node, available
from http_mock import HttpMock
from ports import free_port
from rig import until, until_equal
from sources import ROUTES, SERVER, TABLE, uris
from topology import Engine

TOKEN = {"DROM_MANAGEMENT_TOKEN": "0123456789abcdef0123"}
STORES = """
- beans:
    - { name: db, type: drom.sqlite, properties: { file: "%(folder)s/state.db" } }
    - { name: parcels, type: drom.sqlAggregationRepository }
    - { name: sagas, type: drom.sqlSagaService }
- route:
    id: take
    from:
      uri: platform-http:/in
      steps: [ %(step)s ]
- route: { id: call, from: { uri: "direct:call", steps: [ setBody: { constant: bad }, to: "%(url)s?resilience=none" ] } }
"""
SAGA = ("saga: { name: trip, correlation: { constant: a }, timeout: 1s, steps: [ "
        "sagaStep: { name: book, action: 'log:booked', compensation: 'direct:call' }, sagaWait: { name: never } ] }")
GROUP = ("aggregate: { correlationExpression: { constant: a }, aggregationStrategy: GroupedBody, aggregationRepository: parcels, "
         "completionSize: 1, steps: [ to: 'direct:call' ] }")
SAGAS = "\n- beans: [ { name: sagas, type: drom.sqlSagaService, properties: { lease: 4s } } ]\n"
WAITING = SAGAS + """
- from: { uri: "platform-http:/in", steps: [ to: "outbox:x", to: "seda:q?durable=true", wireTap: "direct:trip" ] }
- from: { uri: "outbox:x?lease=4s", steps: [ to: "direct:nap" ] }
- from: { uri: "seda:q?durable=true", steps: [ to: "direct:nap" ] }
- from:
    uri: direct:trip
    steps: [ saga: { name: trip, correlation: { constant: a }, steps: [ sagaStep: { name: a, action: "direct:nap" } ] } ]
- from: { uri: "direct:nap", steps: [ log: naps, delay: { constant: 600000 } ] }
- from: { uri: "timer:t?delay=0", steps: [ to: "direct:slow" ] }
- route: { id: slow, from: { uri: "direct:slow", steps: [ to: "sql:SELECT pg_sleep(55)" ] } }
"""


class Stalls(unittest.TestCase):
    def setUp(self):
        self.folder, self.port = self.enterContext(tempfile.TemporaryDirectory()), free_port()
        self.healed, self.hangs, self.got = threading.Event(), False, []
        self.receiver = self.enterContext(HttpMock(self.answer))
        self.addCleanup(self.healed.set)

    def answer(self, request):
        if b"bad" in request.body and not self.healed.is_set():
            if not self.hangs:
                return 503
            self.healed.wait()
        self.got.append(request.body.decode())
        return 200

    def run_routes(self, routes):
        self.engine = Engine(self.folder, "stalls", routes, f"-Ddrom.http.port={self.port}", "-Ddrom.stallAfter=1s", env=TOKEN)
        self.addCleanup(self.engine.kill)
        until(self.engine.start().ready, "the start")

    def start(self, name, options=""):
        if not (found := uris(name, self.folder)):
            self.assertFalse(os.environ.get("DROM_CI"), f"no server for {name}")
            self.skipTest(f"no server for {name}")
        source, sink, text = found
        routes = ROUTES % {"folder": self.folder, "table": TABLE, "sink": sink, "source": source + options, "text": text}
        if name == "postgres":
            routes = f'- beans: [ {{ name: server, type: drom.postgres, properties: {{ url: "{SERVER}" }} }} ]' + routes
        self.run_routes(routes + f'        - to: {{ id: call, uri: "{self.receiver.url}/in?resilience=none" }}\n')

    def send(self, text):
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/in", text.encode(), {"Content-Type": "text/plain"})
        urllib.request.urlopen(request, timeout=60).close()

    def lines(self, subject, *options):
        command = [sys.argv[1], "status", "--json", "--url", f"http://127.0.0.1:{self.engine.port}", *options]
        done = subprocess.run(command, capture_output=True, text=True, env=os.environ | TOKEN, check=False)
        return [" ".join([one["what"], *one["why"]]) for one in json.loads(done.stdout)["attention"]
                if one["kind"] == "stalled" and one["subject"] == subject]

    def await_metric(self, value, subject):
        line = f'drom_stalled{{{"store" if ":" in subject else "route"}="{subject}"}} {value}'
        until(lambda: line in self.engine.page("/metrics")[1], line, 0.1)

    def stalls_until(self, cure, cause, subject="take"):
        self.await_metric(1, subject)
        until(lambda: cause in "".join(self.lines(subject)), f"a stall with '{cause}'", 0.3)
        self.assertEqual(self.lines(subject, "--max-age", "1h"), [])
        cure()
        self.await_metric(0, subject)

    def one_fails(self, name, options=""):
        self.start(name, options)
        self.send("bad-1,fit-1")
        until(lambda: "fit-1" in self.got, "the other message")
        self.stalls_until(self.healed.set, "503")
        until(lambda: "bad-1" in self.got, "the late message")


class Local(Stalls):
    def test_outbox(self):
        self.one_fails("outbox")

    def test_durable_queue(self):
        self.one_fails("seda")

    def test_query(self):
        self.one_fails("sql")

    def test_a_file_that_an_operator_removes(self):
        self.start("file")
        self.send("bad-1")
        self.stalls_until(pathlib.Path(self.folder, "in/bad-1").unlink, "503")

    def test_a_call_that_hangs_while_others_pass(self):
        self.hangs = True
        self.start("seda")
        self.send("bad-1,fit-1")
        until(lambda: "fit-1" in self.got, "the other message")
        self.await_metric(1, "take")
        self.assertTrue(self.engine.ready())
        self.stalls_until(self.healed.set, f"step call has had no answer from {self.receiver.url}/in")

    def test_a_stall_lasts_through_attempts_that_hang(self):
        self.hangs = True
        self.run_routes(f"""
- beans: [ {{ name: db, type: drom.sqlite, properties: {{ file: "{self.folder}/db" }} }} ]
- from: {{ uri: "platform-http:/in", steps: [ to: "outbox:x" ] }}
- route:
    id: take
    from: {{ uri: "outbox:x?initialDelay=50ms", steps: [ to: "{self.receiver.url}?resilience=none&responseTimeout=2s" ] }}
""")
        self.send("bad")
        self.await_metric(1, "take")
        while 'drom_route_failed_total{route="take"} 2' not in (page := self.engine.page("/metrics")[1]):
            self.assertIn('drom_stalled{route="take"} 1', page)
            time.sleep(0.05)
        self.healed.set()
        self.await_metric(0, "take")

    def test_rows_that_cannot_be_marked(self):
        self.start("sql")
        database = sqlite3.connect(f"{self.folder}/state.db", timeout=60, isolation_level=None)
        self.addCleanup(database.close)
        database.execute("CREATE TRIGGER shut BEFORE UPDATE ON work BEGIN SELECT raise(ABORT, 'books are closed'); END")
        self.send("fit-1")
        self.stalls_until(lambda: database.execute("DROP TRIGGER shut"), "books are closed")

    def test_rows_that_a_mark_does_not_reach(self):
        self.start("sql", "&maxMessagesPerPoll=1")
        database = sqlite3.connect(f"{self.folder}/state.db", timeout=60, isolation_level=None)
        self.addCleanup(database.close)
        database.execute("CREATE TRIGGER shut BEFORE UPDATE ON work BEGIN SELECT raise(IGNORE); END")
        self.send("fit-1")
        self.send("fit-2")
        until(lambda: "fit-2" in self.got, "the row behind the held one")

        def mend():
            self.assertEqual(self.got, ["fit-1", "fit-2"])
            database.execute("DROP TRIGGER shut")
        self.stalls_until(mend, "are held back")
        until_equal(lambda: sorted(self.got), ["fit-1", "fit-1", "fit-2", "fit-2"])

    def test_only_a_row_that_comes_again_after_a_mark_without_effect_is_held(self):
        miss = "?onConsume=UPDATE jobs SET done = 1 WHERE id = -:#id"
        routes = {
            "changing": f'"sql:SELECT id, random() AS r FROM jobs{miss}&delay=20", steps: [ log: changing ]',
            "list": f'"sql:SELECT id FROM jobs{miss}&delay=20&useIterator=false", steps: [ log: list ]',
            "step": f'"timer:t?period=20", steps: [ poll: {{ uri: "sql:SELECT id FROM jobs{miss}", timeout: 0 }} ]',
            "removed": f'"sql:SELECT id FROM gone LIMIT 1{miss}", steps: [ to: "sql:DELETE FROM gone WHERE id = :#id", log: gone ]',
            "cleanup": '"sql:SELECT count(*) FROM jobs?delay=20&onConsume=DELETE FROM jobs WHERE done = 1", steps: [ log: got ]',
        }
        init = "CREATE TABLE jobs (id, done); INSERT INTO jobs VALUES (1, 0), (2, 0), (3, 0); CREATE TABLE gone AS SELECT * FROM jobs"
        self.run_routes(f'- beans: [ {{ name: db, type: drom.sqlite, properties: {{ file: "{self.folder}/db", init: "{init}" }} }} ]\n'
                        + "".join(f"- route: {{ id: {name}, from: {{ uri: {text} }} }}\n" for name, text in routes.items()))
        until(lambda: self.engine.log().count("] gone") == 3, "the rows that the route removes")
        until(lambda: self.engine.log().count("are held back") == 3 and self.engine.log().count("] got") > 10, "the held rows")
        self.assertEqual([self.engine.log().count(f"] {word}\n") for word in ("changing", "list", "gone")], [6, 1, 3])

    def test_a_file_with_the_marker_that_another_program_has_left(self):
        self.start("file")
        (marker := pathlib.Path(self.folder, "in/fit-1.camelLock")).touch()
        self.send("fit-1")
        self.stalls_until(marker.unlink, "fit-1.camelLock")
        until(lambda: self.got == ["fit-1"], "the file")

    def test_a_file_that_cannot_be_put_away(self):
        self.run_routes(f'- route: {{ id: take, from: {{ uri: "file:{self.folder}/in?move=done&delay=50", steps: [ log: got ] }} }}')
        (obstacle := pathlib.Path(self.folder, "in/done")).symlink_to("nowhere/x")
        pathlib.Path(self.folder, "in/a").write_text("x")
        self.stalls_until(obstacle.unlink, "done")

    def test_sagas(self):
        self.run_routes(STORES % {"folder": self.folder, "url": self.receiver.url, "step": SAGA})
        self.send("x")
        self.stalls_until(self.healed.set, "503", "saga:sagas")

    def test_groups(self):
        self.run_routes(STORES % {"folder": self.folder, "url": self.receiver.url, "step": GROUP})
        self.send("x")
        self.stalls_until(self.healed.set, "503")


class SharedServers(Stalls):
    def test_outbox_in_log_mode(self):
        self.one_fails("postgres", "&mode=log")

    def test_kafka(self):
        self.one_fails("kafka")

    def test_rabbitmq(self):
        self.one_fails("rabbitmq")


class Postgres(unittest.TestCase):
    def start(self, routes, count, *options):
        if not available("postgres"):
            self.skipTest("no server")
        self.cluster = self.enterContext(Cluster(sys.argv[1], "postgres", routes))
        self.ports = [free_port() for _ in range(count)]
        self.nodes = [Node(self.cluster, ["--management-port", port, "-Ddrom.stallAfter=3s", *options]) for port in self.ports]
        until(lambda: self.cluster.log().count("running: ") == count, "the start")

    def stalled(self):
        pages = "".join(self.nodes[0].request("/metrics", port=port)[1] for port in self.ports)
        self.assertIn("drom_stalled", pages)
        return re.findall(r'drom_stalled{.*"(.*)"} 1', pages)

    def test_no_process_takes_a_wait_that_is_meant_for_a_stall(self):
        self.start(WAITING, 2, "-Ddrom.stallAfter.slow=1h")
        self.nodes[0].request("/in", "x")
        until(lambda: self.cluster.log().count("naps") >= 3, "the delays")
        time.sleep(25)  # for two counts of the outbox
        until_equal(self.stalled, [], pause=0.3)

    def test_a_due_saga_whose_row_is_locked(self):
        self.start(SAGAS + """- from: { uri: "platform-http:/in", steps: [
            saga: { name: trip, correlation: { constant: a }, steps: [ sagaWait: { name: nap, timeout: 1h } ] } ] }""", 1)
        self.nodes[0].request("/in", "x")
        holder = self.enterContext(subprocess.Popen(["psql", "-Xq", self.cluster.url], stdin=subprocess.PIPE, text=True))
        self.nodes[0].process.send_signal(signal.SIGSTOP)
        print("UPDATE drom_saga SET wake_at = 1, deadline_at = 1; BEGIN; DELETE FROM drom_saga;", file=holder.stdin, flush=True)
        until(lambda: self.cluster.count("drom_saga WHERE wake_at = 1 AND xmax <> 0"), "the lock")
        self.nodes[0].process.send_signal(signal.SIGCONT)
        until_equal(self.stalled, ["saga:sagas"], pause=0.3)
        holder.stdin.close()
        until_equal(self.stalled, [], pause=0.3)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])

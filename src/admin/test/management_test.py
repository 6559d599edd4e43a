"""The pages for health and metrics, as a probe and a scraper see them. Argument: the program `drom`."""
import http.client
import json
import os
import socket
import sqlite3
import sys
import time
import unittest

from http_mock import HttpMock
from rig import Process, slowed, until
from service import PATIENCE_S, data_folder, free_port

PROGRAM = ""
ROUTES = """
- beans:
    - name: db
      type: drom.sqlite
      properties: { file: "{{data}}/shop.db" }
- route:
    id: relay
    from:
      uri: outbox:orders
      parameters: { lease: LEASE }
      steps:
        - to: http://127.0.0.1:{{target}}/in
- route:
    id: later
    autoStartup: false
    from:
      uri: timer:later
      steps:
        - log: later
""".replace("LEASE", slowed(300))
SERVING = """
- route:
    id: hello
    from:
      uri: platform-http:/hello
      steps:
        - setBody: { constant: hello }
"""
POLLING = """
- route:
    id: polling
    from:
      uri: sql:SELECT id FROM work
      parameters: { dataSource: db, delay: 100ms, initialDelay: 0 }
      steps:
        - log: ${body}
"""


class Management(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(data_folder())
        self.target = free_port()

    def write(self, name, text):
        path = os.path.join(self.folder, name)
        with open(path, "w") as file:
            file.write(text)
        return path

    def start(self, *arguments, routes=ROUTES):
        """Starts `drom run` and reads from its log where it listens; no such line: self.port is 0."""
        file = self.write("routes.yaml", routes)
        command = [PROGRAM, "run", file, "-D", f"data={self.folder}", "-D", f"target={self.target}", *arguments]
        self.drom = self.enterContext(Process(command, os.path.join(self.folder, "log"), cwd=self.folder))

    def listening(self):
        self.port = int(self.drom.until_match(r"management listening on http://127\.0\.0\.1:(\d+)")[1])

    def get(self, path, method="GET"):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        try:
            connection.request(method, path)
            answer = connection.getresponse()
            return answer.status, answer.getheader("Content-Type"), answer.read().decode()
        finally:
            connection.close()

    def check(self, path):
        status, kind, body = self.get(path)
        self.assertEqual(kind, "application/json")
        found = json.loads(body)
        self.assertEqual(found["status"], "UP" if status == 200 else "DOWN")
        self.assertIn(status, (200, 503))
        return status, {c["name"]: c for c in found["checks"]}

    def metric(self, series):
        for line in self.get("/metrics")[2].splitlines():
            if line.startswith(series + " "):
                return float(line.rpartition(" ")[2])
        return None

    def test_the_start_line_names_the_subscriber(self):
        self.start(routes=ROUTES.replace(f"lease: {slowed(300)}", "subscriber: mail"))
        until(lambda: "relay (outbox:orders?subscriber=mail)" in self.drom.log(), "the start line")

    def test_ready_means_that_rows_get_on(self):
        self.start("--management-port", "0")
        self.listening()
        until(lambda: self.check("/health/ready")[0] == 200, "ready")
        self.assertEqual(self.check("/health/startup")[0], 200)
        self.assertEqual(set(self.check("/health/ready")[1]), {"route:relay", "outbox:orders"})

        with sqlite3.connect(os.path.join(self.folder, "shop.db"), timeout=30) as db:
            db.execute("INSERT INTO outbox_orders (key, type, payload) VALUES ('a', 't', '{}')")
        db.close()
        until(lambda: self.check("/health/ready")[0] == 503, "not ready: the target is away")
        down = self.check("/health/ready")[1]
        self.assertEqual(down["route:relay"]["status"], "UP")
        self.assertIn("the target cannot be reached", down["outbox:orders"]["data"]["why"])
        self.assertEqual(self.check("/health/live")[0], 200)
        self.assertEqual(self.check("/health/startup")[0], 200)
        labels = '{outbox="outbox:orders",reads="table"}'
        self.assertEqual(self.metric("drom_ready"), 0)
        self.assertEqual(self.metric("drom_outbox_ready" + labels), 0)
        self.assertEqual(self.metric("drom_outbox_buckets_leased" + labels), 64)

        self.enterContext(HttpMock(port=self.target, keep_alive=True))
        until(lambda: self.check("/health/ready")[0] == 200, "ready again")
        until(lambda: self.metric("drom_outbox_sent_total" + labels) == 1, "the row is counted as sent")
        self.assertEqual(self.metric('drom_route_completed_total{route="relay"}'), 1)
        self.assertEqual(self.metric("drom_ready"), 1)
        self.assertEqual(self.drom.stop(), 0)

    def test_the_pages_have_their_types_and_methods(self):
        self.start("--management-port", "0")
        self.listening()
        status, kind, body = self.get("/metrics")
        self.assertEqual((status, kind), (200, "text/plain; version=0.0.4; charset=utf-8"))
        self.assertGreater(self.metric("process_resident_memory_bytes"), 1e6)
        self.assertLess(abs(self.metric("process_start_time_seconds") - time.time()), 600)
        self.assertIn('drom_route_started{route="later"} 0', body)
        for path in ("/observe/health", "/observe/health/ready", "/observe/health/live", "/observe/metrics", "/health"):
            self.assertIn(self.get(path)[0], (200, 503), path)
        self.assertEqual(self.get("/")[:2], (200, "text/html; charset=utf-8"))
        self.assertEqual(self.get("/nothing")[0], 404)
        self.assertEqual(self.get("/metrics", "POST")[0], 405)
        self.assertEqual(self.get("/health/live", "HEAD")[2], "")

    def test_a_source_that_does_not_work_is_told(self):
        self.write("application.properties", "camel.management.enabled=true\ncamel.management.port=0\n")
        self.start(routes=ROUTES + POLLING)
        self.listening()
        until(lambda: "no such table: work" in str(self.check("/health/ready")[1]["route:polling"]), "the route says why")
        self.assertEqual(self.check("/health/ready")[0], 503)
        self.assertEqual(self.check("/health/live")[0], 200)
        with sqlite3.connect(os.path.join(self.folder, "shop.db"), timeout=30) as db:
            db.execute("CREATE TABLE work (id INTEGER PRIMARY KEY)")
        db.close()
        until(lambda: self.check("/health/ready")[0] == 200, "ready again")
        self.assertEqual(self.check("/health/startup")[0], 200)

    def test_one_line_says_what_runs_and_where_it_listens(self):
        self.start("-D", "drom.http.host=127.0.0.1", "-D", "drom.http.port=0", routes=ROUTES + SERVING)
        found = self.drom.until_match(r"running: relay \(outbox:orders\), hello \(platform-http:/hello\); "
                                      r"http listening on http://127\.0\.0\.1:(\d+)\n")
        self.port = int(found.group(1))
        self.assertEqual(self.get("/hello")[0], 200)
        self.assertEqual(self.drom.log().count("listening"), 1)

    def test_without_being_asked_there_is_no_server(self):
        self.start()
        until(lambda: "running: relay (outbox:orders)\n" in self.drom.log(), "the relay has started")
        self.assertNotIn("listening", self.drom.log())

    def test_a_port_in_use_ends_the_start(self):
        with socket.socket() as taken:
            taken.bind(("127.0.0.1", 0))
            taken.listen()
            self.start("--management-port", str(taken.getsockname()[1]))
            self.assertEqual(self.drom.process.wait(timeout=PATIENCE_S), 78)
        self.assertIn("drom.management.port", self.drom.log())

    def test_a_wrong_property_is_an_error_of_the_file(self):
        self.start("-D", "drom.management.port=many")
        self.assertEqual(self.drom.process.wait(timeout=PATIENCE_S), 78)
        self.assertIn("error[E0212] the property drom.management.port cannot be 'many'", self.drom.log())


if __name__ == "__main__":
    PROGRAM = sys.argv.pop()
    unittest.main()

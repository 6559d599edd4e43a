"""The outbox's alert rules, read from their file, at the faults of a night: each must ring, and none before.
Argument: the program `drom`."""
import http.client
import operator
import os
import re
import resource
import signal
import sqlite3
import sys
import time
import unittest

from http_mock import HttpMock
from rig import Process, slowed, until
from service import data_folder, free_port

PROGRAM = ""
RULES = os.path.join(os.path.dirname(__file__), "..", "..", "packaging", "monitoring", "alerts.yml")
ROUTES = """
- beans:
    - name: db
      type: drom.sqlite
      properties: { file: "{{data}}/shop.db", busyTimeout: 200ms }
- route:
    id: relay
    from:
      uri: outbox:orders
      parameters: { lease: LEASE, initialDelay: 50ms, maxDelay: 100ms }
      steps:
        - to: http://127.0.0.1:{{target}}/in
""".replace("LEASE", slowed(300))
OPERATORS = {">": operator.gt, "<": operator.lt, "==": operator.eq}


def rules():
    with open(RULES, encoding="utf-8") as file:
        found = re.findall(r"- alert: (\w+)\n +expr: (.*(?:drom_outbox_|drom_ready).*)\n", file.read())
    return dict(found)


def samples(text):
    """Metric -> {labels: value} of a page of metrics."""
    out = {}
    for name, labels, value in re.findall(r"(?m)^(\w+)(\{.*\})? (\S+)$", text):
        out.setdefault(name, {})[labels] = float(value)
    return out


def rings(expression, before, now):
    """What Prometheus says to the forms of expression that these rules use, with one series of each kind."""
    increase, metric, sign, limit = re.fullmatch(
        r"(?:(increase)\()?(?:\w+ by \(outbox\) \()?(\w+)(?:\[\w+\])?\)? (\S+) (\d+)", expression).groups()
    values = now.get(metric, {})
    if increase:
        values = {labels: value - before.get(metric, {}).get(labels, 0) for labels, value in values.items()}
    return any(OPERATORS[sign](value, float(limit)) for value in values.values())


class Alarms(unittest.TestCase):
    def setUp(self):
        self.folder, self.status = self.enterContext(data_folder()), 200
        self.receiver = self.enterContext(HttpMock(lambda _: self.status, keep_alive=True))

    def start(self, preparation=None):
        routes = os.path.join(self.folder, "routes.yaml")
        with open(routes, "w") as file:
            file.write(ROUTES)
        self.port = free_port()
        command = [PROGRAM, "run", routes, "-D", f"data={self.folder}", "-D", f"target={self.receiver.server_port}",
                   "--management-port", self.port]
        self.drom = self.enterContext(Process(command, os.path.join(self.folder, "log"), preexec_fn=preparation))
        until(lambda: self.metrics().get("drom_outbox_buckets_leased", {}) and not self.ringing({}), "a calm start", 0.05)
        self.calm = self.metrics()

    def metrics(self):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        try:
            connection.request("GET", "/metrics")
            return samples(connection.getresponse().read().decode())
        except OSError:
            return {}
        finally:
            connection.close()

    def ringing(self, before):
        now = self.metrics()
        return {name for name, expression in rules().items() if rings(expression, before, now)}

    def expect(self, alarm):
        until(lambda: alarm in self.ringing(self.calm), f"{alarm} rings", 0.05)

    def database(self):
        return sqlite3.connect(os.path.join(self.folder, "shop.db"), timeout=30)

    def write_event(self):
        """As if an hour ago: late, and not so old that its attempts count (maximumAge)."""
        created = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - 3600))
        db = self.database()
        with db:
            db.execute("INSERT INTO outbox_orders (key, type, payload, created_at) VALUES ('k', 't', '{}', ?)", (created,))
        db.close()

    def test_a_receiver_that_is_down(self):
        self.start()
        self.status = 503
        self.write_event()
        self.expect("EventsAreLate")

    def test_a_receiver_that_has_another_password(self):
        self.start()
        self.status = 401
        self.write_event()
        self.expect("EventsAreLate")

    def test_an_event_that_is_refused(self):
        self.start()
        self.status = 422
        self.write_event()
        self.expect("EventsAreParked")

    def test_a_table_that_somebody_has_locked(self):
        self.start()
        self.write_event()
        db = self.database()
        db.isolation_level = None
        db.execute("BEGIN IMMEDIATE")
        db.execute("INSERT INTO outbox_orders (key, payload) VALUES ('k', '{}')")
        self.addCleanup(db.close)
        self.expect("DatabaseIsAway")
        self.assertIn(f"process {os.getpid()}", self.drom.log())

    def test_a_full_disk(self):
        def small_files():
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (1 << 20, 1 << 20))
        self.start(small_files)
        db = self.database()
        with db:  # other programs may write more, and leave no room in the log of the database
            db.execute("CREATE TABLE ballast (x)")
            db.execute("INSERT INTO ballast VALUES (zeroblob(3000000))")
            db.execute("INSERT INTO outbox_orders (key, payload) VALUES ('k', '{}')")
        self.addCleanup(db.close)
        self.expect("DatabaseIsAway")


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()

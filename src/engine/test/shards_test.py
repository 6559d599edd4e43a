"""`--threads` as an operator sees it: HTTP on all shards, pinned routes beside it, health and the stop. Argument: `drom`."""
import http.client
import os
import re
import signal
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from service import PATIENCE_S, Service, free_port

PROGRAM = ""
TOKEN = "a-token-for-this-test"
ROUTES = """
- rest:
    get:
      - { path: /id, to: "direct:id" }
- from: { uri: "direct:id", steps: [{ setBody: { simple: "${exchangeId}" } }] }
- route:
    id: count
    from:
      uri: platform-http:/count/{name}
      steps:
        - setVariable: { name: "global:seen", simple: "${variable.global:seen}x" }
        - setBody: { simple: "${header.name} ${header.q} ${body} ${variable.global:seen}" }
- route:
    id: echo
    from:
      uri: platform-http:/echo?useStreaming=true&maxBodySize=64MB&concurrency=1
      steps:
        - setHeader: { name: Content-Type, constant: application/octet-stream }
- route:
    id: slow
    from:
      uri: platform-http:/slow
      steps: [{ delay: { constant: 500 } }, { setBody: { constant: done } }]
- route:
    id: slow-at-home
    from:
      uri: platform-http:/slow-at-home
      steps: [{ delay: { constant: 1000 } }, { to: "mock:a" }, { setBody: { constant: done } }]
- route:
    id: guarded
    from:
      uri: platform-http:/guarded
      steps:
        - circuitBreaker:
            steps: [{ setBody: { constant: called } }]
            onFallback: { steps: [{ setBody: { constant: refused } }] }
"""
SOURCES = """
- beans:
    - { name: small, type: drom.postgres, properties: { host: 127.0.0.1, port: 1 } }
    - { name: large, type: drom.postgres, properties: { host: 127.0.0.1, port: 1, poolSize: 20 } }
    - { name: cluster, type: drom.kafka, properties: { brokers: "127.0.0.1:1" } }
    - { name: broker, type: drom.rabbitmq, properties: { addresses: "127.0.0.1:1" } }
"""


def ask(connection, path, body=None, headers=None):
    connection.request("GET" if body is None else "POST", path, body, headers or {})
    answer = connection.getresponse()
    return answer.status, answer.read()


def shard_of(exchange_id):
    return int(exchange_id.rsplit(b"-", 1)[1]) >> 48


class Shards(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        self.file = os.path.join(self.folder, "routes.yaml")

    def write(self, text):
        with open(self.file + ".new", "w") as file:
            file.write(text)
        os.replace(self.file + ".new", self.file)

    def start(self, *more):
        self.write(ROUTES)
        self.admin = free_port()
        self.service = Service([PROGRAM, "run", self.file, "--threads", "4", "--management-port", str(self.admin),
                                "-D", "drom.http.host=127.0.0.1", "-D", "drom.http.port={{port}}",
                                "-D", "drom.management.token=" + TOKEN, *more], self.folder)
        self.addCleanup(self.service.kill)
        self.service.until(lambda: "running:" in self.service.log(), "the start")

    def connect(self, port=None):
        connection = http.client.HTTPConnection("127.0.0.1", port or self.service.port, timeout=PATIENCE_S)
        self.addCleanup(connection.close)
        return connection

    def one_for_each_shard(self):
        by_shard = {}
        for _ in range(8):
            connection = self.connect()
            by_shard[shard_of(ask(connection, "/id")[1])] = connection
        self.assertEqual(sorted(by_shard), [0, 1, 2, 3])
        return list(by_shard.values())

    def metric(self, series):
        page = ask(self.connect(self.admin), "/metrics")[1].decode()
        values = re.findall(rf"^{re.escape(series)} (\S+)$", page, re.MULTILINE)
        self.assertEqual(len(values), 1, page)
        return float(values[0])

    def test_one_connection_reaches_spread_and_pinned_routes(self):
        self.start()
        self.assertIn("rest-get-id: 4 threads", self.service.log())
        self.assertRegex(self.service.log(), r"count: 1 thread, because of a shared variable at \S*routes.yaml:11")
        large = os.urandom(200_000)
        for number, connection in enumerate(self.one_for_each_shard(), 1):
            self.assertEqual(ask(connection, "/count/ada?q=7", b"text", {"Content-Type": "text/plain"}),
                             (200, b"ada 7 text " + b"x" * number))
            self.assertEqual(ask(connection, "/echo", large), (200, large))
            self.assertEqual(ask(connection, "/nowhere")[0], 404)
        self.assertEqual(self.metric('drom_route_completed_total{route="rest-get-id"}'), 8)
        self.assertEqual(self.metric('drom_route_duration_seconds_count{route="rest-get-id"}'), 8)
        self.assertEqual(self.metric('drom_http_answers_total{status="404"}'), 4)
        for path in ("/health/live", "/health/startup", "/health/ready"):
            self.assertEqual(ask(self.connect(self.admin), path)[0], 200)

    def test_an_order_for_a_breaker_reaches_all(self):
        self.start()
        order = b'{"name": "guarded/circuitBreaker", "state": "held open"}'
        status, _ = ask(self.connect(self.admin), "/breakers/state", order, {"Authorization": "Bearer " + TOKEN})
        self.assertEqual(status, 200)
        self.assertEqual([ask(one, "/guarded")[1] for one in self.one_for_each_shard()], [b"refused"] * 4)
        self.assertEqual(self.metric('drom_breaker_state{route="guarded",step="circuitBreaker1"}'), 3)

    def test_the_limit_on_connections_is_one_of_the_process(self):
        self.start("-D", "drom.http.maxConnections=2")
        connections = [self.connect() for _ in range(8)]
        for connection in connections:
            self.assertEqual(ask(connection, "/id")[0], 200)

        def is_open(connection):
            connection.sock.setblocking(False)
            try:
                return connection.sock.recv(1) != b""
            except BlockingIOError:
                return True

        self.service.until(lambda: sum(map(is_open, connections)) <= 2, "idle connections are closed")

    def test_the_stop_answers_the_requests_of_all(self):
        self.start()
        asked = [(one, path) for path in ("/slow-at-home", "/slow") for one in self.one_for_each_shard()]
        with ThreadPoolExecutor(len(asked)) as pool:
            answers = [pool.submit(ask, *one) for one in asked]
            self.service.until(lambda: all(self.metric(f'drom_route_received_total{{route="{route}"}}') == 4
                                           for route in ("slow", "slow-at-home")), "all have arrived")
            self.service.process.send_signal(signal.SIGTERM)
            self.assertEqual([one.result() for one in answers], [(200, b"done")] * 8)
        self.assertEqual(self.service.process.wait(PATIENCE_S), 0, self.service.log())

    def test_a_reload_replaces_the_routes_of_all(self):
        self.start("--dev")
        self.write(ROUTES.replace("constant: called", "constant: newer"))
        self.service.until(lambda: self.service.log().count("running:") == 2, "the reload")
        self.assertEqual([ask(one, "/guarded")[1] for one in self.one_for_each_shard()], [b"newer"] * 4)

    def validate(self, threads):
        return subprocess.run([PROGRAM, "validate", self.file, "--threads", threads], capture_output=True, text=True,
                              check=False)

    def test_validate_says_what_limits_each_source(self):
        cases = {
            "timer:a": "1 thread, because of its source timer",
            "kafka:a?groupId=g": "1 thread, because of consumersCount=1",
            "kafka:a?groupId=g&consumersCount=3": "3 threads, because of consumersCount=3",
            "kafka:a?groupId=g&consumersCount=8&seekTo=beginning": "1 thread, because of seekTo",
            "kafka:a?groupId=g&consumersCount=8&batching=true": "1 thread, because of its source (1 at a time)",
            "rabbitmq:default?queues=a": "1 thread, because of concurrentConsumers=1",
            "rabbitmq:default?queues=a&concurrentConsumers=8": "4 threads",
            "rabbitmq:default?queues=a&concurrentConsumers=8&exclusive=true":
                "1 thread, because of a queue for one consumer",
            "outbox:a?dataSource=#large": "4 threads",
            "outbox:b?dataSource=#small": "2 threads, because of poolSize of 'small' (a thread needs 5 connections)",
            "outbox:c?dataSource=#large&ordering=total": "1 thread, because of ordering=total",
            "outbox:d?dataSource=#large&mode=log": "1 thread, because of an outbox that is read as a log",
            "outbox:e?dataSource=#large&subscriber=s": "1 thread, because of a subscriber",
        }
        self.write(SOURCES + "".join(f'- from: {{ uri: "{uri}", steps: [{{ log: x }}] }}\n' for uri in cases))
        done = self.validate("4")
        said = [re.sub(r"^route\d+: | at \S+:\d+$", "", line) for line in done.stdout.splitlines()]
        self.assertEqual(said, [*cases.values(), "OK"], done.stderr)
        self.assertEqual(self.validate("1").stdout, "OK\n")
        self.assertEqual(self.validate("auto").returncode, 0)
        for wrong in ("0", "257", "two"):
            self.assertEqual(self.validate(wrong).returncode, 64)


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()

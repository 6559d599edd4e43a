"""Stops and starts a route on each kind of source while messages arrive. Argument: the program."""
import pathlib
import re
import sys
import unittest
import urllib.error
import urllib.request

from service import Service, data_folder

PROGRAM = sys.argv.pop(1)
SQLITE = """{name: db, type: drom.sqlite, properties: {file: "{{data}}/db", init: "CREATE TABLE t (n TEXT)"}}"""
ROUTES = """
- beans: [%s]
- from:
    uri: platform-http:/control
    steps: [toD: "controlbus:route?routeId=work&restartDelay=0&action=${body}"]
- from:
    uri: platform-http:/put
    steps: [convertBodyTo: {type: String}, to: {uri: "%s", pattern: InOnly}]
- route:
    id: work
    autoStartup: false
    from:
      uri: "%s"
      steps: [log: "got ${body}"]
"""


class Sources(unittest.TestCase):
    def serve(self, target, source, bean=SQLITE):
        data = self.enterContext(data_folder())
        routes = pathlib.Path(data, "routes.yaml")
        routes.write_text(ROUTES % (bean, target, source))
        pathlib.Path(data, "application.properties").write_text("drom.http.host=127.0.0.1\ndrom.http.port={{port}}\n")
        self.service = Service([PROGRAM, "run", str(routes), "--management-port", "0"], data)
        self.addCleanup(self.service.kill)
        self.service.until(lambda: self.service.request("POST", "/control", "status")[0] == 200, "the start")

    def post(self, path, body):
        status, _, answer = self.service.request("POST", path, body)
        self.assertLess(status, 300, self.service.log())
        return answer.decode()

    def management(self, path):
        base = re.search(r"management listening on (http://127\.0\.0\.1:\d+)", self.service.log())[1]
        try:
            return urllib.request.urlopen(base + path).read().decode()
        except urllib.error.HTTPError as error:
            return error.read().decode()

    def got(self):
        return sorted(int(n) for n in re.findall(r"got .*m(\d+)", self.service.log()))

    def delivers_each_once(self, *routes):
        self.serve(*routes)
        self.post("/control", "start")
        for first in (0, 20, 40):
            for n in range(first, first + 10):
                self.post("/put", f"m{n}")
            self.post("/control", "restart")
            self.post("/control", "stop")
            before = self.got()
            for n in range(first + 10, first + 20):
                self.post("/put", f"m{n}")
            self.assertEqual(self.post("/control", "status"), "Stopped")
            self.assertEqual(self.got(), before)
            self.post("/control", "start")
            self.service.until(lambda count=first + 20: len(set(self.got())) == count, "all messages")
        self.assertEqual(self.service.terminate(), 0)
        self.assertEqual(self.got(), list(range(60)))

    def test_file(self):
        self.delivers_each_once("file:{{data}}/in", "file:{{data}}/in?initialDelay=0&delay=10")

    def test_sql(self):
        self.delivers_each_once("sql:INSERT INTO t VALUES (:#${body})",
                                "sql:SELECT n FROM t?initialDelay=0&delay=10&onConsume=DELETE FROM t WHERE n = :#n")

    def test_outbox(self):
        self.delivers_each_once("outbox:events", "outbox:events")

    def test_outbox_subscriber(self):
        self.delivers_each_once("outbox:events", "outbox:events?subscriber=audit")

    def test_http_health_and_metrics_follow_the_route(self):
        self.serve("log:unused", "platform-http:/work")
        for action, runs, health in [("status", 0, "UP"), ("start", 1, "UP"), ("suspend", 0, "UP"),
                                     ("resume", 1, "UP"), ("fail", 0, "DOWN"), ("start", 1, "UP")]:
            with self.subTest(action):
                self.post("/control", action)
                self.assertEqual(self.service.request("POST", "/work", "x")[0], 200 if runs else 503)
                self.assertIn(f'drom_route_started{{route="work"}} {runs}', self.management("/metrics"))
                self.assertIn(f'{{"status":"{health}"', self.management("/health/ready"))

    def test_a_source_that_cannot_work_fails_the_command_and_not_the_process(self):
        self.serve("log:unused", "outbox:events?createTable=false")
        self.assertEqual(self.service.request("POST", "/control", "start")[0], 500, self.service.log())
        self.assertEqual(self.post("/control", "status"), "Stopped")
        self.assertIn('{"status":"DOWN"', self.management("/health/ready"))
        self.assertEqual(self.service.terminate(), 0)


if __name__ == "__main__":
    unittest.main()

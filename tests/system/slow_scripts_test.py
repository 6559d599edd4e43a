"""A script that spins holds up neither health nor other routes, and ends with a timeout or a stop.
Argument: the program `drom`."""
import http.client
import sys
import unittest
from pathlib import Path

from service import Service, data_folder, free_port

PROGRAM = ""
ROUTES = """
- from:
    uri: platform-http:/spin
    steps:
      - log: "spinning"
      - setBody: {lua: SPIN}
- from:
    uri: platform-http:/other
    steps:
      - setBody: {lua: "collectgarbage() return 'lua'"}
- from:
    uri: platform-http:/limited
    steps:
      - circuitBreaker:
          resilience4jConfiguration: {timeoutEnabled: true, timeoutDuration: 50}
          steps:
            - setBody: {lua: SPIN}
          onFallback:
            steps:
              - setBody: {constant: late}
""".replace(
    "SPIN", """{expression: "headers.quick or ('a'):rep(99):find(('a-'):rep(99) .. 'b')", maxCpuTime: 10m}""")


def children_of(process):
    found = []
    for stat in Path("/proc").glob("[0-9]*/stat"):
        try:
            state, parent = stat.read_text().rpartition(")")[2].split()[:2]
        except OSError:
            continue
        if int(parent) == process and state != "Z":
            found.append((int(stat.parent.name), state))
    return found


class SlowScripts(unittest.TestCase):
    def setUp(self):
        data = Path(self.enterContext(data_folder()))
        (data / "routes.yaml").write_text(ROUTES)
        self.admin = free_port()
        self.service = Service([PROGRAM, "run", str(data / "routes.yaml"), "-D", "drom.http.port={{port}}",
                                "--management-port", str(self.admin), "--shutdown-timeout", "1"], str(data))
        self.addCleanup(self.service.kill)
        [(self.parent, _)] = children_of(self.service.process.pid)

    def spinning(self):
        return [child for child, state in children_of(self.parent) if state == "R"]

    def ask(self, port, path):
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=30)
        self.addCleanup(connection.close)
        connection.request("GET", path)
        return connection

    def test_others_answer_and_a_stop_ends_the_script(self):
        self.ask(self.service.port, "/spin")
        self.service.until(lambda: "spinning" in self.service.log() and self.spinning(), "the script runs")
        self.assertEqual(self.ask(self.admin, "/health/live").getresponse().status, 200)
        self.assertEqual(self.service.request("GET", "/other")[2], b"lua")
        self.assertEqual(self.service.request("GET", "/spin?quick=yes")[2], b"yes")
        children = [self.parent, *(child for child, _ in children_of(self.parent))]
        self.assertEqual(len(children), 3)
        self.assertEqual(self.service.terminate(), 1)
        self.assertEqual([child for child in children if Path(f"/proc/{child}").exists()], [])

    def test_a_timeout_ends_the_script(self):
        self.assertEqual(self.service.request("GET", "/limited")[2], b"late")
        self.service.until(lambda: not children_of(self.parent), "the child has ended")
        self.assertEqual(self.service.request("GET", "/other")[2], b"lua")


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()

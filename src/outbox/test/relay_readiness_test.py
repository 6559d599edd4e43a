"""A relay is not ready while its target has room for nothing. Argument: the program `drom`."""
import os
import subprocess
import sys
import tempfile
import unittest
import urllib.request

from service import free_port
from topology import Engine, require, until

ROUTES = """
- beans: [ { name: db, type: drom.postgres, properties: { url: "%(url)s" } } ]
- from:
    uri: platform-http:/send
    steps: [ { transacted: { steps: [ { to: "outbox:%(mode)s?key=${header.key}" } ] } } ]
- from:
    uri: outbox:%(mode)s?mode=%(mode)s&lease=1s
    steps:
      - filter:
          simple: ${header[outbox.key]} == 'full'
          steps: [ { throttle: { constant: 1, timePeriodMillis: 3600000, rejectExecution: true } } ]
"""
SERVER = os.environ.get("DROM_TEST_POSTGRES", "")


def psql(text):
    subprocess.run(["psql", "-qX", "-d", SERVER, "-c", text], check=True, capture_output=True)


class Readiness(unittest.TestCase):
    def check(self, mode):
        port, database = free_port(), f"drom_ready_{mode}_{os.getpid()}"
        psql(f"CREATE DATABASE {database}")
        self.addCleanup(psql, f"DROP DATABASE {database} WITH (FORCE)")
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="drom-system-"))
        engine = Engine(folder, mode, ROUTES % {"url": f"{SERVER} dbname={database}", "mode": mode}, "-D", f"drom.http.port={port}")
        self.addCleanup(engine.start().stop)

        def send(key):
            urllib.request.urlopen(f"http://127.0.0.1:{port}/send?key={key}", b"", timeout=60).close()

        until(engine.ready, "the start")
        send("full")
        send("full")
        until(lambda: "nothing was sent" in engine.page("/health/ready")[1], "the relay is not ready")
        until(lambda: send("other") or engine.ready(), "the events of another key make it ready")

    def test_claim(self):
        self.check("claim")

    def test_log(self):
        self.check("log")


if __name__ == "__main__":
    require(SERVER, "PostgreSQL")
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])

"""A route that never waits holds up neither health, nor other routes, nor a stop. Argument: the program `drom`."""
import sys
import unittest
import urllib.request
from pathlib import Path

from service import Service, data_folder, free_port

PROGRAM = ""
ROUTES = """
- from:
    uri: timer:overdue?period=1&delay=0
    steps:
      - split:
          simple: "${range(1,200)}"
          steps:
            - split:
                simple: "${range(1,200)}"
                steps:
                  - setHeader: {name: n, simple: "number ${body}"}
      - log: "still busy"
- from:
    uri: platform-http:/other
    steps:
      - setBody: {constant: here}
"""


class BusyRoutes(unittest.TestCase):
    def test_a_timer_that_is_always_overdue(self):
        data = Path(self.enterContext(data_folder()))
        (data / "routes.yaml").write_text(ROUTES)
        admin = free_port()
        service = Service([PROGRAM, "run", str(data / "routes.yaml"), "-D", "drom.http.port={{port}}", "--management-port", str(admin)],
                          str(data))
        self.addCleanup(service.kill)
        service.until(lambda: service.log().count("still busy") > 3, "the timer runs")
        self.assertEqual(service.request("GET", "/other")[2], b"here")
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://127.0.0.1:{admin}/health/live", timeout=30) as answer:
            self.assertEqual(answer.status, 200)
        self.assertEqual(service.terminate(), 0)


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()

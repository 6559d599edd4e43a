"""A saga in memory whose actions are HTTP calls: keys, answers without a body, a certain refusal, and the metrics. Argument: the
program `drom`."""
import pathlib
import re
import sys
import unittest
import urllib.request

from service import Service, data_folder, free_port

PROGRAM = ""
ROUTES = """
- beans: [{ name: sagas, type: drom.memorySagaService }]
- from:
    uri: platform-http:/trip
    steps:
      - saga:
          steps:
            - sagaStep: { action: "AT/flight", compensation: "AT/unflight" }
            - sagaStep: { action: "AT/hotel", compensation: "AT/unhotel" }
- from:
    uri: platform-http:/at/{what}
    steps:
      - log: "called ${header.what} with ${body} as ${header.Idempotency-Key}."
      - setBody: { constant: "" }
      - setHeader: { name: CamelHttpResponseCode, constant: 204 }
      - filter:
          simple: "${header.what} == 'hotel'"
          steps: [setHeader: { name: CamelHttpResponseCode, constant: 422 }]
""".replace("AT/", "http://127.0.0.1:{{port}}/at/")


class ListOfCalls(unittest.TestCase):
    def test_a_refused_call_undoes_the_earlier_ones_alone(self):
        with data_folder() as data:
            routes = pathlib.Path(data, "routes.yaml")
            routes.write_text(ROUTES)
            management = free_port()
            service = Service([PROGRAM, "run", str(routes), "-D", "drom.http.host=127.0.0.1", "-D", "drom.http.port={{port}}",
                               "--management-port", str(management)], data)
            self.addCleanup(service.kill)
            for _ in range(2):
                self.assertGreaterEqual(service.request("POST", "/trip", "rome", {"Idempotency-Key": "same"})[0], 400)
            service.until(lambda: service.log().count("called unflight") == 2, "both compensations")
            calls = re.findall(r"called (\w+) with (\w*) as ([\w-]+)/(\S+)\.", service.log())
            self.assertEqual([(what, body, key) for what, body, _, key in calls],
                             [("flight", "rome", "1/do"), ("hotel", "rome", "2/do"), ("unflight", "rome", "1/undo")] * 2)
            self.assertEqual(len({saga for _, _, saga, _ in calls}), 2)
            with urllib.request.urlopen(f"http://127.0.0.1:{management}/metrics", timeout=10) as answer:
                self.assertIn('drom_saga_compensated_total{service="sagas"} 2', answer.read().decode())


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()

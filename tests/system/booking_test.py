"""examples/booking over HTTP: 202 and polling, through kill -9. Argument: the program `drom`."""
import json
import subprocess
import sys
import unittest
from pathlib import Path

from service import Service, data_folder

PROGRAM = ""
ROUTES = Path(__file__).resolve().parents[2] / "examples/booking/booking.yaml"


class Booking(unittest.TestCase):
    def start(self):
        self.service = Service([PROGRAM, "run", str(ROUTES)], self.data)
        self.addCleanup(self.service.kill)

    def ask(self, method, path, body=None):
        status, _, text = self.service.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
        return status, json.loads(text)

    def test_an_approval_after_a_crash_completes_the_trip(self):
        self.data = self.enterContext(data_folder())
        self.start()
        trip = {"id": "t1", "legs": ["LIS", "BER"], "total": 1500, "deadline": "3d"}
        waiting = (202, {"status": "waiting", "step": "approval", "rejection": None, "result": None})
        self.assertEqual(self.ask("POST", "/trips", trip), waiting)
        self.service.kill()
        self.start()
        self.assertEqual(self.ask("POST", "/trips", trip), waiting)
        self.assertLess(self.service.request("POST", "/trips/t1/approved")[0], 300)
        status, answer = self.ask("GET", "/trips/t1")
        self.assertEqual((status, answer["result"]), (200, {"seats": ["LIS 12A", "BER 12A"], "receipt": "paid 1500"}))
        self.assertEqual(self.ask("GET", "/trips/t2")[0], 404)
        self.assertEqual(self.service.json("/reservations"), [{"state": "booked", "count": 3}])
        shown = subprocess.check_output([PROGRAM, "saga", "show", "trip/t1", "--url", self.data + "/agency.db"])
        self.assertEqual(json.loads(shown)["path"], ["multicast1", "split1: 2 items", "room", "seat[0]", "seat[1]",
                                                     "choice1: when ${body[total]} > 1000", "approval: approved", "charge"])


if __name__ == "__main__":
    PROGRAM = sys.argv[1]
    unittest.main(argv=sys.argv[:1])

"""examples/booking over HTTP: saga, circuit breaker, throttle and their metrics. Argument: the program `drom`."""
import http.client
import json
import sys
import unittest
from contextlib import closing
from pathlib import Path

from service import Service, data_folder, free_port

PROGRAM = ""
ROUTES = Path(__file__).resolve().parents[2] / "examples/booking/booking.yaml"


class Booking(unittest.TestCase):
    def setUp(self):
        data = data_folder()
        self.addCleanup(data.cleanup)
        self.management = free_port()
        self.service = Service([PROGRAM, "run", str(ROUTES), "--management-port", str(self.management)], data.name)
        self.addCleanup(self.service.kill)

    def book(self, customer, card="visa"):
        body = json.dumps({"customer": customer, "card": card})
        return self.service.request("POST", "/trips", body, {"Content-Type": "application/json"})

    def assert_metrics(self, *lines):
        with closing(http.client.HTTPConnection("127.0.0.1", self.management, timeout=30)) as connection:
            connection.request("GET", "/metrics")
            page = connection.getresponse().read().decode().splitlines()
        for line in lines:
            self.assertIn(line, page)

    def test_a_customer_above_the_limit_gets_429(self):
        self.assertEqual([self.book(name)[0] for name in ("ada", "ada", "ada", "bob")], [200] * 4)
        status, headers, _ = self.book("ada")
        self.assertEqual(status, 429)
        self.assertIn(int(headers["Retry-After"]), range(2, 3601))
        self.assertEqual(self.book(None)[0], 400)
        self.assertEqual(self.service.json("/reservations"), [{"state": "booked", "count": 8}])
        self.assert_metrics('drom_throttle_rejected_total{route="book",step="throttle1"} 1',
                            'drom_saga_completed_total{service="memory"} 4')

    def test_failed_payments_cancel_the_trips_and_open_the_breaker(self):
        self.assertEqual([self.book("ada", "offline")[0] for _ in range(3)], [503] * 3)
        self.assertEqual(self.book("bob")[0], 503)
        self.assertEqual(self.service.json("/reservations"), [{"state": "cancelled", "count": 8}])
        self.assert_metrics('drom_breaker_state{route="book",step="payments"} 1',
                            'drom_breaker_calls_total{route="book",step="payments"} 3',
                            'drom_saga_compensated_total{service="memory"} 4',
                            'drom_saga_open{service="memory"} 0')
        self.assertEqual(self.service.terminate(), 0)


if __name__ == "__main__":
    PROGRAM = sys.argv[1]
    unittest.main(argv=sys.argv[:1])

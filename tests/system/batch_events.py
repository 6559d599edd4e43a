"""examples/batch_events on a real broker. The test of each broker mixes these cases in and sets `command`."""

import contextlib
import json
import os
import re
import sqlite3
import urllib.request

from service import Service, data_folder, free_port

EXAMPLE = os.path.join(os.path.dirname(__file__), "../../examples/batch_events/events.yaml")


class BatchEvents:
    def start_example(self, age):
        if not hasattr(self, "data"):
            self.data = self.enterContext(data_folder())
        self.management = free_port()
        options = ["size=10", f"age={age}", "drom.http.host=127.0.0.1", f"drom.management.port={self.management}"]
        self.service = Service(self.command + [EXAMPLE] + [f"-D{one}" for one in options], self.data)
        self.addCleanup(self.service.kill)

    def post(self, ids):
        body = json.dumps([{"id": one} for one in ids])
        self.assertEqual(self.service.request("POST", "/events", body, {"Content-Type": "application/json"})[0], 200)

    def sql(self, statement):
        with contextlib.closing(sqlite3.connect(os.path.join(self.data, "events.db"), timeout=30)) as database:
            return [row[0] for row in database.execute(statement)]

    def until_stored(self, count):
        self.service.until(lambda: self.sql("SELECT id FROM events ORDER BY id") == list(range(count)), "all are stored")

    def store_metric(self, name):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.management}/metrics", timeout=30) as page:
            return float(re.search(rf'^{name}{{route="store".* (\S+)$', page.read().decode(), re.MULTILINE)[1])

    def test_an_open_group_comes_again_after_a_kill(self):
        self.start_example("1h")
        self.post(range(25))
        self.until_stored(20)
        self.service.until(lambda: self.store_metric("drom_groups_pending_messages") == 5, "five wait")
        self.service.until(lambda: self.store_metric("drom_route_completed_total") == 20, "the others are acknowledged")
        self.service.kill()
        self.start_example("100ms")
        self.until_stored(25)

    def test_a_failed_group_comes_again_and_fills_up(self):
        self.start_example("1h")
        self.sql("CREATE TRIGGER refuse BEFORE INSERT ON events BEGIN SELECT raise(ABORT, 'not now'); END")
        self.post(range(30))
        self.service.until(lambda: self.store_metric("drom_groups_failed_total") > 0, "a group fails")
        self.sql("DROP TRIGGER refuse")
        self.until_stored(30)
        self.assertEqual(self.service.terminate(), 0)

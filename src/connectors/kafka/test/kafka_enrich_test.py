"""examples/kafka_enrich as its users meet it, on the real broker of DROM_TEST_KAFKA: orders in over HTTP, enriched in a
Kafka transaction, and the process killed in between; and a relay to several topics, one of which is missing. Argument: the
program `drom`."""
import json
import os
import random
import sqlite3
import sys
import unittest

from batch_events import BatchEvents
from kafka_topics import make_topic
from rig import until
from service import Service, data_folder

PROGRAM = ""
EXAMPLE = os.path.join(os.path.dirname(__file__), "../../../../examples/kafka_enrich/kafka_enrich.yaml")
BROKERS = os.environ.get("DROM_TEST_KAFKA", "")
JSON = {"Content-Type": "application/json"}


class WithKafka(unittest.TestCase):
    def setUp(self):
        if not BROKERS:
            if os.environ.get("DROM_CI"):
                self.fail("DROM_TEST_KAFKA is not set, but DROM_CI is")
            self.skipTest("DROM_TEST_KAFKA is not set")
        self.folder = data_folder()
        self.addCleanup(self.folder.cleanup)
        self.topic = f"orders{random.randrange(10**9)}"


class KafkaBatches(BatchEvents, WithKafka):
    def setUp(self):
        super().setUp()
        make_topic(self.topic)
        uri = f"kafka:{self.topic}?brokers={BROKERS}&groupId={self.topic}&autoOffsetReset=earliest&sessionTimeoutMs=6s"
        self.command = [PROGRAM, "run", "-D", f"queue={uri}"]


class KafkaEnrich(WithKafka):
    def setUp(self):
        super().setUp()
        make_topic(self.topic)
        make_topic(self.topic + ".enriched")
        self.start()

    def start(self):
        self.service = Service([PROGRAM, "run", EXAMPLE, "-D", f"brokers={BROKERS}", "-D", f"topic={self.topic}",
                                "-D", "session=6s"],
                               self.folder.name)
        self.addCleanup(self.service.kill)

    def order(self, number):
        body = json.dumps({"id": f"o-{number}", "customer": f"c-{number % 2 + 1}"})
        status, _, answer = self.service.request("POST", "/orders", body, JSON)
        self.assertEqual(status, 202, answer)

    def enriched(self):
        status, _, body = self.service.request("GET", "/enriched")
        self.assertEqual(status, 200, body)
        return [json.loads(row["document"]) for row in json.loads(body)]

    def wait_for(self, count):
        return until(lambda: len(found := self.enriched()) >= count and found, f"{count} enriched orders", 0.05)

    def test_every_order_is_enriched_once_although_the_process_is_killed(self):
        for number in range(10):
            self.order(number)
        self.wait_for(3)
        self.service.kill()
        self.start()
        for number in range(10, 20):
            self.order(number)
        found = self.wait_for(20)
        self.assertEqual(sorted(one["id"] for one in found), sorted(f"o-{n}" for n in range(20)))
        for one in found:
            self.assertEqual(one["region"], "north" if one["customer"] == "c-1" else "south")
        for customer in ("c-1", "c-2"):
            numbers = [int(one["id"][2:]) for one in found if one["customer"] == customer]
            self.assertEqual(numbers, sorted(numbers))


class KafkaOutbox(WithKafka):
    def test_events_for_a_missing_topic_wait_for_it_and_hold_up_no_others(self):
        make_topic(self.topic)
        missing = self.topic + ".missing"
        file = os.path.join(self.folder.name, "routes.yaml")
        with open(file, "w") as out:
            out.write(RELAY)
        service = Service([PROGRAM, "run", file, "-D", f"brokers={BROKERS}", "-D", "drom.http.host=127.0.0.1",
                           "-D", "drom.http.port={{port}}"], self.folder.name)
        self.addCleanup(service.kill)
        db = sqlite3.connect(os.path.join(self.folder.name, "shop.db"), timeout=30)
        self.addCleanup(db.close)
        service.until(lambda: db.execute("SELECT 1 FROM sqlite_master WHERE name = 'outbox_ev'").fetchall(), "the table is there")
        # More for the missing topic than the relay works on at once, and they come first.
        with db:
            for topic, count in ((missing, 600), (self.topic, 100)):
                db.executemany("INSERT INTO outbox_ev (key, payload, headers) VALUES (?, 'x', ?)",
                               [(f"{topic}-{i % 300}", json.dumps({"topic": topic})) for i in range(count)])
        states = "SELECT headers ->> 'topic', status, count(*) FROM outbox_ev GROUP BY 1, 2 ORDER BY 1"
        expected = [(self.topic, "sent", 100), (missing, "due", 600)]
        service.until(lambda: db.execute(states).fetchall() == expected, "the others are sent")
        self.assertIn(missing, service.until(lambda: db.execute("SELECT max(last_error) FROM outbox_ev").fetchone()[0], "an error"))
        make_topic(missing)
        expected[1] = (missing, "sent", 600)
        service.until(lambda: db.execute(states).fetchall() == expected, "all are sent")
        self.assertEqual(service.terminate(), 0)


RELAY = """
- beans:
    - name: cluster
      type: drom.kafka
      properties: { brokers: "{{brokers}}" }
    - name: db
      type: drom.sqlite
      properties: { file: "{{data}}/shop.db" }
- route:
    from:
      uri: platform-http:/alive
      steps:
        - setBody: { constant: yes }
- route:
    from:
      uri: outbox:ev
      steps:
        - toD:
            uri: "kafka:${header.topic}"
            parameters: { connectionFactory: cluster }
"""

if __name__ == "__main__":
    PROGRAM = sys.argv.pop()
    unittest.main(verbosity=2)

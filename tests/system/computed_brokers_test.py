"""`toD` and batches have many messages of a broker under way, and keep their order. Argument: the program `drom`."""
import os
import sys
import unittest
import urllib.parse
import uuid

from durable_nodes import Cluster, Node
from kafka_topics import make_topic
from rig import until, until_equal

PROGRAM = sys.argv.pop(1)
EVENTS = 1500
ROUTES = """
- from:
    uri: "outbox:in?maxPollDelay=50"
    steps: [%s]
- from:
    uri: "%s"
    steps: [transacted: { batch: 500 }, to: "sql:INSERT INTO got VALUES (:#${bodyAs(String)})"]"""


class Case(unittest.TestCase):
    def server(self, name):
        if f"DROM_TEST_{name}" not in os.environ:
            self.assertNotIn("DROM_CI", os.environ)
            self.skipTest(f"no {name}")
        self.name = "q" + uuid.uuid4().hex[:12]
        return os.environ[f"DROM_TEST_{name}"]

    def start(self, steps, source, before="SELECT 1", kind="n % 3"):
        self.db = self.enterContext(Cluster(PROGRAM, "sqlite", ROUTES % (steps, source)))
        self.db.sql("CREATE TABLE got (n integer)")
        self.db.sql(before)
        Node(self.db)
        until(lambda: "running: " in self.db.log(), "the start")
        self.db.sql(f"""WITH RECURSIVE s(n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM s LIMIT {EVENTS})
            INSERT INTO outbox_in (type, payload) SELECT {kind}, n FROM s""")

    def arrivals(self, count=EVENTS):
        until_equal(lambda: self.db.count("got"), count, pause=0.1)
        until_equal(lambda: self.db.count("outbox_in WHERE status = 'sent'"), count, pause=0.1)
        return [int(n) for n, in self.db.sql("SELECT n FROM got ORDER BY rowid")]


class Shared(Case):
    def topics(self, steps, kind, count):
        brokers = self.server("KAFKA")
        for n in range(3):
            make_topic(f"{self.name}{n}")
        self.start(steps % f"kafka:{self.name}${{header.eventType}}?brokers={brokers}",
                   f"kafka:{self.name}0,{self.name}1,{self.name}2?brokers={brokers}&autoOffsetReset=earliest&groupId={self.name}",
                   kind=kind)
        return sorted(self.arrivals(count), key=lambda n: n % 3)

    def test_a_topic_that_is_missing_or_invalid_holds_up_no_other(self):
        found = self.topics('toD: "%s"', "CASE n WHEN 40 THEN 'missing' WHEN 41 THEN 'no name' ELSE n % 3 END", EVENTS - 2)
        self.assertEqual(found, [n for topic in range(3) for n in range(topic, EVENTS, 3) if n not in (40, 41)])

    def test_a_send_after_a_shared_commit_fails_alone(self):
        large = 'filter: { simple: "${body} == 40", steps: [setBody: { jq: \'"x" * 2000000\' }] }'
        found = self.topics(f'transacted: {{ batch: 500 }}, {large}, toD: "%s"', "n % 3", EVENTS - 1)
        self.assertEqual(found, [n for topic in range(3) for n in range(topic, EVENTS, 3) if n != 40])

    def test_records_without_a_key_stay_behind_one_that_fails(self):
        brokers = self.server("KAFKA")
        make_topic(self.name)
        uri = f"kafka:{self.name}?brokers={brokers}"
        self.start(f'to: "{uri}"', f"{uri}&autoOffsetReset=earliest&groupId={self.name}",
                   "CREATE TRIGGER refuse BEFORE INSERT ON got WHEN new.n = 20 BEGIN SELECT raise(ABORT, 'not yet'); END")
        until(lambda: "tried again in place" in self.db.log(), "the failure")
        self.db.sql("DROP TRIGGER refuse")
        self.assertEqual(self.arrivals(), list(range(EVENTS)))

    def test_a_failed_send_without_a_key_warns_of_the_order(self):
        brokers = self.server("KAFKA")
        for suffix in ("", "a"):
            make_topic(self.name + suffix)
        reads = f"?brokers={brokers}&autoOffsetReset=earliest&groupId={self.name}"
        self.start(f"""to: "kafka:{self.name}?brokers={brokers}"]
- from:
    uri: "kafka:{self.name}{reads}1"
    steps: [toD: "kafka:{self.name}${{header.eventType}}?brokers={brokers}" """,
                   f"kafka:{self.name}a{reads}", kind="CASE n WHEN 40 THEN 'no name' ELSE 'a' END")
        until(lambda: self.db.log().count("tried again in place") > 1, "two failures")
        self.assertEqual(self.db.log().count("later ones can overtake it"), 1)

    def test_routing_keys_that_lead_to_one_queue(self):
        address = urllib.parse.urlsplit(self.server("RABBITMQ")).netloc.rpartition("@")[2]
        uri = f"rabbitmq:{self.name}?addresses={address}&exchangeType=fanout"
        self.start(f'toD: "{uri}&routingKey=k${{header.eventType}}"', f"{uri}&queues={self.name}")
        self.assertEqual(self.arrivals(), list(range(EVENTS)))


class Nats(Case):
    def test_subjects_that_lead_to_one_subscriber(self):
        servers = self.server("NATS")
        self.start(f'toD: "nats:{self.name}.${{header.eventType}}?servers={servers}"', f"nats:{self.name}.*?servers={servers}")
        self.assertEqual(self.arrivals(), list(range(EVENTS)))


if __name__ == "__main__":
    unittest.main()

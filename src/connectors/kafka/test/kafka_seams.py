"""kafka: inside other steps, on the broker of DROM_TEST_KAFKA."""

import json
import os
import unittest
import uuid
from pathlib import Path

from amqp_peer.case import route
from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition
from kafka_topics import make_topic
from seams import BEANS, JSON, Got, check_seams, traced, transacted
from service import Service, data_folder


class Seams(unittest.TestCase):
    def start(self, *items):
        file = Path(self.enterContext(data_folder()), "routes.yaml")
        file.write_text(json.dumps(items))
        drom = Service([os.environ["DROM_PROGRAM"], "run", file, "-Ddrom.http.host=127.0.0.1", "-Ddrom.http.port={{port}}"], file.parent)
        self.addCleanup(drom.kill)
        return drom

    def setUp(self):
        topic, brokers = "seams" + uuid.uuid4().hex[:8], os.environ["DROM_TEST_KAFKA"]
        make_topic(topic)
        self.target = f"kafka:{topic}?brokers={brokers}"
        self.consumer = Consumer({"bootstrap.servers": brokers, "group.id": topic, "enable.auto.commit": False})
        self.addCleanup(self.consumer.close)
        self.consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])

    def records(self):
        return [one for one in self.consumer.consume(100, 0.05) if not one.error()]

    def test_a_transaction_a_split_a_saga_and_a_dead_letter_channel_send_each_message_once(self):
        def read():
            return [Got(one.value(), {name: value.decode() for name, value in one.headers()}) for one in self.records()]

        check_seams(self, self.start, self.target, read, items=self.target)

    def test_the_items_of_a_captured_list_keep_their_keys(self):
        keys = {"setHeader": {"name": "kafka.key", "simple": "${body}"}}
        drom, got = self.start(BEANS, route("platform-http:/send", JSON, keys, transacted({"to": self.target}))), []
        drom.request("POST", "/send", '["a", "b"]')
        drom.until(lambda: got.extend(self.records()) or len(got) >= 2, "the records")
        self.assertEqual([(one.key(), one.value()) for one in got], [(b"a", b"a"), (b"b", b"b")])

    def test_tracing_yields_where_the_record_is_full(self):
        drom = traced(self.start, route("platform-http:/send", {"to": self.target + "&maxRequestSize=2000"}))
        self.assertEqual(drom.request("POST", "/send", "x" * 1920)[0], 200)

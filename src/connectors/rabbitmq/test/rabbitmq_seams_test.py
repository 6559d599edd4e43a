"""rabbitmq: inside other steps, read through the broker's management API. Argument: the program `drom`."""
import base64
import json
import os
import pathlib
import sys
import unittest
import uuid

from rabbitmq_test import Broker
from seams import Got, check_replies, check_seams, traced
from service import Service, data_folder


@unittest.skipUnless("DROM_TEST_RABBITMQ" in os.environ or "DROM_CI" in os.environ, "DROM_TEST_RABBITMQ is not set")
class Seams(unittest.TestCase):
    def setUp(self):
        self.broker, self.name, self.folder = Broker(), "s" + uuid.uuid4().hex[:8], self.enterContext(data_folder())

    def start(self, *items):
        file = pathlib.Path(self.folder, "routes.yaml")
        file.write_text(json.dumps(items))
        service = Service([sys.argv[1], "run", file, "-Ddrom.http.host=127.0.0.1", "-Ddrom.http.port={{port}}"], self.folder)
        self.addCleanup(service.kill)
        return service

    def own_queue(self):
        self.broker.queue(self.name)
        self.addCleanup(self.broker.remove, self.name)
        return f"rabbitmq:default?addresses={self.broker.address}"

    def test_a_transaction_a_split_a_saga_and_a_dead_letter_channel_send_each_message_once(self):
        def got(one):
            fields = one["properties"]
            content = base64.b64decode(one["payload"]) if one["payload_encoding"] == "base64" else one["payload"]
            return Got(content, fields["headers"] | {"Content-Type": fields["content_type"]}, fields["message_id"])
        target = f"{self.own_queue()}&routingKey={self.name}"
        check_seams(self, self.start, target, lambda: map(got, self.broker.take(self.name)), 19.99)

    def test_a_split_a_transaction_and_a_saga_get_their_replies(self):
        at = self.own_queue()
        service = {"from": {"uri": f"{at}&queues={self.name}&autoDeclare=false", "steps": [{"setBody": {"simple": "${uppercase()}"}}]}}
        check_replies(self, lambda *items: self.start(service, *items), f"{at}&routingKey={self.name}&replyTimeout=1m")

    def test_without_a_reply_option_a_send_waits_for_the_commit_and_tracing_counts_against_no_limit(self):
        full = {"setHeader": {"name": "h", "constant": "x" * (100 * 1024 - 17)}}
        send = {"to": f"{self.own_queue()}&routingKey={self.name}"}
        steps = [full, {"transacted": {"steps": [send, {"log": "${body}"}]}}, {"removeHeader": "h"}]
        service = traced(self.start, {"from": {"uri": "platform-http:/send", "steps": steps}})
        self.assertEqual(service.request("POST", "/send", "x")[0], 200, service.log())
        self.assertIn("traceparent", self.broker.take(self.name)[0]["properties"]["headers"])
        self.assertIn("later steps read its message and no reply", service.log())


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])

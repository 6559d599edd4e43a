"""What the cases for SQS and SNS share, and their start. boto3 talks to the emulator, and `drom` to a Front before it."""

import functools
import json
import os
import sys
import unittest
import uuid

from amqp_peer.case import PeerCase, route, throw
from aws_clients import REGION, client, isolate
from front import Front
from seams import Got, check_seams

cached_client = functools.cache(client)


def text(value):
    return {"DataType": "String", "StringValue": value}


def header(name, value):
    return {"setHeader": {"name": name, "simple": value}}


def uri_of(endpoint):
    return endpoint["uri"] + "?" + "&".join(f"{name}={value}" for name, value in endpoint["parameters"].items())


def served(path, *steps):
    """Replies with the body, or with the error."""
    catch = {"exception": ["java.lang.Exception"], "steps": [{"setBody": {"simple": "failed: ${exception.message}"}}]}
    return route("platform-http:" + path, {"doTry": {"steps": list(steps), "doCatch": [catch]}})


class Emulated(PeerCase):
    server = ""
    maxDiff = None

    def setUp(self):
        super().setUp()
        if self.server not in os.environ:
            self.skipTest(f"{self.server} is not set")
        port = int(os.environ[self.server + "_EMULATOR"])
        self.emulator = f"http://127.0.0.1:{port}"
        self.serve(Front(port))
        self.sqs, self.prefix, self.urls = cached_client("sqs", self.emulator), uuid.uuid4().hex[:8] + "-", {}

    def endpoint(self, uri, **options):
        server = {"overrideEndpoint": True, "uriEndpointOverride": f"http://127.0.0.1:{self.peer.server_port}"}
        return {"uri": uri, "parameters": {"region": REGION, "accessKey": "test", "secretKey": "secret", **server, **options}}

    def at(self, name, **options):
        return self.endpoint(f"aws2-sqs:{self.prefix}{name}", **{"waitTimeSeconds": 1, "requeueDelay": "10ms", **options})

    def target(self, name, **options):
        return self.endpoint(f"aws2-sqs:{self.prefix}{name}", **options)

    def to(self, name, **options):
        return {"to": self.target(name, **options)}

    def queue(self, name, **attributes):
        if name.endswith(".fifo"):
            attributes["FifoQueue"] = "true"
        self.urls[name] = self.sqs.create_queue(QueueName=self.prefix + name, Attributes=attributes)["QueueUrl"]

    def attributes(self, name):
        if name not in self.urls:
            self.urls[name] = self.sqs.get_queue_url(QueueName=self.prefix + name)["QueueUrl"]
        return self.sqs.get_queue_attributes(QueueUrl=self.urls[name], AttributeNames=["All"])["Attributes"]

    def counts(self, name):
        """Visible and hidden messages."""
        all_ = self.attributes(name)
        return int(all_["ApproximateNumberOfMessages"]), int(all_["ApproximateNumberOfMessagesNotVisible"])

    def redrive(self, name, receives):
        self.queue(name)
        return json.dumps({"deadLetterTargetArn": self.attributes(name)["QueueArn"], "maxReceiveCount": receives})

    def put(self, name, *bodies, **more):
        """In a FIFO queue, the first letter of a message is its group."""
        for body in bodies:
            order = {"MessageGroupId": body[0], "MessageDeduplicationId": body} if name.endswith(".fifo") else {}
            self.sqs.send_message(QueueUrl=self.urls[name], MessageBody=body, **order, **more)

    def expect_full_dead_letter(self, target):
        """`target` leads to the queue `dead`."""
        names = [f"h{number}" for number in range(8)]
        failing = route("platform-http:/send", *(header(name, "x") for name in names), throw())
        self.start({"route": {"errorHandler": {"deadLetterChannel": {"deadLetterUri": uri_of(target)}}, **failing}})
        self.post("/send", "a")
        self.assertLessEqual(set(names), set(self.take("dead", 1)[0]["MessageAttributes"]))

    def expect_seams(self, target, items=None):
        """`target` leads to the queue `q.fifo`, and `items` to `items.fifo`."""

        def got(one):
            values = {name: (float if value["DataType"] == "Number" else str)(value["StringValue"])
                      for name, value in one["MessageAttributes"].items()}
            return Got(one["Body"], values, one["Attributes"]["MessageDeduplicationId"])

        def read():
            return [got(one) for name in ("q.fifo", "items.fifo") if name in self.urls for one in self.receive(name)]

        check_seams(self, self.start, uri_of(target), read, 19.99, items and uri_of(items))

    def receive(self, name):
        self.attributes(name)
        names = {"AttributeNames": ["All"], "MessageAttributeNames": ["All"]}
        out = self.sqs.receive_message(QueueUrl=self.urls[name], MaxNumberOfMessages=10, **names).get("Messages", [])
        for one in out:
            self.sqs.delete_message(QueueUrl=self.urls[name], ReceiptHandle=one["ReceiptHandle"])
        return out

    def take(self, name, count):
        """Waits for exactly that many messages, and deletes them."""
        out = []
        self.until(lambda: out.extend(self.receive(name)) or len(out) >= count)
        self.assertEqual(len(out), count, out)
        return out

    def bodies(self, name, count):
        return [one["Body"] for one in self.take(name, count)]

    def until_empty(self, name):
        self.until(lambda: self.counts(name) == (0, 0))

    def until_calls(self, action, more):
        wanted = self.peer.calls[action] + more
        self.until(lambda: self.peer.calls[action] >= wanted)


if __name__ == "__main__":
    isolate()
    unittest.main(None, argv=sys.argv[:1] + (sys.argv[2:] or ["-v", "sqs_cases", "sns_cases"]))

"""Holds the mock of IBM MQ to its rules, with the Python client of Qpid Proton."""

import unittest
import uuid

from ibmmq_mock import QueueManager
from proton import Message, Terminus, symbol
from proton.reactor import Container, LinkOption
from proton.utils import BlockingConnection, ConnectionClosed, LinkDetached, SendException


class Queue(LinkOption):
    def apply(self, link):
        (link.source if link.is_receiver else link.target).capabilities.put_object(symbol("queue"))


class Coordinator(LinkOption):
    def apply(self, link):
        link.target.type = Terminus.COORDINATOR


class ForeignClient(unittest.TestCase):
    def setUp(self):
        self.manager = QueueManager("Q").start()
        self.addCleanup(self.manager.stop)

    def connect(self):
        container = Container()
        container.container_id = "client"
        login = {"user": "app", "password": "passw0rd", "allowed_mechs": "PLAIN", "allow_insecure_mechs": True}
        return BlockingConnection(f"127.0.0.1:{self.manager.port}", timeout=60, container=container, **login)

    def test_without_the_capability_a_name_is_a_topic(self):
        self.connect().create_sender("Q", name="Q").send(Message("lost"))
        self.assertEqual(self.manager.texts("Q"), [])

    def test_refusals(self):
        connection = self.connect()
        sender = connection.create_sender("Q", name="Q", options=Queue())
        self.assertRaises(SendException, sender.send, Message("a", id=uuid.uuid4()))
        self.assertRaises(SendException, sender.send, Message("a", annotations={symbol("x-opt-a"): 1}))
        self.assertRaisesRegex(LinkDetached, "not-found", connection.create_sender, "R", name="R", options=Queue())
        self.assertRaisesRegex(LinkDetached, "AMQXR0025E", connection.create_sender, "T", options=Coordinator())
        connection.conn.session().open()
        self.assertRaisesRegex(ConnectionClosed, "sessions", connection.wait, lambda: False)

    def test_a_message_stays_until_it_is_accepted(self):
        first = self.connect()
        first.create_sender("Q", name="Q", options=Queue()).send(Message("a" * 100_000, properties={"n": 1}))
        second = self.connect()
        self.assertRaisesRegex(ConnectionClosed, "stolen", first.wait, lambda: False)
        receiver = second.create_receiver("Q", name="Q", options=Queue())
        receiver.receive()
        receiver.release()
        self.assertRaisesRegex(ConnectionClosed, "only outcome", second.wait, lambda: False)
        third = self.connect()
        receiver = third.create_receiver("Q", name="Q", options=Queue())
        message = receiver.receive()
        self.assertEqual((message.body, message.properties, message.delivery_count), ("a" * 100_000, {"n": 1}, 0))
        receiver.accept()
        third.close()
        self.assertEqual(self.manager.texts("Q"), [])


if __name__ == "__main__":
    unittest.main()

"""Holds the mock to what Microsoft's own client expects of the service. Needs the packages of requirements.txt."""

import datetime
import unittest

from azure.servicebus import NEXT_AVAILABLE_SESSION, ServiceBusClient, ServiceBusMessage, exceptions
from servicebus_mock import BUSY, ServiceBus


def one_of(receiver):
    (message,) = receiver.receive_messages(1, max_wait_time=60)
    return message


def client_of(connection_string):
    return ServiceBusClient.from_connection_string(connection_string, retry_total=0)


class MicrosoftClient(unittest.TestCase):
    def setUp(self):
        self.bus = ServiceBus().start()
        self.addCleanup(self.bus.stop)
        self.addCleanup(lambda: self.assertEqual(self.bus.violations, []))
        self.client = self.enterContext(client_of(self.bus.connection_string()))

    def test_peek_lock_renew_abandon_dead_letter_complete(self):
        queue = self.bus.queue("q")
        self.client.get_queue_sender("q").send_messages(ServiceBusMessage("a", subject="s", application_properties={"n": 1}))
        receiver = self.client.get_queue_receiver("q")
        message = one_of(receiver)
        self.assertEqual((str(message), message.subject, message.application_properties), ("a", "s", {b"n": 1}))
        before, self.bus.skew_s = message.locked_until_utc, 1
        self.assertGreater(receiver.renew_message_lock(message), before)
        receiver.abandon_message(message)
        message = one_of(receiver)
        self.assertEqual(message.delivery_count, 1)
        receiver.dead_letter_message(message, "why", "because")
        with self.client.get_queue_receiver("q", sub_queue="deadletter") as dead:
            message = one_of(dead)
            self.assertEqual((message.dead_letter_reason, message.dead_letter_error_description), ("why", "because"))
            dead._settle_message_via_mgmt_link("completed", [message.lock_token])
            self.assertRaises(exceptions.MessageLockLostError, dead.renew_message_lock, message)
        self.assertEqual(queue.all() + queue.dead.all(), [])

    def test_batch_duplicates_schedule_cancel_and_throttling(self):
        queue = self.bus.queue("q", detects=True)
        sender = self.client.get_queue_sender("q")
        sender.send_messages([ServiceBusMessage(text, message_id=text) for text in "aba"])
        self.assertEqual((queue.transfers, queue.texts()), ([3], ["a", "b"]))
        self.assertEqual(sender.create_message_batch().max_size_in_bytes, 256 << 10)
        later = datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=1)
        numbers = sender.schedule_messages([ServiceBusMessage("c"), ServiceBusMessage("d")], later)
        sender.cancel_scheduled_messages(numbers[0])
        self.assertEqual(list(queue.scheduled), numbers[1:])
        self.assertRaises(exceptions.MessageNotFoundError, sender.cancel_scheduled_messages, numbers[0])
        self.bus.faults["send"] = [BUSY]
        self.assertRaises(exceptions.ServiceBusServerBusyError, sender.send_messages, ServiceBusMessage("e"))

    def test_sessions(self):
        self.bus.put(self.bus.queue("q", sessions=True), b"a", group="k")
        receiver = self.client.get_queue_receiver("q", session_id=NEXT_AVAILABLE_SESSION)
        receiver.complete_message(one_of(receiver))
        self.assertEqual(receiver.session.session_id, "k")
        self.assertAlmostEqual(receiver.session.locked_until_utc.timestamp(), self.bus.entities["q"].owners["k"].until / 1000, 2)
        before, self.bus.skew_s = receiver.session.locked_until_utc, 1
        self.assertGreater(receiver.session.renew_lock(), before)
        self.assertRaises(exceptions.SessionCannotBeLockedError, one_of, self.client.get_queue_receiver("q", session_id="k"))
        self.bus.session_wait_s = 0
        with self.assertRaises(exceptions.OperationTimeoutError):
            one_of(self.client.get_queue_receiver("q", session_id=NEXT_AVAILABLE_SESSION))

    def test_topic_and_receive_and_delete(self):
        first, second = self.bus.topic("t", "first", "second")
        self.client.get_topic_sender("t").send_messages(ServiceBusMessage("a"))
        self.assertEqual(str(one_of(self.client.get_subscription_receiver("t", "first", receive_mode="receiveanddelete"))), "a")
        self.assertEqual((first.texts(), second.texts()), ([], ["a"]))

    def test_a_wrong_key_and_a_missing_right(self):
        self.bus.queue("q")
        for settings, expected in (
            ({"key": "wrong"}, exceptions.ServiceBusAuthenticationError),
            ({"name": "listen"}, exceptions.ServiceBusAuthorizationError),
        ):
            with client_of(self.bus.connection_string(**settings)) as client, self.assertRaises(expected):
                client.get_queue_sender("q").send_messages(ServiceBusMessage("a"))


if __name__ == "__main__":
    unittest.main()

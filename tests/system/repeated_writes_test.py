"""A route that stores a message and then fails stores it again. An inbox behind the store takes it once. Argument: the program `drom`."""
import subprocess
import sys
import unittest

from durable_nodes import Cluster, Node
from http_mock import HttpMock
from rig import until

PROGRAM = sys.argv.pop(1)
POLL = "sql:SELECT id FROM jobs WHERE done = 0?onConsume=UPDATE jobs SET done = 1 WHERE id = :#id&initialDelay=0&delay=20"
SEND = "to: '%s'"
CAPTURED = "transacted: { steps: [ to: 'sql:INSERT INTO jobs VALUES (0, 1)', to: '%s' ] }"
ROUTES = """
- beans: [ { name: inbox, type: drom.sqlIdempotentRepository } ]
- from: { uri: "%s", steps: [ setBody: { constant: same }, %s, %s, to: "%s?resilience=none" ] }
- from:
    uri: "%s"
    steps:
      - transacted: {}
      - idempotentConsumer: { header: %s, idempotentRepository: inbox, steps: [ to: "sql:INSERT INTO got VALUES (1)" ] }
"""
GROUP = """
- beans: [ { name: inbox, type: drom.sqlIdempotentRepository } ]
- from:
    uri: outbox:events
    steps:
      - aggregate: { correlationExpression: { constant: a }, aggregationStrategy: %s, completionTimeout: 1s, steps: [ %s ] }
"""


class RepeatedWrites(unittest.TestCase):
    def takes_once(self, source, store, header, step, waiting):
        calls = []
        receiver = self.enterContext(HttpMock(lambda _request: calls.append(1) or (503 if len(calls) < 5 else 200)))
        cluster = self.enterContext(Cluster(PROGRAM, "sqlite", ROUTES % (source, step % store, step % store, receiver.url, store, header)))
        cluster.sql("CREATE TABLE got (n)")
        cluster.sql("CREATE TABLE jobs (id, done)")
        Node(cluster).until_match("running: ")
        is_poll = source == POLL
        cluster.sql("INSERT INTO " + ("jobs VALUES (1, 0), (2, 0)" if is_poll else "outbox_first (payload) VALUES ('a'), ('a')"))
        until(lambda: len(calls) >= 6, "the end of the outage")
        until(lambda: not cluster.count(waiting), "all deliveries")
        self.assertEqual(cluster.count("got"), 4)

    def test_a_polled_row_into_an_outbox(self):
        self.takes_once(POLL, "outbox:second", "eventId", SEND, "outbox_second WHERE status <> 'sent'")

    def test_an_event_into_a_durable_queue(self):
        self.takes_once("outbox:first?initialDelay=20ms", "seda:q?durable=true", "CamelDeliveryId", SEND, "drom_timer")

    def test_an_event_into_a_captured_send(self):
        self.takes_once("outbox:first?initialDelay=20ms", "seda:q", "eventId", CAPTURED, "outbox_db_sends WHERE status <> 'sent'")

    def after_two_failures(self, routes):
        """Of the second call of one polled row."""
        calls = []
        receiver = self.enterContext(HttpMock(
            lambda request: calls.append(request.path) or (503 if request.path == "/b" and calls.count("/b") < 3 else 200)))
        cluster = self.enterContext(Cluster(PROGRAM, "sqlite", routes.replace("POLL", POLL).replace("URL", receiver.url.rstrip("/"))))
        cluster.sql("CREATE TABLE got (n)")
        cluster.sql("CREATE TABLE jobs AS SELECT 1 AS id, 0 AS done")
        Node(cluster)
        until(lambda: cluster.count("jobs WHERE done = 1"), "the mark")
        return cluster.count("got"), calls.count("/b")

    def test_an_inbox_around_a_transaction_keeps_its_key_when_a_later_step_fails(self):
        self.assertEqual(self.after_two_failures("""
- beans: [ { name: inbox, type: drom.sqlIdempotentRepository } ]
- from:
    uri: "POLL"
    steps:
      - idempotentConsumer:
          simple: "${body[id]}"
          idempotentRepository: inbox
          steps: [ transacted: { steps: [ to: "sql:INSERT INTO got VALUES (1)" ] } ]
      - to: URL/b?resilience=none"""), (1, 3))

    def test_a_handler_does_not_store_an_answer_in_place_of_the_message(self):
        self.assertEqual(self.after_two_failures("""
- onException: { exception: [ Exception ], handled: { constant: "true" }, steps: [ to: "sql:INSERT INTO got VALUES (:#${body})" ] }
- from: { uri: "POLL", steps: [ to: "URL/a", to: "URL/b?resilience=none" ] }"""), (0, 3))

    def test_the_members_of_a_group_keep_their_order_when_one_call_fails(self):
        calls = []
        receiver = self.enterContext(HttpMock(lambda request: calls.append(request.body.decode()) or (503 if len(calls) == 1 else 200)))
        split = f"split: {{ simple: '${{body}}', steps: [ to: '{receiver.url}?resilience=none' ] }}"
        cluster = self.enterContext(Cluster(PROGRAM, "sqlite", GROUP % ("GroupedBody", split)))
        Node(cluster).until_match("running: ")
        cluster.sql("INSERT INTO outbox_events (key, payload) VALUES ('k', '1'), ('k', '2'), ('k', '3')")
        until(lambda: not cluster.count("outbox_events WHERE status <> 'sent'"), "the marks")
        self.assertEqual(list(dict.fromkeys(calls[1:])), ["1", "2", "3"])

    def test_the_id_of_a_group_in_memory_is_refused(self):
        inbox = "idempotentConsumer: { %s, idempotentRepository: inbox, steps: [ log: a ] }"
        by_id, by_body = inbox % "header: eventId", inbox % "simple: '${body}'"
        split = "split: { simple: '${body}', steps: [ %s ] }"
        for strategy, step, is_refused in (("GroupedBody", by_id, True), ("GroupedBody", split % by_id, False),
                                           ("UseLatest", by_id, False),
                                           ("GroupedBody", split % by_body, False),
                                           ("GroupedBody, keepEnvelope: false", split % by_id, True)):
            with self.subTest(strategy, step=step), Cluster(PROGRAM, "sqlite", GROUP % (strategy, step)) as cluster:
                ran = subprocess.run([PROGRAM, "validate", cluster.folder / "routes.yaml"], capture_output=True, text=True, check=False)
                self.assertEqual((ran.returncode, "another group under this id" in ran.stderr), (78 if is_refused else 0, is_refused),
                                 ran.stderr)


if __name__ == "__main__":
    unittest.main()

"""A receiver that is down or slow holds up only its own messages, at every source. Argument: the program `drom`."""
import collections
import sys
import tempfile
import threading
import unittest

from http_mock import HttpMock
from service import free_port
from sources import Service
from topology import until

WEBHOOK = '- toD: "webhook:http://127.0.0.1:%(port)s/${body.substring(0, 3)}?allowPrivateAddresses=true&timeout=10m"'
# A written limit holds for all URLs of a written host, so a receiver that hangs needs a host that the message chooses.
CHOSEN = """- setHeader: { name: url, simple: "http://127.0.0.1:%(port)s/${body.substring(0, 3)}" }
- toD: "webhook:${header.url}?allowPrivateAddresses=true&timeout=10m" """
CHOICE = """- choice:
    when: [ { simple: "${body} startsWith 'bad'", steps: [ { to: "http://127.0.0.1:%(other)s/bad?resilience=none" } ] } ]
    otherwise: { steps: [ { to: "http://127.0.0.1:%(port)s/fit" } ] }"""
GATEWAY = """- choice:
    when: [ { simple: "${body} startsWith 'bad'", steps: [ { toD: "http://127.0.0.1:%%(port)s/bad%s" } ] } ]
    otherwise: { steps: [ { to: "http://127.0.0.1:%%(port)s/fit" } ] }"""
BREAKER = """
- beans: [ { name: own, type: drom.resilience, properties: { maxRetries: 0, consecutiveFailures: 1, breakDuration: 10m } } ]"""
CAPTURED = """- transacted: {}
- to: "sql:INSERT INTO work (text) VALUES ('sent')"
- choice:
    when:
      - simple: "${body} startsWith 'bad'"
        steps: [ { to: "webhook:http://127.0.0.1:%(other)s/bad?allowPrivateAddresses=true" } ]
    otherwise: { steps: [ { to: "webhook:http://127.0.0.1:%(port)s/fit?allowPrivateAddresses=true" } ] }"""
HANDLER = """
- errorHandler:
    defaultErrorHandler:
      redeliveryPolicy: { maximumRedeliveries: 1, redeliveryDelay: 10m, maximumRedeliveryDelay: 10m }"""
BAD = [f"bad{key}-{number}" for number in range(3) for key in range(40)]
FIT = [f"fit{key}-{number}" for number in range(3) for key in range(10)]


class Receiver(HttpMock):
    """Until `healed` is set, the path /bad gets the status `trouble`, or no answer if that is None."""

    def __init__(self, test, trouble, port=None):
        self.trouble, self.healed, self.got, self.refused = trouble, threading.Event(), [], 0
        super().__init__(port=port)
        test.enterContext(self)
        test.addCleanup(self.healed.set)

    def answer(self, request):
        if request.path.startswith("/bad") and not self.healed.is_set():
            self.refused += 1
            if self.trouble:
                return self.trouble
            self.healed.wait()
        self.got.append(request.body.decode())
        return 200


class Destinations(unittest.TestCase):
    def start(self, name, steps, trouble, options="", before=""):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="drom-system-"))
        self.receiver, self.other = Receiver(self, trouble), free_port()
        steps = "- log: RUN ${body}\n" + steps % {"port": self.receiver.server_port, "other": self.other}
        self.service = Service(self, name, folder, steps, options, before)
        self.log = self.service.engine.log

    def others_pass(self, noticed):
        self.service.send(BAD)
        until(noticed, "the trouble")
        self.service.send(FIT)
        until(lambda: len(self.receiver.got) >= len(FIT), "the messages of the healthy receiver")
        self.assertCountEqual(self.receiver.got, FIT)

    def all_arrive(self, got, ordered=True):
        until(lambda: len(got()) >= len(BAD + FIT), "the messages that have waited")
        self.assertCountEqual(got(), BAD + FIT)
        by_key = collections.defaultdict(list)
        for text in got():
            by_key[text.partition("-")[0]].append(text)
        self.assertTrue(not ordered or all(texts == sorted(texts) for texts in by_key.values()), by_key)

    def down(self, name, ordered=True, options=""):
        self.start(name, WEBHOOK, 503, options)
        self.others_pass(lambda: "/bad wait, others go on" in self.log())
        self.assertIn('drom_route_destinations_down{route="take"} 1', self.service.engine.page("/metrics")[1])
        self.assertTrue(self.service.engine.ready())
        self.receiver.healed.set()
        self.all_arrive(lambda: self.receiver.got, ordered)
        self.assertIn("/bad works again", self.log())

    def slow(self, name, ordered=True, options=""):
        self.start(name, CHOSEN, None, options)
        self.others_pass(lambda: self.receiver.refused)
        self.receiver.healed.set()
        self.all_arrive(lambda: self.receiver.got, ordered)


class Local(Destinations):
    def test_outbox(self):
        self.down("outbox")
        self.assertLess(self.receiver.refused, len(BAD))
        self.slow("outbox", options="&maxInFlight=4")

    def test_without_a_written_limit_each_url_of_a_written_host_has_its_own(self):
        self.start("outbox", WEBHOOK, None)
        self.service.send(f"bad{key}-0" for key in range(200))
        until(lambda: self.log().count("RUN") >= 64, "all sends of the source hang")
        self.service.send(FIT)
        until(lambda: len(self.receiver.got) == len(FIT), "the messages of the healthy receiver")

    def test_queue(self):
        self.down("seda")
        self.slow("seda")

    def test_files_and_rows(self):
        self.down("file", ordered=False, options="&retryDelay=50ms")
        self.down("sql", ordered=False, options="&maxMessagesPerPoll=20")

    def test_choice_between_two_services(self):
        self.start("outbox", CHOICE, None)
        self.others_pass(lambda: "cannot connect" in self.log())
        (late := Receiver(self, None, self.other)).healed.set()
        self.all_arrive(lambda: self.receiver.got + late.got)

    def test_services_of_one_host_with_a_url_for_each_message(self):
        self.start("outbox", GATEWAY % "/${body}", 503)
        self.others_pass(lambda: "wait, others go on" in self.log())
        self.assertIn("messages for the service of http://", self.log())
        self.assertIn('drom_route_destinations_down{route="take"} 1\n', self.service.engine.page("/metrics")[1])
        self.receiver.healed.set()
        self.all_arrive(lambda: self.receiver.got)

    def test_a_service_that_hangs_leaves_its_host_free(self):
        self.start("outbox", GATEWAY % "?timeout=10m&connectionRequestTimeout=10m", None)
        self.service.send(f"bad{key}-0" for key in range(100, 200))
        self.others_pass(lambda: self.log().count("RUN") >= 140)

    def test_the_open_breaker_of_a_service_leaves_its_host_free(self):
        self.start("outbox", GATEWAY % "?resilience=own", 503, "&maxInFlight=2", BREAKER)
        self.others_pass(lambda: "wait, others go on" in self.log())

    def test_a_service_that_is_down_does_not_keep_a_shared_breaker_open(self):
        steps = (GATEWAY % "?resilience=own").replace("/fit", "/fit?resilience=own")
        self.start("outbox", steps, 503, before=BREAKER.replace("Failures: 1", "Failures: 5").replace("10m", "3s"))
        self.others_pass(lambda: "is open for" in self.log())

    def test_messages_whose_body_is_their_key_are_different_messages(self):
        self.start("outbox", '- toD: "http://127.0.0.1:%(port)s/${body.substring(0, 3)}"', 503)
        self.service.send(f"bad{key}" for key in range(10))
        until(lambda: "/bad wait, others go on" in self.log(), "the outage of the URL")

    def test_a_host_without_a_connection_is_one_destination(self):
        self.start("outbox", CHOICE.replace("%(port)s", "%(other)s"), None)
        self.service.send(BAD[:10] + FIT[:10])
        until(lambda: f"messages for 127.0.0.1:{self.other} wait" in self.log(), "the outage")
        (late := Receiver(self, None, self.other)).healed.set()
        until(lambda: len(late.got) == 20, "all messages")
        self.assertEqual(self.log().count("others go on"), 1)

    def test_split_serves_the_other_parts(self):
        self.start("outbox", '- split: { tokenize: "-", steps: [ { ' + WEBHOOK[2:] + " } ] }", 503)
        self.service.send(f"bad{key}-fit{key}" for key in range(100))
        until(lambda: len(set(self.receiver.got)) == 100, "the second part of each message")

    def test_the_redeliveries_of_an_error_handler_take_no_place(self):
        self.start("outbox", WEBHOOK, 503, "&maxInFlight=4", HANDLER)
        self.others_pass(lambda: self.receiver.refused)

    def test_captured_sends(self):
        self.start("outbox", CAPTURED, None)
        self.others_pass(lambda: "wait, others go on" in self.log())

    def test_a_slow_receiver_repeats_no_earlier_effect(self):
        self.start("outbox", "- to: \"sql:INSERT INTO work (text) VALUES ('once')\"\n" + WEBHOOK, None, "&maxInFlight=2")
        self.service.send(BAD)
        until(lambda: self.log().count("RUN") > 4, "more messages than the receiver has places")
        self.receiver.healed.set()
        until(lambda: len(self.receiver.got) == len(BAD), "all messages")
        self.assertEqual(self.log().count("RUN"), len(BAD))


class Nats(Destinations):
    def test_stream(self):
        self.down("nats")
        self.slow("nats")


class Amqp(Destinations):
    def test_queue(self):
        self.down("amqp", ordered=False)


class SharedServers(Destinations):
    def test_outbox_on_postgres(self):
        for mode in "claim", "log":
            self.down("postgres", options=f"&mode={mode}")
            self.slow("postgres", options=f"&mode={mode}&maxInFlight=4")

    def test_rabbitmq(self):
        self.down("rabbitmq", ordered=False)
        self.slow("rabbitmq", ordered=False)
        self.down("rabbitmq", ordered=False, options="&arg.queue.x-queue-type=quorum")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])

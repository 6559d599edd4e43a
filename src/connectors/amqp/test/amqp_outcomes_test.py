"""What amqp: makes of a peer's answers and messages, against a mock. Argument: the program `drom`."""

import time
import uuid

from amqp_peer.case import GATE, PeerCase, main, route
from amqp_peer.server import ACCEPTED, CLOSE, DETACH, MODIFIED, REJECTED, RELEASED, Refusal, Server, error
from amqp_peer.wire import Byte, Described, Float, Message, Short, Symbol, Timestamp, UInt, ULong, encode


class Answering(Server):
    """Gives these answers, and then accepts. A consumer gets the messages in `waiting`."""

    def __init__(self, product, *answers, version="3.10.8"):
        super().__init__()
        self.properties = {Symbol("product"): product, Symbol("version"): version}
        self.answers, self.received, self.addresses = list(answers), [], []
        self.waiting, self.outcomes = [], {}

    def login(self, *_):
        return True

    def opened(self, _):
        pass

    def attach(self, link):
        self.addresses.append(link.address)
        link.accept()

    def detached(self, _):
        pass

    def turn(self):
        for link in self.links():
            while link.consumes and link.credit > 0 and self.waiting:
                link.deliver(self.waiting.pop(0), str(link.count).encode())

    def outcome(self, _, tag, state):
        self.outcomes[int(tag)] = state

    def receive(self, _, data, __):
        self.received.append(Message.parse(data))
        return self.answers.pop(0) if self.answers else None


class Outcomes(PeerCase):
    def relay(self, destination, peer):
        """The number of sends for one event that has a single attempt."""
        self.serve(peer)
        target = f"amqp:{destination}?host=127.0.0.1&port={peer.port}"
        self.start(
            {"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/db"}}]},
            route("platform-http:/send", {"transacted": {"steps": [{"to": "outbox:events"}]}}),
            route("outbox:events?maximumAttempts=1&initialDelay=5ms", {"to": target}, {"log": "arrived"}),
        )
        self.post("/send")
        self.until_logged("arrived")
        return len(peer.received)

    def test_an_event_waits_for_a_peer_that_says_later(self):
        full = Described(REJECTED, [error("amqp:not-allowed", "MQRC_Q_FULL")])
        self.assertEqual(self.relay("topic:t", Answering("any", full, Described(RELEASED, []))), 3)

    def test_rabbitmq_rejects_without_a_reason_when_a_queue_is_full(self):
        self.assertEqual(self.relay("queue:q", Answering("RabbitMQ", Described(REJECTED, []), Described(RELEASED, []))), 3)

    def test_a_topic_of_rabbitmq_needs_no_subscriber(self):
        self.assertEqual(self.relay("topic:t", Answering("RabbitMQ", Described(RELEASED, []))), 1)

    def test_rabbitmq_4_gets_its_own_address_of_a_queue(self):
        self.assertEqual(self.relay("queue:eu/café", Answering("RabbitMQ", version="4.3.0")), 1)
        self.assertEqual(self.peer.addresses, ["/queues/eu%2Fcaf%C3%A9"])

    def test_rabbitmq_4_gets_its_own_address_of_a_topic(self):
        self.assertEqual(self.relay("topic:a.b", Answering("RabbitMQ", Described(RELEASED, []), version="4.3.0")), 1)
        self.assertEqual(self.peer.addresses, ["/exchanges/amq.topic/a.b"])

    def at(self, name, url="", **options):
        return {"uri": "amqp:" + name, "parameters": {"brokerUrl": f"amqp://127.0.0.1:{self.peer.port}{url}", **options}}

    def test_a_silent_connection_is_replaced_after_a_timeout(self):
        self.serve(Answering("any"))
        self.start(route("platform-http:/send", {"to": self.at("q", "?amqp.idleTimeout=0", sendTimeout="400ms", disableReplyTo=True)}))
        self.until(lambda: self.post("/send", "a")[0] == 200)
        self.peer.silence()
        self.until(lambda: self.post("/send", "b")[0] == 200)
        self.assertEqual(self.peer.received[-1].text, "b")

    def two_nodes(self, first, url=""):
        """Options for a list of `first` and a good node, which becomes self.peer."""
        self.serve(first)
        self.serve(Answering("any"))
        nodes = ",".join(f"amqp://127.0.0.1:{node.port}{url}" for node in (first, self.peer))
        return {"brokerUrl": f"failover:({nodes})", "disableReplyTo": True}

    def test_a_node_that_refuses_all_is_left_but_not_one_whose_own_queue_is_full(self):
        def refusing(product, condition):
            return self.two_nodes(Answering(product, *[Described(REJECTED, [error(condition, "no")])] * 10000))

        lists = {"full": refusing("any", "amqp:resource-limit-exceeded"), "broken": refusing("any", "amqp:internal-error"),
                 "leaderless": refusing("RabbitMQ", "amqp:resource-limit-exceeded")}
        self.start(*(route(f"platform-http:/{name}", {"to": self.at("q", **nodes)}) for name, nodes in lists.items()))
        self.until(lambda: [self.post(f"/{name}")[0] for name in lists][1:] == [200, 200])
        self.assertNotIn(200, [self.post("/full")[0] for _ in range(3)])

    def test_a_source_leaves_a_node_that_cannot_attach_it(self):
        class Broken(Answering):
            def attach(self, _):
                raise Refusal("amqp:internal-error", "no quorum")

        self.start(route(self.at("in", **self.two_nodes(Broken("any"))), {"log": "x"}))
        self.until(lambda: self.peer.addresses)

    def test_a_source_leaves_a_node_that_has_gone_silent(self):
        first = Answering("any")
        self.start(route(self.at("in", **self.two_nodes(first, "?amqp.idleTimeout=1000")), {"log": "x"}))
        self.until(lambda: first.addresses or self.peer.addresses)
        first.silence()
        self.until(lambda: self.peer.addresses)

    def test_properties_and_entries_keep_their_types(self):
        self.serve(Answering("any"))
        values = {"b": Byte(1), "s": Short(2), "l": 3, "f": Float(0.5), "u": ULong(4),
                  "id": uuid.uuid4(), "at": Timestamp(5), "y": Symbol("y")}
        self.peer.waiting = [Message(values, application=values), Message(sections=[Described(0x76, list(values.values()))])]
        self.start(route(self.at("in"), {"to": self.at("out")}))
        self.until(lambda: len(self.peer.received) == 2)
        as_map, as_list = self.peer.received
        self.assertEqual((encode(as_map.application), encode(as_map.body)), (encode(values), encode(values)))
        self.assertEqual(encode(as_list.body), encode(list(values.values())))

    def test_a_message_that_has_expired_goes_back_without_a_start(self):
        for url, started in ("", ["first", "last"]), ("?jms.localMessageExpiry=false", ["first", "brief", "over", "last"]):
            self.serve(Answering("any"))
            later = Timestamp((time.time() + 3600) * 1000)
            self.peer.waiting = [Message("first"), Message("brief", ttl=UInt(1), group="g"), Message("over", expires=Timestamp(1)),
                                 Message("last", expires=later, group="g")]
            self.start(route(self.at("in", url), GATE, {"to": self.at("out")}))
            self.until(lambda: not self.peer.waiting)
            self.open_gate()
            self.until(lambda: len(self.peer.outcomes) == 4)
            self.assertEqual([one.text for one in self.peer.received], started)
            self.assertEqual(self.metric("drom_amqp_expired_total"), 4 - len(started))
            self.assertEqual(self.peer.outcomes[1], Described(ACCEPTED, []) if url else Described(MODIFIED, [True, True, None]))
            self.drom.kill()

    def test_a_stop_closes_the_connection_only_after_the_answer_to_its_detach(self):
        self.serve(peer := Answering("RabbitMQ"))
        peer.waiting = [Message("one")]
        self.start(route(self.at("in"), {"log": "got"}))
        self.until(lambda: peer.outcomes)
        connection, seen = peer.connections[0], []

        def handle(channel, code, *rest, original=connection.handle):
            seen.append(code)
            original(channel, code, *rest)

        # As in RabbitMQ 3, a close passes the frames that wait for their session.
        connection.handle = lambda *frame: handle(*frame) if frame[1] == CLOSE else peer.loop.call_later(0.1, handle, *frame)
        self.assertEqual(self.drom.terminate(), 0)
        peer.call(lambda: None)
        self.assertIn(DETACH, seen[:seen.index(CLOSE)])

    def test_rabbitmq_gets_an_expired_message_as_a_dead_letter_and_its_dead_letters_run(self):
        self.serve(Answering("RabbitMQ", version="4.3.0"))
        self.peer.waiting = [Message("first"), Message("brief", ttl=UInt(1)), Message("dead letter", ttl=UInt(1), expires=Timestamp(1))]
        self.start(route(self.at("in"), GATE))
        self.until(lambda: not self.peer.waiting)
        self.open_gate()
        self.until(lambda: len(self.peer.outcomes) == 3)
        self.assertEqual([self.peer.outcomes[number].code for number in range(3)], [ACCEPTED, REJECTED, ACCEPTED])


if __name__ == "__main__":
    main()

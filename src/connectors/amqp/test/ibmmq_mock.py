"""A mock of IBM MQ's AMQP channel, after IBM's pages "AMQP 1.0 support", "Point-to-point support on AMQP channels", "Apache Qpid
JMS message reliability" and the two on mapping fields, and after IBM's samples for Qpid JMS in mq-dev-patterns. It allows only
what the pages promise or the samples show. Wildcards and browsing are missing."""

import collections
import copy
import os
import re

from amqp_peer.server import ACCEPTED, Link, Refusal, Server
from amqp_peer.wire import Message, UInt


class QueueManager(Server):
    capabilities = ("SHARED-SUBS",)

    def __init__(self, *queues):
        super().__init__()
        self.queues = {name: {} for name in queues}  # messages by their number
        self.durable = {}  # the topic of each such subscription, by its queue
        self.number, self.logins = 0, []

    def texts(self, queue):
        return [one.text for one in list(self.queues[queue].values())]

    def put(self, queue, body, **fields):
        self.call(self.store, queue, Message(body, **fields))

    def answer_natively(self, request, queue, body):
        """As a program that returns the CorrelId of the message descriptor, where the ReplyToQ is empty."""
        given = request.correlation_id
        correl_id = (given.encode() if type(given) is str else given)[:24].ljust(24, b"\0")
        self.put(queue, body, id=os.urandom(24), correlation_id=correl_id)

    def login(self, mechanism, response):
        """Without a user, the channel's MCAUSER applies."""
        self.logins.append(mechanism)
        return mechanism == "ANONYMOUS" or response.split(b"\0")[1:] == [b"app", b"passw0rd"]

    def opened(self, connection):
        """The pages allow one session, and no colon or hyphen in an id. Qpid JMS has the id ID:UUID:1, and a session of its own."""
        assert re.fullmatch(r"[A-Za-z0-9%/._:-]{1,256}", connection.container), "an invalid client id"
        connection.sessions_max = 2 if connection.product == "QpidJMS" else 1
        for other in [one for one in self.connections if one is not connection and one.container == connection.container]:
            other.close("amqp:link:stolen", "Another client has connected with this id.")

    def attach(self, link):
        link.queue = link.topic = None
        if not link.consumes and link.target.code != 0x29:
            raise Refusal("amqp:not-found", "AMQXR0025E: The destination name 'null' is invalid.")  # a transaction's coordinator
        if link.consumes and link.terminus[7]:
            raise Refusal("amqp:not-implemented", "Selectors are not supported.")
        wanted = link.terminus[10 if link.consumes else 6] or []
        wanted = [wanted] if isinstance(wanted, str) else wanted
        kind = next((one for one in ("topic", "temporary-queue", "queue") if one in wanted), "topic")
        if kind == "topic":
            as_jms = link.connection.product == "QpidJMS" or (link.consumes and link.terminus[1])
            link.topic = link.address if as_jms else re.sub(r"^(private:|share:[^:]+:)", "", link.name)
            if link.consumes:
                self.subscribe(link, "shared" in wanted)
        elif kind == "temporary-queue" and link.terminus[4]:
            link.queue = link.terminus[0] = f"AMQP.{len(self.queues)}"
            self.queues[link.queue] = {}
        else:
            try:
                self.queues[link.address]
            except KeyError:
                raise Refusal("amqp:not-found", "MQRC_UNKNOWN_OBJECT_NAME") from None
            link.queue = link.address
        link.accept()

    def subscribe(self, link: Link, shared: bool) -> None:
        """Qpid JMS shares by a capability, and names the subscription before a bar. Others name the link share:NAME:TOPIC."""
        owner = "share:" + link.name.partition("|")[0] if shared else link.connection.container
        link.queue = link.name if link.name.startswith("share:") else f"{owner}:{link.topic}"
        self.queues.setdefault(link.queue, {})
        if link.terminus[1]:
            assert link.terminus[2] == "never", "a durable subscription that expires"
            self.durable[link.queue] = link.topic

    def detached(self, link):
        """Unsettled messages come back only when their connection ends. Their delivery count stays as it is."""

    def receive(self, link, data, form):
        message = Message.parse(data)
        if form or any(not name.startswith("x-opt-jms-") for name in message.annotations):
            raise Refusal("amqp:not-implemented", "Message annotations and formats are not supported.")
        if any(type(one) not in (str, bytes, type(None)) for one in (message.id, message.correlation_id)):
            raise Refusal("amqp:not-implemented", "An id cannot be a uuid or a ulong.")
        subscribers = {one.queue for one in self.links() if one.consumes and one.topic == link.topic}
        subscribers |= {queue for queue, topic in self.durable.items() if topic == link.topic}
        for queue in subscribers if link.topic else [link.queue]:
            self.store(queue, copy.copy(message))

    def store(self, queue, message):
        self.number += 1
        if message.durable:
            self.record(queue, self.number, message)
        self.restore(queue, self.number, message)

    def restore(self, queue, number, message):
        """No annotation reaches a consumer, and no expiry is the longest time to live."""
        message.holder, message.annotations, message.ttl = None, {}, message.ttl or UInt(0xFFFFFFFF)
        self.queues[queue][number] = message

    def turn(self):
        for link in [one for one in self.links() if one.consumes]:
            for number, message in self.queues[link.queue].items():
                if link.credit <= 0:
                    break
                if message.holder not in self.connections:
                    message.holder = link.connection
                    link.deliver(message, str(number).encode())

    def outcome(self, link, tag, state):
        if not state or state.code != ACCEPTED:
            self.violations.append("AMQXR2101E: the only outcome is accepted")
            link.connection.close("amqp:not-implemented", self.violations[-1])
            return
        self.record(link.queue, int(tag))
        del self.queues[link.queue][int(tag)]


if __name__ == "__main__":
    manager = QueueManager()
    manager.queues = collections.defaultdict(dict)  # for the conformance suite and the chaos campaign, every queue exists
    manager.main()

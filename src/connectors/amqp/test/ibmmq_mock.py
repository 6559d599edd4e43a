"""A mock of IBM MQ's AMQP channel, after IBM's pages "AMQP 1.0 support", "Point-to-point support on AMQP channels" and
"Mapping AMQP fields onto IBM MQ fields". It allows only what they promise. Wildcards and browsing are missing."""

import collections
import copy
import re

from amqp_peer.server import ACCEPTED, Refusal, Server
from amqp_peer.wire import Message


class QueueManager(Server):
    sessions_max = 1

    def __init__(self, *queues):
        super().__init__()
        self.queues = {name: {} for name in queues}  # messages by their number
        self.number, self.logins = 0, []
        self.annotations = False  # whether it takes them

    def texts(self, queue):
        return [one.text for one in list(self.queues[queue].values())]

    def put(self, queue, body, **fields):
        self.call(self.store, queue, Message(body, **fields))

    def login(self, mechanism, response):
        """Without a user, the channel's MCAUSER applies."""
        self.logins.append(mechanism)
        return mechanism == "ANONYMOUS" or response.split(b"\0")[1:] == [b"app", b"passw0rd"]

    def opened(self, connection):
        assert re.fullmatch(r"[A-Za-z0-9%/._]{1,256}", connection.container), "an invalid client id"
        connection.names = set()
        for other in [one for one in self.connections if one is not connection and one.container == connection.container]:
            other.close("amqp:link:stolen", "Another client has connected with this id.")

    def attach(self, link):
        link.queue = link.topic = None
        if not link.consumes and link.target.code != 0x29:
            raise Refusal("amqp:not-implemented", "Transactions are not supported.")
        wanted = link.terminus[10 if link.consumes else 6] or []
        wanted = [wanted] if isinstance(wanted, str) else wanted
        kind = next((one for one in ("topic", "temporary-queue", "queue") if one in wanted), "topic")
        # Names are unique in AMQP, so only the first link to an address can have its name.
        link.connection.names.add(link.name)
        assert not link.address or link.address in link.connection.names, "the link name is not the address"
        if kind == "topic":
            link.topic = re.sub(r"^(private:|share:[^:]+:)", "", link.address)
            if link.consumes:
                link.queue = link.address if link.address.startswith("share:") else f"{link.connection.container}:{link.topic}"
                self.queues.setdefault(link.queue, {})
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

    def detached(self, link):
        """Unsettled messages come back only when their connection ends."""

    def receive(self, link, data, form):
        message = Message.parse(data)
        if form or (message.annotations and not self.annotations):
            raise Refusal("amqp:not-implemented", "Message annotations and formats are not supported.")
        if any(type(one) not in (str, bytes, type(None)) for one in (message.id, message.correlation_id)):
            raise Refusal("amqp:not-implemented", "An id cannot be a uuid or a ulong.")
        subscribers = {one.queue for one in self.links() if one.consumes and one.topic == link.topic}
        for queue in subscribers if link.topic else [link.queue]:
            self.store(queue, copy.copy(message))

    def store(self, queue, message):
        self.number += 1
        if message.durable:
            self.record(queue, self.number, message)
        self.restore(queue, self.number, message)

    def restore(self, queue, number, message):
        message.holder = None
        self.queues[queue][number] = message

    def turn(self):
        for link in [one for one in self.links() if one.consumes]:
            for number, message in self.queues[link.queue].items():
                if link.credit <= 0:
                    break
                if message.holder not in self.connections:
                    message.deliveries += bool(message.holder)
                    message.holder = link.connection
                    link.deliver(message, str(number).encode())

    def outcome(self, link, tag, state):
        assert state and state.code == ACCEPTED, "the only outcome is accepted"
        self.record(link.queue, int(tag))
        del self.queues[link.queue][int(tag)]


if __name__ == "__main__":
    manager = QueueManager()
    manager.queues = collections.defaultdict(dict)  # for the conformance suite and the chaos campaign, every queue exists
    manager.main()

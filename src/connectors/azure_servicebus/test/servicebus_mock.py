"""A mock of Azure Service Bus, after Microsoft's pages "AMQP 1.0 protocol guide", "Request-response-based operations",
"Message sessions", "AMQP errors", "Throttling" and "Quotas". Where they leave a choice, it takes the one that is harder
for a client. Every entity has partitions for its locks. Transactions, deferral and rules are missing."""

import base64
import collections
import copy
import hmac
import json
import re
import time
import urllib.parse
import uuid

from amqp_peer.server import ACCEPTED, MODIFIED, REJECTED, Refusal, Server
from amqp_peer.wire import Array, Int, Message, Symbol, Timestamp, UInt, ULong, encode, padded

KEY = "bW9jaytrZXk+/w=="
RIGHTS = {"all": {"Send", "Listen"}, "send": {"Send"}, "listen": {"Listen"}}  # by the name of the key
BATCH_FORMAT = 0x80013700
PARTITIONS = 16
SESSION_FILTER = Symbol("com.microsoft:session-filter")
SCHEDULED, PARTITION = "x-opt-scheduled-enqueue-time", "x-opt-partition-key"
BUSY = ("com.microsoft:server-busy", "The entity is being throttled. Error code: 50009. Please wait 2 seconds.")
STATUS = {"amqp:unauthorized-access": 401, "amqp:not-found": 404, "com.microsoft:message-not-found": 404,
          "com.microsoft:message-lock-lost": 410, "com.microsoft:session-lock-lost": 410, BUSY[0]: 503}  # fmt: skip


def path_of(address):
    """Entity names ignore case, and can come as a URI."""
    return re.sub(r"^\w+://[^/]*/?", "", address).lower().rstrip("/")


def covers(scope, path):
    return not scope or (path + "/").startswith(scope + "/")


def array_of(kind, value):
    assert type(value) is Array and all(type(one) is kind for one in value), f"not an array of {kind}: {value}"
    return value


class Entity:
    def __init__(self, path, lock_s=60, sessions=False, detects=False, deliveries_max=10, size_max=256 << 10):
        self.path, self.lock_s, self.sessions, self.detects = path, lock_s, sessions, detects
        self.deliveries_max, self.size_max = deliveries_max, size_max
        self.messages, self.scheduled = {}, {}  # by sequence number
        self.ids, self.owners = set(), {}
        self.subscriptions = self.dead = None
        self.transfers = []  # the number of messages in each

    def all(self):
        return list(self.messages.values())

    def texts(self):
        return [one.text for one in self.all()]


class ServiceBus(Server):
    mechanisms = ("MSSBCBS", "PLAIN", "ANONYMOUS", "EXTERNAL")

    def __init__(self):
        super().__init__()
        self.entities, self.locks, self.number = {}, {}, 0
        self.counts = collections.Counter()  # of operations and events
        self.faults = collections.defaultdict(list)  # by operation: the next refusals; None lets one pass
        self.jwts = set()  # that were accepted
        self.skew_s = 0  # of its clock
        self.session_wait_s = 65

    def connection_string(self, name="all", key=KEY):
        return f"Endpoint=sb://127.0.0.1:{self.port};SharedAccessKeyName={name};SharedAccessKey={key};UseDevelopmentEmulator=true;"

    def now(self, after_s=0):
        return Timestamp((time.time() + self.skew_s + after_s) * 1000)

    def queue(self, name, **settings):
        entity = self.entities[name.lower()] = Entity(name.lower(), **settings)
        for suffix in ("/$transfer/$deadletterqueue", "/$deadletterqueue"):
            entity.dead = self.entities[entity.path + suffix] = Entity(entity.path + suffix, entity.lock_s)
        return entity

    def topic(self, name, *subscriptions):
        self.queue(name).subscriptions = [self.queue(f"{name}/Subscriptions/{one}") for one in subscriptions]
        return self.entities[name].subscriptions

    def put(self, entity, body, **fields):
        self.call(self.take, entity, Message(body, **fields))

    def find(self, path):
        if path not in self.entities:
            raise Refusal("amqp:not-found", f"The messaging entity '{path}' could not be found.")
        return self.entities[path]

    def count(self, operation):
        self.counts[operation] += 1
        if self.faults[operation] and (fault := self.faults[operation].pop(0)):
            raise Refusal(*fault)

    # Claims-based security

    def login(self, mechanism, _):
        return mechanism in ("ANONYMOUS", "MSSBCBS")

    def opened(self, connection):
        assert connection.hostname, "the OPEN frame must name the namespace"
        connection.tokens = {}

    def put_token(self, link, request):
        assert request.application["type"] in ("servicebus.windows.net:sastoken", "jwt") and type(request.body) is str
        if request.application["type"] == "jwt" and not request.body.startswith("SharedAccessSignature"):
            return self.put_jwt(link, request)
        kind, _, text = request.body.partition(" ")
        token = dict(part.split("=") for part in text.split("&"))
        signature = base64.b64encode(hmac.digest(KEY.encode(), f"{token['sr']}\n{token['se']}".encode(), "sha256"))
        audience = path_of(request.application["name"])
        signed = urllib.parse.unquote_plus(token["sig"]) == signature.decode()
        for wrong, description in (
            (kind != "SharedAccessSignature" or token["skn"] not in RIGHTS or not signed, "InvalidSignature"),
            (int(token["se"]) * 1000 <= self.now(), "ExpiredToken"),
            (not covers(path_of(urllib.parse.unquote_plus(token["sr"])), audience), "InvalidAudience"),
        ):
            if wrong:
                raise Refusal("amqp:unauthorized-access", description)
        link.connection.tokens[audience] = (int(token["se"]) * 1000, RIGHTS[token["skn"]])

    def put_jwt(self, link, request):
        """A token of Entra ID; its signature is not checked."""
        claims = json.loads(base64.urlsafe_b64decode(request.body.split(".")[1] + "=="))
        if claims["aud"] != "https://servicebus.azure.net/.default" or claims["exp"] * 1000 <= self.now():
            raise Refusal("amqp:unauthorized-access", "InvalidAudience or ExpiredToken")
        self.jwts.add(request.body)
        link.connection.tokens[path_of(request.application["name"])] = (claims["exp"] * 1000, RIGHTS["all"])

    def rights(self, link):
        tokens = link.connection.tokens.items()
        return {one for scope, (end, rights) in tokens if covers(scope, link.path) and end > self.now() for one in rights}

    def demand(self, link, right):
        if right not in self.rights(link):
            raise Refusal("amqp:unauthorized-access", f"'{right}' claim(s) are required to perform this operation.")

    # Links

    def attach(self, link):
        link.path, link.entity, link.group, link.replies = path_of(link.address), None, None, []
        link.node = link.path.endswith(("$cbs", "$management"))
        if link.path == "$cbs":
            return link.accept()
        self.count("attach")
        entity = link.entity = self.find(link.path.removesuffix("/$management"))
        if link.node:
            return link.accept()
        self.demand(link, "Listen" if link.consumes else "Send")
        if not link.consumes:
            if "/subscriptions/" in link.path or not entity.dead:
                raise Refusal("amqp:not-allowed", "Cannot send to this entity.")
            return link.accept(entity.size_max)
        filters = link.terminus[7] or {}
        if entity.subscriptions is not None:
            raise Refusal("amqp:not-allowed", "Cannot create a message receiver on a topic.")
        if entity.sessions != (SESSION_FILTER in filters):
            raise Refusal("amqp:not-allowed", "The entity and the receiver differ in whether they require sessions.")
        assert (link.send_mode, link.receive_mode or 0) in ((0, 1), (1, 0)), "neither peek-lock nor receive-and-delete"
        if not entity.sessions:
            return link.accept(entity.size_max)
        wait = link.properties.get("com.microsoft:timeout", UInt(65000))
        assert type(wait) is UInt
        link.until = self.now(min(wait / 1000, self.session_wait_s))
        wanted = getattr(filters[SESSION_FILTER], "value", filters[SESSION_FILTER])
        if wanted in entity.owners:
            raise Refusal("com.microsoft:session-cannot-be-locked", "The session is locked by another receiver.")
        return None if wanted is None else self.lock_session(link, wanted)

    def lock_session(self, link, group):
        link.group, link.until, link.last = group, self.now(link.entity.lock_s), 0
        link.entity.owners[group] = link
        link.terminus[7] = {SESSION_FILTER: group}
        ticks = link.until * 10_000 + 621_355_968_000_000_000
        link.accept(link.entity.size_max, {Symbol("com.microsoft:locked-until-utc"): ticks})

    def detached(self, link, counted=False):
        """A session is free at once. The lock of a single message stays until it expires."""
        if link.group is not None and link.entity.owners.pop(link.group, None):
            for token in [token for token, message in self.locks.items() if message.link is link]:
                self.unlock(token, counted)

    # Sending

    def receive(self, link, data, form):
        message = Message.parse(data)
        if link.node:
            return self.request(link, message)
        self.count("send")
        assert form in (0, BATCH_FORMAT), f"the message format {form}"
        messages = [Message.parse(one.value) for one in message.sections] if form else [message]
        self.check(link.entity, messages, len(data), form)
        assert (message.group, message.annotations.get(PARTITION)) == (messages[0].group, messages[0].annotations.get(PARTITION))
        link.entity.transfers.append(len(messages))
        for one in messages:
            self.take(link.entity, one)
        if self.faults["confirm"] and self.faults["confirm"].pop():
            link.connection.cut()
        return None

    def check(self, entity, messages, size, batch):
        if size > (min(entity.size_max, 1 << 20) if batch else entity.size_max) or len(messages) > 4500:
            raise Refusal("amqp:link:message-size-exceeded", f"{size} bytes in {len(messages)} messages exceed the limit.")
        if len({(one.group, one.annotations.get(PARTITION)) for one in messages}) > 1:
            raise Refusal("amqp:not-allowed", "Batching messages with distinct SessionId or PartitionKey is not supported.")
        for one in messages:
            if entity.sessions and one.group is None:
                raise Refusal("amqp:not-allowed", "The SessionId was not set on a message.")
            if any(len(str(text)) > 128 for text in (one.id, one.group)) or len(encode(one.application)) > 64 << 10:
                raise Refusal("com.microsoft:argument-out-of-range", "A property is too long.")
            if any(isinstance(value, (list, dict)) for value in one.application.values()):
                raise Refusal("com.microsoft:argument-error", "An application property has an unsupported type.")

    def take(self, entity, message):
        """The sequence number. A duplicate gets one too, which means nothing."""
        self.number += 1
        message.id = message.id or uuid.uuid4().hex
        if entity.detects and message.id in entity.ids:
            self.count("duplicate")
        elif message.annotations.get(SCHEDULED, 0) > self.now():
            assert type(message.annotations[SCHEDULED]) is Timestamp
            entity.scheduled[self.number] = message
        else:
            self.enqueue(entity, message)
        entity.ids.add(message.id)
        return self.number

    def enqueue(self, entity, message):
        self.number += 1
        for target in [entity] if entity.subscriptions is None else entity.subscriptions:
            self.record(target.path, self.number, message)
            self.restore(target.path, self.number, copy.copy(message))

    def restore(self, path, number, message):
        message.entity, message.number, message.link = self.find(path), number, None
        message.annotations = message.annotations | {"x-opt-sequence-number": number, "x-opt-enqueued-time": self.now()}
        if not (message.created and message.expires):
            message.expires = message.ttl and self.now(message.ttl / 1000)
        message.entity.messages[number] = message

    # Receiving

    def turn(self):
        now = self.now()
        for connection in list(self.connections):
            if connection.container and not connection.tokens and time.monotonic() > connection.began + 20:
                connection.close("amqp:connection:forced", "No token was put within 20 seconds.")
        for entity in [one for one in list(self.entities.values()) if one.scheduled]:
            for number in [number for number, one in entity.scheduled.items() if one.annotations[SCHEDULED] <= now]:
                self.enqueue(entity, entity.scheduled.pop(number))
        for token in [token for token, one in self.locks.items() if one.link.group is None and one.until <= now]:
            self.count("lock expired")
            self.unlock(token, True)
        for link in self.links():
            if link.entity and not self.rights(link):
                self.count("token expired")
                link.detach("amqp:unauthorized-access", "The token has expired.")
            elif link.node:
                while link.replies and link.credit > 0:
                    link.deliver(link.replies.pop(0), encode(ULong(link.count)), settled=True)
            elif not link.attached:
                free = next((one.group for one in link.entity.all() if one.group not in link.entity.owners), None)
                if free is not None:
                    self.lock_session(link, free)
                elif link.until <= now:
                    self.count("no session")
                    link.detach("com.microsoft:timeout", "The operation did not complete within the allotted timeout.")
            elif link.group is not None and link.until <= now:
                self.count("lock expired")
                self.detached(link, True)
                link.detach("com.microsoft:session-lock-lost", "The session lock has expired.")
            elif link.consumes and link.credit > 0:
                self.feed(link)

    def feed(self, link):
        messages = link.entity.all()
        if link.group is not None:  # an abandoned message comes again behind the others
            messages = sorted((one for one in messages if one.group == link.group), key=lambda one: one.number <= link.last)
        for message in messages:
            if link.credit <= 0:
                return
            if message.link:
                continue
            token, link.last = uuid.uuid4(), message.number
            if link.send_mode == 1:
                self.remove(message)
            else:
                self.locks[token], message.link = message, link
                message.until = message.annotations["x-opt-locked-until"] = self.now(link.entity.lock_s)
            link.deliver(message, token.bytes_le, settled=link.send_mode == 1)

    def remove(self, message):
        self.record(message.entity.path, message.number)
        del message.entity.messages[message.number]

    def locked(self, token):
        if token not in self.locks:
            raise Refusal("com.microsoft:message-lock-lost", "The lock supplied is invalid.")
        return self.locks[token]

    def unlock(self, token, counted):
        message = self.locked(token)
        del self.locks[token]
        message.link = None
        message.deliveries += counted
        if message.entity.dead and message.deliveries >= message.entity.deliveries_max:
            self.dead_letter(message, "MaxDeliveryCountExceeded", "The message could not be consumed.")
        return message

    def dead_letter(self, message, reason, description, properties=None):
        assert message.entity.dead, "a dead letter cannot be dead-lettered"
        assert len(reason or "") <= 4096 and len(description or "") <= 4096
        message.application = message.application | (properties or {})
        message.application |= {"DeadLetterReason": reason, "DeadLetterErrorDescription": description}
        self.enqueue(message.entity.dead, message)
        self.remove(message)

    def outcome(self, link, tag, state):
        if state is None:
            return None
        self.count("settle")
        fields = padded(state.value)
        assert state.code != MODIFIED or not fields[1], "undeliverable-here defers a message"
        why = padded(fields[0].value) if state.code == REJECTED and fields[0] else [None]
        dead = why[0] == "com.microsoft:dead-letter"
        token = uuid.UUID(bytes_le=tag)
        if state.code == MODIFIED and fields[2]:
            self.locked(token).application = self.locked(token).application | {str(name): value for name, value in fields[2].items()}
        message = self.unlock(token, state.code in (MODIFIED, REJECTED) and not dead)
        if state.code == ACCEPTED:
            self.remove(message)
        elif dead:
            self.dead_letter(message, why[2].get("DeadLetterReason"), why[2].get("DeadLetterErrorDescription"), why[2])
        return state._replace(value=[])  # a rejection without an error confirms a dead letter

    # Requests to $cbs and $management

    def request(self, link, request):
        """The reply goes to the link with the target reply-to. A link without a target address is known by its name."""
        assert request.id is not None, "a request needs a message-id"
        (back,) = [
            one for one in link.connection.links()
            if one.consumes and one.path == link.path
            and ((padded(one.target.value)[0] or one.name) == request.reply_to if request.reply_to else one.session is link.session)
        ]  # fmt: skip
        assert type(request.application.get("com.microsoft:server-timeout", UInt())) is UInt
        operation = request.application["operation"]
        assert operation == "put-token" if link.path == "$cbs" else operation.startswith("com.microsoft:")
        operation = operation.removeprefix("com.microsoft:")
        body, status = None, [Int(200 if link.entity else 202), "OK", None]
        try:
            self.count(operation)
            if link.entity:
                self.demand(link, "Send" if "schedule" in operation else "Listen")
            body = getattr(self, operation.replace("-", "_"))(link, request)
        except Refusal as refusal:
            status = [Int(STATUS.get(refusal.args[0], 400)), refusal.args[1], Symbol(refusal.args[0])]
        names = ("statusCode", "statusDescription", "errorCondition") if link.entity else ("status-code", "status-description")
        back.replies.append(Message(body, correlation_id=request.id, application=dict(zip(names, status, strict=False))))

    def tokens(self, request):
        tokens = array_of(uuid.UUID, request.body["lock-tokens"])
        if len({self.locked(token).number % PARTITIONS for token in tokens}) > 1:
            raise Refusal("amqp:not-allowed", "Batching lock tokens for different partitions is not supported.")
        return tokens

    def renew_lock(self, link, request):
        assert not link.entity.sessions, "messages of a session have no locks of their own"
        messages = [self.locked(token) for token in self.tokens(request)]
        for message in messages:
            message.until = self.now(link.entity.lock_s)
        return {"expirations": Array(one.until for one in messages)}

    def renew_session_lock(self, link, request):
        owner = link.entity.owners.get(request.body["session-id"])
        if not owner or owner.connection is not link.connection:
            raise Refusal("com.microsoft:session-lock-lost", "The session lock has expired.")
        assert request.application.get("associated-link-name", owner.name) == owner.name
        owner.until = self.now(link.entity.lock_s)
        return {"expiration": owner.until}

    def update_disposition(self, _, request):
        status = request.body["disposition-status"]
        assert status in ("completed", "abandoned", "suspended")
        for token in self.tokens(request):
            message = self.unlock(token, status == "abandoned")
            if status == "completed":
                self.remove(message)
            elif status == "suspended":
                self.dead_letter(message, request.body.get("deadletter-reason"), request.body.get("deadletter-description"),
                                 request.body.get("properties-to-modify"))

    def schedule_message(self, link, request):
        entries = request.body["messages"]
        messages = [Message.parse(one["message"]) for one in entries]
        for entry, message in zip(entries, messages, strict=True):
            assert (entry["message-id"], entry.get("session-id")) == (message.id, message.group)
            assert SCHEDULED in message.annotations
        self.check(link.entity, messages, len(encode(request.body)), len(messages) > 1)
        return {"sequence-numbers": Array(self.take(link.entity, one) for one in messages)}

    def cancel_scheduled_message(self, link, request):
        for number in array_of(int, request.body["sequence-numbers"]):
            if not link.entity.scheduled.pop(number, None):
                raise Refusal("com.microsoft:message-not-found", "The scheduled message was not found.")


class PremiumNamespace(ServiceBus):
    """For the conformance suite and the chaos campaign: every queue exists."""

    def find(self, path):
        name = path.partition("/$")[0]
        if name not in self.entities:
            deliveries_max = 2 if name.startswith("limited") else 2000
            self.queue(name, lock_s=10, sessions=name == "chaos", deliveries_max=deliveries_max, size_max=100 << 20)
        return super().find(path)


if __name__ == "__main__":
    PremiumNamespace().main()

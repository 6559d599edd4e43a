"""Generates routes as a newcomer writes them: a source that keeps its messages, steps that hold, copy or handle them, and a target.

An option is written only if a step needs it, or to shorten a wait. Each input is a text of two tokens, such as `r7k1n2a,r7k1n2b`
for the second input of key 1 of route 7. A token that reaches a target is an effect."""
import dataclasses
import os
import random

KEYS, INPUTS_PER_KEY = 2, 3
SOON = "maximumAttempts=2&initialDelay=20ms&maxDelay=200ms&maxPollDelay=200ms"  # so that an outage outlasts every retry
LOG = {"log": "failed: ${exception.message}"}
NOTE = {"to": "sql:INSERT INTO notes (body) VALUES (:#${body})"}
BROKERS = {"kafka": "DROM_TEST_KAFKA", "rabbitmq": "DROM_TEST_RABBITMQ", "nats": "DROM_TEST_NATS"}
SOURCES = ("outbox", "outbox", "file", "poll", "queue")
TARGETS = ("http", "http", "webhook", "sql", "file", "outbox", "transaction", "inbox", "inbox by id")
HANDLERS = (None, None, None, "logs", "continues", "log channel", "retries", "stores", "alerts", "calls an alert", "names a class")
STEPS = ("direct", "seda", "seda", "workers", "durable", "split", "tolerant split", "multicast", "catch", "breaker", "fallback",
         "aggregate", "resequence", "threads", "throttle", "filter", "guard", "stored send", "computed", "followed", "failover", "merged")
GIVES_UP_ORDER = {"workers", "threads", "resequence", "durable", "queue", "file", "poll"}


@dataclasses.dataclass(frozen=True)
class Shape:
    number: int
    source: str
    steps: tuple
    target: str
    handler: str | None

    @classmethod
    def of(cls, seed, number, brokers=()):
        dice = random.Random(f"{seed}/{number}")
        steps = tuple(dice.choice(STEPS) for _ in range(dice.choice((0, 1, 1, 2, 2, 3))))
        if "merged" in steps:  # a later step would go on with the null of a branch, which makes that branch optional
            steps = tuple(step for step in steps if step != "followed")
        return cls(number, dice.choice(SOURCES + brokers * 3), steps, dice.choice(TARGETS + brokers), dice.choice(HANDLERS))

    def simpler(self):
        yield from (dataclasses.replace(self, steps=self.steps[:i] + self.steps[i + 1:]) for i in range(len(self.steps)))
        if self.handler:
            yield dataclasses.replace(self, handler=None)

    @property
    def name(self):
        return f"r{self.number}"

    @property
    def keeps_order(self):
        """A dead letter that the route has asked for is passed by later messages."""
        return not GIVES_UP_ORDER & {self.source, *self.steps} and self.handler != "stores"

    @property
    def runs_once(self):
        """The body differs if a redelivery forms another group."""
        return self.target.startswith("inbox") and "aggregate" not in self.steps

    @property
    def inbox_key(self):
        """The id that the manual names, where the message has one."""
        if self.target == "inbox" or self.source in ("file", "poll") or "aggregate" in self.steps:
            return "${body}"
        return "${header.CamelDeliveryId}" if self.source == "queue" else "${header.eventId}"

    def inputs(self):
        """Pairs of key and text."""
        return [(f"k{key}", ",".join(f"{self.name}k{key}n{n}{part}" for part in "ab"))
                for n in range(INPUTS_PER_KEY) for key in range(KEYS)]


class Writer:
    """Writes the file of one shape. `place` is unique on the brokers."""

    def __init__(self, shape, url, folder, place):
        self.shape, self.url, self.folder, self.place = shape, url, folder, place
        self.items, self.count, self.topics = [], 0, []

    def write(self):
        steps = self.target()
        for step in reversed(self.shape.steps):
            steps = self.around(step, steps)
        self.source(steps)
        return self.handler() + self.items

    def fresh(self):
        self.count += 1
        return f"{self.shape.name}_{self.count}"

    def route(self, uri, steps):
        self.items.append({"route": {"id": self.fresh(), "from": {"uri": uri, "steps": steps}}})

    def through(self, uri, steps, source_options=""):
        self.route(uri + source_options, steps)
        return [{"to": uri}]

    def broker(self, kind, steps):
        name, address = f"{self.place}_{self.fresh()}", os.environ[BROKERS[kind]]
        if kind == "kafka":
            self.topics.append(name)
            return self.through(f"kafka:{name}?brokers={address}", steps, f"&groupId={name}&sessionTimeoutMs=6000&heartbeatIntervalMs=1000")
        if kind == "nats":
            uri = f"nats:{name}?servers={address}&jetstreamEnabled=true&jetstreamName={name}"
            return self.through(uri, steps, f"&durableName={name}&ackWait=5s")
        server = address.split("@")[1].rstrip("/")
        self.route(f"rabbitmq:default?addresses={server}&queues={name}", steps)
        return [{"to": f"rabbitmq:default?addresses={server}&routingKey={name}"}]

    def source(self, steps):
        name, kind = self.shape.name, self.shape.source
        if kind == "file":
            self.route(f"file:{self.folder}/{name}?delete=true&initialDelay=0&delay=200&readLockCheckInterval=100",
                       [{"convertBodyTo": "String"}, *steps])
        elif kind == "poll":
            mark = "onConsume=UPDATE polled SET done = 1 WHERE id = :#id"
            self.route(f"sql:SELECT id, body FROM polled WHERE route = '{name}' AND done = 0 ORDER BY id?{mark}&initialDelay=0&delay=200",
                       [{"setBody": {"simple": "${body[body]}"}}, *steps])
        else:
            first = steps if kind == "outbox" else self.around("durable", steps) if kind == "queue" else self.broker(kind, steps)
            self.route(f"outbox:{name}?{SOON}", first)

    def target(self):
        kind, call = self.shape.target, {"to": f"{self.url}/effect?httpMethod=POST"}
        insert = {"to": "sql:INSERT INTO effects (body) VALUES (:#${body})"}
        hook = {"to": f"webhook:{self.url}/effect?allowPrivateAddresses=true"}
        if kind in BROKERS:
            return self.broker(kind, [call])
        if kind == "outbox":
            return self.through(f"outbox:{self.fresh()}", [call], f"?{SOON}")
        return {
            "http": [call],
            "webhook": [hook],
            "sql": [insert],
            "file": [{"to": f"file:{self.folder}/out?fileName=${{uuid}}"}],
            "transaction": [{"transacted": {"steps": [NOTE, hook]}}],
            "inbox": [{"transacted": {"steps": [self.inbox([insert], self.shape.inbox_key)]}}],
        }[kind.removesuffix(" by id")]

    def inbox(self, steps, key="${body}"):
        return {"idempotentConsumer": {"name": self.fresh(), "simple": key, "idempotentRepository": "inbox", "steps": steps}}

    def around(self, step, steps):
        if step in ("direct", "seda"):
            return self.through(f"{step}:{self.fresh()}", steps)
        if step == "workers":
            return self.through(f"seda:{self.fresh()}", steps, "?concurrentConsumers=3")
        if step == "durable":
            return self.through(f"seda:{self.fresh()}?durable=true", steps)
        if step == "computed":
            name = self.fresh()
            self.route(f"direct:{name}", steps)
            return [{"setHeader": {"name": "next", "constant": name}}, {"toD": "direct:${header.next}"}]
        if step == "stored send":
            return [{"transacted": {"steps": [NOTE, *self.around("seda", steps)]}}]
        if step == "throttle":
            return [{"throttle": {"constant": 50, "timePeriodMillis": 100}}, *steps]
        if step == "followed":
            return [*steps, {"to": f"{self.url}/other?httpMethod=GET"}]
        if step == "guard":
            return [self.inbox(steps)]
        opens_soon = {"minimumNumberOfCalls": 2, "slidingWindowSize": 2, "waitDurationInOpenState": "500ms"}
        breaker = {"resilience4jConfiguration": opens_soon, "steps": steps}
        group = {"correlationExpression": {"constant": "all"}, "aggregationStrategy": "joined", "completionSize": 4,
                 "completionTimeout": 150}
        return [{
            "split": {"split": {"tokenize": ",", "steps": steps}},
            "tolerant split": {"split": {"tokenize": ",", "maxFailedRecords": 10, "steps": steps}},
            "multicast": {"multicast": {"steps": [{"to": "log:copy?level=OFF"}, {"pipeline": {"steps": steps}}]}},
            "catch": {"doTry": {"steps": steps, "doCatch": [{"exception": ["java.lang.Exception"], "steps": [LOG]}]}},
            "failover": {"loadBalance": {"failoverLoadBalancer": {}, "steps": [{"pipeline": {"steps": steps}}, {"to": "log:failed"}]}},
            "merged": {"multicast": {"aggregationStrategy": "MergeByName", "steps": [{"pipeline": {"id": self.fresh(), "steps": steps}}]}},
            "breaker": {"circuitBreaker": breaker},
            "fallback": {"circuitBreaker": breaker | {"onFallback": {"steps": [LOG]}}},
            "aggregate": {"aggregate": group | {"steps": steps}},
            "resequence": {"resequence": {"simple": "${body}", "batchConfig": {"batchTimeout": 150}, "steps": steps}},
            "threads": {"threads": {"poolSize": 3, "steps": steps}},
            "filter": {"filter": {"simple": "${body} contains 'k'", "steps": steps}},
        }[step]]

    def handler(self):
        every, yes = {"exception": ["java.lang.Exception"]}, {"constant": "true"}
        again = {"redeliveryPolicy": {"maximumRedeliveries": 2, "redeliveryDelay": 10}}
        return {
            None: [],
            "logs": [{"onException": every | {"handled": yes, "steps": [LOG]}}],
            "alerts": [{"onException": every | {"handled": yes, "steps": [{"to": "sql:INSERT INTO notes (body) VALUES (:#${routeId})"}]}}],
            "calls an alert": [{"onException": every | {"handled": yes, "steps": [{"to": f"direct:{self.shape.name}_alert"}]}},
                               {"from": {"uri": f"direct:{self.shape.name}_alert", "steps": [{"setBody": {"constant": "failed"}}, NOTE]}}],
            "names a class": [{"onException": {"exception": ["HttpOperationFailedException", "java.sql.SQLException"], "handled": yes}}],
            "continues": [{"onException": every | {"continued": yes}}],
            "retries": [{"onException": every | again | {"handled": yes, "steps": [{"to": "log:failed"}]}}],
            "log channel": [{"errorHandler": {"deadLetterChannel": {"deadLetterUri": "log:dead"}}}],
            "stores": [{"errorHandler": {"deadLetterChannel": {"deadLetterUri": "sql:INSERT INTO kept (body) VALUES (:#${body})"}}}],
        }[self.shape.handler]

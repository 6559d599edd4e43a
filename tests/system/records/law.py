"""Generated records go from each broker through each shape of route to each broker.

Each must arrive as it was sent, or its loss is reported with E0827. No shape may lose more than the plain route.
DROM_RECORDS_SEED chooses the records, and DROM_GOLDEN_UPDATE=1 writes the table of docs/reference/records.md."""

import gzip
import os
import random
import re
import subprocess
from collections import Counter, defaultdict
from dataclasses import replace
from pathlib import Path

from amqp_peer.case import route, throw, when
from brokers import BrokerCase, Kafka, Nats, RabbitMq, Record, Redis
from rig import TIMEOUT_S, poll

SEED = int(os.environ.get("DROM_RECORDS_SEED") or 2)
PAGE = Path(__file__).parents[3] / "docs/reference/records.md"
ALL = ("kafka", "rabbitmq", "redis", "nats")


def word(dice):
    return bytes(dice.choices(b"abcdefghijklmnopqrstuvwxyz0123456789", k=dice.randint(6, 12)))


def binary(dice):
    return b"\xff\x00" + dice.randbytes(dice.randint(4, 12))


def header(name, make):
    return lambda record, dice: replace(record, headers=(*record.headers, *((name, value) for value in make(dice))))


def prop(name, make):
    return lambda record, dice: replace(record, properties=tuple(sorted((*record.properties, (name, make(dice))))))


def compressed(record, dice):
    return prop("content_encoding", lambda _: "gzip")(replace(record, body=gzip.compress(word(dice), mtime=0)), dice)


# The name in the table, the sources that can have it, and what it does to a record. Later ones do not undo earlier ones.
PARTS = [
    ("binary body", ALL, lambda record, dice: replace(record, body=binary(dice))),
    ("empty body", ALL, lambda record, _: replace(record, body=b"")),
    ("key", ALL, lambda record, dice: replace(record, key=word(dice) + "ü".encode())),
    ("binary key", ALL, lambda record, dice: replace(record, key=binary(dice))),
    ("empty key", ["kafka"], lambda record, _: replace(record, key=b"")),
    ("tombstone", ["kafka"], lambda record, dice: replace(record, body=None, key=word(dice))),
    ("header", ALL, header("h-a", lambda dice: [word(dice)])),
    ("binary header", ALL, header("h-b", lambda dice: [binary(dice)])),
    ("empty header", ALL, header("h-c", lambda _: [b""])),
    ("repeated header", ["kafka", "redis"], header("h-d", lambda dice: [word(dice), binary(dice), word(dice)][:dice.randint(2, 3)])),
    ("content encoding", ["rabbitmq"], compressed),
    ("correlation id", ["rabbitmq"], prop("correlation_id", lambda dice: word(dice).decode())),
    ("type", ["rabbitmq"], prop("type", lambda dice: word(dice).decode())),
    ("priority", ["rabbitmq"], prop("priority", lambda dice: dice.randint(1, 9))),
    ("expiration", ["rabbitmq"], prop("expiration", lambda dice: str(dice.randint(10**7, 10**8)))),
    ("application id", ["rabbitmq"], prop("app_id", lambda dice: word(dice).decode())),
]


def generate(source, dice):
    """Pairs of a part and a record. Each part has two neighbours, which groups and batches take together; then come mixtures."""
    parts = [(name, change) for name, sources, change in PARTS if source in sources]
    out = [(name, change(Record(word(dice)), dice)) for name, change in dice.sample(parts, len(parts)) for _ in range(2)]
    for _ in range(6):
        record = Record(word(dice))
        for _, change in (part for part in parts if dice.random() < 0.3):
            record = change(record, dice)
        out.append(("", record))
    return out


def send(target):
    """A record that is refused goes with the option that accepts the loss."""
    accepting = {"to": {"uri": target, "parameters": {"keepEnvelope": False}}}
    return {"doTry": {"steps": [{"to": target}], "doCatch": [{"exception": ["data"], "steps": [accepting]}]}}


def shapes(source, targets):
    """The name of each route, and its items."""
    for shape in ["plain", "group", "stored", "outbox", "letter", *["batch", "batchletter"] * (source.name == "kafka")]:
        via = f"{source.name}_{shape}"
        uri = source.source(via)
        # The metric of guesses names the route, so each send has one.
        items = [{"route": {"id": f"{via}_{one.name}"} | route(f"direct:{via}_{one.name}", send(one.target))} for one in targets]
        steps = [{"setHeader": {"name": "via", "constant": via}}, *({"to": f"direct:{via}_{one.name}"} for one in targets)]
        split, count = {"split": {"simple": "${body}", "steps": steps}}, 1
        if "batch" in shape:
            uri, steps, count = uri + "&batching=true&maxPollRecords=2", [split], "${header.kafka.batchSize}"
        if shape in ("group", "stored"):
            group = {"correlationExpression": {"constant": "all"}, "aggregationStrategy": "GroupedBody", "completionSize": 2}
            if shape == "stored":
                items.append({"beans": [{"name": via, "type": "drom.sqlAggregationRepository", "properties": {"repositoryName": via}}]})
                group["aggregationRepository"] = via
            steps = [{"aggregate": {**group, "steps": [split]}}]
        if shape == "outbox":
            items.append(route("outbox:" + via, *steps))
            steps = [{"to": "outbox:" + via}]
        own = {"id": via}
        if "letter" in shape:
            own["errorHandler"] = {"deadLetterChannel": {"deadLetterUri": "dead-letters:all"}}
            steps = [when("${variable.global:mended} == null", {"log": f"dead {count}"}, throw()), *steps]
        yield via, [*items, {"route": own | route(uri, *steps)}]


class Law(BrokerCase):
    def run_routes(self, brokers, sent):
        """What has arrived, and how many losses were reported, by route and target."""
        routes = {via: items for source in brokers for via, items in shapes(source, brokers)}
        mend = route("platform-http:/mend", {"setVariable": {"name": "global:mended", "constant": "yes"}})
        drom = self.start(mend, *(item for items in routes.values() for item in items))
        for source in brokers:
            source.send([record for _, record in sent[source.name]])
        size = {via: len(sent[via.split("_")[0]]) for via in routes}
        letters = sum(count for via, count in size.items() if "letter" in via)
        drom.while_running(lambda: sum(map(int, re.findall(r"\] dead (\d+)", drom.log()))) >= letters, "the dead letters", 0.2)
        drom.request("POST", "/mend")
        arrived = {(via, name): Counter() for via in routes for name in ALL}

        def is_complete():
            for target in brokers:
                for via, record in target.read():
                    arrived[via, target.name][record] += 1
            return all(got.total() >= size[way[0]] for way, got in arrived.items())

        # The last letter can be stored after its line in the log.
        for _ in range(4):
            subprocess.run([self.program, "dlq", "retry", "--all", "--url", self.folder / "db"], capture_output=True, check=False)
            if poll(is_complete, TIMEOUT_S / 4, 0.2):
                break
        reported = self.reported()
        return arrived, {(via, name): reported[via] + reported[f"{via}_{name}"] for via, name in arrived}

    def test_a_record_arrives_as_it_was_sent_or_is_reported(self):
        dice, brokers = random.Random(SEED), [kind(self) for kind in (Kafka, RabbitMq, Redis, Nats)]
        sent = {name: generate(name, dice) for name in ALL}
        arrived, reported = self.run_routes(brokers, sent)
        faults, verdicts = [], defaultdict(set)
        for (via, target), got in arrived.items():
            source, shape = via.split("_")
            lost = Counter(record for _, record in sent[source]) - got
            if got.total() != len(sent[source]):
                faults.append(f"{via} to {target}: {got.total()} of {len(sent[source])} records have arrived")
            elif lost.total() > reported[via, target] or (shape == "plain" and lost.total() != reported[via, target]):
                faults.append(f"{via} to {target}: {reported[via, target]} losses were reported, but these have changed: {list(lost)}")
            else:
                whole = arrived[f"{source}_plain", target] & lost
                missed = [one for one in whole if (shape, one.key) != ("outbox", b"")]
                faults += [f"{via} to {target}: changes {one}, which the plain route passes on" for one in missed[:1]]
            for part, record in sent[source] if shape == "plain" else []:
                verdicts[part, target].add(record not in lost)
        if faults:
            self.fail("\n".join(["", *faults, f"To repeat it: DROM_RECORDS_SEED={SEED} ./dev test records.law"]))
        self.check_page(verdicts)

    def check_page(self, verdicts):
        def cell(part, target):
            return "kept" if verdicts[part, target] == {True} else "reported"

        rows = ["| Part of a record | Kafka | RabbitMQ | Redis stream | JetStream |", "|---|---|---|---|---|"]
        rows += [f"| {part} | {' | '.join(cell(part, target) for target in ALL)} |" for part, _, _ in PARTS]
        page = PAGE.read_text()
        fresh = re.sub(r"\| Part of a record \|.*\n(\|.*\n)*", "\n".join(rows) + "\n", page)
        if os.environ.get("DROM_GOLDEN_UPDATE"):
            PAGE.write_text(fresh)
        else:
            self.assertEqual(page, fresh, "the table has changed; if that is meant, run this test with DROM_GOLDEN_UPDATE=1")

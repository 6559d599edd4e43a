"""Backlogs that move to a broker. A program is frozen while its backlog is written; the clock runs until all has arrived."""
import json
import statistics
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial

import documents
import psycopg  # type: ignore[import-not-found]
from channels import PREFETCH, Outbox, Queue, Record, Topic, kafka, plain, rabbit
from confluent_kafka import OFFSET_END  # type: ignore[import-not-found]
from programs import DEBEZIUM, SPRING, Program, camel, drom, filled, free_port, java, new_file
from results import SCALE, Race, require_equal

SAMPLE, COMMITS = 2000, 300
JQ = ('- setBody: { jq: "{id, customer, total: (.items | map(.n * .price) | add), bulk: [.items[] | select(.n > 7) | .sku]}" }\n'
      "        - marshal: { json: {} }")


@dataclass
class Mover:
    program: Program
    source: Topic | Queue | Outbox
    target: Topic | Queue

    def rate(self, backlog: int) -> float:
        backlog = max(SAMPLE, int(backlog * SCALE))
        expected = self.target.count() + backlog
        self.program.freeze()
        self.source.fill(backlog)
        start = time.perf_counter()
        self.program.thaw()
        self.program.wait_until(lambda: self.target.count() >= expected)
        seconds = time.perf_counter() - start
        time.sleep(0.3)  # its last marks and acknowledgements
        require_equal("messages that have arrived", self.target.count(), expected)
        return backlog / seconds

    def sample(self) -> list[Record]:
        """What becomes of the first messages."""
        self.rate(0)
        return sorted(self.target.records(SAMPLE))


def kafka_to_kafka(title: str, target: float, step: str, body: Callable[[int], str], backlog: int) -> Iterator[Race]:
    def mover(start: Callable[..., Program], consumer: str, producer: str) -> Mover:
        source, sink = Topic(body), Topic()
        route = filled("kafka.yaml", kafka=kafka(), source=source.name, target=sink.name, step=step, consumer=consumer, producer=producer)
        return Mover(start(route), source, sink)

    ours, theirs = mover(drom, "", ""), mover(camel, ", consumersCount: 4", ", lingerMs: 0")
    with ours.program, theirs.program:
        require_equal(title, ours.sample(), theirs.sample())
        theirs.rate(150_000)
        yield Race(f"{title}, records/s", "Camel", target).run(partial(ours.rate, backlog), partial(theirs.rate, 10_000))


def address() -> str:
    return f"{rabbit().host}:{rabbit().port}"


def relay(start: Callable[..., Program], mode: str, target: Topic | Queue, database_port: int = 0, brokers: str = "") -> Mover:
    outbox = Outbox("outbox_orders" if mode == "claim" else "outbox_orders_log", database_port)
    to = (f"{{ uri: 'kafka:{target.name}', parameters: {{ brokers: '{brokers or kafka()}' }} }}" if isinstance(target, Topic) else
          f"{{ uri: 'rabbitmq:default', parameters: {{ addresses: '{address()}', routingKey: {target.name} }} }}")
    program = start(outbox.bean, filled("relay.yaml", mode=mode, to=to))
    program.wait_until(lambda: outbox.number(f"SELECT count(to_regclass('{outbox.table}'))"), 0.2)
    time.sleep(1)
    return Mover(program, outbox, target)


def forwarders() -> Iterator[Race]:
    def rate(mover: Mover) -> float:
        assert isinstance(mover.target, Queue)
        mover.target.channel.queue_purge(mover.target.name)
        return mover.rate(20_000)

    queues = [Queue() for _ in range(5)]
    route = filled("rabbit.yaml", address=address(), source=queues[0].name, target=queues[1].name, prefetch=PREFETCH)
    ours = Mover(drom(route), *queues[:2])
    theirs = Mover(java(SPRING, "SpringForwarder", address(), queues[2].name, queues[3].name, str(PREFETCH)), *queues[2:4])
    with ours.program, theirs.program:
        theirs.program.wait_for_line("forwarding")
        require_equal("RabbitMQ", ours.sample(), theirs.sample())
        theirs.rate(150_000)
        forward = Race("RabbitMQ to RabbitMQ, messages/s", "Spring AMQP in batches", 1.1)
        yield forward.run(partial(rate, ours), partial(rate, theirs))
        relayed = relay(drom, "claim", queues[4])
        with relayed.program:
            require_equal("outbox to RabbitMQ", relayed.sample(), sorted((b"", plain(n).encode()) for n in range(SAMPLE)))
            yield Race("outbox to RabbitMQ, rows/s", "our RabbitMQ to RabbitMQ", 0.8).run(partial(rate, relayed), partial(rate, ours))


def debezium() -> Mover:
    outbox, topic = Outbox("outbox"), Topic()
    # Its best case: only the columns that its EventRouter needs.
    outbox.run("CREATE TABLE outbox (event_id uuid PRIMARY KEY DEFAULT gen_random_uuid(), key text, type text, payload text)")
    port = psycopg.conninfo.conninfo_to_dict(outbox.url)["port"]
    offsets = new_file(".offsets")
    offsets.unlink()
    program = java(DEBEZIUM, "org.apache.kafka.connect.cli.ConnectStandalone",
                   filled("connect.properties", kafka=kafka(), offsets=offsets, port=free_port()),
                   filled("debezium.properties", port=port, database=outbox.name, topic=topic.name))
    program.wait_for_line("Processing messages")
    return Mover(program, outbox, topic)


def median_latency(mover: Mover) -> float:
    """Milliseconds from before a commit until a consumer has the record, at 500 commits a second."""
    assert isinstance(mover.source, Outbox) and isinstance(mover.target, Topic)
    outbox, reader = mover.source, mover.target.reader(OFFSET_END)
    delays: list[float] = []

    def write() -> None:
        with psycopg.connect(outbox.url, autocommit=True) as db:
            for number in range(COMMITS):
                time.sleep(max(0.0, start + number / 500 - time.perf_counter()))
                db.execute(f"INSERT INTO {outbox.table} (key, type, payload) VALUES (%s, 'order.created', %s)",
                           (str(number), json.dumps(time.perf_counter())))

    reader.poll(0.5)
    start = time.perf_counter()
    writer = threading.Thread(target=write)
    writer.start()
    while len(delays) < COMMITS and (message := reader.poll(5)) is not None:
        delays.append(time.perf_counter() - float(message.value() or "nan"))
    writer.join()
    reader.close()
    require_equal("records that have arrived", len(delays), COMMITS)
    return 1000 * statistics.median(delays)


def outbox_to_kafka() -> Iterator[Race]:
    def alone(measure: Callable[[], float]) -> float:
        """An idle Debezium polls and compiles, which would slow our turns."""
        with theirs.program.turn():
            time.sleep(0.2)
            return measure()

    theirs = debezium()
    with theirs.program:
        expected = theirs.sample()
        for _ in range(3):
            theirs.rate(250_000)
        theirs.program.freeze()
        for mode, target in (("claim", 1.3), ("log", 2.5), ("cdc", 1.6)):
            ours = relay(drom, mode, Topic())
            with ours.program:
                require_equal(f"outbox in mode {mode}", ours.sample(), expected)
                yield Race(f"outbox to Kafka in mode {mode}, rows/s", "Debezium", target).run(
                    partial(ours.rate, 100_000), partial(alone, partial(theirs.rate, 100_000)))
                peaks = [mover.program.megabytes("VmHWM") for mover in (ours, theirs)]
                yield Race(f"peak memory in mode {mode}, MB", "Debezium", 6, True, peaks[:1], peaks[1:])
                yield Race(f"commit to Kafka in mode {mode}, median ms", "Debezium", None, True).run(
                    partial(median_latency, ours), partial(alone, partial(median_latency, theirs)))


RACES: dict[str, Callable[[], Iterator[Race]]] = {
    "kafka": partial(kafka_to_kafka, "Kafka to Kafka", 20, "", plain, 250_000),
    "kafka-jq": partial(kafka_to_kafka, "Kafka to Kafka with a jq step", 6, JQ, lambda n: documents.order_json(str(n)), 75_000),
    "rabbitmq": forwarders,
    "outbox": outbox_to_kafka,
}

"""Topics, queues and outbox tables: where a backlog waits, and where it arrives."""
import os
import time
import uuid
from collections.abc import Callable
from functools import cache

import pika  # type: ignore[import-not-found]
from commits import Postgres
from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition  # type: ignore[import-not-found]
from confluent_kafka.admin import AdminClient, NewTopic, OffsetSpec  # type: ignore[import-not-found]

PARTITIONS, KEYS, PREFETCH = 4, 10_000, 250
Record = tuple[bytes, bytes]  # key and body


def kafka() -> str:
    return os.environ["DROM_TEST_KAFKA"]


def rabbit() -> pika.URLParameters:
    return pika.URLParameters(os.environ["DROM_TEST_RABBITMQ"] + "?heartbeat=0")


@cache
def admin() -> AdminClient:
    return AdminClient({"bootstrap.servers": kafka()})


def plain(number: int) -> str:
    return f"{number} ".ljust(200, "x")


class Topic:
    def __init__(self, body: Callable[[int], str] = plain, suffix: str = "") -> None:
        self.name = "peers-" + uuid.uuid4().hex[:8] + suffix
        self.bodies = [body(number).encode() for number in range(KEYS)]
        admin().create_topics([NewTopic(self.name, PARTITIONS)])[self.name].result()
        time.sleep(0.3)  # until the broker leads the partitions

    def fill(self, count: int) -> None:
        producer = Producer({"bootstrap.servers": kafka(), "queue.buffering.max.messages": 0, "enable.idempotence": True,
                             "max.in.flight": 1})
        for number in range(count):
            producer.produce(self.name, self.bodies[number % KEYS], partition=number % PARTITIONS)
        producer.flush()

    def count(self) -> int:
        ends = admin().list_offsets({TopicPartition(self.name, n): OffsetSpec.latest() for n in range(PARTITIONS)})
        return sum(end.result().offset for end in ends.values())

    def reader(self, offset: int = OFFSET_BEGINNING) -> Consumer:
        consumer = Consumer({"bootstrap.servers": kafka(), "group.id": "check", "enable.auto.commit": False})
        consumer.assign([TopicPartition(self.name, n, offset) for n in range(PARTITIONS)])
        return consumer

    def records(self, count: int) -> list[Record]:
        reader = self.reader()
        messages = reader.consume(count, 30)
        reader.close()
        return [(message.key() or b"", message.value() or b"") for message in messages]


class Queue:
    """A quorum queue."""

    def __init__(self) -> None:
        self.name = "peers-" + uuid.uuid4().hex[:8]
        self.channel = pika.BlockingConnection(rabbit()).channel()
        self.channel.queue_declare(self.name, durable=True, arguments={"x-queue-type": "quorum"})

    def fill(self, count: int) -> None:
        persistent = pika.BasicProperties(delivery_mode=2)
        for number in range(count):
            self.channel.basic_publish("", self.name, plain(number).encode(), persistent)
        while self.count() < count - PREFETCH:  # a frozen consumer has been sent that many
            time.sleep(0.05)

    def count(self) -> int:
        return int(self.channel.queue_declare(self.name, passive=True).method.message_count)

    def records(self, count: int) -> list[Record]:
        """Leaves them in the queue."""
        found: list[Record] = []
        with pika.BlockingConnection(rabbit()) as connection:
            channel = connection.channel()
            channel.basic_qos(prefetch_count=count)
            for method, _, body in channel.consume(self.name, inactivity_timeout=10):
                if not method:
                    break
                found.append((b"", body))
                if len(found) == count:
                    break
        while self.count() < len(found):
            time.sleep(0.05)
        return found


class Outbox(Postgres):
    def __init__(self, table: str, port: int = 0) -> None:
        super().__init__(port)
        self.table = table

    def fill(self, count: int) -> None:
        """Each row in a transaction of its own."""
        self.run("SET synchronous_commit = off", f"""DO $$ BEGIN FOR n IN 0..{count - 1} LOOP
            INSERT INTO {self.table} (key, type, payload) VALUES ('key' || n % {KEYS}, 'order.created', rpad(n || ' ', 200, 'x'));
            COMMIT; END LOOP; END $$""", "CHECKPOINT")

"""Writes and reads records with other clients than ours. Each broker has one place for sources and one for targets."""

import base64
import json
import os
import re
import socket
import unittest
import urllib.request
import uuid
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

import confluent_kafka
import pika
import redis
from kafka_topics import make_topic
from rig import TIMEOUT_S
from service import Service, data_folder, free_port

KEY_FIELD = "drom.key"
PROPERTIES = ("content_encoding", "correlation_id", "type", "priority", "expiration", "app_id")


@dataclass(frozen=True)
class Record:
    body: bytes | None
    key: bytes | None = None
    headers: tuple = ()  # pairs; the order counts only among those of one name
    properties: tuple = ()


def arrival(body, key, fields, properties=()):
    """The header `via`, and the record with the headers `h-*`."""
    fields = [(name, value.encode() if isinstance(value, str) else value) for name, value in fields]
    own = sorted((field for field in fields if field[0].startswith("h-")), key=lambda field: field[0])
    return dict(fields).get("via", b"").decode(), Record(body, dict(fields).get(KEY_FIELD, key), tuple(own), tuple(sorted(properties)))


def with_key(record):
    return [*record.headers, *([(KEY_FIELD, record.key)] if record.key else [])]


def unique_name():
    return "records" + uuid.uuid4().hex[:8]


class Kafka:
    name, has_option = "kafka", True

    def __init__(self, case):
        self.address, self.place = os.environ["DROM_TEST_KAFKA"], unique_name()
        make_topic(self.place)
        make_topic(self.place + "-out")
        self.target = f"kafka:{self.place}-out?brokers={self.address}"
        self.reader = confluent_kafka.Consumer({"bootstrap.servers": self.address, "group.id": self.place, "enable.auto.commit": False})
        case.addCleanup(self.reader.close)
        self.reader.assign([confluent_kafka.TopicPartition(self.place + "-out", 0, confluent_kafka.OFFSET_BEGINNING)])

    def source(self, reader):
        return f"kafka:{self.place}?brokers={self.address}&groupId={self.place}{reader}&autoOffsetReset=earliest"

    def send(self, records, **options):
        writer = confluent_kafka.Producer({"bootstrap.servers": self.address})
        for one in records:
            writer.produce(self.place, one.body, one.key, headers=list(one.headers), **options)
        assert writer.flush(TIMEOUT_S) == 0

    def raw(self):
        return [one for one in self.reader.consume(1000, 0.05) if not one.error()]

    def read(self):
        return [arrival(one.value(), one.key(), one.headers() or []) for one in self.raw()]


class RabbitMq:
    name, has_option = "rabbitmq", True

    def __init__(self, case):
        url, self.place, self.case = urlsplit(os.environ["DROM_TEST_RABBITMQ"]), unique_name(), case
        connection = pika.BlockingConnection(pika.ConnectionParameters(url.hostname, url.port, heartbeat=0))
        case.addCleanup(connection.close)
        self.channel, self.queues = connection.channel(), []
        self.endpoint = f"rabbitmq:default?addresses={url.hostname}:{url.port}"
        self.target = f"{self.endpoint}&routingKey={self.queue('')}"

    def queue(self, suffix):
        self.channel.queue_declare(self.place + suffix, durable=True)
        self.case.addCleanup(self.channel.queue_delete, self.place + suffix)
        return self.place + suffix

    def source(self, reader):
        self.queues.append(self.queue(reader))
        return f"{self.endpoint}&queues={self.queues[-1]}&autoDeclare=false"

    def send(self, records):
        for queue in self.queues:
            for one in records:
                self.channel.basic_publish("", queue, one.body, pika.BasicProperties(headers=dict(with_key(one)), **dict(one.properties)))

    def raw(self):
        return [one[1:] for one in iter(lambda: self.channel.basic_get(self.place, auto_ack=True), (None, None, None))]

    def read(self):
        return [arrival(body, None, got.headers.items(),
                        [(name, getattr(got, name)) for name in PROPERTIES if getattr(got, name) is not None])
                for got, body in self.raw()]


class Redis:
    name, has_option = "redis", False

    def __init__(self, case):
        self.address, self.place, self.last = os.environ["DROM_TEST_REDIS"], unique_name(), b"0"
        self.client = redis.Redis.from_url("redis://" + self.address)
        case.addCleanup(self.client.close)
        case.addCleanup(self.client.delete, self.place, self.place + "-out")
        self.client.set_response_callback("XRANGE", lambda entries, **_: entries)  # a dict would merge repeated fields
        self.target = f"redis:{self.address}?command=XADD&key={self.place}-out"

    def source(self, reader):
        self.client.xgroup_create(self.place, reader, "0", mkstream=True)
        return f"redis:{self.address}?command=XREADGROUP&key={self.place}&group={reader}"

    def send(self, records):
        for one in records:
            self.client.execute_command("XADD", self.place, "*", "body", one.body, *(word for field in with_key(one) for word in field))

    def read(self):
        out = []
        for entry, words in self.client.xrange(self.place + "-out", b"(" + self.last):
            fields, self.last = [(name.decode(), value) for name, value in zip(words[::2], words[1::2], strict=True)], entry
            out.append(arrival(dict(fields)["body"], None, fields))
        return out


class Nats:
    """Speaks the protocol itself, because nats-py has one value for each name."""

    name, has_option = "nats", False
    ENCODED = b"drom.base64:"

    def __init__(self, case):
        self.address, self.place = os.environ["DROM_TEST_NATS"], unique_name()
        host, port = self.address.split(":")
        self.stream = case.enterContext(case.enterContext(socket.create_connection((host, int(port)), TIMEOUT_S)).makefile("rwb"))
        self.stream.write(b'CONNECT {"verbose":false,"headers":true}\r\nSUB %s-out 1\r\n' % self.place.encode())
        self.read()
        self.target = f"nats:{self.place}-out?servers={self.address}&jetstreamEnabled=true&jetstreamName={self.place}-out&deduplicate=false"

    def source(self, reader):
        return f"nats:{self.place}?servers={self.address}&jetstreamEnabled=true&jetstreamName={self.place}&durableName={reader}"

    def send(self, records):
        for one in records:
            lines = [name.encode() + b": " + (value if value.isalnum() else self.ENCODED + base64.b64encode(value))
                     for name, value in with_key(one)]
            head = b"\r\n".join([b"NATS/1.0", *lines, b"", b""]) if lines else b""
            sizes = b"HPUB %s %d" % (self.place.encode(), len(head)) if head else b"PUB " + self.place.encode()
            self.stream.write(b"%s %d\r\n%s\r\n" % (sizes, len(head + one.body), head + one.body))
        self.stream.flush()

    def read(self):
        self.stream.write(b"PING\r\n")
        self.stream.flush()
        out = []
        while (words := self.stream.readline().split()) != [b"PONG"]:
            if words[0] == b"PING":
                self.stream.write(b"PONG\r\n")
            if words[0] in (b"MSG", b"HMSG"):
                data, head = self.stream.read(int(words[-1]) + 2)[:-2], int(words[-2]) if words[0] == b"HMSG" else 0
                fields = [line.split(b": ", 1) for line in data[:head].split(b"\r\n")[1:-2]]
                out.append(arrival(data[head:], None, [(name.decode(), self.decoded(value)) for name, value in fields]))
        return out

    def decoded(self, value):
        return base64.b64decode(value.removeprefix(self.ENCODED)) if value.startswith(self.ENCODED) else value


class BrokerCase(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))
        self.file, self.program = self.folder / "routes.yaml", os.environ["DROM_PROGRAM"]

    def start(self, *items,  program=None, **database):
        beans = [{"name": "db", "type": "drom.sqlite", "properties": {"file": str(self.folder / "db"), **database}}]
        self.file.write_text(json.dumps([{"beans": beans}, {"from": {"uri": "platform-http:/alive", "steps": [{"log": "alive"}]}}, *items]))
        self.management = free_port()
        options = ["-Ddrom.http.host=127.0.0.1", "-Ddrom.http.port={{port}}", "--management-port", self.management]
        drom = Service([program or self.program, "run", self.file, *options], self.folder)
        self.addCleanup(drom.kill)
        return drom

    def reported(self):
        """How often each route has reported a loss. The log has each only once."""
        out = Counter()
        with urllib.request.urlopen(f"http://127.0.0.1:{self.management}/metrics") as page:
            for route, count in re.findall(r'^drom_guesses_total\{route="(\w+)",rule="dropped-property"\S* (\d+)$',
                                           page.read().decode(), re.M):
                out[route] += int(count)
        return out

"""The format schemaRegistry on a real Apicurio, with Confluent's serializers on the other side."""
import json
import os
import subprocess
import types
import uuid

import format_cases
from confluent_kafka.schema_registry import Schema, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from format_cases import ONE
from google.protobuf import descriptor_pb2, message_factory
from registry_fixture import ORDER, prefix, record


class Apicurio(format_cases.WithFormat):
    def setUp(self):
        super().setUp()
        self.registry = types.SimpleNamespace(url=os.environ["DROM_TEST_APICURIO"])
        self.client = SchemaRegistryClient({"url": self.registry.url})
        self.topic = "t" + uuid.uuid4().hex
        self.context = SerializationContext(self.topic, MessageField.VALUE)

    def start(self, **options):
        super().start(topic=self.topic, **options)

    def register(self, subject, schema):
        return self.client.register_schema(subject, Schema(json.dumps(schema), "AVRO"))

    def test_avro_in_both_directions_by_the_latest_version(self):
        theirs = AvroSerializer(self.client, json.dumps(ORDER))(ONE, self.context)
        self.start()
        self.assertEqual(self.read(theirs), ONE)
        self.assertEqual(self.write(ONE), theirs)

    def test_an_own_schema_is_registered_with_its_reference(self):
        self.register(self.topic, ORDER)
        self.start(schema=self.file("paid.avsc", record("Paid", order="shop.Order")), references=f"shop.Order={self.topic}")
        data = self.write({"order": ONE})
        self.assertEqual(AvroDeserializer(self.client)(data, self.context), {"order": ONE})
        self.start()
        self.assertEqual(self.read(data), {"order": ONE})

    def test_an_event_keeps_its_type(self):
        front = prefix(self.register(self.topic + "-value", [record(name, order="long") for name in ("Confirmed", "Cancelled")]))
        self.start()
        self.assertEqual(self.write(self.read(front + b"\2\6")), front + b"\2\6")

    def test_protobuf_as_descriptors_and_as_texts(self):
        money = f"{self.topic}.proto"  # an import is a subject
        self.file(money, 'syntax = "proto3"; package shop; message Money { int64 cents = 1; }')
        self.file("shop.proto", f'syntax = "proto3"; package shop; import "{money}"; message Order {{ Money price = 1; }}')
        subprocess.run(["protoc", "--include_imports", "-oset", "shop.proto"], cwd=self.folder, check=True)
        files = descriptor_pb2.FileDescriptorSet.FromString((self.folder / "set").read_bytes()).file
        order = message_factory.GetMessages(files)["shop.Order"]
        value = {"price": {"cents": 5}}
        theirs = ProtobufSerializer(order, self.client)(order(**value), self.context)
        self.start()
        self.assertEqual(self.read(theirs), value)
        self.assertEqual(self.write(value), theirs)
        self.start(schema="shop.proto", subject=self.topic + "-text")
        ours = self.write(value)
        self.assertEqual(ours[5:], theirs[5:])
        self.start()
        self.assertEqual(self.read(ours), value)

    def test_json_is_validated(self):
        schema = {"$schema": "http://json-schema.org/draft-07/schema#", "title": "Order", "properties": {"id": {"type": "integer"}}}
        data = JSONSerializer(json.dumps(schema), self.client)(ONE, self.context)
        self.start()
        self.assertEqual(self.read(data), ONE)
        self.assertIn("$.id", self.write({"id": "x"}))

    def test_an_unknown_id_and_an_unknown_subject(self):
        self.start()
        for said in (self.read(prefix(999_999) + b"\0"), self.write(ONE)):
            self.assertIn("answered 404", said)
            self.assertNotIn("not as a schema registry does", said)

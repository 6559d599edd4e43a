"""Confluent's class names at kafka: endpoints, on the broker of DROM_TEST_KAFKA."""
import json
import os
import re
import unittest
import uuid

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from confluent_kafka.schema_registry import header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from registry_fixture import ORDER, WithRegistry, prefix, record
from service import PATIENCE_S

BROKERS = {"bootstrap.servers": os.environ.get("DROM_TEST_KAFKA")}
AVRO = "io.confluent.kafka.serializers.KafkaAvro"
ORDERS = [{"id": number, "note": "café"} for number in range(6)]  # Confluent's client refuses values below 6 bytes
HTTP = {"from": {"uri": "platform-http:/up", "steps": [{"log": "up"}]}}


@unittest.skipUnless(BROKERS["bootstrap.servers"] or os.environ.get("DROM_CI"), "DROM_TEST_KAFKA is not set")
class Kafka(WithRegistry):
    def setUp(self):
        super().setUp()
        self.topic, self.other = uuid.uuid4().hex, uuid.uuid4().hex
        admin = AdminClient(BROKERS)
        for made in admin.create_topics([NewTopic(name, 1) for name in (self.topic, self.other)]).values():
            made.result()
        # A broker can refuse the first requests for a new topic and take a later one, after which their retries fail.
        self.producer = Producer(BROKERS | {"enable.idempotence": True, "max.in.flight": 1})

    def endpoint(self, topic, options):
        return {"uri": f"kafka:{topic}",
                "parameters": {"brokers": BROKERS["bootstrap.servers"], "schemaRegistryURL": self.registry.url} | options}

    def source(self, steps, **options):
        options |= {"groupId": self.topic, "autoOffsetReset": "earliest", "valueDeserializer": AVRO + "Deserializer"}
        return {"from": self.endpoint(self.topic, options) | {"steps": steps}}

    def produce(self):
        """Every second record has its ids in headers."""
        for order in ORDERS:
            headers, conf = [], {"schema.id.serializer": header_schema_id_serializer} if order["id"] % 2 else {}
            key, value = (AvroSerializer(self.client, json.dumps(schema), conf=conf)(data, SerializationContext(self.topic, field, headers))
                          for schema, data, field in (("string", "k", MessageField.KEY), (ORDER, order, MessageField.VALUE)))
            self.producer.produce(self.topic, value, key, headers=headers)
        self.assertEqual(self.producer.flush(PATIENCE_S), 0)

    def take(self, topic, count):
        consumer = Consumer(BROKERS | {"group.id": "reader", "enable.auto.commit": False})
        self.addCleanup(consumer.close)
        consumer.assign([TopicPartition(topic, 0, 0)])
        return consumer.consume(count, PATIENCE_S)

    def decoded(self, topic, count):
        read = AvroDeserializer(self.client)
        return [tuple(read(data, SerializationContext(topic, field, one.headers()))
                      for data, field in ((one.key(), MessageField.KEY), (one.value(), MessageField.VALUE)))
                for one in self.take(topic, count)]

    def logged(self, count):
        self.service.until(lambda: self.service.log().count("got <") >= count, "the records")
        return re.findall("got <(.*)>", self.service.log())

    def test_an_outage_holds_records_back_and_only_a_bad_one_is_dead(self):
        self.producer.produce(self.topic, b"plain")
        self.produce()
        self.producer.produce(self.topic, None)
        self.producer.flush(PATIENCE_S)
        self.registry.down = True
        dead = f"kafka:{self.other}?brokers={BROKERS['bootstrap.servers']}"
        self.run_routes([HTTP, {"errorHandler": {"deadLetterChannel": {"deadLetterUri": dead}}},
                         self.source([{"log": "got <${header[kafka.key]}${body?.id}>"}], keyDeserializer=AVRO + "Deserializer")])
        self.service.until(lambda: "answered 500" in self.service.log(), "the outage")
        self.registry.down = False
        self.assertEqual(self.logged(7), [f"k{number}" for number in range(6)] + [""])
        self.assertEqual([one.value() for one in self.take(self.other, 1)], [b"plain"])

    def test_each_topic_of_a_source_has_its_own_context(self):
        for context, topic, field in ((self.registry, self.topic, "age"), (self.registry.context("linked"), self.other, "cents")):
            self.producer.produce(topic, prefix(context.add(topic + "-value", record("R", **{field: "int"}))) + b"\6")
        self.producer.flush(PATIENCE_S)
        each = [{"marshal": {"json": {}}}, {"log": "got <${body}>"}]
        source = self.source([{"split": {"simple": "${body}", "steps": each}}], batching=True)
        source["from"]["uri"] += "," + self.other
        self.run_routes([HTTP, source])
        self.assertEqual(sorted(self.logged(2)), ['{"age":3}', '{"cents":3}'])

    def forward(self, source_options, target_options):
        self.produce()
        self.registry.down = True
        target = self.endpoint(self.other, target_options | {
            "valueSerializer": AVRO + "Serializer", "valueSchema": self.file("order.avsc", ORDER),
            "keySerializer": AVRO + "Serializer", "keySchema": '"string"'})
        self.run_routes([HTTP, self.source([{"to": target}], keyDeserializer=AVRO + "Deserializer", **source_options)])
        self.service.until(lambda: "answered 500" in self.service.log(), "the outage")
        self.registry.down = False
        self.assertEqual(self.decoded(self.other, 6), [("k", order) for order in ORDERS], self.service.log())

    def test_forwarding_in_a_transaction(self):
        self.forward({}, {"transactionalIdPrefix": self.other})

    def test_forwarding_batches_with_ids_in_headers(self):
        self.forward({"batching": True}, {
            "additionalProperties.value.schema.id.serializer": "io.confluent.kafka.serializers.schema.id.HeaderSchemaIdSerializer",
            "additionalProperties.value.subject.name.strategy": "io.confluent.kafka.serializers.subject.RecordNameStrategy"})
        self.assertEqual([name for name, _ in self.take(self.other, 1)[0].headers()], ["__value_schema_id"])
        self.assertEqual(list(self.registry.subjects)[2:], [self.other + "-key", "shop.Order"])

    def test_a_list_that_waits_in_a_table_is_still_several_records(self):
        self.registry.add(self.topic + "-value", ORDER)
        steps = [{"unmarshal": {"json": {}}}, {"transacted": {}}, {"to": "sql:SELECT 1?outputHeader=one"},
                 {"to": self.endpoint(self.topic, {"valueSerializer": AVRO + "Serializer"})}]
        self.run_routes([{"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/db", "outbox": "sends"}}]},
                         {"from": {"uri": "platform-http:/orders", "steps": steps}}])
        self.service.request("POST", "/orders", json.dumps(ORDERS), {"Content-Type": "application/json"})
        self.assertEqual(self.decoded(self.topic, 6), [(None, order) for order in ORDERS], self.service.log())

    def test_orders_from_the_outbox_reach_an_inbox_once_their_schema_is_registered(self):
        self.registry.authorization = "Basic dTpw"
        login = {"additionalProperties.basic.auth.credentials.source": "USER_INFO", "additionalProperties.basic.auth.user.info": "u:p"}
        inbox = {"idempotentConsumer": {"simple": "${body[id]}", "idempotentRepository": "inbox", "steps": [{"log": "got <${body[id]}>"}]}}
        self.run_routes([
            {"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/shop.db"}},
                       {"name": "inbox", "type": "drom.sqlIdempotentRepository", "properties": {"dataSource": "db"}}]},
            {"from": {"uri": "platform-http:/orders", "steps": [{"transacted": {}}, {"to": "outbox:orders?key=k"}]}},
            {"from": {"uri": "outbox:orders",
                      "steps": [{"to": self.endpoint(self.topic, login | {"valueSerializer": AVRO + "Serializer"})}]}},
            self.source([{"transacted": {}}, inbox], **login)])
        for order in ORDERS[:1] + ORDERS:
            self.assertEqual(self.service.request("POST", "/orders", json.dumps(order), {"Content-Type": "application/json"})[0], 200)
        self.service.until(lambda: "register a schema in this subject" in self.service.log(), "the refusal")
        self.registry.add(self.topic + "-value", ORDER)
        self.assertEqual(self.logged(6), list("012345"))

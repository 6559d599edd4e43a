"""The format schemaRegistry behind an HTTP route, with Confluent's serializers on the other side."""
import base64
import importlib
import json
import os
import subprocess
import urllib.request
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, message_factory
from google.type import dayofweek_pb2
from registry_fixture import ORDER, PROGRAM, WithRegistry, prefix, record
from service import free_port

CONTEXT = SerializationContext("orders", MessageField.VALUE)
ONE, ONE_BYTES = {"id": 1, "note": "é"}, b"\x02\x04\xc3\xa9"
CAUGHT = {"onException": {"exception": ["java.lang.Exception"], "handled": {"constant": "true"},
                          "steps": [{"setBody": {"simple": "failed: ${exception.message}"}}]}}


def reference(name, subject):
    return {"name": name, "subject": subject, "version": 1}


class WithFormat(WithRegistry):
    def routes(self, **options):
        clause = {"schemaRegistry": {"url": self.registry.url, "topic": "orders"} | options}
        return [CAUGHT, {"from": {"uri": "platform-http:/write", "steps": [{"marshal": clause}]}},
                {"from": {"uri": "platform-http:/read", "steps": [{"unmarshal": clause}, {"marshal": {"json": {}}}]}}]

    def start(self, **options):
        self.run_routes(self.routes(**options))

    def post(self, path, body):
        """A failure is returned as text."""
        answer = self.service.request("POST", path, body, {"Content-Type": "application/octet-stream"})[2]
        return answer.decode() if answer.startswith(b"failed: ") else answer

    def write(self, value):
        return self.post("/write", json.dumps(value))

    def read(self, data):
        answer = self.post("/read", data)
        return answer if isinstance(answer, str) else json.loads(answer)


class Avro(WithFormat):
    def test_both_prefixes_in_both_directions(self):
        theirs = AvroSerializer(self.client, json.dumps(ORDER))(ONE, CONTEXT)
        guid = b"\1" + uuid.UUID(self.registry.names(self.registry.schemas[0])["guid"]).bytes
        for form, expected in (("id", theirs), ("guid", guid + ONE_BYTES)):
            self.start(idFormat=form)
            self.assertEqual(self.write(ONE), expected)
            self.assertEqual(self.read(expected), ONE)
            self.assertEqual(AvroDeserializer(self.client)(expected, CONTEXT), ONE)

    def test_older_records_resolve_as_in_confluents_client(self):
        def state(*symbols, **more):
            return {"type": "enum", "name": "State", "symbols": symbols} | more
        old = record("Old", gone={"type": "map", "values": "string"}, id="int", who="bytes", state=state("A", "B"),
                     items={"type": "array", "items": record("Item", n=["null", "int"])})
        new = record("New", state=state("Z", "A", default="Z"), name=("string", {"aliases": ["who"]}), id=["null", "long"],
                     items={"type": "array", "items": record("Item", n="double", tag=("string", {"default": "x"}))})
        new["aliases"] = ["Old"]
        self.start(schema=self.file("new.avsc", new))
        for symbol, resolved in ("AA", "BZ"):
            data = AvroSerializer(self.client, json.dumps(old))(
                {"gone": {"a": "b"}, "id": 7, "who": b"me", "state": symbol, "items": [{"n": 2}]}, CONTEXT)
            self.assertEqual(self.read(data), {"state": resolved, "name": "me", "id": 7, "items": [{"n": 2.0, "tag": "x"}]})
            self.assertEqual(self.read(data), AvroDeserializer(self.client, json.dumps(new))(data, CONTEXT))

    def test_a_changed_unit_keeps_the_value(self):
        def schema(unit, scale):
            return record("T", at={"type": "long", "logicalType": f"timestamp-{unit}"},
                          sum={"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": scale})
        self.start(schema=self.file("t.avsc", schema("micros", 3)))
        value = self.read(prefix(self.registry.add("t", schema("millis", 1))) + b"\xd0\x0f\x02\x0f")
        self.assertEqual((value["at"][:19], value["sum"]), ("1970-01-01T00:00:01", 1.5))

    def test_what_cannot_be_resolved_is_named(self):
        self.start(schema=self.file("order.avsc", ORDER))
        for old, said in ((record("Order", id="int"), r"\$.note.*lacks this field"),
                          (record("Order", id="long"), r"\$.id.*has long.*expects int"),
                          (record("Refund", id="int"), "has Refund.*expects shop.Order")):
            self.assertRegex(self.read(prefix(self.registry.add("s", old)) + b"\2"), said)

    def test_references_are_fetched_once(self):
        self.registry.add("c/1 ?", record("x.C", n="int"))
        to_c = reference("x.C", "c/1 ?")
        self.registry.add("b", record("x.B", c="C"), references=[to_c])
        union = self.registry.add("a", ["x.C", "x.B"], references=[reference("x.B", "b"), to_c])
        self.start()
        with ThreadPoolExecutor(8) as pool:
            self.assertEqual(list(pool.map(self.read, [prefix(union) + b"\2\6"] * 16)), [{"c": {"n": 3}}] * 16)
        self.assertEqual(len(self.registry.calls), 3)
        self.start(schema=self.file("d.avsc", record("D", b="x.B")), references="x.B=b")
        value = {"b": {"c": {"n": 1}}}
        self.assertEqual(AvroDeserializer(self.client)(self.write(value), CONTEXT), value)

    def test_an_event_keeps_its_type_and_the_route_can_set_it(self):
        front = prefix(self.registry.add("orders-value", [record(name, order="long") for name in ("shop.Confirmed", "shop.Cancelled")]))
        self.start()
        self.assertEqual(self.read(front + b"\2\6"), {"@type": "shop.Cancelled", "order": 3})
        self.assertEqual(self.write({"@type": "shop.Cancelled", "order": 3}), front + b"\2\6")
        self.assertIn("fits both", self.write({"order": 3}))
        self.start(messageType="Cancelled")
        self.assertEqual(self.write({"order": 3}), front + b"\2\6")
        self.assertIn("expected the messageType", self.write({"@type": "shop.Confirmed", "order": 3}))

    def test_a_linked_topic_is_read_in_its_context_with_its_references(self):
        for context, field in ((self.registry, "age"), (self.registry.context("linked"), "cents")):
            context.add("part", record("Part", **{field: "int"}))
            number = context.add("users-value" if field == "age" else "orders-value", record("R", part="Part"),
                                 references=[reference("Part", "part")])
        for topic, field in (("orders", "cents"), ("users", "age"), ("other", "age")):
            self.start(topic=topic)
            self.assertEqual(self.read(prefix(number) + b"\6"), {"part": {field: 3}})

    def test_a_schema_of_bytes_has_no_length(self):
        data = AvroSerializer(self.client, '"bytes"')(b"\xff\x01", CONTEXT)
        self.start()
        self.assertEqual(self.post("/write", b"\xff\x01"), data)
        self.assertEqual(base64.b64decode(self.read(data)), b"\xff\x01")


class Protobuf(WithFormat):
    def add(self, text):
        return prefix(self.registry.add("p", 'syntax = "proto3"; ' + text, schemaType="PROTOBUF"))

    def test_a_nested_message_with_an_import_in_both_directions(self):
        self.file("common/money.proto", 'syntax = "proto3"; message Money { int64 cents = 1; }')
        self.file("shop.proto", 'syntax = "proto3"; package shop; import "common/money.proto";\n'
                                "message First {} message Order { message Line { Money price = 1; } }")
        subprocess.run(["protoc", "--include_imports", "-oset", "shop.proto"], cwd=self.folder, check=True)
        files = descriptor_pb2.FileDescriptorSet.FromString((self.folder / "set").read_bytes()).file
        for file in files:
            self.registry.serialized[(self.folder / file.name).read_text()] = base64.b64encode(file.SerializeToString()).decode()
        line = message_factory.GetMessages(files)["shop.Order"].Line
        self.start(schema="shop.proto", messageType="shop.Order.Line")
        data = self.write({"price": {"cents": 5}})
        self.assertEqual(list(self.registry.subjects), ["common/money.proto", "orders-value"])
        self.assertEqual(data, ProtobufSerializer(line, self.client)(line(price={"cents": 5}), CONTEXT))
        self.assertEqual(ProtobufDeserializer(line, {}, self.client)(data, CONTEXT).price.cents, 5)
        self.start()
        self.assertEqual(self.read(data), {"price": {"cents": 5}})

    def test_message_indexes(self):
        self.start()
        front = self.add("message A { int32 a = 1; } message B { map<string, C> m = 1; message C { int32 c = 1; } }")
        for indexes, value in ((b"\0", {"a": 1}), (b"\2\0", {"a": 1}), (b"\4\2\0", {"c": 1})):
            self.assertEqual(self.read(front + indexes + b"\x08\1"), value)
        for indexes, said in ((b"\2\1", "[-1]"), (b"\2\xc6\1", "[99]"), (b"\1\0", "cannot be read"), (b"", "cannot be read")):
            self.assertIn(said, self.read(front + indexes))
        spelt_out = self.add("message B { repeated MEntry m = 1; message MEntry { option map_entry = true; string key = 1; "
                             "int32 value = 2; } message C { int32 c = 1; } }")
        self.assertEqual(self.read(spelt_out + b"\4\0\2\x08\1"), {"c": 1})

    def test_a_message_keeps_its_type_and_the_route_can_set_it(self):
        front = self.add("package s; message Confirmed { int32 id = 1; } message Cancelled { int32 id = 1; } message Ping {} "
                         "message Refunded { int32 id = 1; int32 cents = 2; } message Lost { optional string why = 1; }")
        self.start(subject="p")
        for data, value in ((b"\0\x08\3", {"@type": "s.Confirmed", "id": 3}), (b"\2\2\x08\3", {"@type": "s.Cancelled", "id": 3}),
                            (b"\2\4", {"@type": "s.Ping"}), (b"\2\6\x08\3", {"id": 3, "cents": 0}), (b"\2\x08", {"@type": "s.Lost"})):
            self.assertEqual(self.read(front + data), value)
            self.assertEqual(self.write(value), front + data)
        self.assertIn("the @type is 'Shipped'", self.write({"@type": "Shipped"}))
        self.start(subject="p", messageType="Cancelled", includeType="always")
        self.assertEqual(self.write({"id": 3}), front + b"\2\2\x08\3")
        self.assertIn("expected the messageType", self.write({"@type": "s.Confirmed", "id": 3}))
        self.assertEqual(self.read(front + b"\2\6")["@type"], "s.Refunded")

    def test_a_registry_can_return_the_descriptor_that_a_client_has_registered(self):
        self.file("a.proto", 'syntax = "proto3"; message A { map<string, int32> m = 1; '
                             'message B { int32 b = 1; } message C { int32 c = 1; } }')
        subprocess.run(["protoc", "-oset", "a.proto"], cwd=self.folder, check=True)
        inner = message_factory.GetMessages(descriptor_pb2.FileDescriptorSet.FromString((self.folder / "set").read_bytes()).file)["A"].B
        data = ProtobufSerializer(inner, self.client)(inner(b=1), CONTEXT)
        self.start()
        self.assertEqual(self.read(data), {"b": 1})
        self.assertEqual(self.write({"b": 1}), data)

    def test_each_file_of_google_type_is_built_in(self):
        self.start()
        for path in sorted(Path(dayofweek_pb2.__file__).parent.glob("*_pb2.py")):
            file = importlib.import_module(f"google.type.{path.stem}").DESCRIPTOR
            for name, kind in file.message_types_by_name.items():
                front = self.add(f'import "{file.name}"; message A {{ google.type.{name} a = 1; }}')
                self.assertEqual(list(self.read(front + b"\0\x0a\0")["a"]), [one.name for one in kind.fields if not one.has_presence])
        front = self.add('import "google/type/dayofweek.proto"; import "google/type/month.proto"; '
                         'import "google/type/calendar_period.proto"; '
                         "message A { google.type.DayOfWeek d = 1; google.type.Month m = 2; google.type.CalendarPeriod p = 3; }")
        self.assertEqual(self.read(front + b"\0\x08\7\x10\x0c\x18\7"), {"d": "SUNDAY", "m": "DECEMBER", "p": "YEAR"})

    def test_a_well_known_name_with_other_fields_is_a_plain_message(self):
        self.start()
        for name in ("Struct", "Value", "FieldMask", "Any", "StringValue"):
            self.assertEqual(self.read(self.add(f"package google.protobuf; message {name} {{}}") + b"\0"), {})

    def test_mistakes_in_new_files_are_still_found(self):
        self.start()
        for text, said in (('edition = "2099";', "neither 2023 nor 2024"), ('edition = "2023";\nmessage A {\n int32 }', ":3:8:"),
                           ('edition = "2023"; message A { B b = 1; }', '"B" is not defined'),
                           ('syntax = "proto3"; message A { int32 a = 1 [debug_redakt = true]; }', "debug_redakt")):
            self.assertIn(said, self.read(prefix(self.registry.add("p", text, schemaType="PROTOBUF")) + b"\0"))

    def test_imports_that_no_client_registers(self):
        self.start()
        front = self.add('import "confluent/meta.proto"; import "google/protobuf/timestamp.proto"; message A { int32 n = 1 '
                         '[(confluent.field_meta) = {params: [{key: "connect.type", value: "int16"}]}]; '
                         "google.protobuf.Timestamp at = 2; }")
        self.assertEqual(self.read(front + b"\0\x08\1\x12\2\x08\1"), {"n": 1, "at": "1970-01-01T00:00:01Z"})
        self.assertIn("'x.proto' is missing", self.read(self.add('import "x.proto";') + b"\0"))
        self.assertIn("64 levels", self.read(self.add("message A {" * 100000) + b"\0"))

    def test_an_older_record_is_read_by_the_routes_schema(self):
        self.start(schemaType="PROTOBUF", schema='syntax = "proto3"; message A { int64 renamed = 1; string more = 3; }')
        self.assertEqual(self.read(self.add("message A { int32 a = 1; bool b = 2; }") + b"\0\x08\1\x10\1"), {"renamed": 1, "more": ""})


class Json(WithFormat):
    def test_both_directions_and_validation(self):
        schema = {"title": "Order", "properties": {"id": {"type": "integer", "connect.index": 0}}}
        data = JSONSerializer(json.dumps(schema), self.client)(ONE, CONTEXT)
        self.start()
        self.assertEqual(self.read(data), ONE)
        self.assertEqual(JSONDeserializer(None, schema_registry_client=self.client)(self.write(ONE), CONTEXT), ONE)
        self.assertIn("$.id", self.write({"id": "x"}))
        self.assertIn("$.id", self.read(data[:5] + b'{"id": "x"}'))

    def test_references_come_from_the_registry_and_never_from_files(self):
        self.start()
        self.registry.add("n", {"maximum": 5}, schemaType="JSON")
        number = self.registry.add("a", {"$id": "https://shop.example/a", "items": {"$ref": "n.json"}}, schemaType="JSON",
                                   references=[reference("n.json", "n")])
        self.assertEqual(self.read(prefix(number) + b"[5]"), [5])
        self.assertIn("$[0]", self.read(prefix(number) + b"[6]"))
        number = self.registry.add("b", {"$ref": self.file("local.json", {})}, schemaType="JSON")
        self.assertIn("not among the references", self.read(prefix(number) + b"1"))


class Registry(WithFormat):
    def test_subjects_and_file_encodings(self):
        for options, encoding in (({}, "utf-8"), ({"isKey": True}, "utf-8-sig"), ({"subject": "s"}, "utf-16"),
                                  ({"subjectNameStrategy": "RecordNameStrategy"}, "utf-8"),
                                  ({"subjectNameStrategy": "TopicRecordNameStrategy"}, "utf-8")):
            self.start(schema=self.file("ORDER.AVSC", ORDER, encoding), **options)
            self.assertEqual(self.write(ONE), prefix(200) + ONE_BYTES)
        self.assertEqual(list(self.registry.subjects), ["orders-value", "orders-key", "s", "shop.Order", "orders-shop.Order"])

    def test_the_latest_version_is_followed_and_outlasts_an_outage(self):
        self.registry.add("orders-value", ORDER)
        self.start(latestCacheTtl=0)
        self.assertEqual(self.write(ONE)[:5], prefix(200))
        self.registry.add("orders-value", ORDER | {"doc": "newer"})
        self.assertEqual(self.write(ONE)[:5], prefix(201))
        self.registry.down = True
        self.assertEqual(self.write(ONE)[:5], prefix(201))
        self.registry.down = False
        self.start(useSchemaId=200)
        self.assertEqual(self.write(ONE)[:5], prefix(200))

    def test_an_unknown_id_is_asked_for_again(self):
        self.start(url=f"http://127.0.0.1:{free_port()},{self.registry.url}/")
        self.assertIn("/schemas/ids/200 answered 404", self.read(prefix(200) + ONE_BYTES))
        self.registry.add("s", ORDER)
        self.service.until(lambda: self.read(prefix(200) + ONE_BYTES) == ONE, "the schema")
        with urllib.request.urlopen(f"http://127.0.0.1:{self.management}/metrics", timeout=60) as page:
            metrics = page.read().decode()
        for outcome, count in {"ok": 1, "not_found": 1, "unavailable": 1, "denied": 0}.items():
            self.assertIn(f'drom_schema_registry_requests_total{{outcome="{outcome}"}} {count}\n', metrics)

    def test_logins(self):
        self.registry.add("orders-value", ORDER)
        for expected, options in (
                ("Basic " + base64.b64encode(b"u:p:+/").decode(), {"username": "u", "password": "p:+/"}),
                ("Bearer t", {"bearerToken": "t"}),
                ("Bearer issued", {"oauth2TokenEndpoint": self.registry.url + "/token", "oauth2ClientId": "c"})):
            self.registry.authorization = expected
            self.start(**options)
            self.assertEqual(self.write(ONE), prefix(200) + ONE_BYTES)

    def test_a_token_follows_its_file(self):
        self.registry.add("orders-value", ORDER)
        self.registry.authorization = "Bearer new"
        folder = os.path.dirname(self.file("token", "old"))
        with mock.patch.dict(os.environ, {"DROM_VAULT_SECRET_FOLDER": folder}):
            self.start(bearerToken="{{secret:token}}")
        self.assertIn("401", self.write(ONE))
        self.file("token", "new")
        self.service.until(lambda: self.write(ONE) == prefix(200) + ONE_BYTES, "the new token")

    def test_refusals(self):
        schema = self.file("order.avsc", ORDER)
        self.registry.incompatible, self.registry.has_guids = True, False
        self.registry.add("known", ORDER)
        for options, said in (({"schema": schema}, "409"), ({"schema": schema, "autoRegisterSchemas": False}, "404"),
                              ({"url": self.registry.url + "/api"}, "not as a schema registry does"),
                              ({"subject": "known", "idFormat": "guid"}, "without a GUID"),
                              ({"subject": "known", "schemaType": "JSON"}, "not of the type JSON"),
                              ({"bearerToken": "hunter2"}, "401")):
            self.start(**options)
            self.assertIn(said, self.write(ONE))
        self.assertNotIn("hunter2", self.write(ONE) + self.service.log())

    def test_bad_records_and_schemas(self):
        self.start()
        circle = self.registry.add("circle", '"X"', references=[reference("X", "circle")])
        lacking = self.registry.add("lacking", '"X"', references=[reference("X", "gone")])
        for data, said in ((b'{"id": 1}', "0x7b"), (b"\0\0", "has 2 bytes"), (b"\1" * 9, "has 17"), (prefix(circle), "20 levels"),
                           (prefix(lacking), "'X' is missing.*/gone/"), (prefix(self.registry.add("s", ORDER)), "too early")):
            self.assertRegex(self.read(data), said)

    def test_endpoint_and_variables(self):
        self.registry.add("s", ORDER)
        self.run_routes([{"from": {"uri": "platform-http:/read", "steps": [
            {"to": f"dataformat:schemaRegistry:marshal?subject=s&url={self.registry.url}"},
            {"setVariable": {"name": "v", "simple": "${body}"}}, {"setBody": {"constant": "other"}},
            {"unmarshal": {"variableSend": "v", "schemaRegistry": {"url": self.registry.url}}}, {"marshal": {"json": {}}}]}}])
        self.assertEqual(self.read(b'{"id": "1", "note": 2}'), {"id": 1, "note": "2"})

    def test_confluents_settings_load_or_are_refused_by_name(self):
        def validate(*names):
            settings = {f"additionalProperties.{name}": "true" for name in names}
            target = {"uri": "kafka:t", "parameters": settings | {"brokers": "127.0.0.1:1", "schemaRegistryURL": self.registry.url,
                                                                  "valueSerializer": "io.confluent.kafka.serializers.KafkaAvroSerializer"}}
            routes = self.file("k.yaml", [{"from": {"uri": "direct:a", "steps": [{"to": target}]}}])
            return subprocess.run([PROGRAM, "validate", routes], capture_output=True, text=True, check=False)
        done = validate("latest.compatibility.strict", "avro.use.logical.type.converters", "avro.remove.java.properties",
                        "skip.known.types", "max.retries")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("Confluent's setting rule.executors is not supported", validate("rule.executors").stderr)

    def test_mistakes_are_found_without_the_registry(self):
        for options, said in (({"schema": '"int"'}, "set schemaType"), ({"subjectNameStrategy": "RecordNameStrategy"}, "`schema`"),
                              ({"schema": self.file("a.proto", "message A {\n int32 }")}, ":2:"),
                              ({"schema": self.file("b.proto", "message A {}"), "messageType": "B"}, "no message 'B'"),
                              ({"useLatestVersion": True, "autoRegisterSchemas": True}, "excludes"),
                              ({"subject": ":.test:s"}, "/contexts/"), ({"url": "http://u:hunter2@127.0.0.1"}, "username")):
            done = subprocess.run([PROGRAM, "validate", self.file("bad.yaml", self.routes(**options))],
                                  capture_output=True, text=True, check=False)
            self.assertIn(said, done.stderr)
            self.assertNotIn("hunter2", done.stderr)
        self.assertEqual(self.registry.calls, [])

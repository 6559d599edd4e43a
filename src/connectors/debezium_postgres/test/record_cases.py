"""Debezium and a route have the same converters, transforms and masks, and must fill each partition alike."""
import collections
import io
import json
import os
import pathlib
import re
import subprocess
import urllib.request

import fastavro
from capture import COLUMNS, PROGRAM, TYPE_DDL, TYPES, Capture, typed_rows
from debezium_cases import JSON, KAFKA, Topics, class_path
from service import free_port
from topology import Engine, Node, until

STRING = "org.apache.kafka.connect.storage.StringConverter"
APICURIO, CONFLUENT = "io.apicurio.registry.utils.converter.AvroConverter", "io.confluent.connect.avro.AvroConverter"
COMPATIBLE = os.environ["DROM_TEST_APICURIO"]
NATIVE = COMPATIBLE.replace("ccompat/v6", "registry/v2")
OF_KAFKA, OF_DEBEZIUM = "org.apache.kafka.connect.transforms.", "io.debezium.transforms."
UNWRAP, MODE = OF_DEBEZIUM + "ExtractNewRecordState", "delete.tombstone.handling.mode"
# The documented differences: these members of an envelope, also when they are flattened.
OWN = re.compile(r"\.(source[._](version|sequence|lsn|txId|ts_.s)|ts_.s)$")
PEOPLE = """CREATE TABLE people (id serial PRIMARY KEY, name text NOT NULL, mail varchar(20), town text DEFAULT 'Ulm', "1 ü" text,
    photo bytea, total numeric(6, 2) DEFAULT 1); ALTER TABLE people REPLICA IDENTITY FULL;
    INSERT INTO people VALUES (1, 'Änne 😀' || chr(8) || chr(31) || chr(127) || chr(8232) || chr(92),
        'a@b.c', 'Rom', 'längere', 'abcdef', 2.5)"""
CHANGES = ["INSERT INTO people VALUES (2, 'Bo', NULL, NULL), (3, repeat('long', 20000), '', 'Rom')",
           "; ".join(f"UPDATE people SET total = {n} WHERE id = {key}" for n, key in enumerate([1, 1, 1, 2, 1, 2])),
           "UPDATE people SET id = 9 WHERE id = 1", "UPDATE people SET name = 'Cy' WHERE id = 2", "DELETE FROM people WHERE id = 2"]


def converters(kind, settings=None):
    return {f"{side}.converter{name and '.'}{name}": value for side in ("key", "value")
            for name, value in ({"": kind} | (settings or {})).items()}


def chain(*transforms):
    return {"transforms": ",".join(f"t{n}" for n in range(len(transforms)))} | {
        f"transforms.t{n}.{name}": value for n, (kind, own) in enumerate(transforms) for name, value in ({"type": kind} | own).items()}


def apicurio(more=None):
    own = {"url": NATIVE, "auto-register": "true"} | (more or {})
    return converters(APICURIO, {"apicurio.registry." + name: value for name, value in own.items()})


def fetched(path):
    with urllib.request.urlopen(NATIVE + path) as answer:
        return json.load(answer)


def whole_schema(path):
    """Apicurio's converter registers each nested record by itself. Names become full ones."""
    parts, paths = {}, [path]
    for one in paths:
        for reference in fetched(one + "/references"):
            paths.append(f"/groups/default/artifacts/{reference['artifactId']}/versions/{reference['version']}")
            parts[reference["name"]] = fetched(paths[-1])

    def whole(node, space):
        if isinstance(node, list):
            return [whole(one, space) for one in node]
        if isinstance(node, str):
            node = f"{space}.{node}" if node == "Value" else node
            return whole(parts.pop(node), space) if node in parts else node
        space = node.get("namespace", space)
        return {name: whole(one, space) if name in ("type", "fields", "items") else one for name, one in node.items()} | (
            {"namespace": space} if node["type"] == "record" else {})
    return whole(fetched(path + "/"), "")


def leaves(value, path=""):
    """By their paths, so that a failure shows only what differs."""
    if isinstance(value, list):
        value = {f"{n} {one.get('field', one.get('name'))}" if isinstance(one, dict) else n: one for n, one in enumerate(value)}
    if isinstance(value, dict) and value:
        return {at: leaf for name, one in value.items() for at, leaf in leaves(one, f"{path}.{name}").items()}
    if path.endswith("snapshot") and str(value).startswith(("first", "last")):
        value = "true"
    return {path: "own" if OWN.search(path) else repr(value)}


class Records(Capture):
    maxDiff = None

    def decoded(self, data, side, headers):
        if number := headers.pop(f"apicurio.{side}.globalId", None):
            path = f"/ids/globalIds/{int.from_bytes(number)}"
        elif data and data[0] == 0:
            path, data = f"/ids/contentIds/{int.from_bytes(data[1:5])}", data[5:]
        else:
            return {"json": json.loads(data)} if side == "value" and data and data.startswith(b"{") else data
        if path not in self.schemas:
            self.schemas[path] = whole_schema(path)
        plain = json.loads(json.dumps(self.schemas[path]).replace("logicalType", "unread"))  # Python's dates have a smaller range
        return {"schema": self.schemas[path], "avro": fastavro.schemaless_reader(io.BytesIO(data), plain)}

    def partitions(self, reader):
        out = collections.defaultdict(list)
        for record in reader.records:
            headers = {name: value for name, value in record.headers() or () if not re.match("__debezium.context|eventId", name)}
            # The id of a schema is a part of such a key, and the two sides have different ones.
            place = record.key()[5:] if record.key()[0] == 0 and "apicurio.key.globalId" not in headers else record.partition()
            out[record.topic().partition(".")[2], place].append(
                {"key": self.decoded(record.key(), "key", headers), "value": self.decoded(record.value(), "value", headers),
                 "headers": headers})
        return leaves(out)

    def with_side(self, settings, side, n):
        """The sides have the same prefix, as it is in the schemas. A last router keeps their topics apart."""
        return converters(JSON) | settings | {
            "slot.name": f"{self.slot}{side}{n}", "topic.prefix": f"p{n}", "transforms.z.type": OF_KAFKA + "RegexRouter",
            "transforms": (settings.get("transforms", "") + ",z").lstrip(","), "transforms.z.regex": r"(?:p\d\.public\.)?(.+)",
            "transforms.z.replacement": f"{self.slot}{side}{n}.$1"}

    def start_debezium(self, connectors):
        server, folder = dict(word.split("=") for word in self.cluster.url.split()), self.cluster.folder
        files = {folder / "worker": converters(JSON) | {
            "bootstrap.servers": KAFKA, "listeners": f"http://127.0.0.1:{free_port()}", "plugin.discovery": "service_load",
            "offset.storage.file.filename": folder / "offsets", "offset.flush.interval.ms": 500}}
        for n, settings in enumerate(connectors):
            # Confluent's converter is not on Maven Central. Apicurio's has a copy of its class AvroData, and can write its format.
            other = apicurio({"as-confluent": "true", "use-id": "contentId", "headers.enabled": "false"})
            files[folder / f"connector{n}"] = self.with_side(settings | (other if CONFLUENT in settings.values() else {}), "a", n) | {
                "name": n, "connector.class": "io.debezium.connector.postgresql.PostgresConnector", "plugin.name": "pgoutput",
                "database.hostname": "127.0.0.1", "database.port": server["port"], "database.user": "postgres",
                "database.dbname": server["dbname"], "table.exclude.list": "public.got,public.drom_.*", "status.update.interval.ms": 500}
        for file, content in files.items():
            file.write_text("".join(f"{name}={json.dumps(str(value))[1:-1]}\n" for name, value in content.items()))
        jars = subprocess.check_output([pathlib.Path(__file__).parents[4] / "tests/support/maven_jars.sh",
                                        "io.apicurio:apicurio-registry-utils-converter:2.6.2.Final"], text=True).strip()
        node = Node(["java", "-Xmx384m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dfile.encoding=UTF-8", "-cp",
                     f"{class_path()}:{jars}/*", "org.apache.kafka.connect.cli.ConnectStandalone", *files], f"{folder}/connect.log").start()
        self.addCleanup(node.kill)
        return node

    def route(self, settings, n):
        options = {"format": "envelope", "tombstonesOnDelete": True, "ordering": "commit", "tableExcludeList": "public.got"}
        for name, value in self.with_side(settings, "b", n).items():
            if name == "transforms.o.type":
                options["format"] = "outbox"
            elif name.startswith("transforms.o."):
                options[name.removeprefix("transforms.o.")] = value
            elif re.match(r"\w+\.converter|transforms|predicates|column\.(mask|trunc)|field", name):
                bare, _, salt = ("additionalProperties." + name).partition(".with.salt.")
                options |= {bare: value.removeprefix("o,")} | ({bare + ".secret": salt} if salt else {})
            else:
                options[re.sub(r"\.(.)", lambda found: found[1].upper(), name)] = value
        topic = "${header[outbox.topic]}" if options["format"] == "outbox" else "${header.CamelDebeziumIdentifier}"
        send = {"to": {"uri": "kafka:changes", "parameters": {"brokers": KAFKA, "overrideTopic": topic}}}
        return "\n- " + json.dumps({"from": {"uri": f"debezium-postgres:r{n}", "parameters": options, "steps": [send]}})

    def drop_slot(self):
        own = "FROM pg_replication_slots WHERE database = current_database()"
        until(lambda: not self.sql(f"SELECT pg_terminate_backend(active_pid) {own} AND active"), "the slots are free")
        self.sql(f"SELECT pg_drop_replication_slot(slot_name) {own}")

    def compare(self, tables, workload, *cases):
        """A case has its topics, the number of its records, and its settings."""
        self.schemas = {}
        self.sql(tables + "; CREATE PUBLICATION dbz_publication FOR ALL TABLES")
        readers = [[Topics(*(f"{self.slot}{side}{n}.{topic}" for topic in case[0].split())) for side in "ab"]
                   for n, case in enumerate(cases)]
        routes = (self.cluster.folder / "routes.yaml").read_text() + "".join(self.route(case[2], n) for n, case in enumerate(cases))
        self.engine = Engine(self.cluster.folder, "records", routes, program=PROGRAM).start()
        self.addCleanup(self.engine.kill)

        def works():
            self.assertEqual(re.findall("Caused by.*", debezium.log().partition("Task threw")[2]), [])
            self.assertTrue(debezium.running(), debezium.log()[-3000:])
            return True

        def arrived(side):
            return works() and all(len(pair[side].read()) >= case[1] for pair, case in zip(readers, cases, strict=True))

        # They take turns, because this Apicurio fails when two clients register one text at once.
        self.until(lambda: self.engine.log().count("has read all rows") == len(cases) * tables.count("CREATE TABLE") and not any(
            self.sql(f"SELECT 1 FROM drom_capture_r{n}_tables WHERE requested IS DISTINCT FROM begun OR position IS NOT NULL")
            for n in range(len(cases))), "the routes have loaded")
        self.engine.stop()
        debezium = self.start_debezium([case[2] for case in cases])
        until(lambda: works() and debezium.log().count("Processing messages") == len(cases), "Debezium has loaded")
        for statement in workload:
            self.sql(statement)
        until(lambda: arrived(0), "Debezium's records")
        self.engine.start()
        self.until(lambda: arrived(1), "the records of the routes")
        for n, (pair, (_, count, _)) in enumerate(zip(readers, cases, strict=True)):
            with self.subTest(case=n):
                self.assertEqual([len(one.read()) for one in pair], [count, count])
                theirs, ours = map(self.partitions, pair)
                differences = {at.split(".", 3)[-1]: (theirs.get(at), ours.get(at)) for at in theirs | ours
                               if theirs.get(at) != ours.get(at)}
                self.assertFalse(differences)

    def all_types(self, *settings):
        # Debezium fails at a hstore or a point that it must make up.
        kinds = {name: one for name, one in TYPES.items() if name not in ("pairs", "place")}
        required = ", ".join(f'"{name}" {kind} NOT NULL' for name, (kind, *_) in kinds.items())
        usual = ", ".join(f'"{name}" {kind} DEFAULT {value}' for name, (kind, value, *_) in TYPES.items())
        tables = f"""{TYPE_DDL}; CREATE TABLE typed (id integer PRIMARY KEY, {COLUMNS}); INSERT INTO typed {typed_rows(0)};
            CREATE TABLE required (id bigserial PRIMARY KEY, {required});
            CREATE TABLE usual (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), {usual}, a timestamptz DEFAULT now(),
                b date DEFAULT CURRENT_DATE, c numeric(5, 2) DEFAULT 0, d int DEFAULT 1 + 2, e text DEFAULT 'it''s',
                f jsonb DEFAULT jsonb_build_array(), g pg_lsn DEFAULT '1/2', h tsvector DEFAULT 'a', i varbit(9), j time(2)[])"""
        workload = [f"INSERT INTO typed {typed_rows(10)}", "INSERT INTO usual DEFAULT VALUES",
                    f"INSERT INTO required VALUES (1, {', '.join(one[1] for one in kinds.values())}); DELETE FROM required",
                    "UPDATE usual SET a = NULL, c = NULL, e = NULL"]
        self.compare(tables, workload, *(("typed required usual", 19, {"column.exclude.list": ".*hundreds"} | one) for one in settings))

    def test_all_types_as_json_and_as_the_avro_of_apicurio(self):
        self.all_types({}, apicurio(), converters(JSON, {"replace.null.with.default": "false"}) | {
            "decimal.handling.mode": "string", "time.precision.mode": "connect", "binary.handling.mode": "hex",
            "interval.handling.mode": "string", "include.unknown.datatypes": "true"})

    def test_all_types_as_the_avro_of_confluent(self):
        """This Apicurio refuses the default "{}" of the column f at its compatible API."""
        self.all_types(converters(CONFLUENT, {"schema.registry.url": COMPATIBLE}) | chain((UNWRAP, {MODE: "rewrite-with-tombstone"}))
                       | {"time.precision.mode": "connect", "decimal.handling.mode": "double", "column.exclude.list": ".*[.](hundreds|f)"})

    def test_unwrapping(self):
        added = {"add.fields": "op,table,source.db:base,snapshot,id,before.name", "add.headers": "op,source.schema,xmin"}
        self.compare(
            PEOPLE, CHANGES,
            ("people", 13, chain((UNWRAP, added))),
            ("people", 13, chain((UNWRAP, {})) | converters(JSON, {"schemas.enable": "false", "decimal.format": "NUMERIC"})),
            ("people Rom Ulm", 15, chain((UNWRAP, added | {MODE: "rewrite-with-tombstone", "add.fields.prefix": "x_",
                                                          "route.by.field": "town"}))
             | converters(JSON, {"replace.null.with.default": "false"})),
            ("people", 11, chain((OF_DEBEZIUM + "ExtractChangedRecordState", {"header.unchanged.name": "same"}),
                                 (UNWRAP, {MODE: "drop", "drop.fields.header.name": "same"})) | {"key.converter": STRING}))

    def test_masks_keys_routers_and_small_transforms(self):
        masks = {"column.mask.hash.SHA-256.with.salt.a1": "public.people.name", "column.mask.hash.v2.MD5.with.salt.b2": ".*mail",
                 "column.mask.with.3.chars": ".*TOWN", "column.truncate.to.2.chars": ".*photo,.*1.*"}
        gone = {"predicates": "gone", "predicates.gone.type": OF_KAFKA + "predicates.RecordIsTombstone"}
        router = {"topic.regex": "(.*)people", "topic.replacement": "$1a-b", "key.field.regex": ".*[.](.*)", "key.field.replacement": "$1",
                  "schema.name.adjustment.mode": "avro"}
        self.compare(
            PEOPLE, CHANGES,
            ("people", 15, masks | {"field.name.adjustment.mode": "avro_unicode"}),
            ("a-b", 15, chain((OF_DEBEZIUM + "ByLogicalTableRouter", router))
             | {"message.key.columns": "public.people:town,name", "field.name.adjustment.mode": "avro"}),
            ("people", 13, chain((UNWRAP, {MODE: "delete-to-tombstone"}), (OF_KAFKA + "ExtractField$Key", {"field": "id"}),
                                 (OF_KAFKA + "ReplaceField$Value", {"exclude": "photo", "renames": "name:who"}),
                                 (OF_KAFKA + "MaskField$Value", {"fields": "mail,id", "predicate": "gone", "negate": "true"}),
                                 (OF_KAFKA + "InsertField$Value", {"topic.field": "t!", "static.field": "s", "static.value": "v"}),
                                 (OF_KAFKA + "SetSchemaMetadata$Value", {"schema.name": "a.B", "schema.version": "4"}),
                                 (OF_KAFKA + "InsertHeader", {"header": "h", "value.literal": "text"}),
                                 (OF_KAFKA + "DropHeaders", {"headers": "__debezium.newkey"})) | gone),
            ("people", 13, chain((OF_KAFKA + "Filter", {"predicate": "gone"}), (OF_KAFKA + "Flatten$Value", {"delimiter": "_"}),
                                 (OF_KAFKA + "ValueToKey", {"fields": "op,after_id"}), (OF_KAFKA + "HoistField$Key", {"field": "k"}))
             | gone))

    def test_casts(self):
        spec = "id:int64,a:float64,b:string,c:FLOAT64, d:string,e:string,f:int64,absent:int32,__deleted:boolean"
        casts = chain((UNWRAP, {MODE: "rewrite"}), (OF_KAFKA + "Cast$Value", {"spec": spec}),
                      (OF_KAFKA + "Cast$Key", {"spec": "id:string"}))
        self.compare(
            "CREATE TABLE t (id serial PRIMARY KEY, a numeric(20, 2) DEFAULT 1.5, b numeric(9, 6) NOT NULL, "
            "c bigint, d int2, e uuid, f date)",
            ["INSERT INTO t VALUES (1, 123456789012345678.90, -0.000001, 9007199254740993, -4, gen_random_uuid(), '2026-01-01')",
             "INSERT INTO t VALUES (2, NULL, 0); DELETE FROM t WHERE id = 1"], ("t", 3, casts), ("t", 3, casts | apicurio()))

    def test_a_record_that_is_too_large_leaves_each_row_with_its_latest_change(self):
        self.sql("CREATE TABLE items (id integer PRIMARY KEY, n integer, filler text); INSERT INTO items VALUES (0, 0), (1, 0)")
        reader = Topics(f"{self.slot}b0.items")
        routes = (self.cluster.folder / "routes.yaml").read_text() + self.route({"maximum.attempts": 1}, 0)
        self.engine = Engine(self.cluster.folder, "records", routes, program=PROGRAM).start()
        self.addCleanup(self.engine.kill)
        self.until(lambda: len(reader.read()) == 2, "the load")
        self.sql("DO $$ BEGIN FOR g IN 1..4000 LOOP UPDATE items SET n = g, filler = repeat('x', (g = 3990)::int * 2000000) "
                 "WHERE id = g % 2; END LOOP; END $$")
        self.until(lambda: self.cluster.count("drom_capture_r0") == 6, "it is held with the later changes of its row")
        self.drom("dlq", "discard", "1", "--yes", "--routes")
        self.until(lambda: not self.sql("SELECT 1 FROM drom_capture_r0 WHERE status IN ('due', 'parked')"), "they are sent")

        def steps(key):
            every = (json.loads(record.value())["payload"]["after"]["n"] for record in reader.read())
            return [n for n in every if n and n % 2 == key]

        self.until(lambda: steps(0)[-5:] == list(range(3992, 4001, 2)) and 3999 in steps(1), "all have arrived")
        self.assertEqual(steps(1), list(range(1, 4000, 2)))

    def test_the_outbox_router(self):
        payloads = ["""'{"a": 1, "b": {"c": [1.5], "d": null, "e": []}, "f": [{"g": 5000000000}, {"g": 6000000000}], "h": true}'""",
                    """'{"mixed": [1, "a"]}'""", "'7'", "NULL"]
        router = {"transforms": "o", "transforms.o.type": OF_DEBEZIUM + "outbox.EventRouter"}
        expands = {"transforms.o.table.expand.json.payload": "true"}
        self.compare(
            "CREATE TABLE outbox (id uuid PRIMARY KEY, aggregatetype text, aggregateid text NOT NULL, type text, payload jsonb)",
            [f"INSERT INTO outbox VALUES (gen_random_uuid(), 'order', 'k', 'made', {payload})" for payload in payloads]
            + ["UPDATE outbox SET id = gen_random_uuid() WHERE payload = '7'; UPDATE outbox SET type = 'seen'"],
            *(("outbox.event.order", 5, router | settings) for settings in (
                {}, expands | {"key.converter": STRING, "transforms.o.route.tombstone.on.empty.payload": "true"},
                expands | {"transforms.o.table.fields.additional.placement": "type:envelope:kind,type:header",
                           "transforms.o.table.json.payload.null.behavior": "optional_bytes"},
                converters(STRING))))

"""Steps that do the work of a library, beside a loop over that library (bare_libraries.cpp)."""
import base64
import json
import subprocess
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import documents
from in_memory import TURN, XSLT, rate
from programs import HERE, beside_drom, drom, filled, new_file
from results import Race, require_equal

ORDER, XML = documents.order_json("7"), documents.order_xml("7")
ITEM = {"sku": "string", "n": "long", "price": "long"}
AVRO = {"type": "record", "name": "Order", "fields": [
    {"name": "id", "type": "long"}, {"name": "customer", "type": "string"},
    {"name": "items", "type": {"type": "array", "items": {
        "type": "record", "name": "Item", "fields": [{"name": name, "type": kind} for name, kind in ITEM.items()]}}}]}
PROTO = """syntax = "proto3";
message Order { int32 id = 1; string customer = 2; repeated Item items = 3; }
message Item { string sku = 1; int32 n = 2; int32 price = 3; }"""
JSON_SCHEMA = {"type": "object", "required": ["id", "customer", "items"], "properties": {
    "id": {"type": "integer"}, "customer": {"type": "string", "minLength": 1},
    "items": {"type": "array", "minItems": 1, "items": {"type": "object", "required": list(ITEM), "properties": {
        "sku": {"type": "string", "maxLength": 20}, "n": {"type": "integer", "minimum": 1}, "price": {"type": "number"}}}}}}


def race(title: str, peer: str, target: float, name: str, body: str, steps: list[str], schema: Path | None = None,
         encode: str = "") -> Iterator[Race]:
    """`encode` turns the body into the input of the steps, once."""
    def bare() -> tuple[float, bytes]:
        said = subprocess.check_output([beside_drom("bare_libraries"), name, given, *([schema] if schema else [])])
        figure, _, result = said.partition(b"\n")
        return float(figure), result

    passes = filled("passes.yaml", hundred=list(range(100)), hundreds=list(range(10)))
    passes.write_text(passes.read_text().replace("result: ${body}", "done").replace("delay=0", "delay=100"))
    route = filled("library.yaml", body=json.dumps(body), encode=encode, steps="\n        ".join(steps))
    with drom(passes, route) as program:
        data, result = (base64.b64decode(program.wait_for_line(mark)[1].partition(mark)[2]) for mark in ("input: ", "output: "))
        program.freeze()
        given = new_file(".bin")
        given.write_bytes(data)
        require_equal(title, result.strip(), bare()[1].strip())
        yield Race(f"{title}, exchanges/s", peer, target).run(partial(rate, program, 1000, TURN), lambda: bare()[0])


def json_schema() -> Iterator[Race]:
    schema = new_file(".json", json.dumps(JSON_SCHEMA))
    return race("JSON Schema", "valijson on Boost.JSON", 1, "json-schema", ORDER, [f"- to: json-validator:file:{schema}"], schema)


def round_trip(title: str, peer: str, target: float, data_format: str, schema: Path) -> Iterator[Race]:
    write = f"- marshal: {{ {data_format} }}"
    steps = [f"- unmarshal: {{ {data_format} }}", write]
    return race(f"{title} read and written", peer, target, title.lower(), ORDER, steps, schema, write)


def avro() -> Iterator[Race]:
    schema = new_file(".avsc", json.dumps(AVRO))
    return round_trip("Avro", "libavro", 0.35, f"avro: {{ schema: {schema} }}", schema)


def protobuf() -> Iterator[Race]:
    source, schema = new_file(".proto", PROTO), new_file(".desc")
    subprocess.run(["protoc", f"--descriptor_set_out={schema}", source.name], cwd=source.parent, check=True)
    return round_trip("Protobuf", "libprotobuf", 0.4, f"protobuf: {{ descriptorSet: {schema}, instanceClass: Order }}", schema)


RACES: dict[str, Callable[[], Iterator[Race]]] = {
    "bare-xslt": partial(race, "XSLT on 10 items", "libxslt", 0.85, "xslt", XML, [XSLT], HERE / "routes/invoice.xsl"),
    "bare-json-schema": json_schema,
    "bare-xml": partial(race, "XML to JSON", "libxml2 and Boost.JSON", 0.7, "xml", XML,
                        ["- unmarshal: { jacksonXml: {} }", "- marshal: { json: {} }"]),
    "bare-avro": avro,
    "bare-protobuf": protobuf,
    "bare-gzip": partial(race, "gzip of 100 items and back", "zlib", 0.85, "gzip", documents.order_json("7", 100),
                         ["- marshal: { gzipDeflater: {} }", "- unmarshal: { gzipDeflater: {} }"]),
}

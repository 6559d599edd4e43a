"""The values, places and ways of copied_values_test.py. A place writes and reads a value with a client of its own."""
import base64
import contextlib
import csv
import io
import json
import math
import sqlite3
import struct
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import NamedTuple
from xml.etree import ElementTree

EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
MICROSECOND = timedelta(microseconds=1)


class Sample(NamedTuple):
    """`value` is None for NULL, and the JSON text for a document. `name` says what is special about it."""
    kind: str
    name: str
    value: object


def samples(random):
    """Fixed values at the borders, and one that is made up for each name that has many."""
    def digits(count):
        return str(random.randrange(10 ** (count - 1), 10 ** count))

    def moment(start, seconds):
        return datetime.fromisoformat(start) + MICROSECOND * random.randrange(seconds * 10 ** 6)

    def long_decimal():
        """One in some hundreds is so close to a short number that it belongs to the other kind."""
        number = Decimal(f"{digits(3)}.{digits(24)}1")
        return number if len(repr(float(number))) > 15 else long_decimal()

    letters = "".join(random.choices("aZ09 \"'\\%&<>,;${}#éß漢😀", k=random.randrange(2, 40)))
    double = struct.unpack("d", struct.pack("Q", random.randrange(0x3F00 << 48, 0x4200 << 48)))[0]
    kinds = {
        "bytes": [("binary data", b"\xff" + random.randbytes(random.randrange(300))), ("bytes that spell a text", letters.encode()),
                  ("no bytes", b"")],
        "text": [("a text", f"a{letters}\nz"), ("a text", digits(4)), ("a text", "null"), ("an empty text", ""),
                 ("a text with NUL", "a\0b")],
        "integer": [("an integer", 0), ("a long integer", random.randrange(2 ** 53, 2 ** 63) | 1), ("a long integer", -2 ** 63)],
        "decimal": [("a decimal", Decimal(f"{digits(2)}.{digits(1)}0")), ("a decimal", Decimal("0.00001")),
                    ("a long decimal", long_decimal()), ("a long decimal very close to a short one", Decimal(f"{digits(3)}.5{'0' * 23}1")),
                    ("a decimal above 2^64", Decimal(digits(30)))],
        "double": [("a double", double), ("a double", 0.1 + 0.2), ("infinity", math.inf)],
        "boolean": [("a Boolean", True), ("a Boolean", False)],
        "time": [("a time", moment("2031-04-01T00:00Z", 86400 * 150)),
                 ("a time in the hour that the clocks repeat", moment("2026-10-25T00:00Z", 3600))],
        "document": [("a JSON object", json.dumps({"id": int(digits(18)), "text": letters, "none": None, "list": [1.5, {}, []]})),
                     ("a JSON list", "[]"), ("a JSON number", digits(5)), ("a JSON Boolean", "true"), ("JSON's null", "null"),
                     ("a JSON string", '"dark"'), ("a JSON string that spells JSON", f'"{digits(4)}"'),
                     ("a JSON string that spells JSON", json.dumps('{"a": 1}'))],
    }
    return [Sample(kind, name, value) for kind, values in kinds.items() for name, value in [*values, ("NULL", None)]]


def exact_json(text):
    return json.loads(text, parse_float=Decimal)


def typed(document):
    """Python takes true for 1."""
    return type(document) is bool, document


def is_equal(sample, found):
    if sample.kind == "document" and None not in (sample.value, found):
        with contextlib.suppress(ValueError):
            return typed(exact_json(sample.value)) == typed(exact_json(found))
    return sample.value == found


def text_of(sample):
    if sample.kind == "time":
        return sample.value.isoformat()
    return format(sample.value, "f") if sample.kind == "decimal" else str(sample.value)


def parsed(kind, text):
    """What a reader makes of the text of a value. A text that is none of that kind stays, and equals no sample."""
    readers = {"bytes": lambda one: base64.b64decode(one, validate=True), "integer": int, "decimal": Decimal, "double": float,
               "boolean": {"true": True, "false": False, "1": True, "0": False}.__getitem__, "time": datetime.fromisoformat}
    try:
        return readers.get(kind, str)(text)
    except (ValueError, KeyError, ArithmeticError):
        return text


class Database:
    """Has the tables source_KIND and target_KIND. A subclass gives the column types, and SQL for literals and for hexadecimal output."""

    def __init__(self, cluster):
        self.cluster = cluster

    def holds(self, sample):
        return True

    def fill(self, all_samples):
        statements = [f"CREATE TABLE {side}_{kind} (id INTEGER, v {column})" for kind, column in self.columns.items()
                      for side in ("source", "target")]
        statements += [f"INSERT INTO source_{one.kind} VALUES ({number}, {'NULL' if one.value is None else self.literal(one)})"
                       for number, one in enumerate(all_samples) if self.holds(one)]
        self.run(statements)

    def run(self, statements):
        self.cluster.sql("; ".join(statements))

    def arrived(self):
        queries = (f"SELECT id, '{kind}', coalesce({self.in_hex(kind)}, '-'), 'end' FROM target_{kind}" for kind in self.columns)
        rows = self.cluster.sql(" UNION ALL ".join(queries))
        return {int(number): None if text == "-" else self.value_of(kind, bytes.fromhex(text)) for number, kind, text, _ in rows}

    def value_of(self, kind, raw):
        if kind == "time":
            return EPOCH + MICROSECOND * int(Decimal(raw.decode()) * 10 ** 6)
        return raw if kind == "bytes" else parsed(kind, raw.decode())


class Postgres(Database):
    title = "PostgreSQL"
    columns = {"bytes": "bytea", "text": "text", "integer": "bigint", "decimal": "numeric", "double": "float8", "boolean": "boolean",
               "time": "timestamptz", "document": "jsonb"}

    def holds(self, sample):
        return sample.name != "a text with NUL"

    def literal(self, sample):
        if sample.kind == "bytes":
            return f"decode('{sample.value.hex()}', 'hex')"
        return f"convert_from(decode('{text_of(sample).encode().hex()}', 'hex'), 'UTF8')::{self.columns[sample.kind]}"

    def in_hex(self, kind):
        text = "extract(epoch FROM v)" if kind == "time" else "v"
        return "encode(v, 'hex')" if kind == "bytes" else f"encode(convert_to({text}::text, 'UTF8'), 'hex')"


class Mariadb(Database):
    title = "MariaDB"
    columns = {"bytes": "LONGBLOB", "text": "LONGTEXT CHARSET utf8mb4", "integer": "BIGINT", "decimal": "DECIMAL(65, 30)",
               "double": "DOUBLE", "boolean": "BOOLEAN", "time": "TIMESTAMP(6) NULL", "document": "JSON"}

    def holds(self, sample):
        return sample.name != "infinity"

    def run(self, statements):
        super().run(["SET time_zone = '+00:00'", *statements])

    def literal(self, sample):
        if sample.kind == "bytes":
            return f"X'{sample.value.hex()}'"
        if sample.kind == "boolean":
            return str(sample.value)
        return f"_utf8mb4 X'{text_of(sample).removesuffix('+00:00').encode().hex()}'"

    def in_hex(self, kind):
        return "hex(v)" if kind == "bytes" else f"hex(concat({'unix_timestamp(v)' if kind == 'time' else 'v'}))"


class Sqlite(Database):
    title = "SQLite"
    columns = {"bytes": "BLOB", "text": "TEXT", "integer": "INTEGER", "decimal": "TEXT", "double": "REAL", "boolean": "INTEGER",
               "time": "TEXT", "document": "TEXT"}

    def fill(self, all_samples):
        with contextlib.closing(sqlite3.connect(self.cluster.url)) as db, db:
            for kind, column in self.columns.items():
                db.executescript("".join(f"CREATE TABLE {side}_{kind} (id INTEGER, v {column});" for side in ("source", "target")))
            for number, one in enumerate(all_samples):
                as_text = one.kind in ("decimal", "time") and one.value is not None
                db.execute(f"INSERT INTO source_{one.kind} VALUES (?, ?)", (number, text_of(one) if as_text else one.value))

    def arrived(self):
        with contextlib.closing(sqlite3.connect(self.cluster.url)) as db:
            return {number: self.value_of(kind, value) for kind in self.columns
                    for number, value in db.execute(f"SELECT id, v FROM target_{kind}")}

    def value_of(self, kind, raw):
        if kind == "bytes" and isinstance(raw, str):
            return raw.encode()
        if kind == "document" and raw == "dark":  # a column of texts holds a JSON string as its text
            return json.dumps(raw)
        return parsed(kind, raw) if isinstance(raw, str) else raw


class Json:
    title, format = "JSON", {"json": {}}

    def holds(self, sample):
        return sample.kind not in ("bytes", "time") and sample.name not in ("JSON's null", "infinity")

    def body(self, sample):
        plain = sample.kind in ("decimal", "document") and sample.value is not None
        return f'{{"v": {text_of(sample) if plain else json.dumps(sample.value)}}}'

    def read(self, sample, data):
        value = exact_json(data).get("v")
        if sample.kind == "document" and sample.value is not None:
            return data.decode().removeprefix('{"v":').removesuffix("}") if value is not None else "null"
        if isinstance(value, str) and sample.kind in ("bytes", "time", "decimal"):
            return parsed(sample.kind, value)
        return float(value) if sample.kind == "double" and value is not None else value


class Csv:
    title, format = "CSV", {"csv": {}}

    def holds(self, sample):
        """It has only texts, and no null."""
        return sample.kind != "document" and sample.value is not None

    def read(self, sample, data):
        field = list(csv.reader(io.StringIO(data.decode(), newline="")))[-1][0]
        return field.encode() if sample.kind == "bytes" else parsed(sample.kind, field)


class Xml:
    title, format = "XML", {"jacksonXml": {}}
    holds = Csv.holds

    def read(self, sample, data):
        return parsed(sample.kind, ElementTree.fromstring(data).findtext("v"))


def set_body(language, text, **options):
    return {"setBody": {language: {"expression": text, **options}}}


def rebuilt(text):
    return {"setBody": {"json": {"v": text}}}


KEEP = {"setVariable": {"name": "kept", "simple": "${body[v]}"}}
ON = {"to": "direct:write"}
IN_LIBJQ = 'splits("(?!)")'  # the engine's own evaluator has no lookaround
IN_CHILD = "collectgarbage('count')"


def grouped(**options):
    return {"aggregate": {"correlationExpression": {"header": "trip"}, "aggregationStrategy": "GroupedBody", "completionSize": 1, **options,
                          "completionTimeout": "1h",
                          **({} if options else {"whenSourceIsFull": "acknowledge"}), "steps": [set_body("simple", "${body[0]}"), ON]}}


# Each takes the body {"v": VALUE} to direct:write. These keep the kind of every value.
EXACT_WAYS = {
    "no step": [ON],
    "simple": [set_body("simple", "${map(v,${body[v]})}"), ON],
    "json": [rebuilt("${body[v]}"), ON],
    "jsonpath": [rebuilt("${jsonpath($.v)}"), ON],
    "a variable": [KEEP, rebuilt("${variable.kept}"), ON],
    "a header": [{"setHeader": {"name": "kept", "simple": "${body[v]}"}}, rebuilt("${header.kept}"), ON],
    "a group": [grouped()],
    "a stored group": [grouped(aggregationRepository="groups")],
    "a durable queue": [{"to": "seda:stored?durable=true&dataSource=#store"}],
    "jq": [set_body("jq", "{v: [.v][0]}"), ON],
    "libjq": [set_body("jq", f'("" | {IN_LIBJQ}) as $_ | {{v: [.v][0]}}'), ON],
    "jq's variableValue": [KEEP, set_body("jq", '{v: variableValue("kept")}'), ON],
    "libjq's variableValue": [KEEP, set_body("jq", f'"" | {IN_LIBJQ} | {{v: variableValue("kept")}}'), ON],
    "lua": [set_body("lua", "body.v"), rebuilt("${body}"), ON],
    "lua's child": [KEEP, set_body("lua", f"{IN_CHILD} return variables.kept"), rebuilt("${body}"), ON],
    "lua that leaves it alone": [{"script": {"lua": "body.w = 1 body.w = nil"}}, ON],
}
# It makes texts of what JSON does not have.
OTHER_WAYS = {
    "a claim store": [{"claimCheck": {"operation": operation, "store": "claims"}} for operation in ("Set", "Get")] + [ON],
    }

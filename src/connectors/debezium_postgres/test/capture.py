"""What the tests of `debezium-postgres:` share: a database with a slot of its own, and a table of all common types."""
import json
import os
import subprocess
import sys
import unittest
import uuid

from durable_nodes import Cluster, available
from topology import Engine, until

PROGRAM = os.environ.get("DROM_PROGRAM") or os.path.abspath(sys.argv[1])
TYPE_DDL = """CREATE TYPE mood AS ENUM ('sad', 'so, "so"'); CREATE DOMAIN price AS numeric(12, 3); CREATE DOMAIN cost AS price;
    CREATE EXTENSION hstore; CREATE EXTENSION citext"""
# By column: its type, and values as SQL writes them.
TYPES = {
    "yes": ("boolean", "true", "false"),
    "small": ("smallint", "-32768", "7"),
    "whole": ("integer", "2147483647", "0"),
    "big": ("bigint", "-9223372036854775807", "9007199254740993"),
    "single": ("real", "0.1", "3", "'NaN'", "1e30"),
    "double": ("float8", "0.30000000000000004", "'-Infinity'", "1e-300", "100"),
    "fixed": ("numeric(30, 4)", "12345678901234567890.1234", "-0.0128", "0", "0.0128", "-3.2768", "'NaN'"),
    "hundreds": ("numeric(5, -2)", "12345", "0", "-100"),
    "free": ("numeric", "1.500", "-100", "0.000", "123456789012345678901234567890.5"),
    "cash": ("money", "1234.5", "-0.07"),
    "words": ("text", "''", "E'a \"b\", (c) \\\\ \\n\\t'", "'grün 😀'", "'NULL'", "'${body} {{x}}'"),
    "padded": ("char(4)", "'a'", "'abcd'"),
    "varied": ("varchar(9)", "' a '"),
    "bytes": ("bytea", "'\\x00ff7f'", "''", "'abc'", "'\\xfbff'"),
    "day": ("date", "'2026-02-28'", "'1969-12-31'", "'0044-03-15 BC'", "'12026-01-01'", "'infinity'", "'-infinity'"),
    "clock": ("time", "'23:59:59.999999'", "'00:00'"),
    "clock_ms": ("time(3)", "'01:02:03.45'"),
    "zoned_clock": ("timetz", "'01:02:03.5+05:30'", "'23:00-02'"),
    "stamp": ("timestamp", "'2026-03-29 02:30:00.000001'", "'1960-01-01 00:00:00.5'", "'infinity'", "'-infinity'"),
    "stamp_ms": ("timestamp(3)", "'2026-01-02 03:04:05.678'", "'1969-12-31 23:59:59.999'", "'infinity'"),
    "moment": ("timestamptz", "'2026-10-25 02:30:00.25+02'", "'2026-01-01 00:00Z'", "'infinity'"),
    "moment_s": ("timestamptz(0)", "'2026-10-25 02:30:00+01'"),
    "span": ("interval", "'1 year 2 months 3 days 04:05:06.78'", "'-1 day 1 hour'", "'0'", "'-90 seconds'", "'100 hours'"),
    "guid": ("uuid", "'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'"),
    "doc": ("json", "'{\"a\": 1.10,  \"a\": [null]}'", "'null'"),
    "docb": ("jsonb", "'{\"b\": 1e2}'", "'\"text\"'"),
    "markup": ("xml", "'<a>b</a>'"),
    "address": ("inet", "'10.0.0.1'", "'::1/64'"),
    "one_bit": ("bit(1)", "B'1'", "B'0'"),
    "bits": ("bit(12)", "B'101000000011'", "B'000000000001'"),
    "range": ("int4range", "'[1,5]'", "'empty'"),
    "place": ("point", "'(1.5,-2)'"),
    "feeling": ("mood", "'sad'", "'so, \"so\"'"),
    "costs": ("cost", "19.99"),
    "pairs": ("hstore", "'a=>1'", "'\"b c\"=>NULL'"),
    "any_case": ("citext", "'Ab'"),
    "numbers": ("integer[]", "'{1,NULL,-3}'", "'{}'"),
    "texts": ("text[]", "ARRAY['a,b', 'NULL', NULL, '', '\"\\{}']"),
    "feelings": ("mood[]", "ARRAY['sad', 'so, \"so\"']::mood[]"),
    "amounts": ("numeric(6, 2)[]", "'{1.5,-20}'"),
    "days": ("date[]", "'{2026-01-01}'"),
    "guids": ("uuid[]", "'{a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11}'"),
    "docs": ("jsonb[]", "ARRAY['{\"a\": [1]}'::jsonb]"),
}
COLUMNS = ", ".join(f'"{name}" {kind}' for name, (kind, *_) in TYPES.items())


def typed_rows(first):
    """VALUES for seven rows from the id `first` on. They have each value of TYPES, and the last one only nulls."""
    return "VALUES " + ", ".join(
        f"({first + n}, " + ", ".join(values[n % len(values)] if n < 6 else "NULL" for _, *values in TYPES.values()) + ")"
                                 for n in range(7))


def large(seed):
    """SQL for a text that is stored out of line."""
    return f"(SELECT string_agg(md5(g || '{seed}'), '') FROM generate_series(1, 400) AS g)"


RECORD = ('to: "sql:INSERT INTO got (id, op, topic, key, body) VALUES (:#${header.eventId}, :#${header.CamelDebeziumOperation}, '
          ':#${header.CamelDebeziumIdentifier}, :#${header[outbox.key]}, :#${body})"')


class Capture(unittest.TestCase):
    def setUp(self):
        if not available("postgres"):
            self.skipTest("no server")
        self.cluster, self.slot = self.enterContext(Cluster(PROGRAM, "postgres", "\n")), "s" + uuid.uuid4().hex[:12]
        self.sql, self.engine = self.cluster.sql, None
        self.addCleanup(self.drop_slot)
        self.sql("CREATE TABLE got (seq serial PRIMARY KEY, id text, op text, topic text, key text, body text)")

    def drop_slot(self):
        until(lambda: not self.sql("SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots "
                                   f"WHERE slot_name = '{self.slot}' AND active"),
              "the slot is free")
        self.sql(f"SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = '{self.slot}'")

    def prepare(self, tables, steps=RECORD, more="", **options):
        options = {"tableIncludeList": tables, "slotName": self.slot, "signalPollIntervalMs": 300, "lease": "2s", **options}
        if "sql:" in steps and not options.keys() & {"messageKeyColumns", "maxInFlight", "format"}:
            options.setdefault("ordering", "key")  # a route that writes tables must choose

        routes = (self.cluster.folder / "routes.yaml").read_text() + f"""{more}
- route: {{ id: changes, from: {{ uri: "debezium-postgres:shop", parameters: {json.dumps(options)}, steps: [{steps}] }} }}"""
        self.engine = Engine(self.cluster.folder, uuid.uuid4().hex, routes, program=PROGRAM)
        self.addCleanup(self.engine.kill)
        return self.engine

    def start(self, *arguments, **options):
        engine = self.prepare(*arguments, **options).start()
        self.until(lambda: "reads replication slot" in engine.log(), "the stream begins")
        return engine

    def until(self, condition, what):
        return until(lambda: self.engine.ready() is not None and condition(), what)

    def drom(self, *words):
        """A verb on the route file."""
        ran = subprocess.run([PROGRAM, *words, self.engine.log_path.replace(".log", ".yaml")], capture_output=True, text=True, check=False)
        return ran.stdout + ran.stderr

    def got(self, count):
        """Operation, key and body of the next `count` messages."""
        self.until(lambda: self.cluster.count("got") >= count, f"{count} messages arrive")
        rows = self.sql("WITH d AS (DELETE FROM got RETURNING *) SELECT json_build_array(op, key::json, body::json)::jsonb FROM d "
                        "ORDER BY seq")
        return [tuple(json.loads(row[0])) for row in rows]

    def session(self, statements):
        """An open session that has run the statements. communicate() sends the last ones."""
        session = subprocess.Popen(self.cluster.client[:-1], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.addCleanup(session.kill)
        print(statements + "; SELECT 'ran';", file=session.stdin, flush=True)
        while session.stdout.readline().strip() != "ran":
            assert session.poll() is None
        return session

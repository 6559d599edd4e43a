"""`table:` as a target, on each database. Python writes the records as Connect does, and the database's own client reads the rows.
Arguments: the program `drom`, and cases. DROM_SEED chooses other values."""
import base64
import datetime
import decimal
import json
import os
import random
import sys
import unittest

import sqlserver
from durable_nodes import Cluster, Node, available

PROGRAM = os.path.abspath(sys.argv[1])
EPOCH, UNCHANGED = datetime.datetime(1970, 1, 1), "__debezium_unavailable_value"
TARGETS = {"own": "t?createTable=true&addColumns=true", "fixed": "t", "insert": "t?mode=insert", "update": "t?mode=update",
           "kept": "t?deletes=false", "plain": "t?plain=true", "some": "t?excludeFields=extra",
           "named": "c_*?allowedNames=a.*&createTable=true",
           "any": "*?allowedNames=.*&createTable=true", "mail": "t?key=mail", "keyed": "t?keyFrom=key", "unkeyed": "t?keyFrom=row",
           "told": "t?decimalHandlingMode=precise&binaryHandlingMode=hex&timestampUnit=seconds"}
# The headers `key` and `other` stand for what Kafka would give.
ROUTES = "".join(f"""
- from:
    uri: platform-http:/{path}
    steps:
      - filter: {{ simple: "${{header.key}} != null", steps: [setHeader: {{ name: kafka.key, header: key }}] }}
      - filter: {{ simple: "${{header.other}} != null", steps: [setHeader: {{ name: __debezium.oldkey, header: other }}] }}
      - doTry:
          steps: [to: "table:{uri}", setBody: {{ constant: ok }}]
          doCatch: [{{ exception: java.lang.Exception, steps: [setBody: {{ simple: "${{exception.message}}" }}] }}]"""
                 for path, uri in TARGETS.items()) + """
- from:
    uri: platform-http:/twice
    steps:
      - unmarshal: { json: {} }
      - transacted: { steps: [loop: { constant: 2, steps: [to: "direct:part"] }] }
      - setBody: { constant: ok }
- from:
    uri: direct:part
    steps:
      - to: table:t?addColumns=true
      - setBody: { json: { id: 2, extra: 3 } }"""
LOGICAL = {"id": {"type": "int64"}, "day": {"type": "int32", "name": "io.debezium.time.Date"},
           "stamp": {"type": "int64", "name": "io.debezium.time.MicroTimestamp"},
           "clock": {"type": "int64", "name": "io.debezium.time.MicroTime"}, "data": {"type": "bytes"},
           "amount": {"type": "bytes", "name": "org.apache.kafka.connect.data.Decimal",
                      "parameters": {"scale": "4", "connect.decimal.precision": "14"}}}


def envelope(operation, after=None, before=None, table="t", lsn=1):
    return {"op": operation, "before": before, "after": after, "source": {"table": table, "lsn": lsn}}


def with_schema(payload, fields):
    row = {"type": "struct", "fields": [kind | {"field": name} for name, kind in fields.items()]}
    return {"schema": {"type": "struct", "fields": [row | {"field": "before"}, row | {"field": "after"}]}, "payload": payload}


def unscaled(number):
    return base64.b64encode(number.to_bytes((number + (number < 0)).bit_length() // 8 + 1, signed=True)).decode()


class Target:
    kind, stamp, blob, hex = "", "datetime(6)", "blob", "hex({})"

    @classmethod
    def setUpClass(cls):
        if not available(cls.kind):
            raise unittest.SkipTest("no server")
        cls.cluster = cls.enterClassContext(Cluster(PROGRAM, cls.kind, ROUTES))
        cls.node = Node(cls.cluster)
        cls.cluster.until(lambda: cls.node.request("/fixed", "1")[0], "the start")

    def table(self, columns=None):
        """The engine learns of the new table by a failed statement, as after a migration."""
        self.cluster.sql("DROP TABLE IF EXISTS t")
        for path in TARGETS:
            self.send(path, envelope("t"), expected=None)
        if columns:
            self.cluster.sql(f"CREATE TABLE t ({columns})")

    def send(self, path, record, expected="ok", **headers):
        headers = {name: one if isinstance(one, str) else json.dumps(one) for name, one in headers.items()}
        text = self.node.request("/" + path, json.dumps(record, separators=(",", ":")), headers)[1]
        if expected:
            self.assertRegex(text, "^ok$" if expected == "ok" else expected)

    def rows(self, columns, table="t"):
        return [" ".join(row) for row in self.cluster.sql(f"SELECT {columns} FROM {table} ORDER BY 1")]

    def test_generated_values_arrive_with_a_schema_and_by_the_types_of_the_columns(self):
        dice, records, wanted = random.Random(os.environ.get("DROM_SEED") or 1), [], []
        for number in range(1, 150):
            us = dice.choice([dice.randrange(3 * 10**14, 2 * 10**17), -dice.randrange(3 * 10**14, 3 * 10**16)])
            amount, data = dice.randrange(-10**dice.randrange(1, 15) + 1, 10**dice.randrange(1, 15)), b"\xff" + dice.randbytes(number % 9)
            stamp = (EPOCH + datetime.timedelta(microseconds=us)).replace(minute=30)
            clock = stamp - stamp.replace(hour=0, minute=0, second=0, microsecond=0)
            records.append({"id": number, "day": (stamp - EPOCH).days, "stamp": (stamp - EPOCH) // datetime.timedelta.resolution,
                            "clock": clock // datetime.timedelta.resolution, "data": base64.b64encode(data).decode(),
                            "amount": unscaled(amount)})
            wanted.append((stamp.date(), stamp, stamp.time(), data.hex(), decimal.Decimal(amount).scaleb(-4)))

        def found():
            rows = self.cluster.sql(f"SELECT day, stamp, clock, {self.hex.format('data')}, amount FROM t ORDER BY id")
            return [(datetime.date.fromisoformat(day), datetime.datetime.fromisoformat(stamp), datetime.time.fromisoformat(clock),
                     data.lower(), decimal.Decimal(amount)) for day, stamp, clock, data, amount in rows]

        self.table()
        self.send("own", envelope("c", records[0]), "type of the new column 'id' of t is unclear", key={"id": 1})
        for record in records:
            self.send("own", with_schema(envelope("c", record), LOGICAL), key={"id": record["id"]})
        self.assertEqual(found(), wanted)
        self.send("fixed", envelope("t"))
        self.send("fixed", [envelope("c", record) for record in records])
        self.assertEqual(found(), wanted)

    def test_what_is_unclear_or_would_change_is_refused(self):
        self.table(f"id int PRIMARY KEY, day date, stamp {self.stamp}, amount decimal(10, 2), data {self.blob}")
        for record, cause in [({"day": 20260305}, "no count of days"), ({"day": "05/03/26"}, "no date in ISO 8601"),
                              ({"stamp": 1772704800000}, "unit .* is unclear"), ({"stamp": 1.5}, "fraction"),
                              ({"amount": "BNI="}, "no number"), ({"data": "abc"}, "several ways"), ({"id": "7x"}, "no number"),
                              ({"day": "2026-03-05T10:00:00Z"}, "more digits"), ({"id": None}, "no value for id"),
                              ({"extra": 1}, "no column for the field 'extra'"), ({"ID": 2}, "two fields"),
                              *[({"amount": 1.005}, "more digits"), ({"id": 1.6}, "more digits")] * (self.kind != "sqlite")]:
            with self.subTest(record):
                self.send("fixed", {"id": 1} | record, cause)
        self.send("fixed", envelope("c", {"id": 1, "amount": "1234"}), "digits of a decimal, or its bytes")
        self.send("fixed", [{"id": 1}, 7], "expected an object")
        self.send("fixed", [{"id": 1}, {"id": 2, "day": "x"}], "no date")
        self.assertEqual(self.rows("id"), [])
        self.send("told", {"id": 1, "amount": "1234", "data": "00ff", "stamp": 1772704800})
        self.send("some", {"ID": "2", "amount": "12.25", "stamp": "2026-03-05T12:00:00+02:00", "extra": 1})
        self.assertRegex(self.rows("id, amount, stamp")[0], r"^1 -26588.24 2026-03-05 10:00:00")
        self.assertRegex(self.rows("id, amount, stamp")[1], r"^2 12.25 2026-03-05 10:00:00")
        self.assertEqual(self.rows(self.hex.format("data"), "t WHERE id = 1")[0].lower(), "00ff")

    def test_doubles_keep_their_range_in_any_spelling(self):
        self.table("id int PRIMARY KEY, x double precision")
        for number, text in enumerate(("1.0E-300", "1e-300", "1.0E300", "-2.50e-70", "1.0E10")):
            self.assertEqual(self.node.request("/fixed", f'{{"id":{number},"x":{text}}}')[1], "ok")
            self.assertEqual(self.rows("id", f"t WHERE id = {number} AND x = {text}"), [str(number)], text)

    def test_each_form_of_a_delete(self):
        self.table("id varchar(9) PRIMARY KEY, n int")
        self.send("fixed", [{"id": name, "n": 1} for name in ("007", "7", "a", "b", "c", "d", "e")])
        self.send("kept", None, key="7")
        self.send("kept", envelope("t"))
        self.send("plain", None, "expected an object", key="7")
        self.send("insert", envelope("t"), "mode=insert")
        self.send("fixed", None, "no value for id")
        self.send("fixed", None, key="007")
        self.send("fixed", {"schema": None, "payload": None}, key={"schema": {"type": "string"}, "payload": "a"})
        self.send("fixed", envelope("d", before={"id": "b", "n": 0}))
        self.send("fixed", {"id": "c", "n": 0, "__deleted": "true"})
        self.send("fixed", {"id": "d", "n": 2, "__deleted": "false"})
        self.send("fixed", envelope("u", {"id": "f", "n": 3}, {"id": "e", "n": 1}))
        self.assertEqual(self.rows("id, n"), ["7 1", "d 2", "f 3"])

    def test_a_bare_key_counts_only_where_the_route_says_so(self):
        self.table("id varchar(9) PRIMARY KEY, op varchar(9), after int, source varchar(9)")
        self.send("fixed", {"op": "a"}, "no value for id", key="K1")
        self.send("fixed", {"id": "row", "op": "d", "after": 1, "source": "audit"}, key="K1")
        self.send("keyed", {"id": "row", "op": "b"}, key="K2")
        self.send("unkeyed", {"id": "own", "op": "c"}, key={"id": "K3"})
        self.send("kept", {"id": "row", "__deleted": "true"}, "no column for the field '__deleted'")
        self.assertEqual(sorted(self.rows("id, op")), ["K2 b", "own c", "row d"])

    def test_a_column_of_numbers_keeps_the_count_of_a_date_and_none_loses_a_part(self):
        self.table("id bigint PRIMARY KEY, day int, clock time")
        self.send("fixed", with_schema(envelope("c", {"id": 1, "day": 20517}), LOGICAL))
        self.send("fixed", {"id": 2, "clock": "10:00:00+02:00"}, "has an offset")
        self.send("fixed", {"id": 3, "day": 2**64 - 1}, "(?i)more digits|range|overflow")
        self.assertEqual(self.rows("id, day"), ["1 20517"])

    def test_modes_and_other_unique_columns(self):
        self.table("id int PRIMARY KEY, mail varchar(9) UNIQUE, n int")
        for n in 1, 2:
            self.send("insert", {"id": 1, "mail": "a", "n": n})
        self.send("insert", envelope("u", {"id": 1, "mail": "a", "n": 3}), "(?i)duplicate|unique")
        self.send("fixed", {"id": 2, "mail": "a", "n": 4}, "(?i)duplicate|unique")
        self.send("update", {"id": 3, "n": 5})
        self.assertIn("an update has found no row", self.cluster.log())
        self.assertEqual(self.rows("id, mail, n"), ["1 a 1"])
        self.send("update", {"id": 1, "n": 6})
        self.send("fixed", {"id": 1})
        self.send("mail", envelope("d", before={"id": 1, "mail": ""}), "does not seem to have the column mail", key={"id": 1})
        self.assertEqual(self.rows("id, mail, n"), ["1 a 6"])

    def test_a_large_value_survives_an_update_and_a_new_key_in_any_order_and_in_a_replay(self):
        self.table("id int PRIMARY KEY, n int, body varchar(4000) NOT NULL")
        large, rest = "x" * 3000, {"n": 2, "body": UNCHANGED}
        self.send("fixed", {"id": 1, "n": 1, "body": large})
        self.send("fixed", envelope("u", {"id": 1} | rest), key={"id": 1})
        insert = dict(record=envelope("c", {"id": 2} | rest, lsn=9), key={"id": 2}, other={"id": 1})
        self.send("fixed", expected="waits for the delete", **insert)
        for _ in range(2):
            self.send("fixed", envelope("d", before={"id": 1}, lsn=9), key={"id": 1}, other={"id": 2})
            self.send("fixed", None, key={"id": 1}, other={"id": 2})
            self.send("fixed", **insert)
            self.send("fixed", {"id": 1, "n": 3, "body": "y" * 3000})
        self.assertEqual(self.rows("id, n, body"), ["1 3 " + "y" * 3000, "2 2 " + large])

    def test_a_message_chooses_only_allowed_names(self):
        def change(table, field="n"):
            return with_schema(envelope("c", {"id": 1, field: 2}, table=table), {"id": LOGICAL["id"], field: LOGICAL["id"]})

        self.send("named", change("ab"), key={"id": 1})
        self.assertEqual(self.rows("id, n", "c_ab"), ["1 2"])
        for name in ("b", "a; DROP TABLE c_ab", 'a"', "a" * 64, ""):
            self.send("named", change(name), "not allowed", key={"id": 1})
        self.send("any", change("DROM_lease"), "not allowed", key={"id": 1})
        self.send("named", change("ac", "n int, x"), "cannot name a new column", key={"id": 1})

    def test_columns_are_added_and_stay(self):
        self.table()
        self.send("own", {"id": 1, "name": "a"}, "does not name the key")
        self.send("fixed", {"id": 1}, "has no table t")
        self.send("own", {"name": "a"}, key={"id": 1})
        self.send("own", {"id": 2, "name": "b", "Order": 7})
        self.send("own", {"id": 1, "order": 8})
        self.assertEqual(self.rows("*"), ["1 a 8", "2 b 7"])

    def test_a_column_is_added_to_a_table_that_the_transaction_has_written(self):
        self.table("id int PRIMARY KEY")
        if self.kind == "mysql":  # the first attempt waits for its own lock
            self.send("twice", {"id": 1}, "transient")
        self.send("twice", {"id": 1})
        self.assertEqual(self.rows("id, coalesce(extra, 0)"), ["1 0", "2 3"])


class Sqlite(Target, unittest.TestCase):
    kind = "sqlite"


class Postgres(Target, unittest.TestCase):
    kind, stamp, blob, hex = "postgres", "timestamp", "bytea", "encode({}, 'hex')"

    def test_uuid_keys_identities_domains_and_json(self):
        self.cluster.sql("CREATE DOMAIN price AS numeric(6, 2)")
        self.table("id uuid PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY, twice int GENERATED ALWAYS AS (n * 2) STORED, "
                   "doc jsonb, costs price[]")
        key = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"
        self.send("insert", envelope("c", {"id": key, "n": 7, "twice": 0, "doc": '{"a":1}', "costs": ["BNI="]}))
        self.send("fixed", envelope("u", {"id": key, "doc": UNCHANGED, "costs": [unscaled(byte) for byte in UNCHANGED.encode()]}))
        self.assertEqual(self.rows("n, twice, doc, costs"), ['7 14 {"a": 1} {12.34}'])
        self.send("fixed", None, key=key)
        self.assertEqual(self.rows("n"), [])

    def test_a_number_becomes_its_bits(self):
        self.table("id int PRIMARY KEY, eight bit(8), some_ varbit")
        self.send("fixed", {"id": 1, "eight": 10, "some_": 257})
        self.assertEqual(self.rows("eight, some_"), ["00001010 100000001"])


class MariaDb(Target, unittest.TestCase):
    kind = "mysql"

    def test_instants_bits_and_numbered_rows(self):
        self.table("id int AUTO_INCREMENT PRIMARY KEY, moment timestamp NULL, flags bit(12)")
        self.send("fixed", {"id": 0}, "replace 0")
        self.send("insert", envelope("c", {"moment": "2026-10-25T02:30:00+02:00", "flags": "Awo="}))
        self.send("fixed", {"id": 1, "moment": "2026-10-25T02:30:00.5Z"}, "more digits")
        self.assertEqual(self.rows("id, unix_timestamp(moment), bin(flags)"), ["1 1792888200 101000000011"])


@sqlserver.cases
class SqlServer(Target, unittest.TestCase):
    kind, stamp, blob, hex = "sqlserver", "datetime2(6)", "varbinary(max)", "{}"

    @classmethod
    def setUpClass(cls):
        """Babelfish cannot write bytes as hexadecimal digits, so Python does."""
        super().setUpClass()
        cls.cluster.sql = lambda text: [[one.hex() if isinstance(one, bytes) else str(one) for one in row]
                                        for row in cls.cluster.scratch.session.values(text)]


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])

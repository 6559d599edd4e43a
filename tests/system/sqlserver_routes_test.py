"""Keys that SQL Server's collations take for equal, and an outbox table as .NET programs have it. Argument: the program."""
import json
import re
import sys
import unittest
import urllib.parse

import sqlserver
from durable_nodes import Cluster, Node

PROGRAM = sys.argv.pop(1)
KEYS = ("a", "A", "a ", "a  ")
UP = '\n- from: {uri: "platform-http:/up", steps: [setBody: {constant: up}]}'
INBOX = """
- beans: [{name: inbox, type: drom.sqlIdempotentRepository}]
- from:
    uri: platform-http:/in
    steps:
      - transacted: {}
      - idempotentConsumer: {header: key, idempotentRepository: inbox, steps: [log: "got <${header.key}>"]}
"""
SAGA = """
- beans: [{name: sagas, type: drom.sqlSagaService}]
- from:
    uri: platform-http:/start
    steps:
      - saga:
          name: order
          correlation: {header: key}
          option: [{key: started, header: key}]
          steps: [sagaWait: {name: go}, sagaStep: {name: tell, steps: [log: "got <${header.started}>"]}]
- from: {uri: "platform-http:/signal", steps: [to: "saga:signal?name=order&event=go&correlation=${header.key}"]}
"""
REQUESTS = """
- beans: [{name: keys, type: drom.idempotencyKeys}]
- from: {uri: "platform-http:/do?idempotencyKeys=keys", steps: [setBody: {simple: "${uuid}"}]}
"""
RELAY = """
- from:
    uri: "outbox:shop?format=mapped&table=OutboxMessages&idColumn=Id&typeColumn=EventType&payloadColumn=Payload&\\
      createdColumn=CreatedAt&sentColumn=ProcessedAt"
    steps: [log: "got <${header[outbox.eventId]} ${header[outbox.type]} ${body}>"]
"""


class SqlServer(unittest.TestCase):
    def start(self, routes: str, *statements: str) -> None:
        self.cluster = self.enterContext(Cluster(PROGRAM, "sqlserver", UP + routes))
        for statement in statements:
            self.cluster.sql(statement)
        self.node = Node(self.cluster)
        self.cluster.until(lambda: self.node.process.poll() or self.node.request("/up")[0] == 200, "the start")
        self.assertIsNone(self.node.process.poll(), self.cluster.log())

    def tearDown(self) -> None:
        self.assertNotIn("SQL Server:", self.cluster.log())  # no statement has failed, also in the background

    def post(self, path: str, key: str) -> None:
        self.assertEqual(self.node.request(f"{path}?key={urllib.parse.quote(key)}", "x")[0], 200, self.cluster.log())

    def got(self) -> list[str]:
        return re.findall("got <(.*)>", self.cluster.log())

    def test_inbox_ids_differ_by_case_and_trailing_blanks(self) -> None:
        self.start(INBOX)
        for key in KEYS * 2:
            self.post("/in", key)
        self.assertEqual(self.node.stop(), 0)
        self.assertEqual(self.got(), list(KEYS))

    def test_a_signal_reaches_only_the_saga_with_exactly_its_correlation(self) -> None:
        self.start(SAGA)
        for key in KEYS * 2:
            self.post("/start", key)
        for left in reversed(range(len(KEYS))):
            self.post("/signal", KEYS[left])
            self.cluster.until(lambda left=left: self.cluster.count("drom_saga WHERE ended_at IS NULL") <= left, "the end of a saga")
            self.assertCountEqual(self.cluster.sql("SELECT correlation FROM drom_saga WHERE ended_at IS NULL"),
                                  [[key] for key in KEYS[:left]])
        self.assertEqual(self.node.stop(), 0)
        self.assertEqual(self.got(), list(reversed(KEYS)))

    def test_idempotency_keys_differ_by_case_and_trailing_blanks(self) -> None:
        self.start(REQUESTS)
        first, again = ([self.node.request("/do", "x", {"Idempotency-Key": json.dumps(key)}) for key in KEYS] for _ in range(2))
        self.assertEqual([status for status, _ in set(first)], [200] * len(KEYS), self.cluster.log())
        self.assertEqual(again, first)

    def test_a_table_with_guids_is_relayed_as_it_is_in_the_order_of_creation(self) -> None:
        # The ids sort against the times, as text and as GUIDs.
        ids = [f"{n}bcdef01-2345-4678-9abc-{n}0123456789a" for n in (4, 3, 2, 1)]
        insert = "INSERT INTO OutboxMessages VALUES ('{}', 'Placed', N'{{\"item\": \"Grüße 🐪\"}}', '2026-01-01T00:00:0{}.1234567', {})"
        self.start(RELAY, "CREATE TABLE OutboxMessages (Id uniqueidentifier PRIMARY KEY, EventType nvarchar(200) NOT NULL, "
                   "Payload nvarchar(max) NOT NULL, CreatedAt datetime2 NOT NULL, ProcessedAt datetime2 NULL)",
                   insert.format(ids[0], 0, "'2026-01-02'"), insert.format(ids[2], 2, "NULL"), insert.format(ids[1], 1, "NULL"))
        self.cluster.sql(insert.format(ids[3], 3, "NULL"))
        self.cluster.until(lambda: self.cluster.count("OutboxMessages WHERE ProcessedAt IS NULL") == 0, "the marks")
        self.assertEqual(self.node.stop(), 0)
        self.assertEqual(self.got(), [name + ' Placed {"item": "Grüße 🐪"}' for name in ids[1:]])
        self.assertEqual(self.cluster.count("OutboxMessages WHERE abs(datediff(minute, ProcessedAt, sysutcdatetime())) < 10"), 3)
        self.assertEqual(self.cluster.count("sys.columns WHERE object_id = object_id('OutboxMessages')"), 5)


if __name__ == "__main__":
    if not sqlserver.available():
        sys.exit(77)
    unittest.main()

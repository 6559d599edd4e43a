"""An operator's replay passes the duplicate window of a broker, which still drops a repeat. Argument: the program `drom`."""
import os
import sys
import unittest
import uuid

from durable_nodes import Cluster, Node, available
from rig import until

PROGRAM = sys.argv.pop(1)


class Replays(unittest.TestCase):
    def passes_jetstream(self, kind):
        if "DROM_TEST_NATS" not in os.environ or not available(kind):
            self.assertTrue("DROM_TEST_NATS" in os.environ or "DROM_CI" not in os.environ, "NATS is missing")
            self.skipTest("no server")
        name = "q" + uuid.uuid4().hex[:12]
        stream = f"nats:{name}?servers={os.environ['DROM_TEST_NATS']}&jetstreamEnabled=true&jetstreamName={name}"
        cluster = self.enterContext(Cluster(PROGRAM, kind, f"""
- from: {{ uri: "outbox:events?maxPollDelay=50", steps: [ to: "{stream}" ] }}
- from: {{ uri: "{stream}&durableName=d", steps: [ log: "got ${{body}} ${{header.eventId}} ${{header.price}}." ] }}"""))
        Node(cluster).until_match("running: ")

        def await_sent():
            until(lambda: cluster.count("outbox_events WHERE status <> 'sent'") == 0, "the marks")

        cluster.sql("""INSERT INTO outbox_events (event_id, payload, headers) VALUES ('e1', 'a', '{"price": "1.10"}'), ('e2', 'b', NULL)""")
        for _ in range(2):
            await_sent()
            replay = cluster.drom("outbox", "replay", "--name", "events", "1", "2")
            self.assertEqual(replay.returncode, 0, replay.stderr)
        await_sent()
        cluster.sql("UPDATE outbox_events SET status = 'due'")
        await_sent()
        cluster.sql("INSERT INTO outbox_events (payload) VALUES ('last')")
        until(lambda: "got last" in cluster.log(), "the last event")
        self.assertEqual([cluster.log().count(line) for line in ("got a e1 1.10.", "got b e2 .")], [3, 3])

    def test_on_sqlite(self):
        self.passes_jetstream("sqlite")

    def test_on_postgres(self):
        self.passes_jetstream("postgres")

    def test_on_mariadb(self):
        self.passes_jetstream("mysql")

    def test_on_sql_server(self):
        self.passes_jetstream("sqlserver")


if __name__ == "__main__":
    unittest.main()

"""A tableless event is delivered, refused, or reported as stalled. Argument: the program `drom`."""
import os
import sys
import unittest
import urllib.error
import urllib.request
import uuid

from durable_nodes import Cluster, available
from ports import free_port
from rig import until
from topology import Engine

WRITER = '\n- from: { uri: "platform-http:/in", steps: [to: "outbox:o?mode=cdc&tableless=true"] }'
RELAY = '\n- route: { id: relay, from: { uri: "outbox:o?mode=cdc&slot=%s", steps: [log: "got ${body}"] } }'
SLOTS = "FROM pg_replication_slots WHERE database = current_database()"


class Tableless(unittest.TestCase):
    def setUp(self):
        if not available("postgres"):
            self.skipTest("no server")
        self.cluster = self.enterContext(Cluster(os.path.abspath(sys.argv[1]), "postgres", "\n"))
        self.sql, self.port, self.name = self.cluster.sql, free_port(), "t" + uuid.uuid4().hex
        self.sql(f"CREATE ROLE {self.name} LOGIN SUPERUSER IN ROLE postgres")
        self.addCleanup(self.sql, f"DROP OWNED BY {self.name}; DROP ROLE {self.name}")
        self.addCleanup(self.sql, f"SELECT pg_drop_replication_slot(slot_name) {SLOTS}")
        self.addCleanup(self.end_streams)

    def end_streams(self):
        until(lambda: not self.sql(f"SELECT pg_terminate_backend(active_pid) {SLOTS} AND active"), "the slots are free")

    def start(self, routes):
        bean = f'- beans: [{{ name: db, type: drom.postgres, properties: {{ url: "{self.cluster.url} user={self.name}" }} }}]'
        engine = Engine(self.cluster.folder, "tableless", bean + routes, f"-Ddrom.http.port={self.port}", "-Ddrom.stallAfter=1s")
        self.addCleanup(engine.kill)
        until(engine.start().ready, "the start")
        return engine

    def send(self, text):
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/in", text.encode(), {"Content-Type": "text/plain"})
        urllib.request.urlopen(request, timeout=60).close()

    def test_a_writer_takes_the_slot_of_its_relay_which_stalls_without_its_stream(self):
        engine = self.start(WRITER + RELAY % self.name)
        self.send("first")
        until(lambda: "got first" in engine.log(), "the event")
        self.assertEqual([row[0] for row in self.sql(f"SELECT slot_name {SLOTS}")], [self.name])
        self.assertNotIn("nobody reads", engine.log())
        self.sql(f"ALTER ROLE {self.name} NOSUPERUSER")
        self.end_streams()
        self.send("second")
        until(lambda: 'drom_stalled{route="relay"} 1' in engine.page("/metrics")[1], "the stall")
        self.sql(f"ALTER ROLE {self.name} REPLICATION")
        until(lambda: "got second" in engine.log() and 'drom_stalled{route="relay"} 0' in engine.page("/metrics")[1], "its end")

    def test_a_relay_names_the_slot_that_a_writer_elsewhere_has_made_in_vain(self):
        self.start(WRITER).stop()
        relay = self.start(RELAY % self.name)
        until(lambda: "nobody reads replication slot drom_" in relay.log(), "the warning")

    def test_without_the_publication_an_event_is_refused_unless_the_server_can_stream_it(self):
        writer = self.start(WRITER)
        self.sql("DROP PUBLICATION drom_outbox_o; CREATE TABLE changed AS SELECT 1")
        if int(self.sql("SHOW server_version_num")[0][0]) < 180000:
            self.assertRaisesRegex(urllib.error.HTTPError, "503", self.send, "lost")
            return
        self.send("late")
        writer.stop()
        relay = self.start(RELAY % self.sql(f"SELECT slot_name {SLOTS}")[0][0])
        until(lambda: "got late" in relay.log(), "the event")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)

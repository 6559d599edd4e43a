"""Log and CDC mode while PostgreSQL shuts down, and after a dump is restored into a copy of its cluster. Argument: the program `drom`."""
import os
import re
import subprocess
import sys
import unittest
import uuid
from pathlib import Path

from service import PATIENCE_S, Service, data_folder, dropping

PROGRAM = ""


@unittest.skipUnless("DROM_TEST_POSTGRES" in os.environ or "DROM_CI" in os.environ, "DROM_TEST_POSTGRES is not set")
class ServerChanges(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))
        self.name = "changes" + uuid.uuid4().hex[:8]
        self.port = re.search(r"port=(\d+)", os.environ["DROM_TEST_POSTGRES"])[1]
        self.sql(f"CREATE DATABASE {self.name}", database="postgres")
        self.addCleanup(self.sql, *dropping(self.name), database="postgres")

    def sql(self, *statements, database=None):
        return subprocess.run(["psql", "-qtAX", "-h127.0.0.1", "-p", self.port, "-Upostgres", database or self.name,
                               *(word for text in statements for word in ("-c", text))],
                              stdout=subprocess.PIPE, text=True, timeout=PATIENCE_S, check=True).stdout.strip()

    def relay(self, mode):
        (self.folder / "routes.yaml").write_text(f"""
- beans: [{{ name: db, type: drom.postgres, properties: {{ url: "postgresql://postgres@127.0.0.1:{self.port}/{self.name}" }} }}]
- from: {{ uri: "outbox:x?mode={mode}&lease=2s", steps: [log: "got ${{body}}"] }}
- from: {{ uri: "platform-http:/", steps: [to: "outbox:x"] }}
""")
        relay = Service([PROGRAM, "run", str(self.folder), "-Ddrom.http.host=127.0.0.1", "-Ddrom.http.port={{port}}"], str(self.folder))
        self.addCleanup(relay.kill)
        return relay

    def test_a_server_that_refuses_sessions_gets_its_stream_back(self):
        def streams():
            return self.sql(f"SELECT active FROM pg_replication_slots WHERE database = '{self.name}'", database="postgres") == "t"

        relay = self.relay("cdc&heartbeat=1h")
        relay.until(lambda: "the replication stream is read" in relay.log(), "the stream")
        self.sql(f"ALTER DATABASE {self.name} ALLOW_CONNECTIONS false", "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE "
                 f"datname = '{self.name}' AND backend_type = 'client backend'", database="postgres")
        relay.until(lambda: not streams(), "the end of the stream")
        self.sql(f"ALTER DATABASE {self.name} ALLOW_CONNECTIONS true", database="postgres")
        self.sql("INSERT INTO outbox_x_log (payload) VALUES ('later')")
        relay.until(lambda: "got later" in relay.log() and streams(), "a new stream")
        self.assertEqual(relay.terminate(), 0)

    def test_a_restored_checkpoint_is_known_after_the_counter_has_passed_it(self):
        relay = self.relay("log")
        relay.request("POST", "/", "old")
        relay.until(lambda: "got old" in relay.log(), "the first event")
        self.assertEqual(relay.terminate(), 0)
        self.assertNotIn("restored dump", relay.log())
        ahead = int(self.sql("SELECT pg_current_xact_id()")) + 3000  # other tests use this server too
        self.sql(f"UPDATE outbox_x_log_mark SET s1 = '{ahead}:{ahead}:', s2 = NULL", "INSERT INTO outbox_x_log (payload) VALUES ('new')",
                 "SET synchronous_commit = off",
                 "DO $$ BEGIN FOR i IN 1..3001 LOOP PERFORM pg_current_xact_id(); COMMIT; END LOOP; END $$")
        relay = self.relay("log")
        relay.until(lambda: "got new" in relay.log(), "the event that was written after the restore")


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop())
    unittest.main(verbosity=2)

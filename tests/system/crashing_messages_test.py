"""A message that kills the process is set aside at every source, and clean restarts set nothing aside. Argument: the program `drom`."""
import glob
import os
import sqlite3
import subprocess
import sys
import tempfile
import unittest

from service import free_port
from sources import Service
from topology import until

HANGS = """
- log: GOT ${body}
- filter: { simple: "${body} == 'a-poison'", steps: [ { delay: { constant: 600000 } } ] }
"""


class Crashes(unittest.TestCase):
    def service(self, name, steps=HANGS, options=""):
        self.folder = self.enterContext(tempfile.TemporaryDirectory(prefix="drom-system-"))
        return Service(self, name, self.folder, steps, options)

    def crash_until_set_aside(self, name, options=""):
        service = self.service(name, options=options)
        engine = service.engine
        service.send(["a-poison", "b-good"])
        for crashes in range(13):
            until(lambda crashes=crashes: engine.log().count("GOT a-poison") > crashes or "set aside" in engine.log(), "the next run")
            if "set aside" in engine.log():
                break
            engine.kill()
            engine.start()
        self.assertIn("set aside", engine.log())
        self.assertGreaterEqual(crashes, 6)
        until(lambda: "GOT b-good" in engine.log(), "the other message")
        self.assertFalse([line for line in engine.log().splitlines() if "set aside" in line and "b-good" in line])
        return engine

    def stays(self, name, named):
        engine = self.crash_until_set_aside(name)
        until(lambda: "stays in its source" in engine.log(), "the log names it")
        status = subprocess.run([sys.argv[1], "status", "--url", f"http://127.0.0.1:{engine.port}"], env=engine.env, text=True,
                                capture_output=True, check=False)
        self.assertRegex(status.stdout, f"{named}.* is set aside")
        self.assertEqual(status.returncode, 2)
        runs = engine.log().count("GOT a-poison")
        engine.stop()
        engine.start()
        until(lambda: engine.log().count("stays in its source") == 2, "it is set aside after a clean restart too")
        self.assertEqual(engine.log().count("GOT a-poison"), runs)


class Local(Crashes):
    def test_file_goes_to_move_failed_and_runs_when_it_is_put_back(self):
        engine = self.crash_until_set_aside("file", "&moveFailed=failed")
        runs = engine.log().count("GOT a-poison")
        os.rename(until(lambda: glob.glob(f"{self.folder}/in/failed/a-poison"), "the move")[0], f"{self.folder}/in/a-poison")
        until(lambda: engine.log().count("GOT a-poison") > runs, "the new attempt")

    def test_row_stays(self):
        self.stays("sql", "the row with id=1 ")
        with sqlite3.connect(f"{self.folder}/state.db") as db:
            self.assertEqual(db.execute("SELECT text, state FROM work").fetchall(), [("a-poison", None), ("b-good", "done")])


class Stored(Crashes):
    def test_event(self):
        self.crash_until_set_aside("outbox")

    def test_message(self):
        self.crash_until_set_aside("seda")


class SharedServers(Crashes):
    def test_kafka(self):
        self.stays("kafka", "the record at offset 0 ")

    def test_rabbitmq(self):
        self.stays("rabbitmq", "message ")


class OwnServers(Crashes):
    def test_s3(self):
        self.stays("s3", "the object 'a-poison'")

    def test_nats(self):
        self.crash_until_set_aside("nats")

    def test_nats_clean_restarts_during_an_outage(self):
        service = self.service("nats", f"- log: GOT ${{body}}\n- to: http://127.0.0.1:{free_port()}/down?resilience=none")
        engine = service.engine
        service.send(["a-1", "b-1"])
        seen = 0
        for _ in range(13):
            until(lambda seen=seen: engine.log().count("GOT") > seen or "set aside" in engine.log(), "a delivery")
            engine.stop()
            seen = engine.log().count("GOT")
            engine.start()
        self.assertNotIn("set aside", engine.log())


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])

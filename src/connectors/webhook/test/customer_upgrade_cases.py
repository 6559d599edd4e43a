"""Deliveries and tables that release 0.3.0 has stored, and its process beside this one's."""
import json
import os
import subprocess
import tempfile
import unittest

from customer_rig import Rig
from durable_nodes import available
from releases import released_program

PROGRAM = os.environ["DROM_PROGRAM"]
KEYS = [f"{prefix}{n}" for prefix in ("", "é" * 260) for n in range(60)]


class Upgrade:
    kind = ""

    @classmethod
    def setUpClass(cls):
        if not available(cls.kind):
            raise unittest.SkipTest(f"there is no server for {cls.kind}")
        cls.old = released_program("0.3.0", cls.enterClassContext(tempfile.TemporaryDirectory()))

    def start(self, program, **properties):
        self.rig.program = program
        node = self.rig.start(**properties)
        self.rig.program = PROGRAM
        return node

    def test_waiting_deliveries_keep_their_order_in_both_directions(self):
        rig = self.rig = self.enterContext(Rig(PROGRAM, self.kind, hooks="retrySchedule: 1h"))
        refused = {3, 27, 60 + 52}  # each shares its lane with another key
        rig.endpoints.answers["/acme/one"] = lambda _, body: 422 if json.loads(body)[0] in refused else 200

        def write(number):
            rig.insert_events([("acme", key, "t", [place, number]) for place, key in enumerate(KEYS)])
            rig.until(lambda: rig.count("outbox_hooks WHERE status = 'due'") == 0, "all are queued")

        def taken():
            return list(dict.fromkeys(map(tuple, rig.endpoints.taken("/acme/one"))))

        def rests():
            return rig.count("drom_timer WHERE owner IS NOT NULL OR blocks IS NULL AND due_at < 400000000000000") == 0

        for number, program in enumerate((self.old, PROGRAM, self.old, PROGRAM)):
            node = self.start(program)
            if number == 0:
                rig.insert_endpoint("acme", "one")
            write(number)
            good = (number + 1) * (len(KEYS) - len(refused))
            rig.until(lambda program=program, good=good: rests() and len(taken()) >= (good if program == PROGRAM else 40),
                      "all that can go")
            self.assertEqual(node.stop(), 0)
            if number == 0:
                self.assertLess(len(taken()), good, "some keys share a lane with a refused one")
        self.start(self.old)
        refused.clear()
        self.assertEqual(rig.ask("POST", "/hooks/api/customers/acme/endpoints/one/resume")[0], 200)
        self.start(PROGRAM)
        rig.until(lambda: len(taken()) == 4 * len(KEYS), "all have arrived")
        self.assertEqual(sorted(taken(), key=lambda event: event[0]), sorted(taken()))


class SqliteUpgrade(Upgrade, unittest.TestCase):
    kind = "sqlite"

    def test_tables_that_must_not_be_changed_keep_working(self):
        rig = self.rig = self.enterContext(Rig(PROGRAM, self.kind, hooks='createTable: false, environment: "{{?environment}}"'))
        subprocess.run([self.old, "webhooks", "init", "--name", "hooks", "--url", rig.url, "--apply"], check=True, capture_output=True)
        rig.start()
        rig.insert_endpoint("acme", "one")
        rig.insert_events([("acme", "k", "t", 1)])
        path = "/hooks/api/customers/acme/endpoints/one"
        rig.until(lambda: [one["url"] for one in rig.ask("GET", path + "/attempts")[1]] == [None], "it is delivered and logged")
        self.assertEqual((rig.ask("POST", path + "/secret")[0], rig.ask("PATCH", path, {"login": {}})[0]), (200, 200))
        self.assertIn("ALTER TABLE drom_hooks_endpoints ADD locked", rig.ask("POST", path + "/lock")[1]["error"]["message"])
        self.assertIn("are those of release 0.3.0", rig.log())
        self.assertIn("environment needs a table", rig.command("list", "acme", "-Denvironment=live").stderr)
        self.assertEqual(rig.node.stop(), 0)
        doctor = subprocess.run([PROGRAM, "doctor", rig.folder / "routes.yaml", f"-Ddrom.http.port={rig.node.port}"],
                                capture_output=True, text=True, check=False)
        self.assertEqual(doctor.returncode, 0, doctor.stdout)
        self.assertEqual(rig.drom("webhooks", "init", "--name", "hooks", "--apply").returncode, 0)
        self.assertEqual(rig.command("lock", "acme", "one").returncode, 0)


class PostgresUpgrade(Upgrade, unittest.TestCase):
    kind = "postgres"


class MysqlUpgrade(Upgrade, unittest.TestCase):
    kind = "mysql"

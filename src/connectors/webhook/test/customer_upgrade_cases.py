"""Tables in the form of release 0.3.0, which lack five columns and a table."""
import os
import subprocess
import unittest

from customer_rig import Rig

PROGRAM = os.environ["DROM_PROGRAM"]
LATER_COLUMNS = {"login": "endpoints", "older_secrets": "endpoints", "locked": "endpoints", "url": "attempts", "return_url": "links"}


class SqliteUpgrade(unittest.TestCase):
    def with_old_tables(self, hooks):
        rig = self.enterContext(Rig(PROGRAM, "sqlite", hooks=hooks))
        self.assertEqual(rig.drom("webhooks", "init", "--name", "hooks", "--apply").returncode, 0)
        for column, table in LATER_COLUMNS.items():
            rig.sql(f"ALTER TABLE drom_hooks_{table} DROP COLUMN {column}")
        rig.sql("DROP TABLE drom_hooks_home")
        rig.insert_endpoint("acme", "one")
        return rig

    def test_a_process_adds_what_is_missing(self):
        rig = self.with_old_tables("createTable: true")
        rig.start()
        self.assertEqual(rig.command("lock", "acme", "one").returncode, 0)

    def test_a_process_that_may_not_add_it_names_the_statements(self):
        rig = self.with_old_tables("createTable: false")
        ran = subprocess.run([PROGRAM, "run", rig.folder / "routes.yaml", "-Ddrom.http.port=0"],
                             capture_output=True, text=True, timeout=60, check=False)
        self.assertNotEqual(ran.returncode, 0)
        self.assertIn("ALTER TABLE drom_hooks_endpoints ADD locked", ran.stderr)
        self.assertEqual(rig.drom("webhooks", "init", "--name", "hooks", "--apply").returncode, 0)
        self.assertEqual(rig.command("lock", "acme", "one").returncode, 0)

"""A database is restored or replaced under live processes. Failovers are in topology_durable_test.py."""
import contextlib
import os
import re
import sqlite3
import sys
import unittest

from durable_nodes import Cluster, available
from step_back_rig import Shop, check_step_back
from topology import PATIENCE_S, until

TABLES = ("drom_timer", "drom_group", "drom_group_member", "drom_saga", "drom_saga_step", "drom_saga_event", "drom_http_key", "drom_lease")
CRON = """
- from:
    uri: quartz:job?trigger.repeatInterval=300&triggerStartDelay=0&dataSource=#db
    steps: [log: "run ${header.scheduledFireTime} again=${header.CamelCronRecovering}"]
"""


class StepBack(unittest.TestCase):
    def shop(self, kind, **more):
        if not available(kind):
            self.skipTest("no server")
        self.db = self.enterContext(Cluster(sys.argv[1], kind, ""))
        return Shop(self.db.folder, (self.db.folder / "routes.yaml").read_text(), self.db.sql, **more)

    def back_up(self):
        self.db.sql(f"VACUUM INTO '{self.db.url}.backup'")

    def restore(self):
        with (contextlib.closing(sqlite3.connect(self.db.url + ".backup")) as backup,
              contextlib.closing(sqlite3.connect(self.db.url, timeout=PATIENCE_S)) as live):
            backup.backup(live)

    def test_a_restored_sqlite_file(self):
        with self.shop("sqlite") as shop:
            check_step_back(shop, self.back_up, self.restore)

    def test_a_replaced_sqlite_file(self):
        with self.shop("sqlite") as shop:
            check_step_back(shop, self.back_up, lambda: os.rename(self.db.url + ".backup", self.db.url))
            until(lambda: shop.log().count("was replaced; work goes on") == 2, "both tell")
            self.assertEqual(self.db.sql("PRAGMA integrity_check"), [["ok"]])

    def test_restored_tables_of_postgres(self):
        def back_up():
            self.db.sql("".join(f"CREATE TABLE old_{table} AS TABLE {table};" for table in TABLES))

        def restore():
            for table in TABLES:
                self.db.sql(f"TRUNCATE {table} RESTART IDENTITY; INSERT INTO {table} OVERRIDING SYSTEM VALUE TABLE old_{table}")

        with self.shop("postgres", processes=1) as shop:
            check_step_back(shop, back_up, restore)

    def test_restored_tables_of_mysql(self):
        def back_up():
            self.db.sql("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED;" +
                        "".join(f"CREATE TABLE old_{t} LIKE {t}; INSERT INTO old_{t} SELECT * FROM {t};" for t in TABLES))

        def restore():
            self.db.sql("".join(f"RENAME TABLE {table} TO lost_{table}, old_{table} TO {table};" for table in TABLES))

        with self.shop("mysql", processes=1) as shop:
            check_step_back(shop, back_up, restore)

    def test_a_schedule_names_the_runs_that_are_lost(self):
        with self.shop("sqlite", routes=CRON, processes=1) as shop:
            def noticed():
                self.restore()
                return "the database no longer knows the runs after" in shop.log()

            self.back_up()
            until(noticed, "a lost run is named")
            first_runs = re.findall(r"run (\S+) again=false", shop.log())
            self.assertEqual(first_runs, sorted(set(first_runs)))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])

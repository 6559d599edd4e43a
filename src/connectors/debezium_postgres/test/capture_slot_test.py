"""When `debezium-postgres:` trusts its slot, and its snapshot modes. Arguments: the program `drom`, and tests."""
import subprocess
import sys
import unittest

from capture import PROGRAM, Capture
from rig import until

ITEMS = "CREATE TABLE items (id integer PRIMARY KEY); INSERT INTO items VALUES (1)"
MARKS = "drom_capture_shop_mark"
RESTORED = "of another server or a restored dump"


class Slot(Capture):
    def setUp(self):
        super().setUp()
        self.sql(ITEMS)

    def status_of_database(self):
        return subprocess.run([PROGRAM, "status", "--url", self.cluster.url], capture_output=True, text=True, check=False).stdout

    def expect(self, *messages):
        self.assertCountEqual([(operation, key["id"]) for operation, key, _ in self.got(len(messages))], messages)

    def load_and_stop(self, **options):
        self.prepare("public.items", **options).start()
        self.expect(("r", 1))
        self.until(lambda: self.sql("SELECT 1 FROM drom_capture_shop_tables WHERE begun = requested"), "the load is stored")
        self.engine.stop()

    def test_a_checkpoint_of_another_history_stops_the_route_until_its_cure(self):
        self.load_and_stop()
        last = f"WHERE serial = (SELECT max(serial) FROM {MARKS})"
        system, lsn = self.sql(f"SELECT system, lsn FROM {MARKS} {last}")[0]
        for change, refused in ((f"system = '1{system}' {last}", True), (f"system = '{system}2' {last}", False),
                                (f"system = NULL, lsn = 'FF/0' {last}", True), (f"lsn = '{lsn}' {last}", False),
                                ("system = NULL", True), (f"system = '{system}'", False)):
            self.sql(f"UPDATE {MARKS} SET {change}")
            self.assertEqual(RESTORED in self.drom("doctor"), refused, change)
        self.sql(f"CREATE TABLE m (LIKE {MARKS} INCLUDING ALL); INSERT INTO m TABLE {MARKS}; DROP TABLE {MARKS}; "
                 f"ALTER TABLE m RENAME TO {MARKS}")
        engine = self.prepare("public.items").start()
        self.until(lambda: RESTORED in engine.log() and not engine.ready(), "it stops")
        self.sql("INSERT INTO items VALUES (2)")
        self.sql(self.drom("doctor").partition("without those changes: ")[2].partition("\n")[0])
        self.expect(("c", 2))

    def test_the_status_of_the_database_names_an_inexact_copy_and_a_lost_slot(self):
        self.load_and_stop()
        self.sql("ALTER TABLE items ADD n integer DEFAULT 1")
        self.start("public.items")
        self.until(lambda: "a copy of public.items can differ" in self.status_of_database(), "it names the table")
        self.engine.stop()
        self.drop_slot()
        self.assertRegex(self.status_of_database(), f"(?s)nothing needs attention.*slot {self.slot} does not exist")
        self.prepare("public.items").start()
        self.until(lambda: "drom_capture_shop: changes can be missing" in self.status_of_database(), "it needs attention")
        self.engine.stop()
        self.sql(f"SELECT pg_create_logical_replication_slot('{self.slot}', 'pgoutput')")
        self.sql("ALTER SCHEMA public RENAME TO sales")
        self.assertIn("DELETE FROM sales." + MARKS, self.status_of_database())

    def test_the_operator_who_makes_a_lost_slot_anew_is_waited_for(self):
        self.load_and_stop()
        self.drop_slot()
        cure = self.drom("doctor").partition("without those changes: ")[2].partition("\n")[0]
        writer = self.session("BEGIN; INSERT INTO items VALUES (2)")  # the new slot waits for it
        operator = self.session("SELECT 1")
        print(cure, file=operator.stdin, flush=True)
        until(lambda: self.sql(f"SELECT 1 FROM pg_replication_slots WHERE slot_name = '{self.slot}'"), "the cure begins")
        engine = self.prepare("public.items").start()
        self.until(lambda: "is creating replication slot" in engine.log() and not engine.ready(), "it says what it waits for")
        writer.communicate("ROLLBACK;")
        self.assertIn("connected", operator.communicate("SELECT 'connected';")[0])
        self.sql("INSERT INTO items VALUES (3)")
        self.expect(("c", 3))

    def test_a_stream_that_fails_at_one_change_is_reported_through_each_reconnect(self):
        self.sql("CREATE PUBLICATION dbz_publication FOR TABLE items WHERE (10 / id > 0)")
        engine = self.start("public.items", snapshotMode="no_data")
        self.sql("INSERT INTO items VALUES (0)")
        self.until(lambda: "division by zero" in engine.log() and not engine.ready(), "it says why")
        streams = engine.log().count("reads replication slot")
        self.until(lambda: self.assertFalse(engine.ready()) or engine.log().count("reads replication slot") > streams, "it tries again")
        self.assertFalse(engine.ready())

    def test_a_slot_that_only_the_default_name_leads_to_is_refused(self):
        def prepare():
            engine = self.prepare("public.items")
            routes = self.cluster.folder / engine.log_path.replace(".log", ".yaml")
            routes.write_text(routes.read_text().replace('"slotName": "debezium", ', ""))
            return engine

        self.slot = "debezium"
        self.sql("CREATE PUBLICATION dbz_publication")
        self.sql("SELECT pg_create_logical_replication_slot('debezium', 'pgoutput')")
        self.prepare("public.items")
        self.assertNotIn("E0817", self.drom("doctor"))
        self.assertNotEqual(prepare().start().process.wait(60), 0)
        self.assertIn("was not made by this route", self.engine.log())
        self.assertEqual(self.sql("TABLE pg_publication_rel"), [])
        self.assertRegex(self.drom("doctor"), "error.*E0817")
        self.prepare("public.items").start()
        self.expect(("r", 1))
        self.assertNotIn("E0817", self.engine.log())
        self.engine.stop()
        self.assertNotIn("E0817", self.drom("doctor"))
        self.sql(f"DELETE FROM {MARKS}")  # as after a crash before the first checkpoint
        self.assertNotIn("E0817", self.drom("doctor"))

    def test_a_physical_slot_of_that_name_is_left_alone(self):
        self.sql(f"SELECT pg_create_physical_replication_slot('{self.slot}')")
        engine = self.prepare("public.items", snapshotMode="when_needed").start()
        self.until(lambda: "another plugin than pgoutput" in engine.log(), "it refuses")

    def test_always_loads_at_each_start_and_the_flags_choose_the_same(self):
        flags = {"snapshotMode": "configuration_based", "snapshotModeConfigurationBasedStartStream": True}
        self.load_and_stop(snapshotMode="exported")
        self.load_and_stop(snapshotMode="always")
        self.load_and_stop(**flags, snapshotModeConfigurationBasedSnapshotData=True)
        self.drop_slot()
        self.load_and_stop(**flags, snapshotModeConfigurationBasedSnapshotOnDataError=True)

    def test_initial_only_loads_once_without_a_slot_or_publication(self):
        self.load_and_stop(snapshotMode="initial_only", ordering="key")
        self.assertIn("no problems found", self.drom("doctor"))
        self.assertNotIn("slot", self.status_of_database())
        self.sql("INSERT INTO items VALUES (2); CREATE TABLE later (id integer PRIMARY KEY); INSERT INTO later VALUES (7)")
        self.prepare("public.items,public.later", snapshotMode="initial_only").start()
        self.expect(("r", 7))
        self.engine.stop()
        self.assertEqual(self.sql(f"SELECT 1 FROM pg_replication_slots WHERE slot_name = '{self.slot}' UNION SELECT 1 "
                                  "FROM pg_publication"), [])
        self.start("public.items")
        self.expect(("r", 1), ("r", 2))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])

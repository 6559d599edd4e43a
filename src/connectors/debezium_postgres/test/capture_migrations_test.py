"""`debezium-postgres:` beside migrations, locks and policies. Arguments: the program `drom`, and tests."""
import re
import sys
import unittest

from capture import RECORD, Capture, large
from rig import until

ITEMS = "CREATE TABLE items (id integer PRIMARY KEY, n integer)"
SLOW_DELETES = 'filter: { simple: "${body} == null", steps: [delay: { constant: 200 }] }, ' + RECORD
PARTS = """CREATE TABLE parts (id integer PRIMARY KEY, n integer, body text) PARTITION BY LIST (id);
    CREATE TABLE first PARTITION OF parts FOR VALUES IN (1); CREATE TABLE second PARTITION OF parts DEFAULT"""


class Migrations(Capture):
    def says(self, *texts):
        for text in texts:
            self.until(lambda text=text: text in self.engine.log(), f"the log has '{text}'")

    def bodies(self, count):
        return sorted((body for _, _, body in self.got(count) if body), key=lambda body: body["id"])

    def stop_after_loads(self):
        self.until(lambda: self.cluster.count("drom_capture_shop_mark") and not self.cluster.count(
            "drom_capture_shop_tables WHERE begun IS DISTINCT FROM requested OR position > ''"), "the loads are stored")
        self.engine.stop()


class Quick(Migrations):
    def test_a_locked_table_holds_up_no_look_and_no_other_table(self):
        self.sql(f"{PARTS}; INSERT INTO parts VALUES (1); CREATE TABLE locked (id integer PRIMARY KEY); INSERT INTO locked VALUES (2)")
        self.start("public.parts", snapshotMode="no_data").stop()
        migration = self.session("BEGIN; LOCK second, locked")
        self.sql(f"{ITEMS}; INSERT INTO items VALUES (3); UPDATE drom_capture_shop_tables SET requested = now()")
        self.start("public.(parts|locked|items)")
        self.assertEqual(self.bodies(1), [{"id": 3, "n": None}])
        self.says("public.parts cannot be loaded", "public.locked is not published yet")
        self.assertIn("captures 2 published tables", self.drom("doctor"))
        self.assertIn("done", migration.communicate("LOCK first, parts; SELECT 'done'; COMMIT")[0])
        self.assertEqual([body["id"] for body in self.bodies(2)], [1, 2])

    def test_an_excluded_column_stays_hidden_when_its_rows_get_another_name(self):
        self.sql(f"{PARTS}; {ITEMS}; INSERT INTO parts VALUES (1, 0, 'secret'); INSERT INTO items VALUES (2, 7)")
        tables, options = "public.([pfis].*)", {"columnExcludeList": "public.parts.body,public.items.n"}
        self.start(tables, **options)
        self.assertEqual(self.bodies(2), [{"id": 1, "n": 0}, {"id": 2}])
        self.stop_after_loads()
        self.sql("ALTER TABLE parts DETACH PARTITION first; ALTER TABLE items RENAME TO stock")
        for n in 3, 4:
            self.sql(f"UPDATE first SET n = 1; UPDATE stock SET n = 8; INSERT INTO parts VALUES ({n}, 0, 'secret')")
            self.start(tables, **options)
            self.says("public.first is left out", "public.stock is left out", "a copy of table public.parts can differ")
            self.assertEqual(self.bodies(1), [{"id": n, "n": 0}])
            self.stop_after_loads()
        self.assertIn("tables or changes are left out", self.drom("status"))
        self.assertIn("a copy of public.parts can differ", self.drom("status"))
        self.start(tables + ",public.stock", columnExcludeList="public.*.body,public.items.n")
        self.assertEqual(self.bodies(2), [{"id": 1, "n": 1}, {"id": 2, "n": 8}])

    def test_an_excluded_column_stays_hidden_if_no_look_has_seen_its_migration(self):
        self.sql("CREATE TABLE t1 (id integer PRIMARY KEY); CREATE TABLE t2 (id integer PRIMARY KEY, ssn text, note text); "
                 "INSERT INTO t1 VALUES (0)")
        options = {"columnExcludeList": r"public.t\d.ssn"}
        self.start("public.t.*", **options)
        self.got(1)
        self.stop_after_loads()
        for change in ("ALTER TABLE t1 ADD ssn text; INSERT INTO t1 VALUES (1, 'secret')",
                       "ALTER TABLE t1 RENAME ssn TO tax_id; INSERT INTO t1 VALUES (2, 'secret')",
                       "ALTER TABLE t2 RENAME note TO x; ALTER TABLE t2 RENAME ssn TO note; INSERT INTO t2 VALUES (3, 'secret')",
                       "ALTER TABLE t2 RENAME note TO ssn; ALTER TABLE t2 RENAME x TO note; INSERT INTO t2 VALUES (4, 'secret', 'open')"):
            self.sql(change)
        self.start("public.t.*", **options)
        self.assertEqual(self.bodies(4), [{"id": 1}, {"id": 2}, {"id": 3}, {"id": 4, "note": "open"}])

    def test_without_snapshots_a_new_table_is_loaded_and_an_old_one_is_not(self):
        self.sql(f"{ITEMS}; CREATE TABLE old (id integer PRIMARY KEY); INSERT INTO items VALUES (0); INSERT INTO old VALUES (0)")
        self.start("public.items.*", snapshotMode="no_data")
        self.sql("CREATE TABLE items_1 (id integer PRIMARY KEY); INSERT INTO items_1 VALUES (1); CREATE TABLE items_2 AS SELECT 2 AS id")
        self.assertEqual(self.bodies(1), [{"id": 1}])
        self.stop_after_loads()
        self.sql("ALTER TABLE items_2 ADD PRIMARY KEY (id); CREATE TABLE items_3 (id integer PRIMARY KEY); INSERT INTO items_3 VALUES (3)")
        self.start("public.items.*,public.old", snapshotMode="no_data")
        self.says("a copy of table public.old can differ")
        self.assertEqual(self.bodies(2), [{"id": 2}, {"id": 3}])
        self.assertNotIn("loads public.old", self.engine.log())

    def test_it_warns_of_what_it_cannot_follow(self):
        self.sql("""CREATE TABLE t_list (id integer PRIMARY KEY DEFERRABLE); ALTER TABLE t_list REPLICA IDENTITY FULL;
            CREATE TABLE t_parent (id integer PRIMARY KEY, pin text); CREATE TABLE child () INHERITS (t_parent);
            CREATE UNLOGGED TABLE t_cache (id integer PRIMARY KEY)""")
        self.start("public.t_.*", columnExcludeList="t_parent.pin,public.t_parent.pin")
        for said in self.engine.log(), self.drom("doctor"):
            for text in "t_list is deferrable", "without the rows of public.child", "t_cache is unlogged", "column matches 't_parent.pin'":
                self.assertIn(text, said)
            self.assertNotIn("matches 'public.", said)


class Long(Migrations):
    def test_a_policy_is_trusted_only_if_it_shows_all_rows(self):
        user = "u" + self.slot
        self.sql(f"CREATE ROLE {user} LOGIN REPLICATION; GRANT ALL ON got, got_seq_seq TO {user}; GRANT ALL ON SCHEMA public TO {user}")
        for n, name in enumerate(("open", "closed")):
            self.sql(f"""CREATE TABLE {name} (id integer PRIMARY KEY, n integer, body text); INSERT INTO {name} VALUES ({n}, 0, {large(1)});
                GRANT SELECT ON {name} TO {user}; ALTER TABLE {name} ENABLE ROW LEVEL SECURITY; CREATE POLICY a ON {name} USING (true)""")
        self.sql("CREATE POLICY b ON closed AS RESTRICTIVE USING (n < 0); CREATE PUBLICATION dbz_publication FOR TABLE open, closed")
        routes = self.cluster.folder / "routes.yaml"
        routes.write_text(routes.read_text().replace("user=postgres", "user=" + user))
        self.start("public.open,public.closed")
        text = self.bodies(1)[0]["body"]
        self.assertIn(f"ALTER ROLE {user} BYPASSRLS;", self.drom("doctor"))
        self.sql("UPDATE closed SET n = 1; UPDATE open SET n = 1")
        self.assertEqual([body["body"] for body in self.bodies(2)], [text, "__debezium_unavailable_value"])
        self.says("a copy of table public.closed can differ")
        self.sql(f"ALTER ROLE {user} BYPASSRLS")
        self.assertEqual(self.bodies(1), [{"id": 1, "n": 1, "body": text}])

    def test_a_large_value_is_found_in_a_column_that_was_renamed_or_retyped(self):
        self.sql(f"""CREATE TABLE docs (a integer, id integer PRIMARY KEY, n integer, body text, list text); ALTER TABLE docs DROP a;
            INSERT INTO docs VALUES (1, 0, {large(1)}, {large(1)})""")
        self.start("public.docs")
        text = self.bodies(1)[0]["body"]
        self.stop_after_loads()
        self.sql("UPDATE docs SET n = 1")
        self.sql("ALTER TABLE docs RENAME body TO words; ALTER TABLE docs DROP n, ALTER list TYPE text[] USING ARRAY[list]")
        self.start("public.docs")
        self.assertEqual(self.bodies(1), [{"id": 1, "n": 1, "body": text, "list": [text]}])

    def test_a_change_from_before_a_new_key_has_the_old_one_and_is_not_overtaken(self):
        self.sql(f"""{ITEMS}; ALTER TABLE items REPLICA IDENTITY FULL; INSERT INTO items VALUES (1, 0);
            CREATE TABLE pairs (a integer, b integer, PRIMARY KEY (a, b))""")
        self.start("public.items,public.pairs", snapshotMode="no_data").stop()
        self.sql("DELETE FROM items; INSERT INTO pairs VALUES (1, 2)")
        self.sql("""ALTER TABLE items ADD shop integer, DROP CONSTRAINT items_pkey, ADD PRIMARY KEY (shop, id);
            INSERT INTO items VALUES (1, 0, 5); ALTER TABLE pairs DROP CONSTRAINT pairs_pkey, ADD PRIMARY KEY (a)""")
        self.start("public.items,public.pairs", SLOW_DELETES, snapshotMode="no_data")
        keys = [key for _, key, _ in self.got(3)]
        self.assertCountEqual(keys[:2], [{"id": 1}, {"a": 1, "b": 2}])
        self.assertEqual(keys[2], {"shop": 5, "id": 1})
        self.says("public.items can differ from it: its key has changed")

    def test_keys_that_are_equal_with_other_texts_keep_their_order(self):
        keys = {"citext": ("Äb", "äB"), "numeric": ("10", "10.0"), "interval": ("1 day", "24 hours")}
        if self.cluster.count("pg_collation WHERE collprovider = 'i'") > 1:  # a server can be built without ICU
            self.sql("CREATE COLLATION loose (provider = icu, locale = 'und-u-ks-level1', deterministic = false)")
            keys["text COLLATE loose"] = "é", "E"
        self.sql("CREATE EXTENSION citext;"
                 + "".join(f"CREATE TABLE t{n} (id {kind} PRIMARY KEY); INSERT INTO t{n} VALUES ('{keys[kind][0]}');"
                           for n, kind in enumerate(keys)))
        self.start(r"public.t\d", SLOW_DELETES, snapshotMode="no_data")
        for n, kind in enumerate(keys):
            self.sql(f"UPDATE t{n} SET id = '{keys[kind][1]}'")
            self.assertEqual([operation for operation, _, _ in self.got(2)], ["d", "c"], kind)

    def test_a_change_queues_behind_one_that_is_held_under_its_exact_key(self):
        self.sql("CREATE EXTENSION citext; CREATE TABLE items (id citext PRIMARY KEY, n integer)")
        route = "public.items", 'validate: { simple: "${body[n]} != 13" }, ' + RECORD
        self.start(*route, snapshotMode="no_data", maximumAttempts=1)
        self.sql("INSERT INTO items VALUES ('Ab', 13)")
        self.until(lambda: self.cluster.count("drom_capture_shop") == 1, "it is held")
        self.engine.stop()
        self.sql("UPDATE drom_capture_shop SET key = 'public.items/Ab'; UPDATE items SET n = 1")  # as release 0.3.0 stores it
        self.start(*route, snapshotMode="no_data")
        self.until(lambda: self.cluster.count("drom_capture_shop") == 2, "the update is held too")

    def test_a_renamed_label_gets_the_warning_and_an_added_one_does_not(self):
        self.sql("".join(f"CREATE TYPE e{n} AS ENUM ('a'); CREATE DOMAIN d{n} AS e{n};"
                         f"CREATE TABLE t{n} (id integer PRIMARY KEY, e {kind});"
                         for n, kind in enumerate(("e0", "e1[]", "d2[]"))))
        self.start("public.t.")
        self.stop_after_loads()
        self.sql("ALTER TYPE e0 ADD VALUE 'b'; ALTER TYPE e1 RENAME VALUE 'a' TO 'b'")
        self.start("public.t.")
        self.sql("ALTER TYPE e0 ADD VALUE 'c'; ALTER TYPE e2 RENAME VALUE 'a' TO 'b'")
        self.says("public.t1 can differ from it: a label", "public.t2 can differ from it: a label")
        self.assertNotIn("public.t0 can differ", self.engine.log())

    def test_a_protected_column_stays_hidden_under_another_name(self):
        self.sql("CREATE TABLE items (id integer PRIMARY KEY, a text, b text); INSERT INTO items VALUES (1, 'secret', 'secret')")
        options = {"columnExcludeList": "public.items.a", "additionalProperties.column.mask.with.1.chars": "public.items.b"}
        self.start("public.items.*", **options)
        self.got(1)
        self.sql("ALTER TABLE items RENAME a TO a1; ALTER TABLE items ADD a text; UPDATE items SET a = a1")
        self.assertEqual(self.bodies(1), [{"id": 1, "b": "*"}])
        self.stop_after_loads()
        self.sql("ALTER TABLE items RENAME a1 TO a2; ALTER TABLE items RENAME b TO b1; ALTER TABLE items ADD b text, ADD c integer; "
                 "UPDATE items SET b = b1, c = 3; ALTER TABLE items DROP b1; UPDATE drom_capture_shop_tables SET requested = now()")
        self.start("public.items.*", **options)
        self.assertEqual(self.bodies(2), [{"id": 1, "b": "*", "c": 3}] * 2)
        self.says("public.items.a2 is left out", "public.items.b1 is left out")
        self.sql("ALTER TABLE items DROP a2; CREATE TABLE items_all (LIKE items, PRIMARY KEY (id)) PARTITION BY LIST (id)")
        self.says("has read all rows of public.items_all")
        self.sql("ALTER TABLE items_all ATTACH PARTITION items DEFAULT; UPDATE items SET c = 4")
        self.assertEqual(self.bodies(1), [{"id": 1, "c": 4}])

    def test_a_protected_column_stays_hidden_when_names_change_in_two_ways(self):
        self.sql("".join(f"CREATE TABLE t{n} (id integer PRIMARY KEY, v text, pin text); INSERT INTO t{n} VALUES ({n}, 'a', 'secret');"
                         for n in range(4)) + "CREATE PUBLICATION dbz_publication FOR ALL TABLES")
        route, options = ["public.t.*"], {"columnExcludeList": r"public.t\d.pin"}
        self.start(*route, **options, signalPollIntervalMs="1m")
        self.got(4)
        self.sql("ALTER TABLE t0 RENAME pin TO x; ALTER TABLE t0 RENAME v TO pin; ALTER TABLE t0 RENAME x TO v; UPDATE t0 SET id = id")
        self.assertEqual(self.bodies(1), [{"id": 0}])
        self.sql("ALTER TABLE t1 DROP v; ALTER TABLE t1 RENAME pin TO v; UPDATE t1 SET id = id")
        self.assertEqual(self.bodies(1), [{"id": 1}])
        self.stop_after_loads()
        self.sql("ALTER TABLE t2 RENAME pin TO code; ALTER TABLE t2 RENAME TO t2_new; UPDATE t2_new SET v = 'b'")
        self.sql("ALTER TABLE t3 RENAME TO t3_old; UPDATE t3_old SET v = 'b'; DROP TABLE t3_old")
        self.start(*route, **options)
        self.assertEqual(self.bodies(1), [{"id": 3, "v": "b"}])
        self.says("table public.t2_new is left out", "column public.t3_old.pin is left out")

    def test_a_protected_column_stays_hidden_when_its_table_is_made_anew_with_another_name_for_it(self):
        self.sql("CREATE TABLE items (id integer PRIMARY KEY, v text, pin text); INSERT INTO items VALUES (1, 'a', 'secret')")
        self.start("public.items", columnExcludeList="public.items.pin")
        self.got(1)
        for columns, wanted in ("pin, 2 AS n", {"n": 2}), ("pin AS old, n, '' AS pin", {"n": 2}), ("n, pin AS code", {"n": 2}):
            self.stop_after_loads()
            self.sql(f"CREATE TABLE new AS SELECT id, v, {columns} FROM items; DROP TABLE items; "
                     "ALTER TABLE new RENAME TO items; ALTER TABLE items ADD PRIMARY KEY (id)")
            self.start("public.items", columnExcludeList="public.items.pin")
            self.assertEqual(self.bodies(1), [{"id": 1, "v": "a", **wanted}])
        self.says("column public.items.code is left out")
        self.stop_after_loads()
        self.sql("DELETE FROM drom_capture_shop_tables")
        self.start("public.items", columnExcludeList="public.items.pin")
        self.assertEqual(self.bodies(1), [{"id": 1, "v": "a", "n": 2, "code": ""}])

    def test_a_change_of_a_replaced_table_has_its_key_and_a_delete_without_one_is_reported(self):
        self.sql(f"{ITEMS}; ALTER TABLE items REPLICA IDENTITY FULL; {PARTS}; INSERT INTO parts VALUES (1, 0); "
                 "ALTER TABLE first ALTER n SET NOT NULL; CREATE UNIQUE INDEX other ON first (n)")
        self.start("public.items,public.parts", snapshotMode="no_data")
        self.stop_after_loads()
        self.sql("INSERT INTO items VALUES (2, 0)")
        self.sql(f"DROP TABLE items; {ITEMS}")
        self.sql("ALTER TABLE first REPLICA IDENTITY USING INDEX other; DELETE FROM parts; ALTER TABLE first REPLICA IDENTITY DEFAULT")
        self.start("public.items,public.parts", snapshotMode="no_data")
        self.assertIn(("c", {"id": 2}, {"id": 2, "n": 0}), self.got(2))
        self.says("public.parts can differ from it: a delete had no key")

    def test_a_load_begins_anew_when_its_key_has_become_a_text(self):
        self.sql(f"{ITEMS}; INSERT INTO items VALUES (5), (10)")
        self.start("public.items", snapshotMode="no_data")
        self.stop_after_loads()
        self.sql("""ALTER TABLE items ALTER id TYPE text;
            UPDATE drom_capture_shop_tables SET requested = now(), begun = now(), position = '["id", "5"]'""")
        self.start("public.items", snapshotMode="no_data")
        self.assertEqual([body["id"] for body in self.bodies(2)], ["10", "5"])

    def test_a_position_that_is_stored_after_the_look_at_a_retyped_key_is_not_used(self):
        self.sql(f"{ITEMS}; INSERT INTO items SELECT generate_series(8, 999)")
        self.start("public.items", "delay: { constant: 100 }", maxInFlight=1, incrementalSnapshotChunkSize=1)
        late = self.until(lambda: self.sql("SELECT position FROM drom_capture_shop_tables WHERE position > ''"), "a position")[0][0]
        self.engine.kill()
        self.sql("DELETE FROM items WHERE id <> 10; ALTER TABLE items ALTER id TYPE text")
        self.start("public.items", skippedOperations="d")
        self.stop_after_loads()
        self.sql(f"TRUNCATE got; UPDATE drom_capture_shop_tables SET position = '{late}'")
        self.start("public.items", skippedOperations="d")
        self.assertEqual(self.bodies(1), [{"id": "10", "n": None}])

    def test_the_status_of_a_copy_names_a_table_that_is_gone(self):
        self.sql(ITEMS)
        self.start("public.items,public.later_.*", truncateBeforeLoad=True)
        self.until(lambda: "behind" in self.drom("status"), "there is a checkpoint")
        self.assertNotIn("left out", self.drom("status"))
        self.sql("ALTER TABLE items RENAME TO stock; CREATE VIEW items AS TABLE stock")
        self.until(lambda: "tables or changes are left out" in self.drom("status"), "the status has it")

    def test_a_load_begins_anew_when_its_key_sorts_otherwise(self):
        self.sql("CREATE EXTENSION citext; CREATE TABLE items (id text COLLATE \"C\" PRIMARY KEY); INSERT INTO items VALUES ('a'), ('B')")
        self.start("public.items", snapshotMode="no_data")
        collation = self.sql("SELECT '\"C\"'::regcollation::oid")[0][0]
        for migration, wanted in ("", ["a"]), ("ALTER TABLE items ALTER id TYPE citext;", ["B", "a"]):
            self.stop_after_loads()
            self.sql(f"""{migration} UPDATE drom_capture_shop_tables SET requested = now(), begun = now(),
                position = '["id {collation}", "B"]'""")
            self.start("public.items", snapshotMode="no_data")
            self.assertEqual([body["id"] for body in self.bodies(len(wanted))], wanted)

    def test_it_says_what_the_publication_leaves_out(self):
        if int(self.sql("SHOW server_version_num")[0][0]) < 150000:
            self.skipTest("needs PostgreSQL 15")
        self.sql("CREATE SCHEMA s;" + "".join(f"CREATE TABLE {name} (id integer PRIMARY KEY, n integer);"
                                              for name in ("t0", "t1", "t2", "s.t3", "s.t4")))
        self.sql("CREATE PUBLICATION dbz_publication FOR TABLE t0 WHERE (id < 3), t1 (id), t2 (id)")
        route, options = [r".*\.t\d"], {"columnExcludeList": "public.t2.n", "publicationAutocreateMode": "disabled"}
        self.prepare("public.t.", **options)
        self.assertCountEqual(re.findall("leaves out (.*) of table public.(t.)", self.drom("doctor")), [("rows", "t0"), ("column n", "t1")])
        self.sql("ALTER PUBLICATION dbz_publication SET TABLE t0, t1, t2, TABLES IN SCHEMA s")
        self.start(*route, **options)
        self.stop_after_loads()
        self.sql("ALTER TABLE s.t3 SET SCHEMA public; ALTER TABLE t3 SET SCHEMA s")
        self.assertEqual(re.findall(r"table (\S+) can differ", self.start(*route, **options).log()), ["s.t3"])
        self.sql("ALTER PUBLICATION dbz_publication DROP TABLES IN SCHEMA s; ALTER PUBLICATION dbz_publication ADD TABLES IN SCHEMA s")
        self.says("s.t4 can differ from it: the publication was altered")

    def test_the_status_of_a_copy_names_a_partition_whose_deletes_lack_the_key(self):
        self.sql(f"{PARTS}; ALTER TABLE first ALTER n SET NOT NULL; CREATE UNIQUE INDEX other ON first (n)")
        self.sql("ALTER TABLE first REPLICA IDENTITY USING INDEX other")
        self.start("public.parts", truncateBeforeLoad=True)
        self.until(lambda: "tables or changes are left out" in self.drom("status"), "the status has it")
        self.assertEqual(re.findall(r"partition (\S+) of table public.parts has another", self.drom("doctor")), ["public.first"])
        self.sql("ALTER TABLE first REPLICA IDENTITY FULL")
        self.until(lambda: "left out" not in self.drom("status"), "the cure works")

    def test_a_take_over_can_leave_the_choice_of_tables_to_the_publication(self):
        self.sql(f"{ITEMS}; CREATE TABLE hidden (id integer PRIMARY KEY); CREATE PUBLICATION dbz_publication FOR TABLE items")
        self.sql(f"SELECT pg_create_logical_replication_slot('{self.slot}', 'pgoutput')")
        self.prepare("public.(items|hidden)", takeOver=True)
        self.assertIn("that the connector has not sent, first public.hidden", self.drom("doctor"))
        self.start("public.(items|hidden)", takeOver=True, publicationAutocreateMode="once", ordering="commit")
        self.sql("INSERT INTO hidden VALUES (1); INSERT INTO items VALUES (2)")
        self.assertEqual(self.bodies(1), [{"id": 2, "n": None}])
        self.says("table public.hidden is left out")

    def test_only_a_migration_that_changes_rows_gets_the_warning(self):
        harmless = ["ALTER TABLE {} ALTER c SET DEFAULT 2", "ALTER TABLE {} ALTER c SET NOT NULL", "GRANT SELECT (c) ON {} TO public",
                    "VACUUM FULL {}", "REINDEX TABLE CONCURRENTLY {}", "ALTER TABLE {0} DROP CONSTRAINT {0}_pkey, ADD PRIMARY KEY (id)"]
        untold = ["ALTER TABLE {} DROP v, ADD v text", "ALTER TABLE {} ALTER c TYPE integer USING c + 1",
                  "ALTER TABLE {} ALTER v TYPE text USING upper(v)", "ALTER TABLE {0} DROP CONSTRAINT {0}_pkey"]
        for n in range(10):
            self.sql(f"CREATE TABLE t{n} (id integer PRIMARY KEY, v text)")
            self.sql(f"ALTER TABLE t{n} ADD c integer DEFAULT 1")
        self.sql("CREATE TABLE tg (id integer PRIMARY KEY, g integer GENERATED ALWAYS AS (id * 2) STORED)")
        self.start("public.t.")
        self.stop_after_loads()
        for n, migration in enumerate(harmless + untold):
            self.sql(migration.format(f"t{n}"))
        self.sql("ALTER TABLE tg ALTER g DROP EXPRESSION")
        engine = self.start("public.t.")
        self.assertEqual(re.findall(r"table public.t(.) can differ", engine.log()), list("6789g"))
        self.says("ALTER TABLE public.t9 REPLICA IDENTITY FULL;")
        self.until(lambda: "public.t6 and of 4 other tables" in self.drom("status"), "the status has them")
        self.sql("UPDATE drom_capture_shop_tables SET doubt = NULL")
        self.until(lambda: re.search(r"tables_inexact\S* 0", engine.page("/metrics")[1]), "they are dismissed")
        self.sql("ALTER PUBLICATION dbz_publication SET (publish = 'insert'); "
                 "ALTER PUBLICATION dbz_publication SET (publish = 'insert, update, delete, truncate')")
        self.says("public.t0 can differ from it: the publication was altered")

    def test_the_table_of_release_0_3_works_as_it_is_and_gets_its_columns_without_a_load(self):
        self.sql(f"{ITEMS}; INSERT INTO items VALUES (0)")
        self.start("public.items")
        self.got(1)
        self.stop_after_loads()
        self.sql("ALTER TABLE drom_capture_shop_tables DROP seen, DROP doubt; UPDATE drom_capture_shop_mark SET s2 = NULL")
        for n, creates in (1, False), (2, True):
            engine = self.start("public.items", createTable=creates)
            self.sql(f"INSERT INTO items VALUES ({n})")
            self.assertEqual(self.bodies(1), [{"id": n, "n": None}])
            engine.stop()
            self.assertEqual("ADD IF NOT EXISTS seen" in engine.log(), not creates)
            self.assertNotRegex(engine.log(), "can differ|loads public")
        self.assertEqual(self.cluster.count("drom_capture_shop_tables WHERE seen > ''"), 1)

    def test_a_warning_lasts_until_the_table_is_loaded(self):
        self.sql(PARTS)
        self.start("public.parts")
        self.stop_after_loads()
        self.sql("DROP TABLE first; CREATE TABLE third PARTITION OF parts FOR VALUES IN (3)")
        for n in 3, 4:
            self.sql(f"INSERT INTO parts VALUES ({n})")
            self.start("public.parts")
            self.says("a copy of table public.parts can differ")
            self.got(1)
            self.engine.stop()
        engine, metric = self.start("public.parts"), 'drom_capture_tables_inexact{source="debezium-postgres:shop"} '
        self.assertIn(metric + "1", engine.page("/metrics")[1])
        self.sql("UPDATE drom_capture_shop_tables SET requested = now()")
        self.until(lambda: metric + "0" in engine.page("/metrics")[1], "the load ends the warning")

    def test_the_first_look_reads_the_catalog_a_few_times_however_many_tables_it_has(self):
        self.sql("".join(f"CREATE TABLE t{n} (id integer PRIMARY KEY, a integer, b integer);" for n in range(400)) + "ANALYZE")

        def rows_read():
            until(lambda: self.cluster.count("pg_stat_activity WHERE datname = current_database()") == 1, "the sessions end")
            return int(self.sql("SELECT sum(seq_tup_read + coalesce(idx_tup_fetch, 0)) FROM pg_stat_sys_tables")[0][0])

        before = rows_read()
        self.start(r"public.t\d+", snapshotMode="no_data", signalPollIntervalMs="1m").stop()
        self.assertLess(rows_read() - before, 30 * self.cluster.count("pg_attribute"))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])

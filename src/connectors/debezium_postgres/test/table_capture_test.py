"""`debezium-postgres:` on a real server. Arguments: the program `drom`, and tests."""
import re
import subprocess
import sys
import unittest

from capture import COLUMNS, PROGRAM, RECORD, TYPE_DDL, TYPES, Capture, large, typed_rows
from rig import SLOWDOWN

ITEMS = "CREATE TABLE items (id integer PRIMARY KEY, n integer)"


def by_key(messages):
    out = {}
    for operation, key, body in messages:
        out.setdefault(key and tuple(sorted(key.values(), key=str)), []).append((operation, body))
    return out


class Changes(Capture):
    def test_each_type_reaches_a_second_table_unchanged_by_load_and_by_stream(self):
        self.sql(f"""{TYPE_DDL}; CREATE TABLE typed (id integer PRIMARY KEY, {COLUMNS}, grid integer[][]); CREATE TABLE copy (LIKE typed);
            INSERT INTO typed {typed_rows(0)}; UPDATE typed SET grid = '{{{{1,2}},{{3,NULL}}}}';
            ALTER DATABASE {self.sql("SELECT current_database()")[0][0]} SET TimeZone = 'Asia/Kolkata'""")
        self.start("public.typed", f"""to: "sql:INSERT INTO copy VALUES ({", ".join(":#" + name for name in ["id", *TYPES, "grid"])})" """)
        self.until(lambda: self.cluster.count("copy") == 7, "the load")
        self.sql(f"INSERT INTO typed {typed_rows(10)}")
        self.until(lambda: self.cluster.count("copy") == 14, "the stream")
        self.assertEqual(*(self.sql(f"SELECT t::text FROM {table} AS t ORDER BY id") for table in ("typed", "copy")))

    def test_keys_toast_partitions_columns_and_truncates(self):
        self.sql(f"""CREATE TABLE docs (a text, b integer, n integer, body text, secret text, PRIMARY KEY (b, a)) PARTITION BY LIST (b);
            CREATE TABLE docs_1 PARTITION OF docs FOR VALUES IN (1); CREATE TABLE docs_2 PARTITION OF docs DEFAULT;
            INSERT INTO docs VALUES ('x/y', 1, 0, {large(1)}, 'hidden')""")
        first, second = (self.sql("SELECT " + large(seed))[0][0] for seed in (1, 2))
        self.start("public.docs.*", columnExcludeList="public.docs.secret")
        row = {"a": "x/y", "b": 1, "n": 0, "body": first}
        self.assertEqual(self.got(1), [("r", {"b": 1, "a": "x/y"}, row)])
        self.sql("UPDATE docs SET n = 1")
        self.assertEqual(self.got(1)[0][::2], ("u", row | {"n": 1}))
        self.sql("UPDATE docs SET a = 'z'")
        self.assertEqual(by_key(self.got(2)), {(1, "x/y"): [("d", None)], (1, "z"): [("c", row | {"n": 1, "a": "z"})]})
        self.sql("ALTER TABLE docs ADD more numeric[], ALTER n TYPE text; UPDATE docs SET b = 2, more = '{1.10}', body = " + large(2))
        moved = {"a": "z", "b": 2, "n": "1", "body": second, "more": [1.1]}
        self.assertEqual(by_key(self.got(2)), {(1, "z"): [("d", None)], (2, "z"): [("c", moved)]})
        self.sql("UPDATE docs SET n = 2; DELETE FROM docs; INSERT INTO docs VALUES ('a', 1); TRUNCATE docs; INSERT INTO docs "
                 "VALUES ('b', 1)")
        messages = self.got(5)
        self.assertEqual(by_key(messages)[2, "z"], [("u", moved | {"n": "2", "body": "__debezium_unavailable_value"}), ("d", None)])
        self.assertEqual([message[:2] for message in messages[3:]], [("t", None), ("c", {"b": 1, "a": "b"})])

    def test_a_table_without_identity_is_never_published(self):
        self.sql("CREATE TABLE notes (n integer); INSERT INTO notes SELECT g / 2 FROM generate_series(2, 601) AS g")
        refused = self.prepare("public.notes").start()
        self.assertNotEqual(refused.process.wait(60), 0)
        cure = "ALTER TABLE public.notes REPLICA IDENTITY FULL;"
        self.assertIn(cure, refused.log())
        self.assertIn(cure, self.drom("doctor"))
        self.sql("UPDATE notes SET n = n; " + cure)
        self.start("public.notes", ordering="key")
        self.until(lambda: self.sql("SELECT count(DISTINCT id) FROM got") == [["600"]], "equal rows have ids of their own")
        self.assertEqual(sorted(body["n"] for _, _, body in self.got(600)), [n // 2 for n in range(2, 602)])
        self.sql("UPDATE notes SET n = 0 WHERE n = 1; DELETE FROM notes WHERE n = 2")
        self.assertEqual(self.got(4), [("u", None, {"n": 0})] * 2 + [("d", None, None)] * 2)
        self.assertIn("no problems found", self.drom("doctor"))

    def test_odd_tables_are_loaded_as_the_stream_tells_of_them(self):
        self.sql("""CREATE TYPE size AS ENUM ('z', 'a'); CREATE DOMAIN code AS char(3);
            CREATE TABLE t_keys (s size, twice integer GENERATED ALWAYS AS (2) STORED, "c ""d" code, b bytea, PRIMARY KEY (s, "c ""d", b));
            INSERT INTO t_keys (s, "c ""d", b) SELECT s, c, b::bytea
            FROM unnest(enum_range(NULL::size)) AS s, unnest('{B,a,"a/"}'::text[]) AS c,
                unnest('{1,2}'::text[]) AS b;
            CREATE TABLE t_some (id integer PRIMARY KEY, n integer, secret text); INSERT INTO t_some VALUES (1, 1, 'x'), (2, 2, 'x');
            CREATE TABLE t_index (id integer PRIMARY KEY, u integer NOT NULL UNIQUE);
            ALTER TABLE t_index REPLICA IDENTITY USING INDEX t_index_u_key;
            CREATE TABLE t_bare (gone integer); ALTER TABLE t_bare DROP gone, REPLICA IDENTITY FULL;
            CREATE PUBLICATION dbz_publication FOR TABLE t_some (id, n) WHERE (id > 1)""")
        self.start("public.t_.*", incrementalSnapshotChunkSize=5, columnExcludeList=".*twice")
        loaded = self.got(13)
        self.assertEqual(len(by_key(loaded)), 13)
        self.assertIn(("r", {"id": 2}, {"id": 2, "n": 2}), loaded)
        self.sql("UPDATE t_some SET n = 0; INSERT INTO t_bare DEFAULT VALUES; COPY t_index FROM PROGRAM 'printf \"1,7\\n2,8\\n\"' CSV")
        self.until(lambda: self.sql("SELECT count(DISTINCT id) FROM got") == [["4"]], "the rows of one COPY have ids of their own")
        self.assertEqual(by_key(self.got(4)), {(2,): [("u", {"id": 2, "n": 0})], None: [("c", None)],
                                               (7,): [("c", {"id": 1, "u": 7})], (8,): [("c", {"id": 2, "u": 8})]})
        self.sql("""DELETE FROM t_index WHERE id = 1;
            CREATE TABLE t_made (n integer, id integer GENERATED ALWAYS AS (n + 1) STORED PRIMARY KEY); INSERT INTO t_made VALUES (1)""")
        self.assertEqual(self.got(1), [("d", {"u": 7}, None)])
        self.until(lambda: "t_made has a generated column that is not published" in self.engine.log(),
                   "a key that the stream lacks is refused")
        self.sql("UPDATE t_made SET n = 2")

    def test_a_user_who_owns_nothing_runs_after_the_printed_statements(self):
        user = "u" + self.slot
        self.sql(f"{ITEMS}; INSERT INTO items VALUES (1, 0); CREATE ROLE {user} LOGIN; GRANT ALL ON got, got_seq_seq TO {user}")
        routes = self.cluster.folder / "routes.yaml"
        routes.write_text(routes.read_text().replace("user=postgres", "user=" + user).replace('"}}]', '", storeSchema: drom}}]'))
        self.prepare("public.items", createTable=False, ordering="key")
        self.sql(self.drom("ddl", "--grant", user))
        for cure in "GRANT SELECT ON public.items TO " + user, "CREATE PUBLICATION":
            self.sql(re.search(cure + ".*?;", self.drom("doctor"))[0])
        self.assertIn("no problems found", self.drom("doctor"))
        self.start("public.items", createTable=False)
        self.assertEqual(self.got(1), [("r", {"id": 1}, {"id": 1, "n": 0})])
        self.assertEqual(self.sql("SELECT DISTINCT schemaname FROM pg_tables WHERE tablename LIKE 'drom%'"), [["drom"]])
        self.sql("ALTER TABLE items ADD m integer DEFAULT 1")
        self.sql(self.until(lambda: re.search("load it again: (UPDATE .*;)", self.engine.log()), "the warning")[1])
        self.assertEqual(self.got(1), [("r", {"id": 1}, {"id": 1, "n": 0, "m": 1})])

    def test_a_failing_change_holds_its_key_and_a_truncate_until_it_is_edited(self):
        self.sql("CREATE TABLE items (id integer PRIMARY KEY, n integer, bytes bytea)")
        self.start("public.items", 'validate: { simple: "${body} == null || ${body[n]} != 13" }, ' + RECORD
                   + ', filter: { simple: "${body} != null", steps: [to: "sql:INSERT INTO kept VALUES (:#bytes)"] }',
                   snapshotMode="no_data", maximumAttempts=2, initialDelay=10)
        self.sql("CREATE TABLE kept (bytes bytea); INSERT INTO items VALUES (1, 13, '\\x00ff'), (2, 0, '\\x00ff'); UPDATE items SET n = 1")
        self.assertEqual([(key["id"], body["n"]) for _, key, body in self.got(2)], [(2, 0), (2, 1)])
        self.until(lambda: "public.items/1" in self.drom("status") and "parked" in self.drom("dlq", "list", "--routes"), "it is set aside")
        self.engine.kill()
        engine = self.start("public.items", RECORD
                            + ', filter: { simple: "${body} != null", steps: [to: "sql:INSERT INTO kept VALUES (:#bytes)"] }',
                            snapshotMode="no_data")
        self.sql("UPDATE items SET n = 2; TRUNCATE items")
        self.assertEqual([(key["id"], body["n"]) for _, key, body in self.got(1)], [(2, 2)])
        self.until(lambda: "wait at a truncate of public.items" in engine.log() and not engine.ready(), "the truncate waits")
        (self.cluster.folder / "row").write_text('{"id": 1, "n": 14, "bytes": "AP8="}')
        self.drom("dlq", "edit", "1", "--file", str(self.cluster.folder / "row"), "--routes")
        self.assertEqual([body and body["n"] for _, _, body in self.got(4)], [14, 1, 2, None])
        self.assertEqual(self.sql("SELECT DISTINCT bytes FROM kept"), [["\\x00ff"]])
        self.until(engine.ready, "it is ready again")

    def test_tables_are_added_and_loaded_again_while_it_runs(self):
        self.sql(f"{ITEMS}; CREATE TABLE later (LIKE items INCLUDING ALL); INSERT INTO items VALUES (1, 0); INSERT INTO later "
                 "VALUES (7, 0)")
        engine = self.start("public.items.*", truncateBeforeLoad=True)
        self.assertEqual(self.got(2), [("t", None, None), ("r", {"id": 1}, {"id": 1, "n": 0})])
        self.sql("UPDATE drom_capture_shop_tables SET requested = now()")
        self.assertEqual([message[0] for message in self.got(2)], ["t", "r"])
        engine.stop()
        writer = self.session("BEGIN; INSERT INTO later VALUES (8, 0)")  # before the table is published
        self.sql("UPDATE items SET n = 1")
        self.start("public.items,public.later")
        self.assertEqual(self.got(1), [("u", {"id": 1}, {"id": 1, "n": 1})])
        self.until(lambda: "1 table to load, first public.later" in self.drom("status"), "the load waits")
        writer.communicate("COMMIT")
        self.assertEqual(sorted(by_key(self.got(2))), [(7,), (8,)])

    def test_no_loaded_row_is_older_than_a_change_before_it_also_after_a_kill(self):
        self.sql(f"{ITEMS}; INSERT INTO items SELECT g, 0 FROM generate_series(1, 1500) AS g; CREATE TABLE stop ()")
        steps = f"transacted: {{ steps: [idempotentConsumer: {{ header: eventId, idempotentRepository: inbox, steps: [{RECORD}] }}] }}"
        route = ("public.items", steps, "- beans: [{ name: inbox, type: drom.sqlIdempotentRepository }]")
        self.start(*route, incrementalSnapshotChunkSize=32)
        writer = self.session("SET synchronous_commit = off")
        pause = 0.005 * SLOWDOWN  # else a sanitized reader falls minutes behind
        print(f"""DO $$ DECLARE k integer; BEGIN WHILE NOT EXISTS (SELECT FROM stop) LOOP
            k := coalesce((SELECT (position::json ->> 1)::integer FROM drom_capture_shop_tables), 0) + floor(random() * 200);
            UPDATE items SET n = n + 1 WHERE id = k; PERFORM pg_sleep({pause}); COMMIT; END LOOP; END $$;""",
              file=writer.stdin, flush=True)
        self.until(lambda: self.sql("SELECT 1 FROM drom_capture_shop_tables WHERE position IS NOT NULL OR begun IS NOT NULL"),
                   "the load is under way")
        self.engine.kill()
        self.start(*route, incrementalSnapshotChunkSize=32)
        self.until(lambda: self.sql("SELECT 1 FROM drom_capture_shop_tables WHERE position IS NULL"), "the load ends")
        self.sql("INSERT INTO stop DEFAULT VALUES")
        writer.communicate()
        self.until(lambda: not self.sql("SELECT id, n FROM items EXCEPT "
                                        "SELECT (body::json ->> 'id')::integer, (body::json ->> 'n')::integer FROM got"),
                   "each row has arrived as it is")
        for key, messages in by_key(self.got(1500)).items():
            numbers = [body["n"] for _, body in messages]
            self.assertEqual(numbers, sorted(numbers), key)

    def test_a_lost_slot_stops_the_route_with_its_cure_or_loads_again(self):
        self.sql(f"{ITEMS}; INSERT INTO items VALUES (1, 0)")
        self.start("public.items")
        self.got(1)
        self.engine.stop()
        self.drop_slot()
        self.sql("UPDATE items SET n = 1")
        stopped = self.prepare("public.items").start()
        self.until(lambda: "changes can be missing" in stopped.log() and not stopped.ready(), "it stops")
        self.assertIn("changes can be missing", self.drom("status"))
        cure = self.drom("doctor").partition("without those changes: ")[2].partition("\n")[0]
        self.sql(cure)
        self.until(stopped.ready, "it goes on")
        self.sql("UPDATE items SET n = 2")
        self.assertEqual(self.got(1), [("u", {"id": 1}, {"id": 1, "n": 2})])
        self.until(lambda: "a copy of public.items can differ" in self.drom("status"), "the status tells of the gap")
        stopped.stop()
        self.sql("UPDATE items SET n = 3")
        self.sql(f"SELECT pg_replication_slot_advance('{self.slot}', pg_current_wal_lsn())")
        self.start("public.items", snapshotMode="when_needed")
        self.assertEqual(self.got(1), [("r", {"id": 1}, {"id": 1, "n": 3})])

    def test_a_quiet_table_holds_no_log(self):
        self.sql(ITEMS)
        engine = self.start("public.items")
        self.sql("CREATE TABLE busy AS SELECT generate_series(1, 10000)")
        at = self.sql("SELECT pg_current_wal_lsn()")[0][0]
        self.until(lambda: self.sql("SELECT 1 FROM pg_replication_slots "
                                    f"WHERE slot_name = '{self.slot}' AND confirmed_flush_lsn >= '{at}'"),
                   "the slot passes the other table")
        self.assertRegex(self.drom("status"), rf"slot {self.slot} is \d+ MiB behind, and retains \d+ MiB of WAL")
        for metric in "lag_seconds", "lag_bytes", "retained_bytes":
            self.assertIn(f'drom_capture_{metric}{{source="debezium-postgres:shop"}}', engine.page("/metrics")[1])

    def test_a_change_keeps_its_id_in_a_split_a_saga_and_a_dead_letter(self):
        self.sql(f"{ITEMS}; CREATE TABLE calls (id text)")
        more = """- beans: [{ name: sagas, type: drom.sqlSagaService }]
- onException: { exception: [data], handled: true, steps: [to: "dead-letters:shop"] }
- from: { uri: "direct:step", steps: [to: "sql:INSERT INTO calls VALUES (:#${body[id]})"] }"""
        saga = 'saga: { name: one, correlation: { header: eventId }, steps: [sagaStep: { name: a, action: "direct:step" }] }'
        self.start("public.items",
                   f'split: {{ constant: "a,b", steps: [{RECORD}] }}, validate: {{ simple: "${{body[n]}} != 13" }}, {saga}', more,
                   snapshotMode="no_data")
        self.sql("INSERT INTO items VALUES (1, 13), (2, 0); UPDATE items SET n = 1 WHERE id = 1")
        self.until(lambda: self.cluster.count("calls") == 2 and self.cluster.count("drom_timer") == 1, "two sagas and a dead letter")
        ids = self.sql("SELECT id FROM got WHERE key LIKE '%1%' ORDER BY seq")
        self.assertEqual((len(ids), ids[0]), (4, ids[1]))
        self.assertIn(ids[0][0], self.drom("dlq", "list", "--json", "--routes"))

    def test_a_dry_run_creates_no_slot(self):
        self.sql(ITEMS)
        engine = self.prepare("public.items", "to: log:x", noSuchOption=1)
        engine.command += ["--stub", "*"]
        self.until(engine.start().ready, "the start")
        self.assertEqual(self.sql(f"SELECT 1 FROM pg_replication_slots WHERE slot_name = '{self.slot}' UNION SELECT 1 "
                                  "FROM pg_publication"), [])

    def test_the_template_keeps_its_copy_in_step(self):
        self.sql("CREATE TABLE customers (id bigint PRIMARY KEY, name text, email text); INSERT INTO customers "
                 "VALUES (1, 'Ada'), (2, 'Bo')")
        self.slot, project = "customers_copy", self.cluster.folder / "project"
        subprocess.run([PROGRAM, "init", "table-capture", project], check=True, capture_output=True)
        server = dict(word.split("=") for word in self.cluster.url.split())
        engine = self.prepare("")
        engine.command[engine.command.index("run") + 1] = str(project)
        engine.command += ["-D", "source.host=127.0.0.1", "-D", "source.port=" + server["port"], "-D", "source.database="
                           + server["dbname"],
                           "-D", "copy.url=postgresql://postgres@127.0.0.1:{port}/{dbname}".format(**server)]
        self.until(engine.start().ready, "the start")
        self.until(lambda: self.sql("SELECT 1 FROM pg_tables WHERE tablename = 'customers_copy'"), "the copy exists")
        for change in "", "UPDATE customers SET id = 3, email = 'a' WHERE id = 1", "TRUNCATE customers; INSERT INTO customers VALUES (4)":
            self.sql(change or "SELECT")
            self.until(lambda: self.sql("TABLE customers ORDER BY id") == self.sql("TABLE customers_copy ORDER BY id"), "the copy is equal")


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])

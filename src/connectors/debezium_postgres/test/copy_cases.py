"""What the tests of whole copies by `table:` share: a schema, and a run with writes, kills and an added column."""
import contextlib
import os
import random
import re
import sqlite3
import subprocess
import uuid

import copies
from capture import PROGRAM, TYPE_DDL, TYPES, Capture, large
from durable_nodes import Cluster, available
from rig import until
from topology import Engine

# Values that only PostgreSQL can hold.
BEYOND = ("'NaN'", "'-Infinity'", "'infinity'", "'-infinity'", "'0044-03-15 BC'", "'12026-01-01'")


class Copies(Capture):
    """DROM_TEST_SCHEMA names a script for psql with other tables to copy. DROM_SEED repeats a run."""
    maxDiff = None

    def make_tables(self, left_out=()):
        """`left_out` has columns and values."""
        if script := os.environ.get("DROM_TEST_SCHEMA"):
            subprocess.run([*self.cluster.client[:-1], "-f", script], check=True, stdout=subprocess.DEVNULL)
        else:
            kept = {name: (kind, [one for one in values if one not in left_out]) for name, (kind, *values) in TYPES.items()
                    if name not in left_out}
            rows = ", ".join(f"({n}, " + ", ".join(values[n % len(values)] if n < 6 else "NULL" for _, values in kept.values()) + ")"
                             for n in range(7))
            columns = ", ".join(f'"{name}" {kind}' for name, (kind, _) in kept.items())
            self.sql(f"""{TYPE_DDL}; CREATE TABLE typed (id integer PRIMARY KEY, {columns}); INSERT INTO typed VALUES {rows};
                CREATE TABLE "Order Lines" (code text, "Line" smallint, price numeric(8, 2), PRIMARY KEY (code, "Line"));
                INSERT INTO "Order Lines" SELECT code, 1, 0.5 FROM unnest(ARRAY['a', 'A', 'a ', 'ä']) AS code;
                CREATE TABLE pages (id bigint PRIMARY KEY, n integer, body text NOT NULL, image bytea, tags integer[], doc jsonb);
                INSERT INTO pages SELECT n, n, n || t, convert_to(t || n, 'UTF8'),
                    (SELECT array_agg(hashint4(g + n)) FROM generate_series(1, 900) AS g), jsonb_build_array(n, t)
                FROM generate_series(1, 6) AS n, {large(1)} AS l(t)""")
        self.tables = [row[0] for row in self.sql("""SELECT relname FROM pg_class JOIN pg_constraint ON conrelid = pg_class.oid
            WHERE contype = 'p' AND relkind = 'r' AND relnamespace = 'public'::regnamespace AND relname <> 'got'""")]
        self.tables = [table for table in self.tables if self.cluster.count(f'"{table}"')]

    def target(self, kind):
        if not available(kind):
            self.skipTest("no server")
        return self.enterContext(Cluster(PROGRAM, kind, "\n"))

    def copier(self, copy, source, options=""):
        """`source` has the members of a `from`."""
        routes = (copy.folder / "routes.yaml").read_text() + f"""
- route: {{ id: copy, from: {{ {source}, steps: [{{ transacted: {{ batch: 500 }} }},
    {{ to: "table:*?allowedNames=.*&createTable=true&addColumns=true{options}" }}] }} }}"""
        engine = Engine(copy.folder, uuid.uuid4().hex, routes, program=PROGRAM)
        self.addCleanup(engine.kill)
        return engine.start()

    def judge(self, engines, rounds):
        """`engines` has the process of each copy."""
        seed = int(os.environ.get("DROM_SEED", 1))
        dice = random.Random(seed)
        writer = copies.Writer(self.cluster, self.tables, dice)
        for number in range(rounds):
            writer.write(25)
            if number == rounds // 2:
                self.sql(f"""ALTER TABLE "{self.tables[-1]}" ADD added date; UPDATE "{self.tables[-1]}" SET added = '2026-03-05'""")
            for engine in engines.values():
                self.await_progress(engine, dice)
                engine.kill()
                engine.start()
        for copy, engine in engines.items():
            found = {}

            def is_equal(copy=copy, found=found):
                for table in self.tables:
                    if found.get(table, True):
                        found[table] = ["it cannot be read"]
                        with contextlib.suppress(subprocess.CalledProcessError, sqlite3.Error):
                            found[table] = copies.differences(self.cluster, copy, table)
                return not any(found.values())

            try:
                until(is_equal, f"the copy in {copy.kind} is equal", 0.5, 60)
            except AssertionError as error:
                self.fail(f"seed {seed}: {error}\n{found}")
            self.assertEqual({table: copies.differences(self.cluster, copy, table) for table in self.tables},
                             dict.fromkeys(self.tables, []), engine.log()[-3000:])
            self.assertEqual(re.findall(r" error \[(?!.*(?:waits for the delete|still being changed)).*", engine.log()), [])

    def await_progress(self, engine, dice):
        """Most kills come right after the first writes, before these are acknowledged."""
        if dice.random() < 0.8:
            with contextlib.suppress(AssertionError):
                until(lambda: re.search(r"(?m)^drom_route_completed_total{.*} [1-9]", engine.page("/metrics")[1]), "the route has written",
                      0.02, 5)

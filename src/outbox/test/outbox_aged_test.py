"""An outbox with many rows, high ids, a host with a wrong clock, and a vacuum that is held back. Argument: the program `drom`."""
import json
import os
import re
import shutil
import subprocess
import sys
import unittest

from database_pairs import PostgresPair
from durable_nodes import Cluster, Node, available
from http_mock import HttpMock
from rig import Process, until, until_equal
from service import free_port

PROGRAM = ""
KINDS = ("sqlite", "postgres", "mysql")
FLAGGED = "outbox:x?format=mapped&table=events&sentColumn=done"
ROWS = 30_000
CLOCK_AHEAD = r"""
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t which, struct timespec* out) {
  const int result = syscall(SYS_clock_gettime, which, out);
  if (which == CLOCK_REALTIME) out->tv_sec += 5 * 3600;
  return result;
}"""


def numbers(kind, count):
    return {"postgres": f"generate_series(1, {count}) AS seq", "mysql": f"seq_1_to_{count}",
            "sqlite": f"(WITH RECURSIVE n(seq) AS (SELECT 1 UNION ALL SELECT seq + 1 FROM n WHERE seq < {count}) SELECT seq FROM n)"}[kind]


class Aged(unittest.TestCase):
    def cluster(self, kind, source, steps="log: 'got ${body}.'"):
        if not available(kind):
            self.skipTest("no server")
        return self.enterContext(Cluster(PROGRAM, kind, f"\n- from: {{ uri: {json.dumps(source)}, steps: [{steps}] }}"))

    def own_table(self, kind, *route):
        cluster = self.cluster(kind, *route)
        self.assertEqual(cluster.drom("outbox", "init", "--name", "x", "--apply").returncode, 0)
        return cluster

    def flagged_table(self, kind, column):
        cluster = self.cluster(kind, FLAGGED)
        cluster.sql(f"CREATE TABLE events (id bigint PRIMARY KEY, payload text, done {column})")
        cluster.sql(f"INSERT INTO events SELECT seq, 'old', true FROM {numbers(kind, ROWS)}")
        cluster.drom("outbox", "init", "--uri", FLAGGED, "--apply")
        return cluster

    def rows_read(self, cluster, table):
        """PostgreSQL has counted them when the sessions have ended."""
        until_equal(lambda: cluster.count("pg_stat_activity WHERE datname = current_database() AND usename IS NOT NULL"), 1)
        return int(cluster.sql(f"SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_user_tables WHERE relname = '{table}'")[0][0])

    def test_verify_knows_which_index_serves_a_flag_and_null_is_unsent(self):
        for kind in KINDS:
            with self.subTest(kind):
                cluster = self.flagged_table(kind, "boolean")
                if kind != "mysql":
                    cluster.sql("CREATE INDEX lacks_nulls ON events (id) WHERE done = false")
                cluster.sql(re.search("CREATE INDEX.*", cluster.drom("outbox", "verify", "--uri", FLAGGED).stdout)[0])
                self.assertIn("found by an index", cluster.drom("outbox", "verify", "--uri", FLAGGED).stdout)
                cluster.sql(f"INSERT INTO events VALUES ({2**31}, 'a', NULL), ({2**32}, 'b', false), ({2**40}, 'c', NULL)")
                node = Node(cluster)
                until_equal(lambda cluster=cluster: cluster.count("events WHERE done"), ROWS + 3)
                self.assertEqual(re.findall(r"got (\w+)", node.log()), ["a", "b", "c"])

    def test_the_usual_indexes_of_a_flag_serve(self):
        for index in ("(id) WHERE NOT done", "(id) WHERE (done IS NOT TRUE)", "(done, id)"):
            with self.subTest(index):
                cluster = self.flagged_table("postgres", "boolean NOT NULL")
                cluster.sql(f"CREATE INDEX ON events {index}; INSERT INTO events VALUES ({2**31}, 'a', false); ANALYZE events")
                self.assertIn("found by an index", cluster.drom("outbox", "verify", "--uri", FLAGGED).stdout)
                before, node = self.rows_read(cluster, "events"), Node(cluster)
                node.until_match("got a")
                node.stop()
                self.assertLess(self.rows_read(cluster, "events") - before, ROWS / 2)

    def test_a_number_that_cannot_be_a_time_is_a_flag(self):
        for kind, column in ("sqlite", "integer NOT NULL"), ("postgres", "smallint"), ("mysql", "tinyint unsigned"):
            with self.subTest(kind):
                cluster = self.cluster(kind, FLAGGED + "&sentRetention=7d")
                cluster.sql(f"CREATE TABLE events (id bigint PRIMARY KEY, payload text, done {column})")
                cluster.sql("INSERT INTO events VALUES (1, 'old', 1), (2, 'a', 0)")
                node = Node(cluster)
                until_equal(lambda cluster=cluster: cluster.count("events WHERE done = 1"), 2)
                self.assertEqual(re.findall(r"got (\w+)", node.log()), ["a"])

    def test_the_zero_in_a_column_of_times_is_refused(self):
        cluster = self.cluster("sqlite", FLAGGED + "&sentRetention=1s")
        cluster.sql("CREATE TABLE events (id bigint PRIMARY KEY, payload text, done bigint)")
        cluster.sql("INSERT INTO events VALUES (1, 'a', 0), (2, 'old', 5000)")
        Node(cluster).until_match("stopping: .*statusColumn=done")
        self.assertEqual(cluster.count("events"), 2)

    def test_a_flag_can_become_nullable(self):
        cluster = self.flagged_table("postgres", "boolean NOT NULL")
        node = Node(cluster)
        node.until_match("running: ")
        cluster.sql(f"ALTER TABLE events ALTER done DROP NOT NULL; INSERT INTO events VALUES ({2**31}, 'a', NULL)")
        node.until_match("got a")

    def test_marks_keep_no_plan_of_the_small_table(self):
        target = self.enterContext(HttpMock(lambda request: 400 if request.body == b"bad" else 200))
        cluster = self.own_table("postgres", "outbox:x?maxPollDelay=10ms", f"to: '{target.url}'")
        cluster.sql(f"ALTER TABLE outbox_x SET (autovacuum_enabled = false); SELECT setval('outbox_x_id_seq', {2**31 - 9});"
                    "INSERT INTO outbox_x (status) VALUES ('sent'); ANALYZE outbox_x")
        node = Node(cluster)
        for turn in range(24):
            if turn == 20:
                cluster.sql(f"INSERT INTO outbox_x (status) SELECT 'sent' FROM {numbers('postgres', ROWS)}")
            cluster.sql("INSERT INTO outbox_x (payload) VALUES ('good'), ('bad')")
            until(lambda: not cluster.sql("SET enable_seqscan = off; SELECT id FROM outbox_x WHERE status = 'due'"), "the marks")
        node.stop()
        self.assertLess(self.rows_read(cluster, "outbox_x"), ROWS)

    def test_counts_for_metrics_end_early(self):
        for kind in KINDS:
            with self.subTest(kind):
                cluster, port = self.own_table(kind, "outbox:x"), free_port()
                cluster.sql(f"INSERT INTO outbox_x (status) SELECT 'dead' FROM {numbers(kind, 10_500)}")
                node = Node(cluster, **{"drom.management.host": "127.0.0.1", "drom.management.port": port})
                until(lambda node=node, port=port: re.search(r"dead_rows\S* 10000\n", node.request("/metrics", port=port)[1]), "the count")

    def test_a_large_event_among_small_ones_is_whole_and_in_its_place(self):
        for kind in KINDS:
            for name in ("bigint", "varchar(9)"):
                with self.subTest(kind=kind, name=name):
                    cluster = self.cluster(kind, FLAGGED + "&createdColumn=made&ordering=total")
                    cluster.sql(f"CREATE TABLE events (id {name} PRIMARY KEY, payload text, made bigint, done boolean)")
                    bodies = ["a", "b" * 40_000, "c", "d" * 40_000]
                    for n, body in enumerate(bodies, 1):
                        cluster.sql(f"INSERT INTO events VALUES ('{n}', '{body}', {n}, false)")
                    node = Node(cluster)
                    node.until_match(r"got d+\.")
                    self.assertTrue(re.findall(r"got (\w+)", node.log()) == bodies)
                    node.kill()

    def test_a_json_column_gives_documents_of_any_size(self):
        for kind, change in (("postgres", "ALTER payload TYPE jsonb USING payload::jsonb"), ("mysql", "MODIFY payload json")):
            with self.subTest(kind):
                cluster = self.own_table(kind, "outbox:x")
                cluster.sql(f"""ALTER TABLE outbox_x {change};
                    INSERT INTO outbox_x (payload) VALUES ('{{"a":  "x"}}'), ('{{"b":  "{"x" * 40_000}"}}')""")
                Node(cluster).until_match(r'(?s)got \{"a":"x"\}.*got \{"b":"x{40000}"\}')

    def test_a_poll_asks_only_for_the_rows_that_it_takes(self):
        for query in ("SELECT n, 1 / (n - 3) FROM generate_series(1, 5) AS n -- fails at 3", "SELECT 2 AS n LIMIT 1", "SELECT 2 AS n;"):
            with self.subTest(query):
                Node(self.cluster("postgres", f"sql:{query}?maxMessagesPerPoll=2", "log: 'got ${body[n]}'")).until_match("got 2")

    def test_a_host_that_is_ahead_takes_no_event_for_old(self):
        calls = []
        target = self.enterContext(HttpMock(lambda request: calls.append(request.body) or (429 if len(calls) < 4 else 200)))
        cluster = self.own_table("postgres", "outbox:x?maximumAge=1h&maximumAttempts=1&initialDelay=10ms", f"to: '{target.url}'")
        library = cluster.folder / "ahead.so"
        compiler = next(filter(shutil.which, ("cc", "clang-22", "clang")))
        subprocess.run([compiler, "-xc", "-shared", "-fPIC", "-o", library, "-"], input=CLOCK_AHEAD, text=True, check=True)
        cluster.sql("INSERT INTO outbox_x (payload, expires_at) VALUES ('a', now() + interval '1 hour')")
        with Process([PROGRAM, "run", cluster.folder / "routes.yaml"], cluster.folder / "log", env={**os.environ, "LD_PRELOAD": library}):
            self.assertEqual(until(lambda: cluster.sql("SELECT status FROM outbox_x WHERE status <> 'due'")), [["sent"]])

    def test_all_that_holds_vacuum_back_is_named(self):
        pair = self.enterContext(PostgresPair())
        url = f"postgresql://postgres@127.0.0.1:{pair.primary.port}/postgres"

        def outbox(*words):
            pair.sql("SELECT pg_current_xact_id()")
            return subprocess.run([PROGRAM, "outbox", *words, "--name=x", "--url", url], capture_output=True, text=True, check=False).stdout

        for server in (pair.standby, pair.primary):
            server.sql("ALTER SYSTEM SET max_prepared_transactions = 1; ALTER SYSTEM SET hot_standby_feedback = on")
            server.node.stop()
            server.node.start()
            until(lambda server=server: server.tries("SELECT 1"), "the restart")
        outbox("init", "--apply")
        pair.sql("BEGIN; CREATE TABLE t (); PREPARE TRANSACTION 'left'")
        until(lambda: "ROLLBACK PREPARED 'left'" in outbox("verify", "--max-transaction=1s"), "the prepared transaction", 0.3)
        until(lambda: re.search("standby '.*' holds vacuum back", outbox("verify")), "the standby", 0.3)
        pair.sql("ROLLBACK PREPARED 'left'; SELECT pg_create_physical_replication_slot('gone')")
        pair.standby.sql("ALTER SYSTEM SET primary_slot_name = gone; SELECT pg_reload_conf()")
        until(lambda: pair.sql("SELECT 1 FROM pg_replication_slots WHERE xmin IS NOT NULL"), "the feedback")
        pair.standby.node.stop()
        until(lambda: "pg_drop_replication_slot('gone')" in outbox("verify"), "the slot", 0.3)
        with open(routes := f"{pair.folder}/routes.yaml", "w") as file:
            file.write(f"- beans: [{{ name: db, type: drom.postgres, properties: {{ url: '{url}' }} }}]\n"
                       "- from: { uri: 'outbox:x', steps: [log: got] }")
        with Process([PROGRAM, "run", routes], f"{pair.folder}/relay.log") as relay:
            relay.until_match("unused replication slot gone holds vacuum back")


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main(verbosity=2)

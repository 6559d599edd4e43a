"""Queues, groups and sagas with large tables, large messages and wrong clocks. Arguments: the program `drom`, and tests."""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time
import unittest
import unittest.mock

from durable_nodes import Cluster, Node, available
from ports import free_port
from rig import TIMEOUT_S, until

PROGRAM = sys.argv.pop(1)
ROUTES = """
- beans:
    - {name: sagas, type: drom.sqlSagaService, properties: {lease: 2s}}
    - {name: groups, type: drom.sqlAggregationRepository}
- from: {uri: "platform-http:/send", steps: [to: "seda:work?durable=true&key=k&delay=${header.at ?: 0}"]}
- route:
    autoStartup: "{{reads:true}}"
    from: {uri: "seda:work?durable=true", steps: [delay: {constant: "{{work:0}}"}, log: "got ${header.n};"]}
- from:
    uri: platform-http:/add
    steps:
      - aggregate: {correlationExpression: {header: n}, aggregationStrategy: String, completionSize: 9, aggregationRepository: groups,
                    steps: [log: complete]}
- from:
    uri: platform-http:/trip
    steps:
      - saga: {name: trip, correlation: {header: n}, deadline: {header: at}, timeout: 9d,
               steps: [sagaStep: {name: book, action: "direct:nothing", compensation: "direct:undo"}, sagaWait: {name: go, count: 3}]}
- from: {uri: "platform-http:/go", steps: [to: "saga:signal?name=trip&event=go&correlation=1&messageId=${body}"]}
- from: {uri: "direct:nothing", steps: [setHeader: {name: booked, constant: x}]}
- from: {uri: "direct:undo", steps: [log: "undo begins", delay: {constant: "{{work:0}}"}, log: "undo ends"]}
"""
HOUR_BEHIND_WHILE_FLAG_EXISTS = """
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t id, struct timespec* time) {
  int code = syscall(SYS_clock_gettime, id, time);
  if (id == CLOCK_REALTIME && access(FLAG, F_OK) == 0) time->tv_sec -= 3600;
  return code;
}
int gettimeofday(struct timeval* time, void* zone) {
  int code = syscall(SYS_gettimeofday, time, zone);
  if (access(FLAG, F_OK) == 0) time->tv_sec -= 3600;
  return code;
}
"""
TIMER = "name correlation lane bucket due_at created_at size bytes message"
SAGA = "service name bucket definition status step steps signals version stamp wake_at deadline_at options created_at"


class Case(unittest.TestCase):
    kind = "sqlite"

    def setUp(self):
        if not available(self.kind):
            self.skipTest("no server")
        self.cluster = self.enterContext(Cluster(PROGRAM, self.kind, ROUTES))
        self.sql, self.node = self.cluster.sql, None

    def start(self, **properties):
        if self.node:
            self.node.stop()
        self.management, before = free_port(), self.cluster.log().count("running: ")
        self.node = Node(self.cluster, ["--management-port", self.management], **properties)
        self.node.while_running(lambda: self.cluster.log().count("running: ") > before, "the start")

    def post(self, path, body="x"):
        self.assertEqual(self.node.request(path, body, {"Content-Type": "text/plain"})[0], 200, self.cluster.log())

    def got(self, count):
        until(lambda: self.cluster.log().count("] got ") >= count, "the deliveries", 0.1, 5 * TIMEOUT_S)
        return " ".join(re.findall(r"\] got (\w+);", self.cluster.log()))

    def copy(self, table, count, same, where="1 = 1", **changed):
        digit = "(" + " UNION ALL ".join(f"SELECT {n} AS n" for n in range(25)) + ")"
        numbers = f"(SELECT a.n * 625 + b.n * 25 + c.n AS i FROM {digit} AS a, {digit} AS b, {digit} AS c) AS n"
        columns = {name: name for name in same.split()} | changed
        self.sql(f"INSERT INTO {table} ({', '.join(columns)}) SELECT {', '.join(columns.values())} FROM {table}, {numbers} "
                 f"WHERE i < {count} AND {where}")

    def copy_saga(self, count, **changed):
        self.copy("drom_saga_step", count, "seq step state input changed_at", saga_id="i")
        self.copy("drom_saga", count, SAGA, id="i", correlation="i", **changed)

    def clock_flag(self):
        """While this file exists, the clock of the processes that start from here on is an hour behind."""
        flag, library = self.cluster.folder / "behind", str(self.cluster.folder / "behind.so")
        compiler = next(filter(shutil.which, ("cc", "clang", "clang-22")))
        subprocess.run([compiler, "-xc", f'-DFLAG="{flag}"', "-shared", "-fPIC", "-o", library, "-"],
                       input=HOUR_BEHIND_WHILE_FLAG_EXISTS, text=True, check=True)
        self.enterContext(unittest.mock.patch.dict(os.environ, LD_PRELOAD=library))
        return flag


class Sqlite(Case):
    def test_a_step_of_the_clock_before_the_start_keeps_the_order_and_the_delays(self):
        self.start(reads="false")
        self.post("/send?n=never&at=30m")
        self.sql({"sqlite": "UPDATE sqlite_sequence SET seq = 5000000000", "mysql": "ALTER TABLE drom_timer AUTO_INCREMENT = 5000000000",
                  "postgres": "ALTER TABLE drom_timer ALTER seq RESTART 5000000000"}[self.kind])
        # The clock has caught up with the first step, which lies far from the newest rows, but not with the second.
        for n, ahead in enumerate((-10_000, -10_000, -900_000, 3_600_000)):
            if n == 3:
                self.copy("drom_timer", 6000, TIMER, "seq = 1", id="i")
            self.post(f"/send?n={n}")
            last = self.sql("SELECT max(seq) FROM drom_timer")[0][0]
            self.sql(f"UPDATE drom_timer SET due_at = due_at + {ahead}, created_at = created_at + {ahead} WHERE seq = {last}")
        self.start()
        self.post("/send?n=4")
        self.assertEqual(self.got(5), "0 1 2 3 4")

    def test_counts_in_pages_reach_the_true_figures(self):
        self.start()
        for path in ("/send?n=1&at=9d", "/add?n=first", "/trip?n=first"):
            self.post(path)
        self.node.stop()
        self.copy("drom_timer", 10_100, TIMER, id="i")
        self.copy("drom_timer", 10_200, TIMER, "seq = 1", id="i", due_at="NULL")
        self.copy("drom_group", 10_300, "name bucket size opened_at", correlation={
            "sqlite": "CAST(i AS blob)", "postgres": "i::text::bytea", "mysql": "i"}[self.kind])
        self.sql("INSERT INTO drom_saga_event VALUES ('sagas', 'trip', 'nobody', 'go', 'm', NULL, 1)")
        self.copy("drom_saga_event", 5100, "service name event message_id created_at", correlation="-1 - i")
        self.copy_saga(5100)
        self.sql("UPDATE drom_saga SET status = 'compensation_failed', wake_at = NULL WHERE id = '999'")
        self.start()
        for name, count in {"timers_pending": 10_101, "timers_dead": 10_200, "groups_pending_messages": 10_301, "saga_parked": 1,
                            "saga_open": 5101, "saga_signals_dropped_total": 5101}.items():
            line = re.compile(rf"drom_{name}{{.*}} {count}\n")
            self.cluster.until(lambda line=line: line.search(self.node.request("/metrics", port=self.management)[1]), name, 0.5)

    def test_a_backlog_of_large_messages_needs_little_memory(self):
        count = int(os.environ.get("BACKLOG", "160"))
        self.start(reads="false")
        self.post("/send?n=1", "x" * 1_000_000)
        self.copy("drom_timer", count, TIMER, id="i", lane="i")
        self.start(work=20)
        self.got(count + 1)
        status = pathlib.Path(f"/proc/{self.node.process.pid}/status").read_text()
        self.assertLess(int(re.search(r"VmHWM:\s*(\d+)", status)[1]), 150 * 1024)


class Postgres(Sqlite):
    kind = "postgres"

    def test_moments_pass_by_the_clock_of_the_database(self):
        self.clock_flag().touch()
        self.start()
        moment = int(time.time() * 1000) + 86_400_000
        self.post(f"/send?n=1&at={moment}")
        self.post(f"/trip?n=1&at={moment}")
        for [stored] in self.sql("SELECT due_at FROM drom_timer UNION ALL SELECT deadline_at FROM drom_saga"):
            self.assertAlmostEqual(int(stored), moment, delta=600_000)

    def test_a_count_that_fails_stops_no_work(self):
        self.start()
        self.sql("CREATE FUNCTION fails(bigint) RETURNS bigint LANGUAGE sql AS "
                 "$$SELECT $1 / (current_query() NOT LIKE '%sum(size)%')::int$$;"
                 "CREATE AGGREGATE public.count(*) (sfunc = int8inc, stype = bigint, initcond = 0, finalfunc = fails);"
                 f"ALTER DATABASE {self.sql('SELECT current_database()')[0][0]} SET search_path = public, pg_catalog")
        self.start()
        self.post("/send?n=1")
        self.assertEqual(self.got(1), "1")
        self.assertIn("the metrics keep their last counts", self.cluster.log())

    def test_a_busy_queue_names_what_holds_vacuum_back(self):
        self.sql("CREATE VIEW public.pg_prepared_xacts AS SELECT '3'::xid AS transaction, 'forgotten'::text AS gid, "
                 "now() - interval '9 hours' AS prepared, current_database() AS database;"
                 f"ALTER DATABASE {self.sql('SELECT current_database()')[0][0]} SET search_path = public, pg_catalog")
        self.start()
        self.post("/send?n=1&at=9d")
        self.copy("drom_timer", 1000, TIMER, id="i", due_at="1")
        self.node.until_match("each poll gets slower.*prepared transaction 'forgotten'")

    def test_a_saga_is_late_since_its_alarm_also_on_a_host_with_another_clock(self):
        self.start()
        self.post("/trip?n=1")
        self.node.stop()
        self.sql("UPDATE drom_saga SET wake_at = created_at, created_at = 1")
        self.clock_flag().touch()
        oldest = re.search(r'"oldest": ?(\d+)', self.cluster.drom("status", "--json").stdout)[1]
        self.assertAlmostEqual(int(oldest) / 1000, time.time() - 3600, delta=600)


class MariaDb(Sqlite):
    kind = "mysql"


class OneProcess(Case):
    def test_a_step_of_the_clock_beside_a_running_reader_keeps_the_order(self):
        flag = self.clock_flag()
        self.start(work=300)
        for n in range(6):
            if n == 3:
                flag.touch()
            self.post(f"/send?n={n}")
        self.assertEqual(self.got(6), "0 1 2 3 4 5")

    def test_signals_keep_their_order_over_a_step_of_the_clock(self):
        flag = self.clock_flag()
        self.start()
        self.post("/trip?n=1")
        self.post("/go", "first")
        flag.touch()
        self.post("/go", "second")
        self.assertEqual(self.sql("SELECT message_id FROM drom_saga_event ORDER BY created_at"), [["first"], ["second"]])

    def test_recovery_runs_fewer_large_sagas_at_once(self):
        self.start()
        self.post("/trip?n=first", "x" * 1_000_000)
        self.node.stop()
        self.copy_saga(24, wake_at="1", deadline_at="1")
        self.start(work=1000)
        until(lambda: self.cluster.log().count("undo ends") == 24, "the compensations", 0.1)
        self.assertLessEqual(self.cluster.log().partition("undo ends")[0].count("undo begins"), 17)


if __name__ == "__main__":
    unittest.main()

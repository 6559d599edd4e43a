"""A shared throttle holds for four processes on each database, through kills and cut connections. Argument: the program `drom`."""
import pathlib
import subprocess
import sys
import tempfile
import unittest

from durable_nodes import Cluster, Node, available
from rig import slowed, until
from throttle_load import CALLS, JOBS, Load

from saga_rig import Database  # isort: skip

DROM = sys.argv.pop(1)


class Sqlite(unittest.TestCase):
    store = "sqlite"

    def test_the_limits_hold_and_no_process_starves(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        database = self.enterContext(Database(self.store, folder))
        with Load(DROM, database, folder, slowed(2000)) as load:
            load.await_each()
            for node in range(2):
                load.restart(node)
                load.await_each([node])
            database.cut_connections()
            load.await_each()
            for node in load.nodes[1:]:
                node.kill()
            until(lambda: load.running["a"] < JOBS, "the end of a job")
            load.most, most = 0, load.most
            until(lambda: load.most >= JOBS, "the last process has the permits of the dead ones")
            self.assertEqual(load.nodes[0].stop(), 0)
        self.assertEqual(max(most, load.most), JOBS)
        self.assertLessEqual(load.most_calls(), CALLS)  # that the rate is reached is shown in virtual time


class Postgres(Sqlite):
    store = "postgres"


class Mysql(Sqlite):
    store = "mysql"


class SqlServer(Sqlite):
    store = "sqlserver"


class Rejections(unittest.TestCase):
    def test_a_caller_who_waits_for_each_answer_is_never_rejected(self):
        if not available("postgres"):
            self.skipTest("no server")
        step = "throttle: {constant: 1, mode: ConcurrentRequests, shared: a, rejectExecution: true}"
        cluster = self.enterContext(Cluster(DROM, "postgres", f"\n- from: {{uri: 'platform-http:/a', steps: [{step}]}}"))
        nodes = [Node(cluster), Node(cluster)]
        until(lambda: cluster.log().count("running: ") == 2, "the start")
        cluster.sql("""CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.02); RETURN NEW; END';
                       CREATE TRIGGER slow BEFORE UPDATE ON drom_lease FOR EACH ROW EXECUTE FUNCTION slow()""")
        self.assertEqual({node.request("/a")[0] for node in nodes * 10}, {204})


class Options(unittest.TestCase):
    def test_wrong_ones_are_refused(self):
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "routes.yaml")
        bean = "- beans: [{name: db, type: drom.sqlite, properties: {file: a.db}}]\n"
        for beans, throttles, part in [("", ["shared: a"], "data source"), (bean, ["dataSource: db"], "needs a name for the limit"),
                                       (bean, ["shared: true"], "cannot name a limit"), (bean, ["shared: ''"], "name"),
                                       (bean, ["shared: a", "shared: a, timePeriodMillis: 1m"], "another mode, period or lease")]:
            with self.subTest(part):
                steps = ", ".join(f"throttle: {{constant: 1, {options}}}" for options in throttles)
                file.write_text(f"{beans}- from: {{uri: 'direct:a', steps: [{steps}]}}\n")
                done = subprocess.run([DROM, "validate", file], capture_output=True, text=True, check=False)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(part, done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main()

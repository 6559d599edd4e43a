"""Two processes share a schedule, on each database. Argument: the program."""
import os
import pathlib
import re
import subprocess
import sys
import unittest

import sqlserver
from service import Service, data_folder

PROGRAM = sys.argv.pop(1)
ROUTES = """
- beans: [{name: db, %s}]
- from: {uri: "platform-http:/up", steps: [log: up]}
- from:
    uri: quartz:job?trigger.repeatInterval=50&triggerStartDelay=0&dataSource=#db&leaseDuration={{lease}}
    steps:
      - log: "begin ${header.scheduledFireTime} ${header.CamelCronRecovering}"
      - %s
"""
WORK = 'delay: {constant: "{{work}}"}'


def runs(service):
    return re.findall(r"begin (\S+) (true|false)", service.log())


class Sqlite(unittest.TestCase):
    def setUp(self):
        self.bean = f"type: drom.sqlite, properties: {{file: {self.enterContext(data_folder())}/db}}"

    def server(self, variable):
        if variable not in os.environ:
            self.assertNotIn("DROM_CI", os.environ, f"{variable} is not set")
            self.skipTest(f"{variable} is not set")
        return os.environ[variable]

    def fresh_database(self, *client):
        for statement in ("DROP DATABASE IF EXISTS drom_cron", "CREATE DATABASE drom_cron"):
            subprocess.run([*client, statement], check=True, capture_output=True)

    def start(self, lease, work, step=WORK):
        data = self.enterContext(data_folder())
        pathlib.Path(data, "routes.yaml").write_text(ROUTES % (self.bean, step))
        pathlib.Path(data, "application.properties").write_text(
            "drom.http.host=127.0.0.1\ndrom.http.port={{port}}\n" + f"lease={lease}\nwork={work}\n")
        service = Service([PROGRAM, "run", f"{data}/routes.yaml"], data)
        self.addCleanup(service.kill)
        service.until(lambda: "the next run" in service.log(), "the start")
        return service

    def test_each_run_happens_in_one_process(self):
        a, b = self.start("1h", 0), self.start("1h", 0)
        alone = len(runs(a))
        a.until(lambda: len(runs(a) + runs(b)) > alone + 20, "twenty contested runs")
        self.assertEqual(a.terminate(), 0)
        before = len(runs(b))
        b.until(lambda: len(runs(b)) > before + 1, "the other process goes on")
        self.assertEqual(b.terminate(), 0)
        times = [time for time, _ in runs(a) + runs(b)]
        self.assertEqual(len(times), len(set(times)))

    def test_the_run_of_a_killed_process_is_repeated_before_any_other(self):
        a = self.start("1s", 3600000)
        a.until(lambda: runs(a), "a run begins")
        b = self.start("1h", 0)
        a.kill()
        b.until(lambda: len(runs(b)) > 2, "the takeover")
        [(unfinished, _)] = runs(a)
        first, *later = runs(b)
        self.assertEqual(first, (unfinished, "true"))
        self.assertTrue(all(time != unfinished and again == "false" for time, again in later), later)

    def test_a_run_that_holds_the_only_connection_keeps_its_lease(self):
        if "sqlite" not in self.bean:
            self.bean = self.bean.replace("properties: {", "properties: {poolSize: 1, ")
        step = f'transacted: {{steps: [to: "sql:SELECT 1", {WORK}]}}'
        a = self.start("2s", 3000, step)
        a.until(lambda: runs(a), "a run begins")
        b = self.start("2s", 3000, step)
        a.until(lambda: len(runs(a) + runs(b)) > 1, "the next run")
        self.assertEqual([again for _, again in runs(a) + runs(b) if again == "true"], [])


class Postgres(Sqlite):
    def setUp(self):
        url = self.server("DROM_TEST_POSTGRES")
        self.fresh_database("psql", "-X", "-d", url, "-c")
        self.bean = f'type: drom.postgres, properties: {{url: "{url} dbname=drom_cron"}}'


class MariaDb(Sqlite):
    def setUp(self):
        url = self.server("DROM_TEST_MARIADB")
        self.fresh_database("mariadb", "--no-defaults", "--skip-ssl", "-uroot", "-S", os.environ["DROM_TEST_MARIADB_SOCKET"], "-e")
        self.bean = f'type: drom.mysql, properties: {{url: "{url}drom_cron"}}'


@sqlserver.cases
class SqlServer(Sqlite):
    def setUp(self) -> None:
        self.bean = f'type: drom.sqlserver, properties: {{url: "{self.enterContext(sqlserver.Scratch()).url}"}}'


if __name__ == "__main__":
    unittest.main()

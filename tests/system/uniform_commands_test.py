"""`drom dlq`, `outbox`, `saga`, `groups` and `timers` take the same sources, ids and flags, on each database. Argument: the program."""
import json
import os
import re
import subprocess
import sys
import unittest
from unittest import mock

import sqlserver
from durable_nodes import Cluster, Node, available
from service import PATIENCE_S, free_port

PROGRAM = sys.argv.pop(1)
TOKEN = "write-0123456789abcdef"
FAIL = "throwException: {exceptionType: data, message: no stock}"
ROUTES = f"""
- beans:
    - {{name: parcels, type: drom.sqlAggregationRepository, properties: {{maximumRedeliveries: 1, recoveryInterval: 10ms}}}}
    - {{name: sagas, type: drom.sqlSagaService, properties: {{dataSource: db, maxRetryAttempts: 1}}}}
    - {{name: payments, type: drom.resilience}}
- from:
    uri: platform-http:/orders
    steps:
      - to: outbox:orders?key=${{header.order}}
      - to: seda:later?durable=true&timerKey=${{header.order}}
      - to: seda:book?durable=true
      - aggregate:
          correlationExpression: {{header: order}}
          aggregationStrategy: UseLatest
          aggregationRepository: parcels
          completionSize: 1
          closeCorrelationKeyOnCompletion: 100
          steps: [{FAIL}]
- from: {{uri: "outbox:orders?failurePolicy=skip", steps: [{FAIL}]}}
- from: {{uri: "seda:later?durable=true&maximumRedeliveries=1&recoveryInterval=10ms", steps: [{FAIL}]}}
- from: {{uri: "direct:refund", steps: [{FAIL}]}}
- from: {{uri: "platform-http:/up", steps: [to: {{uri: "log:up", parameters: {{resilience: payments}}}}]}}
- from:
    uri: seda:book?durable=true
    steps:
      - saga:
          name: order
          correlation: {{header: order}}
          steps:
            - sagaStep: {{name: reserve, action: "log:reserved", compensation: "direct:refund"}}
            - sagaStep: {{name: charge, steps: [{FAIL}]}}
"""
# Each command with its store, the state in which that gives up, and what selects its table.
KINDS = (("outbox", "outbox:orders", "dead", ["--name", "orders"]), ("saga", "saga:sagas", "parked", []),
         ("groups", "group:parcels", "dead", []), ("timers", "timer:seda:later", "dead", []))


class Sqlite(unittest.TestCase):
    kind = "sqlite"

    def setUp(self):
        if not available(self.kind):
            self.skipTest("no server")
        self.cluster = self.enterContext(Cluster(PROGRAM, self.kind, ROUTES))
        self.enterContext(mock.patch.dict(os.environ, XDG_RUNTIME_DIR=str(self.cluster.folder), DROM_MANAGEMENT_TOKEN=TOKEN))
        self.url, self.management = ["--url", self.cluster.url], free_port()
        self.node = Node(self.cluster, ["--management-port", str(self.management)])
        self.cluster.until(lambda: self.node.process.poll() or self.node.request("/up")[0], "the start")
        for key in ("T-2003", "T-2004"):
            self.assertEqual(self.node.request("/orders?order=" + key, "x")[0], 200, self.cluster.log())
        self.cluster.until(lambda: len(self.rows("dlq", "list", "--all")) == 8, "all is given up", 0.3)

    def drom(self, *arguments, code=0):
        done = subprocess.run([PROGRAM, *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=PATIENCE_S, check=False)
        self.assertEqual(done.returncode, code, f"{arguments}: {done.stdout}{done.stderr}")
        return done.stdout

    def rows(self, *arguments):
        return [json.loads(line) for line in self.drom(*arguments, "--json").splitlines()]

    def planned(self, *arguments):
        return [item["key"] for job in self.rows(*arguments, "--dry-run") for item in job["sample"]]

    def api(self, path):
        return json.loads(self.node.request("/api/v1/" + path, None, {"Authorization": "Bearer " + TOKEN}, self.management)[1])

    def test_an_id_that_one_command_prints_works_in_the_others(self):
        for command, store, state, table in KINDS:
            (own,) = self.rows(command, "list", "--key", "T-2003", "--state", state, *table, *self.url)
            (item,) = self.rows("dlq", "list", "--key", "T-2003", "--store", store)
            for name in {str(own["id"]), item["id"], item["eventId"] or "order/T-2003"}:
                with self.subTest(command=command, name=name):
                    self.assertEqual(self.planned("dlq", "retry", name, "--store", store), ["T-2003"])
                    for source in ([], [*table, *self.url]):
                        self.assertEqual(self.planned(command, "retry", name, *source), ["T-2003"])
                        self.assertIn("T-2003", self.drom(command, "show", name, *source))
        self.assertEqual(len(self.rows("dlq", "list", "--all")), 8)

    def test_all_take_the_same_sources_and_filters(self):
        routes = ["--routes", str(self.cluster.folder / "routes.yaml")]
        sources = (["--process", str(self.node.process.pid)], ["--url", f"http://127.0.0.1:{self.management}"], routes, self.url)
        for command, store, state, table in (*KINDS, ("dlq", "", "dead", ["--store", "outbox:orders"])):
            with self.subTest(command=command):
                chosen = ["--state", state, "--key", "T-2004", "--from", "1h", "--older-than", "0ms", *table]
                for source in sources:
                    self.assertEqual(self.planned(command, "retry", *chosen, *source), ["T-2004"])
                    self.assertEqual(len(self.rows(command, "list", *chosen, *source)), 1)
                for other in (["--to", "1h"], ["--from", "2099-01-01"], ["--type", "other"]):
                    self.assertEqual(self.rows(command, "list", *other, *table, *self.url), [])
                self.assertEqual(len(self.planned(command, "retry", "--cause", "no stock", *table)), 2)
                self.drom(command, "retry", "--state", "daed", code=64)
                self.drom(command, "retry", "--key", "", code=64)
                if store:
                    self.assertEqual([one["id"] for one in self.rows(command, "status")[0]["stores"]][-1], store)
        self.assertIn("payments", self.drom("breaker", "list"))
        self.drom("breaker", "open", "payments")

    def test_a_process_its_routes_and_its_database_print_the_same(self):
        def timeless(text):
            """Only routes know the target of an item."""
            text = re.sub(r'"(now|\w+_ms|target)": ?(-?\d+|"[^"]*")', "", text)
            return re.sub(r" +", " ", re.sub(r"-?\b(\d+(ms|s|m))+\b", "AGE", text))

        self.cluster.until(lambda: all(store["counts"]["due"] + store["counts"]["running"] == 0 for store in self.api("stores")["stores"]),
                           "all rests")
        for command, _, state, table in KINDS:
            (item,) = self.rows(command, "list", "--key", "T-2003", "--state", state, *table)
            for words in ["status"], ["list"], ["list", "--key", "T-2004"], ["show", str(item["id"])]:
                for form in [], ["--json"]:
                    with self.subTest(command=command, words=words, form=form):
                        of_process, *others = [timeless(self.drom(command, *words, *form, *table, *source))
                                               for source in ([], ["--routes", str(self.cluster.folder / "routes.yaml")], self.url)]
                        self.assertRegex(of_process, "dead|compensation_failed")
                        self.assertEqual(others, [of_process] * 2)
            for source in [], self.url:
                self.drom(command, "show", "99999", *table, *source, code=1)

    def test_show_masks_the_secrets_of_a_message(self):
        self.assertEqual(self.node.request("/orders?order=T-1", '{"password": "hush", "n": 1}')[0], 200)
        for command, _, state, table in KINDS:
            self.cluster.until(lambda words=(command, "list", "--key", "T-1", "--state", state, *table): self.rows(*words),
                               "it is given up")
            (item,) = self.rows(command, "list", "--key", "T-1", "--state", state, *table)
            for source in [], self.url:
                shown = self.drom(command, "show", str(item["id"]), "--json", *table, *source)
                self.assertEqual(("hush" in shown, "password" in shown), (False, True), shown)

    def test_a_start_is_refused_beside_a_process_that_is_too_old(self):
        self.node.stop()
        for resource in "outbox_orders", "saga:sagas", "due:seda:later":
            with self.subTest(resource=resource):
                self.cluster.sql("DELETE FROM drom_lease WHERE bucket < 0")
                self.node = Node(self.cluster)
                self.cluster.until(lambda: self.node.request("/up")[0], "the start")
                beat = f"bucket = -1 AND resource LIKE '{resource}@%'"
                self.cluster.until(lambda beat=beat: self.cluster.count(f"drom_lease WHERE {beat} AND token >= 6000"), "its release")
                # The heartbeat of release 0.3.0, for an owner that has a bucket.
                self.cluster.sql(f"INSERT INTO drom_lease VALUES ('{resource}@old', -1, '7@past', 0, '2037-01-01 00:00:00'), "
                                 f"('{resource}', 64, 'old', 1, '2037-01-01 00:00:00')")
                second = Node(self.cluster)
                self.assertNotEqual(second.process.wait(PATIENCE_S), 0)
                self.assertRegex(self.cluster.log(), rf"7@past of release 0.3.0 or earlier works on {resource},.*\[E0630\]")
                self.cluster.sql("DELETE FROM drom_lease WHERE bucket = 64")
                self.node.stop()

    def test_a_repair_is_recorded_and_a_key_is_no_id(self):
        self.node.stop()
        for command, store, state, table in KINDS:
            with self.subTest(command=command):
                if command != "saga":
                    self.drom(command, "retry", "T-2003", *table, *self.url, code=64 if command == "outbox" else 1)
                (item,) = self.rows("dlq", "list", "--key", "T-2003", "--store", store, *self.url)
                self.drom(command, "retry", "--key", "T-2003", "--reason", "it is mended", *table, *self.url)
                self.assertRegex(self.drom("dlq", "show", "--id", item["id"], "--store", store, *self.url), "retry by .*: it is mended")
                left = self.rows("dlq", "list", "--state", state, "--store", store, *self.url)
                self.assertEqual([one["key"] for one in left], ["T-2004"])
        self.drom("saga", "abandon", "--all", *self.url, code=64)
        self.assertEqual(self.drom("saga", "abandon", "--all", "--yes", *self.url).count(" is abandoned"), 2)
        self.assertEqual(self.rows("groups", "discard", "--state", "closed", "--key", "T-2003", *self.url), [{"changed": 1}])
        self.assertEqual(self.rows("groups", "discard", "--all", *self.url), [{"changed": 3}])
        self.cluster.sql("UPDATE drom_timer SET owner = 'gone', due_at = 1 WHERE name = 'seda:later'")
        self.drom("timers", "cancel", "--all", *self.url, code=1)
        self.assertEqual(self.rows("timers", "cancel", "--state", "running", *self.url), [{"changed": 2}])
        self.assertTrue(self.cluster.is_empty())

    def test_twins_on_one_database_need_no_choice_and_link_each_other(self):
        port = free_port()
        twin = Node(self.cluster, ["--management-port", str(port)])
        self.cluster.until(lambda: twin.process.poll() or twin.request("/up")[0], "the start of the twin")
        first, self.management = self.management, port
        self.assertIn(f"http://127.0.0.1:{first}", [node.get("url") for node in self.api("nodes")["nodes"]])
        self.assertEqual(len(self.rows("dlq", "list", "--all")), 8)
        self.drom("breaker", "list", code=64)

    def test_a_process_and_the_database_list_the_same_sagas_of_each_status(self):
        self.drom("saga", "abandon", "order/T-2003", "--yes", *self.url)
        for status, count in {"abandoned": 1, "compensation_failed": 1, "completed": 0}.items():
            for source in [], self.url:
                self.assertEqual(len(self.rows("saga", "list", "--status", status, *source)), count, (status, source))

    def test_the_empty_filters_and_scheduled_rows_of_earlier_scripts(self):
        table = ["--name", "orders", *self.url]
        self.assertEqual(len(self.rows("outbox", "list", "--key", "", "--state", "", *table)), 2)
        self.assertEqual(len(self.rows("saga", "list", "--name", "", "--step", "", *self.url)), 2)
        self.cluster.sql("INSERT INTO outbox_orders (payload, available_at) VALUES ('x', '2037-01-01 00:00:00')")
        [[row]] = self.cluster.sql("SELECT max(id) FROM outbox_orders")
        self.assertEqual(self.drom("outbox", "retry", row, *table), "1 row will be tried again\n")

    def test_only_search_takes_a_part_of_a_key(self):
        for _, store, _, _ in KINDS:
            for query, keys in (("search=t-2003", ["T-2003"]), ("search=200", ["T-2003", "T-2004"]), ("search=T_2", []),
                                ("search=%25", []), ("key=2003", []), ("text=t-2003", [])):
                self.assertEqual(sorted(item["key"] for item in self.api(f"items?store={store}&{query}")["items"]), keys, (store, query))
        self.assertEqual(len(self.api("timeline?search=T-2003")["stored"]), 4)
        self.assertEqual(self.api("timeline?search=t-2003")["similar"], ["T-2003"])
        self.assertEqual(self.api("timeline?search=t-200")["similar"], ["T-2003", "T-2004"])
        self.assertEqual(self.api("timeline?q=t-2003")["stored"], [])
        self.drom("trace", "t-2003", code=3)


class Postgres(Sqlite):
    kind = "postgres"


class Mariadb(Sqlite):
    kind = "mysql"


@sqlserver.cases
class SqlServer(Sqlite):
    kind = "sqlserver"


if __name__ == "__main__":
    unittest.main()

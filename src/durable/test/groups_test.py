"""Stored groups and timers in real processes, on each database, and their commands. Argument: the program."""
import concurrent.futures
import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
import unittest
import urllib.parse
import uuid

import sqlserver
from durable_nodes import Cluster, Node, available
from service import data_folder, free_port

PROGRAM = sys.argv.pop(1)
ROUTES = """
- beans:
    - {name: joined, type: drom.joinedText, properties: {delimiter: ","}}
    - name: groups
      type: drom.sqlAggregationRepository
      properties: {lease: "{{lease:1h}}", recoveryInterval: 10, maximumRedeliveries: 1, createTable: "{{create:true}}"}
- from: {uri: "platform-http:/up", steps: [setBody: {constant: up}]}
- from:
    uri: platform-http:/add
    steps:
      - aggregate:
          correlationExpression: {header: key}
          aggregationStrategy: joined
          aggregationRepository: groups
          completionSizeExpression: {constant: "{{size:3}}"}
          completionTimeout: "{{timeout:1d}}"
          forceCompletionOnStop: "{{force:false}}"
          completeAllOnStop: "{{wait:false}}"
          steps:
            - log: "got <${body}> ${header.CamelDeliveryId} again=${header.CamelRedelivered}"
            - delay: {constant: "{{work:0}}"}
            - validate: {simple: "${body} != '{{bad:}}'"}
- from:
    uri: platform-http:/set
    steps: [to: "seda:later?durable=true&delay=${header.in ?: 0}&timerKey=${header.key}&createTable={{create:true}}"]
- from:
    uri: "seda:later?durable=true&lease={{lease:1h}}&createTable={{create:true}}"
    steps: [log: "got <${body}> ${header.CamelDeliveryId} again=", delay: {constant: "{{work:0}}"}]
"""


class Case(unittest.TestCase):
    kind, routes = "sqlite", ROUTES

    def setUp(self):
        if not available(self.kind):
            self.skipTest("no server")
        self.cluster = self.enterContext(Cluster(PROGRAM, self.kind, self.routes))

    def start(self, **properties):
        node = Node(self.cluster, **properties)
        self.cluster.until(lambda: node.process.poll() or node.request("/up")[0] == 200, "the start", 0.02)
        self.assertIsNone(node.process.poll(), self.cluster.log())
        return node

    def add(self, node, key, bodies, path="/add", **headers):
        for body in bodies:
            self.assertEqual(node.request(f"{path}?key={key}", body, headers)[0], 200, self.cluster.log())

    def deliveries(self):
        return re.findall(r"got <(.*)> (\w+) again=(\w*)", self.cluster.log())

    def delivered(self):
        self.cluster.until(self.cluster.is_empty, "all is delivered")
        return [body for body, _, _ in self.deliveries()]

    def rows(self, *arguments):
        done = self.cluster.drom(*arguments, "--json")
        self.assertEqual(done.returncode, 0, done.stderr)
        return [json.loads(line) for line in done.stdout.splitlines()]


class Sqlite(Case):
    def test_a_kill_leaves_open_groups_open_and_repeats_the_running_one_under_its_id(self):
        node = self.start(work="1h", lease="2s")
        self.add(node, 1, "abcde")
        self.cluster.until(self.deliveries, "the first delivery")
        node.kill()
        self.add(self.start(), 1, "f")
        self.assertEqual(self.delivered(), ["a,b,c", "a,b,c", "d,e,f"])
        first, second, third = self.deliveries()
        self.assertEqual((first[1], first[2], second[2], third[2]), (second[1], "", "true", ""))

    def test_parallel_arrivals_on_three_nodes_fill_each_group_once(self):
        nodes = [self.start(size=21) for _ in range(3)]
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            list(pool.map(lambda n: self.add(nodes[n % 3], n % 2, [str(n)]), range(210)))
        groups = [[int(n) for n in body.split(",")] for body in self.delivered()]
        self.assertEqual([(len(group), len({n % 2 for n in group})) for group in groups], [(21, 1)] * 10)
        self.assertEqual(sorted(itertools.chain(*groups)), list(range(210)))
        self.assertEqual([node.stop() for node in nodes], [0] * 3)

    def test_keys_compare_exactly_and_a_stop_can_complete_all(self):
        node = self.start(force="true")
        keys = ["a", "A", "a%20", "%C3%A4", "%F0%9F%90%AB", "%5Cx61", "'", "k" * 1000]
        for n, key in enumerate(keys):
            self.add(node, key, [str(n)])
        self.assertEqual(node.request("/add?key=" + "k" * 1001, "x")[0], 400)
        self.assertEqual({row["key"] for row in self.rows("groups", "list")}, set(map(urllib.parse.unquote, keys)))
        self.assertEqual(node.stop(), 0)
        self.assertEqual(sorted(self.delivered()), list("01234567"))

    def test_an_operator_sees_and_repairs(self):
        self.assertIn("drom groups init", self.start_without_tables())
        self.assertEqual(self.cluster.drom("groups", "init", "--apply").returncode, 0)
        port = free_port()
        node = self.start(create="false", bad="a,b,c", **{"drom.management.port": port})
        self.add(node, 1, "abcd", Authorization="Bearer hush")
        self.add(node, 2, "xy")
        for key, bodies in ((1, "st"), (2, "u")):
            self.add(node, key, bodies, "/set", **{"in": "7d"})
        wanted = (r"drom_groups_dead{.*} 1\n", r"drom_groups_pending_messages{.*} 3\n", r"drom_timers_pending{.*} 2\n")
        self.cluster.until(lambda: all(re.search(line, node.request("/metrics", port=port)[1]) for line in wanted), "metrics")
        self.assertEqual(node.stop(), 0)
        self.assertEqual([(row["state"], row["count"], row["messages"]) for row in self.rows("groups", "status")],
                         [("dead", 1, 3), ("open", 2, 3)])
        [dead] = self.rows("groups", "show", "--state", "dead")
        self.assertEqual(([one["body"] for one in dead["messages"]], dead["failures"]), (list("abc"), 2))
        self.assertNotIn("Authorization", dead["messages"][0]["headers"])
        self.assertRegex(self.cluster.drom("timers", "list", "--name", "later").stdout, r"seda:later +\w+ +1 +waiting .* 6d23h")
        for command, code in ((["discard"], 64), (["discard", "--all", "--key", ""], 64), (["retry", "--key", "9"], 1)):
            self.assertEqual(self.cluster.drom("groups", *command).returncode, code)
        for command in (f"groups retry {dead['id']}", "groups discard --key 2", "groups complete --all",
                        "timers cancel --key 2", "timers retry --key 1"):
            self.assertEqual(self.rows(*command.split()), [{"changed": 1}], command)
        self.start()
        self.assertEqual(sorted(self.delivered()), ["a,b,c"] * 3 + ["d", "t"])

    def test_a_timeout_passes_while_no_process_runs(self):
        node = self.start(timeout="1s", work="1h", lease="1s")
        self.add(node, 1, "a")
        node.kill()
        self.start()
        self.assertEqual(set(self.delivered()), {"a"})

    def start_without_tables(self):
        self.assertEqual(Node(self.cluster, create="false").process.wait(), 78)
        return self.cluster.log()


class Postgres(Sqlite):
    kind = "postgres"


class MariaDb(Sqlite):
    kind = "mysql"


@sqlserver.cases
class SqlServer(Sqlite):
    kind = "sqlserver"


class SqliteMeetings(Case):
    """Where stored work meets transactions, crashes and renames."""
    routes = """
- beans:
    - {name: joined, type: drom.joinedText, properties: {delimiter: ","}}
    - {name: inbox, type: drom.sqlIdempotentRepository}
    - {name: groups, type: drom.sqlAggregationRepository, properties: {repositoryName: "{{name:old}}", lease: 1s}}
- from: {uri: "platform-http:/up", steps: [setBody: {constant: up}]}
- from:
    uri: platform-http:/add
    steps:
      - transacted: {}
      - split:
          simple: "${body}"
          steps:
            - idempotentConsumer:
                simple: "${header.key}/${body}"
                idempotentRepository: inbox
                steps:
                  - aggregate:
                      correlationExpression: {simple: "${body}"}
                      aggregationStrategy: joined
                      aggregationRepository: groups
                      completionSize: "{{size:4}}"
                      steps: [to: "direct:work"]
            - delay: {constant: 20}
- from:
    uri: platform-http:/set
    steps: [transacted: {}, to: "seda:{{name:old}}?durable=true&timerKey=${header.key}&delay=${header.in ?: 0}"]
- from:
    uri: platform-http:/cancel
    steps:
      - transacted: {}
      - to: "seda:{{name:old}}?durable=true&timerKey=${header.key}&operation=cancel"
      - setBody: {simple: "${header.CamelTimerCancelled}"}
- from: {uri: "platform-http:/queue", steps: [to: "seda:{{name:old}}?durable=true&key=${header.key}&delay=${header.in ?: 0}"]}
- from: {uri: "seda:{{name:old}}?durable=true&recoveryInterval=1h&lease=1s", steps: [to: "direct:work"]}
- from:
    uri: direct:work
    steps:
      - log: "got <${body}> ${header.CamelDeliveryId} again="
      - validate: {simple: "${body} != 'bad'"}
      - filter: {simple: "${body} == 'poison'", steps: [delay: {constant: 1h}]}
"""

    def bodies(self):
        return [body for body, _, _ in self.deliveries()]

    def test_transactions_that_add_to_the_same_groups_in_opposite_orders_all_commit(self):
        nodes = [self.start(), self.start()]
        with concurrent.futures.ThreadPoolExecutor(4) as pool:  # each is sent twice
            list(pool.map(lambda n: self.add(nodes[n // 2 % 2], n % 8, ["a,b" if n % 2 else "b,a"]), range(16)))
        self.cluster.until(lambda: self.cluster.count("drom_timer") + self.cluster.count("drom_group") == 0, "the end")
        self.assertEqual(sorted(body for body, _, _ in set(self.deliveries())), ["a,a,a,a"] * 2 + ["b,b,b,b"] * 2)

    def test_a_timer_is_cancelled_or_replaced_between_attempts_and_not_cancelled_during_one(self):
        node = self.start()
        for key in (1, 2):
            self.add(node, key, ["bad"], "/set")
        self.cluster.until(lambda: self.cluster.count("drom_timer WHERE failures = 1") == 2, "both have failed")
        self.assertEqual(node.request("/cancel?key=1", "x"), (200, "true"))
        self.add(node, 2, ["poison"], "/set")
        self.cluster.until(lambda: "poison" in self.bodies(), "the replacement")
        self.assertEqual(node.request("/cancel?key=2", "x"), (200, "false"))
        self.assertEqual([(row["state"], row["failures"]) for row in self.rows("timers", "list")], [("running", 0)])

    def test_a_look_that_skips_the_backlog_of_a_failing_key_misses_no_row_among_it(self):
        node = self.start()
        self.add(node, 1, ["bad", "stuck"], "/queue")
        self.cluster.until(lambda: self.cluster.count("drom_timer WHERE failures = 1"), "the failure")
        self.assertEqual(node.stop(), 0)
        columns = "name, correlation, lane, bucket, due_at, created_at, message"
        digits = "(" + " UNION ALL ".join(f"SELECT {n} AS n" for n in range(10)) + ")"
        tables = ", ".join(f"{digits} AS d{n}" for n in range(5))
        copies = 1 if self.kind in ("mysql", "sqlserver") else 3  # enough to make a look slow
        tables += f", {digits} AS d"
        self.cluster.sql(f"INSERT INTO drom_timer (id, {columns}) SELECT id, {columns} FROM drom_timer, {tables} "
                         f"WHERE failures = 0 AND d.n < {copies}")
        node = self.start()
        self.cluster.until(lambda: f"{copies}00001 due rows wait" in self.cluster.log(), "the backlog is found")
        self.add(node, 2, ["first"], "/queue", **{"in": "1d"})
        self.cluster.sql("UPDATE drom_timer SET due_at = 1 WHERE due_at - created_at > 80000000")  # as after a late commit
        self.add(node, 2, ["second"], "/queue")
        self.cluster.until(lambda: "second" in self.bodies(), "another key")
        self.assertEqual(self.bodies(), ["bad", "first", "second"])

    def kill_until_set_aside(self, noun, path):
        node = self.start(size=1)
        for key, body in enumerate(("poison", "good")):
            self.add(node, key, [body], path)
        for starts in range(1, 7):
            self.cluster.until(lambda starts=starts: self.bodies().count("poison") >= starts, "the next start", 0.02)
            node.kill()
            node = self.start(size=1)
        self.cluster.until(lambda: "is dead" in self.cluster.log() and self.cluster.count("drom_timer") == 1, "the end")
        [dead] = self.rows(noun, "list", "--state", "dead")
        self.assertRegex(dead["last_error"], "the process ended . times in a row")
        self.assertEqual((self.bodies().count("poison"), "good" in self.bodies()), (6, True))

    def test_a_message_during_which_the_process_keeps_dying_is_set_aside(self):
        self.kill_until_set_aside("timers", "/set")

    def test_a_group_during_which_the_process_keeps_dying_is_set_aside(self):
        if self.kind != "sqlite":
            self.skipTest("groups use the statements of messages")
        self.kill_until_set_aside("groups", "/add")

    def test_rows_under_an_old_name_are_reported_unless_a_process_reads_them(self):
        old = self.start()
        self.add(old, 1, ["a,b"])
        self.add(old, 1, ["t"], "/set", **{"in": "1d"})
        self.cluster.sql("UPDATE drom_timer SET name = 'seda:zero'")  # the last name that is looked at
        self.add(old, 2, ["t"], "/set", **{"in": "1d"})
        self.start(name="new")
        self.cluster.until(lambda: "1 stored messages of queue 'seda:zero' wait" in self.cluster.log(), "the report")
        self.assertNotIn("old' wait", self.cluster.log())
        old.kill()
        self.start(name="new")
        for text in ("2 stored groups of repository 'old' wait", "1 stored messages of queue 'seda:old' wait"):
            self.cluster.until(lambda text=text: text in self.cluster.log(), text)


class PostgresMeetings(SqliteMeetings):
    kind = "postgres"


class MariaDbMeetings(SqliteMeetings):
    kind = "mysql"


@sqlserver.cases
class SqlServerMeetings(SqliteMeetings):
    kind = "sqlserver"


class Faults(Case):
    def test_a_stop_can_wait_for_timeouts(self):
        node = self.start(wait="true", timeout="500ms")
        self.add(node, 1, "a")
        self.assertEqual(node.stop(), 0)
        self.assertEqual(self.delivered(), ["a"])

    def test_what_runs_at_the_shutdown_timeout_comes_again(self):
        node = self.start(options=["--shutdown-timeout", "1"], work="1h")
        self.add(node, 1, "abc")
        self.add(node, 1, "t", "/set")
        self.cluster.until(lambda: len(self.deliveries()) == 2, "both run")
        self.assertEqual(node.stop(), 1, self.cluster.log())
        self.start()
        self.assertEqual(sorted(self.delivered()), ["a,b,c", "a,b,c", "t", "t"])

    def test_a_damaged_group_is_dead_and_the_next_goes_on(self):
        node = self.start()
        self.add(node, 1, "ab")
        self.cluster.sql("DELETE FROM drom_group_member WHERE seq = 0")
        self.add(node, 1, "cdef")
        self.cluster.until(self.deliveries, "the next group")
        self.assertEqual(self.deliveries()[0][0], "d,e,f")
        self.assertIn("2 of its 3 messages", self.rows("groups", "list", "--state", "dead")[0]["last_error"])

    def test_a_broken_repository_refuses_messages_and_is_not_ready(self):
        port = free_port()
        node = self.start(**{"drom.management.port": port})
        self.cluster.sql("ALTER TABLE drom_group RENAME TO away")
        self.assertGreaterEqual(node.request("/add?key=1", "x")[0], 500)

        def health():
            return node.request("/health/ready", port=port)

        self.cluster.until(lambda: re.search(r'"groups:groups",\s*"status":\s*"DOWN"', health()[1]), "not ready")
        self.cluster.sql("ALTER TABLE away RENAME TO drom_group")
        self.cluster.until(lambda: health()[0] == 200, "ready")
        self.add(node, 1, "abc")
        self.assertEqual(self.delivered(), ["a,b,c"])


@unittest.skipUnless("DROM_TEST_RABBITMQ" in os.environ or "DROM_CI" in os.environ, "no broker")
class RabbitMq(Case):
    routes = ROUTES[:ROUTES.rindex("steps:")] + """steps: [to: "rabbitmq:amq.direct?routingKey={{queue}}"]
- beans: [{name: broker, type: drom.rabbitmq, properties: {addresses: "{{broker}}"}}]
- from:
    uri: "rabbitmq:amq.direct?queues={{queue}}&routingKey={{queue}}&arg.queue.x-expires=600000"
    steps: [log: "got <${body}> broker again="]
"""

    def test_a_delayed_message_reaches_the_broker_after_a_kill(self):
        place = {"queue": uuid.uuid4().hex, "broker": urllib.parse.urlsplit(os.environ["DROM_TEST_RABBITMQ"]).netloc.split("@")[1]}
        node = self.start(**place)
        self.add(node, 1, ["late"], "/set", **{"in": "1d"})
        self.add(node, 2, ["soon"], "/set", **{"in": "1s"})
        node.kill()
        self.start(**place)
        self.cluster.until(self.deliveries, "the delivery")
        self.assertEqual(self.deliveries()[0][0], "soon")


class Files(unittest.TestCase):
    def drom(self, verb, name, text):
        path = pathlib.Path(self.enterContext(data_folder()), name)
        path.write_text(text)
        return subprocess.run([PROGRAM, verb, path], cwd=path.parent, capture_output=True, text=True, check=False)

    def test_the_tests_of_groups_in_memory_pass_with_a_repository(self):
        text = (pathlib.Path(__file__).parents[2] / "eip/steps/test/aggregate_test.yaml").read_text()
        numbers = itertools.count()
        text = re.sub(r" *aggregationRepository: memory\n", "", text)
        text = re.sub(r"(\n +|, )aggregationStrategy", lambda m: f"{m[1]}aggregationRepository: r{next(numbers)}{m[0]}", text)
        beans = "".join(f", {{name: r{n}, type: drom.sqlAggregationRepository}}" for n in range(next(numbers)))
        text = text.replace("|\n", f"|\n  - beans: [{{name: db, type: drom.sqlite, properties: {{file: ':memory:'}}}}{beans}]\n", 1)
        # SQLite's clock also runs in real time, which must not matter.
        text = re.sub(r"(\d)s\n", r"\1h\n", text).replace("\n    expect: { mocks", "\n      - advance: 1m\n    expect: { mocks")
        # Closed keys and bytes are counted in another way; durable_test.yaml has those cases.
        text = re.sub(r"  - name: (a discarded group closes|a message over a limit).*\n(    .*\n)+", "", text)
        done = self.drom("test", "stored_test.yaml", text)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_a_repository_of_a_template_needs_a_name_that_does_not_depend_on_its_position(self):
        for properties, warns in (("{}", True), ("{repositoryName: '{{kind}}'}", False)):
            done = self.drom("validate", "routes.yaml", f"""
- beans: [{{name: db, type: drom.sqlite, properties: {{file: db}}}}]
- routeTemplate:
    id: collect
    parameters: [name: kind]
    beans: [{{name: groups, type: drom.sqlAggregationRepository, properties: {properties}}}]
    from: {{uri: "direct:{{{{kind}}}}", steps: [log: x]}}
- templatedRoute: {{routeTemplateRef: collect, parameters: [{{name: kind, value: a}}]}}""")
            self.assertEqual((done.returncode, "stored as 'groups-1'" in done.stderr), (0, warns), done.stderr)

    def test_mistakes_are_refused_before_the_start(self):
        step = ("aggregate: {correlationExpression: {header: k}, aggregationStrategy: String, completionSize: 2, "
                "aggregationRepository: groups, steps: [log: x]}")
        durable = "seda:a?durable=true&dataSource=one"
        for steps, finding in (("to: 'seda:a?delay=1s'", "delay needs a durable queue"),
                               (f"to: '{durable}', to: 'seda:a'", "disagree on where"),
                               (f"to: '{durable}&size=5'", "size does not apply"),
                               (f"to: '{durable}&operation=cancel'", "needs a timerKey"),
                               (f"{step}, {step}", "belong to the step at"),
                               (step.replace("groups", "grups"), "'groups'"),
                               (f"transacted: {{}}, to: '{durable}', {step}", "'two'")):
            done = self.drom("validate", "routes.yaml", f"""
- beans:
    - {{name: one, type: drom.sqlite, properties: {{file: one}}}}
    - {{name: two, type: drom.sqlite, properties: {{file: two}}}}
    - {{name: groups, type: drom.sqlAggregationRepository, properties: {{dataSource: two}}}}
- from: {{uri: "direct:in", steps: [{steps}]}}""")
            self.assertEqual(done.returncode, 78, steps)
            self.assertIn(finding, done.stderr)


if __name__ == "__main__":
    unittest.main()

"""The dashboard and the alert rules of packaging/monitoring, against the metrics of a running process and by promtool.
Argument: the program `drom`."""
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

from rig import Process
from service import PATIENCE_S, free_port

PROGRAM = ""
ROOT = Path(__file__).resolve().parents[2]
RULES = ROOT / "packaging/monitoring/alerts.yml"
DASHBOARD = json.loads((ROOT / "packaging/monitoring/dashboard.json").read_text())
ROUTES = """
- beans:
    - { name: db, type: drom.sqlite, properties: { file: shop.db } }
    - { name: inbox, type: drom.sqlIdempotentRepository }
    - { name: parcels, type: drom.sqlAggregationRepository }
    - { name: sagas, type: drom.sqlSagaService, properties: { dataSource: db, lease: 1s } }
    - { name: payments, type: drom.resilience }
- errorHandler: { deadLetterChannel: { deadLetterUri: "dead-letters:shop" } }
- route:
    id: accept
    from:
      uri: platform-http:/orders
      steps:
        - setBody: { constant: x }
        - transacted: { steps: [to: "outbox:orders?key=1"] }
        - to: seda:later?durable=true&delay=1d
        - to: { uri: "log:payments", parameters: { resilience: payments } }
        - circuitBreaker: { steps: [log: price] }
        - idempotentConsumer: { constant: once, suppressWarnings: constant-key, idempotentRepository: inbox, steps: [to: "seda:order"] }
        - aggregate:
            correlationExpression: { constant: a }
            aggregationStrategy: GroupedBody
            aggregationRepository: parcels
            completionSize: 9
            steps: [log: packed]
- from: { uri: "outbox:orders", suppressWarnings: unsafe-combination, steps: [log: sent] }
- from: { uri: "seda:later?durable=true", steps: [log: due] }
- from:
    uri: seda:order
    steps:
      - saga: { name: order, correlation: { constant: a }, steps: [sagaWait: { name: packed, timeout: 1h }] }
"""
# The metrics that need a server: the sources that publish each, and its labels.
OF_SERVERS = {
    "drom_outbox_oldest_transaction_seconds": ("outbox/relay/figures.cpp", ["outbox", "reads"]),
    "drom_source_lag": ("connectors/kafka/kafka_lag.hpp", ["source", "nth", "topic", "partition"]),
    "drom_redis_dead_letters_total": ("connectors/redis/queue.cpp broker/source.cpp", ["source", "nth"]),
    "drom_source_dead_letters_total": ("broker/source.cpp", ["source", "nth"]),
    "drom_amqp_rejected_total": ("connectors/amqp/client.cpp", ["broker"]),
    "drom_servicebus_dead_letters_total": ("connectors/azure_servicebus/client.cpp", ["endpoint"]),
}
# For each alert: its metric or series, the values of 20 minutes at which it fires, and the nearest ones at which it does not.
FAULTS = {
    "EventsAreLate": ("drom_outbox_oldest_unsent_seconds", "301x20", "300x20"),
    "EventsAreDead": ("drom_outbox_dead_rows", "0x19 1", "1x19 0"),
    "EventsAreParked": ("drom_outbox_parked_rows", "0x19 1", "1x19 0"),
    "DatabaseIsAway": ("drom_outbox_database_up", "1x18 0 0", "1x19 0"),
    "NobodySends": ("drom_outbox_buckets_leased", "64x18 0 0", "64x19 0"),
    "TransactionStaysOpen": ("drom_outbox_oldest_transaction_seconds", "3601x20", "3600x20"),
    "NotReady": ("drom_ready", "1x14 0x5", "1x15 0x4"),
    "WorkIsStalled": ("drom_stalled", "0x18 1 1", "0x19 1"),
    "ProcessIsDown": ("up", "1x17 0x2", "1x18 0x1"),
    "MessagesFail": ("drom_route_failed_total", "0+6x20", "0+4x20"),
    "DeadLettersAreRefused": ("drom_route_deadletter_failed_total", "0x19 1", "0 1x19"),
    "BreakerIsOpen": ("drom_breaker_state", "0x14 1 2 1 2 3 3", "4x20"),
    "PolicyBreakerIsOpen": ("drom_resilience_breaker_state", "0x14 1 2 1 2 3 3", "1x17 0 1 1"),
    "SagasAreParked": ("drom_saga_parked", "0x19 1", "1x19 0"),
    "SagaCallWasGivenUp": ("drom_saga_failed_total", "0 1x19", "3x10 0x9"),
    "SagasAreLate": ("drom_saga_lag_seconds", "301x20", "300x20"),
    "GroupsAreDead": ("drom_groups_dead", "0x19 1", "1x19 0"),
    "GroupsAreLate": ("drom_groups_lag_seconds", "301x20", "300x20"),
    "TimersAreDead": ('drom_timers_dead{queue="seda:later"', "0x19 1", "1x19 0"),
    "DeadLettersWait": ('drom_timers_dead{queue="dead-letters:shop"', "0x19 1", "1x19 0"),
    "HistoryFails": ("drom_history_failing", "0x14 1x5", "0x15 1x4"),
    "TimersAreLate": ("drom_timers_lag_seconds", "301x20", "300x20"),
    "RedisGotDeadLetters": ("drom_redis_dead_letters_total", "0 1x19", "3x10 0x9"),
    "SourceGotDeadLetters": ("drom_source_dead_letters_total", "0 1x19", "3x10 0x9"),
    "AmqpGotDeadLetters": ("drom_amqp_rejected_total", "0 1x19", "3x10 0x9"),
    "ServiceBusGotDeadLetters": ("drom_servicebus_dead_letters_total", "0 1x19", "3x10 0x9"),
}
VARIABLES = {"$job": ".*", "$route": ".*", "$__rate_interval": "5m", "$__range": "10m"}
WORDS_OF_PROMQL = {"and", "or", "sum", "max"}


def scrape():
    """The series of a process that uses every part: (metric, labels, value)."""
    with tempfile.TemporaryDirectory(prefix="drom-system-") as folder:
        Path(folder, "routes.yaml").write_text(ROUTES)
        port, management = free_port(), free_port()
        command = [PROGRAM, "run", "routes.yaml", "-D", "drom.http.host=127.0.0.1", "-D", f"drom.http.port={port}",
                   "-D", "drom.history.enabled=true", "--management-port", management]

        def whole_page():
            with contextlib.suppress(OSError):
                urllib.request.urlopen(f"http://127.0.0.1:{port}/orders", timeout=30).close()
                with urllib.request.urlopen(f"http://127.0.0.1:{management}/metrics", timeout=30) as answer:
                    text = answer.read().decode()
                return all(part in text for part in ("drom_saga_sagas{", "drom_duplicates_skipped_total{", "\ndrom_ready 1")) and text

        with Process(command, Path(folder, "log"), cwd=folder, env={**os.environ, "XDG_RUNTIME_DIR": folder}) as drom:
            page = drom.while_running(whole_page, "metrics of sagas, duplicates and readiness", 0.1)
    return page, [(name, dict(re.findall(r'(\w+)="([^"]*)"', labels)), value)
                  for name, labels, value in re.findall(r"(?m)^(\w+)(\{.*\})? (\S+)$", page)]


def rules():
    """(name, expression, the labels that its texts use)"""
    found = re.findall(r"- alert: (\w+)\n +expr: (.+)\n((?: {8}.+\n)+)", RULES.read_text())
    assert len(found) == RULES.read_text().count("alert:")
    return [(name, expression, re.findall(r"\$labels\.(\w+)", rest)) for name, expression, rest in found]


def queries():
    """The same of the dashboard, with its variables filled in."""
    out = [(panel["title"], target["expr"], re.findall(r"{{(\w+)}}", target.get("legendFormat", "")))
           for panel in DASHBOARD["panels"] for target in panel.get("targets", [])]
    for variable in DASHBOARD["templating"]["list"][1:]:
        series, label = re.fullmatch(r"label_values\((.+), (\w+)\)", variable["query"]).groups()
        out.append((variable["name"], series, [label]))
    return [(name, re.sub(r"\$\w+", lambda found: VARIABLES[found[0]], expression), labels) for name, expression, labels in out]


def names_in(expression):
    """The metrics of an expression, and the labels by which it selects, groups or joins."""
    lists = r"\{([^}]*)\}|\b(?:by|on) \(([^)]*)\)"
    bare = re.sub(r'"[^"]*"|\[\w+\]', "", expression)
    labels = {label for found in re.findall(lists, bare) for label in re.findall(r"\w+", "".join(found))}
    return set(re.findall(r"\b[a-z_]\w*\b(?!\()", re.sub(lists, " ", bare))) - WORDS_OF_PROMQL, labels


class MonitoringFiles(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.page, series = scrape()
        series += [(name, dict.fromkeys(labels, "x"), "0") for name, (_, labels) in OF_SERVERS.items()]
        series.append(("up", {}, "1"))
        cls.series = [(name, {**labels, "job": "shop", "instance": "a:9876"}, value) for name, labels, value in series]

    def promtool(self, *arguments, text=None):
        if not shutil.which("promtool"):
            self.skipTest("promtool is not installed")
        done = subprocess.run(["promtool", *arguments], input=text, capture_output=True, text=True, timeout=PATIENCE_S)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def evaluate(self, tests, rule_files=()):
        with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
            json.dump({"rule_files": list(rule_files), "evaluation_interval": "1m", "tests": tests}, file)
            file.flush()
            self.promtool("test", "rules", file.name)

    def inputs(self, metrics, values_of):
        return [{"series": name + "{" + ",".join(f'{key}="{text}"' for key, text in labels.items()) + "}",
                 "values": values_of(name, value)} for name, labels, value in self.series if name in metrics]

    def test_every_metric_and_label_exists(self):
        for title, expression, shown in rules() + queries():
            with self.subTest(title):
                metrics, labels = names_in(expression)
                self.assertTrue(metrics)
                self.assertEqual(metrics - {name for name, _, _ in self.series}, set())
                self.assertLessEqual(labels | set(shown), {label for name, has, _ in self.series if name in metrics for label in has})
                if grouped := re.search(r"by \(([^)]*)\)", expression):
                    self.assertLessEqual(set(shown), set(grouped[1].split(", ")))

    def test_the_metrics_of_servers_are_in_their_sources(self):
        for name, (source, labels) in OF_SERVERS.items():
            for word in (name, *labels):
                self.assertIn(f'{{"{word}",', "".join((ROOT / "src" / file).read_text() for file in source.split()))

    def test_promtool_accepts_the_rules_and_the_page(self):
        self.promtool("check", "rules", str(RULES))
        self.promtool("check", "metrics", text=self.page)

    def test_each_alert_fires_at_its_fault_alone(self):
        self.assertEqual(set(FAULTS), {name for name, _, _ in rules()})
        used = {metric for _, expression, _ in rules() for metric in names_in(expression)[0]}
        calm = {"drom_route_received_total": "0+100x20", "drom_outbox_buckets_leased": "64x20"}
        tests = []
        for alert, (metric, firing, quiet) in FAULTS.items():
            for values, expected in ((firing, [{"labels": f'{{alertname="{alert}"}}', "value": 1}]), (quiet, [])):
                series = self.inputs(used, lambda name, value: calm.get(name, value + "x20"))
                for one in series:
                    if one["series"].startswith(metric if "{" in metric else metric + "{"):
                        one["values"] = values
                series.append({"series": 'up{job="another", instance="b:80"}', "values": "0x20"})
                tests.append({"name": f"{alert} at {values}", "interval": "1m", "input_series": series, "promql_expr_test": [
                    {"expr": 'group by (alertname) (ALERTS{alertstate="firing"})', "eval_time": "20m", "exp_samples": expected}]})
        self.evaluate(tests, [str(RULES)])

    def test_every_query_of_the_dashboard_has_an_answer(self):
        used = {metric for _, expression, _ in queries() for metric in names_in(expression)[0]}
        series = self.inputs(used, lambda name, value: f"0+{value}x10" if name.endswith(("_total", "_bucket")) else value + "x10")
        self.evaluate([{"interval": "1m", "input_series": series, "promql_expr_test": [
            {"expr": f"group(({expression}) >= 0)", "eval_time": "10m", "exp_samples": [{"labels": "{}", "value": 1}]}
            for _, expression, _ in queries()]}])

    def test_the_dashboard_can_be_provisioned_from_a_file(self):
        """Grafana fills `__inputs` only at an import by hand, so the data source is a variable."""
        self.assertEqual(DASHBOARD["templating"]["list"][0]["name"], "datasource")
        self.assertEqual({panel["datasource"]["uid"] for panel in DASHBOARD["panels"] if "targets" in panel}, {"${datasource}"})
        self.assertEqual(len({panel["id"] for panel in DASHBOARD["panels"]}), len(DASHBOARD["panels"]))


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()

"""A run that ends by `--max-idle-seconds` exits with 0 only when its sources have nothing left. Argument: the program `drom`."""
import os
import re
import subprocess
import sys
import unittest
import uuid

from durable_nodes import Cluster, available
from ports import free_port
from rig import TIMEOUT_S
from slow_network import TEXT, SlowNetwork

PROGRAM = sys.argv.pop(1)


class Case(unittest.TestCase):
    def begin(self, kind="sqlite"):
        if not available(kind):
            self.skipTest("no server")
        self.cluster = self.enterContext(Cluster(PROGRAM, kind, "\n"))
        self.beans, self.name = (self.cluster.folder / "routes.yaml").read_text(), "q" + uuid.uuid4().hex[:12]

    def job(self, routes, limit="--max-idle-seconds=1", code=0):
        (self.cluster.folder / "job.yaml").write_text(routes)
        ran = subprocess.run([PROGRAM, "run", "job.yaml", limit], cwd=self.cluster.folder, capture_output=True, text=True,
                             timeout=2 * TIMEOUT_S, check=False)
        self.assertEqual(ran.returncode, code, ran.stderr)
        return ran.stderr

    def fill(self, sink):
        self.job(f"{self.beans}- from: {{ uri: 'timer:a?delay=0', steps: [ setBody: {{ constant: {TEXT} }}, to: '{sink}' ] }}\n",
                 "--max-messages=1")

    def waits_for(self, source, sink, port, then=lambda: None):
        drain = f"{self.beans}- route: {{ id: drain, from: {{ uri: '{source}', steps: [ log: got ] }} }}\n"
        self.assertIn("drain: 0 done", self.job(drain))
        self.fill(sink)
        then()
        near = free_port()
        with SlowNetwork(("127.0.0.1", near), ("127.0.0.1", port)) as network:
            self.assertIn("drain: 1 done", self.job(re.sub(rf"\b{port}\b", str(near), drain)))
        self.assertTrue(network.was_slow)

    def port_of(self, server):
        address = os.environ.get(f"DROM_TEST_{server}")
        if not address:
            self.assertNotIn("DROM_CI", os.environ, f"no server for {server}")
            self.skipTest("no server")
        return int(re.search(r"(?:port=|:)(\d{4,5})\b", address)[1])


class Jobs(Case):
    def outbox(self, source, sink):
        self.begin("postgres")
        self.waits_for(f"outbox:{self.name}?{source}", f"outbox:{self.name}?{sink}", self.port_of("POSTGRES"))

    def test_an_outbox_in_log_mode(self):
        self.outbox("mode=log", "mode=log")

    def test_tableless_events(self):
        self.outbox("mode=cdc", "mode=cdc&tableless=true")

    def test_a_subscriber(self):
        self.outbox("subscriber=one", "mode=claim")

    def test_rabbitmq(self):
        self.begin()
        uri = f"rabbitmq:default?addresses=127.0.0.1:{(port := self.port_of('RABBITMQ'))}"
        self.waits_for(f"{uri}&queues={self.name}", f"{uri}&routingKey={self.name}", port)

    def test_a_redis_stream_that_reports_no_lag(self):
        self.begin()
        uri = f"redis:127.0.0.1:{(port := self.port_of('REDIS'))}?key={self.name}"

        def redis(*words):
            return subprocess.check_output(["redis-cli", "-p", str(port), *words], text=True).strip()

        self.waits_for(uri + "&command=XREADGROUP&group=drain", uri + "&command=XADD", port,
                       lambda: redis("XDEL", self.name, redis("XADD", self.name, "*", "body", "gone")))

    def test_a_redis_list(self):
        self.begin()
        uri = f"redis:127.0.0.1:{(port := self.port_of('REDIS'))}?key={self.name}"
        self.waits_for(uri + "&command=BLMOVE", uri + "&command=RPUSH", port)

    def test_a_webhook_for_a_customer_that_waits_for_its_retry(self):
        self.begin()
        bean = f"{self.beans}- beans: [{{ name: hooks, type: drom.webhooks, properties: {{ allowPrivateAddresses: true }} }}]\n"
        send = """- from: { uri: 'timer:a?delay=0&repeatCount=1', steps: [ setHeader: { name: customer, constant: %s },
            setBody: { constant: '{}' }, to: 'customer-webhooks:hooks?type=t' ] }\n"""
        self.job(bean + send % "nobody")
        self.cluster.sql("INSERT INTO drom_hooks_endpoints (customer, id, url, secret) "
                         f"VALUES ('ada', 'one', 'http://127.0.0.1:{free_port()}/', 'whsec_{'A' * 32}')")
        self.job(bean + send % "ada", code=1)
        self.cluster.sql("UPDATE drom_timer SET due_at = due_at + 3600000")
        self.assertIn("messages wait for a retry", self.job(bean + send % "nobody", code=1))

    def test_a_message_of_a_durable_queue_that_waits_for_its_retry(self):
        for kind in "sqlite", "postgres", "mysql", "sqlserver":
            with self.subTest(kind):
                self.begin(kind)
                self.names_a_retry()

    def names_a_retry(self):
        self.fill("seda:q?durable=true")
        drain = self.beans + "- from: { uri: 'seda:q?durable=true&recoveryInterval=1h', steps: [ %s ] }\n"
        self.job(drain % "throwException: { message: no }", "--max-messages=1", code=1)
        self.assertIn("messages wait for a retry", self.job(drain % "log: got", code=1))
        self.cluster.sql("DELETE FROM drom_timer")
        self.fill("seda:q?durable=true&delay=1h")
        self.job(drain % "log: got")


class OwnServers(Case):
    def test_jetstream(self):
        self.begin()
        uri = f"nats:{self.name}?servers=127.0.0.1:{(port := self.port_of('NATS'))}&jetstreamEnabled=true&jetstreamName={self.name}"
        self.waits_for(uri + "&durableName=drain", uri, port)

    def test_amqp(self):
        self.begin()
        uri = f"amqp:queue:{self.name}?brokerUrl=amqp://127.0.0.1:{(port := self.port_of('AMQP'))}"
        self.waits_for(uri, uri, port)

    def test_sqs(self):
        self.begin()
        uri = (f"aws2-sqs:{self.name}?region=us-east-1&accessKey=test&secretKey=secret&autoCreateQueue=true&overrideEndpoint=true"
               f"&uriEndpointOverride=http://127.0.0.1:{(port := self.port_of('AWS2_SQS'))}")
        self.waits_for(uri + "&waitTimeSeconds=1", uri, port)


if __name__ == "__main__":
    unittest.main()

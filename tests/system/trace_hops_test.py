"""A trace crosses each connector, also when the route removes all headers. Argument: the program `drom`."""
import json
import os
import subprocess
import sys
import time
import urllib.parse
import uuid
from pathlib import Path
from unittest import mock

from amqp_peer.case import PeerCase, main, route
from kafka_topics import make_topic
from service import dropping, free_port

sys.path.append(str(Path(__file__).resolve().parents[2] / "src/connectors/azure_servicebus/test"))
from servicebus_mock import ServiceBus

TRACE, CALLER = "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"
ARRIVED = {"log": "arrived ${header.traceparent} ${header.tracestate}"}
PROTO = 'syntax = "proto3"; package t; message M { string a = 1; } service S { rpc Ask(M) returns (stream M); }'


def at(uri, **parameters):
    return {"uri": uri, "parameters": parameters}


def bean(kind, **properties):
    return {"beans": [{"name": "it", "type": "drom." + kind, "properties": properties}]}


def one_way(endpoint):
    return {"to": endpoint | {"pattern": "InOnly"}}


class Hops(PeerCase):
    def setUp(self):
        super().setUp()
        self.name = "t" + uuid.uuid4().hex[:12]

    def server(self, name):
        return os.environ.get("DROM_TEST_" + name) or self.skipTest(name + " does not run")

    def logged(self, begin):
        lines = [json.loads(line) for line in self.drom.log().split("\n")[:-1] if line.startswith("{")]
        return [line for line in lines if line["message"].startswith(begin)]

    def cross(self, sends, source, *items, replies=()):
        """Sends until a message arrives, because a subscription can begin after the start."""
        entry = route("platform-http:/in", {"removeHeaders": {"pattern": "*"}}, *sends)
        # No collector is needed: the log lines name the trace.
        variables = {"OTEL_EXPORTER_OTLP_ENDPOINT": f"http://127.0.0.1:{free_port()}", "OTEL_BSP_SCHEDULE_DELAY": "600000"}
        with mock.patch.dict(os.environ, variables):
            self.start(*items, entry, route(source, ARRIVED, *replies), arguments=["--log-format", "json"])

        def arrives():
            context = {"traceparent": f"00-{TRACE}-{CALLER}-01", "tracestate": "shop=1", "Content-Type": "application/json"}
            _, headers, _ = self.drom.request("POST", "/in", '{"a": "x"}', context)
            self.assertFalse([name for name in headers if name.lower().startswith("trace")])
            time.sleep(0.05)
            return self.logged("arrived")

        self.drom.until(arrives, "a message arrives")
        line = self.logged("arrived")[0]
        self.assertEqual(line["trace_id"], TRACE)
        self.assertRegex(line["message"], f"^arrived 00-{TRACE}-(?!{CALLER})[0-9a-f]{{16}}-01 shop=1$")

    def postgres(self):
        server = self.server("POSTGRES")

        def sql(text):
            subprocess.run(["psql", "-q", "-v", "ON_ERROR_STOP=1", "-d", server, "-c", text], check=True, capture_output=True)

        sql(f"CREATE DATABASE {self.name}")
        self.addCleanup(lambda: list(map(sql, dropping(self.name))))
        return bean("postgres", url=f"{server} dbname={self.name}")

    def test_webhook(self):
        hook = at("webhook:http://127.0.0.1:{{port}}/hook", secret="whsec_" + "A" * 32, allowPrivateAddresses=True)
        self.cross([one_way(hook)], "platform-http:/hook")

    def test_grpc_and_no_trace_in_its_replies(self):
        proto = self.folder / "t.proto"
        proto.write_text(PROTO)
        uri = f"grpc:127.0.0.1:{free_port()}/t.S"
        reply = {"to": "grpc:caller?toRouteControlledStreamObserver=true"}
        end = {"setHeader": {"name": "CamelGrpcEventType", "constant": "onCompleted"}}
        call = {"to": at(uri, protoFile=str(proto), method="Ask")}
        self.cross([call, {"log": "replied [${header.traceparent}]"}],
                   at(uri, protoFile=str(proto), routeControlledStreamObserver=True), replies=[reply, end, reply])
        self.assertEqual(self.logged("replied")[0]["message"], "replied []")

    def test_outbox_subscriber(self):
        self.cross([{"to": "outbox:o"}], at("outbox:o", subscriber="mail"), bean("sqlite", file=str(self.folder / "t.db")))

    def test_outbox_log(self):
        self.cross([{"to": "outbox:o"}], "outbox:o?mode=log", self.postgres())

    def test_outbox_cdc(self):
        self.cross([{"to": "outbox:o"}], "outbox:o?mode=cdc", self.postgres())

    def test_outbox_without_a_table(self):
        self.cross([{"to": "outbox:o?mode=cdc&tableless=true"}], "outbox:o?mode=cdc", self.postgres())

    def test_kafka(self):
        brokers = self.server("KAFKA")
        make_topic(self.name)
        topic = "kafka:" + self.name
        self.cross([{"to": at(topic, brokers=brokers)}], at(topic, brokers=brokers, groupId=self.name, autoOffsetReset="earliest"))

    def test_rabbitmq_with_a_reply(self):
        broker = bean("rabbitmq", addresses=f"127.0.0.1:{urllib.parse.urlsplit(self.server('RABBITMQ')).port}")
        exchange = "rabbitmq:" + self.name
        self.cross([{"to": at(exchange, routingKey="k")}], at(exchange, queues=self.name, routingKey="k"), broker)

    def test_redis_stream(self):
        self.cross([{"to": at("redis:default", command="XADD", key=self.name)}],
                   at("redis:default", command="XREADGROUP", key=self.name, group="g"), bean("redis", host=self.server("REDIS")))

    def test_amqp(self):
        queue = at("amqp:queue:" + self.name)
        self.cross([one_way(queue)], queue, bean("amqp", brokerUrl=self.server("AMQP")))

    def test_azure_servicebus(self):
        self.serve(ServiceBus())
        self.peer.queue("q")
        queue = at("azure-servicebus:q", connectionString=self.peer.connection_string())
        self.cross([{"to": queue}], queue)


if __name__ == "__main__":
    main()

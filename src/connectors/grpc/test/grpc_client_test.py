"""`to: grpc:` against a server of grpcio, in transactions, behind an outbox and under a policy. Argument: the program."""
import json
import platform
import re
import socket
import sqlite3
import subprocess
import unittest
from contextlib import closing
from pathlib import Path

from doctor import Report
from jwt_issuer import Issuer
from peers import HERE, OWN, PEER, PROGRAM, ROOT, Case, Order, grpc, header, route, signed, when
from service import Service

ONE = "method=one&synchronous=true"
TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
JSON = {"Content-Type": "application/json"}
DATABASE = {"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/shop.db", "outbox": "sends"}}]}
REPLIES = route("direct:replies", {"log": "got ${header.CamelGrpcEventType} ${body}"})


def caller(name, options, *before):
    """POST /NAME makes the call. A failure is answered as `KIND: text`."""
    caught = [{"exception": [kind], "steps": [{"setBody": {"simple": kind + ": ${exception.message}"}}]}
              for kind in ("data", "timeout", "not_connected", "denied", "rejected", "transient")]
    return route("platform-http:/" + name, *before, {"doTry": {"steps": [{"to": f"{PEER}?bodyFormat=json&{options}"}], "doCatch": caught}})


class Client(Case):
    def test_the_doctor_connects_and_makes_no_call(self):
        command = self.command("doctor", [route(OWN, {"to": f"{PEER}?{ONE}"})])
        Report(subprocess.run(command, capture_output=True, text=True)).expect(f"E0701.*cannot connect to 127.0.0.1:{self.peer_port}")
        self.serve()
        report = Report(subprocess.run(command, capture_output=True, text=True)).expect()
        self.assertIn(f"can listen on 127.0.0.1:{self.port}", report.ok)
        self.assertIn("accepts connections", report.ok)

    def post(self, name, body, **headers):
        body = {"item": body} if isinstance(body, str) else body
        answer = self.drom.request("POST", "/" + name, body if isinstance(body, bytes) else json.dumps(body), {**JSON, **headers})[
            2
        ].decode()
        return json.loads(answer) if answer.startswith(("{", "[")) else answer

    def test_short_deadlines_do_not_restart_the_search_for_an_address(self):
        with socket.create_server(("127.0.0.1", self.peer_port)) as silent:
            self.start(caller("one", ONE + "&deadline=100ms"))
            for _ in range(8):
                self.assertRegex(self.post("one", "a"), "^(timeout|not_connected)")
            silent.setblocking(False)
            with self.assertRaises(BlockingIOError):
                for _ in range(5):
                    self.addCleanup(silent.accept()[0].close)

    def test_all_four_kinds_of_call(self):
        self.serve()
        self.start(caller("sync", ONE), *(caller(name, "method=" + name) for name in ("One", "Down", "Up", "Both")),
                   route("platform-http:/any", {"toD": PEER + "?bodyFormat=json&method=${header.method}"}))
        a, b = {"item": "a"}, {"item": "b"}
        self.assertEqual(self.post("sync", {"order_id": 7}), {"orderId": "7"})
        self.assertEqual(self.post("sync", Order(item="a").SerializeToString()), a)
        self.assertEqual(self.post("One", a), [a])
        self.assertEqual(self.post("any", a, method="Look"), [a])
        self.assertEqual(self.post("Down", "a b"), [{"item": "a1"}, {"item": "b2"}])
        self.assertEqual(self.post("Down", ""), [])
        self.assertEqual(self.post("Up", [a, b]), [{"item": "a+b"}])
        self.assertEqual(self.post("Up", []), [{}])
        self.assertEqual(self.post("Both", [a] * 100), [{"item": f"a{n + 1}"} for n in range(100)])
        self.assertRegex(self.post("Down", "a ABORTED"), "^transient: .*ABORTED")
        self.assertRegex(self.post("Both", [{"item": "NOT_FOUND"}] + [a] * 500), "^rejected: .*NOT_FOUND")
        for bad in ({"itme": "a"}, [a, b], b"hi", b"{", b"\xff"):
            self.assertRegex(self.post("sync", bad), "^data: ")
        self.measured('drom_grpc_calls_total{side="client",method="/shop.Orders/One",code="OK"} 3')

    def test_statuses_become_kinds(self):
        self.start(caller("one", ONE))
        self.assertRegex(self.post("one", "a"), "^not_connected: .*refused")
        self.serve()
        self.drom.until(lambda: self.post("one", "a") == {"item": "a"}, "a connection")
        for kind, codes in {
            "rejected": "INVALID_ARGUMENT NOT_FOUND ALREADY_EXISTS FAILED_PRECONDITION OUT_OF_RANGE",
            "denied": "PERMISSION_DENIED UNAUTHENTICATED UNIMPLEMENTED",
            "timeout": "DEADLINE_EXCEEDED",
            "not_connected": "UNAVAILABLE",
            "transient": "CANCELLED UNKNOWN RESOURCE_EXHAUSTED ABORTED INTERNAL DATA_LOSS",
        }.items():
            for code in codes.split():
                self.assertRegex(self.post("one", code), f"^{kind}: .*{code}: as asked")

    def test_a_saga_sends_keys_and_compensates_what_can_have_worked(self):
        peer = self.serve()
        sagas = {"beans": [{"name": "sagas", "type": "drom.sqlSagaService", "properties": {"retryDelay": "10ms", "maxRetryAttempts": 1}}]}
        step = {"name": "a", "maxAttempts": 2, "action": f"{PEER}?{ONE}", "compensation": f"{PEER}?{ONE}"}
        self.start(DATABASE, sagas, *(
            route("platform-http:/" + name,
                  {"saga": {"name": name, "correlation": {"simple": "${body[item]}"}, "steps": [{"sagaStep": {**step, **more}}]}},
                  {"setBody": {"header": "SagaStatus"}})
            for name, more in (("single", {}), ("always", {"singleCall": False}))))
        for name, code, status, calls in (("single", "FAILED_PRECONDITION", "compensated", "do"),
                                          ("single", "ALREADY_EXISTS", "compensation_failed", "do undo"),
                                          ("always", "NOT_FOUND", "compensated", "do undo")):
            peer.calls.clear()
            self.drom.until(lambda name=name, code=code: not self.post(name, code).endswith("ing"), "the end of the saga")
            self.assertEqual(self.post(name, code), status)
            self.assertEqual([call["idempotency-key"].split("/a/")[1] for call in peer.calls], calls.split())
        peer.calls.clear()
        self.post("single", "UNAVAILABLE")
        self.drom.until(lambda: len(peer.calls) >= 4, "a second compensation")
        self.assertEqual([call["idempotency-key"].split("/a/")[1] for call in peer.calls[:4]], ["do", "do", "undo", "undo"])

    def test_limits(self):
        peer = self.serve()
        self.start(caller("one", ONE), caller("short", ONE + "&deadline=200ms"), caller("down", "method=Down&maxBufferSize=10KB"),
                   route("platform-http:/bare", PEER + "?" + ONE))
        for customer in ("plain", "gzip"):
            self.assertRegex(self.post("one", {"item": "big", "orderId": 9_000_000, "customer": customer}), "^rejected: .*larger than max")
            self.assertEqual(self.post("one", {"item": "big", "orderId": 3_000_000, "customer": customer}), {"item": "x" * 3_000_000})
        self.post("bare", {"item": "big", "orderId": 9_000_000})
        self.logged("raise maxMessageSize")
        self.assertRegex(self.post("down", "a " * 100), "^rejected: .*maxBufferSize")
        peer.calls.clear()
        while len(peer.calls) < 2:
            self.assertRegex(self.post("short", "hang"), "^timeout: ")
        self.assertLess(peer.calls[0]["left"], 1)
        self.assertNotEqual(peer.calls[0]["peer"], peer.calls[1]["peer"], "a silent connection is replaced")

    def test_traces_travel_and_credentials_do_not(self):
        peer = self.serve()
        stub = self.start(
            caller(
                "one", ONE + "&userAgent=till&authenticationType=JWT&jwtSecret=s3cret&jwtAlgorithm=HMAC512&returnHeaders=*",
                header("X-Api-Key", "ours")
            ),
            route(OWN, PEER + "?method=One"),
        )
        _, headers, _ = self.drom.request(
            "POST", "/one", "{}", {**JSON, "traceparent": TRACE, "Authorization": "theirs", "grpc-timeout": "1n"}
        )
        self.assertEqual((headers["served-by"], headers.get("X-Api-Key")), ("python", None))
        self.assertEqual(stub.One(Order(item="a"), metadata=[("traceparent", TRACE), ("authorization", "theirs")]).item, "a")
        self.assertEqual([(call["traceparent"], call.get("authorization")) for call in peer.calls], [(TRACE, None)] * 2)
        first = peer.calls[0]
        self.assertEqual((first["x-api-key"], first["user-agent"][:5]), ("ours", "till "))
        self.assertEqual(first["jwt"], signed(first["jwt"].rpartition(".")[0], digest="sha512"))

    def test_mutual_tls(self):
        server, (_, client) = self.certificate("server"), self.certificate("client")
        peer = self.serve(grpc.ssl_server_credentials([server], client, True))
        tls = ONE + "&negotiationType=TLS&trustCertCollectionResource="
        identity = "&keyCertChainResource=client.pem&keyResource=client.key"
        self.start(caller("good", tls + "server.pem" + identity), caller("distrust", tls + "client.pem" + identity),
                   caller("system", ONE + "&negotiationType=TLS" + identity), caller("nameless", tls + "server.pem"), caller("plain", ONE))
        self.assertEqual(self.post("good", "a"), {"item": "a"})
        for name in ("distrust", "system"):
            self.assertRegex(self.post(name, "a"), "^denied: ")
        for name in ("nameless", "plain"):
            self.assertIn("UNAVAILABLE", self.post(name, "a"))
        self.assertEqual(len(peer.calls), 1)

    def test_a_refused_token_is_replaced(self):
        peer, issuer = self.serve(), Issuer(self)
        self.start(issuer.bean(), caller("one", ONE + "&credentialsProvider=login"))
        self.assertRegex(self.post("one", "UNAUTHENTICATED"), "^denied: ")
        self.assertEqual(self.post("one", "a", Authorization="of the caller"), {"item": "a"})
        self.assertEqual([call["authorization"] for call in peer.calls], ["Bearer " + token for token in issuer.tokens])

    def test_the_certificate_of_another_host_is_denied(self):
        self.serve(grpc.ssl_server_credentials([self.certificate("server", "127.0.0.2")]))
        self.start(caller("one", ONE + "&negotiationType=TLS&trustCertCollectionResource=server.pem"))
        self.assertRegex(self.post("one", "a"), "^denied: .*not in peer certificate")

    def test_a_stream_reopens_and_its_last_reply_arrives_at_a_stop(self):
        streaming = "&producerStrategy=STREAMING&streamRepliesTo=direct:replies&forwardOnError=true"
        self.start(caller("both", "method=Both" + streaming), caller("up", "method=Up" + streaming), REPLIES)
        self.assertRegex(self.post("both", "early"), "^not_connected: ")
        self.serve()
        self.drom.until(lambda: self.post("both", "a") == {"item": "a"}, "a connection")
        for item, seen in (("b", '"b2"'), ("ABORTED", "ABORTED: as asked"), ("c", '"c1"')):
            self.post("both", item)
            self.logged(seen)
        for item in "xy":
            self.post("up", item)
        self.assertEqual(self.drom.terminate(), 0)
        self.assertEqual(re.findall(r'onNext {"item":"(.*)"', self.drom.log()), ["a1", "b2", "c1", "x+y"])
        self.assertRegex(self.drom.log(), "got onError .*ABORTED")

    def test_the_replies_of_one_call_go_to_a_route(self):
        self.serve()
        self.start(
            route("platform-http:/down", PEER + "?method=Down&bodyFormat=json&streamRepliesTo=direct:replies&forwardOnCompleted=true"),
            REPLIES,
        )
        self.assertEqual(self.post("down", "a b"), {"item": "a b"})
        self.assertEqual(re.findall("got (.*)", self.drom.log()), ['onNext {"item":"a1"}', 'onNext {"item":"b2"}', "onCompleted "])

    def test_the_standard_policy_repeats_only_what_is_safe(self):
        policy = {"beans": [{"name": "quick", "type": "drom.resilience", "properties": {
            "retryDelay": "1ms", "maxRetries": 2, "attemptTimeout": "20s", "consecutiveFailures": 5, "breakDuration": "1h"}}]}
        self.start(policy, caller("early", ONE + "&userAgent=early"), caller("one", ONE), caller("look", "method=Look"),
                   caller("keyed", ONE + "&idempotencyKey=${uuid}"), caller("set", ONE, header("Idempotency-Key", "k")),
                   options=["-D", "drom.resilience.standard=quick"])
        self.post("early", "a")
        self.measured('drom_grpc_calls_total{side="client",method="/shop.Orders/One",code="UNAVAILABLE"} 3')
        peer = self.serve()

        def attempts(name, failures, item="a"):
            peer.calls, peer.failures = [], failures
            self.post(name, item)
            return len(peer.calls)

        self.assertEqual(attempts("look", 0, "NOT_FOUND"), 1)
        self.assertEqual(attempts("one", 1), 1)
        self.assertEqual([attempts(name, 2) for name in ("look", "set", "keyed")], [3, 3, 3])
        self.assertEqual(len({call["idempotency-key"] for call in peer.calls}), 1)
        self.assertLess(peer.calls[0]["left"], 21)
        self.assertEqual([attempts(name, 9) for name in ("look", "keyed", "one")], [3, 2, 0], "one breaker for the service")

    def test_stored_protobuf_bytes_that_look_like_text_are_still_a_message(self):
        peer = self.serve()
        call = {"to": {"uri": PEER + "?method=One", "pattern": "InOnly"}}
        block = [{"to": "outbox:events"}, {"to": PEER + "?method=Look&bodyFormat=protobuf"}, call]  # the reply is a list of bytes
        self.start(DATABASE, route("platform-http:/write", {"transacted": {"steps": block}}), route("outbox:events", call))
        self.post("write", Order(item="a").SerializeToString())
        self.drom.until(lambda: [call["request"].item for call in peer.calls] == ["a"] * 3, "the calls")

    def test_an_in_only_call_waits_for_the_commit_and_outlasts_an_outage(self):
        self.start(DATABASE, route("platform-http:/write", {"unmarshal": {"json": {}}}, {"transacted": {"steps": [
            {"to": "sql:SELECT 1?outputHeader=one"}, {"to": {"uri": PEER + "?method=One", "pattern": "InOnly"}},
            when("bad", {"throwException": {"exceptionType": "data", "message": "rolled back"}})]}}))
        self.assertIn("error", self.post("write", "bad"))
        self.assertEqual(self.post("write", "good"), {"item": "good"})
        peer = self.serve()
        self.drom.until(lambda: peer.calls, "the call")
        self.assertEqual([call["request"].item for call in peer.calls], ["good"])

    def test_an_outbox_does_not_trust_a_stream(self):
        self.start(DATABASE, REPLIES, route("platform-http:/write", "outbox:events"),
                   route("outbox:events", PEER + "?method=Up&producerStrategy=STREAMING&streamRepliesTo=direct:replies"))
        self.post("write", "a")
        self.logged("a stream confirms no message")

    def test_the_orders_of_the_quickstart_ship_once_through_kills(self):
        text = (ROOT / "examples/quickstart/orders.yaml").read_text()
        text = text.replace("header[outbox.eventId]", "header.event").replace(":#${header[outbox.key]}", ":#${header.order}")
        text = text.replace("- to: direct:shipping", "- setHeader: { name: order, simple: '${header[outbox.key]}' }\n"
                            + "        - setHeader: { name: event, header: eventId }\n"  # two calls have two values of eventId
                            + f"        - to: {{ uri: '{OWN}?method=Ship', variableReceive: reply }}\n" * 2)  # each event twice
        text = text.replace("uri: direct:shipping", f"uri: {OWN}?bodyFormat=json")
        for first in (0, 20, 40):
            self.drom = Service(self.command("run", text), str(self.data))
            self.addCleanup(self.drom.kill)
            for n in range(first + 1, first + 21):
                self.assertEqual(self.post("orders", {"customer": "ada", "item": f"tea{n}"}), {"id": n})
            if first < 40:
                self.drom.kill()
        self.drom.until(lambda: self.drom.json("/stats")["outbox_unsent"] == 0, "all sent")
        self.assertEqual(self.drom.terminate(), 0)
        with closing(sqlite3.connect(self.data / "shop.db")) as db:
            self.assertEqual(db.execute("SELECT * FROM shipments ORDER BY 1").fetchall(), [(n, f"tea{n}") for n in range(1, 61)])

    def test_virtual_time(self):
        self.command(
            "test",
            [route(OWN, {"delay": {"simple": "${body[order_id]}"}}), route("direct:call", f"{OWN}?{ONE}&deadline=2h&bodyFormat=json")],
        )
        steps = [{"send": {"to": "direct:call", "body": {"orderId": hours * 3_600_000}}, "expect": expect}
                 for hours, expect in ((1, {"body": {"orderId": "3600000"}}), (3, {"error": "timeout"}))]
        (self.data / "time_test.yaml").write_text(json.dumps({
            "routes": ["routes.yaml"], "properties": {"grpc": self.port, "camel.component.grpc.protoFile": f"{HERE}/shop.proto"},
            "tests": [{"name": "hours pass", "do": [*steps, {"advance": "2h"}]}]}))
        ran = subprocess.run([PROGRAM, "test", self.data / "time_test.yaml"], capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)

    @unittest.skipUnless(platform.machine() == "x86_64", "other processors link all libraries")
    def test_other_routes_do_not_load_the_library(self):
        self.start()
        self.assertNotRegex(Path(f"/proc/{self.drom.process.pid}/maps").read_text(), "libgrpc|libgpr|libabsl")

    def test_wrong_options_have_hints(self):
        (self.data / "broken.proto").write_text('syntax = "proto3";\nmessage {')
        (self.data / "outer.proto").write_text('syntax = "proto3"; import "shop.proto";')
        known = f"{OWN}?protoFile=outer.proto&importPaths={HERE}&"
        targets = {
            OWN: "set protoFile or descriptorSet",
            "grpc:localhost/shop.Orders": "host:port/service",
            OWN + "?protoFile=broken.proto": "broken.proto:2:9",
            OWN + "?protoFile=outer.proto": "'shop.proto' is missing",
            OWN + "?descriptorSet=outer.proto": "--include_imports",
            known.replace("Orders", "Order") + ONE: "it has shop.Orders, shop.Texts",
            known + "method=Two": "the service has One, Look",
            known + ONE + "&producerStrategy=STREAMING": "takes no stream",
            known + "method=Up&producerStrategy=STREAMING": "set streamRepliesTo",
            known + "jwtSecret=s3cret": "set both or none",
            known + "trustCertCollectionResource=ca.pem": "set negotiationType=TLS",
            known + "authenticationType=GOOGLE": "bearer token",
        }
        sources = {known + "consumerStrategy=DELEGATION": "set routeControlledStreamObserver", known + "method=One": "serves all methods",
                   known + "maxMessageSize=1KB": "with other settings",
                   known + "negotiationType=TLS&keyResource=k&keyCertChainResource=c": "clientAuth=NONE"}
        routes = [route("direct:a", *targets), *(route(uri, "direct:a") for uri in sources)]
        said = subprocess.run(self.command("validate", routes), capture_output=True, text=True, timeout=60, check=False).stderr
        for hint in [*targets.values(), *sources.values()]:
            self.assertIn(hint, said)
        self.assertNotIn("s3cret", said)


if __name__ == "__main__":
    unittest.main()

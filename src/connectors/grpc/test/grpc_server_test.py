"""`from: grpc:` as the clients of grpcio see it. Argument: the program."""
import json
import queue
import re
import subprocess
import unittest
from pathlib import Path

from peers import HERE, OWN, PEER, Case, Code, Order, base64url, grpc, header, items, orders, reply, route, services, signed, when

# isort: split
from google.protobuf import descriptor_pool, json_format, message_factory
from grpc_health.v1 import health_pb2, health_pb2_grpc
from grpc_reflection.v1alpha import reflection_pb2
from grpc_reflection.v1alpha.proto_reflection_descriptor_database import ProtoReflectionDescriptorDatabase
from grpc_tools import protoc

SEEN = {"log": "seen ${header.CamelGrpcEventType} ${body}"}
ECHO = {"removeHeader": {"name": "none"}}
TO_CALLER = "grpc:dummy:0/?toRouteControlledStreamObserver=true"
# An exchange waits here until the test posts to /open.
GATE = {"pollEnrich": {"constant": "seda:gate", "timeout": 60000, "variableReceive": "opened"}}
OPENER = route("platform-http:/open", {"to": {"uri": "seda:gate", "pattern": "InOnly"}})
SERVING, NOT_SERVING, SERVICE_UNKNOWN = 1, 2, 3


def calls(method, code, count):
    return f'drom_grpc_calls_total{{side="server",method="/shop.Orders/{method}",code="{code}"}} {count}'


class Server(Case):
    def stream(self, method, *first):
        requests = queue.Queue()
        self.addCleanup(requests.put, None)
        for order in orders(*first):
            requests.put(order)
        return requests, method(iter(requests.get, None), timeout=60)

    def test_all_four_kinds_of_call(self):
        stub = self.start(route(OWN, {"choice": {
            "when": [{"simple": "${body[item]} == 'two'", "steps": [{"setBody": {"constant": '[{"item":"a"},{"item":"b"}]'}}]},
                     {"simple": "${body[item]} == 'none'", "steps": [{"setBody": {"constant": "[]"}}]}],
            "otherwise": {"steps": [reply("${header.CamelGrpcMethodName} ${body[item]}")]}}}))
        self.assertEqual(stub.One(Order(item="thé")).item, "one thé")
        self.assertEqual(stub.One(Order()).item, "one ")
        self.assertEqual(items(stub.Down(Order(item="two"))), ["a", "b"])
        self.assertEqual(items(stub.Down(Order(item="none"))), [])
        self.assertEqual(stub.Up(orders("a", "b")).item, "up b")
        self.assertEqual(stub.Up(orders()), Order())
        self.assertEqual(items(stub.Both(orders("none", "two", *map(str, range(100))))), ["a", "b"] + [f"both {n}" for n in range(100)])
        self.fails(Code.INTERNAL, stub.One, Order(item="two"))
        self.logged("the body is no reply of /shop.Orders/One")
        self.measured(calls("One", "OK", 2))
        self.measured(calls("One", "INTERNAL", 1))
        self.assertIn("UP", self.page("/health/ready"))

    def test_json_is_that_of_the_protobuf_library(self):
        order = Order(item="tea", order_id=2**62 + 1, placed={"seconds": 1})
        order.extra.Pack(Order(order_id=7))
        stub = self.start(route(OWN + "?bodyFormat=json", header("json", "${body}")))
        answer, call = stub.One.with_call(order)
        self.assertEqual((answer, json.loads(dict(call.initial_metadata())["json"])), (order, json_format.MessageToDict(order)))

    def test_bytes_keep_unknown_fields_with_a_descriptor_set_and_the_java_name(self):
        known = Path(protoc.__file__).parent / "_proto"
        protoc.main(["", f"-I{HERE}", f"-I{known}", "--include_imports", f"-o{self.data}/shop.desc", "shop.proto"])
        self.start(route("grpc://127.0.0.1:{{grpc}}/com.example.shop.Orders?descriptorSet=shop.desc&bodyFormat=protobuf", ECHO))
        for message in (b"\n\x01a\x78\x05", b"", Order(item=" " * 122 + "}").SerializeToString()):
            self.assertEqual(self.channel().unary_unary("/shop.Orders/One")(message), message)

    def test_metadata_are_headers(self):
        stub = self.start(route(OWN, header("copy-bin", "${header.raw-bin}"), header("odd", "é"),
                                reply("${header.tag[1]}|${header.CamelFileName}|${header.CamelGrpcUserAgent}")))
        answer, call = stub.One.with_call(Order(), metadata=[("tag", "a"), ("tag", "b"), ("raw-bin", b"\xff\0"), ("camelfilename", "x"),
                                                             ("camelgrpcstatuscode", "5"), ("authorization", "secret")])
        self.assertRegex(answer.item, r"^b\|\|grpc-python")
        self.assertEqual(dict(call.initial_metadata()), {"copy-bin": b"\xff\0"})
        self.logged("the header 'odd' is not sent")

    def test_errors_become_statuses(self):
        codes = {"data": Code.INVALID_ARGUMENT, "rejected": Code.FAILED_PRECONDITION, "denied": Code.PERMISSION_DENIED,
                 "timeout": Code.DEADLINE_EXCEEDED, "transient": Code.UNAVAILABLE, "not_connected": Code.UNAVAILABLE,
                 "not_found": Code.NOT_FOUND, "bug": Code.INTERNAL, "java.lang.IllegalStateException": Code.INTERNAL}
        stub = self.start(
            route(
                OWN,
                *(when(kind, {"throwException": {"exceptionType": kind, "message": "private"}}) for kind in codes),
                when("own", header("CamelGrpcStatusCode", "ALREADY_EXISTS"), header("CamelGrpcStatusMessage", "ü" * 9000)),
            ),
            route(
                "grpc:127.0.0.1:{{grpc}}/shop.Texts?muteException=false", {"throwException": {"exceptionType": "data", "message": "told"}}
            ),
        )
        for kind, code in codes.items():
            self.assertEqual(self.fails(code, stub.One, Order(item=kind)), "Exchange processing failed")
        self.assertEqual(self.fails(Code.ALREADY_EXISTS, stub.One, Order(item="own")), "ü" * 250)
        self.assertEqual(self.fails(Code.INVALID_ARGUMENT, self.channel().unary_unary("/shop.Texts/Put"), b""), "told")
        self.fails(Code.INVALID_ARGUMENT, stub.Up, orders("a", "data", "b"))

    def test_bad_requests_reach_no_route(self):
        stub = self.start(route(OWN + "?maxMessageSize=100KB", {"log": "seen"}))
        channel = self.channel()
        for message in (b"\xff", b"\x08\x01", b"\n\x01\xff"):
            self.fails(Code.INVALID_ARGUMENT, channel.unary_unary("/shop.Orders/One"), message)
        for path in ("/shop.Orders/Two", "/other/One", "/", "x"):
            self.fails(Code.UNIMPLEMENTED, channel.unary_unary(path), b"")
        self.fails(Code.INTERNAL, channel.stream_unary("/shop.Orders/One"), iter([]))
        self.fails(Code.RESOURCE_EXHAUSTED, stub.One, Order(item="x" * 200_000))
        self.fails(Code.RESOURCE_EXHAUSTED, stub.Up, orders("x" * 200_000))

        def peak_kb():
            return int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{self.drom.process.pid}/status").read_text())[1])

        before = peak_kb()
        self.fails(Code.RESOURCE_EXHAUSTED, stub.One, Order(item="x" * 50_000_000), compression=grpc.Compression.Gzip)
        self.assertLess(peak_kb() - before, 25_000)
        self.fails(Code.RESOURCE_EXHAUSTED, services.OrdersStub(channel).One, Order(), metadata=[("big", "x" * 9000)])
        self.assertNotIn("seen", self.drom.log())
        for compression in grpc.Compression:
            self.assertEqual(stub.One(Order(item="x" * 90_000), compression=compression).item, "x" * 90_000)

    def test_aggregation_takes_only_complete_streams(self):
        stub = self.start(route(OWN + "?consumerStrategy=AGGREGATION&maxBufferSize=20KB", SEEN))
        _, call = self.stream(stub.Both, "cut")
        self.measured('drom_grpc_open_calls{side="server",method="/shop.Orders/Both"} 1')
        call.cancel()
        self.measured(calls("Both", "CANCELLED", 1))
        self.fails(Code.RESOURCE_EXHAUSTED, stub.Up, orders(*["x" * 1000] * 30))
        self.assertEqual(items(stub.Both(orders("a", "b"))), ["a", "b"])
        self.assertEqual(self.drom.log().count("seen"), 1)

    def test_the_end_and_the_failure_of_a_stream_are_forwarded(self):
        stub = self.start(route(OWN + "?forwardOnCompleted=true&forwardOnError=true", SEEN))
        _, call = self.stream(stub.Both, "a")
        self.assertEqual(next(call).item, "a")
        call.cancel()
        self.logged("seen onError")
        self.assertEqual(items(stub.Both(orders("b"))), ["b"])
        self.assertEqual(stub.Up(orders("c")).item, "c")
        self.assertEqual(re.findall(r"seen (\w+)", self.drom.log()), ["onNext", "onError"] + ["onNext", "onCompleted"] * 2)

    def test_a_proxy_of_streams_keeps_its_callers_apart(self):
        self.serve()
        events = "&forwardOnCompleted=true&forwardOnError=true"
        stub = self.start(route(OWN + "?consumerStrategy=DELEGATION&routeControlledStreamObserver=true" + events,
                                PEER + "?method=both&producerStrategy=STREAMING&streamRepliesTo=direct:back"
                                + "&inheritExchangePropertiesForReplies=true" + events),
                          route("direct:back", TO_CALLER))
        requests, call = self.stream(stub.Both, "a")
        self.assertEqual(next(call).item, "a1")
        self.assertEqual(items(stub.Both(orders("x", "y"))), ["x1", "y2"])
        self.fails(Code.NOT_FOUND, items, stub.Both(orders("NOT_FOUND")))
        requests.put(Order(item="b"))
        self.assertEqual(next(call).item, "b2")
        call.cancel()
        self.measured('drom_grpc_open_calls{side="client",method="/shop.Orders/Both"} 0')

    def test_a_route_streams_until_its_client_leaves(self):
        stub = self.start(
            route(
                OWN + "?routeControlledStreamObserver=true",
                {"loop": {"simple": "${body[order_id]}", "steps": [reply("n${exchangeProperty.CamelLoopIndex}"), {"to": TO_CALLER}]}},
                {"log": "looped"},
                header("CamelGrpcEventType", "onCompleted"),
                TO_CALLER,
            )
        )
        self.assertEqual(items(stub.Down(Order(order_id=3))), ["n0", "n1", "n2"])
        self.fails(Code.INTERNAL, stub.One, Order(order_id=2))
        call = stub.Down(Order(order_id=900_000))
        next(call)
        call.cancel()
        self.assertEqual((self.drom.terminate(), self.drom.log().count("looped")), (0, 1))

    def test_a_full_queue_refuses_and_calls_that_were_given_up_end(self):
        stub = self.start(route(OWN + "?concurrency=1&queueSize=1", SEEN, when("slow", GATE), {"log": "done ${body[item]}"}), OPENER)
        slow = stub.One.future(Order(item="slow"))
        self.logged("seen")
        self.fails(Code.DEADLINE_EXCEEDED, stub.One, Order(item="late"), timeout=0.2)
        more = [stub.One.future(Order(item="more")) for _ in range(2)]
        self.drom.until(lambda: any(call.done() and "queue" in call.details() for call in more), "a refusal")
        for call in more:
            call.cancel()
        self.measured('drom_grpc_open_calls{side="server",method="/shop.Orders/One"} 1')
        slow.cancel()
        self.measured('drom_grpc_open_calls{side="server",method="/shop.Orders/One"} 0')
        self.drom.request("POST", "/open")
        self.drom.until(lambda: stub.One.future(Order(item="next")).code() == Code.OK, "room")
        self.assertEqual(re.findall(r"done (\w+)", self.drom.log()), ["next"])

    def test_health_follows_the_route_and_a_stop_drains(self):
        held = {"loop": {"doWhile": True, "simple": "${variable.go} == null", "steps": [
            {"pollEnrich": {"constant": "file:{{data}}/gate?delete=true", "timeout": 100, "variableReceive": "go"}}]}}
        stub = self.start({"route": {"id": "own", **route(OWN, SEEN, when("slow", held))}},
                          *(route("platform-http:/" + verb, "controlbus:route?routeId=own&action=" + verb) for verb in ("stop", "start")))
        health, ask = health_pb2_grpc.HealthStub(self.channel()), health_pb2.HealthCheckRequest
        self.assertEqual(health.Check(ask()).status, SERVING)
        self.fails(Code.NOT_FOUND, health.Check, ask(service="other"))
        self.assertEqual(next(health.Watch(ask(service="other"))).status, SERVICE_UNKNOWN)
        watch = health.Watch(ask(service="shop.Orders"), timeout=60)
        self.assertEqual(next(watch).status, SERVING)
        self.drom.request("POST", "/stop")
        self.assertEqual((next(watch).status, health.Check(ask()).status), (NOT_SERVING, NOT_SERVING))
        self.fails(Code.UNAVAILABLE, stub.One, Order())
        self.drom.request("POST", "/start")
        self.assertEqual(next(watch).status, SERVING)
        _, idle = self.stream(stub.Both, "a")
        next(idle)
        slow = stub.One.future(Order(item="slow"))
        self.logged('seen onNext {"item":"slow"')
        self.drom.process.terminate()
        self.assertEqual(next(watch).status, NOT_SERVING)
        self.fails(Code.UNAVAILABLE, next, idle)
        (self.data / "gate").mkdir(exist_ok=True)
        (self.data / "go").write_text("go")
        (self.data / "go").rename(self.data / "gate/go")
        self.assertEqual(slow.result(60).item, "slow")
        self.assertEqual(self.fails(Code.UNAVAILABLE, next, watch), "the server stops")
        self.drom.process.wait(60)

    def test_a_client_without_the_schema_calls_by_reflection(self):
        self.start(route(OWN, ECHO))
        channel = self.channel()
        database = ProtoReflectionDescriptorDatabase(channel)
        pool = descriptor_pool.DescriptorPool(database)
        names = ["grpc.health.v1.Health", "grpc.reflection.v1.ServerReflection", "grpc.reflection.v1alpha.ServerReflection", "shop.Orders"]
        self.assertEqual([pool.FindServiceByName(name).full_name for name in database.get_services()], names)
        learned = message_factory.GetMessageClass(pool.FindServiceByName("shop.Orders").methods[0].input_type)
        order = json_format.Parse('{"orderId": "7", "placed": "2020-01-01T00:00:00Z"}', learned())
        self.assertEqual(channel.unary_unary("/shop.Orders/One", learned.SerializeToString, learned.FromString)(order), order)
        self.assertEqual(list(database.FindAllExtensionNumbers("shop.Order")), [])
        ask = reflection_pb2.ServerReflectionRequest
        v1 = channel.stream_stream(
            f"/{names[1]}/ServerReflectionInfo", ask.SerializeToString, reflection_pb2.ServerReflectionResponse.FromString
        )
        answers = list(v1(iter([ask(list_services=""), ask(file_containing_symbol="shop.Orders.One"), ask(file_by_filename="shop.proto"),
                                ask(file_by_filename="peers.py"), ask(file_containing_extension={}), ask()])))
        self.assertEqual([one.name for one in answers[0].list_services_response.service], names)
        self.assertEqual([one.error_response.error_code for one in answers], [0, 0, 0, 5, 5, 5])

    def test_mutual_tls(self):
        (_, server), client, stranger = (self.certificate(name) for name in ("server", "client", "stranger"))
        tls = "?negotiationType=TLS&keyCertChainResource=server.pem&keyResource=file:server.locked&keyPassword=open"
        plain = self.start(route(OWN + tls + "&trustCertCollectionResource=client.pem", reply("${header.CamelGrpcClientCertSubjectName}")),
                           route(PEER + tls + "&clientAuth=NONE&reflection=false", reply("anybody")))

        def call(*identity):
            return services.OrdersStub(self.channel(grpc.ssl_channel_credentials(server, *identity))).One(Order()).item

        self.assertEqual(call(*client), "CN=client")
        self.fails(Code.UNAVAILABLE, call, *stranger)
        self.fails(Code.UNAVAILABLE, call)
        self.fails(Code.UNAVAILABLE, plain.One, Order())
        self.port = self.peer_port
        self.assertEqual(call(), "anybody")
        self.fails(Code.UNIMPLEMENTED, ProtoReflectionDescriptorDatabase(self.channel(grpc.ssl_channel_credentials(server))).get_services)

    def test_tokens(self):
        stub = self.start(route(OWN + "?authenticationType=JWT&jwtSecret=s3cret&jwtIssuer=shop", ECHO))

        def text(**claims):
            return base64url(b'{"alg":"HS256"}') + "." + base64url(json.dumps({"iss": "shop", **claims}).encode())

        self.assertEqual(stub.One(Order(item="a"), metadata=[("jwt", signed(text(exp=2**40)))]).item, "a")
        for token in (
            "",
            "..",
            text() + ".",
            signed(text(), "other"),
            signed(text(iss="x")),
            signed(text(exp=1)),
            signed(text(nbf=2**40)),
            signed("a."),
            signed("a.!"),
        ):
            self.fails(Code.UNAUTHENTICATED, stub.One, Order(), metadata=[("jwt", token)])
        self.fails(Code.UNAUTHENTICATED, ProtoReflectionDescriptorDatabase(self.channel()).get_services)
        self.assertEqual(health_pb2_grpc.HealthStub(self.channel()).Check(health_pb2.HealthCheckRequest()).status, SERVING)

    def test_child_processes_and_a_reload_beside_the_threads_of_the_library(self):
        stub = self.start(route(OWN, {"setBody": {"jq": '{item: (.item + " old")}'}}, {"marshal": {"json": {}}}, "exec:/bin/cat"),
                          options=["--dev", "-D", "drom.exec.allow=/bin/cat"])
        running = [stub.One.future(Order(item=str(n))) for n in range(10)]
        self.assertEqual(items(call.result(60) for call in running), [f"{n} old" for n in range(10)])
        file = self.data / "routes.yaml"
        file.write_text(file.read_text().replace(" old", " newer"))
        self.drom.until(lambda: self.drom.log().count("grpc listening") == 2, "the reload")
        self.assertEqual(services.OrdersStub(self.channel()).One(Order(item="a")).item, "a newer")

    def test_a_port_in_use_ends_the_start(self):
        self.serve()
        ran = subprocess.run(self.command("run", [route(PEER, ECHO)]), capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(ran.returncode, 78, ran.stderr)
        self.assertIn(f"cannot listen on 127.0.0.1:{self.peer_port}", ran.stderr)


if __name__ == "__main__":
    unittest.main()

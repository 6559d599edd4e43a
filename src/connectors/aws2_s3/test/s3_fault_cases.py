"""Cases that need a server which misbehaves, or more objects than moto can serve in time."""
import os
import socket
import threading
import time

from rig import SLOWDOWN, slowed
from s3_support import FAIL, KEY, MEGABYTE, Case, body, header, route, seen, served, when
from seams import BEANS, aggregate, split, traced, transacted
from small_s3 import Store, fault

LARGE = os.urandom(3 * MEGABYTE)


def reads(request):
    return request.command == "GET" and "list-type" not in request.query


class WithFaults(Case):
    bucket = "b"

    def setUp(self):
        super().setUp()
        self.store, self.requests = self.enterContext(Store()), []
        self.url = self.store.url

    def keys(self):
        return sorted(path.removeprefix("b/") for path in list(self.store.objects))

    def count(self, wanted, answer=None, times=0):
        """Collects the wanted requests, and lets `answer` handle the first `times` of them."""
        def hook(request):
            if not wanted(request):
                return None
            self.requests.append(request.place)
            return answer(request) if len(self.requests) <= times else None
        self.store.hook = hook

    def after_more_listings(self):
        self.requests.clear()
        self.count(lambda request: "list-type" in request.query)
        self.until(lambda: len(self.requests) >= 3)

    def bucket_of(self, name):
        return {path.partition("/")[2]: found[1] for path, found in list(self.store.objects.items()) if path.startswith(name + "/")}

    def test_the_parts_of_an_object_get_keys_of_their_own_and_the_same_in_each_attempt(self):
        self.store.put("b/k", b"x,y,y")
        self.count(lambda request: request.place == "whole/k", lambda _: fault(400, "InvalidRequest"), 1)
        steps = split(self.to(bucket="parts")), transacted(split(self.to(bucket="kept"))), self.to(bucket="whole")
        self.start(BEANS, route(self.source(), *steps))
        self.until(lambda: (self.bucket_of("b"), len(self.bucket_of("kept"))), ({}, 3))
        self.assertEqual((self.bucket_of("whole"), len(self.requests)), ({"k": b"x,y,y"}, 2))
        for name in ("parts", "kept"):
            self.assertEqual((self.bucket_of(name)["k"], sorted(self.bucket_of(name).values())), (b"x", [b"x", b"y", b"y"]))

    def look_up(self, key="currency"):
        return {"poll": self.s3("settings", fileName=key, deleteAfterRead=False)}

    def test_a_key_that_all_messages_look_up_names_none_of_their_puts(self):
        self.store.put("settings/currency", b"EUR")
        self.store.put("b/order", b"3")
        steps = header("amount", "${body}"), self.look_up(), self.look_up(), body("${header.amount} ${body} " + KEY)
        beans = {"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/db", "outbox": "sends"}}]}
        puts = self.to(bucket="plain"), transacted({"to": "sql:CREATE TABLE IF NOT EXISTS t (x TEXT)"}, self.to(bucket="kept"))
        drom = self.start(beans, served("in", *steps, *puts), route(self.source(), *steps, *puts))
        drom.post("in", "1")
        drom.post("in", "2")
        for name in ("plain", "kept"):
            self.until(lambda name=name: sorted(self.bucket_of(name).values()), [b"%d EUR currency" % n for n in (1, 2, 3)])
            self.assertEqual(self.bucket_of(name)["order"], b"3 EUR currency")

    def test_the_event_id_of_an_object_that_all_messages_look_up_is_not_theirs(self):
        drom = self.start(served("set", header("eventId", "first"), self.to(bucket="settings", keyName="currency")),
                          served("get", self.look_up(), body("${body} <${header.eventId}>")))
        drom.post("set", "EUR")
        self.assertEqual([drom.post("get"), drom.post("get", "an order")], ["EUR <first>", "EUR <>"])

    def test_another_body_under_a_looked_up_key_is_refused(self):
        self.store.put("settings/currency", b"EUR")
        change = body("<${body}>")
        drom = self.start(served("copy", self.look_up(), self.to(bucket="copy")),
                          served("named", self.look_up(), change, header("CamelAwsS3Key", "currency"), self.to(bucket="named")),
                          served("empty", self.look_up(), change, self.to(bucket="empty")),
                          served("chosen", self.look_up("${body}"), change, self.to(bucket="chosen")),
                          served("settings", self.look_up(), change, self.to(bucket="settings")))
        for name, stored in ("copy", ["currency"]), ("named", ["currency"]), ("empty", []), ("chosen", []), ("settings", ["currency"]):
            drom.post(name, "" if name == "empty" else "currency")
            self.assertEqual((list(self.bucket_of(name)), "has looked up" in drom.log()), (stored, name not in ("copy", "named")), name)
        self.assertEqual(self.bucket_of("settings")["currency"], b"EUR")

    def test_groups_of_parts_never_replace_each_other(self):
        self.store.put("b/k", b"a,b,c,d,e,f")
        self.start(route(self.source(), split(aggregate(self.to(bucket="groups")))))
        self.until(lambda: self.bucket_of("b"), {})
        self.assertEqual(len(self.bucket_of("groups")), 3)

    def test_dead_letters_of_parts_never_replace_each_other(self):
        dead = "aws2-s3:dead?" + "&".join(f"{name}={value}" for name, value in self.access().items())
        self.start({"route": {"errorHandler": {"deadLetterChannel": {"deadLetterUri": dead}}, **route(self.source(), split(FAIL))}})
        for content in (b"a,b", b"c,d"):
            self.store.put("b/k", content)
            self.until(lambda: self.bucket_of("b"), {})
        self.assertEqual(sorted(self.bucket_of("dead").values()), [b"a", b"b", b"c", b"d"])

    def test_the_place_of_a_moved_object_can_be_computed(self):
        self.store.put("b/k", b"monday")
        place = {"destinationBucket": "b", "destinationBucketPrefix": "done/${header.day}/", "destinationBucketSuffix": ".${header.day}"}
        self.start(route(self.source(moveAfterRead=True, **place), header("day", "${bodyAs(String)}")))
        self.until(self.keys, ["done/monday/k.monday"])
        self.after_more_listings()
        self.assertEqual(self.keys(), ["done/monday/k.monday"])

    def test_tracing_yields_where_the_metadata_is_full(self):
        drom = traced(self.start, served("put", header("h", "x" * 1970), self.to(keyName="k", metadataHeaders="h,traceparent")))
        self.assertEqual(drom.post("put", "x"), "x")
        self.assertEqual(len(self.store.objects["b/k"][0]["x-amz-meta-h"]), 1970)

    def test_an_upload_that_makes_progress_outlasts_the_response_timeout(self):
        def read_slowly(request, left):
            pieces = []
            while left and (piece := request.rfile.read(min(left, 200_000))):
                pieces.append(piece)
                left -= len(piece)
                time.sleep(0.05 * SLOWDOWN if left > 5 * MEGABYTE else 0)  # the rest can lie in the socket's buffer
            return b"".join(pieces)
        self.store.read_body = read_slowly
        drom = self.start(served("put", self.to(keyName="k", responseTimeout=slowed(2000)), body("stored")))
        self.assertEqual(drom.post("put", b"x" * 15_500_000), "stored")

    def test_objects_that_stay_do_not_hide_the_second_page(self):
        for number in range(1001):
            self.store.put(f"b/a{number}", b"bad")
        self.store.put("b/z", b"good")
        keeping = self.start(route(self.source(deleteAfterRead=False, maxMessagesPerPoll=400), when("${body} == 'good'", seen(KEY))))
        self.until(lambda: keeping.seen()[:1], ["z"])
        keeping.kill()
        self.start(route(self.source(maxMessagesPerPoll=400, retryDelay=0), when("${body} == 'bad'", FAIL)))
        self.until(lambda: "b/z" in self.store.objects, False)
        self.assertEqual(len(self.keys()), 1001)

    def test_an_object_that_is_overwritten_during_its_route_is_read_again(self):
        for options in ({}, {"moveAfterRead": True, "destinationBucket": "done"}):
            # The third write has the content, and so the ETag, of the second.
            writes = [(b"new", {"x-amz-meta-n": "3"}), (b"new", {"x-amz-meta-n": "2"})]
            self.store.put("b/k", b"old", {"x-amz-meta-n": "1"})
            self.requests.clear()
            self.count(lambda request: request.command == "HEAD", lambda _, writes=writes: self.store.put("b/k", *writes.pop()) and None, 2)
            drom = self.start(route(self.source(**options), seen("${body}${header.n}")))
            self.until(lambda: "b/k" in self.store.objects, False)
            self.until(drom.seen, ["old1", "new2", "new3"])
            drom.kill()
        self.assertEqual(self.store.objects["done/k"][0]["x-amz-meta-n"], "3")

    def test_a_delete_names_the_etag_unless_the_server_cannot_check_it(self):
        etag, conditions = self.store.put("b/k", b"x"), []
        answers = [None, fault(501, "NotImplemented"), fault(412, "PreconditionFailed")]
        self.count(lambda request: request.command == "DELETE",
                   lambda request: conditions.append(request.headers["If-Match"]) or answers.pop(), 3)
        drom = self.start(route(self.source(), seen(KEY)))
        self.until(self.keys, [])
        self.assertEqual(conditions, [etag, etag, None])
        self.until(drom.seen, ["k", "k"])

    def test_a_failed_delete_or_copy_is_repeated_without_the_route(self):
        self.store.put("b/k", b"x")
        self.count(lambda request: request.command in ("PUT", "DELETE"),
                   lambda request: fault(200, "InternalError") if request.command == "PUT" else fault(403, "AccessDenied"), 4)
        drom = self.start(route(self.source(moveAfterRead=True, destinationBucket="done"), seen(KEY)))
        self.until(self.keys, ["done/k"])
        self.until(drom.seen, ["k"])
        self.assertEqual(self.requests, ["done/k"] * 5 + ["b/k"])

    def test_an_unreadable_object_stays_and_holds_up_nobody(self):
        for key in ("../outside", "archived", "later"):
            self.store.put("b/" + key, b"x")
        self.count(lambda request: request.place == "b/archived", lambda _: fault(403, "InvalidObjectState"), 1000)
        self.start(route(self.source(maxMessagesPerPoll=1), seen(KEY)))
        self.until(self.keys, ["../outside", "archived"])

    def test_a_stream_that_the_route_leaves_unread_keeps_its_object(self):
        self.store.put("b/k", LARGE)
        drom = self.start(route(self.source(includeBody=False), seen("${header.CamelAwsS3ContentLength}")))
        self.until(lambda: "has not read it to its end" in drom.log())
        self.after_more_listings()
        self.store.put("b/k", LARGE + b"!")
        self.until(drom.seen, [str(len(LARGE)), str(len(LARGE) + 1)])
        self.assertEqual(self.keys(), ["k"])

    def test_a_cut_download_goes_on_where_it_was(self):
        self.store.put("b/k", LARGE)
        self.count(reads, lambda request: setattr(request, "cut_at", MEGABYTE // 2), 1000)
        drom = self.start(route(self.source(includeBody=False), seen(KEY), {"to": f"file:{self.folder}/out?fileName=k"}))
        self.until(self.keys, [])
        self.assertTrue((self.folder / "out/k").read_bytes() == LARGE)
        self.until(drom.seen, ["k"])

    def test_a_stream_never_joins_two_writes_and_a_caught_error_deletes_nothing(self):
        def cut_and_replace(request):
            request.cut_at = MEGABYTE
            answer = request.answer(self.store)
            if len(self.requests) == 2:
                self.store.put("b/k", LARGE[::-1])
            return answer
        self.store.put("b/k", LARGE)
        self.count(reads, cut_and_replace, 2)
        catch = {"exception": ["retryable"], "handled": {"constant": "true"},
                 "steps": [body("${exception.message}"), seen("${body}")]}
        drom = self.start({"onException": catch}, route(self.source(includeBody=False), self.to(bucket="out")))
        self.until(self.keys, ["out/k"])
        self.assertTrue(self.store.objects["out/k"][1] == LARGE[::-1])
        self.assertIn("has changed while it was read", drom.seen()[0])
        self.assertIn("its stream broke off", drom.log())

    def test_memory_is_flat_for_a_large_object(self):
        content = LARGE * 40
        self.store.put("b/small", LARGE * 2)
        drom = self.start(route(self.source(includeBody=False), self.to(bucket="out", partSize=5 * MEGABYTE)))
        self.until(self.keys, ["out/small"])
        before = drom.most_memory()
        self.store.put("b/large", content)
        self.until(self.keys, ["out/large", "out/small"])
        self.assertTrue(self.store.objects["out/large"][1] == content)
        if "asan" not in os.environ["DROM_PROGRAM"] and "tsan" not in os.environ["DROM_PROGRAM"]:  # they keep freed memory
            self.assertLess(drom.most_memory() - before, len(content) / 4)

    def test_a_failed_upload_is_aborted_and_leaves_no_object(self):
        put = self.to(keyName="k", partSize=5 * MEGABYTE, multiPartUpload=True)
        limit = {"timeoutEnabled": True, "timeoutDuration": round(2000 * SLOWDOWN)}
        slow = {"circuitBreaker": {"resilience4jConfiguration": limit, "steps": [put]}}
        drom = self.start(served("put", put, body("stored")), served("slow", slow))
        self.count(lambda request: request.query.get("partNumber") == "2", lambda _: fault(400, "BadDigest"), 1000)
        self.assertIn("BadDigest", drom.post("put", LARGE * 2))
        self.count(lambda request: request.command == "POST" and "uploadId" in request.query, lambda _: fault(200, "InternalError"), 1000)
        self.assertIn("InternalError", drom.post("put", LARGE * 2))
        self.assertEqual((self.keys(), self.store.uploads), ([], {}))
        ended = threading.Event()
        self.count(lambda request: "partNumber" in request.query, lambda _: ended.wait(60) and fault(500, "InternalError"), 1000)
        self.assertIn("failed", drom.post("slow", LARGE * 2))
        ended.set()
        self.until(lambda: (self.keys(), self.store.uploads), ([], {}))

    def test_a_stream_that_needs_too_many_parts_is_refused_at_once(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            def announce():
                with server.accept()[0] as link:
                    link.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\nx" % (5 * MEGABYTE * 10_000 + 1))
                    while link.recv(1000):
                        pass
            threading.Thread(target=announce, daemon=True).start()
            fetch = {"to": f"http://127.0.0.1:{server.getsockname()[1]}/huge?disableStreamCache=true"}
            drom = self.start(served("put", fetch, self.to(keyName="k", partSize=5 * MEGABYTE)))
            self.assertIn("needs more than 10000 parts", drom.post("put"))

    def test_a_conditional_write_knows_its_own_lost_attempt(self):
        def lose_answer(request):
            if len(self.requests) > 1:
                return fault(412, "PreconditionFailed")
            request.answer(self.store)
            return fault(500, "InternalError")
        self.count(lambda request: request.command == "PUT", lose_answer, 1000)
        drom = self.start(served("put", self.to(keyName="k", conditionalWritesEnabled=True)))
        self.assertEqual(drom.post("put", "first"), "first")
        self.assertIn("PreconditionFailed", drom.post("put", "second"))

    def test_received_data_chooses_neither_bucket_nor_operation_nor_stale_fields(self):
        self.store.put("b/k", b"x", {"Content-Encoding": "gzip", "x-amz-meta-CamelAwsS3OverrideBucketName": "evil",
                                     "x-amz-meta-CamelAwsS3Operation": "deleteObject", "x-amz-meta-CamelAwsS3Key": "evil"})
        self.start(route(self.source(), self.to(bucket="same"), body("plain"), self.to(bucket="changed", keyName="named")))
        self.until(self.keys, ["changed/named", "same/k"])
        self.assertEqual([self.store.objects[path][0].get("content-encoding") for path in self.keys()], [None, "gzip"])

    def test_options_that_would_lose_objects_are_refused(self):
        log = {"log": "x"}
        status, said = self.drom(
            "validate", route(self.source(ignoreBody=True), log), route(self.source(destinationBucket="done", prefix="1"), log),
            route(self.source(moveAfterRead=True, destinationBucket="b", prefix="2"), log),
            route("direct:a", self.to(streamingUploadMode=True), self.to(bucket="b/folder")),
            route("direct:b", {"setHeader": {"name": "CamelAwsS3Operation", "constant": "deleteObject"}}, self.to()))
        self.assertNotEqual(status, 0)
        for text in ("that nobody has read", "add moveAfterRead=true", "could not tell", "`aggregate`", "no name of a bucket",
                     "steers nothing"):
            self.assertIn(text, said)

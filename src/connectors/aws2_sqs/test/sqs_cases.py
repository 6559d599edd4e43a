"""Routes with aws2-sqs:, by the real program against ElasticMQ."""

import hashlib
import json
import re
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

from amqp_peer.case import GATE, TRACE, body, route, throw, when
from doctor import doctor
from emulated import Emulated, header, served, text
from front import fault
from seams import aggregate, traced
from service import PATIENCE_S

JSON = {"unmarshal": {"json": {}}}
BEGUN = {"log": "begun ${body}."}


def failing(code, by_sender, chosen):
    """A hook for a batch action: the chosen entries fail, and the others reach the emulator."""

    def hook(request, forward):
        request, answer = json.loads(request), {"Successful": []}
        failed = [one for one in request["Entries"] if chosen(one)]
        request["Entries"] = [one for one in request["Entries"] if one not in failed]
        if request["Entries"]:
            answer = json.loads(forward(json.dumps(request).encode())[1])
        answer["Failed"] = answer.get("Failed", []) + [{"Id": one["Id"], "Code": code, "SenderFault": by_sender} for one in failed]
        return 200, json.dumps(answer).encode()

    return hook


def first_times(times, chosen=lambda _: True):
    left = [True] * times
    return lambda one: bool(chosen(one) and left and left.pop())


class Case(Emulated):
    server = "DROM_TEST_AWS2_SQS"

    def begun(self):
        return re.findall(r"begun (\S+)\.", self.drom.log())


class Sending(Case):
    def test_the_quickstart_ships_each_order_once(self):
        for name in ("q.fifo", "q"):
            self.queue(name)
            (self.folder / name).mkdir()
            self.folder, outer = self.folder / name, self.folder
            source = self.at(name, visibilityTimeout=2, maxMessagesPerPoll=10)
            self.carry_quickstart(self.at(name), source, lambda name=name: self.counts(name) != (0, 0))
            self.folder = outer

    def test_a_transaction_a_split_a_saga_and_a_dead_letter_channel_send_each_message_once(self):
        self.queue("q.fifo")
        self.queue("items.fifo")
        self.expect_seams(self.target("q.fifo"), self.target("items.fifo", operation="sendBatchMessage"))

    def test_key_and_event_id_become_group_and_deduplication_id(self):
        self.queue("q.fifo")
        self.queue("q")
        store = {"transacted": {"steps": [{"to": "outbox:e?key=${body[key]}&eventId=${body[id]}"}]}}
        self.start(
            {"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/db"}}]},
            route("platform-http:/store", JSON, store),
            route("outbox:e", self.to("q.fifo"), self.to("q.fifo"), self.to("q")),
            route("platform-http:/plain", self.to("q.fifo"), body("${header.CamelAwsSqsMessageId}")),
            route(self.at("q"), {"log": "got ${header.eventId} of ${header.CamelAwsSqsMessageKey}."}),
        )
        self.post("/store", '{"key": "k", "id": "e1"}')
        first, second = (one["Attributes"] for one in self.take("q.fifo", 2))
        self.assertEqual((first["MessageGroupId"], second["MessageGroupId"], first["MessageDeduplicationId"]), ("k", "k", "e1"))
        self.until_logged("got e1 of k.")

        self.post("/store", '{"key": "M\\u00fcller & Co", "id": "e2"}')
        got = self.take("q.fifo", 2)[0]
        self.assertEqual(got["Attributes"]["MessageGroupId"], hashlib.sha256("Müller & Co".encode()).hexdigest())
        self.assertEqual(got["MessageAttributes"]["drom.key"]["StringValue"], "Müller & Co")

        ids = {self.post("/plain", "same")[1] for _ in range(2)}
        got = self.take("q.fifo", 2)
        self.assertEqual({one["MessageId"] for one in got}, ids)
        self.assertEqual(len({one["Attributes"]["MessageGroupId"] for one in got}), 2)

    def test_a_message_that_a_route_sends_back_to_its_fifo_queue_is_no_repeat(self):
        self.queue("q.fifo")
        again = when("${body} == 'first'", body("second"), self.to("q.fifo"))
        self.start(route("platform-http:/send", header("eventId", "e"), self.to("q.fifo")), route(self.at("q.fifo"), BEGUN, again))
        self.post("/send", "first")
        self.until_logged("begun second.")

    def test_camels_strategies_also_in_a_transaction(self):
        create = {"autoCreateQueue": True, "messageDeduplicationIdStrategy": "useContentBasedDeduplication"}
        group = {"setProperty": {"name": "CamelAwsMessageGroupId", "simple": "${header.g}"}}
        by_property = self.to("q.fifo", messageGroupIdStrategy="usePropertyValue", **create)
        self.start(
            {"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/db"}}]},
            served("/property", group, by_property),
            served("/later", group, {"transacted": {"steps": [{"to": "sql:SELECT 1?outputHeader=one"}, by_property]}}),
            served("/constant", self.to("q.fifo", messageGroupIdStrategy="useConstant", **create)),
        )
        for path, content in ("/property", "a"), ("/property", "a"), ("/constant", "b"), ("/later", "c"):
            self.assertEqual(self.post(path, content, g="mine"), (200, content))
        self.assertIn("E0801: the id is missing", self.post("/property")[1])
        groups = {one["Body"]: one["Attributes"]["MessageGroupId"] for one in self.take("q.fifo", 3)}
        self.assertEqual(groups, {"a": "mine", "b": "CamelSingleMessageGroup", "c": "mine"})

    def test_a_captured_send_keeps_the_property_of_its_group(self):
        self.queue("q.fifo")
        group = {"setProperty": {"name": "CamelAwsMessageGroupId", "constant": "mine"}}
        self.start(
            {"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/db", "outbox": "sends"}}]},
            route("platform-http:/send", group, {"transacted": {"steps": [self.to("q.fifo", messageGroupIdStrategy="usePropertyValue")]}}),
        )
        self.post("/send", "a")
        self.assertEqual(self.take("q.fifo", 1)[0]["Attributes"]["MessageGroupId"], "mine")

    def test_a_dead_letter_without_room_for_its_reason_arrives_with_its_own_headers(self):
        self.queue("dead")
        self.expect_full_dead_letter(self.target("dead"))

    def test_each_entry_of_a_batch_has_its_own_outcome(self):
        self.queue("q")
        sizes, hold = [], threading.Event()
        entries = failing("InvalidMessageContents", True, lambda one: one["MessageBody"] == "bad")

        def hook(request, forward):
            bodies = [one["MessageBody"] for one in json.loads(request)["Entries"]]
            sizes.append(bodies)
            hold.wait(PATIENCE_S)
            if "spoils" in bodies:
                return fault(400, "InvalidParameterValue")
            status, answer = entries(request, forward)
            return status, answer.replace(b'"Id"', b'"Other"') if bodies == ["omitted"] else answer

        self.peer.hooks["SendMessageBatch"] = hook
        self.start(served("/send", BEGUN, self.to("q")))
        with ThreadPoolExecutor(12) as pool:
            early = []
            for number in range(8):  # they use up the requests that can overlap
                early.append(pool.submit(self.post, "/send", f"early{number}"))
                self.until(lambda number=number: len(sizes) > number)
            late = [pool.submit(self.post, "/send", one) for one in ("good", "bad", "spoils", "fine")]
            self.until(lambda: len(self.begun()) == 12)
            hold.set()
        good, bad, spoils, fine = (one.result()[1] for one in late)
        self.assertEqual((len(sizes[8]), good, fine), (4, "good", "fine"))
        self.assertIn("InvalidMessageContents", bad)
        self.assertIn("InvalidParameterValue", spoils)
        self.assertNotIn("bad", self.bodies("q", 10))
        self.assertIn("omits the message", self.post("/send", "omitted")[1])

    def test_an_outbox_repeats_a_failed_entry_in_order_and_gives_up_a_refused_one(self):
        self.queue("q.fifo")
        passing = failing("InternalError", False, first_times(2, lambda one: one["MessageBody"] == "a1"))
        final = failing("InvalidMessageContents", True, lambda one: one["MessageBody"] == "b1")
        self.peer.hooks["SendMessageBatch"] = lambda request, forward: final(request, lambda rest: passing(rest, forward))
        self.start(
            {"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/db"}}]},
            route("platform-http:/store", {"transacted": {"steps": [{"to": "outbox:e?key=${header.k}"}]}}),
            route("platform-http:/dead", {"to": "sql:SELECT count(*) FROM outbox_e WHERE status = 'parked'?outputType=SelectOne"}),
            route("outbox:e?initialDelay=10ms", self.to("q.fifo")),
        )
        for one in ("a1", "a2", "b1"):
            self.post("/store", one, k=one[0])
        self.assertEqual(self.bodies("q.fifo", 2), ["a1", "a2"])
        self.until(lambda: self.post("/dead")[1] == "1")

    def test_a_list_keeps_its_order_and_its_items_get_ids_of_their_own(self):
        self.queue("q.fifo")
        self.queue("q")
        self.peer.hooks["SendMessageBatch"] = failing("InternalError", False, first_times(1, lambda one: one["MessageBody"] == "b"))
        redeliver = {"onException": {"exception": ["java.lang.Exception"],
                                     "redeliveryPolicy": {"maximumRedeliveries": 1, "redeliveryDelay": 1}}}
        self.start(
            redeliver,
            route("platform-http:/text", header("eventId", "e"), self.to("q.fifo", operation="sendBatchMessage", batchSeparator="|")),
            route("platform-http:/list", JSON, self.to("q", operation="sendBatchMessage")),
        )
        self.assertEqual(self.post("/text", "a|b|c")[0], 200)
        got = [(one["Body"], one["MessageAttributes"]["eventId"]["StringValue"]) for one in self.take("q.fifo", 3)]
        self.assertEqual(got, [("a", "e-0"), ("b", "e-1"), ("c", "e-2")])
        self.peer.calls.clear()
        self.post("/list", json.dumps(list(range(25))))
        self.assertEqual((sorted(map(int, self.bodies("q", 25))), self.peer.calls["SendMessageBatch"]), (list(range(25)), 3))

    def test_limits_are_errors_before_any_request(self):
        self.queue("q")
        many = [header(f"h{number}", "v") for number in range(10)] + [header("eventId", "e")]
        self.start(
            served("/send", self.to("q")),
            served("/name", header("a b", "v"), self.to("q")),
            served("/delay", header("CamelAwsSqsDelaySeconds", "${body}"), self.to("q", delaySeconds=900)),
            served("/many", *many, self.to("q")),
            served("/drop", *many, self.to("q", messageHeaderExceededLimit="WARN", messageKey="k")),
        )
        for path, content, expected in (
            ("/send", "", "the body is empty"),
            ("/send", b"ab\0", "binary data at byte 2"),
            ("/send", "x" * 2**20, "the limit is 1048576"),
            ("/name", "x", "'a b' cannot be a message attribute"),
            ("/delay", "901", "not a number from 0 to 900"),
            ("/many", "x", "but AWS allows 10; the excess is h8, h9"),
        ):
            self.assertIn(expected, self.post(path, content)[1])
        self.assertEqual(self.peer.calls["SendMessageBatch"], 0)
        self.post("/drop", traceparent=TRACE)
        kept = {"drom.key", "eventId", "Content-Type", *(f"h{number}" for number in range(7))}
        self.assertEqual(set(self.take("q", 1)[0]["MessageAttributes"]), kept)
        self.until_logged("is h7, h8, h9, which is dropped")
        self.post("/delay", "0")
        self.post("/delay", "600")
        self.assertEqual((self.bodies("q", 1), self.attributes("q")["ApproximateNumberOfMessagesDelayed"]), (["0"], "1"))

    def test_headers_of_proxies_and_tracing_yield_their_place(self):
        self.queue("q")
        traced(self.start, route("platform-http:/send", self.to("q")))
        proxied = {"X-Forwarded-For": "192.0.2.7", "X-Real-IP": "192.0.2.7"}
        for count, spare in (6, {*proxied, "traceparent"}), (8, {"traceparent"}), (9, set()):
            own = {f"h{number}": "v" for number in range(count)}
            self.assertEqual(self.post("/send", **own, **proxied)[0], 200)
            self.assertEqual(set(self.take("q", 1)[0]["MessageAttributes"]), {"Content-Type", *own, *spare})

    def test_a_list_that_has_passed_an_outbox_is_not_cut_at_its_commas(self):
        self.queue("q")
        self.start(
            {"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/db"}}]},
            route("platform-http:/send", JSON, {"to": "outbox:e"}),
            route("outbox:e", self.to("q", operation="sendBatchMessage")),
        )
        self.post("/send", '[{"a": 1, "b": 2}, "c,d"]')
        self.assertCountEqual(self.bodies("q", 2), ['{"a":1,"b":2}', "c,d"])

    def test_a_url_in_an_answer_or_an_option_does_not_choose_the_server(self):
        self.queue("q")  # its URL names the emulator, past the front
        by_arn = self.endpoint("aws2-sqs:" + self.attributes("q")["QueueArn"].replace("elasticmq", "us-east-1"))
        ways = [self.target("q"), by_arn, self.endpoint("aws2-sqs:" + self.urls["q"]), self.target("q", queueUrl=self.urls["q"])]
        self.start(route("platform-http:/send", *({"to": one} for one in ways)))
        self.post("/send")
        self.take("q", 4)
        self.assertEqual((self.peer.calls["SendMessageBatch"], self.peer.calls["GetQueueUrl"]), (4, 2))

    def test_a_missing_queue_is_named_and_a_deleted_one_is_created_again(self):
        self.start(served("/missing", self.to("missing")), served("/send", self.to("q", autoCreateQueue=True)))
        self.assertRegex(self.post("/missing")[1], "GetQueueUrl for '.*missing' failed with QueueDoesNotExist")
        self.post("/send")
        self.take("q", 1)
        self.sqs.delete_queue(QueueUrl=self.urls["q"])
        self.assertIn("QueueDoesNotExist", self.post("/send")[1])
        self.assertEqual(self.post("/send", "again")[1], "again")

    def test_mistakes_are_refused_when_the_file_loads(self):
        keys = "region=us-east-1&accessKey=a&secretKey=b"  # `drom validate` connects to nothing
        for expected, target in (
            ("is not the name of a queue", self.at("a.b")),
            ("cannot delay a single message", self.at("q.fifo", delaySeconds=1)),
            ("both choose the group", self.at("q.fifo", messageKey="k", messageGroupIdStrategy="useConstant")),
            ("purgeQueue is not supported", self.at("q", operation="purgeQueue")),
            ("is not a URL of the queue", self.at("q", queueUrl=self.emulator + "/1/other")),
            ("does not choose the server", f"aws2-sqs:{self.emulator}/1/q?{keys}"),
        ):
            self.refused(expected, route("direct:in", {"to": target}))
        self.refused("the source's own queue", route(self.at("q", deadLetterQueue=self.prefix + "q"), BEGUN))

    def test_a_dry_run_reaches_neither_service(self):
        steps = self.to("q"), {"to": self.endpoint("aws2-sns:t")}
        self.start(route("platform-http:/send", *steps), route(self.at("in"), BEGUN), arguments=["--stub", "*"])
        self.assertEqual((self.post("/send")[0], self.peer.calls), (200, {}))

    def test_the_doctor_finds_missing_queues_and_a_tight_policy_and_receives_nothing(self):
        self.queue("q", RedrivePolicy=self.redrive("dead", 1))
        steps = self.to("missing"), self.to("new", autoCreateQueue=True)
        report = doctor(sys.argv[1], [route(self.at("q", deadLetterQueue=self.prefix + "gone"), *steps)])
        report.expect("E0703.*missing", "E0703.*gone", "E0704.*maxReceiveCount 1")
        self.assertIn("new' will be created", report.ok)
        self.assertEqual(set(self.peer.calls), {"GetQueueUrl", "GetQueueAttributes"})

    def test_a_proof_needs_an_inbox_behind_a_queue(self):
        db = {"file": "{{test.dir}}/db", "init": "CREATE TABLE IF NOT EXISTS seen (body TEXT)"}
        insert = {"to": "sql:INSERT INTO seen VALUES (:#${body})"}
        once = {"transacted": {"steps": [{"idempotentConsumer": {"header": "eventId", "idempotentRepository": "inbox",
                                                                 "steps": [insert]}}]}}
        case = {"name": "one", "do": [{"send": {"route": "in", "body": "x"}}],
                "expect": {"sql": [{"query": "SELECT * FROM seen", "rows": [{"body": "x"}]}]}}
        (self.folder / "routes_test.yaml").write_text(json.dumps({"routes": "routes.yaml", "tests": [case]}))
        for step, holds in (once, True), (insert, False):
            beans = [{"name": "db", "type": "drom.sqlite", "properties": db}, {"name": "inbox", "type": "drom.sqlIdempotentRepository"}]
            self.write([{"beans": beans}, {"route": {"id": "in", **route("direct:in", header("eventId", "e"), self.to("q"))}},
                        route(self.at("q"), step)])
            done = subprocess.run([sys.argv[1], "prove", self.folder / "routes_test.yaml"], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode == 0, holds, done.stdout + done.stderr)
        self.assertEqual(self.peer.calls, {})


class Receiving(Case):
    def test_attributes_become_headers_and_back_but_steer_nothing(self):
        self.queue("q")
        self.queue("out")
        plain = {"n": {"DataType": "Number", "StringValue": "7"}, "raw": {"DataType": "Binary", "BinaryValue": b"\xff\0"},
                 "traceparent": text(TRACE), "price": {"DataType": "Number.float", "StringValue": "19.99"},
                 "tags": {"DataType": "String.Array", "StringValue": '["a", 1]'}, "ok": {"DataType": "Number.Boolean", "StringValue": "0"},
                 "weight": {"DataType": "Number", "StringValue": "230.000000000000000001"},
                 "color": {"DataType": "String.Color", "StringValue": "red"}}
        self.put("q", "grüße\r\n🐪", MessageAttributes=plain | {"CamelAwsSqsDelaySeconds": text("900"),
                                                               "CamelAwsSqsMessageId": text("forged")})
        show = {"log": "id ${header.CamelAwsSqsMessageId} ${header.CamelAwsSqsAttributes[ApproximateReceiveCount]}."}
        self.start(route(self.at("q"), show, self.to("out")))
        (got,) = self.take("out", 1)
        self.assertEqual(got["Body"], "grüße\r\n🐪")
        self.assertEqual({name: got["MessageAttributes"][name] for name in got["MessageAttributes"].keys() - {"eventId"}}, plain)
        self.assertRegex(self.drom.log(), r"id [-0-9a-f]{36} 1\.")
        self.until_empty("q")

    def test_an_answer_above_ten_megabytes_is_read(self):
        self.queue("q")
        answers = [[{"MessageId": str(number), "ReceiptHandle": "r", "Body": "é" * 200_000} for number in range(10)]]
        self.peer.hooks["ReceiveMessage"] = lambda *_: (200, json.dumps({"Messages": answers.pop() if answers else []}).encode())
        self.start(route(self.at("q", maxMessagesPerPoll=10, deleteAfterRead=False), {"log": "got ${header.CamelAwsSqsMessageId}."}))
        self.until_logged("got 0.")

    def test_the_start_warns_that_a_fifo_group_cannot_be_collected(self):
        self.queue("q.fifo")
        self.start(route(self.at("q.fifo"), aggregate(BEGUN)))
        self.until_logged("a FIFO queue gives out no further message of a group while one waits in aggregate")

    def test_a_busy_route_leaves_the_rest_in_the_queue(self):
        self.queue("q", VisibilityTimeout="4")
        self.put("q", *"abcdefghijkl")
        self.start(route(self.at("q", maxMessagesPerPoll=10, prefetchCount=5), GATE))
        self.until_calls("ChangeMessageVisibilityBatch", 1)
        self.until(lambda: self.counts("q") == (7, 5))

    def test_a_slow_route_and_an_outage_cost_no_receive(self):
        self.queue("q", VisibilityTimeout="2", RedrivePolicy=self.redrive("dead", 1))
        self.put("q", "slow", "waits")
        down = when("${variable.global:open} == null", throw("not_connected"))
        self.start(route(self.at("q", concurrentConsumers=2), when("${body} == 'slow'", GATE), down, BEGUN))
        self.until_calls("ChangeMessageVisibilityBatch", 6)
        self.assertEqual(self.metric("drom_source_lag"), 2)
        self.open_gate()
        self.until_empty("q")
        self.assertEqual((sorted(self.begun()), self.counts("dead")), (["slow", "waits"], (0, 0)))

    def test_a_message_that_is_received_twice_runs_once_and_is_deleted_by_its_latest_handle(self):
        self.queue("q")
        self.put("q", "a")
        handles, deleted, has_both = [], [], threading.Event()

        def receive(request, forward):
            if len(handles) > 1:
                has_both.set()  # the source asks again only when it has read the last answer
            hidden = {"VisibilityTimeout": 600} if handles else {}  # so that there is no third time
            status, answer = forward(json.dumps(json.loads(request) | hidden).encode())
            handles.extend(one["ReceiptHandle"] for one in json.loads(answer).get("Messages", []))
            return status, answer

        self.peer.hooks["ReceiveMessage"] = receive
        self.peer.hooks["DeleteMessageBatch"] = lambda request, forward: deleted.append(request) or forward(request)
        self.start(route(self.at("q", visibilityTimeout=1, extendMessageVisibility=False, concurrentConsumers=2), BEGUN, GATE))
        self.until(has_both.is_set)
        self.open_gate()
        self.until_empty("q")
        (entry,) = json.loads(deleted[0])["Entries"]
        self.assertEqual([entry["ReceiptHandle"]], handles[1:])
        self.assertEqual(self.begun(), ["a"])

    def test_passing_failures_of_receive_and_delete_repeat_no_message(self):
        self.queue("q", VisibilityTimeout="600")
        self.put("q", "a", "b")
        busy = first_times(2)
        self.peer.hooks = {
            "ReceiveMessage": lambda request, forward: fault(503, "ServiceUnavailable") if busy(request) else forward(request),
            "DeleteMessageBatch": failing("InternalError", False, first_times(7)),
        }
        self.start(route(self.at("q"), BEGUN))
        self.until_empty("q")
        self.assertEqual(sorted(self.begun()), ["a", "b"])

    def test_a_stop_returns_what_waits_and_what_its_last_poll_brings(self):
        self.queue("q", VisibilityTimeout="600")
        self.put("q", "waits")
        polling, answers = threading.Event(), threading.Event()
        self.start(route(self.at("q", waitTimeSeconds=20), BEGUN, throw("not_connected")))
        self.until_logged("begun waits.")

        def receive(request, forward):
            polling.set()
            answers.wait(PATIENCE_S)
            return forward(request)

        self.peer.hooks["ReceiveMessage"] = receive
        self.put("q", "ends the first poll")
        self.until(lambda: polling.is_set() or self.put("q", "filler"))
        self.drom.process.terminate()
        self.until_logged("stopping")
        self.put("q", "late")
        answers.set()
        self.assertEqual(self.drom.process.wait(PATIENCE_S), 0)
        visible, hidden = self.counts("q")
        self.assertEqual(hidden, 0)
        self.assertLessEqual({one["Attributes"]["ApproximateReceiveCount"] for one in self.take("q", visible)}, {"1", "2"})

    def test_a_group_keeps_its_order_through_a_failure_and_a_kill(self):
        self.queue("q.fifo")
        self.put("q.fifo", "a1", "a2", "a3", "b1", "b2")
        source = self.at("q.fifo", visibilityTimeout=2, maxMessagesPerPoll=10, concurrentConsumers=4)
        self.start(route(source, when("${body} == 'a2'", {"log": "fails"}, throw("transient")), BEGUN))
        self.until(lambda: "fails" in self.drom.log() and sum(self.counts("q.fifo")) == 2)
        self.drom.kill()
        self.assertNotIn("a3", self.begun())
        self.start(route(source, BEGUN))
        self.until_empty("q.fifo")
        self.assertEqual(sorted(self.begun(), key=lambda one: one[0]), ["a1", "a2", "a3", "b1", "b2"])

    def test_the_redrive_policy_takes_the_failing_message_and_none_behind_it(self):
        self.queue("q.fifo", VisibilityTimeout="1", RedrivePolicy=self.redrive("dead.fifo", 2))
        self.put("q.fifo", "a1", "a2", "a3")
        self.start(route(self.at("q.fifo", maxMessagesPerPoll=10), BEGUN, when("${body} == 'a1'", throw())))
        self.until_empty("q.fifo")
        self.assertEqual((self.begun(), self.bodies("dead.fifo", 1)), (["a1", "a1", "a2", "a3"], ["a1"]))
        self.until_logged("received one by one")

    def test_without_dead_letters_failing_messages_stay_and_block_no_others(self):
        self.queue("q", VisibilityTimeout="600")
        self.put("q", "bad", "bad", "bad", "good")
        self.start(route(self.at("q", prefetchCount=2), when("${body} == 'bad'", throw()), BEGUN))
        self.until(lambda: self.counts("q") == (0, 3))
        self.assertEqual(self.begun(), ["good"])

    def test_a_dead_letter_is_deleted_only_after_its_copy(self):
        self.queue("q.fifo")
        self.put("q.fifo", "a1", MessageAttributes={"eventId": text("e")})
        self.put("q.fifo", "a2")
        self.peer.hooks["SendMessageBatch"] = lambda *_: fault(400, "AccessDenied")
        source = self.at("q.fifo", maxMessagesPerPoll=10, deadLetterQueue=self.prefix + "dead", autoCreateQueue=True)
        self.start(route(source, BEGUN, when("${body} == 'a1'", throw(message="no stock"))))
        self.until_logged("cannot write to deadLetterQueue")
        self.peer.hooks.clear()
        self.until_empty("q.fifo")
        (got,) = self.take("dead", 1)
        attributes = {name: one["StringValue"] for name, one in got["MessageAttributes"].items()}
        self.assertEqual((got["Body"], attributes), ("a1", {"eventId": "e", "drom.key": "a", "drom.error": "no stock"}))
        self.assertIn("a2", self.begun())

    def test_a_role_that_may_not_receive_is_not_ready_until_it_may(self):
        self.queue("q")
        self.peer.hooks["ReceiveMessage"] = lambda *_: fault(403, "AccessDeniedException")
        self.start(route(self.at("q"), BEGUN))
        self.until_calls("GetQueueAttributes", 3)
        self.assertEqual(self.metric("drom_ready"), 0)
        self.assertNotIn("works again", self.drom.log())
        self.peer.hooks.clear()
        self.until(lambda: self.metric("drom_ready") == 1)

    def test_a_role_that_may_only_receive_and_delete_suffices(self):
        self.queue("q")
        self.put("q", "a")
        for action in ("GetQueueUrl", "GetQueueAttributes", "ChangeMessageVisibilityBatch"):
            self.peer.hooks[action] = lambda *_: fault(400, "AccessDeniedException")
        self.start(route(self.at("q", queueUrl=self.urls["q"], visibilityTimeout=1), BEGUN, GATE))
        self.until_logged("cannot be kept hidden")
        self.open_gate()
        self.until_empty("q")

"""amqp: in the real program against Artemis, ActiveMQ Classic and RabbitMQ. Last argument: the program `drom`."""
import contextlib
import json
import os
import re
import signal
import socket
import subprocess
import sys
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor

from amqp_case import FAIL, POISON, ROOT, AsQueue, Case, body, door, header, route, when
from doctor import Report
from proton import Timeout
from seams import Got, check_replies, check_seams, traced
from service import free_port

TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
COUNT = "${header.JMSXDeliveryCount}"


class AnyBroker:
    reply_queues = ("temporary", "named")

    def test_the_doctor_logs_in(self):
        for url, problems in (self.url, []), (f"amqp://127.0.0.1:{free_port()}", ["E0701"]):
            program, _, path, _, _, *defines = self.command([route("amqp:@q", {"log": "got"})], url)
            report = Report(subprocess.run([program, "doctor", path, *defines], capture_output=True, text=True)).expect(*problems)
            self.assertEqual("accepts the login" in report.ok, not problems)

    def test_the_quickstarts_orders_ship_once_through_a_kill(self):
        with open(ROOT + "/examples/quickstart/orders.yaml") as file:
            text = file.read().replace("direct:shipping", "amqp:queue:@in")
        text = text.replace("header[outbox.eventId]", "header.eventId").replace("header[outbox.key]", "header.JMSXGroupID")
        for _ in range(2):
            self.start(text=text)
            for _ in range(15):
                self.post("orders", '{"customer": "ada", "item": "tea"}', {"Content-Type": "application/json"}, 201)
            self.service.kill()
        self.start(text=text)
        done = {"orders": 30, "outbox_unsent": 0, "shipments": 30, "inbox": 30}
        self.service.until(lambda: self.service.json("/stats") == done, "all are shipped")

    def test_a_failed_message_holds_back_its_group_and_no_other(self):
        self.put("in", "a1", "a2", "a3", group_id="a")
        self.put("in", "b1", "b2", group_id="b")
        self.start(route("amqp:@in?concurrentConsumers=4&redeliveryDelay=5&maximumDeliveries=0",
                         when("${body} == 'a1' && ${variable.global:open} == null", FAIL), "amqp:@out"),
                   door("open", {"setVariable": {"name": "global:open", "constant": "yes"}}))
        self.assertEqual(self.bodies("out", 2), ["b1", "b2"])
        self.post("open", "x")
        self.assertEqual(self.bodies("out", 3), ["a1", "a2", "a3"])

    def test_a_failed_message_comes_again_with_its_count(self):
        self.start(route("amqp:@in?redeliveryDelay=5", when(COUNT + " < 3", FAIL), body(COUNT + " ${header.JMSRedelivered}"), "amqp:@out"))
        self.put("in", "x")
        self.assertEqual(self.get("out").body, "3 true")
        self.counted("retried_total", 2)

    def test_each_request_gets_its_own_reply(self):
        self.start(route("amqp:@in?concurrentConsumers=4", body("re ${body}")), route("platform-http:/temporary", "amqp:@in"),
                   route("platform-http:/named", "amqp:@in?replyTo=@out&replyToType=Exclusive"))
        for path in self.reply_queues:
            with ThreadPoolExecutor(6) as pool:
                self.assertEqual(list(pool.map(self.post, [path] * 12, map(str, range(12)))), [f"re {i}" for i in range(12)])
        self.stop()

    def test_a_request_without_an_answer_times_out(self):
        self.start(route("platform-http:/ask", "amqp:@in?requestTimeout=300&replyTo=@out&replyToType=Exclusive"))
        self.post("ask", "x", status=503)
        self.logged("[timeout]: no ")

    def test_traces_travel_but_credentials_and_instructions_do_not(self):
        self.start(door("send", "amqp:@in?preserveMessageQos=true"), route("amqp:@in", "amqp:@out"))
        self.post("send", "x", {"traceparent": TRACE, "Authorization": "Bearer a", "JMSReplyTo": "other", "AMQ_SCHEDULED_DELAY": "999999"})
        self.assertEqual(self.get("out").properties, {"traceparent": TRACE})

    def test_a_rolled_back_unit_of_work_sends_nothing(self):
        self.start(door("send", {"transacted": {"steps": [{"to": "amqp:@out"}, when("${body} == 'bad'", POISON)]}}))
        self.post("send", "bad", status=400)
        self.post("send", "good")
        self.assertEqual(self.get("out").body, "good")

    def test_every_subscriber_of_a_topic_gets_the_message_also_after_a_failure(self):
        self.start(door("send", "amqp:topic:@news"),
                   *(route("amqp:topic:@news?redeliveryDelay=5", when(COUNT + " == 1", FAIL), body(name), "amqp:@out") for name in "ab"))
        self.post("send", "x")
        self.assertCountEqual(self.bodies("out", 2), "ab")

    def test_an_aggregator_holds_several_messages_of_one_group(self):
        self.put("in", *"abc", group_id="g")
        self.start(route("amqp:@in", {"aggregate": {"correlationExpression": {"constant": "k"}, "completionSize": 3,
                                                    "aggregationStrategy": "GroupedBody", "steps": [{"to": "amqp:@out"}]}}))
        self.assertEqual(self.get("out").body, list("abc"))

    def test_a_failed_aggregate_of_one_group_fills_up_again_during_an_outage(self):
        self.put("in", *"abc", group_id="g")
        away = when(COUNT + " < 4", {"throwException": {"exceptionType": "not_connected", "message": "away"}})
        group = {"correlationExpression": {"constant": "k"}, "completionSize": 3, "aggregationStrategy": "text"}
        self.start(route("amqp:@in?redeliveryDelay=1&maximumDeliveries=1", {"aggregate": {**group, "steps": [away, {"to": "amqp:@out"}]}}),
                   {"beans": [{"name": "text", "type": "drom.joinedText"}]})
        self.assertEqual(re.sub(r"\W", "", self.get("out").body), "abc")


class JmsBroker(AnyBroker):
    def dead(self):
        """The queue also has the dead letters of other tests, which can be bytes."""
        while not str((message := self.get(self.dead_letters)).body).startswith(self.name):
            pass
        return message.body[len(self.name):]

    def test_qpid_jms_sees_its_own_types(self):
        self.start(route("amqp:@in", header("seen", "${header.JMSPriority} ${header.JMSXGroupID} ${header[a.b]}")),
                   route("timer:t?repeatCount=1&delay=0", body("ping"), "amqp:@in.java?exchangePattern=InOut&requestTimeout=5m",
                         "amqp:@out"))
        jars = subprocess.check_output([ROOT + "/tests/support/maven_jars.sh", "org.apache.qpid:qpid-jms-client:2.11.0"], text=True).strip()
        seen = subprocess.check_output(["java", "-XX:TieredStopAtLevel=1", "-cp", jars + "/*", os.path.dirname(__file__) + "/JmsPeer.java",
                                        self.url, self.name + "in"], text=True, timeout=240)
        types = ("Text hello", "Bytes [65, 66]", "Map -7 x 1.5", "Stream true 1099511627776", "Message")
        self.assertEqual(seen.splitlines(), [one + "|true kind 5|7 g 5" for one in types])
        self.assertEqual(self.get("out").body, "Text ping true")

    def test_hopeless_exhausted_and_oversize_messages_become_dead_letters(self):
        self.start(route("amqp:@in?redeliveryDelay=5&maximumDeliveries=3&maxMessageSize=10KB", when("${body} contains 'poison'", POISON),
                         FAIL))
        for text in ("poison", "weak", "x" * 300_000):
            self.put("in", self.name + text)
            self.assertEqual(self.dead(), text)
        self.counted("rejected_total", 3)
        self.counted("retried_total", 2)

    def test_an_outage_of_the_target_makes_no_dead_letters(self):
        away = {"throwException": {"exceptionType": "not_connected", "message": "away"}}
        self.start(route("amqp:@in?redeliveryDelay=1&maximumDeliveries=2", when(COUNT + " < 13", away), "amqp:@out"))
        self.put("in", "x")
        self.assertEqual(self.get("out").body, "x")

    def test_a_message_that_ends_the_process_is_set_aside_and_its_neighbours_are_not(self):
        self.put("in", self.name + "killer", "a", "b")
        hangs = when("${body} contains 'killer'", {"log": "began"}, {"delay": {"constant": 600_000}})
        routes = route("amqp:@in?maximumDeliveries=3", hangs, body("${body} " + COUNT), "amqp:@out")
        for starts in range(40):  # Artemis does not count every lost connection
            self.start(routes)
            self.service.until(lambda n=starts: len(re.findall("] began|failed at", self.service.log())) > n, "it runs or is set aside")
            if "failed at" in self.service.log():
                break
            self.service.kill()
        self.assertEqual(self.dead(), "killer")
        self.logged("set aside: the broker has delivered it 6 times")
        for got, name in zip(self.bodies("out", 2), "ab", strict=True):
            self.assertRegex(got, name + " [123]$")

    def test_a_stop_returns_prefetched_messages_in_order_and_uncounted(self):
        self.put("in", *range(12))
        self.start(route("amqp:@in", "amqp:@out", {"delay": {"constant": 700}}))
        self.get("out")
        self.stop()
        self.put("out", "end")
        done = 1 + len(list(iter(lambda: self.get("out").body, "end")))
        rest = [self.get("in") for _ in range(done, 12)]
        self.assertEqual([(one.body, one.delivery_count) for one in rest], [(i, 0) for i in range(done, 12)])

    def test_a_forwarded_message_keeps_its_encoding_priority_and_expiration_unless_told_otherwise(self):
        self.start(route("amqp:@in", "amqp:@bare?keepEnvelope=false", "amqp:@kept", body("new"), "amqp:@new?keepEnvelope=false"))
        self.put("in", b"\x1f\x8b", inferred=True, content_encoding="gzip", priority=7, expiry_time=4_000_000_000)
        bare, kept, new = map(self.get, ("bare", "kept", "new"))
        self.assertEqual((bare.content_encoding, bare.priority, bare.expiry_time), ("gzip", 4, 0))
        self.assertEqual((kept.content_encoding, kept.priority, kept.expiry_time), ("gzip", 7, 4_000_000_000))
        self.assertNotEqual(new.content_encoding, "gzip")
        self.assertNotIn("E0827", self.service.log())

    def test_a_selector_leaves_the_other_messages(self):
        self.put("in", "us", properties={"region": "us"})
        self.put("in", "eu", properties={"region": "eu"})
        self.start(route("amqp:@in?selector=region='eu'", "amqp:@out"))
        self.assertEqual((self.get("out").body, self.get("in").body), ("eu", "us"))

    def test_a_wrong_selector_is_reported(self):
        self.start(route("amqp:@in?selector=a b c", "log:x"), ready=False)
        self.logged("refused the link")

    def test_durable_subscriptions_of_one_client_collect_while_it_is_away(self):
        routes = [route(f"amqp:topic:@news?clientId=@c&durableSubscriptionName={name}", body(name + "${body}"),
                        "amqp:@out") for name in "ab"]
        self.start(*routes)
        self.stop()
        self.start(door("send", "amqp:topic:@news"))
        self.post("send", "1")
        self.start(*routes)
        self.assertCountEqual(self.bodies("out", 2), ["a1", "b1"])

    def test_a_message_that_expires_while_it_is_prefetched_does_not_start(self):
        self.put("in", "first")
        gate = {"loop": {"doWhile": True, "simple": "${variable.global:open} == null", "steps": [{"delay": {"constant": 20}}]}}
        self.start(route("amqp:@in", {"log": "began"}, gate, "amqp:@out"), door("send", "amqp:@in?timeToLive=300"),
                   door("open", {"delay": {"constant": 400}}, {"setVariable": {"name": "global:open", "constant": "yes"}}))
        self.logged("began")
        self.post("send", "brief")
        self.put("in", "last")
        self.post("open", "x")
        self.assertEqual(self.bodies("out", 2), ["first", "last"])

    def test_delay_expiry_and_priority(self):
        self.start(door("late", "amqp:@out?deliveryDelay=1h"), door("brief", "amqp:@out?timeToLive=1"),
                   door("soon", "amqp:@out?deliveryDelay=100&priority=3&timeToLive=1h"))
        for name in ("late", "brief", "soon"):
            self.post(name, name)
        self.stop()
        got = self.get("out")
        self.assertEqual((got.body, got.priority, got.durable, got.expiry_time > 0), ("soon", 3, True, True))

    def test_sends_commit_with_the_message_or_not_at_all(self):
        self.start(route("amqp:@in?transacted=true&redeliveryDelay=5", body(COUNT), "amqp:@out", "amqp:@all?transacted=false",
                         when(COUNT + " == 1", FAIL), when(COUNT + " == 2", {"transacted": {"steps": [{"rollback": {}}]}})),
                   door("send", "amqp:@in?transacted=true"))
        self.post("send", "x")
        self.assertEqual((self.bodies("all", 3), self.get("out").body), (["1", "2", "3"], "3"))
        self.counted("commits_total", 2)
        self.stop()
        self.assert_empty("in")

    def test_a_transacted_route_forwards_exactly_once_through_kills(self):
        texts = [str(i) for i in range(90)]
        self.put("in", *texts)
        got = []
        for _ in range(3):
            self.start(route("amqp:@in?transacted=true&concurrentConsumers=3", "amqp:@out", {"delay": {"constant": 10}}))
            got += self.bodies("out", 30)
            self.service.kill()
        self.assertCountEqual(got, texts)
        self.assert_empty("out")
        self.assert_empty("in")

    def test_a_temporary_queue_connects_routes(self):
        self.start(door("send", "amqp:temp-queue:t"), route("amqp:temp-queue:t", "amqp:@out"))
        self.post("send", "x")
        self.assertEqual(self.get("out").body, "x")

    def test_poll_enrich_takes_one_message_at_a_time(self):
        self.put("in", "a", "b")
        self.start(door("take", {"pollEnrich": {"constant": "amqp:@in", "timeout": 20000}}))
        self.assertEqual([self.post("take", "x") for _ in "ab"], ["a", "b"])
        self.stop()
        self.assert_empty("in")


class Artemis(JmsBroker, Case):
    variable = "DROM_TEST_AMQP"
    dead_letters = "DLQ"

    def test_a_transaction_a_split_a_saga_and_a_dead_letter_channel_send_each_message_once(self):
        receiver = self.peer.create_receiver(self.name + "out", credit=100, options=AsQueue())

        def read():
            with contextlib.suppress(Timeout):
                one = receiver.receive(0.1)
                receiver.accept()
                fields = {name.replace("_HYPHEN_", "-"): value for name, value in one.properties.items()}
                yield Got(one.body if isinstance(one.body, str) else bytes(one.body), fields, one.id)
        check_seams(self, self.start, "amqp:@out?jmsMessageType=Bytes", read, 19.99)

    def test_a_split_a_transaction_and_a_saga_get_their_replies(self):
        service = route("amqp:@in", body("${uppercase()}"))
        check_replies(self, lambda *items: self.start(service, *items), "amqp:@in?requestTimeout=1m")

    def test_tracing_counts_against_no_limit(self):
        traced(self.start, door("send", header("h", "${body}"), "amqp:@out", {"removeHeader": "h"}))
        self.post("send", "x" * (128 * 1024 - 1))
        self.assertIn("traceparent", self.get("out").properties)

    def test_a_step_can_name_the_message(self):
        self.start(door("send", header("JMSMessageID", "${body}"), "amqp:@in"), route("amqp:@in", "amqp:@copy"),
                   door("direct", header("JMSMessageID", "${body}"), "amqp:@out"))
        for name in ("order-7", "ID:order-7"):
            self.post("direct", name)
            self.assertEqual(self.get("out").id, "ID:order-7")
        self.post("send", "order-7")
        self.assertNotIn("order-7", self.get("copy").id)

    def test_one_refused_send_rolls_the_transaction_back(self):
        self.start(door("fill", "amqp:small.@q"),
                   route("amqp:@in?transacted=true&redeliveryDelay=1h&sendTimeout=2s", "amqp:@out", "amqp:small.@q"))
        self.service.until(lambda: self.service.request("POST", "/fill", "x")[0] != 200, "the queue is full")
        self.put("in", "x")
        self.counted("retried_total", 1)
        self.stop()
        self.assert_empty("out")
        self.assertEqual(self.get("in").body, "x")

    def test_a_shared_subscription_delivers_each_message_once(self):
        for durable in ("true", "false"):
            source = f"amqp:topic:@{durable}?subscriptionShared=true&subscriptionName=@{durable}s&subscriptionDurable={durable}"
            self.start(door("send", f"amqp:topic:@{durable}"), route(source, "amqp:@out"), route(source, "amqp:@out"))
            for text in "abcd":
                self.post("send", text)
            self.assertCountEqual(self.bodies("out", 4), "abcd")
            self.stop()
            self.assert_empty("out")

    def test_a_wrong_password_does_not_become_an_anonymous_login(self):
        self.start(route("amqp:@in?username=u&password=swordfish", "log:x"))
        self.start(route("amqp:@in", "log:x"), url=self.url + "?jms.username=u&jms.password=herring", ready=False)
        self.service.until(lambda: "refused the login" in self.page("health/ready")[1], "health has the reason")
        self.assertNotIn("herring", self.service.log())

    def test_tls_checks_the_broker_and_presents_a_certificate(self):
        url, pem = os.environ["DROM_TEST_AMQP_TLS"], os.environ["DROM_TEST_AMQP_PEM"]
        both = f"trustStoreLocation={pem}&keyStoreLocation={pem}"
        by_address = url.replace("localhost", "127.0.0.1")
        for where, login in ((url, ""), (by_address + "?transport.verifyHost=false", "&username=u&password=swordfish")):
            self.start(door("send", f"amqp:@out?{both}{login}"), url=where)
            self.post("send", "x" * 400_000)
            self.assertEqual(self.get("out").body, "x" * 400_000)
        for options in (url, f"{by_address}&{both}"):
            self.refused(route("amqp:@in?testConnectionOnStartup=true&brokerUrl=" + options, "log:x"), "certificate")

    def test_failover_skips_dead_and_silent_addresses(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            urls = f"amqp://127.0.0.1:{free_port()},amqp://127.0.0.1:{silent.getsockname()[1]},{self.url}"
            self.start(route("amqp:@in", "amqp:@out"), url=f"failover:({urls})?failover.nested.transport.connectTimeout=700")
            self.put("in", "x")
            self.assertEqual(self.get("out").body, "x")

    def test_a_frozen_broker_is_noticed(self):
        self.start(route("amqp:@in", "amqp:@out"), url=self.url + "?amqp.idleTimeout=1500")
        with open(os.environ["DROM_TEST_AMQP_PID"]) as file:
            pid = int(file.read())
        os.kill(pid, signal.SIGSTOP)
        try:
            self.logged("idle-timeout")
        finally:
            os.kill(pid, signal.SIGCONT)
        self.put("in", "x")
        self.assertEqual(self.get("out").body, "x")

    def test_a_missing_queue_or_huge_headers_fail_only_their_message(self):
        self.start(door("missing", "amqp:missing.@q"), door("send", header("h", "${body}"), "amqp:@out"))
        self.post("missing", "x", status=503)
        self.logged("amqp:not-found")
        self.post("send", "x" * 600_000, status=400)
        self.post("send", "x")
        self.counted("connects_total", 1)

    def test_a_reply_keeps_the_type_of_the_id_and_a_lost_requester_blocks_nobody(self):
        self.start(route("amqp:@in", body("${header.JMSMessageID}|${header.CamelFileName}|${header[outbox.key]}|${header.JMSXUserID}")))
        self.put("in", "x", reply_to="missing.q")
        key = uuid.uuid4()
        self.put("in", "x", id=key, reply_to=self.name + "out", properties={"CamelFileName": "a", "outbox_DOT_key": "b", "JMSXUserID": "c"})
        reply = self.get("out")
        self.assertEqual((reply.correlation_id, reply.body), (key, f"ID:AMQP_UUID:{key}|||"))
        self.stop()
        self.assert_empty("in")

    def test_an_unreadable_message_reaches_the_error_handler(self):
        self.start({"errorHandler": {"deadLetterChannel": {"deadLetterUri": "amqp:@out"}}}, route("amqp:@in", body("ran"), "amqp:@out"))
        self.put("in", json.loads("[" * 70 + '"deep"' + "]" * 70))
        self.assertIn(b"deep", bytes(self.get("out").body))

    def test_more_dynamic_targets_than_cached_links(self):
        self.start(door("send", {"split": {"tokenize": ",", "steps": [{"toD": {"uri": "amqp:@q${body}", "cacheSize": 5}}]}}))
        self.post("send", ",".join(str(i % 140) for i in range(141)))
        self.assertEqual(self.bodies("q0", 2) + self.bodies("q139", 1), ["0", "0", "139"])
        self.counted("connects_total", 1)

    def test_a_request_does_not_expire_by_the_virtual_clock_of_drom_test(self):
        uri = f"amqp:{self.name}in?brokerUrl={self.url}"
        routes = [route("direct:a", uri), route(uri + "&redeliveryDelay=5", when(COUNT + " == 1", FAIL), body("re"))]
        case = {"name": "asks", "do": [{"send": {"to": "direct:a", "body": "x"}, "expect": {"body": "re"}}]}
        with open(self.data + "/a_test.yaml", "w") as file:
            json.dump({"inline": json.dumps(routes), "tests": [case]}, file)
        ended = subprocess.run([self.program, "test", file.name], env={**os.environ, "PN_TRACE_FRM": "1"}, capture_output=True, check=False)
        self.assertEqual(ended.returncode, 0, ended.stdout)
        self.assertIn(b"@modified(39) [delivery-failed=true", ended.stderr)

    def test_a_send_that_is_kept_in_a_table_stays_the_same_message(self):
        beans = [{"name": "db", "type": "drom.sqlite", "properties": {"file": self.data + "/db", "outbox": "sends"}}]
        unit = {"transacted": {"steps": [{"to": "sql:SELECT 1?outputHeader=rows"}, {"to": "amqp:@out"}]}}
        self.start({"beans": beans}, route("amqp:@in", unit), door("send", unit))
        for sent in ({"a": 1.5, "b": b"x"}, [1, "x"], b"bytes", "text"):
            self.put("in", sent)
            got = self.get("out")
            self.assertEqual((got.body, got.group_id, "eventId" in got.properties), (sent, None, True))
        self.post("send", "x", {"JMSXGroupID": "g"})
        self.assertIsNone(self.get("out").group_id)

    def test_a_group_is_the_key_in_an_outbox_and_parts_have_their_own_ids(self):
        beans = [{"name": "db", "type": "drom.sqlite", "properties": {"file": self.data + "/db", "outbox": "sends"}}]
        unit = {"transacted": {"steps": [{"to": "outbox:events"}]}}
        keep = {"transacted": {"steps": [{"to": "sql:SELECT 1?outputHeader=rows"}, {"to": "amqp:@kept"}]}}
        self.start({"beans": beans}, route("amqp:@in", {"removeHeader": "JMSXGroupID"}, "amqp:@free", unit),
                   route("outbox:events", {"split": {"tokenize": ",", "steps": [{"to": "amqp:@out"}, keep]}}))
        self.put("in", "a,b", group_id="g")
        self.assertIsNone(self.get("free").group_id)
        for queue in ("out", "kept"):
            first, second = self.get(queue), self.get(queue)
            self.assertEqual((first.group_id, second.group_id), ("g", "g"))
            self.assertNotEqual(first.id, second.id)

    def test_camels_beans_and_schemes(self):
        beans = [{"name": "plain", "type": "#class:org.apache.activemq.artemis.jms.client.ActiveMQConnectionFactory",
                  "properties": {"brokerURL": self.url.replace("amqp", "tcp"), "user": "u", "password": "swordfish"}},
                 {"name": "pool", "type": "#class:org.messaginghub.pooled.jms.JmsPoolConnectionFactory",
                  "properties": {"connectionFactory": "#bean:plain", "maxConnections": 5}},
                 {"name": "mq", "type": "#class:org.apache.camel.component.jms.JmsComponent", "properties": {"connectionFactory": "#pool"}}]
        self.start({"beans": beans}, route("jms:queue:@in", "activemq:@a"), route("activemq6:@a", "sjms2:@b"),
                   route("mq:@b", {"to": {"uri": "jms", "parameters": {"destinationType": "queue", "destinationName": "@out"}}}))
        self.put("in", "x")
        self.assertEqual(self.get("out").body, "x")


class Classic(JmsBroker, Case):
    variable = "DROM_TEST_ACTIVEMQ"
    dead_letters = "ActiveMQ.DLQ"

    def test_shared_subscriptions_stop_the_start(self):
        self.refused(route("amqp:topic:@t?subscriptionShared=true&subscriptionName=s", "log:x"),
                     "ActiveMQ Classic has no shared subscriptions")


class Rabbit(AnyBroker, Case):
    variable = "DROM_TEST_RABBITMQ"
    version = os.environ.get("DROM_TEST_RABBITMQ_VERSION", "3")
    is_old = version.startswith("3")
    prefix = "/amq/queue/" if is_old else "/queues/"
    reply_queues = ("named",)

    def setUp(self):
        super().setUp()
        self.manage("PUT", "in")
        self.manage("PUT", "out")

    def manage(self, method, queue):
        subprocess.run(["curl", "-fsS", "-X", method, "-H", "Content-Type: application/json", "-d", '{"durable": true}',
                        f"{os.environ['DROM_TEST_RABBITMQ_MANAGEMENT']}/api/queues/%2F/{self.name}{queue}"], check=True)

    @unittest.skipIf(is_old, f"needs RabbitMQ 4, and this is {version}: set DROM_PREFIX_RABBITMQ")
    def test_version_4_takes_any_name_and_a_topic_needs_no_subscriber(self):
        self.manage("PUT", "eu%2Fa%2Bb")
        self.start(door("queue", "amqp:@eu/a+b"), door("topic", "amqp:topic:@news.eu/a"), door("nobody", "amqp:topic:@nobody"),
                   route("amqp:@eu/a+b", "amqp:@out"), route("amqp:topic:@news.*", "amqp:@out"))
        for path in ("nobody", "queue", "topic"):
            self.post(path, path)
        self.assertCountEqual(self.bodies("out", 2), ["queue", "topic"])
        self.stop()
        queues = ["curl", "-fsS", os.environ["DROM_TEST_RABBITMQ_MANAGEMENT"] + "/api/queues?columns=name"]
        self.start(route("amqp:topic:/exchanges/missing/key", "log:x"), ready=False)
        self.logged("no exchange 'missing'")
        self.stop()
        self.start()
        self.service.until(lambda: b"drom.subscription" not in subprocess.check_output(queues), "no queue is left")

    def test_what_it_lacks_stops_the_start(self):
        for options, feature in (("transacted=true", "transactions"), ("selector=a=1", "selectors")):
            self.refused(route("amqp:@in?" + options, "log:x"), "RabbitMQ has no " + feature)

    def test_a_missing_queue_is_an_error_until_it_exists(self):
        self.start(door("send", "amqp:@late"))
        self.post("send", "lost", status=503)
        self.manage("PUT", "late")
        self.post("send", "x")
        self.assertEqual(self.get("late").body, "x")

    def test_a_request_is_told_to_name_its_reply_queue(self):
        self.start(route("platform-http:/ask", "amqp:@in"))
        self.post("ask", "x", status=503)
        self.logged("write replyTo and replyToType=Exclusive")

    def test_a_consumer_outlives_the_deletion_of_its_queue(self):
        self.start(route("amqp:@in", "amqp:@out"))
        self.manage("DELETE", "in")
        self.logged("amqp:not-found")
        self.manage("PUT", "in")
        self.put("in", "x")
        self.assertEqual(self.get("out").body, "x")

    def test_a_hopeless_message_is_not_dropped(self):
        self.put("in", "x")
        self.start(route("amqp:@in", POISON))
        self.logged("tried again and again")
        self.stop()
        self.assertEqual(self.get("in").body, "x")


if __name__ == "__main__":
    Case.program = sys.argv.pop()
    unittest.main(verbosity=2)

"""Routes with azure-servicebus:, by the real program against the mock. Argument: the program `drom`."""

import base64
import hmac
import json
import os
import subprocess
import sys
import urllib.parse
import uuid
from pathlib import Path
from unittest import mock

from amqp_peer.case import GATE, TRACE, PeerCase, body, main, route, throw, when
from amqp_peer.wire import Described, Float, Int, Short, Symbol, Timestamp, UInt, encode
from doctor import doctor
from jwt_issuer import Issuer
from seams import Got, check_seams, traced
from servicebus_mock import BUSY, KEY, SCHEDULED, ServiceBus

JSON = {"unmarshal": {"json": {}}}
FORCED = ("amqp:link:detach-forced", "The link was idle.")


def header(name, text):
    return {"setHeader": {"name": "CamelAzureServiceBus" + name, "simple": text}}


class Case(PeerCase):
    def setUp(self):
        super().setUp()
        self.serve(ServiceBus())
        self.out = self.peer.queue("out")

    def at(self, name="q", **options):
        return {"uri": f"azure-servicebus:{name}", "parameters": {"connectionString": self.peer.connection_string(), **options}}

    def to(self, name="out", **options):
        return {"to": self.at(name, **options)}

    def filled(self, texts, **settings):
        """The first letter of a message is its session."""
        queue = self.peer.queue("q", **settings)
        for text in texts:
            self.peer.put(queue, text.encode(), group=text[0] if queue.sessions else None)
        return queue

    def detach(self):
        self.peer.call(lambda: [link.detach(*FORCED) for link in self.peer.links()])


class Sending(Case):
    def test_the_quickstart_ships_each_order_once(self):
        queue = self.peer.queue("q", sessions=True, detects=True)
        self.peer.faults["confirm"] = [True]
        self.carry_quickstart(self.at(sessionEnabled=True), self.at(sessionEnabled=True, maxConcurrentCalls=20), queue.all)
        self.assertGreater(self.peer.counts["duplicate"], 0)
        self.assertEqual(len(queue.ids), 30)

    def test_a_transaction_a_split_a_saga_and_a_dead_letter_channel_send_each_message_once(self):
        def read():
            return [Got(one.body, one.application | {"Content-Type": one.content_type}, one.id) for one in self.out.all()]

        target = f"azure-servicebus:out?connectionString=RAW({self.peer.connection_string()})"
        check_seams(self, self.start, target, read, 19.99, target)

    def test_tracing_yields_where_the_properties_are_full(self):
        large = [{"setHeader": {"name": name, "constant": "x" * 32_750}} for name in "ab"]
        traced(self.start, route("platform-http:/send", *large, self.to()))
        self.assertEqual((self.post("/send")[0], set(self.out.all()[0].application)), (200, {"a", "b"}))

    def test_the_doctor_checks_key_and_entities_and_locks_nothing(self):
        self.filled(["a"])
        wrong = self.to("q", connectionString=self.peer.connection_string(key="d3Jvbmc="))
        report = doctor(sys.argv[1], [{"from": {**self.at(), "steps": [self.to(), self.to("missing"), wrong]}}])
        report.expect("E0703.*missing", "E0702.*azure-servicebus:q")
        self.assertIn("q exists", report.ok)
        self.start({"from": {**self.at(), "steps": [{"log": "count ${header.CamelAzureServiceBusDeliveryCount}."}]}})
        self.until_logged("count 0.")

    def test_options_and_camels_headers_become_properties(self):
        steps = header("CorrelationId", "c"), header("ApplicationProperties", '{"n": 1, "deep": [2]}')
        send = self.to("out//", messageId="id-${body}", subject="s", timeToLive="1m", partitionKey="p", replyTo="r")
        self.start(route("platform-http:/send", *steps, send))
        self.post("/send", "7", Traceparent=TRACE, Authorization="secret", CamelAzureServiceBusSubject="forged")
        (got,) = self.out.all()
        self.assertEqual((got.body, got.id, got.correlation_id, got.subject, got.reply_to), (b"7", "id-7", "c", "s", "r"))
        self.assertEqual((got.ttl, got.content_type, got.annotations["x-opt-partition-key"]), (60000, "application/json", "p"))
        self.assertEqual(got.application, {"n": 1, "deep": "[2]", "traceparent": TRACE, "Diagnostic-Id": TRACE})
        self.assertNotEqual(self.post("/send", "7" * 126)[0], 200)
        self.until_logged("messageId has more than 128 characters")

    def test_a_list_goes_in_batches_within_the_limits(self):
        premium = self.peer.queue("q", size_max=100 << 20, detects=True)
        self.start(
            route("platform-http:/q?maxBodySize=2MB", JSON, self.to("q", sessionId="s")),
            route("platform-http:/out", JSON, self.to()),
        )
        large, tiny = [letter * 500_000 for letter in "abc"], [str(n) for n in range(5000)]
        for items in large, tiny, []:
            self.assertEqual(self.post("/q", json.dumps(items))[0], 200)
        self.assertEqual(premium.transfers, [2, 1, 4500, 500])
        self.assertTrue(premium.texts() == large + tiny)
        self.assertNotEqual(self.post("/out", json.dumps(["small", large[0]]))[0], 200)
        self.until_logged("the limit is 262144")
        self.post("/out", json.dumps(["x" * 100_000] * 3))
        self.assertEqual(self.out.transfers, [2, 1])

    def test_a_send_waits_for_the_commit_and_survives_the_outbox(self):
        self.out.detects = True
        database = {"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/db", "outbox": "sends"}}
        more = {"setHeader": {"name": "CamelAzureServiceBusApplicationProperties", "json": {"n": 1}}}
        steps = [{"to": "sql:SELECT 1?outputHeader=one"}, more, header("Subject", "s"), self.to(), when("${header.fail} != null", throw())]
        self.start({"beans": [database]}, route("platform-http:/send", JSON, {"transacted": {"steps": steps}}))
        self.post("/send", '["never"]', fail="yes")
        self.post("/send", '["a", {"b": 1.10}]')
        self.until(lambda: len(self.out.all()) >= 2)
        got = [(one.text, one.subject, one.application["n"]) for one in self.out.all()]
        self.assertEqual(got, [("a", "s", 1), ('{"b":1.10}', "s", 1)])

    def test_the_parts_of_an_event_are_no_duplicates(self):
        self.out.detects = True
        self.start(
            {"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/db"}}]},
            route("platform-http:/send", {"transacted": {"steps": [{"to": "outbox:events"}]}}),
            route("outbox:events", {"split": {"tokenize": ",", "steps": [self.to()]}}),
        )
        self.post("/send", "a,b")
        self.until(lambda: self.out.texts() == ["a", "b"])

    def test_a_group_is_no_duplicate_of_its_event(self):
        self.out.detects = True
        group = {"correlationExpression": {"constant": "all"}, "aggregationStrategy": "text", "completionTimeout": 20}
        database = {"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/db"}}
        self.start(
            {"beans": [database, {"name": "text", "type": "drom.joinedText"}]},
            route("platform-http:/send", {"transacted": {"steps": [{"to": "outbox:events"}]}}),
            route("outbox:events", self.to(), {"aggregate": {**group, "steps": [body("group"), self.to()]}}),
        )
        self.post("/send", "a")
        self.until(lambda: self.out.texts() == ["a", "group"])

    def test_schedule_and_cancel(self):
        self.out.detects = True
        schedule = self.to(producerOperation="scheduleMessages", scheduledEnqueueTime="2099-01-01T01:00:00+01:00", messageId="${body}")
        self.start(
            route("platform-http:/schedule", JSON, schedule, body("${header.CamelAzureServiceBusSequenceNumber}")),
            route("platform-http:/soon", header("ScheduledEnqueueTime", "100ms"), schedule),
            route("platform-http:/cancel", self.to(producerOperation="cancelScheduledMessages", sequenceNumber="${body}")),
        )
        first, duplicate, several = (self.post("/schedule", text)[1] for text in ("1", "1", "[2,3]"))
        self.assertEqual([one.annotations[SCHEDULED] for one in self.out.scheduled.values()], [4070908800000] * 3)
        self.assertEqual([self.post("/cancel", one)[0] == 200 for one in (duplicate, "x", first, several)], [False, False, True, True])
        self.until_logged("dropped as a duplicate")
        self.assertEqual(self.out.scheduled, {})
        self.post("/soon", "4")
        self.until(lambda: self.out.texts() == ["4"])

    def test_the_virtual_clock_of_drom_test_does_not_reach_the_service(self):
        self.filled("")
        later = self.to(producerOperation="scheduleMessages", scheduledEnqueueTime="1h", timeToLive="2h")
        routes = [route("direct:a", self.to("q"), {"delay": {"constant": 86_400_000}}, later)]
        case = {"name": "sends", "do": [{"send": {"to": "direct:a", "body": "x"}, "expect": {"body": "x"}}]}
        file = self.folder / "a_test.yaml"
        file.write_text(json.dumps({"inline": json.dumps(routes), "tests": [case]}))
        before = self.peer.now(0)
        ended = subprocess.run([sys.argv[1], "test", file], capture_output=True, timeout=60)
        self.assertEqual(ended.returncode, 0, ended)
        (got,) = self.out.scheduled.values()
        self.assertTrue(before <= got.created <= self.peer.now(0))
        self.assertEqual((got.annotations[SCHEDULED] - got.created, got.expires - got.created), (3_600_000, 7_200_000))

    def test_a_session_is_offered_as_a_key(self):
        self.filled(["a1"], sessions=True)
        self.start(route(self.at(sessionEnabled=True), {"log": "key ${header[drom.sourceGroup]}."}))
        self.until_logged("key a.")

    def test_throttling_is_waited_out_and_keeps_the_order_of_a_session(self):
        queue = self.filled("abcde")
        self.peer.faults["send"] = [None, BUSY]
        self.peer.faults["settle"] = [BUSY]
        self.start(route(self.at(prefetchCount=20), self.to(sessionId="s")))
        self.until(lambda: not queue.all())
        self.assertEqual(self.out.texts(), list("abcde"))
        self.assertEqual((self.metric("drom_servicebus_throttled_total"), self.metric("drom_route_failed_total")), (2, 0))

    def test_a_silent_connection_is_replaced_after_the_timeout_of_the_connection_string(self):
        self.start(route("platform-http:/send", self.to(connectionString=self.peer.connection_string() + "OperationTimeout=00:00:02")))
        self.until(lambda: self.post("/send", "a")[0] == 200)
        self.peer.silence()
        self.until(lambda: self.post("/send", "b")[0] == 200)
        self.assertRegex(self.drom.log(), r"no answer from 'out' within (2s|1s|1\d{3}ms)")

    def test_an_idle_sender_renews_its_token_and_outlives_a_detach(self):
        self.peer.skew_s = -3600  # a slow machine lets no token expire
        self.peer.faults["put-token"] = [None, ("amqp:internal-error", "once")]
        self.start(route("platform-http:/send", self.to(tokenTimeToLive="1s")))
        self.until(lambda: self.peer.counts["put-token"] >= 3)
        self.assertEqual(self.peer.counts["attach"], 1)
        self.detach()
        self.assertEqual(self.post("/send", "a")[0], 200)
        self.peer.faults["send"] = [("amqp:unauthorized-access", "expired")]
        self.assertEqual(self.post("/send", "b")[0], 200)
        self.assertEqual(self.out.texts(), ["a", "b"])


class Receiving(Case):
    def test_properties_become_headers_and_steer_nothing(self):
        subscription, other = self.peer.topic("t", "s", "other")
        sent = {"servicebus.n": 1, "CamelAzureServiceBusSubject": "forged", "amqp.servicebus.sessionId": "forged", "Diagnostic-Id": TRACE}
        fields = {"id": "i", "subject": "s", "correlation_id": "c", "ttl": UInt(600000), "content_type": Symbol("text/plain")}
        self.peer.put(self.peer.entities["t"], b"a", application=sent, **fields)
        subscription.all()[0].expires = Timestamp(253402300800000)  # .NET's "never", rounded up
        names = "MessageId", "Subject", "DeliveryCount", "TimeToLive", "SessionId", "ExpiresAt"
        show = body("|".join(f"${{header.CamelAzureServiceBus{name}}}" for name in names))
        self.start(route(self.at("t", serviceBusType="topic", subscriptionName="s"), show, self.to()))
        self.until(lambda: not subscription.all())
        (got,) = self.out.all()
        self.assertRegex(got.text, r"^i\|s\|0\|600000\|\|.")
        self.assertEqual((got.id == "i", got.subject, got.ttl, got.correlation_id), (False, "s", 600000, "c"))
        self.assertEqual(got.application, {"servicebus.n": 1, "Diagnostic-Id": TRACE, "traceparent": TRACE})
        self.assertEqual(other.texts(), ["a"])

    def test_properties_keep_their_types_while_their_values_fit(self):
        kept = {
            "due": Described(Symbol("com.microsoft:datetime-offset"), 639_000_000_001_234_567),
            "wait": Described(Symbol("com.microsoft:timespan"), 50_000_000),
            "shop": uuid.uuid4(), "round": Short(2), "share": Float(0.5), "whole": 2.0, "at": Timestamp(5), "text": "7",
        }  # fmt: skip
        self.peer.put(self.peer.queue("q"), b"a,b", application={**kept, "grows": Int(1), "other": 1})
        database = {"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/db", "outbox": "sends"}}
        steps = [
            {"log": "due ${header.due}"},
            {"removeHeaders": {"pattern": "*", "excludePattern": "|".join([*kept, "grows"])}},
            {"setHeader": {"name": "grows", "json": 5_000_000_000}},
            {"split": {"tokenize": ",", "steps": [self.to()]}},
            {"transacted": {"steps": [{"to": "sql:SELECT 1?outputHeader=CamelOne"}, self.to()]}},
        ]
        self.start({"beans": [database]}, route(self.at(), *steps))
        self.until(lambda: len(self.out.all()) == 3)
        expected = {name: encode(value) for name, value in {**kept, "grows": 5_000_000_000}.items()}
        for got in self.out.all():
            self.assertEqual({name: encode(value) for name, value in got.application.items() if name != "eventId"}, expected)
        self.assertIn("due 2025-11-29T08:00:00.123", self.drom.log())

    def test_a_failed_message_is_abandoned_until_the_service_gives_up(self):
        queue = self.filled(["bad", "good"], deliveries_max=3)
        self.peer.put(queue, None, sections=[b"\xff\xff"])
        self.start(route(self.at(), when("${body} == 'bad'", throw()), self.to()))
        self.until(lambda: not queue.all())
        self.assertEqual(self.out.texts(), ["good"])
        dead = sorted((one.deliveries, one.application["DeadLetterReason"][:5]) for one in queue.dead.all())
        self.assertEqual(dead, [(0, "data:"), (3, "MaxDe")])

    def test_an_outage_of_the_target_keeps_locks_and_costs_no_delivery(self):
        self.peer.skew_s = -600  # so each lock looks as if it ended now
        queue = self.filled("abc", deliveries_max=1)
        source = self.at(requeueDelay="200ms", maxAutoLockRenewDuration="1ms", enableDeadLettering=True)
        self.start(route(source, when("${variable.global:open} == null", throw("not_connected")), self.to()))
        self.until(lambda: self.metric("drom_servicebus_locks_renewed_total") >= 3)
        self.assertEqual(self.drom.terminate(), 0)
        self.assertEqual(([one.deliveries for one in queue.all()], self.peer.locks), ([0, 0, 0], {}))

    def test_a_session_that_waits_for_its_target_holds_up_no_other(self):
        queue = self.filled(["a1", "a2", "b1", "b2"], sessions=True, deliveries_max=1)
        away = when("${body} == 'a1' && ${variable.global:open} == null", throw("transient"))
        self.start(route(self.at(sessionEnabled=True, prefetchCount=5, requeueDelay="10ms"), away,
                         self.to(keepEnvelope=False)))
        self.until(lambda: self.out.texts() == ["b1", "b2"])
        self.open_gate()
        self.until(lambda: not queue.all())
        self.assertEqual(self.out.texts(), ["b1", "b2", "a1", "a2"])

    def test_a_dead_letter_has_a_reason_and_a_description(self):
        self.filled(["short", "x" + "é" * 40_000])
        show = body("${header.CamelAzureServiceBusDeadLetterReason}|${header.CamelAzureServiceBusDeadLetterErrorDescription}")
        self.start(
            route(self.at(enableDeadLettering=True), throw("com.shop.Invalid", "${body}")),
            route(self.at(subQueue="DEAD_LETTER_QUEUE"), show, self.to()),
        )
        self.until(lambda: len(self.out.all()) == self.metric("drom_servicebus_dead_letters_total") == 2)
        self.assertRegex(self.out.texts()[0], r"^com.shop.Invalid: short\|.+: short")

    def test_a_dead_letter_names_its_route_and_origin(self):
        queue = self.filled(["short"])
        self.start(route(self.at(enableDeadLettering=True), throw("com.shop.Invalid", "${body}")))
        self.until(lambda: queue.dead.all())
        properties = queue.dead.all()[0].application
        self.assertEqual(properties["deadLetterRoute"], "route1")
        self.assertRegex(properties["deadLetterOrigin"], "^azure-servicebus:.")

    def test_locks_of_running_and_waiting_messages_are_renewed(self):
        self.peer.skew_s = -600  # so each lock looks as if it ended now
        queue = self.filled("abcde")
        self.start(route(self.at(prefetchCount=2), GATE, self.to()))
        self.until(lambda: self.metric("drom_servicebus_locks_renewed_total") >= 3)
        self.assertEqual([bool(one.link) for one in queue.all()], [True, True, True, False, False])
        self.peer.call(lambda: [link.detach(*FORCED) for link in self.peer.links() if link.node])
        self.peer.call(lambda: self.peer.unlock(list(self.peer.locks)[1], True))
        self.until(lambda: self.metric("drom_servicebus_locks_lost_total") == 1)
        self.open_gate()
        self.until(lambda: not queue.all())
        self.assertEqual(sorted(self.out.texts()), list("abcde"))

    def test_without_renewal_a_lost_lock_is_reported(self):
        queue = self.filled("a", lock_s=1, deliveries_max=100)
        self.start(route(self.at(maxAutoLockRenewDuration=0), {"log": "began"}, GATE))
        self.until_logged("began")
        self.until(lambda: not self.peer.locks)
        self.open_gate()
        self.until(lambda: not queue.all())
        self.until_logged("raise maxAutoLockRenewDuration")
        self.assertEqual(self.peer.counts["renew-lock"], 0)

    def test_a_message_is_completed_after_its_connection_was_lost(self):
        queue = self.filled("ab", lock_s=300)
        self.start(route(self.at(), {"log": "began"}, GATE, self.to()))
        self.until_logged("began")
        self.peer.cut()
        self.open_gate()
        self.until(lambda: not queue.all())
        self.assertEqual((self.out.texts(), self.peer.counts["update-disposition"]), (["a", "b"], 1))
        self.detach()
        self.peer.put(queue, b"c")
        self.until(lambda: self.out.texts() == ["a", "b", "c"])
        self.assertNotIn("idle", self.drom.log())

    def test_a_time_to_live_can_exceed_its_field(self):
        self.filled([])
        show = body("${header[amqp.servicebus.timeToLive]}")
        self.start(route("platform-http:/send", self.to("q", timeToLive="2400h")), route(self.at(), show, self.to()))
        self.post("/send")
        self.until(lambda: self.out.texts() == ["8640000000"])

    def test_a_shutdown_that_times_out_leaves_the_message(self):
        queue = self.filled("a", sessions=True)
        source = self.at(sessionEnabled=True, maxConcurrentCalls=2)
        self.start(route(source, {"log": "began"}, GATE), arguments=["--shutdown-timeout", "1"])
        self.until_logged("began")
        self.assertGreaterEqual(self.drom.terminate(), 0)
        self.assertNotIn("Sanitizer", self.drom.log())
        self.until(lambda: not self.peer.connections)
        self.assertEqual((queue.texts(), self.peer.locks), (["a"], {}))

    def test_a_stop_leaves_nothing_locked_and_loses_nothing(self):
        for mode in "PEEK_LOCK", "RECEIVE_AND_DELETE":
            texts = [f"{n:03}" for n in range(150)]
            queue, self.out = self.filled(texts), self.peer.queue("out")
            self.start(route(self.at(prefetchCount=200, serviceBusReceiveMode=mode), {"delay": {"constant": 50}}, self.to()))
            self.until(self.out.all)
            self.assertEqual(self.drom.terminate(), 0)
            self.assertEqual((self.out.texts() + queue.texts(), self.peer.locks), (texts, {}))
            self.assertFalse(any(one.deliveries for one in queue.all()))

    def test_receive_and_delete_does_not_wait_for_the_route(self):
        queue = self.filled("a")
        self.start(route(self.at(serviceBusReceiveMode="RECEIVE_AND_DELETE"), GATE))
        self.until(lambda: not queue.all())

    def test_an_open_group_keeps_its_messages_locked(self):
        queue = self.filled("abcde")
        group = {"correlationExpression": {"constant": "all"}, "aggregationStrategy": "GroupedBody", "completionSize": 3}
        self.start(route(self.at(), {"aggregate": {**group, "steps": [self.to()]}}))
        self.until(lambda: queue.texts() == ["d", "e"] and len(self.peer.locks) == 2)
        self.assertEqual((self.out.texts(), self.out.transfers), (["a", "b", "c"], [3]))

    def test_sessions_keep_their_order_through_failures(self):
        texts = [key + str(n) for n in range(6) for key in "abc"]
        fail = when("${body} endsWith '2' && ${header.CamelAzureServiceBusDeliveryCount} < 2", throw("transient"))
        for prefetch in 0, 3:
            queue, self.out = self.filled(texts, sessions=True), self.peer.queue("out")
            source = self.at(sessionEnabled=True, maxConcurrentCalls=2, prefetchCount=prefetch, requeueDelay="10ms")
            self.start(route(source, fail, self.to(keepEnvelope=False)))
            self.until(lambda queue=queue: not queue.all())
            self.assertEqual(sorted(self.out.texts(), key=lambda text: text[0]), sorted(texts))
            self.assertEqual(self.drom.terminate(), 0)

    def test_a_slow_session_keeps_its_lock_and_holds_up_no_other(self):
        self.peer.skew_s = -600
        queue = self.filled(["a1", "a2", "b1", "c1"], sessions=True)
        self.start(route(self.at(sessionEnabled=True, maxConcurrentCalls=2), when("${body} == 'a1'", GATE),
                         self.to(keepEnvelope=False)))
        self.until(lambda: self.out.texts() == ["b1", "c1"] and self.peer.counts["renew-session-lock"])
        queue.owners["a"].until = 0
        self.until(lambda: self.peer.counts["lock expired"])
        self.open_gate()
        self.until(lambda: not queue.all())
        self.assertEqual(self.out.texts()[2:], ["a1", "a1", "a2"])

    def test_no_free_session_is_no_error(self):
        self.peer.session_wait_s = 0
        queue = self.filled([], sessions=True)
        self.start(route(self.at(sessionEnabled=True), self.to()))
        self.until(lambda: self.peer.counts["no session"] > 300)  # more than there are link handles
        self.peer.session_wait_s = 65
        self.peer.put(queue, b"a", group="")
        self.until(self.out.all)
        self.assertEqual((self.page("/health/ready")[0], self.drom.terminate()), (200, 0))
        self.assertNotIn("Z warn", self.drom.log())


class JavaScript(Case):
    def test_microsofts_client_agrees_with_the_mock_and_the_connector(self) -> None:
        here = Path(__file__).parent
        modules = self.fetch("node_modules.sh", str(here / "package-lock.json"))
        for name in "q", "in", "out", "lists", "items":
            self.peer.queue(name, sessions=name in ("in", "out"))
        kept = {name: f"${{header[amqp.servicebus.{name}]}}" for name in ("subject", "replyTo", "replyToSessionId", "timeToLive")}
        message_id = "${header.CamelAzureServiceBusMessageId}"
        no_list = when("${body} contains 'no list'", throw("com.shop.Invalid", "${body}"))
        self.start(
            route(self.at("in", sessionEnabled=True), self.to(sessionEnabled=True, messageId="re-" + message_id, **kept)),
            route(self.at("lists", enableDeadLettering=True), no_list, JSON, self.to("items", messageId=message_id)),
        )
        command = ["node", here / "microsoft_client.js", self.peer.connection_string()]
        subprocess.run(command, env=os.environ | {"NODE_PATH": modules}, check=True, timeout=240)
        self.until(lambda: not any(one.messages or one.scheduled for one in self.peer.entities.values()))


class Access(Case):
    def test_a_token_of_entra_id_is_renewed_on_the_open_connection(self):
        context, authority = self.certificate()
        self.serve(ServiceBus(), context)
        self.peer.skew_s = -3600  # a slow machine lets no token expire
        queue, out, issuer = self.filled("a"), self.peer.queue("out"), Issuer(self, life_s=2)
        at = {"fullyQualifiedNamespace": f"127.0.0.1:{self.peer.port}", "sslCaLocation": authority}
        source = {"uri": "azure-servicebus:q", "parameters": at | {"credentialType": "AZURE_IDENTITY"}}
        variables = {"TENANT_ID": "t", "CLIENT_ID": "c", "CLIENT_SECRET": issuer.secret, "AUTHORITY_HOST": issuer.url}
        bean = {"beans": [{"name": "login", "type": "drom.entra"}]}
        with mock.patch.dict(os.environ, {"AZURE_" + name: value for name, value in variables.items()}):
            self.start(bean, route(source, {"to": {"uri": "azure-servicebus:out", "parameters": at | {"credentialsProvider": "login"}}}))
        self.until(lambda: len(self.peer.jwts) >= 6 and out.all())
        self.peer.put(queue, b"b")
        self.until(lambda: out.texts() == ["a", "b"])
        self.assertEqual(self.peer.counts["attach"], 2)

    def test_a_connection_string_follows_its_file(self):
        queue, file = self.filled("a"), self.folder / "access"
        file.write_text(self.peer.connection_string(key="d3Jvbmc="))
        source = self.at(connectionString="{{secret:access}}")
        self.start(route(source, {"log": "got"}), arguments=[f"-Ddrom.vault.secret.folder={self.folder}"])
        self.until_logged("InvalidSignature")
        file.write_text(self.peer.connection_string())
        self.until(lambda: not queue.all())

    def test_tls_with_a_finished_signature_and_an_entity_path(self):
        context, authority = self.certificate()
        self.serve(ServiceBus(), context)
        queue, scope = self.filled("a"), "sb%3A%2F%2F127.0.0.1%2Fq"
        signature = urllib.parse.quote_plus(base64.b64encode(hmac.digest(KEY.encode(), f"{scope}\n9999999999".encode(), "sha256")))
        token = f"SharedAccessSignature sr={scope}&sig={signature}&se=9999999999&skn=listen"
        text = f"endpoint=sb://127.0.0.1:{self.peer.port}/;SharedAccessSignature={token};EntityPath=q\n"
        self.start(route(self.at("", connectionString=text), {"log": "got"}))
        self.until_logged("certificate")
        self.assertEqual(self.peer.counts["put-token"], 0)
        self.start(route(self.at("", connectionString=text, sslCaLocation=authority), {"log": "got"}))
        self.until(lambda: not queue.all())

    def test_refusals_show_in_the_health_page(self):
        self.filled([], sessions=True)
        cases = {
            "InvalidSignature": self.at(connectionString=self.peer.connection_string(key=KEY + "x")),
            "'Listen' claim": self.at(connectionString=self.peer.connection_string("send")),
            "create the entity": self.at("missing", sessionEnabled=True),
            "must fit the entity": self.at(),
        }
        self.start(*(route(source, {"log": "got"}) for source in cases.values()))
        self.until(lambda: all(text in self.page("/health/ready")[1] for text in cases))
        self.assertEqual(self.page("/health/ready")[0], 503)
        self.assertNotIn(KEY[:8], self.drom.log() + self.page("/metrics")[1] + self.page("/health/ready")[1])

    def test_wrong_options_are_refused_with_a_hint(self):
        good = self.peer.connection_string()
        for expected, endpoint in {
            "RAW(": {"uri": f"azure-servicebus:q?connectionString={good}"},
            "unknown name in its part 1": self.at(connectionString=KEY),
            "needs either": self.at(connectionString=good + "SharedAccessSignature=x"),
            "is for the entity 'other'": self.at(connectionString=good + "EntityPath=other"),
            "a wrong OperationTimeout": self.at(connectionString=good + "OperationTimeout=1.00:00:00"),
            "Entra ID": self.at(credentialType="AZURE_IDENTITY"),
            "port 5671": self.at(amqpTransportType="AmqpWebSockets"),
            "give subscriptionName": self.at(serviceBusType="topic"),
            "subQueue": self.at("q/$management"),
        }.items():
            self.assertNotIn(KEY[:8], self.refused(expected, route(endpoint, {"log": "got"})))
        for more in "OperationTimeout=90", "operationtimeout=PT1M30S;;ConnectionIdleTimeout=00:01:00.000":
            self.assertEqual(self.validate(route(self.at(connectionString=good + more), {"log": "got"}))[0], 0)
        self.refused("add producerOperation", route("direct:a", self.to(scheduledEnqueueTime="1m")))
        steers = header("ProducerOperation", "scheduleMessages")
        self.refused("at the endpoint", route("direct:a", steers, self.to()))
        self.assertEqual(self.validate(route(self.at(), steers))[0], 0)
        self.assertEqual(self.validate(route(self.at(amqpTransportType="AMQP"), self.to(binary=True)))[0], 0)
        self.assertEqual(self.peer.counts, {})


if __name__ == "__main__":
    main()

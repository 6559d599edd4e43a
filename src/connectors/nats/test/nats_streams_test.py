"""JetStream as a target and as a source. Argument: the program `drom`."""

import unittest

from nats_support import PATIENCE_S, ROOT, Case, Nats, core, fails, route, served, source, stream, wait
from rig import slowed
from seams import BEANS, Got, check_seams, saga, transacted

OUT = {"to": stream("out")}
TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
KEY = {"drom.key": "k"}
# Fails at no cost of an attempt until something answers on `gate`.
GATE = {"to": {"uri": core("gate", transacted="false"), "pattern": "InOut"}}


class Streams(Case):
    def setUp(self):
        super().setUp()
        self.nats = Nats(self)
        self.nats.stream("in")
        self.nats.stream("out")

    def until_out(self, bodies):
        self.until(lambda: self.nats.bodies("out"), list(bodies))

    def until_unacknowledged(self, count):
        self.until(lambda: self.nats.consumer()["num_ack_pending"], count)

    def open_gate(self):
        return self.nats.listen("gate", lambda body: body)

    def test_the_quickstarts_orders_ship_once_through_kills(self):
        text = (ROOT / "examples/quickstart/orders.yaml").read_text().replace("to: direct:shipping", "to: " + stream("in"))
        text = text.replace("uri: direct:shipping", "uri: " + source(ackWait=slowed(500)))
        text = text.replace("uri: outbox:orders", "uri: outbox:orders?lease=" + slowed(500))
        orders = self.write(text.replace("outbox.eventId", "eventId").replace("outbox.key", "nats.messageKey"))
        for _ in range(3):
            drom = self.start(files=[orders], data=orders.parent)
            for _ in range(10):
                drom.post(
                    "orders",
                    '{"customer": "ada", "item": "tea"}',
                    traceparent=TRACE,
                    Authorization="secret",
                    **{"Content-Type": "application/json"},
                )
            drom.kill()
        self.nats.api("CONSUMER.DELETE.in.g")  # everything comes again
        drom = self.start(files=[orders], data=orders.parent)
        done = {"orders": 30, "outbox_unsent": 0, "shipments": 30, "inbox": 30}
        self.until(lambda: drom.json("/stats"), done)
        self.until(lambda: self.nats.consumer()["ack_floor"]["stream_seq"], 30)
        self.assertEqual(drom.json("/stats"), done)
        stored = self.nats.stored("in")
        self.assertEqual([message.headers["traceparent"] for message in stored], [TRACE] * 30)
        self.assertNotIn("secret", str(stored))

    def test_a_transaction_a_split_a_saga_and_a_dead_letter_channel_send_each_message_once(self):
        def read():
            return [Got(one.data, one.headers, one.headers["Nats-Msg-Id"]) for one in self.nats.stored("in")]

        check_seams(self, self.start, stream("in"), read)

    def test_a_step_can_name_the_message_but_no_caller_and_not_for_a_saga(self):
        name = {"setHeader": {"name": "Nats-Msg-Id", "simple": "${body}"}}
        undone = saga("s", {"action": stream("out"), "compensation": stream("out")}, {"steps": [fails("undone", "data")]})
        steps = {"plain": [name, OUT], "kept": [name, transacted(OUT)], "forged": [OUT], "undone": [name, undone]}
        drom = self.start(BEANS, *(served(path, *own) for path, own in steps.items()))
        for path in [*steps][:3] * 2 + ["undone"]:
            drom.post(path, path, **{"Nats-Msg-Id": "same"})
        drom.post("kept", "last")
        self.until(lambda: sorted(self.nats.bodies("out")), ["forged", "forged", "kept", "last", "plain", "undone", "undone"])

    def test_a_repeated_id_is_dropped_once_for_each_subject_and_that_is_told(self):
        sends = [
            {"to": stream(subject, jetstreamName="news", streamSubjects="news.>", messageId="${body}")} for subject in ("news.a", "news.b")
        ]
        drom = self.start(served("send", *sends, {"setBody": {"simple": "[${header[nats.duplicate]}]"}}))
        self.assertEqual([drom.post("send", body) for body in "xxy"], ["[]", "[true]", "[]"])
        self.assertEqual(self.nats.bodies("news"), list("xxyy"))
        self.assertIn("has dropped a message as a duplicate", drom.log())

    def test_equal_parts_of_a_split_are_no_duplicates(self):
        self.nats.add(["a,a"], eventId="one")
        self.start(route(source(), {"split": {"tokenize": ",", "steps": [OUT]}}, OUT))
        self.until_out(["a", "a", "a,a"])

    def test_control_headers_do_not_travel_and_odd_values_do(self):
        odd = {"lines": "a\r\nNats-Rollup: all", "empty": "", "padded": " a ", "lookalike": "drom.base64:YQ=="}
        self.start(
            route(
                source(),
                *({"setHeader": {"name": name, "constant": {"expression": value, "trim": False}}} for name, value in odd.items()),
                {"to": stream("mid", jetstreamName="mid")},
            ),
            route(
                stream("mid", jetstreamName="mid", durableName="g"),
                {
                    "setBody": {
                        "simple": "[${header.lines}|${header.empty}|${header.padded}|${header.lookalike}|${header.CamelNatsSubject}]"
                    }
                },
                {"removeHeaders": {"pattern": "*", "excludePattern": "plain"}},
                OUT,
            ),
        )
        self.nats.add("x", plain="a b", **{"Nats-Msg-Id": "theirs", "Nats-Expected-Stream": "in", "nats.subject": "forged"})
        self.until_out(["[" + "|".join(odd.values()) + "|mid]"])
        sent = self.nats.stored("mid")[0].headers
        self.assertEqual([name for name in sent if name.lower().startswith("nats")], ["Nats-Msg-Id"])
        self.assertNotIn("theirs", sent["Nats-Msg-Id"])
        self.assertEqual(self.nats.stored("out")[0].headers["plain"], "a b")

    def test_a_missing_or_full_stream_costs_no_attempt(self):
        self.nats.api("STREAM.DELETE.out")
        self.nats.add("abc", **KEY)
        drom = self.start(route(source(nackWait="1ms", maxDeliver=1, deadLetterSubject="dead", jetstreamName="in"), OUT))
        self.until_logged(drom, "no stream stores 'out'")
        self.nats.stream("out", max_msgs=1, discard="new")
        self.until_logged(drom, "maximum messages exceeded")
        self.nats.api("STREAM.UPDATE.out", name="out", discard="new")
        self.until_out("abc")
        self.assertEqual(self.nats.bodies("dead"), [])

    def test_a_duplicate_that_was_never_stored_is_no_confirmation_and_costs_no_attempt(self):
        under_way = b'{"error":{"code":409,"err_code":10158,"description":"duplicate message id is in process"}}'
        answers = [b'{"stream":"S","seq":10,"duplicate": true}', under_way, *[b'{"stream":"S","seq":0,"duplicate": true}'] * 2]
        sent = self.nats.listen("cluster", lambda _: answers.pop() if answers[1:] else answers[0])
        self.nats.add("a")
        self.start(route(source(nackWait="1ms", maxDeliver=1, deadLetterSubject="dead", jetstreamName="in"),
                         {"to": stream("cluster")}, OUT))
        self.until_out("a")
        self.assertEqual((len(answers), len({one.headers["Nats-Msg-Id"] for one in sent})), (1, 1))

    def test_a_message_that_vanishes_in_the_cluster_is_sent_again(self):
        sent = self.nats.listen("cluster", lambda _: b'{"stream":"S","seq":1}' if sent[1:] else b"")
        self.assertEqual(self.start(served("send", {"to": stream("cluster")})).post("send", "a"), "a")

    def test_a_server_that_does_no_work_is_left_for_the_next(self):
        both = {"servers": Nats(self, "# no JetStream").address + ",{{nats}}", "noRandomizeServers": "true"}
        self.nats.add("a")
        self.start(route(source(nackWait="1ms", **both), {"to": stream("out", **both)}))
        self.until_out("a")

    def test_a_message_that_is_too_large_fails_alone(self):
        self.nats.stream("small", max_msg_size=500)
        drom = self.start(served("out", OUT), served("small", {"to": stream("small")}))
        self.assertIn("the server takes 1048576", drom.post("out", "x" * (2**20 - 10)))
        self.assertIn("exceeds maximum", drom.post("small", "x" * 600))
        self.assertEqual(drom.post("out", "fits"), "fits")

    def test_an_unknown_code_for_one_message_holds_its_key_only_for_its_attempts(self):
        refusal = b'"error":{"code":400,"err_code":19999},'
        self.nats.listen("odd", lambda body: b'{%s"stream":"odd","seq":1}' % (refusal if body == b"bad" else b""))
        drom = self.start({"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/db"}}]},
                          served("in", {"to": "outbox:o?key=k"}), served("other", {"to": "outbox:o?key=other"}),
                          route("outbox:o?maximumAttempts=2&initialDelay=20ms&failurePolicy=skip", {"to": stream("odd")},
                                {"log": "sent ${body}"}))
        for body in "bad", "good":
            drom.post("in", body)
        self.until_logged(drom, "of key 'k' waits")
        drom.post("other", "passes")
        self.until_logged(drom, "sent good")

    def test_a_plain_subscriber_does_not_confirm_for_a_stream(self):
        self.nats.listen("nowhere", lambda _: b'{"ok": true}')
        drom = self.start(served("send", {"to": stream("nowhere", requestTimeout="300ms")}))
        self.assertIn("failed: ", drom.post("send", "a"))

    def test_bad_messages_become_dead_letters_even_at_the_size_limit(self):
        huge = "h" * (2**20 - 40)
        self.nats.add(["a", "bad", huge, "b"], **KEY)
        self.start(route(source(deadLetterSubject="dead.in", jetstreamName="in"), fails("bad", "data"), OUT))
        self.until_out("ab")
        self.until(lambda: self.nats.bodies("dead_in") == ["bad", huge])
        self.assertIn("no", self.nats.stored("dead_in")[0].headers["deadLetterReason"])
        self.until_unacknowledged(0)

    def test_after_a_kill_newer_messages_wait_for_the_unfinished_ones(self):
        self.nats.add("abc", **KEY)
        routes = route(source(ackWait="2s", nackWait="10ms"), GATE, OUT)
        first = self.start(routes)
        self.until_unacknowledged(3)
        first.kill()
        self.nats.add("de", **KEY)
        calls = self.open_gate()
        self.start(routes)
        self.until_out("abcde")
        self.assertEqual(b"".join(call.data for call in calls), b"abcde")

    def test_messages_that_return_in_another_order_are_sorted(self):
        self.nats.add("abcd", **KEY)
        self.nats.api("CONSUMER.DURABLE.CREATE.in.g", stream_name="in", config={"durable_name": "g", "ack_policy": "explicit"})
        taken = wait(wait(self.nats.client.jetstream().pull_subscribe_bind("g", "in")).fetch(3, PATIENCE_S))
        for message in reversed(taken):
            self.nats.request(message.reply, "-NAK")
        self.start(route(source(), OUT))
        self.until_out("abcd")

    def test_a_stop_returns_unfinished_messages_at_once(self):
        self.nats.add("abc", **KEY)
        routes = route(source(ackWait="1h", nackWait="10ms"), GATE, OUT)
        first = self.start(routes)
        self.until_unacknowledged(3)
        self.until(lambda: self.nats.consumer()["num_waiting"], 1)
        self.assertEqual(first.terminate(), 0)
        self.assertEqual(self.nats.consumer()["num_redelivered"], 0)  # none has gone to the pull of the stopped process
        self.open_gate()
        self.start(routes)
        self.until_out("abc")

    def test_a_route_that_is_slower_than_ack_wait_keeps_its_messages(self):
        self.nats.add("ab")
        count = {"setBody": {"simple": "${body}${header.CamelNatsDeliveryCounter}"}}
        self.start(
            route(source(ackWait="2s"), {"filter": {"simple": "${body} == 'a'", "steps": [{"delay": {"constant": 3000}}]}}, count, OUT)
        )
        self.until_out(["a1", "b1"])
        self.assertEqual(self.nats.consumer()["delivered"]["consumer_seq"], 2)

    def test_pulling_resumes_after_a_restart_of_the_server_and_a_deleted_consumer(self):
        self.start(route(source(ackWait="1s"), OUT))
        self.nats.add("a")
        self.until_out("a")
        self.nats.kill()
        self.nats.start()
        self.nats.add("b")
        self.until_out("ab")
        self.nats.api("CONSUMER.DELETE.in.g")
        self.nats.add("c")
        self.until_out("abc")  # the stream `out` drops a and b, which come again

    def test_a_consumer_that_would_lose_messages_is_refused(self):
        self.nats.api(
            "CONSUMER.DURABLE.CREATE.in.g", stream_name="in", config={"durable_name": "g", "ack_policy": "explicit", "max_deliver": 3}
        )
        self.assertIn("has max_deliver", self.command("doctor", route(source(), OUT)))
        self.assertIn("no stream stores 'other'", self.command("doctor", route("direct:a", {"to": stream("other")})))
        self.assertIn("the stream in does not store 'other'",
                      self.command("doctor", route("direct:a", {"to": stream("other", jetstreamName="in")})))
        self.until_logged(self.start(route(source(), OUT)), "has max_deliver")

    def test_headers_that_the_library_cannot_read_stop_nothing(self):
        wait(self.nats.client.publish("in", b"odd", headers={"first": "1", "empty": ""}))
        self.nats.add("a")
        self.start(route(source(deadLetterSubject="dead", jetstreamName="in"), OUT))
        self.until(lambda: sorted(self.nats.bodies("out") + self.nats.bodies("dead")), ["a", "odd"])


if __name__ == "__main__":
    unittest.main()

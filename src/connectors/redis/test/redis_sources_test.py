"""Streams, lists and channels. Argument: the program `drom`."""
import json
import pathlib
import socket

from http_mock import HttpMock
from redis_support import GATE, OUT, Case, Redis, bean, fails, main, pairs, route, served, to, uri
from rig import SLOWDOWN, slowed
from seams import Got, check_seams

QUICKSTART = pathlib.Path(__file__).resolve().parents[4] / "examples/quickstart/orders.yaml"
TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"


class Queue:
    """What streams and lists both promise."""

    def test_a_restart_after_a_kill_resumes_in_order(self):
        self.add("a", "b", "a")
        routes = route(self.source(claimIdle="1h"), *GATE, OUT)
        first = self.start(routes)
        self.until_list("begun", "a")
        self.until(self.unacknowledged, 3)
        first.kill()
        self.add("c")
        self.redis("RPUSH", "gate", "open")
        self.start(routes)
        self.until_list("out", "abac")
        self.until(self.unacknowledged, 0)

    def target(self, status, retry_after=""):
        def answer(request):
            server.calls.append(body := request.body.decode())
            return server.status(body), "", {"Retry-After": server.retry_after} if server.retry_after else {}

        server = self.enterContext(HttpMock(answer))
        server.calls, server.status, server.retry_after = [], status, retry_after
        return server, {"to": {"uri": f"http://127.0.0.1:{server.server_port}/in", "variableReceive": "ignored"}}

    def test_an_outage_costs_no_delivery_also_through_kills(self):
        target, call = self.target(lambda _: 503)
        self.add(*"abc")
        routes = route(self.source(deadLetterKey="dead", maxDeliveries=2, requeueDelay="1ms"), call, OUT)
        for _ in range(8):
            target.calls.clear()
            drom = self.start(routes)
            self.until(lambda: len(target.calls) > 3)
            drom.kill()
        target.status = lambda _: 200
        self.start(routes)
        self.until(lambda: sorted(self.redis.list("out")), list("abc"))
        self.assertEqual(self.dead(), [])

    def test_a_message_that_the_target_fails_on_is_given_up(self):
        _, call = self.target(lambda body: 500 if body == "bad" else 200)
        self.add("a", "bad", "b")
        self.start(route(self.source(deadLetterKey="dead", maxDeliveries=2, requeueDelay="1ms"), call, OUT))
        self.until(self.dead, ["bad"])
        self.until_list("out", "ab")

    def test_a_route_that_fails_every_message_gives_none_up(self):
        self.add("a", "a")
        self.start(route(self.source(deadLetterKey="dead", maxDeliveries=2, requeueDelay="300ms"), GATE[0], fails("a", "transient")))
        self.until(lambda: len(self.redis.list("begun")) > 4)
        self.assertEqual(self.dead(), [])

    def test_retry_after_delays_the_next_attempt(self):
        target, call = self.target(lambda body: 429 if body == "a" else 200, retry_after="3000")
        self.add("a")
        self.start(route(self.source(requeueDelay="1ms"), call, OUT))
        self.until(lambda: target.calls, ["a"])
        for sent in range(1, 6):
            self.add("b")
            self.until_list("out", "b" * sent)
        self.assertEqual(target.calls.count("a"), 1)

    def test_a_message_that_kills_the_process_is_set_aside(self):
        self.add("a", "killer", "b")
        hang = {"filter": {"simple": "${body} == 'killer'", "steps": GATE}}
        routes = route(self.source(deadLetterKey="dead"), hang, OUT)
        for runs in range(1, 7):
            drom = self.start(routes)
            self.until_list("begun", ["killer"] * runs)
            self.until(lambda: self.unacknowledged() >= 2)
            drom.kill()
        drom = self.start(routes)
        self.until(self.dead, ["killer"])
        self.until(self.unacknowledged, 0)
        self.assertEqual(set(self.redis.list("out")), {"a", "b"})
        self.assertIn("the process ended 6 times in a row", drom.log())
        self.assertEqual(self.redis("KEYS", "*crashes"), [])

    def test_a_second_process_on_the_host_leaves_the_messages_of_the_first(self):
        self.add("a", "b")
        first = self.start(route(self.source(claimIdle="1h", prefetchCount=2), *GATE, OUT))
        self.until(self.unacknowledged, 2)
        second = self.start(route(self.source(claimIdle="1h"), OUT))
        self.add("c")
        self.until_list("out", "c")
        self.assertEqual(second.terminate(), 0)
        self.assertEqual(self.redis.list("out"), ["c"])
        first.kill()
        self.start(route(self.source(claimIdle="1h"), OUT))
        self.until_list("out", "cab")

    def test_a_live_consumer_renews_and_a_dead_one_is_taken_over(self):
        self.add(*"abc")
        first = self.start(route(self.source(consumerName="one", claimIdle=slowed(400)), *GATE, OUT))
        self.until(self.unacknowledged, 3)
        self.until(lambda: first.metric("drom_source_lag"), [3])
        renewed = self.renewed_at()
        self.until(lambda: self.renewed_at() > renewed + 500 * SLOWDOWN)
        first.kill()
        second = self.start(route(self.source(consumerName="two", claimIdle=slowed(400)), OUT))
        self.until_list("out", "abc")
        self.until(lambda: second.metric("drom_redis_claimed_total"), [3])
        self.until(lambda: second.metric("drom_source_lag"), [0])

    def test_a_stop_hands_the_rest_over_at_once(self):
        self.add(*"abc")
        first = self.start(route(self.source(consumerName="one", claimIdle="1h", requeueDelay="1h"), fails("b", "transient"), OUT))
        self.until_list("out", "ac")
        second = self.start(route(self.source(consumerName="two", claimIdle="1h"), OUT))
        self.until(lambda: "blocked_clients:2" in self.redis("INFO", "clients"))
        self.assertEqual(second.terminate(), 0)
        self.assertEqual(self.redis.list("out"), ["a", "c"])
        self.assertEqual(first.terminate(), 0)
        self.start(route(self.source(consumerName="two", claimIdle="1h"), OUT))
        self.until_list("out", "acb")

    def test_hopeless_messages_become_dead_letters(self):
        self.add("bad", "weak", "good")
        drom = self.start(route(self.source(deadLetterKey="dead", maxDeliveries=3, requeueDelay="5ms"), GATE[0],
                                fails("bad", "data"), fails("weak", "transient"), OUT))
        self.until(self.dead, ["bad", "weak"])
        self.until_list("out", ["good"])
        self.until(self.unacknowledged, 0)
        self.assertEqual(sorted(self.redis.list("begun")), ["bad", "good", "weak", "weak", "weak"])
        self.assertEqual(drom.metric("drom_redis_dead_letters_total"), [2])

    def test_a_dead_letter_that_cannot_be_written_stays(self):
        self.redis("SET", "dead", "of another type")
        self.add("bad")
        drom = self.start(route(self.source(deadLetterKey="dead"), fails("bad", "data")))
        self.until(lambda: "cannot write to deadLetterKey" in drom.log())
        self.redis("DEL", "dead")
        self.until(self.dead, ["bad"])

    def test_reading_goes_on_after_a_restart_without_data(self):
        drom = self.start(route(self.source(), OUT))
        self.until(drom.ready)
        self.redis.kill()
        self.until(drom.ready, False)
        self.redis.start()
        self.add("a")
        self.until_list("out", "a")
        self.until(drom.ready)

    def test_a_full_server_can_be_drained(self):
        self.add("a", "b")
        if self.redis("TYPE", "in") == "stream":
            self.redis("XGROUP", "CREATE", "in", "g", 0)
        self.redis("CONFIG", "SET", "maxmemory", 1)
        drom = self.start(route(self.source(), {"log": "got ${body}"}))
        self.until(lambda: "got b" in drom.log())
        self.until(self.unacknowledged, 0)

    def test_messages_in_a_group_stay_unacknowledged(self):
        group = {"correlationExpression": {"constant": "k"}, "aggregationStrategy": "joined", "completionSize": 3, "steps": [OUT]}
        self.start(bean("joined", "drom.joinedText", delimiter="+"), route(self.source(), {"aggregate": group}))
        self.add(*"abcde", key="k")
        self.until_list("out", ["a+b+c"])
        self.until(self.unacknowledged, 2)

    def test_large_messages_fit_the_reply_limit_one_by_one(self):
        bodies = ["a", "b", *(letter * 60_000 for letter in "cdef")]
        self.add(*bodies)
        self.start(route(self.source(maxReplySize="100KB"), OUT))
        self.until(lambda: set(self.redis.list("out")) == set(bodies))

    def test_a_message_above_the_reply_limit_moves_whole_and_the_others_run_once(self):
        large = [letter * 200_000 for letter in "xyz"]
        self.add("a", "b", large[0], "c", large[1], "d")
        drom = self.start(route(self.source(maxReplySize="100KB", deadLetterKey="dead"), OUT))
        self.until_list("out", "abcd")
        self.until(lambda: "blocked_clients:1" in self.redis("INFO", "clients"))
        self.add(large[2], "e")
        self.until_list("out", "abcde")
        self.until(self.unacknowledged, 0)
        self.assertTrue(self.dead() == large)
        self.assertEqual(drom.metric("drom_redis_dead_letters_total"), [3])
        self.assertIn("larger than maxReplySize", drom.log())


class Streams(Queue, Case):
    def source(self, **options):
        return uri("XREADGROUP", key="in", group="g", **options)

    def add(self, *bodies, key=""):
        return [self.redis("XADD", "in", "*", "body", body, "drom.key", key) for body in bodies]

    def unacknowledged(self):
        return self.redis("XPENDING", "in", "g")[0]

    def test_a_transaction_a_split_a_saga_and_a_dead_letter_channel_send_each_message_once(self):
        def read():
            return [Got(one["body"].encode(errors="surrogateescape"), one) for one in self.redis.entries("in")]
        check_seams(self, self.start, uri("XADD", key="in"), read)

    def renewed_at(self):
        stream = self.redis("XINFO", "STREAM", "in", "FULL")
        group = stream[stream.index("groups") + 1][0]
        return group[group.index("pending") + 1][0][2]

    def dead(self):
        return [entry["body"] for entry in self.redis.entries("dead")]

    def leave_pending(self, name, count):
        self.redis("XGROUP", "CREATE", "in", "g", 0)
        self.redis("XREADGROUP", "GROUP", "g", name, "COUNT", count, "STREAMS", "in", ">")

    def test_many_suspects_do_not_wait_one_after_the_other(self):
        bodies = [str(n) for n in range(500)]  # 0.25 s for each would outlast the patience of `until`
        ids = self.add(*bodies)
        self.leave_pending("gone", 500)
        self.redis("XCLAIM", "in", "g", "gone", 0, *ids, "RETRYCOUNT", 2, "JUSTID")
        self.start(route(self.source(consumerName="gone"), OUT))
        self.until_list("out", bodies)

    def test_new_entries_of_a_key_wait_for_those_of_another_name(self):
        ada, bob = self.add("1", "2", key="ada"), self.add("x", key="bob")
        self.leave_pending("gone", 3)
        self.add("3", key="ada")
        self.add("y", key="bob")
        self.add("free", key="eve")
        drom = self.start(route(self.source(claimIdle="1h"), OUT))
        self.until_list("out", ["free"])
        self.redis("XACK", "in", "g", *bob)
        self.until_list("out", ["free", "y"])
        self.assertEqual(drom.terminate(), 0)
        self.redis("XCLAIM", "in", "g", "gone", 0, *ada, "JUSTID")
        self.add("4", key="ada")
        self.start(route(self.source(consumerName="new", claimIdle="1s", prefetchCount=1), OUT))
        self.until_list("out", ["free", "y", *"1234"])

    def test_entries_under_the_host_name_are_resumed_whatever_their_count(self):
        ids = self.add("a")
        name = socket.gethostname() + "/work"
        self.leave_pending(name, 1)
        self.redis("XCLAIM", "in", "g", name, 0, *ids, "RETRYCOUNT", 50, "JUSTID")
        self.start({"route": {"id": "work", **route(self.source(claimIdle="1h", deadLetterKey="dead"), OUT)}})
        self.until_list("out", "a")

    def test_the_key_of_an_entry_is_offered_to_targets(self):
        self.add("a", key="k")
        self.add("b")
        self.start(route(self.source(), {"setBody": {"simple": "${body}${header[drom.sourceGroup]}"}}, OUT))
        self.until_list("out", ["ak", "b"])

    def test_the_quickstarts_orders_ship_once_through_kills(self):
        text = QUICKSTART.read_text().replace("to: direct:shipping", "to: " + uri("XADD", key="in"))
        text = text.replace("uri: direct:shipping", "uri: " + self.source())
        text = text.replace("uri: outbox:orders", "uri: outbox:orders?lease=" + slowed(500))
        orders = self.write(text.replace("outbox.eventId", "eventId").replace("outbox.key", "redis.messageKey"))
        for _ in range(3):
            drom = self.start(files=[orders], data=orders.parent)
            for _ in range(10):
                drom.post("orders", '{"customer": "ada", "item": "tea"}', traceparent=TRACE, Authorization="secret",
                          **{"Content-Type": "application/json"})
            drom.kill()
        self.redis("XGROUP", "DESTROY", "in", "g")  # everything comes again
        drom = self.start(files=[orders], data=orders.parent)
        done = {"orders": 30, "outbox_unsent": 0, "shipments": 30, "inbox": 30}
        self.until(lambda: drom.json("/stats"), done)
        self.until(lambda: self.redis("XINFO", "GROUPS", "in")[0][-1] + self.unacknowledged(), 0)
        self.assertEqual(drom.json("/stats"), done)
        self.assertEqual({entry["traceparent"] for entry in self.redis.entries("in")}, {TRACE})
        self.assertNotIn("secret", str(self.redis.entries("in")))

    def test_fields_become_headers_or_a_map_but_do_not_steer(self):
        travels = {"body": "x", "traceparent": TRACE, "drom.header": "named body", "drom.key": "k"}
        self.redis("XADD", "in", "*", *sum(travels.items(), ()), "CamelRedis.Command", "DEL", "Cookie", "c")
        self.redis("XADD", "in", "*", "sensor", "7")
        self.start(route(self.source(), to("XADD", key="copy")))
        self.until(lambda: self.redis.entries("copy"), [travels, {"body": '{"sensor":"7"}', "Content-Type": "application/json"}])

    def test_deleted_pending_entries_are_counted_as_lost(self):
        ids = self.add(*"abc")
        self.redis("XGROUP", "CREATE", "in", "g", 0)
        for name in ("me", "other", "other"):
            self.redis("XREADGROUP", "GROUP", "g", name, "COUNT", 1, "STREAMS", "in", ">")
        self.redis("XTRIM", "in", "MINID", ids[2])
        self.redis("XDEL", "in", *self.add("never read"))
        drom = self.start(route(self.source(consumerName="me", claimIdle=slowed(100)),
                                to("RPUSH", key="out", value="${body}${header[redis.deliveryCount]}")))
        self.until_list("out", ["c2"])
        self.until(self.unacknowledged, 0)
        self.assertEqual(drom.metric("drom_redis_lost_total"), [2])

    def test_a_dead_letter_names_its_reason_route_and_origin(self):
        self.add("bad")
        drom = self.start({"route": {"id": "work", **route(self.source(deadLetterKey="dead"), fails("bad", "data"))}})
        self.until(self.dead, ["bad"])
        (letter,) = self.redis.entries("dead")
        self.assertEqual((letter["deadLetterKind"], letter["deadLetterRoute"]), ("data", "work"))
        self.assertRegex(letter["deadLetterOrigin"], r"^redis:.*\bin\b")
        self.assertIn(f"the entry {letter['deadLetterId']} moves to 'dead': {letter['deadLetterReason']}", drom.log())

    def test_large_entries_of_a_dead_consumer_move_beside_the_stream(self):
        self.add("x" * 200_000, "a", key="k")
        self.redis("XADD", "in", "*", *range(9000))
        self.leave_pending("gone", 3)
        self.add("b", key="k")
        self.start(route(self.source(maxReplySize="100KB", claimIdle=slowed(400)), OUT))
        self.until_list("out", "ab")
        self.until(self.unacknowledged, 0)
        long, wide = self.redis.entries("in:dead")
        self.assertEqual((len(long["body"]), len(json.loads(wide["deadLetterFields"]))), (200_000, 9000))

    def test_entries_that_were_trimmed_unread_are_reported_once(self):
        self.add("a")
        self.leave_pending("me", 1)
        self.redis("XACK", "in", "g", self.redis("XRANGE", "in", "-", "+")[0][0])
        self.add(*"bcdef")
        self.redis("XTRIM", "in", "MAXLEN", 2)
        drom = self.start(route(self.source(trim="true", claimIdle=slowed(400)), OUT))
        for text in "gh":
            self.until(lambda: self.redis("XLEN", "in"), 0)
            self.add(text)
        self.until_list("out", "efgh")
        self.assertEqual(drom.metric("drom_redis_lost_total"), [3])
        self.assertIn("3 entries were deleted before they were read", drom.log())

    def test_a_replica_that_takes_over_reports_only_what_it_loses(self):
        replica = Redis(self, f"replicaof 127.0.0.1 {self.redis.port}")
        routes = route(self.source(trim="true", claimIdle=slowed(400)), OUT)
        first = self.start(routes)
        self.until(lambda: len(replica("XINFO", "GROUPS", "in")), 1)
        self.add(*"abc")
        self.until(lambda: (replica.list("out"), replica("XLEN", "in")), (list("abc"), 0))
        first.kill()
        self.redis = replica
        replica("REPLICAOF", "NO", "ONE")
        self.add(*"de")
        replica("XTRIM", "in", "MAXLEN", 1)
        drom = self.start(routes)
        self.until_list("out", "abce")
        self.assertEqual(drom.metric("drom_redis_lost_total"), [1])

    def test_a_source_that_can_open_but_not_read_is_not_ready(self):
        self.redis("ACL", "SETUSER", "default", "-xreadgroup")
        drom = self.start(route(self.source(), OUT))
        self.until(lambda: pairs(self.redis("ACL", "LOG")[0])["count"] >= 3)
        self.assertFalse(drom.ready())
        self.assertNotIn("works again", drom.log())
        self.redis("ACL", "SETUSER", "default", "+xreadgroup")
        self.until(drom.ready)

    def test_a_group_loses_only_what_is_trimmed_after_its_creation(self):
        self.redis("XGROUP", "CREATE", "in", "early", 0, "MKSTREAM")
        self.add(*"abc")
        self.redis("XTRIM", "in", "MAXLEN", 1)
        drom = self.start(*(route(uri("XREADGROUP", key="in", group=group), OUT) for group in ("early", "late")))
        self.until_list("out", "cc")
        self.assertEqual(sorted(drom.metric("drom_redis_lost_total")), [0, 2])

    def test_trimming_keeps_what_any_group_needs(self):
        ids = self.add(*"abcd")
        self.redis("XGROUP", "CREATE", "in", "slow", ids[0])
        self.redis("XREADGROUP", "GROUP", "slow", "x", "COUNT", 1, "STREAMS", "in", ">")
        self.start(route(self.source(trim="true", claimIdle=slowed(200)), OUT))
        self.until_list("out", "abcd")
        self.until(lambda: self.redis("XLEN", "in"), 3)
        self.redis("XACK", "in", "slow", ids[1])
        self.until(lambda: self.redis("XLEN", "in"), 2)
        self.redis("XGROUP", "DESTROY", "in", "slow")
        self.until(lambda: self.redis("XLEN", "in"), 0)

    def test_a_group_that_is_destroyed_during_a_read_misses_nothing(self):
        self.add("old")
        drom = self.start(route(self.source(autoOffsetReset="latest"), OUT))
        self.until(lambda: "blocked_clients:1" in self.redis("INFO", "clients"))
        self.redis("DEL", "in")
        self.add("new")
        self.until_list("out", ["new"])
        self.until(lambda: "the group was gone" in drom.log())

    def test_an_entry_whose_reply_was_lost_is_read_again(self):
        self.start(route(self.source(consumerName="me", claimIdle=slowed(100)), OUT))
        self.until(self.unacknowledged, 0)
        self.redis("XADD", "new", "*", "body", "a")
        self.redis("XGROUP", "CREATE", "new", "g", 0)
        self.redis("XREADGROUP", "GROUP", "g", "me", "STREAMS", "new", ">")
        self.redis("RENAME", "new", "in")
        self.until_list("out", "a")

    def test_keys_keep_their_order_through_failures_and_concurrency(self):
        for number in range(90):
            self.add(number, key=number % 3)
        self.start(route(self.source(concurrentConsumers=8, requeueDelay="1ms"), {"delay": {"simple": "${random(3)}"}},
                         {"validate": {"simple": "${random(5)} > 0"}}, to("RPUSH", key="out${header[redis.messageKey]}")))
        for key in range(3):
            self.until_list(f"out{key}", map(str, range(key, 90, 3)))


class Lists(Queue, Case):
    def source(self, **options):
        return uri("BLMOVE", key="in", **options)

    def add(self, *bodies, **_):
        self.redis("RPUSH", "in", *bodies)

    def unacknowledged(self):
        return sum(self.redis("LLEN", key) for key in self.redis("KEYS", "in:working:*"))

    def renewed_at(self):
        return int(self.redis("ZRANGE", "in:working", 0, 0, "WITHSCORES")[1])

    def dead(self):
        return self.redis.list("dead")

    def test_the_right_side_serves_lpush_and_java_data_is_no_text(self):
        self.redis("LPUSH", "in", "a", b"\xac\xed\0\5", "b")
        self.start(route(self.source(side="RIGHT", deadLetterKey="dead"), OUT))
        self.until_list("out", "ab")
        self.until(lambda: len(self.dead()), 1)

    def test_poll_enrich_takes_one_at_a_time(self):
        self.add(*"abc")
        drom = self.start(served("next", {"pollEnrich": {"constant": self.source(), "timeout": 30000}}))
        self.assertEqual([drom.post("next"), drom.post("next")], ["a", "b"])
        self.assertEqual(drom.terminate(), 0)
        self.assertEqual(self.redis.list("in"), ["c"])


class Channels(Case):
    def test_subscriptions_return_after_a_restart(self):
        note = to("RPUSH", key="out", value="${header[CamelRedis.Pattern]}|${header[CamelRedis.Channel]}|${body}")
        drom = self.start(route(uri("SUBSCRIBE", channels="a,b"), note), route(uri("PSUBSCRIBE", channels="n.*"), note),
                          served("say", to("PUBLISH", channel="${header.to}")))
        for _ in range(2):
            self.until(lambda: (self.redis("PUBSUB", "NUMPAT"), len(self.redis("PUBSUB", "CHANNELS"))), (1, 2))
            for channel in ("b", "other", "n.1"):
                drom.post("say", "hi", to=channel)
            self.until(lambda: sorted(self.redis.list("out")), ["n.*|n.1|hi", "|b|hi"])
            self.redis.kill()
            self.redis.start()

    def test_the_received_channel_is_data_also_in_a_captured_send(self):
        block = [{"to": "sql:INSERT INTO t VALUES (1)"}, to("PUBLISH"), to("RPUSH", key="out", value="${header[CamelRedis.Channel]}")]
        drom = self.start(bean("db", "drom.sqlite", file="{{data}}/db", outbox="sends", init="CREATE TABLE t (n)"),
                          route(uri("PSUBSCRIBE", channels="*"), {"transacted": {"steps": block}}))
        self.until(lambda: self.redis("PUBLISH", "a", "x"), 1)
        self.until(lambda: "'channel' of PUBLISH has no value" in drom.log())
        self.until_list("out", "a")

    def test_a_burst_waits_for_a_slow_route(self):
        drom = self.start(route(uri("SUBSCRIBE", channels="a", prefetchCount=2), *GATE, OUT))
        self.until(drom.ready)
        bodies = [f"{number:01000}" for number in range(100)]
        for body in bodies:
            self.redis("PUBLISH", "a", body)
        self.redis("RPUSH", "gate", "open")
        self.until_list("out", bodies)


if __name__ == "__main__":
    main()

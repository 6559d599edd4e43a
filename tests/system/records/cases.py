"""What the generated records of law.py do not reach: expressions, options, changed lists, and the rows of the last release."""

import gzip
import json
import re
import subprocess

from amqp_peer.case import body, route, throw, when
from brokers import BrokerCase, Kafka, RabbitMq, Record, Redis
from releases import released_program

TWICE = Record(b"x", b"k", (("h-n", b"1"), ("h-n", b"2")))
STOCK = [Record(b"1,2", b"tea"), Record(b"3,4", b"milk"), Record(b"5,6", b"rum")]
BATCH = "&batching=true&maxPollRecords=3&batchingIntervalMs=60000"
LOSE = "&keepEnvelope=false"
JSON = [{"unmarshal": {"json": {}, "allowNullBody": True}}, {"marshal": {"json": {}}}]


def split(*steps, expression="${body}"):
    return {"split": {"simple": expression, "steps": list(steps)}}


def group(*steps, **options):
    return {"aggregate": {"correlationExpression": {"constant": "all"}, "aggregationStrategy": "GroupedBody", "completionSize": 3,
                          "steps": list(steps), **options}}


class Cases(BrokerCase):
    def passed(self, broker, records, count, *steps, options="", **database):
        """The records that arrive at the broker's target, and the log."""
        drom, got = self.start(route(broker.source("r") + options, *steps), **database), []
        broker.send(records)
        drom.until(lambda: got.extend(record for _, record in broker.read()) or len(got) >= count, "the records")
        return got, drom.log()

    def test_without_the_envelope_an_expression_reads_the_oldest_of_a_repeated_header(self):
        kafka = Kafka(self)
        got, _ = self.passed(kafka, [TWICE], 1, body("${header.h-n}"), {"to": kafka.target}, options=LOSE)
        self.assertEqual(got[0].body, b"1")

    def test_it_reads_the_latest_also_behind_an_outbox_and_all_are_sent(self):
        kafka = Kafka(self)
        drom = self.start(route(kafka.source("r"), body("${header.h-n}"), {"to": "outbox:o"}),
                          route("outbox:o", body("${body}${header.h-n}"), {"to": kafka.target}))
        kafka.send([TWICE])
        self.assertEqual(drom.until(kafka.read, "the record")[0][1], Record(b"22", b"k", TWICE.headers))

    def test_a_group_that_is_one_record_has_its_correlation_key(self):
        join = {"setBody": {"simple": "${bodyAs(String)}!"}}
        for key, strategy, steps, option in (
            (b"all", "String", [], ""), (b"all", "GroupedBody", [join], ""), (b"tea", "String", [], "&key=${header.kafka.KEY}"),
            (b"own", "String", [{"setHeader": {"name": "kafka.KEY", "constant": "own"}}], ""), (b"rum", "UseLatest", [], ""),
            (None, "String", [{"removeHeader": {"name": "kafka.KEY"}}], ""),
        ):
            with self.subTest(strategy=strategy, steps=steps, option=option):
                kafka = Kafka(self)
                got, _ = self.passed(kafka, STOCK, 1, group(*steps, {"to": kafka.target + option}, aggregationStrategy=strategy))
                self.assertEqual([one.key for one in got], [key])

    def test_groups_that_mix_keys_have_one_key_behind_an_outbox(self):
        repository = {"beans": [{"name": "groups", "type": "drom.sqlAggregationRepository"}]}
        for stored in {}, {"aggregationRepository": "groups"}:
            with self.subTest(**stored):
                kafka, got = Kafka(self), []
                step = group({"to": "outbox:o"}, aggregationStrategy="String", completionSize=2, **stored)
                drom = self.start(repository, route(kafka.source("r"), step), route("outbox:o", {"to": kafka.target}))
                kafka.send([*STOCK, STOCK[2]])
                drom.until(lambda kafka=kafka, got=got: got.extend(one.key for _, one in kafka.read()) or len(got) == 2, "the groups")
                self.assertEqual(got, [b"all", b"all"])
                drom.terminate()

    def test_a_batch_that_is_one_record_has_one_key(self):
        for stored in False, True:
            with self.subTest(stored=stored):
                kafka, text = Kafka(self), body("${bodyAs(String)}!")
                relay = [route("outbox:o", {"to": kafka.target})] * stored
                drom = self.start(route(kafka.source("r") + BATCH, text, {"to": "outbox:o" if stored else kafka.target}), *relay)
                kafka.send(STOCK)
                key = drom.until(kafka.read, "the batch")[0][1].key
                self.assertEqual(key.decode(), re.search(r"groupId=([^&]+)", kafka.source("r"))[1])
                drom.terminate()

    def test_a_step_replaces_all_values_of_a_header(self):
        kafka = Kafka(self)
        got, _ = self.passed(kafka, [TWICE], 1, {"setHeader": {"name": "h-n", "constant": "3"}}, {"to": kafka.target})
        self.assertEqual(got[0].headers, (("h-n", b"3"),))

    def test_a_captured_send_keeps_a_repeated_header(self):
        kafka = Kafka(self)
        block = {"transacted": {"steps": [{"to": "sql:SELECT 1?outputHeader=CamelOne"}, {"to": kafka.target}]}}
        self.assertEqual(self.passed(kafka, [TWICE], 1, block,  outbox="sends")[0], [TWICE])

    def test_an_operator_replaces_all_values_of_a_header_of_a_dead_event(self):
        kafka = Kafka(self)
        drom = self.start(route(kafka.source("r"), {"to": "outbox:o"}),
                          route("outbox:o", when("${header.h-n} != '3'", throw()), {"to": kafka.target}))
        kafka.send([TWICE])
        edit = [self.program, "dlq", "edit", "--key", "k", "--header", "h-n=3", "--url", self.folder / "db"]
        drom.until(lambda: subprocess.run(edit, capture_output=True, check=False).returncode == 0, "the event is dead, and edited")
        self.assertEqual(drom.until(kafka.read, "the record")[0][1].headers, (("h-n", b"3"),))

    def test_this_release_and_the_last_read_the_rows_of_each_other(self):
        old = released_program(self.folder)
        for writer, reader in ((old, self.program), (self.program, old)):
            kafka = Kafka(self)
            drom = self.start(route(kafka.source("r"), {"to": "outbox:o"}, {"log": "stored " + kafka.place}), program=writer)
            kafka.send([TWICE])
            drom.until_match(r"\] stored " + kafka.place)
            drom.stop()
            drom = self.start(route("outbox:o", {"to": kafka.target}), program=reader)
            self.assertEqual(drom.until(kafka.read, "the record")[0][1].headers, TWICE.headers)
            drom.stop()

    def test_a_part_reads_its_own_key(self):
        kafka = Kafka(self)
        got, log = self.passed(kafka, STOCK, 3, split(body("${header.kafka.key}"), {"to": kafka.target}), options=BATCH)
        self.assertEqual(got, [Record(one.key, one.key) for one in STOCK])
        self.assertNotIn("E08", log)

    def test_the_pieces_of_a_record_of_a_batch_have_its_key(self):
        kafka = Kafka(self)
        got, log = self.passed(kafka, STOCK, 6, split(split({"to": kafka.target})), options=BATCH)
        self.assertEqual(got, [Record(piece, one.key) for one in STOCK for piece in one.body.split(b",")])
        self.assertNotIn("E0827", log)

    def test_a_list_that_was_sorted_before_its_split_gets_a_warning(self):
        kafka = Kafka(self)
        _, log = self.passed(kafka, STOCK[::-1], 3, {"sort": {"simple": "${body}"}}, split({"to": kafka.target}), options=BATCH)
        self.assertRegex(log, "E0827.*was changed")

    def test_parts_that_are_collected_again_have_their_own_keys(self):
        collect = {"split": {"simple": "${body}", "aggregationStrategy": "GroupedBody", "steps": [body("${body}!")]}}
        wanted = [Record(one.body + b"!", one.key) for one in STOCK]
        for options, around in ((BATCH + LOSE, list), (BATCH, list), ("", lambda steps: [group(*steps)])):
            for sends in (lambda step: step, split):
                kafka = Kafka(self)
                got, log = self.passed(kafka, STOCK, 3, *around([collect, sends({"to": kafka.target})]), options=options)
                self.assertEqual(got, wanted)
                self.assertNotIn("E0827", log)

    def test_a_sorted_list_that_is_sent_whole_gets_a_warning(self):
        kafka = Kafka(self)
        _, log = self.passed(kafka, STOCK, 3, body("${reverse()}"), {"to": kafka.target}, options=BATCH)
        self.assertRegex(log, "E0827.*was changed")

    def test_a_whole_list_is_sent_with_the_envelopes_of_its_records(self):
        records = [TWICE, Record(None, b"gone"), Record(b"y")]
        for options, shape in ((BATCH, lambda send: send), ("", lambda send: group(send))):
            kafka = Kafka(self)
            self.assertEqual(self.passed(kafka, records, 3, shape({"to": kafka.target}), options=options)[0], records)

    def test_a_step_before_the_split_counts_for_all_parts(self):
        kafka = Kafka(self)
        steps = [{"removeHeader": "kafka.key"}, {"setHeader": {"name": "h-n", "constant": "3"}}, split({"to": kafka.target})]
        got, _ = self.passed(kafka, [*STOCK[:2], TWICE], 3, group(*steps))
        self.assertEqual({(one.key, one.headers) for one in got}, {(None, (("h-n", b"3"),))})

    def test_a_parsed_tombstone_stays_one_and_an_empty_list_gets_a_warning(self):
        kafka = Kafka(self)
        got, log = self.passed(kafka, [Record(b"[]", b"a"), Record(None, b"b")], 3, JSON[0], {"to": kafka.target},
                               JSON[1], {"to": kafka.target})
        self.assertCountEqual([one.body for one in got], [b"[]", None, None])
        self.assertRegex(log, "E0827.*empty list")

    def test_marshal_can_write_a_tombstone_as_a_value(self):
        kafka = Kafka(self)
        got, log = self.passed(kafka, [Record(None, b"b")], 1, JSON[0], {"marshal": {"json": {}, "allowNullBody": False}},
                               {"to": kafka.target})
        self.assertEqual(got, [Record(b"null", b"b")])
        self.assertNotIn("E08", log)

    def test_a_record_keeps_its_time(self):
        kafka, rabbit = Kafka(self), RabbitMq(self)
        drom = self.start(route(kafka.source("r"), {"to": rabbit.target}, {"to": kafka.target}))
        kafka.send([Record(b"x")], timestamp=1_700_000_000_123)
        self.assertEqual(drom.until(kafka.raw, "the record")[0].timestamp()[1], 1_700_000_000_123)
        self.assertEqual(rabbit.raw()[0][0].timestamp, 1_700_000_000)

    def test_a_body_that_was_unpacked_has_no_content_encoding(self):
        rabbit = RabbitMq(self)
        packed = Record(gzip.compress(b"x"), properties=(("content_encoding", "gzip"),))
        got, _ = self.passed(rabbit, [packed], 1, {"unmarshal": {"gzipDeflater": {}}}, {"to": rabbit.target})
        self.assertEqual(got, [Record(b"x")])

    def test_a_dead_letter_keeps_its_reply_address_if_it_is_no_request(self):
        rabbit = RabbitMq(self)
        letters = {"deadLetterChannel": {"deadLetterUri": rabbit.target + "&exchangePattern=InOnly"}}
        drom = self.start({"errorHandler": letters}, route(rabbit.source("r"), throw()))
        rabbit.send([Record(b"x", properties=(("correlation_id", "c1"), ("reply_to", "answers")))])
        got = drom.until(rabbit.raw, "the dead letter")[0][0]
        self.assertEqual((got.correlation_id, got.reply_to), ("c1", "answers"))

    def test_options_set_each_property_and_win_over_those_that_are_kept(self):
        rabbit = RabbitMq(self)
        options = "&contentEncoding=br&appId=till&userId=guest&priority=2&overrideTimestamp=2026-01-01T00:00:00Z"
        drom = self.start(route(rabbit.source("r"), {"to": rabbit.target + options}))
        rabbit.send([Record(b"x", properties=(("priority", 5), ("message_id", "m"), ("delivery_mode", 1)))])
        got = drom.until(rabbit.raw, "the message")[0][0]
        self.assertEqual((got.content_encoding, got.app_id, got.user_id, got.priority, got.timestamp, got.message_id, got.delivery_mode),
                         ("br", "till", "guest", 2, 1767225600, "m", 1))

    def test_a_loss_that_is_meant_or_made_up_for_is_not_reported(self):
        rabbit, redis = RabbitMq(self), Redis(self)
        steps = [{"to": rabbit.target + "&keepEnvelope=false"}, {"setHeader": {"name": "h-t", "simple": "${header[rabbitmq.type]}"}},
                 {"to": redis.target}, {"to": rabbit.target}]
        self.assertNotIn("E0827", self.passed(rabbit, [Record(b"x", properties=(("type", "Paid"),))], 2, *steps)[1])

    def test_redis_reports_a_null_field_and_a_list_as_one_key(self):
        redis = Redis(self)
        at, key = f"redis:{redis.address}?command=", redis.place
        drom = self.start(route("platform-http:/set", JSON[0], {"to": at + f"HMSET&key={key}&values=${{body}}"}),
                          route("platform-http:/key", JSON[0], {"to": at + "DEL&key=${body}"}),
                          route("platform-http:/keys", JSON[0], {"to": at + "DEL&keys=${body}"}))
        for path, content, warned in (("set", {"a": None}, 1), ("set", {"a": ""}, 1), ("key", [key], 2), ("keys", [key], 2)):
            self.assertEqual(drom.request("POST", "/" + path, json.dumps(content))[0], 200)
            drom.until(lambda warned=warned: len(re.findall(r"warning .* E08", drom.log())) == warned, f"{warned} warnings")
        self.assertFalse(redis.client.exists(key))

"""Routes with aws2-sns:, by the real program against moto."""

import json
import sys

from amqp_peer.case import TRACE, body, route
from doctor import doctor, sending
from emulated import Emulated, cached_client, header, served, text
from seams import traced

FAILED = b"""<PublishBatchResponse><PublishBatchResult><Successful/><Failed><member><Id>0</Id><Code>%s</Code>
<SenderFault>%s</SenderFault></member></Failed></PublishBatchResult></PublishBatchResponse>"""


class Publishing(Emulated):
    server = "DROM_TEST_AWS2_SNS"

    def setUp(self):
        super().setUp()
        self.sns = cached_client("sns", self.emulator)

    def topic(self, name, **queues):
        """Each queue is subscribed, raw or not."""
        ending = ".fifo" if name.endswith(".fifo") else ""
        arn = self.sns.create_topic(Name=self.prefix + name, Attributes={"FifoTopic": "true"} if ending else {})["TopicArn"]
        for queue, raw in queues.items():
            self.queue(queue + ending)
            target = self.attributes(queue + ending)["QueueArn"]
            self.sns.subscribe(TopicArn=arn, Protocol="sqs", Endpoint=target, Attributes={"RawMessageDelivery": str(raw).lower()})
        return arn

    def publish(self, name, **options):
        return {"to": self.endpoint("aws2-sns:" + ("" if name.startswith("arn:") else self.prefix) + name, **options)}

    def test_the_quickstart_ships_each_order_once(self):
        target = self.publish(self.topic("t.fifo", q=False))["to"]
        source = self.at("q.fifo", unwrapSns=True, visibilityTimeout=2, maxMessagesPerPoll=10)
        self.carry_quickstart(target, source, lambda: self.counts("q.fifo") != (0, 0))

    def test_a_transaction_a_split_a_saga_and_a_dead_letter_channel_send_each_message_once(self):
        self.expect_seams(self.publish(self.topic("t.fifo", q=True))["to"])

    def test_a_dead_letter_without_room_for_its_reason_arrives_with_its_own_headers(self):
        self.expect_full_dead_letter(self.publish(self.topic("t", dead=True))["to"])

    def test_tracing_yields_where_the_message_is_full(self):
        traced(self.start, route("platform-http:/send", self.publish(self.topic("t", q=True), maximumMessageSize=1024)))
        self.assertEqual(self.post("/send", "x" * 980)[0], 200)
        self.assertEqual(set(self.take("q", 1)[0]["MessageAttributes"]), {"Content-Type"})

    def test_boto3_reads_what_is_published_raw_and_wrapped(self):
        self.topic("t", raw=True, wrapped=False)
        steps = header("CamelAwsSnsSubject", "ü" * 120), self.publish("t", subject="unused", messageKey="k")
        self.start(served("/send", *steps, body("${header.CamelAwsSnsMessageId}")))
        content = "a+b & <c> %41 ü\n"
        _, sent = self.post("/send", content.encode(), traceparent=TRACE)
        (raw,) = self.take("raw", 1)
        self.assertEqual((raw["Body"], raw["MessageAttributes"]["traceparent"]["StringValue"]), (content, TRACE))
        wrapped = json.loads(self.bodies("wrapped", 1)[0])
        self.assertEqual((wrapped["Message"], wrapped["MessageId"], wrapped["Subject"]), (content, sent, "ü" * 99))
        self.assertEqual(wrapped["MessageAttributes"]["drom.key"]["Value"], "k")

    def test_the_source_reads_what_boto3_publishes_raw_and_wrapped(self):
        arn = self.topic("t", raw=True, wrapped=False, kept=False)
        self.sns.publish(TopicArn=arn, Message="m", Subject="s", MessageAttributes={"eventId": text("e"), "drom.key": text("k")})
        show = "${body} ${header.eventId} ${header.CamelAwsSqsMessageKey}"
        self.start(
            route(self.at("raw", unwrapSns=True), {"log": "raw " + show}),
            route(self.at("wrapped", unwrapSns=True), {"log": "wrapped " + show + " ${header.CamelAwsSqsNotification[Subject]}"}),
            route(self.at("kept"), {"log": "kept ${body[Type]}"}),
        )
        for expected in ("raw m e k", "wrapped m e k s", "kept Notification"):
            self.until_logged(expected)

    def test_creates_and_subscribes_and_reports_failures(self):
        self.queue("q.fifo")
        create = {"autoCreateTopic": True, "subscribeSNStoSQS": True, "queueArn": self.attributes("q.fifo")["QueueArn"]}
        send = self.publish("t.fifo", messageKey="k", **create)
        self.start(served("/send", send), served("/binary", header("escape", "\x1b"), send), served("/missing", self.publish("missing")))
        self.assertIn("the topic does not exist", self.post("/missing")[1])
        self.assertIn("the limit is 262144", self.post("/send", "x" * 2**18)[1])
        for code, by_sender in (b"InternalError", b"false"), (b"InvalidParameter", b"true"):
            self.peer.hooks["PublishBatch"] = lambda *_, entry=(code, by_sender): (200, FAILED % entry)
            self.assertIn("failed with " + code.decode(), self.post("/send")[1])
        sent = []  # moto cannot deliver a binary attribute
        self.peer.hooks["PublishBatch"] = lambda request, _: sent.append(request) or (200, FAILED % (b"InvalidParameter", b"true"))
        self.post("/binary")
        self.assertIn(b"Value.BinaryValue=Gw%3D%3D", sent[0])
        self.peer.hooks.clear()
        self.post("/send", "m")
        (got,) = self.take("q.fifo", 1)
        self.assertEqual((json.loads(got["Body"])["Message"], got["Attributes"]["MessageGroupId"]), ("m", "k"))

    def test_the_doctor_finds_a_missing_topic_and_one_without_subscribers(self):
        self.topic("good", q=True)
        targets = [self.publish(name) for name in ("good", self.topic("lonely"), "missing")] + [self.publish("new", autoCreateTopic=True)]
        report = doctor(sys.argv[1], [sending(*targets)]).expect("E0704.*lonely.*no subscription", "E0703.*missing")
        self.assertIn("good' exists", report.ok)
        self.assertEqual(set(self.peer.calls), {"ListTopics", "ListSubscriptionsByTopic"})

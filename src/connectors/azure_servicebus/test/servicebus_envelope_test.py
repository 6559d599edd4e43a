"""What a message keeps when `azure-servicebus:` passes it on, against the mock. Argument: the program `drom`."""

from amqp_peer.case import main, route
from amqp_peer.wire import Symbol, UInt
from servicebus_test import Case


class Envelope(Case):
    def test_a_forwarded_message_keeps_its_encoding_and_its_other_properties_unless_told_otherwise(self):
        kept = self.peer.queue("kept")
        self.peer.put(self.peer.queue("q"), b"\x1f\x8b", subject="s", reply_to="r", ttl=UInt(600000), content_encoding=Symbol("gzip"))
        self.start(route(self.at(), self.to(keepEnvelope=False), self.to("kept", to="far")))
        self.until(kept.all)
        got = [(one.content_encoding, one.subject, one.reply_to, one.ttl, one.to) for one in self.out.all() + kept.all()]
        self.assertEqual(got, [("gzip", None, None, None, None), ("gzip", "s", "r", 600000, "far")])
        self.assertNotIn("E0827", self.drom.log())


if __name__ == "__main__":
    main()

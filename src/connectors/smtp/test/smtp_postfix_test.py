"""Mails to a strict Postfix: its greeting, its login only with TLS, and three recipients for each mail. Argument: the program `drom`."""

import email
import email.policy
import os
import sys
from pathlib import Path

from amqp_peer.case import PeerCase, body, main, route, trying
from doctor import doctor, sending

if "DROM_TEST_POSTFIX" not in os.environ:
    SERVERS = Path(__file__).parents[4] / "tests/support/with_servers.sh"
    if os.geteuid() != 0:
        print("Postfix starts only as root")
        sys.exit(77)
    os.execve(SERVERS, [SERVERS, sys.executable, "-B", *sys.argv], os.environ | {"DROM_SERVERS": "postfix"})

POSTFIX = Path(os.environ["DROM_TEST_POSTFIX_DIR"])
STARTTLS = {"caFile": str(POSTFIX / "cert.pem"), "mail.smtp.starttls.enable": True}
LOGIN = {"username": "ann", "password": "s3cr:et"}
SHORT_NAME = {"mail.smtp.localhost": "app"}


def mail(**options):
    uri = "smtp://127.0.0.1:" + os.environ["DROM_TEST_POSTFIX"]
    return {"to": {"uri": uri, "parameters": {"from": "shop@example.com", "to": "ops@example.com", **options}}}


def mailing(path, **options):
    return trying(path, mail(**options), body("sent"))


def to_list(**options):
    return {"setHeader": {"name": "To", "simple": "${header.list}"}}, mail(useHeaderRecipients=True, **options)


def addresses(names):
    return [name + "@example.com" for name in names.split()]


class Postfix(PeerCase):
    def mails(self):
        """All that Postfix has taken since the last call: a copy for each recipient."""
        queues = [POSTFIX / "queue" / name for name in ("incoming", "active")]
        self.drom.until(lambda: not any(file for queue in queues for file in queue.iterdir()), "the queue is empty")
        out = []
        for file in POSTFIX.glob("mail/new/*"):
            out.append(email.message_from_bytes(file.read_bytes(), policy=email.policy.default))
            file.unlink()
        return out

    def recipients(self):
        return sorted(got["Delivered-To"] for got in self.mails())

    def ask(self, path, names=""):
        return self.post("/" + path, list=", ".join(addresses(names)))[1].replace("\n", " ")

    def test_the_greeting(self):
        self.start(mailing("default"), mailing("named", **{"mail.smtp.localhost": "app.example.com"}), mailing("short", **SHORT_NAME))
        self.assertEqual(self.ask("default"), "sent")
        self.assertRegex(self.mails()[0]["Received"], r"^from (\[127.0.0.1\]|[\w-]+\.\S+) ")
        self.assertEqual(self.ask("named"), "sent")
        self.assertRegex(self.mails()[0]["Received"], "^from app.example.com ")
        self.assertRegex(self.ask("short"), "^denied: .*refused the greeting app .504.*mail.smtp.localhost")

    def test_a_login(self):
        self.start(mailing("tls", **STARTTLS, **LOGIN), mailing("wrong", **STARTTLS, username="bo", password="x"),
                   mailing("plain", **LOGIN))
        self.assertEqual([self.ask("tls"), self.ask("tls")], ["sent"] * 2)
        self.assertEqual(["Authenticated sender: ann" in got["Received"] for got in self.mails()], [True] * 2)
        self.assertRegex(self.ask("wrong"), "^denied: .*535")
        self.assertNotIn("E0821", self.drom.log())
        for _ in range(2):
            self.assertRegex(self.ask("plain"), "^denied: .*E0821")
        self.assertEqual(self.mails(), [])
        self.assertRegex(self.drom.log(), "E0821.*offers no login")
        self.assertEqual(self.metric("drom_guesses_total"), 2)

    def test_a_strict_project_sends_nothing_without_its_login(self):
        self.start(mailing("plain", **LOGIN))
        for _ in range(2):
            self.assertRegex(self.ask("plain"), "^denied: .*offers no login")
        self.assertEqual(self.mails(), [])

    def test_more_recipients_than_the_server_takes_at_once(self):
        self.start(trying("all", *to_list(**STARTTLS, **LOGIN), body("sent")),
                   route("platform-http:/some", *to_list(**{"mail.smtp.sendpartial": True}), body("${header.CamelMailRefusedRecipients}")))
        self.assertEqual(self.ask("all", "a b c d e f g"), "sent")
        mails = self.mails()
        self.assertEqual(sorted(got["Delivered-To"] for got in mails), addresses("a b c d e f g"))
        self.assertEqual({(got["Message-ID"], len(got["To"].addresses)) for got in mails}, {(mails[0]["Message-ID"], 7)})
        for names, expected in [("a b c d busy", "^transient: .*refused busy@example.com .450"), ("a full b", "^transient: .*mailbox full"),
                                ("a b c d e f unknown", "^rejected: .*refused unknown@example.com .550.*sendpartial")]:
            self.assertRegex(self.ask("all", names), expected)
            self.assertEqual(self.recipients(), [], names)
        for names in ("a b c d e f unknown", "unknown a b c d e f"):
            self.assertEqual(self.ask("some", names), '["unknown@example.com"]')
            self.assertEqual(self.recipients(), addresses("a b c d e f"))
        self.assertRegex(self.ask("all", "a b c late"), "^transient: .*451.*for the first 3 of 4 recipients")
        self.assertEqual(self.recipients(), addresses("a b c"))

    def test_doctor(self):
        self.start(mailing("a"))
        doctor(sys.argv[1], [sending(mail(**STARTTLS, **LOGIN), mail(**{"from": "unknown@example.com"}))]).expect()
        doctor(sys.argv[1], [sending(mail(**SHORT_NAME), mail(**LOGIN))]).expect("warning.*the greeting app", "warning.*offers no login")
        self.assertEqual(self.mails(), [])


if __name__ == "__main__":
    main()

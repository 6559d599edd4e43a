"""Mails to Exim, read by Python's email package; and to a scripted server, for what Exim does not do. Argument: the program `drom`."""

import base64
import email
import email.policy
import json
import os
import socket
import subprocess
import sys
import threading
from pathlib import Path

from amqp_peer.case import PeerCase, body, main, route, trying
from doctor import doctor, sending
from rig import until
from seams import BEANS, Got, check_seams, saga, transacted
from service import PATIENCE_S, free_port

if "DROM_TEST_SMTP" not in os.environ:
    SERVERS = Path(__file__).parents[4] / "tests/support/with_servers.sh"
    os.execve(SERVERS, [SERVERS, sys.executable, "-B", *sys.argv], os.environ | {"DROM_SERVERS": "smtp"})

PORT, TLS_PORT = os.environ["DROM_TEST_SMTP"].split()
EXIM = Path(os.environ["DROM_TEST_SMTP_DIR"])
PLAIN = f"smtp://127.0.0.1:{PORT}"
TRUSTING = {"caFile": str(EXIM / "cert.pem")}
STARTTLS = {**TRUSTING, "mail.smtp.starttls.enable": True}
LOGIN = {"username": "ann", "password": "s3cr:et-ü"}


def mail(uri=PLAIN, **options):
    return {"to": {"uri": uri, "parameters": {"from": "shop@example.com", "to": "ops@example.com", **options}}}


def mailing(path, *steps):
    return trying(path, *steps, body("sent"))


def arrived():
    out = []
    for file in sorted(EXIM.glob("mail/new/*")):
        out.append(email.message_from_string(file.read_text(), policy=email.policy.default))
        file.unlink()
    return out


def recipients(got):
    return sorted(one.strip() for one in got["Envelope-to"].split(","))


class MailCase(PeerCase):
    def setUp(self):
        """Exim can still deliver what an earlier case has sent."""
        super().setUp()
        until(lambda: not any(EXIM.glob("spool/input/*-H")), "Exim's queue is empty")
        arrived()

    def mails(self, count=1):
        """Exim delivers after it has answered."""
        out = []
        self.drom.until(lambda: out.extend(arrived()) or len(out) >= count, f"{count} mails")
        self.assertEqual(len(out), count)
        for got in out:
            self.assertEqual([defect for part in got.walk() for defect in part.defects], [])
        return out

    def ask(self, path, content="x", **headers):
        return self.post("/" + path, content.encode() if isinstance(content, str) else content, **headers)[1]

    def nothing_else_has_arrived(self):
        self.assertEqual(self.ask("last", "last"), "sent")
        self.assertEqual(self.mails()[0].get_content(), "last")


class Content(MailCase):
    def test_any_script_and_any_text(self):
        to = "${body.name} <ann@example.com>, \"Lee, Bo\" <bo@example.com>"
        self.start(mailing("a", {"unmarshal": {"json": {}}}, {"setVariable": {"name": "m", "simple": "${body}"}}, body("${body.text}"),
                          mail(to=to.replace("body", "variable.m"), subject="${variable.m.subject}", cc="jörg@example.com",
                               bcc="hidden@example.com", replyTo="Ωμέγα <re@example.com>")))
        for subject, name, text in [
            ("Заказ 注文 🐪 " * 20 + "!", "Александр Иванович Петров-Водкин 山田", "grüß\n.\n..\nend \n" + "長" * 2000 + "\n"),
            ("=?utf-8?B?eA==?= stays", 'O"Neil\\ <x@example.com>, y',
             ".\n--=_mixed\n=41\t" + "".join("a" * n + "ä.\n" for n in range(60, 80))),
            ("x" * 1200, "=?utf-8?Q?a?=", ""),
        ]:
            self.assertEqual(self.ask("a", json.dumps({"subject": subject, "name": name, "text": text})), "sent")
            got = self.mails()[0]
            self.assertEqual((got["Subject"], got.get_content()), (subject, text))
            self.assertEqual([(one.display_name, one.addr_spec) for one in got["To"].addresses],
                             [(name, "ann@example.com"), ("Lee, Bo", "bo@example.com")])
            self.assertEqual(got["Reply-To"].addresses[0].display_name, "Ωμέγα")
            self.assertEqual(recipients(got), ["ann@example.com", "bo@example.com", "hidden@example.com", "jörg@example.com"])
            self.assertIsNone(got["Bcc"])
            self.assertIsNotNone(got["Date"].datetime.tzinfo)

    def test_html_with_text_and_attachments(self):
        (self.folder / "a.html").write_text("<p>{{headers.who}}</p>")
        name = "Отчёт за год; \"всё\" " * 5 + ".bin"
        files = [{"fileName": "../" + name, "content": "${body}"},
                 {"fileName": "a.csv", "content": "ü,b\n", "contentType": "text/csv"}]
        self.start(mailing("a", {"setVariable": {"name": "files", "json": files}}, {"to": "mustache:a.html"},
                          mail(contentType="text/html", alternativeBody="${header.who}", attachments="${variable.files}")),
                   mailing("binary", mail()))
        content = bytes(range(256)) * 4000
        self.assertEqual(self.ask("a", content, who="<b>&", **{"Content-Type": "application/octet-stream"}), "sent")
        got = self.mails()[0]
        self.assertTrue(all(value.isascii() for part in got.walk() for _, value in part.raw_items()))
        self.assertEqual([got.get_body([kind]).get_content() for kind in ("html", "plain")], ["<p>&lt;b&gt;&amp;</p>", "<b>&"])
        self.assertEqual([(part.get_filename(), part.get_content()) for part in got.iter_attachments()],
                         [(name, content), ("a.csv", "ü,b\n")])
        self.assertEqual(self.ask("binary", content, **{"Content-Type": "application/octet-stream"}), "sent")
        self.assertEqual([part.get_content() for part in self.mails()[0].iter_attachments()], [content])

    def test_a_file_that_is_no_text_is_attached(self):
        archive = b"notes.txt" + bytes(500) + b"all ASCII"
        files = {"a.pdf": (b"%PDF-1.3\n%\x93\x8c\x8b\x9e\n1 0 obj\n<<>>\nendobj\n", "application/pdf"),
                 "b.PDF": (b"%PDF-1.4\n1 0 obj\n<<>>\nendobj\n", "application/pdf"), "c.rtf": (b"{\\rtf1 K\xf6ln}", "application/rtf"),
                 "d.tar": (archive, "application/x-tar"), "ü.zip": (b"PK\x03\x04\0\xfc\n", "application/zip")}
        folders = {"unnamed": "", "named": "&charset=iso-8859-1"}
        for folder in folders:
            (self.folder / folder).mkdir()
            for name, (content, _) in files.items():
                (self.folder / folder / name).write_bytes(content)
        self.start(*(route(f"file:{self.folder / folder}?initialDelay=0{option}", mail()) for folder, option in folders.items()))
        parts = [part for got in self.mails(2 * len(files)) for part in got.iter_attachments()]
        self.assertCountEqual([(part.get_filename(), (part.get_content(), part.get_content_type())) for part in parts],
                              2 * [*files.items()])
        self.assertEqual([part["Content-Type"].params["name"] for part in parts], [part.get_filename() for part in parts])

    def test_an_attached_text_file_keeps_its_bytes_and_names_its_charset_if_that_is_known(self):
        (self.folder / "in").mkdir()
        for charset in ("utf-8", "windows-1252"):
            (self.folder / "in" / f"{charset}.csv").write_text("Köln;5 €\n", charset)
        self.start(route(f"file:{self.folder}/in?initialDelay=0",
                         {"setVariable": {"name": "f", "json": {"fileName": "${file:name}", "content": "${body}"}}},
                         mail(attachments="${variable.f}")))
        for part in [next(got.iter_attachments()) for got in self.mails(2)]:
            charset = part.get_filename().removesuffix(".csv")
            self.assertEqual((part.get_content_type(), part.get_content_charset(), part.get_payload(decode=True)),
                             ("text/csv", charset if charset == "utf-8" else None, "Köln;5 €\n".encode(charset)))

    def test_attachments_that_are_missing_are_refused_and_an_encoding_gets_a_warning(self):
        file = {"fileName": "a.txt", "content": "YQ==", "encoding": "base64"}
        self.start(mailing("misspelt", mail(attachments="${body.files}")),
                   mailing("encoded", {"setVariable": {"name": "f", "json": file}}, mail(attachments="${variable.f}")))
        self.assertRegex(self.ask("misspelt", "{}"), "^data: E0801")
        self.assertEqual(self.ask("encoded", "{}"), "sent")
        self.mails(1)
        self.assertRegex(self.drom.log(), "(?s)attachments finds nothing.*`encoding` of an attachment")

    def test_data_adds_no_header_and_no_recipient(self):
        file = {"fileName": "${body.text}", "content": "x", "contentType": "${body.text}"}
        self.start(mailing("texts", {"setVariable": {"name": "f", "json": file}},
                           mail(to="${body.text} <a@example.com>", subject="${body.text}", messageId="${body.text}",
                                attachments="${variable.f}")),
                   mailing("address", mail(to="${body.text}")),
                   mailing("computed", {"toD": PLAIN + "?to=${body.text}"}),
                   mailing("headers", {"setHeader": {"name": "To", "constant": "a@example.com, B <b@example.com>"}},
                          mail(useHeaderRecipients=True, useHeaderSubject=True, useHeaderFrom=True)),
                   mailing("last", mail()))
        foreign = {"To": "eve@example.com", "Bcc": "eve@example.com", "From": "eve@example.com", "Subject": "eve", "X-Eve": "1"}
        self.assertEqual(self.ask("texts", json.dumps({"text": "a/b\r\nX-Eve: 1\r\nBcc: eve@example.com\r\n\r\nc"}), **foreign), "sent")
        got = self.mails()[0]
        self.assertEqual((recipients(got), [part["X-Eve"] for part in got.walk()]), (["a@example.com"], [None] * 3))
        self.assertEqual(got["Subject"], "a/b  X-Eve: 1  Bcc: eve@example.com    c")
        for text in ("a@example.com, eve@example.com", "a@example.com>\r\nRCPT TO:<eve@example.com", "a@example.com eve@example.com",
                     "A <a@example.com>, E <eve@example.com>", ["a@example.com", "eve@example.com"], "a@example.com@evil.example"):
            for path in ("address", "computed"):
                self.assertIn("is not one mail address", self.ask(path, json.dumps({"text": text})))
        self.assertEqual(self.ask("headers", **foreign), "sent")
        got = self.mails()[0]
        self.assertEqual((recipients(got), got["From"], got["Subject"]), (["a@example.com", "b@example.com"], "shop@example.com", ""))
        self.nothing_else_has_arrived()

    def test_mistakes_are_found_at_load_time(self):
        for expected, options in [("not one mail address", {"to": "ops"}), ("text/plain or text/html", {"contentType": "image/png"}),
                                  ("has no user", {"password": "x"}), ("cannot have 'ntlm'", {"mail.smtp.auth.mechanisms": "NTLM"}),
                                  ("is not supported", {"mail.smtp.ssl.trust": "*"}), ("is no host name", {"mail.smtp.localhost": "a b"})]:
            self.refused(expected, sending(mail(**options)))
        self.refused("no recipient", sending(PLAIN))


class Delivery(MailCase):
    def test_tls_and_logins(self):
        token = self.folder / "token"
        token.write_text("old-token")
        bean = {"name": "t", "type": "drom.commandCredentials", "properties": {"command": f"/bin/cat {token}"}}
        secure = f"smtps://127.0.0.1:{TLS_PORT}"
        oauth = {"username": "ann", "credentialsProvider": "#t", "mail.smtp.auth.mechanisms": "XOAUTH2"}
        good = {"tls plain": mail(**STARTTLS, **LOGIN), "tls": mail(secure, **TRUSTING),
                "tls login": mail(f"smtps://ann@127.0.0.1:{TLS_PORT}", **TRUSTING, password=LOGIN["password"],
                                  **{"mail.smtp.auth.mechanisms": "LOGIN"}),
                "tls xoauth2": mail(**STARTTLS, **oauth)}
        bad = {"535": mail(**STARTTLS, username="ann", password="wrong-word"), "certificate": mail(secure),
               "530": mail(**{"from": "member@example.com"}), "host": mail(f"smtps://localhost:{TLS_PORT}", **TRUSTING),
               "none of": mail(f"smtps://bo@127.0.0.1:{TLS_PORT}", **TRUSTING, password="x", **{"mail.smtp.auth.mechanisms": "CRAM-MD5"}),
               "login": mail(f"smtps://bo@127.0.0.1:{TLS_PORT}", **TRUSTING, password=LOGIN["password"],
                             **{"mail.smtp.auth.mechanisms": "LOGIN"})}
        self.start({"beans": [bean]}, *(mailing(name.replace(" ", "-"), step) for name, step in (good | bad).items()),
                   arguments=["-Ddrom.exec.allow=/bin/cat"])
        for name in bad:
            self.assertRegex(self.ask(name.replace(" ", "-")), f"(?s)^denied: .*{name}")
        self.assertRegex(self.ask("tls-xoauth2"), "(?s)^denied: .*535.*expiry of the token")
        token.write_text("good-token")
        for name in good:
            self.drom.until(lambda name=name: self.ask(name.replace(" ", "-")) == "sent", name)
            self.assertEqual(self.mails()[0]["X-Session"].strip(), name)
        self.assertNotRegex(self.drom.log() + self.page("/metrics")[1], "s3cr|wrong-word|-token")

    def test_refusals(self):
        to = "${header.a}, ${header.b}"
        self.start(mailing("all", mail(to=to, subject="${body}")), mailing("large", body("${body}" * 3), mail()), mailing("last", mail()),
                   route("platform-http:/some", mail(to=to, **{"mail.smtp.sendpartial": True}),
                         body("${header.CamelMailRefusedRecipients}")),
                   mailing("away", mail(f"smtp://127.0.0.1:{free_port()}")))
        ann, unknown, busy = "ann@example.com", "unknown@example.com", "busy@example.com"
        for subject, a, b, expected in [
            ("x", ann, unknown, f"^rejected: .*refused {unknown} .550.*no such user.*sendpartial"),
            ("x", unknown, "unknown2@example.com", f"^rejected: .*refused {unknown}, unknown2@"),
            ("x", unknown, busy, "^transient: .*450"), ("x", ann, busy, "^transient: .*try later"),
            ("spam", ann, "", "^transient: .*refused the mail .554"), ("full", ann, "", "^transient: .*452"),
            ("x", "", "", "^data: .*at least one recipient"),
        ]:
            self.assertRegex(self.ask("all", subject, a=a, b=b).replace("\n", " "), expected)
        self.assertRegex(self.ask("large", "x" * 1_000_000), "^rejected: .*552")
        self.assertRegex(self.ask("away"), "^not_connected: ")
        self.assertGreaterEqual(self.post("/some", a=ann, b=busy)[0], 500)
        self.nothing_else_has_arrived()
        self.assertEqual(self.ask("some", a=unknown, b=ann), f'["{unknown}"]')
        self.assertEqual(recipients(self.mails()[0]), [ann])
        self.until_logged(f"but not for {unknown}: 550")

    def test_a_4xx_is_retried_by_an_outbox_and_by_a_policy(self):
        self.addCleanup((EXIM / "free").unlink, missing_ok=True)
        policy = {"name": "p", "type": "drom.resilience", "properties": {"retryDelay": "20ms", "maxRetries": 1000, "maxRetryDelay": "50ms"}}
        self.start(BEANS, {"beans": [policy]}, route("platform-http:/a", {"to": "outbox:o"}, {"to": "seda:q?waitForTaskToComplete=Never"}),
                   route("outbox:o?initialDelay=20ms&maxDelay=50ms&maximumAttempts=0", {"log": "event ${header[outbox.eventId]}"},
                         mail(to="ann@example.com, busy@example.com", subject="outbox")),
                   route("seda:q", mail(to="busy@example.com", subject="policy", resilience="p")))
        self.post("/a")
        self.drom.until(lambda: self.drom.log().count("event ") > 1 and self.metric("drom_resilience_retries_total") > 0, "retries")
        (EXIM / "free").touch()
        got = {one["Subject"]: one for one in self.mails(2)}
        event = self.drom.log().split("event ")[1].split()[0]
        self.assertRegex(got["outbox"]["Message-ID"], f"^<{event}@[0-9a-f]{{8}}.example.com>$")
        self.assertEqual(recipients(got["outbox"]), ["ann@example.com", "busy@example.com"])

    def test_a_connection_that_the_server_ends_costs_no_mail(self):
        computed = {"toD": PLAIN + "?to=a@example.com&subject=${exchangeProperty.CamelLoopIndex}"}
        self.start(mailing("a", {"loop": {"constant": 12, "steps": [computed]}}))
        self.assertEqual(self.ask("a"), "sent")
        mails = self.mails(12)
        self.assertEqual([len({got[name] for got in mails}) for name in ("Message-ID", "X-Client-Port")], [12, 3])

    def test_inside_other_steps(self):
        names = ("amount", "deadLetterReason", "traceparent")
        target = PLAIN + "?to=ops@example.com&subject=" + "|".join("${header." + name + "}" for name in names)

        def read():
            return [Got(got.get_content(), {name: value or None for name, value in zip(names, got["Subject"].split("|"), strict=True)},
                        got["Message-ID"]) for got in arrived()]

        check_seams(self, self.start, target, read)

    def test_captured_mails_keep_their_options(self):
        note = {"setVariable": {"name": "who", "simple": "${body}"}}
        self.start(BEANS, route("platform-http:/a", note, transacted(mail(subject="for ${variable.who}"), mail(subject="second"))))
        self.post("/a", "ann")
        self.assertCountEqual([got["Subject"] for got in self.mails(2)], ["for ann", "second"])

    def test_a_saga_does_not_compensate_a_refused_mail(self):
        steps = [{"action": "log:booked", "compensation": PLAIN + "?to=a@example.com&subject=unbooked"},
                 {"action": PLAIN + "?to=unknown@example.com", "compensation": PLAIN + "?to=a@example.com&subject=recalled"}]
        self.start(BEANS, route("platform-http:/a", saga("s", *steps)), mailing("last", mail()))
        self.post("/a")
        self.assertEqual(self.mails()[0]["Subject"], "unbooked")
        self.nothing_else_has_arrived()


class Tools(MailCase):
    def test_doctor_logs_in_and_sends_nothing(self):
        report = doctor(sys.argv[1], [sending(mail(**STARTTLS, **LOGIN), mail(**STARTTLS, username="ann", password="wrong-word"),
                                              mail(f"smtp://127.0.0.1:{free_port()}"))])
        report.expect("535", "Failed to connect")
        self.assertIn("connects with TLS", report.ok)
        self.assertNotIn("wrong-word", report.text)

    def test_a_dry_run_and_a_proof_send_nothing(self):
        items = [BEANS, route("outbox:o", mail()), route("platform-http:/a?idempotencyKeys=k", transacted({"to": "outbox:o"})),
                 {"beans": [{"name": "k", "type": "drom.idempotencyKeys"}]}]
        ran = subprocess.run([sys.argv[1], "prove", self.write(items), "--body", "x", f"-Ddata={self.folder}"],
                             capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        self.assertIn("came again with the same id", ran.stdout)
        self.start(mailing("a", mail(), mail(f"smtps://127.0.0.1:{TLS_PORT}", **TRUSTING), {"to": "mustache:absent"}),
                   arguments=["--stub", "*"])
        self.assertEqual(self.ask("a"), "sent")
        self.drom.kill()
        self.start(mailing("last", mail()))
        self.nothing_else_has_arrived()


class Scripted(MailCase):
    def script(self, last_reply):
        """A server without STARTTLS. After the final dot it sends `last_reply`; None: nothing; empty: it hangs up."""
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.lines = []

        def serve():
            with listener.accept()[0] as connection:
                connection.sendall(b"220 hello\r\n")
                in_data = False
                for line in connection.makefile("rb"):
                    self.lines.append(line)
                    if line == b".\r\n" and last_reply == b"":
                        return
                    if line == b".\r\n" and last_reply:
                        connection.sendall(last_reply)
                    elif not in_data:
                        in_data = line == b"DATA\r\n"
                        connection.sendall(b"354 go\r\n" if in_data else b"250-hello\r\n250 AUTH PLAIN\r\n")

        threading.Thread(target=serve, daemon=True).start()
        return f"smtp://127.0.0.1:{listener.getsockname()[1]}"

    def test_a_used_up_quota_is_no_known_fault_of_the_mail(self):
        self.start(mailing("quota", mail(self.script(b"550 5.4.5 daily limit exceeded\r\n"))),
                   mailing("content", mail(self.script(b"552 5.3.4 message too big\r\n"))))
        self.assertRegex(self.ask("quota"), "^transient: ")
        self.assertRegex(self.ask("content"), "^rejected: ")

    def test_no_login_and_no_mail_without_the_required_tls(self):
        self.start(mailing("a", mail(self.script(None), **STARTTLS, **LOGIN)))
        self.assertRegex(self.ask("a"), "^denied: .*STARTTLS")
        self.assertEqual([line[:4] for line in self.lines if line[:4] != b"QUIT"], [b"EHLO"])

    def test_a_token_that_is_refused_by_a_challenge(self):
        """So does Gmail."""
        reason = '{"status":"401","schemes":"bearer"}'
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))

        def serve():
            with listener.accept()[0] as connection:
                connection.sendall(b"220 hello\r\n")
                replies = [b"250-hello\r\n250 AUTH XOAUTH2", b"334 ", b"334 " + base64.b64encode(reason.encode()), b"535 5.7.8 no"]
                for _, reply in zip(connection.makefile("rb"), replies, strict=False):
                    connection.sendall(reply + b"\r\n")

        threading.Thread(target=serve, daemon=True).start()
        self.start(mailing("a", mail(f"smtp://127.0.0.1:{listener.getsockname()[1]}", **LOGIN, **{"mail.smtp.auth.mechanisms": "XOAUTH2"})))
        self.assertRegex(self.ask("a"), f"(?s)^denied: .*refused the token.*{reason}")

    def test_a_mail_without_a_reply_is_not_repeated_by_a_policy(self):
        policy = {"name": "p", "type": "drom.resilience", "properties": {"retryDelay": "1ms"}}
        self.start({"beans": [policy]}, mailing("cut", mail(self.script(b""), resilience="p")),
                   mailing("silent", mail(self.script(None), timeout="2s", resilience="p")))
        self.assertRegex(self.ask("cut"), "^transient: ")
        self.assertRegex(self.ask("silent"), "^timeout: ")
        self.assertEqual(self.metric("drom_resilience_retries_total"), 0)

    def test_a_silent_server_does_not_hold_up_the_stop(self):
        self.start(route("timer:a?repeatCount=1&delay=0", mail(self.script(None), timeout="1h")), arguments=["--shutdown-timeout", "0"])
        self.drom.until(lambda: b".\r\n" in self.lines, "the end of the mail")
        self.assertGreaterEqual(self.drom.terminate(), 0)

    def test_nor_does_one_that_ignores_quit(self):
        self.start(mailing("a", mail(self.script(b"250 taken\r\n"), timeout="1h")))
        self.assertEqual(self.ask("a"), "sent")
        self.assertEqual(self.drom.terminate(), 0)


if __name__ == "__main__":
    main()

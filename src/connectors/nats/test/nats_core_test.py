"""NATS without JetStream, logins, TLS and wrong options. Argument: the program `drom`."""

import base64
import binascii
import json
import subprocess
import unittest

from nats_support import Case, Nats, core, fails, route, served, signing, stream, wait
from seams import BEANS, check_replies, traced, transacted


def send(subject="a", **options):
    return {"to": {"uri": core(subject, **options), "pattern": "InOnly"}}


class Core(Case):
    def setUp(self):
        super().setUp()
        self.nats = Nats(self)

    def test_requests_in_both_directions(self):
        self.nats.listen("upper", bytes.upper)
        drom = self.start(
            route(core("greet.*"), fails("bad", "data"), {"setBody": {"simple": "${body} on ${header.CamelNatsSubject}"}}),
            served("ask", {"to": core("upper")}, {"setBody": {"simple": "${body} by ${header.by}"}}),
            served("own", {"to": core("greet.b")}),
            served("nobody", {"to": core("nobody")}),
        )
        self.until(lambda: self.nats.request("greet.a", "hi").data, b"hi on greet.a")
        self.assertEqual(self.nats.request("greet.a", "bad").headers["Nats-Service-Error-Code"], "400")
        self.assertEqual(drom.post("ask", "hi"), "HI by python")
        self.assertIn("answers 400", drom.post("own", "bad"))
        self.assertIn("nobody answers on 'nobody'", drom.post("nobody", "hi"))

    def test_a_split_a_transaction_and_a_saga_get_their_replies(self):
        self.nats.listen("upper", bytes.upper)
        check_replies(self, self.start, core("upper"))

    def test_a_send_whose_reply_no_step_reads_waits_for_the_commit(self):
        seen = self.nats.listen("news.*")
        sends = {"to": core("news.a")}, {"to": core("news.b")}, {"to": "sql:SELECT :#${header.fail}"}
        rollback = {"filter": {"simple": "${header.fail} == 'yes'", "steps": [{"rollback": {}}]}}
        drom = self.start(BEANS, served("send", transacted(*sends, rollback), {"log": "rows: ${body}"}))
        drom.post("send", "undone", fail="yes")
        drom.post("send", "done", fail="no")
        self.until(lambda: [message.data for message in seen], [b"done", b"done"])

    def test_a_reply_is_read_in_any_spelling(self):
        self.nats.listen("upper", bytes.upper)
        readers = [{"simple": "${trim()}"}, {"simple": "${string:exchange.message.body}"}, {"lua": "body"}, {"jq": "body | ."}]
        drom = self.start(BEANS, *(served(f"ask{n}", transacted({"to": core("upper")}, {"setBody": one})) for n, one in enumerate(readers)))
        self.assertEqual([drom.post(f"ask{n}", "tea") for n in range(len(readers))], ["TEA"] * len(readers))

    def test_tracing_yields_where_the_message_is_full(self):
        seen = self.nats.listen("a")
        traced(self.start, served("send", send())).post("send", "x" * (2**20 - 20))
        self.until(lambda: [len(message.data) for message in seen], [2**20 - 20])

    def test_a_reply_never_goes_to_the_servers_api(self):
        self.nats.stream("kept")
        self.start(route(core("echo"), {"log": "echo"}))
        self.until(lambda: self.nats.request("echo", "a").data, b"a")
        wait(self.nats.client.publish("echo", b"", reply="$JS.API.STREAM.DELETE.kept"))
        self.nats.request("echo", "b")
        self.assertNotIn("error", self.nats.api("STREAM.INFO.kept"))

    def test_a_queue_group_shares_messages_and_subscribes_again_after_a_restart(self):
        self.start(
            *(
                route(
                    core("jobs", queueName="workers", connectionTimeout=f"{seconds}s"),
                    {"setBody": {"simple": f"${{body}}/{seconds}"}},
                    send("done"),
                )
                for seconds in (10, 20)
            )
        )
        self.nats.kill()
        self.nats.start()
        members = set()
        self.until(lambda: members.add(self.nats.request("jobs").data) or len(members), 2)
        seen = self.nats.listen("done")
        for number in range(20):
            self.nats.request("jobs", str(number))
        self.until(lambda: [int(message.data.split(b"/")[0]) for message in seen], list(range(20)))

    def test_data_cannot_make_a_subject_with_wildcards_or_white_space(self):
        seen = self.nats.listen("to.>")
        drom = self.start(served("send", {"toD": {"uri": core("to.${body}"), "pattern": "InOnly"}}))
        for bad in ("*", ">", "a b", "a\r\nPUB to.b 0\r\n", "", "a..b", "x" * 5000):
            self.assertIn("failed: ", drom.post("send", bad), bad)
        drom.post("send", "good")
        self.until(lambda: [message.subject for message in seen], ["to.good"])

    def test_stub_star_keeps_away_from_the_server(self):
        seen = self.nats.listen("a")
        drom = self.start(served("send", send()), arguments=["--stub", "*"])
        self.assertEqual(drom.post("send", "stubbed"), "stubbed")
        wait(self.nats.client.publish("a", b"last"))
        self.until(lambda: [message.data for message in seen], [b"last"])

    def test_options_that_would_lose_messages_or_mean_nothing_are_refused(self):
        cases = {
            stream("a"): "needs a durableName",
            core("a", durableName="g"): "needs jetstreamEnabled",
            stream("a", durableName="g", maxDeliver=3): "needs a deadLetterSubject",
            stream("a.>", durableName="g", deadLetterSubject="a.dead"): "its own deadLetterSubject",
            stream("b", durableName="g.h"): "is not a name",
            stream("c", durableName="g", ackPolicy="None"): "Explicit",
            core("d", caFile="ca.pem"): "has no TLS",
            core("e.>.f"): "goes on after",
        }
        said = self.command("validate", *(route(uri, {"log": "a"}) for uri in cases))
        for expected in cases.values():
            self.assertIn(expected, said)


def base32(raw):
    return base64.b32encode(raw + binascii.crc_hqx(raw, 0).to_bytes(2, "little")).decode().rstrip("=")


def base64url(raw):
    return base64.urlsafe_b64encode(raw).decode().rstrip("=")


class NKey:
    def __init__(self, letter):
        self.key, kind = signing.SigningKey.generate(), (ord(letter) - ord("A")) << 3
        self.public = base32(bytes([kind]) + bytes(self.key.verify_key))
        self.seed = base32(bytes([18 << 3 | kind >> 5, (kind & 31) << 3]) + bytes(self.key))

    def jwt(self, subject, kind, **claims):
        parts = (
            {"typ": "JWT", "alg": "ed25519-nkey"},
            {"iss": self.public, "sub": subject.public, "iat": 1, "nats": {"type": kind, "version": 2, **claims}},
        )
        text = ".".join(base64url(json.dumps(part).encode()) for part in parts)
        return text + "." + base64url(self.key.sign(text.encode()).signature)


class Logins(Case):
    def test_a_login_in_a_url_is_decoded_unless_it_is_right_as_written(self):
        users = '{user: "a@b", password: "c/d^*#!+"}, {user: old, password: "e%41"}, {user: odd, password: "p%"}'
        self.nats = Nats(self, f"authorization {{users: [{users}]}}")
        logins = {"decoded": "a%40b:c%2Fd%5E%2A%23%21+", "written": "old:e%41", "invalid": "odd:p%"}
        to = {path: {"uri": "nats:a", "pattern": "InOnly", "parameters": {"servers": f"nats://{login}@" + self.nats.address}}
              for path, login in logins.items()}
        drom = self.start(*(served(path, {"to": to[path]}) for path in logins))
        self.assertEqual([drom.post(path, "x") for path in logins], ["x"] * 3)

    def test_a_changed_password_serves_the_next_connection_and_is_never_printed(self):
        users = 'authorization {users: [{user: ada, password: %s, permissions: {publish: [a], subscribe: ["_INBOX.>"]}}]}'
        self.nats = Nats(self, users % "first-word")
        secret = self.new_folder() / "login"
        secret.mkdir()
        (secret / "password").write_text("first-word")
        login = {"username": "ada", "password": "{{secret:login/password}}"}
        drom = self.start(
            served("good", send(**login)),
            served("forbidden", send("b", **login)),
            served("asks", {"to": core("b", **login)}),
            served("url", send(servers="nats://ada:first-word@{{nats}}")),
            route(core("c", **login), {"log": "c"}),
            arguments=["-D", f"camel.kubernetes-config.mount-path-secrets={secret.parent}"],
        )
        for path in ("forbidden", "asks"):
            self.assertIn("Permissions Violation", drom.post(path, "x"))
        self.until_logged(drom, "Permissions Violation for Subscription")
        self.assertEqual([drom.post(path, "x") for path in ("good", "url")], ["x", "x"])
        self.nats.kill()
        (secret / "password").write_text("second-word")
        self.nats.start(users % "second-word")
        self.until(lambda: drom.post("good", "x"), "x")
        self.until(lambda: "Authorization Violation" in drom.post("url", "x"))
        self.assertNotIn("-word", drom.log() + drom.post("url", "x"))

    def test_a_token_and_a_list_of_servers(self):
        self.nats = Nats(self, "authorization {token: sesame}")
        gone = Nats(self, "# plain")
        gone.kill()
        drom = self.start(
            served("good", send(token="sesame", servers=gone.address + ",{{nats}}", noRandomizeServers="true")),
            served("bad", send(token="other")),
        )
        self.assertEqual(drom.post("good", "x"), "x")
        self.assertIn("Authorization Violation", drom.post("bad", "x"))

    def test_an_nkey(self):
        user, seed = NKey("U"), self.folder / "seed"
        self.nats = Nats(self, f"authorization {{users: [{{nkey: {user.public}}}]}}")
        seed.write_text(NKey("U").seed)
        drom = self.start(served("send", send(nkey=user.public, nkeySeedFile=seed)))
        self.assertIn("Authorization Violation", drom.post("send", "x"))
        seed.write_text(user.seed)
        self.assertEqual(drom.post("send", "x"), "x")

    def test_a_credentials_file(self):
        operator, account, user, file = NKey("O"), NKey("A"), NKey("U"), self.folder / "creds"
        free = {"subs": -1, "data": -1, "payload": -1}
        known = operator.jwt(account, "account", limits={"conn": -1, **free})
        self.nats = Nats(
            self, f'operator: "{operator.jwt(operator, "operator")}"\nresolver: MEMORY\nresolver_preload: {{{account.public}: "{known}"}}'
        )
        drom = self.start(served("send", send(credentialsFilePath=file)))
        self.assertIn(str(file), drom.post("send", "x"))
        blocks = {"NATS USER JWT": account.jwt(user, "user", **free), "USER NKEY SEED": user.seed}
        file.write_text("".join(f"-----BEGIN {name}-----\n{text}\n------END {name}------\n\n" for name, text in blocks.items()))
        self.assertEqual(drom.post("send", "x"), "x")

    def certificate(self):
        command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1"
        subprocess.run([*command.split(), "-keyout", "key", "-out", "pem"], cwd=self.folder, check=True, capture_output=True)
        pem = self.folder / "pem"
        return f'tls {{cert_file: "{pem}", key_file: "{self.folder}/key", ca_file: "{pem}", verify: true, timeout: 30}}'

    def test_tls_verifies_both_sides_and_reads_renewed_files(self):
        self.nats, plain = Nats(self, self.certificate()), Nats(self, "# plain")
        tls = {"secure": "true", "connectionTimeout": "30s"}
        whole = {**tls, "caFile": self.folder / "pem", "certificateFile": self.folder / "pem", "keyFile": self.folder / "key"}
        drom = self.start(
            served("good", send(**whole)),
            served("stranger", send(**tls)),
            served("nameless", send(caFile=whole["caFile"], **tls)),
            served("misnamed", send(servers=f"localhost:{self.nats.port}", **whole)),
            served("plain", send(servers=plain.address, **whole)),
        )
        self.assertEqual(drom.post("good", "x"), "x")
        for path, reason in {
            "stranger": "self-signed",
            "nameless": "failed: ",
            "misnamed": "hostname mismatch",
            "plain": "offers no TLS",
        }.items():
            self.assertIn(reason, drom.post(path, "x"))
        self.nats.kill()
        self.nats.start(self.certificate())
        self.until(lambda: drom.post("good", "x"), "x")


if __name__ == "__main__":
    unittest.main()

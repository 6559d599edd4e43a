"""Tokens that expire and passwords that change, at the real broker of DROM_TEST_KAFKA_OAUTH, which cuts its connections every
few seconds. Argument: the program `drom`."""

import base64
import contextlib
import os
import re
import socket
import struct
import sys
import threading
import time
import unittest
import urllib.parse
import uuid
from unittest import mock

from amqp_peer.case import PeerCase, main, route
from doctor import doctor
from jwt_issuer import Issuer, claims_of
from kafka_topics import make_topic

DATABASE = {"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/db"}}]}
ACCEPT = route("platform-http:/event", {"transacted": {"steps": [{"to": "outbox:events?key=k"}]}})
RELAY = "outbox:events?maximumAttempts=1&initialDelay=20ms"  # one counted attempt would give an event up
OPEN = {"securityProtocol": "SASL_PLAINTEXT"}


@unittest.skipUnless("DROM_TEST_KAFKA" in os.environ or "DROM_CI" in os.environ, "DROM_TEST_KAFKA is not set")
class RealBroker(PeerCase):
    def setUp(self):
        super().setUp()
        self.topic, self.sent = "login" + uuid.uuid4().hex[:8], 0
        make_topic(self.topic)

    def at(self, suffix="", **options):
        return {"uri": f"kafka:{self.topic}{suffix}", "parameters": OPEN | self.login | options}

    def source(self, suffix="", **options):
        return self.at(suffix, groupId=self.topic + suffix, autoOffsetReset="earliest", **options)

    def run_relay(self, *items):
        relay = route(RELAY, {"to": self.at()})
        self.start(DATABASE, ACCEPT, relay, *items, arguments=[f"-Ddrom.vault.secret.folder={self.folder}"])

    def send(self):
        self.assertEqual(self.post("/event", str(self.sent))[0], 200)
        self.sent += 1

    def expect_all(self):
        self.until_logged(f"got {self.sent - 1}.")
        self.assertEqual(re.findall(r"got (\d+)\.", self.drom.log()), [str(n) for n in range(self.sent)])
        self.assertNotIn("hunter", self.drom.log())

    def oauth(self, issuer):
        self.login = {"brokers": os.environ["DROM_TEST_KAFKA_OAUTH"], "saslAuthType": "OAUTH", "oauthTokenEndpointUri": issuer.url,
                      "oauthClientId": "shop", "oauthClientSecret": issuer.secret, "oauthScope": "kafka"}  # fmt: skip

    def test_tokens_expire_under_load_with_a_slow_issuer_and_while_idle(self):
        issuer = Issuer(self, life_s=3)
        self.oauth(issuer)
        make_topic(self.topic + "-out")
        copy = route(self.source(), {"to": self.at("-out", transactionalIdPrefix=self.topic)})
        self.run_relay(copy, route(self.source("-out"), {"log": "got ${body}."}))
        for issuer.delay_s, tokens in (0, 4), (2, 6):  # the slow answer comes after the old token has expired
            while len(issuer.tokens) < tokens and self.sent < 3000:
                self.send()
                time.sleep(0.02)
        issuer.delay_s = 0
        self.expect_all()
        end = claims_of(issuer.tokens[-1])["exp"]
        self.drom.until(lambda: time.time() > end, "the end of the last token that was used")
        self.send()
        self.expect_all()
        self.assertGreater(len(issuer.tokens), 6)
        self.assertEqual((claims_of(issuer.tokens[0])["aud"], self.metric("drom_outbox_failed_total")), ("kafka", 0))
        self.assertFalse([token for token in issuer.tokens if token in self.drom.log()])
        self.assertEqual(self.drom.terminate(), 0)

    def test_a_wrong_password_costs_no_attempt_and_its_file_is_followed(self):
        (self.folder / "password").write_text("hunter2")
        self.login = {"brokers": os.environ["DROM_TEST_KAFKA_SASL"], "saslUsername": "app", "saslPassword": "{{secret:password}}"}
        self.run_relay(route(self.source(saslAuthType="SCRAM_SHA_256"), {"log": "got ${body}."}))
        self.send()
        for refusal in "Invalid username or password", "mechanism SCRAM-SHA-256":
            self.until_logged(refusal)
        self.until_logged("of key 'k' waits")
        (self.folder / "password").write_text("app-secret")
        self.send()
        self.expect_all()

    def test_the_doctor_logs_in_with_a_token(self):
        issuer = Issuer(self)
        self.oauth(issuer)
        by_bean = self.at(oauthTokenEndpointUri="", credentialsProvider="login", partitionNumber=3)
        steps = {"to": self.at()}, {"to": self.at("-wrong", oauthClientSecret="hunter3")}, {"to": by_bean}
        report = doctor(sys.argv[1], [issuer.bean(), route("direct:a", *steps)])
        report.expect("E0702.*-wrong: OAuth", "E0703.*none with the number 3")
        self.assertIn(f"topic {self.topic} has 1 partition", report.ok)


def serve_logins(listener, logins):
    """Speaks Kafka's protocol up to the first message of SASL."""
    versions = b"\0\0\5" + b"".join(struct.pack(">hhhb", key, 0, last, 0) for key, last in ((3, 4), (17, 1), (18, 3), (36, 1)))
    answers = {18: versions + bytes(5), 17: struct.pack(">hih", 0, 1, 11) + b"OAUTHBEARER"}
    with contextlib.suppress(OSError, struct.error), listener.accept()[0] as link, link.makefile("rb") as stream:
        while True:
            request = stream.read(struct.unpack(">i", stream.read(4))[0])
            if request[1] not in answers:
                return logins.append(request)
            link.sendall(struct.pack(">i", 4 + len(answers[request[1]])) + request[4:8] + answers[request[1]])


class WithoutBroker(PeerCase):
    def test_msk_gets_a_presigned_url_as_token(self):
        listener, logins = self.enterContext(socket.create_server(("127.0.0.1", 0))), []
        threading.Thread(target=serve_logins, args=(listener, logins), daemon=True).start()
        options = {"brokers": f"127.0.0.1:{listener.getsockname()[1]}", "saslAuthType": "AWS_MSK_IAM", "groupId": "g",
                   "additionalProperties.sasl.oauthbearer.extensions": "logicalCluster=lkc"}  # fmt: skip
        variables = {"ACCESS_KEY_ID": "AKID", "SECRET_ACCESS_KEY": "hunter2", "REGION": "eu-west-1", "EC2_METADATA_DISABLED": "true",
                     "CONFIG_FILE": os.devnull, "SHARED_CREDENTIALS_FILE": os.devnull}  # fmt: skip
        with mock.patch.dict(os.environ, {"AWS_" + name: value for name, value in variables.items()}):
            self.start(route({"uri": "kafka:t", "parameters": OPEN | options}, {"log": "got"}))
        self.drom.until(lambda: logins, "a login")
        token = re.search(rb"auth=Bearer ([\w-]+)\x01logicalCluster=lkc\x01", logins[0])[1]
        url = urllib.parse.urlsplit(base64.urlsafe_b64decode(token + b"==").decode())
        query = dict(urllib.parse.parse_qsl(url.query))
        self.assertEqual((url.hostname, query["Action"]), ("kafka.eu-west-1.amazonaws.com", "kafka-cluster:Connect"))
        self.assertRegex(query["X-Amz-Credential"], r"^AKID/\d+/eu-west-1/kafka-cluster/aws4_request$")

    def test_logins_that_cannot_work_are_refused(self):
        oauth = {"saslAuthType": "OAUTH", "oauthClientId": "c", "oauthClientSecret": "hunter2"}
        for expected, options in {
            "no source of tokens": {"saslAuthType": "OAUTH"},
            "lacks oauthClientId": {"saslAuthType": "OAUTH", "oauthTokenEndpointUri": "https://login.invalid"},
            "oauthClientSecret would go to": oauth | {"oauthTokenEndpointUri": "http://login.invalid"},
            "MSK would go to": OPEN | {"saslAuthType": "AWS_MSK_IAM"},
            "has no effect with this login": {"credentialsProvider": "login"},
            "go to far.invalid without TLS": OPEN | {"saslAuthType": "OAUTH", "credentialsProvider": "login"},
        }.items():
            target = {"uri": "kafka:t", "parameters": {"brokers": "127.0.0.1:1,far.invalid:1"} | options}
            self.assertNotIn("hunter2", self.refused(expected, Issuer(self).bean(), route("direct:a", {"to": target})))


if __name__ == "__main__":
    main()

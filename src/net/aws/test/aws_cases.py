"""Each source of keys against a mock of AWS that accepts only what botocore signs alike, with keys that it has issued and not revoked."""
import base64
import datetime
import json
import os
import re
import socket
import struct
import subprocess
import threading
import time
import unittest
import urllib.parse
import uuid
from pathlib import Path
from unittest import mock

import aws_clients
import signatures
from aws_msk_iam_sasl_signer import MSKAuthTokenProvider
from botocore import auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from http_mock import HttpMock
from service import Service, data_folder

aws_clients.isolate()
ROLE = "arn:aws:iam::123456789012:role/orders"
SIGNATURE = re.compile(r"Credential=(\w+)/\d+/([\w-]+)/(\w+)/aws4_request, SignedHeaders=([^,]+), Signature=(\w+)")


class Aws(HttpMock):
    """The container endpoint, STS and a bucket. `identity` is the token that the first two demand."""

    def __init__(self):
        super().__init__()
        self.lock = threading.Lock()
        self.keys, self.life_s, self.identity = {}, 3600, "S3CRET-first"
        self.objects, self.signers, self.assumed, self.refusals, self.bearers = [], [], [], [], []

    def issue(self):
        key, end = "K" + uuid.uuid4().hex, time.time() + self.life_s
        self.keys[key] = Credentials(key, "S3CRET/+" + key, "S3CRET+=" + key), end
        return {"AccessKeyId": key, "SecretAccessKey": "S3CRET/+" + key, "SessionToken": "S3CRET+=" + key,
                "Expiration": datetime.datetime.fromtimestamp(end, datetime.UTC).isoformat()}

    def fault(self, request):
        key, region, service, names, signature = SIGNATURE.search(request.headers["Authorization"]).groups()
        keys, end = self.keys.get(key, (None, 0))
        if time.time() > end or request.headers["X-Amz-Security-Token"] != keys.token:
            return "ExpiredToken"
        same = AWSRequest(request.command, self.url + request.path, {name: request.headers[name] for name in names.split(";")},
                          request.body)
        same.context["timestamp"] = request.headers["X-Amz-Date"]
        signer = (auth.S3SigV4Auth if service == "s3" else auth.SigV4Auth)(keys, service, region)
        if signer.signature(signer.string_to_sign(same, signer.canonical_request(same)), same) != signature:
            return "SignatureDoesNotMatch"
        self.signers.append(key)
        return None

    def answer(self, request):
        with self.lock:
            return self.decide(request)

    def decide(self, request):
        if request.path == "/bearer":
            self.bearers.append(request.headers["Authorization"].removeprefix("Bearer "))
            return 200, ""
        if request.path == "/container":
            keys = self.issue()
            keys["Token"] = keys.pop("SessionToken")
            return (200, json.dumps(keys)) if request.headers["Authorization"] == self.identity else (401, "")
        form = dict(urllib.parse.parse_qsl(request.body.decode())) if request.command == "POST" else {}
        if "WebIdentityToken" in form:
            fault = None if form["WebIdentityToken"] == self.identity else "InvalidIdentityToken"
        else:
            fault = self.fault(request)
        if fault:
            self.refusals.append(fault)
            return 403, f"<Error><Code>{fault}</Code></Error>"
        if not form:
            self.objects.append(int(request.body))
            return 200, ""
        self.assumed.append((form["Action"], form["RoleArn"], form.get("ExternalId")))
        keys = "".join(f"<{name}>{value}</{name}>" for name, value in self.issue().items())
        return 200, f"<Response><{form['Action']}Result><Credentials>{keys}</Credentials></{form['Action']}Result></Response>"


class Case(unittest.TestCase):
    def setUp(self):
        self.folder, self.aws, self.sent = Path(self.enterContext(data_folder())), self.enterContext(Aws()), 0

    def replace(self, name, text):
        (self.folder / "new").write_text(text)
        return (self.folder / "new").rename(self.folder / name)

    def command(self, verb, routes, **variables):
        variables = {"ENDPOINT_URL": self.aws.url, "REGION": "eu-west-1"} | variables
        return ["env", *(f"AWS_{name}={value}" for name, value in variables.items()), os.environ["DROM_PROGRAM"], verb,
                self.replace("routes.yaml", routes)]

    def start(self, routes, **variables):
        self.drom = Service([*self.command("run", routes, **variables), "-Ddrom.http.host=127.0.0.1", "-Ddrom.http.port={{port}}"],
                            self.folder)
        self.addCleanup(self.drom.kill)


class Keys(Case):
    """One attempt that counts would give an event up."""

    def relay(self, login="useDefaultCredentialsProvider=true", beans="", **variables):
        self.start(f"""
- beans: [{{ name: db, type: drom.sqlite, properties: {{ file: "{self.folder}/db" }} }}, {beans}]
- from: {{ uri: "platform-http:/", steps: [transacted: {{}}, to: "outbox:x?key=k"] }}
- from:
    uri: outbox:x?maximumAttempts=1
    steps:
      - setHeaders: {{ headers: [{{ name: letters, constant: groß }}, {{ name: blanks, constant: "a  b" }}] }}
      - to: {{ uri: "aws2-s3:b?{login}", parameters: {{ keyName: "a b+ü@//${{body}}", metadataHeaders: "*" }} }}
""", **variables)

    def send_until(self, count):
        """Sends events until that many keys have signed, and expects each once."""
        def send():
            self.assertEqual(self.drom.request("POST", "/", str(self.sent))[0], 200)
            self.sent += 1
            return len(set(self.aws.signers)) >= count

        self.drom.until(send, f"{count} keys")
        self.drom.until(lambda: self.sent - 1 in self.aws.objects, "the last event")
        self.assertEqual(self.aws.objects, list(range(self.sent)))
        self.assertNotIn("SignatureDoesNotMatch", self.aws.refusals)
        self.assertNotIn("S3CRET", self.drom.log())

    def revoke_and_rotate_token(self):
        self.send_until(1)
        with self.aws.lock:
            self.aws.keys, self.aws.identity = {}, "S3CRET-second"
        self.replace("token", "S3CRET-second\n")
        self.aws.life_s = 2
        self.send_until(3)

    def test_keys_of_the_container_are_revoked_and_expire(self):
        self.relay(CONTAINER_CREDENTIALS_FULL_URI=self.aws.url + "/container",
                   CONTAINER_AUTHORIZATION_TOKEN_FILE=self.replace("token", self.aws.identity))
        self.revoke_and_rotate_token()

    def test_keys_of_a_web_identity_are_revoked_and_expire(self):
        self.relay(ROLE_ARN=ROLE, WEB_IDENTITY_TOKEN_FILE=self.replace("token", self.aws.identity))
        self.revoke_and_rotate_token()
        self.assertEqual(set(self.aws.assumed), {("AssumeRoleWithWebIdentity", ROLE, None)})

    def test_a_profile_is_followed_also_when_its_file_is_late(self):
        def profile():
            return self.replace("profiles", "\ufeff[shop]\r\naws_access_key_id = {AccessKeyId}\r\n"
                                            "aws_secret_access_key={SecretAccessKey}\r\n"
                                            "AWS_SESSION_TOKEN={SessionToken}\r\n".format(**self.aws.issue()))

        self.relay(PROFILE="shop", SHARED_CREDENTIALS_FILE=profile())
        self.send_until(1)
        self.aws.keys = {}
        self.drom.request("POST", "/", str(self.sent))
        self.sent += 1
        self.drom.until(lambda: "ExpiredToken" in self.drom.log(), "the refusal")
        profile()
        self.send_until(2)

    def test_a_bean_assumes_its_role_with_the_keys_of_the_variables(self):
        keys = self.aws.issue()
        self.relay("credentialsProvider=aws", f'{{ name: aws, type: drom.aws, properties: {{ roleArn: "{ROLE}", externalId: shop }} }}',
                   ACCESS_KEY_ID=keys["AccessKeyId"], SECRET_ACCESS_KEY=keys["SecretAccessKey"], SESSION_TOKEN=keys["SessionToken"])
        self.send_until(2)
        self.assertEqual(self.aws.assumed, [("AssumeRole", ROLE, "shop")])
        self.assertEqual(self.aws.signers.count(keys["AccessKeyId"]), 1)

    def test_without_keys_the_log_says_where_they_can_come_from(self):
        self.relay()
        self.drom.request("POST", "/", "0")
        self.drom.until(lambda: "AWS_EC2_METADATA_DISABLED is true" in self.drom.log(), "the error")
        self.assertIn("AWS_PROFILE", self.drom.log())

    def test_a_test_needs_no_region_but_sends_nothing_without_one(self):
        routes = "- from: { uri: 'direct:a', steps: [to: 'aws2-s3:b?useDefaultCredentialsProvider=true'] }"
        keys = self.aws.issue()
        *command, _ = self.command("test", routes, REGION="", ACCESS_KEY_ID=keys["AccessKeyId"], SECRET_ACCESS_KEY=keys["SecretAccessKey"],
                                   SESSION_TOKEN=keys["SessionToken"])
        test = self.replace("a_test.yaml", """
routes: routes.yaml
tests:
  - { name: mocked, mocks: { "aws2-s3:*": {} }, do: [send: { to: "direct:a", body: "1" }] }
  - { name: real, do: [{ send: { to: "direct:a", body: "1" }, expect: { error: denied } }] }
""")
        done = subprocess.run([*command, test], capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual((done.returncode, self.aws.objects), (0, []), done.stdout + done.stderr)


def parts_of(url):
    place, _, query = url.partition("?")
    return place, dict(urllib.parse.parse_qsl(query))


class Tokens(Case):
    KEYS = {"ACCESS_KEY_ID": signatures.KEY, "SECRET_ACCESS_KEY": signatures.SECRET}

    def test_botocore_still_computes_the_table_of_the_unit_test(self):
        self.assertEqual(signatures.TABLE.read_text(), signatures.table())

    def test_postgresql_gets_the_password_that_boto3_makes_for_rds(self):
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        listener.settimeout(60)
        port, passwords = listener.getsockname()[1], []

        def ask_for_password():
            with listener.accept()[0] as link, link.makefile("rb") as stream:
                stream.read(struct.unpack(">i", stream.read(4))[0] - 4)
                link.sendall(struct.pack(">cii", b"R", 8, 3))
                passwords.append(stream.read(struct.unpack(">ci", stream.read(5))[1] - 4)[:-1].decode())
            listener.close()

        threading.Thread(target=ask_for_password, daemon=True).start()
        doctor = subprocess.run(self.command("doctor", f"""
- beans:
    - name: db
      type: drom.postgres
      properties: {{ url: "postgresql://a%40b@127.0.0.1:{port}/d?sslmode=disable", credentialsProvider: rds }}
    - {{ name: rds, type: drom.awsRds }}
- from: {{ uri: "direct:a", steps: [to: "sql:SELECT 1"] }}
""", **self.KEYS), capture_output=True, text=True, timeout=60, check=False)
        ours = parts_of(passwords[0])
        rds = aws_clients.client("rds", self.aws.url, "eu-west-1", signatures.KEY, signatures.SECRET)
        with signatures.at(ours[1]["X-Amz-Date"]):
            self.assertEqual(ours, parts_of(rds.generate_db_auth_token("127.0.0.1", port, "a@b")))
        self.assertNotIn(ours[1]["X-Amz-Signature"], doctor.stdout + doctor.stderr)

    def test_the_token_of_msk_is_that_of_the_signer_of_aws(self):
        def read(token):
            place, query = parts_of(base64.urlsafe_b64decode(token + "==").decode())
            return place, query | {"User-Agent": ""}

        self.start(f"""
- beans: [{{ name: msk, type: drom.awsMsk }}]
- from: {{ uri: "platform-http:/", steps: [to: "{self.aws.url}/bearer?credentialsProvider=msk"] }}
""", **self.KEYS)
        self.drom.request("GET", "/")
        ours = read(self.aws.bearers[0])
        with signatures.at(ours[1]["X-Amz-Date"]), mock.patch.dict(os.environ, {"AWS_" + name: value for name, value in self.KEYS.items()}):
            self.assertEqual(ours, read(MSKAuthTokenProvider.generate_auth_token("eu-west-1")[0]))

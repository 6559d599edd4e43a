"""Logins of platform-http and rest, with tokens and key sets that PyJWT has made."""
import base64
import hmac
import json
import os
import ssl
import subprocess
import threading
import time
import unittest
import warnings
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import jwt
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed448, ed25519, rsa
from http_mock import HttpMock
from service import PATIENCE_S, Service, data_folder

PROGRAM = os.environ["DROM_PROGRAM"]
SECRET = "0123456789abcdef" * 4
HOOK_KEY = b"the key of the partner's hooks"
HOOK_SECRET = "whsec_" + base64.b64encode(HOOK_KEY).decode()
RSA, OTHER_RSA = (rsa.generate_private_key(65537, 2048) for _ in range(2))
KEYS = {"RS256": RSA, "RS384": RSA, "RS512": RSA, "PS256": RSA, "PS384": RSA, "PS512": RSA,
        "ES256": ec.generate_private_key(ec.SECP256R1()), "ES384": ec.generate_private_key(ec.SECP384R1()),
        "ES512": ec.generate_private_key(ec.SECP521R1()), "EdDSA": ed25519.Ed25519PrivateKey.generate()}
ED448 = ed448.Ed448PrivateKey.generate()
SHOW = "steps: [to: direct:show]"
SHOWN = """
- from:
    uri: direct:show
    steps:
      - log: "ran ${headers}"
      - setBody: { json: { claims: "${header.CamelLogin}", by: "${header.CamelLoginName}", body: "${body}", q: "${header.q}" } }
"""


def pem(key):
    return key.public_key().public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo).decode()


def jwk(key, kid, algorithm="RS256", **more):
    return jwt.get_algorithm_by_name(algorithm).to_jwk(key.public_key(), as_dict=True) | {"kid": kid} | more


def token(key=SECRET, algorithm="HS256", kid=None, **claims):
    claims = {"iss": "us", "aud": "shop", "sub": "ada", "exp": int(time.time()) + 600} | claims
    return jwt.encode({name: value for name, value in claims.items() if value is not None}, key, algorithm, {"kid": kid} if kid else None)


def bearer(text):
    return {"Authorization": "Bearer " + text}


def basic(text):
    return {"Authorization": "Basic " + base64.b64encode(text.encode()).decode()}


def start(at_end, folder, routes):
    Path(folder, "routes.yaml").write_text(routes + SHOWN)
    node = Service([PROGRAM, "run", f"{folder}/routes.yaml", "--log-level", "debug", "-D", "drom.http.host=127.0.0.1",
                    "-D", "drom.http.port={{port}}"], folder)
    at_end(node.kill)
    return node


class FixedKeys(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(data_folder())
        Path(folder, "keys.pem").write_text("".join(pem(key) for key in [*KEYS.values(), ED448]))
        contract = {"openapi": "3.0.3", "paths": {"/contract": {"get": {"operationId": "show"}}}}
        Path(folder, "api.json").write_text(json.dumps(contract))
        cls.node = start(cls.addClassCleanup, folder, f"""
- beans:
    - {{ name: shared, type: drom.jwt, properties: {{ secret: {SECRET}, issuer: us, audience: [shop, till] }} }}
    - {{ name: kept, type: drom.jwt, properties: {{ secret: {SECRET}, audience: "*", algorithms: [HS384, HS512], keepHeader: true }} }}
    - {{ name: pem, type: drom.jwt, properties: {{ publicKeyFile: "{folder}/keys.pem", audience: shop }} }}
    - {{ name: pinned, type: drom.jwt, properties: {{ publicKey: {json.dumps(pem(RSA))}, algorithms: RS256, header: X-Assertion }} }}
    - {{ name: users, type: drom.basicAuth, properties: {{ credentials: ["ada:pass:w,örd", "bob:bobs-word"] }} }}
    - {{ name: tills, type: drom.apiKeys, properties: {{ credentials: "till-7:key-of-seven", header: X-Till }} }}
    - {{ name: standard, type: drom.webhookSignature, properties: {{ secret: "whsec_b2xk {HOOK_SECRET}" }} }}
    - {{ name: github, type: drom.webhookSignature, properties: {{ secret: "It's a Secret to Everybody", style: github }} }}
    - {{ name: stripe, type: drom.webhookSignature, properties: {{ secret: "whsec_old whsec_new", style: stripe }} }}
    - {{ name: db, type: drom.sqlite, properties: {{ file: "{folder}/db" }} }}
    - {{ name: keys, type: drom.idempotencyKeys }}
- interceptFrom: {{ steps: [log: "ran an interceptor"] }}
- onCompletion: {{ steps: [log: "ran a completion"] }}
- rest:
    login: shared
    enableCORS: true
    get:
      - {{ path: /rest, login: none, {SHOW} }}
      - {{ path: "/rest/{{CamelLogin}}", {SHOW} }}
    post:
      - {{ path: /rest, idempotencyKeys: keys, steps: [setBody: {{ simple: "${{header.CamelLogin[sub]}} ${{uuid}}" }}] }}
- rest: {{ login: [users, tills], openApi: {{ specification: api.json }} }}
- from: {{ uri: "platform-http:/any?login=shared,users,tills", {SHOW} }}
- from: {{ uri: "platform-http:/sql?login=users", steps: [to: "sql:SELECT :#${{header.CamelLogin[sub]}}?outputType=SelectOne"] }}
- from:
    uri: platform-http:/send
    steps: [to: "webhook:http://127.0.0.1:{{{{port}}}}/standard?allowPrivateAddresses=true&secret=RAW({HOOK_SECRET})"]
- from:
    uri: platform-http:/pass?login=kept
    steps: [to: "http://127.0.0.1:{{{{port}}}}/kept?forwardCredentials=true"]
""" + "".join(f'- from: {{ uri: "platform-http:/{name}?login={name}", {SHOW} }}\n'
              for name in ("shared", "kept", "pem", "pinned", "users", "tills", "standard", "github", "stripe")))

    def admitted(self, path, headers, body=None):
        status, _, answer = self.node.request("POST" if body else "GET", path, body, headers)
        self.assertEqual(status, 200, answer)
        return json.loads(answer)

    def refused(self, path, headers, reason, body=None):
        status, fields, answer = self.node.request("POST" if body else "GET", path, body, headers)
        self.assertEqual(status, 401, (headers, answer))
        self.assertIn(reason, json.loads(answer)["error"]["message"])
        return fields["WWW-Authenticate"]

    def test_every_algorithm_verifies_its_own_tokens_only(self):
        for algorithm, key in [*KEYS.items(), ("EdDSA", ED448)]:
            with self.subTest(algorithm):
                good = token(key, algorithm, roles=["a", "b"])
                self.assertEqual(self.admitted("/pem", bearer(good))["claims"], jwt.decode(good, options={"verify_signature": False}))
                other = token(key, algorithm, sub="root")
                self.refused("/pem", bearer(other.rpartition(".")[0] + "." + good.rpartition(".")[2]), "not signed")
        for algorithm in ("HS384", "HS512"):
            self.admitted("/kept", bearer(token(algorithm=algorithm)))
            self.refused("/shared", bearer(token(algorithm=algorithm)), "algorithm")
        self.refused("/pem", bearer(token(OTHER_RSA, "RS256")), "not signed")

    def test_the_token_chooses_no_algorithm_and_no_key(self):
        self.admitted("/pinned", {"X-Assertion": token(RSA, "RS256", aud=None)})
        self.refused("/pinned", {"X-Assertion": token(RSA, "PS256", aud=None)}, "algorithm")
        self.refused("/shared", bearer(token(None, "none")), "algorithm")
        text = token().rpartition(".")[0]
        confused = text + "." + jwt.utils.base64url_encode(hmac.digest(pem(RSA).encode(), text.encode(), "sha256")).decode()
        self.refused("/pem", bearer(confused), "algorithm")
        claims = {"aud": "shop", "exp": 2**32}
        self.refused("/pem", bearer(jwt.encode(claims, OTHER_RSA, "RS256", {"jwk": jwk(OTHER_RSA, "x")})), "not signed")
        self.refused("/pem", bearer(jwt.encode(claims, RSA, "RS256", {"crit": ["x"], "x": 1})), "malformed")

    def test_a_date_that_is_a_text_is_refused(self):
        for claims in ({"exp": str(2**32)}, {"nbf": "1"}):
            self.refused("/shared", bearer(token(**claims)), "no number")
        self.admitted("/shared", bearer(token()))

    def test_claims_are_checked(self):
        now = int(time.time())
        self.admitted("/shared", {"authorization": "bearer  " + token(aud=["x", "till"], nbf=now, exp=now + 600.5)})
        for claims, reason in [({"exp": now - 60}, "expired"), ({"exp": None}, "no expiry"), ({"exp": "soon"}, "expired"),
                               ({"nbf": now + 600}, "not valid yet"), ({"iss": "us/"}, "issuer"), ({"iss": None}, "issuer"),
                               ({"aud": "shops"}, "audience"), ({"aud": []}, "audience"), ({"aud": None}, "audience"),
                               ({"aud": [["shop"]]}, "audience")]:
            self.assertIn('error="invalid_token"', self.refused("/shared", bearer(token(**claims)), reason))
        self.refused("/pinned", {"X-Assertion": token(RSA, "RS256")}, "audience")
        for text in ("x", "..", token() + "=", token() + ".x", token() + ", Bearer " + token()):
            self.refused("/shared", bearer(text), "malformed")

    def test_nothing_runs_without_a_login(self):
        self.admitted("/shared?q=mark", bearer(token()))
        self.node.until(lambda: "ran a completion" in self.node.log().partition("q=mark")[2], "the completion")
        before = self.node.log().count("ran ")
        self.assertEqual(self.refused("/shared", {}, "required"), 'Bearer realm="shared"')
        self.refused("/shared", {"Authorization": token()}, "required")
        self.refused(f"/shared?Authorization=Bearer+{token()}&access_token={token()}", {}, "required")
        self.refused("/tills?X-Till=key-of-seven", {}, "required")
        self.refused("/shared?bad=%zz", {"CamelLogin": "root"}, "required")
        self.refused("/rest/7", {}, "required")
        self.refused("/contract", {}, "required")
        for method in ("HEAD", "OPTIONS", "DELETE"):
            self.assertEqual(self.node.request(method, "/shared")[0], 401)
        self.assertEqual(self.node.log().count("ran "), before)

    def test_a_request_cannot_set_claims(self):
        forged = {"camellogin": '{"sub":"root"}', "CAMELLOGINNAME": "root"}
        query = "?CamelLogin=root&CamelLogin%5Bsub%5D=root&camelLoginName=root"
        got = self.admitted("/rest/root" + query, forged | bearer(token()))
        self.assertEqual((got["claims"]["sub"], got["by"]), ("ada", "shared"))
        got = self.admitted("/rest" + query, forged)
        self.assertEqual((got["claims"], got["by"]), (None, None))
        form = basic("bob:bobs-word") | {"Content-Type": "application/x-www-form-urlencoded"}
        self.assertEqual(self.node.request("POST", "/sql" + query, query[1:] + "&sub=root", form)[2], b"bob")

    def test_passwords_and_keys(self):
        self.assertEqual(self.admitted("/users", basic("ada:pass:w,örd"))["claims"], {"sub": "ada"})
        for text in ("ada:bobs-word", "ada:", "ada", "eve:bobs-word", "bob:bobs-word "):
            self.assertEqual(self.refused("/users", basic(text), "wrong"), 'Basic realm="users", charset="UTF-8"')
        self.refused("/users", {"Authorization": "Basic !"}, "wrong")
        self.assertEqual(self.admitted("/contract", {"X-Till": "key-of-seven"})["by"], "tills")
        self.assertEqual(self.admitted("/tills", {"X-Till": "key-of-seven"})["claims"], {"sub": "till-7"})
        self.refused("/tills", {"X-Till": "till-7:key-of-seven"}, "not known")
        for headers, by in [(bearer(token()), "shared"), (basic("bob:bobs-word"), "users"), ({"X-Till": "key-of-seven"}, "tills")]:
            self.assertEqual(self.admitted("/any", headers)["by"], by)

    def test_credentials_are_neither_logged_nor_sent_on_unless_kept(self):
        good, bad = token(), token(exp=1)
        self.admitted("/any", bearer(good) | {"X-Till": "key-of-eight"})
        self.admitted("/any", basic("bob:bobs-word"))
        self.refused("/any", bearer(bad), "expired")
        for secret in (good, bad, "key-of-", basic("bob:bobs-word")["Authorization"], "bobs-word", SECRET):
            self.assertNotIn(secret, self.node.log())
        self.assertEqual(self.admitted("/pass", bearer(token(algorithm="HS512")))["claims"]["sub"], "ada")

    def test_a_replay_needs_a_login_of_the_same_caller(self):
        def post(headers):
            return self.node.request("POST", "/rest", "x", {"Idempotency-Key": "k"} | headers)[::2]

        first = post(bearer(token()))
        self.assertEqual(post(bearer(token(jti="renewed"))), first)
        self.assertEqual([post({})[0], post(bearer(token(exp=1)))[0]], [401, 401])
        self.assertRegex(post(bearer(token(sub="bob")))[1], b"^bob ")
        self.assertNotEqual(post(bearer(token(sub=None, user=1))), post(bearer(token(sub=None, user=2))))

    def test_browsers_can_log_in(self):
        origin = {"Origin": "https://shop.example"}
        status, fields, _ = self.node.request("OPTIONS", "/rest", None, origin | {"Access-Control-Request-Method": "POST"})
        self.assertEqual(status, 204)
        self.assertIn("Authorization", fields["Access-Control-Allow-Headers"])
        status, fields, _ = self.node.request("POST", "/rest", "x", origin)
        self.assertEqual((status, fields["Access-Control-Allow-Origin"], fields["Access-Control-Expose-Headers"]),
                         (401, "*", "WWW-Authenticate"))

    def test_standard_webhooks(self):
        def signed(body, age=0, name="e-1"):
            sent = str(int(time.time()) - age)
            digest = base64.b64encode(hmac.digest(HOOK_KEY, f"{name}.{sent}.{body}".encode(), "sha256")).decode()
            return {"webhook-id": name, "webhook-timestamp": sent, "webhook-signature": f"v1a,AAAA v1,AAAA v1,{digest}"}

        self.assertEqual(self.node.request("POST", "/send", '{"text": "Grüße"}'.encode())[0], 200)
        self.assertEqual(self.admitted("/standard", signed("x"), "x")["claims"]["id"], "e-1")
        svix = {name.replace("webhook", "svix"): value for name, value in signed("x").items()}
        self.assertEqual(self.admitted("/standard", svix, "x")["claims"]["id"], "e-1")
        self.refused("/standard", svix, "wrong", "y")
        self.refused("/standard", signed("x"), "wrong", "y")
        self.refused("/standard", signed("x") | {"webhook-id": "e-2"}, "wrong", "x")
        self.refused("/standard", signed("x", name="e.1"), "malformed", "x")
        for age in (900, -900):
            self.refused("/standard", signed("x", age), "time", "x")

    def test_github_and_stripe(self):
        form = {"Content-Type": "application/x-www-form-urlencoded",
                "X-Hub-Signature-256": "sha256=" + hmac.digest(b"It's a Secret to Everybody", b"a=%31", "sha256").hex()}
        self.assertEqual(self.admitted("/github", form, "a=%31")["body"], {"a": "1"})
        published = "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17"
        self.admitted("/github", {"X-Hub-Signature-256": published}, "Hello, World!")
        self.refused("/github", form, "wrong", "a=1")

        def stripe(sent, version="v1", body="x"):
            return {"Stripe-Signature": f"t={sent},v1=00,{version}=" + hmac.digest(b"whsec_new", f"{sent}.{body}".encode(), "sha256").hex()}

        now = int(time.time())
        self.assertEqual(self.admitted("/stripe", stripe(now), "x")["claims"], {"timestamp": now, "sub": "stripe"})
        event = '{"data": {"id": "ch_1"}, "id": "evt_1"}'
        self.assertEqual(self.admitted("/stripe", stripe(now, body=event), event)["claims"]["id"], "evt_1")
        self.refused("/stripe", stripe(now, "v0"), "wrong", "x")
        self.refused("/stripe", stripe(now - 900), "time", "x")


class Provider(HttpMock):
    def __init__(self, keys, tls):
        self.keys, self.status, self.fetches, self.answers = keys, 200, 0, threading.Event()
        self.answers.set()
        super().__init__(tls=tls)

    def answer(self, request):
        if request.path != "/keys":
            return self.status, {"issuer": self.url + "/", "jwks_uri": self.url + "/keys"}
        self.fetches += 1
        self.answers.wait(PATIENCE_S)
        return self.status, {"keys": self.keys}


class FetchedKeys(unittest.TestCase):
    def start(self, options, keys=None, tls=None):
        self.provider = provider = self.enterContext(Provider(keys or [jwk(RSA, "one")], tls))
        self.addCleanup(provider.answers.set)
        self.node = start(self.addCleanup, self.enterContext(data_folder()), f"""
- beans:
    - name: staff
      type: drom.jwt
      properties: {{ issuer: "{provider.url}/", audience: shop, {options.replace("URL", provider.url)} }}
- from: {{ uri: "platform-http:/a/{{q}}?login=staff&queueSize=8", {SHOW} }}
- from: {{ uri: "platform-http:/stream?login=staff&useStreaming=true", steps: [log: streamed] }}
""")

    def ask(self, key=RSA, kid="one", algorithm="RS256", path="/a/b", body=None, **claims):
        return self.node.request("POST", path, body, bearer(token(key, algorithm, kid, iss=self.provider.url + "/", **claims)))

    def until(self, status, *arguments):
        self.node.until(lambda: self.ask(*arguments)[0] == status, f"status {status}")

    def test_the_keys_of_a_set_serve_what_they_are_for(self):
        self.enterContext(warnings.catch_warnings(action="ignore"))
        weak = rsa.generate_private_key(65537, 1024)
        self.start("jwksUrl: URL/keys", [7, {"kty": "new"}, {"kty": "oct", "k": "AAAA"}, jwk(weak, "weak"), jwk(ED448, "448", "EdDSA"),
                                         jwk(OTHER_RSA, "enc", use="enc"), *(jwk(key, name, name, alg=name) for name, key in KEYS.items())])
        for name, key in KEYS.items():
            self.assertEqual([self.ask(key, name, name)[0], self.ask(key, None, name)[0]], [200, 200], name)
        self.assertEqual(self.ask(ED448, "448", "EdDSA")[0], 200)
        for arguments in [(weak, "weak"), (OTHER_RSA, "enc"), (RSA, "PS256", "RS256"), (RSA, "unknown")]:
            self.assertEqual(self.ask(*arguments)[0], 401, arguments)

    def test_waiting_requests_share_one_fetch_and_strangers_cause_no_more(self):
        self.start("jwksMinInterval: 5m, jwksTimeout: 1m")
        self.assertEqual((self.ask(exp=1)[0], self.provider.fetches), (401, 0))
        self.provider.answers.clear()
        with ThreadPoolExecutor(10) as pool:
            upload = pool.submit(self.ask, path="/stream", body="x" * 100_000)
            asked = [pool.submit(self.ask, path=f"/a/{i}?z=1", body=f"body {i}") for i in range(9)]
            self.node.until(lambda: any(one.done() for one in asked), "the ninth is turned away")
            self.provider.answers.set()
        self.assertEqual(upload.result()[::2], (200, b"x" * 100_000))
        self.assertEqual(sorted(one.result()[0] for one in asked), [200] * 8 + [503])
        for i, (status, _, body) in enumerate(one.result() for one in asked):
            if status == 200:
                self.assertEqual((json.loads(body)["q"], json.loads(body)["body"]), (str(i), f"body {i}"))
        self.assertEqual({self.ask(kid=f"k{i}")[0] for i in range(20)}, {401})
        self.assertEqual(self.provider.fetches, 1)

    def test_the_certificate_of_the_provider_is_verified(self):
        folder = self.enterContext(data_folder())
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=id", "-keyout", "key.pem",
                        "-out", "ca.pem", "-addext", "subjectAltName=IP:127.0.0.1"], cwd=folder, capture_output=True, check=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(f"{folder}/ca.pem", f"{folder}/key.pem")
        for options, status in [(f"caFile: {folder}/ca.pem", 200), ("clockSkew: 0", 503)]:
            self.start(options, tls=tls)
            self.assertEqual(self.ask()[0], status, self.node.log())

    def test_rotation(self):
        self.start("jwksMinInterval: 100ms")
        self.assertEqual(self.ask()[0], 200)
        self.provider.keys = [jwk(OTHER_RSA, "two")]
        self.until(200, OTHER_RSA, "two")
        self.assertEqual(self.ask()[0], 401)
        self.provider.keys = [jwk(RSA, "two")]
        self.until(200, RSA, "two")

    def test_a_withdrawn_key_ends_without_a_new_one(self):
        self.start("jwksMinInterval: 100ms, jwksRefresh: 100ms")
        self.assertEqual(self.ask()[0], 200)
        self.provider.keys = [jwk(OTHER_RSA, "two")]
        self.until(401)

    def test_an_outage_is_not_the_fault_of_the_caller(self):
        self.start("jwksMinInterval: 100ms, jwksRefresh: 100ms")
        self.provider.status = 500
        status, fields, _ = self.ask()
        self.assertEqual((status, fields["Retry-After"]), (503, "1"))
        self.assertIn("the keys of staff cannot be fetched", self.node.log())
        self.provider.status = 200
        self.until(200)
        self.provider.status = 500
        self.until(503, OTHER_RSA, "two")
        self.assertEqual([self.ask()[0], self.ask(OTHER_RSA)[0], self.ask(exp=1)[0]], [200, 401, 401])

    def test_stale_keys_end(self):
        self.start("jwksMinInterval: 100ms, jwksRefresh: 100ms, jwksMaxStale: 100ms, jwksTimeout: 200ms")
        self.until(200)
        self.provider.answers.clear()
        self.until(503)

    def test_a_stop_answers_those_who_wait(self):
        self.start("jwksTimeout: 10m")
        self.provider.answers.clear()
        with ThreadPoolExecutor(1) as pool:
            asked = pool.submit(self.ask)
            self.node.until(lambda: self.provider.fetches, "the fetch")
            self.assertEqual((self.node.terminate(), asked.result()[0]), (0, 503))
        self.assertNotIn("ERROR", self.node.log())


class Mistakes(unittest.TestCase):
    def test_each_is_told_without_the_secret(self):
        beans = {
            "jwt, properties: {}": "there is no key",
            "jwt, properties: { secret: '' }": "secret is empty",
            "jwt, properties: { secret: hush }": "error[E0601]",
            "jwt, properties: { secret: hush, algorithms: RS256 }": "cannot have 'RS256'",
            "jwt, properties: { secret: hush, algorithms: none }": "cannot have 'none'",
            "jwt, properties: { secret: hush, publicKey: x }": "only one of",
            "jwt, properties: { publicKey: x }": "no usable public key",
            "jwt, properties: { issuer: 'https://id.invalid' }": "need issuer and audience",
            "jwt, properties: { issuer: 'http://id.invalid', audience: a }": "error[E0600]",
            "basicAuth, properties: { credentials: hush }": "entry 1 of credentials lacks",
            "basicAuth, properties: { credentials: ['a:hush', 'b:', 'c:hush'] }": "entry 2 of credentials lacks",
            "apiKeys, properties: { credentials: 'a:hush, b:hush' }": "repeats the secret",
            "webhookSignature, properties: { secret: whsec_ }": "secret",
        }
        routes = {"login=": "login is empty", "login=b0x": "b0x", "login=none,b0": "none", "login=hook&useStreaming=true": "whole body"}
        text = "- beans:\n" + "".join(f"    - {{ name: b{i}, type: drom.{bean} }}\n" for i, bean in enumerate(beans))
        text += "    - { name: hook, type: drom.webhookSignature, properties: { secret: x } }\n"
        text += "".join(f'- from: {{ uri: "platform-http:/{i}?{one}", steps: [log: x] }}\n' for i, one in enumerate(routes))
        text += "- rest: { login: '', get: [{ steps: [log: x] }] }\n"
        with data_folder() as folder:
            Path(folder, "r.yaml").write_text(text)
            said = subprocess.run([PROGRAM, "validate", "r.yaml"], cwd=folder, capture_output=True, text=True, check=False).stderr
        for expected in [*beans.values(), *routes.values()]:
            self.assertIn(expected, said)
        self.assertEqual(said.count("login is empty"), 2, said)
        self.assertNotIn("hush", said)

"""The catalogue, logins, own names, the operator's lock and the guard against copies. On SQLite."""
import base64
import json
import os
import shutil
import subprocess
import urllib.parse

from standardwebhooks import Webhook, WebhookVerificationError

import customer_api_cases
import stalls
from customer_rig import SECRET, Rig

PROGRAM = os.environ["DROM_PROGRAM"]
KEY = "a-key-of-these-tests-with-32-letters"


class Settings(customer_api_cases.Case):
    def page(self, method, path, body=None, status=200):
        token = self.api("POST", "/links", status=201)["url"].partition("#")[2]
        got, answer = self.rig.ask(method, "/hooks/page" + path, body, token)
        self.assertEqual(got, status, answer)
        return answer

    def last(self):
        return self.rig.endpoints.requests["/acme/one"][-1]

    def test_the_catalogue_is_offered_and_checked(self):
        self.rig = self.enterContext(Rig(PROGRAM, "sqlite", hooks="eventTypes: types.json"))
        self.rig.drom("webhooks", "init", "--name", "hooks", "--apply")
        file = self.rig.folder / "types.json"
        for text, cause in {"[]": "no object of event types", '{"a b": {}}': "without *, commas", "{": "types.json: ",
                            '{"a": {"examples": 1}}': "not this 'examples'"}.items():
            file.write_text(text)
            self.assertIn(cause, self.rig.command("types").stderr)
        types = {"order.paid": {"description": "Bezahlt: €😀", "example": {"id": 7, "note": "1"}}, "order.sent": "It has left."}
        file.write_text(json.dumps(types), "utf-16")
        self.assertIn("no UTF-8 text", self.rig.command("types").stderr)
        for escapes in (True, False):
            file.write_text(json.dumps(types, indent="\t", ensure_ascii=escapes), "utf-8-sig", newline="\r\n")
            self.assertRegex(self.rig.command("types").stdout, "order.paid +Bezahlt: €😀")
        self.rig.start()
        listed = [{"name": "order.paid", **types["order.paid"]}, {"name": "order.sent", "description": "It has left.", "example": None}]
        self.assertEqual((self.rig.ask("GET", "/hooks/api/event-types")[1], self.page("GET", "/event-types")), (listed, listed))
        url = self.rig.endpoints.url + "/acme/one"
        self.assertIn("did you mean 'order.paid'",
                      self.api("POST", "/endpoints", {"url": url, "eventTypes": ["order.payd"]}, 400)["error"]["message"])
        self.rig.insert_endpoint("acme", "one", event_types="t")
        self.assertIn("no event type 't'", self.api("GET", "/endpoints/one")["error"])
        self.page("PATCH", "/endpoints/one", {"eventTypes": ["t", "invoice.*"]}, 400)
        self.page("PATCH", "/endpoints/one", {"eventTypes": ["t", "order.*"]})
        self.page("POST", "/endpoints/one/test", {"eventType": "order.sent"}, 400)
        self.page("POST", "/endpoints/one/test", {"eventType": "order.paid"})
        self.assertEqual((self.last().headers["eventType"], json.loads(self.last().body)), ("order.paid", {"id": 7, "note": "1"}))
        self.deliver(1)
        self.deliver(2)
        self.assertEqual(self.rig.log().count("the event type 't' is not in the file"), 1)

    def test_logins_reach_the_receiver_and_nobody_else(self):
        self.rig_with(f"encryptionKey: {KEY}")
        endpoints, valid = self.rig.endpoints, []
        basic = {"type": "basic", "username": "jörg", "password": "pass:word1"}
        added = self.api("POST", "/endpoints", {"url": endpoints.url + "/acme/one", "id": "one", "login": basic}, 201)
        self.api("PATCH", "/endpoints/one", {"login": added["login"]})
        for login in ({}, {"login": added["login"]}):
            self.page("PATCH", "/endpoints/one", {"url": endpoints.url.replace("127.0.0.1", "localhost")} | login, 400)
        self.deliver(1)
        self.assertEqual(self.last().headers["Authorization"], "Basic " + base64.b64encode("jörg:pass:word1".encode()).decode())

        def issue(handler, _):
            valid[:] = [f"token{len(endpoints.requests['/token'])}"]
            handler.reply(200, json.dumps({"access_token": valid[0], "token_type": "bearer", "expires_in": 3600}).encode())

        endpoints.answers |= {"/token": issue, "/acme/one": lambda handler,
                              _: 200 if handler.headers["Authorization"][7:] in valid else 401}
        oauth = {"type": "oauth2", "tokenUrl": endpoints.url + "/token", "clientId": "me", "clientSecret": "word2", "scope": "a b"}
        self.api("PATCH", "/endpoints/one", {"login": oauth})
        self.deliver(2)
        self.deliver(3)
        valid.clear()
        self.deliver(4)
        self.assertEqual([(one.headers["Authorization"], urllib.parse.parse_qs(one.body.decode())) for one in endpoints.requests["/token"]],
                         [("Basic bWU6d29yZDI=", {"grant_type": ["client_credentials"], "scope": ["a b"]})] * 2)
        self.rig.until(lambda: [one["outcome"] for one in self.api("GET", "/endpoints/one/attempts")] == ["delivered"] * 4,
                       "one attempt each")
        for cause, body in {"needs its secret again": {"login": oauth | {"tokenUrl": endpoints.url, "clientSecret": "***"}},
                            "needs clientId": {"login": oauth | {"clientId": ""}}, "basic or oauth2": {"login": {"type": "digest"}},
                            "not this 'user'": {"login": {"type": "basic", "user": "a"}},
                            "not both": {"headers": {"authorization": "x"}}}.items():
            self.assertIn(cause, self.api("PATCH", "/endpoints/one", body, 400)["error"]["message"])
        endpoints.answers["/token"] = lambda handler, _: handler.reply(401, b'{"error": "invalid_client"}')
        self.api("PATCH", "/endpoints/one", {"login": oauth | {"clientAuth": "body"}})
        self.assertIn("401 invalid_client", self.api("POST", "/endpoints/one/test")["error"])
        self.assertIn(b"client_secret=word2", endpoints.requests["/token"][-1].body)
        seen = [self.api("GET", "/endpoints"), self.rig.log(),
                *(self.rig.sql(f"SELECT * FROM drom_hooks_{table}") for table in ("endpoints", "attempts"))]
        self.assertNotRegex(str(seen), r"word\d|token\d")

        routes, asked = self.rig.folder / "routes.yaml", len(endpoints.requests["/token"])
        routes.write_text(routes.read_text().replace("allowPrivateAddresses: true", "maxEndpoints: 9"))
        self.assertIn("no public address", self.rig.command("test", "acme", "one").stdout)
        words = [word for name, value in oauth.items() for word in ("--login", f"{name}: {value}")]
        self.assertIn("tokenUrl: '127.0.0.1' is no public address", self.rig.command("change", "acme", "one", *words).stderr)
        self.assertEqual(len(endpoints.requests["/token"]), asked)

    def test_own_names_and_each_old_secret_until_its_time(self):
        self.rig_with("idHeader: Shop-Id, timestampHeader: Shop-Time, signatureHeader: Shop-Signature, "
                      "typeHeader: Shop-Event, userAgent: Shop/1")
        self.rig.insert_endpoint("acme", "one")
        secrets = [self.api("POST", "/endpoints/one/secret", {"keepOld": keep})["secret"] for keep in ("1h", "1ms", "2h")]
        self.deliver(1)
        headers = self.last().headers
        self.assertEqual((headers["Shop-Event"], headers["User-Agent"], headers["webhook-id"], headers["eventType"]),
                         ("t", "Shop/1", None, None))
        usual = {"webhook-id": headers["Shop-Id"], "webhook-timestamp": headers["Shop-Time"],
                 "webhook-signature": headers["Shop-Signature"]}
        for secret in (SECRET, *secrets[1:]):
            Webhook(secret).verify(self.last().body, usual)
        self.assertRaises(WebhookVerificationError, Webhook(secrets[0]).verify, self.last().body, usual)
        self.assertIn("sender's own", self.api("PATCH", "/endpoints/one", {"headers": {"shop-id": "x"}}, 400)["error"]["message"])
        for _ in range(12):
            ends = self.api("POST", "/endpoints/one/secret")["oldSecretsUntil"]
        self.assertEqual((len(ends), self.api("POST", "/endpoints/one/secret", {"keepOld": "0s"})["oldSecretsUntil"]), (10, []))

    def test_a_customer_cannot_undo_what_the_operator_has_locked(self):
        self.rig_with()
        self.rig.insert_endpoint("acme", "one", state="paused", rate_limit=5)
        self.assertTrue(self.api("POST", "/endpoints/one/lock")["locked"])
        for method, path, body in (("POST", "/one/resume", None), ("POST", "/one/test", None), ("DELETE", "/one", None),
                                   ("PATCH", "/one", {"rateLimit": 0}), ("PATCH", "/one", {"rateLimit": None}),
                                   ("POST", "", {"url": self.rig.endpoints.url + "/acme/one"})):
            self.assertIn("has locked the endpoint one", self.page(method, "/endpoints" + path, body, 403)["error"]["message"])
        self.page("POST", "/endpoints/one/unlock", status=404)
        self.page("DELETE", "", status=404)
        self.assertEqual(self.page("PATCH", "/endpoints/one", {"rateLimit": 5, "description": "mine"})["state"], "paused")
        self.api("PATCH", "/endpoints/one", {"rateLimit": 9})
        self.assertEqual(self.rig.command("unlock", "acme", "one").returncode, 0)
        self.assertEqual(self.page("POST", "/endpoints/one/resume")["state"], "active")
        self.api("POST", "/links", {"returnUrl": "javascript:alert(1)"}, 400)

    def test_a_copy_sends_nothing_and_says_so(self):
        self.rig_with('environment: "{{?environment}}"', environment="production")
        self.rig.insert_endpoint("acme", "one")
        self.deliver(1)
        self.rig.node.stop()
        copy = self.enterContext(Rig(PROGRAM, "sqlite", hooks='environment: "{{?environment}}"'))
        shutil.copy(self.rig.url, copy.url)
        for n, (rig,
                properties) in enumerate(((copy, {"environment": "production"}), (self.rig, {"environment": "staging"}), (self.rig, {}))):
            before = rig.log().count("this can be a copy")
            node = rig.start(*stalls.OPTIONS, **properties)
            rig.insert_events([("acme", "k", "t", 2 + n)])
            rig.until(lambda rig=rig: rig.count("drom_timer WHERE due_at > 400000000000000") == rig.count("outbox_hooks") - 1, "they wait")
            rig.until(lambda rig=rig, before=before: rig.log().count("this can be a copy") > before, "the log says so")
            stalls.Status(node).await_named("deliveries-hooks", error="drom webhooks claim")
            node.stop()
        self.assertEqual(self.rig.endpoints.taken("/acme/one"), [1])
        self.assertEqual(["this can be a copy" in rig.drom("status").stdout for rig in (copy, self.rig)], [True, False])
        for environment, code in (("staging", True), ("production", False)):
            status = subprocess.run([PROGRAM, "status", "--routes", self.rig.folder / "routes.yaml", f"-Denvironment={environment}"],
                                    capture_output=True, text=True, check=False)
            self.assertEqual("this can be a copy" in status.stdout, code, status)
        self.rig.start(environment="production")
        self.rig.until(lambda: self.rig.endpoints.taken("/acme/one") == [1, 3, 4], "the original sends")

    def test_the_log_of_an_endpoint_that_sql_has_deleted_is_erased(self):
        self.rig_with()
        for customer in ("acme", "other"):
            self.rig.insert_endpoint(customer, "one")
            self.deliver(1, customer)
        self.rig.node.stop()
        self.rig.sql("DELETE FROM drom_hooks_endpoints WHERE customer = 'acme'")
        self.rig.start()
        self.rig.until(lambda: self.rig.sql("SELECT customer FROM drom_hooks_attempts") == [["other"]], "one log is left")

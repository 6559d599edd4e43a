"""The API, the page's requests and the commands, and what keeps strangers out. On SQLite."""
import json
import os
import ssl
import subprocess
import time
import unittest

from customer_rig import SECRET, Endpoints, Rig
from openapi_spec_validator import validate
from standardwebhooks import Webhook

PROGRAM = os.environ["DROM_PROGRAM"]
OPEN_API = '- from: {uri: "platform-http:/open?matchOnUriPrefix=true", steps: [to: "customer-webhooks:hooks?operation=api"]}\n'


class Case(unittest.TestCase):
    def rig_with(self, options="", routes="", **properties):
        self.rig = self.enterContext(Rig(PROGRAM, "sqlite", routes, hooks='retrySchedule: "50ms,1h", ' + options))
        self.rig.start(**properties)

    def api(self, method, path, body=None, status=200, customer="acme"):
        got, answer = self.rig.ask(method, f"/hooks/api/customers/{customer}{path}", body)
        self.assertEqual(got, status, answer)
        return answer

    def deliver(self, payload, customer="acme"):
        self.rig.insert_events([(customer, "k", "t", payload)])
        self.rig.until(lambda: payload in self.rig.endpoints.taken(f"/{customer}/one"), f"{payload} arrives", 0.03)


class Api(Case):
    def test_a_link_reaches_nothing_of_another_customer(self):
        self.rig_with()
        for customer, name in (("acme", "mine"), ("other", "theirs"), ("other", "one")):
            self.rig.insert_endpoint(customer, name)
        foreign = self.api("POST", "/endpoints/theirs/test", customer="other")["id"]
        token = self.api("POST", "/links", status=201)["url"].partition("#")[2]
        expired = self.api("POST", "/links", {"validFor": "0s"}, 201)["url"].partition("#")[2]
        document = self.rig.ask("GET", "/hooks/api/openapi.json")[1]
        validate(document)
        operations = [(method.upper(), path.removeprefix("/customers/{customer}"))
                      for path, methods in document["paths"].items() for method in methods if path != "/event-types"]
        self.assertEqual(len(operations), 18)
        state = "SELECT * FROM drom_hooks_endpoints", "SELECT * FROM drom_hooks_attempts", "SELECT * FROM drom_timer"
        before = [self.rig.sql(query) for query in state]
        for method, pattern in operations:
            body = {"since": "2020-01-01"} if "recover" in pattern else None
            path = pattern.format(endpoint="theirs", attempt=foreign)
            for wrong in ("", token[1:], expired):
                self.assertEqual(self.rig.ask(method, "/hooks/page" + path, body, wrong)[0], 401, path)
            self.assertEqual(self.rig.ask(method, "/hooks/api/customers/other" + path, body, token)[0], 401, path)
            paths = ["/customers/other" + path] + [path] * (pattern != "/endpoints")
            paths += [pattern.format(endpoint="mine", attempt=foreign)] * ("{attempt}" in pattern)
            paths += [pattern.format(endpoint="..%2F..%2Fother%2Ftheirs'--", attempt=foreign)] * ("{endpoint}" in pattern)
            for path in paths:
                self.assertIn(self.rig.ask(method, "/hooks/page" + path, body, token)[0], (404, 400)[:1 + (".." in path)], path)
        self.assertEqual([self.rig.sql(query) for query in state], before)
        self.assertEqual([one["id"] for one in self.rig.ask("GET", "/hooks/page/endpoints", None, token)[1]], ["mine"])
        self.assertEqual(self.rig.ask("GET", "/hooks/page/endpoints?customer=other", None, token)[0], 400)
        self.assertEqual(self.rig.ask("POST", "/hooks/page/endpoints", {"url": "http://127.0.0.1/", "customer": "other"}, token)[0], 400)
        self.assertNotIn(token, str(self.rig.sql("SELECT * FROM drom_hooks_links")) + self.rig.log())

    def test_bad_input_is_refused_with_its_cause(self):
        self.rig_with("maxEndpoints: 2", OPEN_API)
        url = self.rig.endpoints.url + "/acme/one"
        for cause, body in {"url is required": {}, "must begin with https": {"url": "file:///etc/passwd"}, "url: ": {"url": "http://a:b@127.0.0.1/"},
                            "no field 'URL'": {"URL": url}, "a JSON object": b"[", "a list of texts": {"url": url, "eventTypes": "a"},
                            "without commas": {"url": url, "eventTypes": ["a,b"]}, "from 0": {"url": url, "rateLimit": -1},
                            "sender's own": {"url": url, "headers": {"Webhook-ID": "x"}}, "24 to 64": {"url": url, "secret": "whsec_YQ=="},
                            "HTTP does not allow": {"url": url, "headers": {"A": "b\r\nHost: c"}},
                            "8 KB": {"url": url, "description": "\0"}}.items():
            self.assertIn(cause, self.api("POST", "/endpoints", body, 400)["error"]["message"])
        self.api("POST", "/endpoints", {"url": url + "?a=b\r\nX: y", "id": "a/b ü"}, 201, customer="c%2Fd")
        self.assertEqual(self.api("POST", "/endpoints/a%2Fb%20%C3%BC/test", customer="c%2Fd")["status"], 200)
        self.assertEqual([one.headers["X"] for requests in self.rig.endpoints.requests.values() for one in requests], [None])
        added = self.api("POST", "/endpoints", {"url": url, "id": "one", "headers": {"X-Token": "mine"}}, 201)
        self.api("POST", "/endpoints", {"url": url, "id": "one"}, 409)
        self.api("PATCH", "/endpoints/one", {"headers": added["headers"] | {"X-More": "too"}})
        self.deliver(1)
        (request,) = self.rig.endpoints.requests["/acme/one"]
        self.assertEqual((request.headers["X-Token"], Webhook(added["secret"]).verify(request.body, dict(request.headers))), ("mine", 1))
        self.assertNotRegex(json.dumps(self.api("GET", "/endpoints")) + self.rig.log(), "mine|whsec_")
        self.api("POST", "/endpoints", {"url": url}, 201)
        self.assertIn("2 endpoints", self.api("POST", "/endpoints", {"url": url}, 409)["error"]["message"])
        self.api("PUT", "/endpoints", {}, 405)
        self.assertIn("has no login", self.rig.ask("GET", "/open/customers/acme/endpoints")[1]["error"]["message"])

    def test_the_commands_need_no_process(self):
        self.rig_with()
        self.rig.node.stop()
        routes = self.rig.folder / "routes.yaml"

        def command(*words, code=0):
            done = self.rig.command(*words)
            self.assertEqual(done.returncode, code, done.stderr)
            return done.stdout + done.stderr

        self.rig.endpoints.answers["/acme/one"] = 500
        url = self.rig.endpoints.url + "/acme/one"
        command("add", "acme", "--id", "one", "--endpoint-url", url, "--event-types", "a.*,b", "--headers", "X-A: b: c", "--secret", SECRET)
        self.assertRegex(command("list", "acme"), rf'one +active +{url} +\["a.\*","b"\]')
        self.assertEqual(json.loads(command("test", "acme", "one", code=1))["status"], 500)
        self.assertEqual(self.rig.endpoints.requests["/acme/one"][0].headers["X-A"], "b: c")
        self.assertRegex(command("attempts", "acme", "one"), "endpoint.test +1 +test_failed +500")
        self.assertEqual(command("recover", "acme", "one", "--since", "3d", "--json"), '{"queued":0}\n')
        self.assertIn("no such endpoint", command("pause", "other", "one", code=1))
        routes.write_text(routes.read_text().replace("allowPrivateAddresses: true", "maxEndpoints: 9"))
        for host in ("127.0.0.1", "2130706433", "0x7f.1", "0177.0.0.1", "[::ffff:7f00:1]", "LOCALHOST"):
            self.assertIn("no public address", command("change", "acme", "one", "--endpoint-url", url.replace("127.0.0.1", host), code=1))
        self.assertIn("no public address", command("test", "acme", "one", code=1))
        self.assertEqual(len(self.rig.endpoints.requests["/acme/one"]), 1)

    def test_init_prints_all_that_it_needs(self):
        self.rig = self.enterContext(Rig(PROGRAM, "sqlite", hooks="createTable: false"))
        self.assertEqual(self.rig.drom("webhooks", "init", "--name", "hooks", "--apply").returncode, 0)
        self.rig.insert_endpoint("acme", "one")
        self.rig.start()
        self.deliver(1)
        self.assertEqual(self.rig.drom("webhooks", "init", "--name", "x; DROP").returncode, 64)


class Blocks(Case):
    ROUTES = """
- errorHandler: {deadLetterChannel: {deadLetterUri: "customer-webhooks:hooks?type=letter&key=k"}}
- beans: [{name: sagas, type: drom.sqlSagaService}]
- from:
    uri: platform-http:/trip
    steps:
      - saga:
          name: trip
          correlation: {constant: one}
          steps:
            - sagaStep:
                name: book
                action: customer-webhooks:hooks?type=booked&key=k
                compensation: customer-webhooks:hooks?type=undone&key=k
            - sagaStep: {name: pay, maxAttempts: 1, action: "direct:refuse"}
- route:
    errorHandler: {noErrorHandler: {}}
    from: {uri: "direct:refuse", steps: [throwException: {exceptionType: data, message: no money}]}
- from: {uri: "platform-http:/fail", steps: [throwException: {exceptionType: data, message: wrong}]}
"""

    def test_a_saga_and_a_dead_letter_channel_can_publish_but_no_handler_takes_a_delivery(self):
        self.rig = self.enterContext(Rig(PROGRAM, "sqlite", self.ROUTES, hooks="retrySchedule: 20ms"))
        node = self.rig.start("--threads", "2")
        self.rig.insert_endpoint("acme", "one")
        requests = self.rig.endpoints.requests["/acme/one"]
        self.rig.endpoints.answers["/acme/one"] = lambda *_: 200 if requests else 500
        for path in ("/trip", "/fail"):
            node.request(path, "7", {"customer": "acme"})
        self.rig.until(lambda: len(requests) == 4, "all have arrived")
        self.assertEqual([one.headers["eventType"] for one in requests], ["booked", "booked", "undone", "letter"])
        self.assertEqual(len({one.headers["webhook-id"] for one in requests}), 3)
        self.assertEqual(node.stop(), 0)
        doctor = subprocess.run([PROGRAM, "doctor", self.rig.folder / "routes.yaml", f"-Ddrom.http.port={node.port}"],
                                capture_output=True, text=True, check=False)
        self.assertEqual(doctor.returncode, 0, doctor.stdout)
        self.assertIn("webhooks hooks", doctor.stdout)


class Requests(Case):
    def test_an_answer_without_end_counts_by_its_status(self):
        self.rig_with("timeout: 1s")

        def endless(piece, pause):
            def answer(handler, _):
                handler.reply(200, **{"Content-Length": 10**12})
                for _ in range(3000):
                    handler.wfile.write(piece)
                    handler.wfile.flush()
                    time.sleep(pause)
            return answer

        answers = {"flood": endless(b"x" * 65536, 0.01), "drip": endless(b"x", 0.1), "silent": lambda *_: time.sleep(5),
                   "moved": lambda handler, _: handler.reply(302, Location="/acme/elsewhere")}
        for name, answer in answers.items():
            self.rig.endpoints.answers[f"/acme/{name}"] = answer
            self.rig.insert_endpoint("acme", name)
        flood, drip, silent, moved = (self.api("POST", f"/endpoints/{name}/test") for name in answers)
        self.assertEqual((flood["outcome"], flood["answer"], drip["outcome"]), ("delivered", "x" * 1024, "delivered"))
        self.assertEqual((silent["outcome"], silent["status"], moved["outcome"]), ("test_failed", None, "test_failed"))
        self.assertNotIn("/acme/elsewhere", self.rig.endpoints.requests)

    def test_a_proxy_gets_the_whole_url(self):
        proxy = self.enterContext(Endpoints())
        self.rig_with(f"proxyHost: 127.0.0.1, proxyPort: {proxy.server_port}, proxyAuthUsername: u, proxyAuthPassword: p")
        self.rig.insert_endpoint("acme", "one")
        self.assertEqual(self.api("POST", "/endpoints/one/test")["status"], 200)
        self.assertEqual(proxy.requests[self.rig.endpoints.url + "/acme/one"][0].headers["Proxy-Authorization"], "Basic dTpw")
        self.assertEqual(self.rig.endpoints.requests, {})

    def test_tls_is_verified(self):
        self.rig = self.enterContext(Rig(PROGRAM, "sqlite", hooks='caFile: "{{ca}}"'))
        for name in ("known", "unknown"):
            pem = self.rig.folder / f"{name}.pem"
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                            "-subj", "/CN=" + name,
                            "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", pem.with_suffix(".key"), "-out", pem],
                           check=True, capture_output=True)
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(pem, pem.with_suffix(".key"))
            if name == "known":
                self.rig.start(ca=pem)
            server = self.enterContext(Endpoints(tls))
            server.answers["/"] = lambda handler, _: handler.wfile.write(b"HTTP/1.1 200 OK\r\n") and None  # and no close_notify
            self.rig.insert_endpoint("acme", name, url=server.url)
        self.assertEqual(self.api("POST", "/endpoints/known/test")["status"], 200)
        self.assertIn("unknown authority", self.api("POST", "/endpoints/unknown/test")["error"])


class Keys(Case):
    OLD, NEW = "the-old-key-of-these-tests-is-long", "the-new-key-of-these-tests-is-long"

    def restart(self, key):
        self.rig.node.stop()
        self.rig.start(key=key)

    def stored(self):
        return {row[0][:14] for row in self.rig.sql("SELECT secret FROM drom_hooks_endpoints")}

    def test_the_key_can_be_changed_and_a_missing_one_loses_nothing(self):
        self.rig_with('encryptionKey: "{{key}}"', key=self.OLD)
        for customer in ("acme", "idle"):
            self.rig.insert_endpoint(customer, "one")
        self.deliver(1)
        self.rig.until(lambda: any(one.startswith("enc1:") for one in self.stored()), "its first read encrypts it")
        (old,) = self.stored() - {SECRET[:14]}
        self.restart(self.NEW)
        self.rig.insert_events([("acme", "k", "t", 2)])
        self.rig.until(lambda: "deliveries to endpoint one of customer acme wait" in self.rig.log(), "the log names it")
        self.api("GET", "/endpoints/one/secret", status=503)
        self.restart(f"{self.NEW} {self.OLD}")
        self.rig.until(lambda: len(self.stored()) == 1 and self.stored() != {old}, "all have the new key")
        self.restart(self.NEW)
        self.deliver(3)
        self.deliver(4, "idle")
        self.assertEqual([Webhook(SECRET).verify(one.body, dict(one.headers)) for one in self.rig.endpoints.requests["/acme/one"]],
                         [1, 2, 3])
        self.assertNotRegex(self.rig.log(), f"{self.OLD}|{self.NEW}|whsec_")

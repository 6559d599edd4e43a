"""Resilience policies against a real HTTP server, `drom breaker`, and wrong files. Argument: the program `drom`."""
import http.client
import json
import os
import subprocess
import sys
import unittest
from contextlib import closing
from pathlib import Path

from http_mock import HttpMock
from service import Service, data_folder, free_port

PROGRAM = ""
TOKEN = "a-token-for-this-test"


class Scripted(HttpMock):
    """Follows its script: a status, (status, Retry-After), "drop" or "hang"; then answers 200."""

    def __init__(self):
        self.seen, self.script = [], []
        super().__init__()

    def answer(self, request):
        self.seen.append((request.path, request.headers, request.body))
        step = self.script.pop(0) if self.script else 200
        if step == "hang":
            request.rfile.read()  # until the client gives up
        if isinstance(step, str):
            return None
        status, later = step if isinstance(step, tuple) else (step, None)
        return status, f"said {status}", {"Set-Cookie": "user=ada", "X-Version": 7} | ({} if later is None else {"Retry-After": later})


def bean(name="p", **options):
    return {"beans": [{"name": name, "type": "drom.resilience", "properties": {"retryDelay": "1ms", **options}}]}


def route(source, *steps):
    return {"from": {"uri": source, "steps": list(steps)}}


class Resilience(unittest.TestCase):
    def setUp(self):
        data = data_folder()
        self.addCleanup(data.cleanup)
        self.file = Path(data.name, "routes.yaml")
        self.target, self.place = self.serve()
        self.management = free_port()

    def serve(self):
        server = self.enterContext(Scripted())
        return server, f"127.0.0.1:{server.server_port}"

    def to(self, step="to", path="", **parameters):
        return {step: {"uri": f"http://{self.place}/{path}", "parameters": {"resilience": "p", **parameters}}}

    def start(self, items, *defines, token=TOKEN, **pages):
        self.file.write_text(json.dumps(items + [route("platform-http:/" + name, *steps) for name, steps in pages.items()]))
        command = ["env", "DROM_MANAGEMENT_TOKEN=" + token, PROGRAM, "run", str(self.file), "--management-port", str(self.management)]
        for define in ("drom.http.port={{port}}", "drom.http.host=127.0.0.1", *defines):
            command += ["-D", define]
        self.service = Service(command, str(self.file.parent))
        self.addCleanup(lambda: self.assertEqual(self.service.terminate(), 0, self.service.log()))

    def call(self, path, *script, body=None, headers=None):
        """The status, and how many requests the target got."""
        self.target.seen, self.target.script = [], list(script)
        status, self.headers, self.body = self.service.request("POST" if body else "GET", path, body, headers)
        return status, len(self.target.seen)

    def manage(self, path, body=None):
        with closing(http.client.HTTPConnection("127.0.0.1", self.management, timeout=30)) as connection:
            connection.request("POST" if body else "GET", path, body, {"Authorization": "Bearer " + TOKEN})
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def drom(self, *words, code=0, token=TOKEN):
        done = subprocess.run([PROGRAM, *words], env={**os.environ, "DROM_MANAGEMENT_TOKEN": token},
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def breaker(self, *words, **options):
        return self.drom("breaker", *words, "--url", f"http://127.0.0.1:{self.management}", **options)

    def test_retries_temporary_failures_only(self):
        self.start([bean()], get=[self.to()], computed=[self.to("toD", "${header.id}")])
        for failure in (408, 429, 500, 503, "drop", (503, "-1"), (503, "Sun, 06 Nov 1994 08:49:37 GMT")):
            self.assertEqual(self.call("/get", failure), (200, 2), failure)
        self.assertEqual(self.call("/get", 404), (422, 1))
        self.assertEqual(self.call("/get", *[503] * 9), (503, 4))
        self.assertEqual(self.call("/get", (429, "410400")), (503, 1))
        self.assertEqual(self.call("/computed?id=7", 503), (200, 2))
        self.assertEqual(self.target.seen[1][0], "/7")
        self.assertIn('drom_resilience_retries_total{policy="p"} 11\n', self.manage("/metrics")[1])

    def test_repeats_a_post_only_with_a_key_that_stays_the_same(self):
        secret = {"setHeader": {"name": "Authorization", "constant": "Bearer s"}}
        key = {"setHeader": {"name": "Idempotency-Key", "constant": "k"}}
        self.start([bean()], bare=[self.to()], keyed=[secret, self.to(idempotencyKey="${uuid}")], own=[key, self.to()])
        self.assertEqual(self.call("/bare", "drop", body="order"), (503, 1))
        self.assertEqual(self.call("/bare", 503, body="order", headers={"Idempotency-Key": "k"}), (503, 1))
        self.assertEqual(self.call("/own", 503, body="order"), (200, 2))
        self.assertEqual(self.call("/keyed", "drop", (409, "0"), 503, body="order"), (200, 4))
        sent = {(headers["Idempotency-Key"], headers["Authorization"], body) for _, headers, body in self.target.seen}
        self.assertEqual([(bool(one[0]), *one[1:]) for one in sent], [(True, "Bearer s", b"order")])

    def test_retries_a_post_that_never_left(self):
        self.place = f"127.0.0.1:{free_port()}"
        self.start([bean()], bare=[self.to()])
        self.assertEqual(self.call("/bare", body="order"), (503, 0))
        self.assertIn('drom_resilience_retries_total{policy="p"} 3\n', self.manage("/metrics")[1])

    def test_does_not_resend_a_stream_that_was_read(self):
        self.start([bean(), route("platform-http:/up?useStreaming=true", self.to(httpMethod="PUT"))])
        self.assertEqual(self.call("/up", 503, body="x" * 900_000), (503, 1))

    def test_timeouts_open_the_breaker(self):
        self.start([bean(attemptTimeout="100ms", minimumThroughput=2, breakDuration="1h")], get=[self.to()])
        self.assertEqual(self.call("/get", "hang", "hang")[0], 503)
        self.assertRegex(self.breaker("list"), r"p +open +2 +2 +0 +2 of 2 calls failed; next probe in")
        self.assertEqual(self.manage("/health/ready")[0], 200)

    def test_an_error_reply_is_retried_before_it_becomes_the_message(self):
        self.start([bean()], get=[self.to(throwExceptionOnFailure=False)])
        self.assertEqual(self.call("/get", 500), (200, 2))
        self.assertEqual(self.call("/get", 404), (404, 1))
        self.assertEqual((self.call("/get", 500, 500, 500, 502), self.body), ((502, 4), b"said 502"))
        self.assertEqual(self.call("/get", 500, "drop", "drop", "drop"), (503, 4))

    def test_last_good_is_marked_and_has_nothing_of_another_caller(self):
        steps = [{"setHeader": {"name": "X-For", "simple": "${header.user}"}},
                 {"setHeader": {"name": "Authorization", "constant": "Bearer s"}}, self.to(returnHeaders="X-Version,Set-Cookie")]
        self.start([bean(lastGood="${header.sku}", maxAge="1h")], get=steps)
        self.assertEqual(self.call("/get?sku=1&user=ada"), (200, 1))
        self.assertNotIn("Last-Good-Age", self.headers)
        self.breaker("open", "p")
        self.assertEqual(self.call("/get?sku=1&user=bob"), (200, 0))
        self.assertEqual((self.body, self.headers["X-Version"], self.headers["X-For"]), (b"said 200", "7", "bob"))
        self.assertEqual({"Last-Good-Age", "Set-Cookie", "Authorization"} & set(self.headers), {"Last-Good-Age"})
        self.assertEqual(self.call("/get?sku=2"), (503, 0))

    def test_the_standard_policy_has_a_breaker_for_each_service_and_never_nests(self):
        plain = {"to": f"http://{self.place}/"}
        self.start([bean(maxRetries=1, repeatable=True)], "drom.resilience.standard=true", plain=[plain],
                   computed=[{"toD": f"http://{self.place}/${{header.id}}"}], other=[{"to": f"http://{self.serve()[1]}/"}],
                   own=[self.to()], none=[self.to(resilience="none")], block=[{"circuitBreaker": {"resilience": "p", "steps": [plain]}}])
        self.assertEqual(self.call("/plain", 503), (200, 2))
        self.assertRegex(self.breaker("list"), self.place + " +closed .* too few calls to judge: . of 100")
        self.breaker("open", self.place)
        for path, expected in {"/plain": (503, 0), "/computed?id=1": (503, 0), "/other": (200, 0), "/own": (503, 2),
                               "/block": (503, 2), "/none": (503, 1)}.items():
            self.assertEqual(self.call(path, *[503] * 9), expected, path)

    def test_a_bean_gives_the_standard_policy_its_values(self):
        self.start([bean(maxRetries=5)], "drom.resilience.standard=p", get=[{"to": f"http://{self.place}/"}])
        self.assertEqual(self.call("/get", *[503] * 9), (503, 6))

    def test_an_open_breaker_costs_outbox_rows_no_attempt(self):
        database = {"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/t.db"}}]}
        self.start([bean(), database, route("outbox:o?maximumAttempts=1", self.to())], put=[{"transacted": {}}, {"to": "outbox:o?key=k"}])
        self.breaker("open", "p")
        for body in "abc":
            self.assertEqual(self.call("/put", body=body), (200, 0))
        self.service.until(lambda: 'refused_total{policy="p"} 0' not in self.manage("/metrics")[1], "a refusal")
        self.breaker("close", "p")
        self.service.until(lambda: len(self.target.seen) == 3, "three deliveries")
        self.assertEqual([one[2] for one in self.target.seen], [b"a", b"b", b"c"])

    def test_an_operator_with_the_token_switches_breakers(self):
        block = {"id": "b", "steps": [self.to(resilience="none")], "onFallback": {"steps": [{"setBody": {"constant": "no"}}]}}
        self.start([bean(minimumThroughput=1, breakDuration="1h", unreadyWhenOpen=True)],
                   block=[{"circuitBreaker": block}], get=[self.to()])
        for wrong in ("", TOKEN[:-1], TOKEN.upper()):
            self.assertIn("missing or wrong", self.breaker("open", "p", code=1, token=wrong))
        self.assertIn("no breaker 'q'", self.breaker("open", "q", code=1))
        for wrong in ("{", "[]", '{"name": "p", "state": 1}'):
            self.assertEqual(self.manage("/breakers/state", wrong)[0], 400)
        self.breaker("open", "route1/b")
        self.assertEqual(self.call("/block"), (200, 0))
        self.assertEqual([one["state"] for one in json.loads(self.breaker("list", "--json", token=""))], ["closed", "held open"])
        self.breaker("close", "p", "--hold")
        self.assertEqual(self.call("/get", 503), (200, 2))
        self.assertEqual(self.manage("/health/ready")[0], 200)
        self.breaker("close", "p")
        self.assertEqual(self.call("/get", 503), (503, 1))
        self.assertEqual(self.manage("/health/ready")[0], 503)
        self.assertNotIn(TOKEN, self.service.log())

    def test_without_a_token_nobody_does(self):
        self.assertIn("--management-port", self.breaker("list", code=1))
        self.start([bean()], token="", get=[self.to()])
        self.assertIn("takes no orders", self.breaker("open", "p", code=1, token=""))
        self.assertEqual(self.call("/get"), (200, 1))

    def test_validate_reports_wrong_files(self):
        redelivery = {"onException": {"exception": ["transient"], "redeliveryPolicy": {"maximumRedeliveries": 2}}}
        block = {"resilience": "p", "resilience4jConfiguration": {"timeoutEnabled": True}, "steps": [{"log": "x"}]}
        plain = f"http://{self.place}/"
        for options, steps, code, text in [
            ({}, [self.to(resilience="q")], 78, "no resilience policy 'q'"),
            ({}, [self.to("toD", "${body}", resilience="q")], 78, "no resilience policy 'q'"),
            ({}, [self.to(maxRetries=1)], 78, "maxRetries stands beside the policy 'p'"),
            ({}, [self.to("toD", "${body}", maxRetries=1)], 78, "maxRetries stands beside"),
            ({}, [{"to": plain + "?maxRetries=1"}], 78, "beside the standard"),
            ({}, [{"circuitBreaker": block}], 78, "both a policy and settings"),
            ({}, [redelivery, self.to()], 0, "E0570"),
            ({}, [redelivery, {"to": plain}], 0, "E0570"),
            ({}, [redelivery, self.to("toD", "${body}")], 0, "E0570"),
            ({}, [redelivery, {"toD": plain + "${body}"}], 0, "E0570"),
            ({"maxRetries": 1}, [{"toD": "mock:${body}?resilience=p"}], 0, "retries nothing here"),
            ({"maxRetries": 1}, [{"to": "mock:a?resilience=p"}], 0, "retries nothing here"),
            ({"failureRatio": 50}, [self.to()], 78, "no ratio"),
            ({"lastGood": "k"}, [self.to()], 78, "needs 'maxAge'"),
            ({"lastGood": "k", "maxAge": "1s"}, [self.to(exchangePattern="InOnly")], 78, "gives no reply"),
            ({"fallback": "direct:nowhere"}, [self.to()], 78, "no route starts with"),
            ({"fallback": "log:a"}, [self.to()], 78, "is no route"),
        ]:
            with self.subTest(text):
                self.file.write_text(json.dumps([bean(**options), route("direct:a", *steps)]))
                self.assertIn(text, self.drom("validate", str(self.file), "-D", "drom.resilience.standard=true", code=code))
        self.file.write_text(json.dumps([bean(), route("direct:a?resilience=p", {"log": "x"})]))
        said = self.drom("validate", str(self.file), "-D", "drom.resilience.standard=yes", code=78)
        self.assertIn("a source takes no resilience policy", said)
        self.assertIn("write true, false or", said)

    def test_without_policies_the_name_is_a_query_parameter(self):
        self.start([], fixed=[self.to()], computed=[self.to("toD", "${header.none ?: 0}")])
        for page, path in ("/fixed", "/"), ("/computed", "/0"):
            self.assertEqual(self.call(page), (200, 1))
            self.assertEqual(self.target.seen[0][0], path + "?resilience=p")
        self.assertIn("no resilience policy is declared", self.service.log())


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()

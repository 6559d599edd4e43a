"""What passes between a route's caller and the services that it calls. Argument: the program `drom`."""

import random
from pathlib import Path

from amqp_peer.case import TRACE, PeerCase, body, main, route
from http_mock import HttpMock

ROWS = {"setBody": {"json": [{"a": 1}]}}
CSV = {"marshal": {"csv": {}}}
CALLER = {"Content-Type": "application/json", "X-Hub-Signature": "s", "If-None-Match": "*", "Accept-Language": "de", "X-Shop-Id": "7",
          "Authorization": "Bearer caller", "traceparent": TRACE, "Idempotency-Key": "k"}


def header(name, value):
    return {"setHeader": {"name": name, "simple": str(value)}}


class Services(HttpMock):
    """The path begins with the status. Each response has headers of its own, and repeats X-Tenant."""

    def __init__(self):
        self.seen, self.extra = {}, {}
        super().__init__()

    def answer(self, request):
        self.seen[request.path] = request.headers
        status = int(request.path[1:4])
        echo = {"X-Tenant": request.headers["X-Tenant"]} if "X-Tenant" in request.headers else {}
        own = {"Content-Type": "application/json", "Location": "/there", "X-Rate": "9", **self.extra, **echo}
        return status, b"" if status == 204 else b'{"from":"service"}', own


class HeaderCase(PeerCase):
    def setUp(self):
        super().setUp()
        self.services = self.enterContext(Services())

    def to(self, path, **options):
        return {"to": {"uri": f"{self.services.url}/{path}", "parameters": options}}

    def serve_all(self, routes):
        self.start(*(route("platform-http:/" + path, *steps) for path, steps in routes.items()))

    def call(self, path, **headers):
        return self.drom.request("POST", "/" + path, "{}", CALLER | headers)

    def sent(self, path):
        usual = {"host", "user-agent", "accept-encoding", "content-length"}
        return {name.lower() for name in self.services.seen["/" + path]} - usual

    def assert_quiet(self):
        self.assertNotRegex(self.drom.log(), "E08")


class Provenance(HeaderCase):
    def chain(self):
        return [header("X-Tenant", "t"), self.to("201/first"), self.to("207/second"),
                body("${header.CamelHttpResponseCode} ${header.Location}")]

    def test_only_what_the_route_has_set_passes(self):
        self.serve_all({"a": self.chain(), "empty": [self.to("204"), ROWS]})
        chance = random.Random(102)
        for _ in range(20):
            theirs, ours = ({f"X-{chance.getrandbits(24):x}": "v" for _ in range(chance.randint(0, 5))} for _ in range(2))
            self.services.extra = theirs
            status, headers, text = self.call("a", **ours)
            self.assertEqual((status, text), (200, b"207 /there"))
            self.assertEqual(set(headers) - {"Date", "Content-Length", "Content-Type"}, {"X-Tenant"})
            for path in "201/first", "207/second":
                self.assertEqual(self.sent(path), {"content-type", "x-tenant", "traceparent", "idempotency-key"})
        self.assertEqual(self.call("empty")[::2], (200, b'[{"a":1}]'))
        self.assert_quiet()

    def test_the_route_can_say_so(self):
        self.serve_all({
            "named": [self.to("201/named", forwardHeaders="If-None-Match,X-Shop-*", returnHeaders="CamelHttpResponseCode,Location")],
            "set": [self.to("201/x"), *(header(name, "${header." + name + "}") for name in ("CamelHttpResponseCode", "Location"))],
            "login": [self.to("200/login", forwardCredentials=True)],
            "proxy": [self.to("404/proxy", bridgeEndpoint=True, throwExceptionOnFailure=False)],
        })
        for path in "named", "set":
            status, headers, _ = self.call(path)
            self.assertEqual((status, headers["Location"], "X-Rate" in headers), (201, "/there", False))
        always = {"content-type", "traceparent", "idempotency-key"}
        self.assertEqual(self.sent("201/named") - always, {"if-none-match", "x-shop-id"})
        self.call("login")
        self.assertEqual(self.sent("200/login") - always, {"authorization"})
        status, headers, _ = self.call("proxy")
        self.assertEqual((status, headers["X-Rate"]), (404, "9"))
        self.assertEqual(self.sent("404/proxy"), {name.lower() for name in CALLER} - {"authorization"})
        self.assert_quiet()

    def test_the_body_of_a_failed_call_keeps_its_status(self):
        calls = {status: self.to(str(status), throwExceptionOnFailure=False) for status in (201, 400, 404, 429, 500, 503)}
        self.serve_all({str(status): [call, {"log": "called"}] for status, call in calls.items()} | {
            "handled": [calls[404], ROWS], "chosen": [calls[500], header("CamelHttpResponseCode", 502)],
            "file": [calls[404], {"to": f"file:{Path(__file__).parent}?operation=read&fileName={Path(__file__).name}"}],
            "again": [calls[500], calls[201]], "stopped": [calls[503], {"stop": {}}]})
        for status in calls:
            got, headers, text = self.call(str(status))
            self.assertEqual((got, text, "X-Rate" in headers), (200 if status < 400 else status, b'{"from":"service"}', False))
        self.assertEqual([self.call(path)[0] for path in ("handled", "chosen", "file", "again", "stopped")], [200, 502, 200, 200, 503])
        self.assert_quiet()

    def test_conversions_and_variables_keep_that_body_and_any_other_is_a_success(self):
        failed, read, write = self.to("500", throwExceptionOnFailure=False), {"unmarshal": {"json": {}}}, {"marshal": {"json": {}}}
        catch = {"exception": ["java.lang.Exception"], "steps": [body("${exchangeProperty.CamelHttpResponseBody}")]}
        ways = [[failed], [{"to": failed["to"] | {"variableReceive": "v"}}, body("${variable.v}")],
                [{"doTry": {"steps": [self.to("500")], "doCatch": [catch]}}],
                [failed, {"setVariable": {"name": "v", "simple": "${body}"}}, self.to("204"), body("${variable.v}")]]
        changes = [[], [{"convertBodyTo": "String"}], [read], [read, write], [{"convertBodyTo": "String"}, read, write, read]]
        passed = [way + change for way in ways for change in changes]
        own = [[*steps, {"setBody": {"json": {"from": "service"}}}] for steps in passed]
        own += [[self.to("404", okStatusCodeRange="200-299,404"), *change] for change in changes]
        self.serve_all({str(number): steps for number, steps in enumerate(passed + own)})
        self.assertEqual([self.call(str(number))[0] for number in range(len(passed + own))], [500] * len(passed) + [200] * len(own))


class Types(HeaderCase):
    def test_marshal_sets_the_type_of_every_format(self):
        types = {"csv": "text/csv; charset=utf-8", "yaml": "application/yaml", "gzipDeflater": "application/gzip",
                 "zipDeflater": "application/zlib", "zipFile": "application/zip", "base64": "text/plain"}
        routes = {name: [ROWS, *([] if name in ("csv", "yaml") else [CSV]), {"marshal": {name: {}}}] for name in types}
        self.serve_all(routes | {"later": [ROWS, CSV, ROWS], "sent": [ROWS, CSV, ROWS, self.to("200")]})
        for path, expected in (types | {"later": "application/json"}).items():
            status, headers, _ = self.call(path)
            self.assertEqual((status, headers["Content-Type"]), (200, expected))
        self.call("sent")
        self.assertEqual(self.services.seen["/200"]["Content-Type"], "application/json")
        self.assert_quiet()


class Stale(HeaderCase):
    def stale(self):
        aside = {"to": {"uri": self.services.url + "/200", "variableReceive": "v"}}
        return {"status": [self.to("204", returnHeaders="*"), ROWS], "type": [ROWS, {"marshal": {"json": {}}}, body("rows:\n${body}")],
                "key": [header("X-API-Key", "k"), aside]}

    def test_a_stale_header_is_removed_from_the_answer(self):
        meant = {"uri": "platform-http:/meant", "suppressWarnings": "stale-header/answer-status"}
        routes = [route("platform-http:/" + path, *steps) for path, steps in self.stale().items()]
        self.start(*routes, route(meant, self.to("204", returnHeaders="*"), ROWS))
        self.assertEqual(self.call("status")[::2], (200, b'[{"a":1}]'))
        status, headers, _ = self.call("type")
        self.assertEqual((status, headers["Content-Type"]), (200, "text/plain; charset=utf-8"))
        status, headers, _ = self.call("key")
        self.assertEqual((status, "X-API-Key" in headers), (200, False))
        self.assertEqual(self.call("meant")[0], 204)
        self.assertEqual(self.metric("drom_guesses_total"), 3)
        self.drom.until(lambda: self.drom.log().count("is removed from the answer") == 3, "three warnings")

    def test_a_body_that_is_not_sent_fails_before_the_call(self):
        computed = {"toD": {"uri": self.services.url + "/${header.none ?: 200}/${header.X-Shop-Id}?q=1", "variableReceive": "v"}}
        self.serve_all({"a": [self.to("200", q=1)], "b": [computed]})
        self.assertEqual((self.call("a")[0], self.call("b")[0], self.services.seen), (400, 400, {}))


if __name__ == "__main__":
    main()

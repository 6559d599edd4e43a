"""Types, statuses, credentials and ids that were meant for an earlier body or call. Argument: the program `drom`."""

import json

from amqp_peer.case import PeerCase, body, main, route
from http_mock import HttpMock

JSON = "application/json"
TEXT = {"Content-Type": "text/plain; charset=iso-8859-1"}
DOCUMENT = {"setBody": {"json": [{"a": "é"}]}}
CSV, UNTYPED_CSV = {"marshal": {"csv": {}}}, {"marshal": {"csv": {"contentTypeHeader": False}}}


def served(path, *steps):
    return route("platform-http:/" + path, *steps)


def header(name, value):
    return {"setHeader": {"name": name, "constant": value}}


def transacted(*steps):
    return {"transacted": {"steps": list(steps)}}


class Recorder(HttpMock):
    def __init__(self):
        self.seen = []
        super().__init__()

    def answer(self, request):
        self.seen.append((request.path[1:], request.headers, request.body))
        if request.path == "/packed":
            return 200, b"\x1f\x8b", {"Content-Encoding": "gzip"}
        return 204 if request.path == "/empty" else (200, "<a/>", {"Content-Type": "text/xml", "Date": "Thu, 05 Mar 2026 14:30:00 GMT"})

    def to(self, path, **options):
        return {"to": {"uri": f"{self.url}/{path}", **options}}

    def hook(self, path):
        return {"to": f"webhook:{self.url}/{path}?allowPrivateAddresses=true"}

    def types(self):
        return {path: headers["Content-Type"] for path, headers, _ in self.seen}


class EarlierValues(PeerCase):
    def setUp(self):
        super().setUp()
        self.shop, self.chat = self.enterContext(Recorder()), self.enterContext(Recorder())
        self.db = {"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": str(self.folder / "db")}}]}

    def start_all(self, routes, *others):
        self.start(self.db, *(served(path, *steps) for path, steps in routes.items()), *others)

    def judge(self, code, guessing, quiet, mended=None):
        """Each route of `guessing` fails with this code, before the chat gets anything. Those of `mended` answer without the header."""
        mended = mended or {}
        self.start_all(guessing | quiet | mended)
        for path in guessing:
            self.assertGreaterEqual(self.post("/" + path, "{}")[0], 400, path)
        self.assertEqual(self.chat.seen, [])
        for path in mended:
            self.assertEqual(self.post("/" + path, "{}")[0], 200, path)
        for path in quiet:
            self.assertLess(self.post("/" + path, "{}")[0], 300, path)
        self.until_logged(code)
        self.assertEqual(self.metric("drom_guesses_total"), len(guessing | mended))

    def test_a_structure_goes_as_json(self):
        chat = self.chat
        self.db["beans"][0]["properties"]["outbox"] = "sends"
        routes = {
            "answered": [self.shop.to("feed"), DOCUMENT, chat.to("answered")],
            "jq": [body("1"), {"setBody": {"jq": '[{a: "é"}]'}}, chat.to("jq")],
            "lua": [{"setBody": {"lua": 'return { {a = "é"} }'}}, chat.to("lua")],
            "hook": [DOCUMENT, chat.hook("hook")],
            "event": [DOCUMENT, transacted({"to": "outbox:made"})],
            "captured": [DOCUMENT, transacted(chat.to("captured", pattern="InOnly"))],
            "relayed": [header("Content-Type", "text/csv"), transacted({"to": "outbox:raw"})],
            "own": [header("Content-Type", "text/own"), DOCUMENT, chat.to("own")],
        }
        self.start_all(routes, route("outbox:made", chat.to("event")), route("outbox:raw", DOCUMENT, chat.to("relayed")))
        for path in routes:
            self.assertEqual(self.post("/" + path, **TEXT)[0], 200, path)
        self.drom.until(lambda: len(chat.types()) == len(routes), "all requests")
        self.assertEqual(chat.types(), dict.fromkeys(routes, JSON) | {"own": "text/own"})
        self.assertEqual({sent.decode() for _, _, sent in chat.seen}, {'[{"a":"é"}]'})

    def test_a_type_that_contradicts_the_body(self):
        send = self.chat.to("x")
        packed = [DOCUMENT, {"marshal": {"json": {}}}, {"marshal": {"gzipDeflater": {}}}]
        self.judge("E0807", {
            "csv": [DOCUMENT, UNTYPED_CSV, send],
            "text": [body("hello"), self.chat.hook("x")],
            "event": [body("hello"), transacted({"to": "outbox:made"})],
            "deferred": [transacted(self.chat.hook("x"), body("hello"), self.chat.hook("y"))],
            "restored": [{"setVariable": {"name": "v", "simple": "${body}"}}, self.shop.to("feed"), body("${variable.v}"), send],
            "coding": [self.shop.to("packed?contentDecoding=false"), DOCUMENT, send],
        }, {
            "gzip": [*packed, send],
            "answer": [DOCUMENT, CSV],
            "typed": [DOCUMENT, CSV, header("Content-Type", "text/csv"), self.chat.to("typed")],
            "chosen": [body("hello"), header("Content-Type", JSON), self.chat.to("chosen")],
            "encoded": [*packed, header("Content-Encoding", "gzip"), send],
            "scalar": [body("12"), send],
            "bodiless": [body("hello"), self.chat.to("x?httpMethod=GET")],
            "remark": [body("accepted")],
            "unchanged": [transacted({"to": "outbox:made"}), send],
        })
        self.assertEqual(self.post("/unchanged", "no JSON")[0], 200)

    def test_a_status_that_drops_the_answer(self):
        call = self.shop.to("empty?returnHeaders=*")
        self.judge("E0807", {}, {
            "passed": [call],
            "set": [call, DOCUMENT, header("CamelHttpResponseCode", 204)],
            "aside": [self.shop.to("empty", variableReceive="v"), DOCUMENT],
            "default": [self.shop.to("empty"), DOCUMENT],
        }, {"lost": [call, DOCUMENT], "stopped": [call, DOCUMENT, {"stop": {}}]})

    def test_a_credential_or_method_for_another_service(self):
        key, first, second = header("X-API-Key", "k"), self.shop.to("x"), self.chat.to("x")
        self.judge("E0808", {
            "next": [key, first, second],
            "aside": [key, self.shop.to("x", variableReceive="v"), second],
            "hooks": [key, self.shop.hook("x"), self.chat.hook("x")],
            "guarded": [key, {"circuitBreaker": {"steps": [first]}}, second],
            "method": [header("CamelHttpMethod", "DELETE"), first, second],
        }, {
            "same": [key, first, self.shop.to("y")],
            "withheld": [key, self.shop.hook("x"), {"removeHeader": "X-API-Key"}],
            "again": [key, first, key, second],
            "removed": [key, first, {"removeHeader": "X-API-Key"}, second],
            "replaced": [header("Authorization", "k"), first, self.chat.to("x?authBearerToken=t")],
            "stored": [key, first, transacted({"to": "outbox:made"})],
            "reset": [header("CamelHttpMethod", "DELETE"), first, {"removeHeader": "CamelHttpMethod"}, second],
        }, {"returned": [key, self.shop.to("x", variableReceive="v")]})

    def test_cloud_events_keep_their_ids_in_a_repeat(self):
        event = {"transformDataType": {"toType": "application-cloudevents+json", "useEventType": True}}
        parts = {"split": {"jsonpath": "$[*]", "steps": [{"to": "direct:event"}, {"to": "direct:event"}]}}
        self.start(self.db, served("a", transacted({"to": "outbox:made?type=made"})), route("outbox:made", parts),
                   route("direct:event", event, self.chat.to("x")), arguments=["--fail-once", "outbox.sent"])
        for total in (8, 12):
            self.post("/a", "[1, 1]")
            self.drom.until(lambda total=total: len(self.chat.seen) >= total, "the events")
        events = [json.loads(sent) for _, _, sent in self.chat.seen]
        ids = [one["id"] for one in events]
        self.assertEqual((ids[:4], len(set(ids)), {one["type"] for one in events}), (ids[4:8], 8, {"made"}))

    def test_another_part_at_the_same_position_gets_another_id(self):
        self.db["beans"][0]["properties"]["init"] = "CREATE TABLE t (id INTEGER PRIMARY KEY)"
        parts = {
            "split": {"simple": "${body}", "steps": [{"transformDataType": {"toType": "application-cloudevents+json"}}, self.chat.to("x")]}
        }
        self.start(
            self.db,
            served("a", transacted({"to": "outbox:made"})),
            route("outbox:made", {"to": "sql:INSERT INTO t DEFAULT VALUES RETURNING id"}, parts),
            arguments=["--fail-once", "outbox.sent"],
        )
        self.post("/a", "{}")
        self.drom.until(lambda: len(self.chat.seen) >= 2, "the events")
        self.assertEqual(len({json.loads(sent)["id"] for _, _, sent in self.chat.seen}), 2)

    def test_the_type_of_a_vendor_stays(self):
        self.start_all({"a": [{"unmarshal": {"json": {}}}, self.chat.to("a")]})
        self.post("/a", "{}", **dict.fromkeys(TEXT, "application/csp-report"))
        self.assertEqual(self.chat.types(), {"a": "application/csp-report"})

    def test_parts_that_share_a_cloud_event_id(self):
        event = {"transformDataType": {"toType": "http:application-cloudevents"}}

        def parts(*steps):
            return [event, {"split": {"constant": "1,2", "stopOnException": True, "steps": [*steps, event]}}]

        self.judge("E0807", {"shared": parts()}, {"own": parts({"removeHeader": "ce-id"})})

    def test_sql_values_that_hide_the_path_or_the_row(self):
        poll = {"uri": "sql:SELECT 1 AS id", "parameters": {"onConsume": "SELECT :#${body[id]}", "initialDelay": 0}}
        self.start_all({"a/{id}": [{"unmarshal": {"json": {}}}, {"to": "sql:SELECT :#id"}]},
                       route(poll, {"setBody": {"json": {"a": 1}}}))
        self.assertEqual([self.post("/a/" + one, '{"id": 1}')[0] for one in "12"], [200, 400])
        self.until_logged("not the polled row")

    def test_a_header_of_an_answer_that_fills_a_column(self):
        row = [self.shop.to("x"), {"setBody": {"json": {"id": 1}}}]
        self.judge("E0806", {"filled": [*row, {"to": "sql:SELECT :#date"}]}, {"named": [*row, {"to": "sql:SELECT :#${header.date}"}]})

    def test_a_reply_that_becomes_the_input_of_the_next_action(self):
        def saga(first, *between):
            return [
                {
                    "saga": {
                        "steps": [{"sagaStep": {"action": f"{self.shop.url}/{first}"}}, *between, {"sagaStep": {"action": self.chat.url}}]
                    }
                }
            ]

        self.judge("E0806", {"chained": saga("x")}, {"set": saga("x", DOCUMENT), "empty": saga("empty")})

    def test_a_time_of_the_webhook_api_needs_its_unit(self):
        hooks = {"beans": [{"name": "hooks", "type": "drom.webhooks", "properties": {"portalUrl": self.shop.url}}]}
        self.start_all({"api?matchOnUriPrefix=true": [{"to": "customer-webhooks:hooks?operation=api&requireLogin=false"}]}, hooks)
        answers = [self.post("/api/customers/a/links", json.dumps({"validFor": one})) for one in (3600, "3600s", 0)]
        self.assertEqual([status for status, _ in answers], [201, 201, 201])
        self.until_logged("E0805")
        self.assertEqual(self.metric("drom_guesses_total"), 1)


if __name__ == "__main__":
    main()

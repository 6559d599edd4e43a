"""The conformance cases that put a real connector inside other steps, with tracing on.

Each connector's test passes `start`, which runs route items and returns their Service, and reads with the client of its service.
"""

import os
import re
from typing import NamedTuple
from unittest import mock

from amqp_peer.case import TRACE, body, route, throw, when
from service import free_port

JSON = {"unmarshal": {"json": {}}}
DATABASE = {"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/db", "outbox": "sends"}}
BEANS = {"beans": [DATABASE, {"name": "sagas", "type": "drom.sqlSagaService"}]}


class Got(NamedTuple):
    body: bytes | str
    headers: dict  # with Content-Type
    id: str | None = None  # the broker's, else the header eventId counts

    def header(self, name):
        return {key.lower(): value for key, value in self.headers.items()}.get(name.lower())

    def text(self):
        charset = re.search(r"charset=([-\w]+)", self.header("Content-Type") or "")
        return self.body if isinstance(self.body, str) else self.body.decode(charset[1] if charset else "utf-8")


def transacted(*steps):
    return {"transacted": {"steps": [{"to": "sql:SELECT 1?outputHeader=CamelRows"}, *steps]}}


def split(*steps, **options):
    return {"split": {"tokenize": ",", "steps": steps, **options}}


def saga(name, *steps):
    listed = [{"sagaStep": {"name": f"s{number}", **step}} for number, step in enumerate(steps)]
    return {"saga": {"name": name, "correlation": {"simple": "${body}"}, "steps": listed}}


def aggregate(*steps):
    group = {"correlationExpression": {"constant": "all"}, "aggregationStrategy": "GroupedBody", "completionSize": 2,
             "completionTimeout": "1h"}
    return {"aggregate": {**group, "steps": steps}}


def traced(start, *items):
    variables = {"OTEL_EXPORTER_OTLP_ENDPOINT": f"http://127.0.0.1:{free_port()}", "OTEL_BSP_SCHEDULE_DELAY": "600000"}
    with mock.patch.dict(os.environ, variables):
        return start(*items)


def check_seams(case, start, target, read, amount="19.99", items=None):
    """`read` returns the Gots that have arrived at the URI `target` since its last call.

    `amount` is how the client shows a header with the number 19.99. The URI `items` sends each item of a list.
    """
    send = {"to": target}
    undone = saga("undone", {"action": target, "compensation": target}, {"action": "direct:fail"})
    listed = ['{"a":1,"b":2}', "c,d"] if items else ['[{"a":1,"b":2},"c,d"]']
    # Path, body, steps, and the messages that must arrive.
    table = [
        ("rollback", "never", [transacted(send, throw())], []),
        ("latin", "grün", [transacted(send, send)], ["grün", "grün"]),
        ("map", '{"a": [1]}', [JSON, transacted(send)], ['{"a":[1]}']),
        ("list", '[{"a": 1, "b": 2}, "c,d"]', [JSON, transacted({"to": items or target})], listed),
        ("split", "x,x,y", [split(send)], ["x", "x", "y"]),
        ("captured", "u,u,v", [transacted(split(send))], ["u", "u", "v"]),
        ("saga", "undone", [undone], ["undone", "undone"]),
        ("aggregate", "g,h,g,h", [split(aggregate({"marshal": {"json": {}}}, send))], ['["g","h"]'] * 2),
        ("dead", "d,d,e", [split(throw(message="why\nso"))], ["d", "d", "e"]),
        ("again", "p,q", [{"to": "outbox:again?key=k"}], ["p", "q", "end"]),
    ]
    first = [{"setExchangePattern": "InOnly"}, {"setHeader": {"name": "amount", "simple": {"expression": "19.99", "resultType": "double"}}}]
    routes = {path: route("platform-http:/" + path, *first, *steps) for path, _, steps, _ in table}
    routes["dead"] = {"route": {"errorHandler": {"deadLetterChannel": {"deadLetterUri": target}}, **routes["dead"]}}
    fail_once = when("${variable.global:failed} == null", {"setVariable": {"name": "global:failed", "constant": "x"}}, throw("transient"))
    relay = route("outbox:again?initialDelay=10ms", split(send), fail_once, body("end"), send)
    drom = traced(start, BEANS, route("direct:fail", throw()), relay, *routes.values())

    arrived = {}  # by id, so a repeat counts only if its id has changed; the items of a list can share an eventId

    def has(count):
        for got in read():
            known = arrived.setdefault(got.id or (got.header("eventId"), got.text() in listed and got.text()), got)
            case.assertEqual(known.text(), got.text(), "two messages have one id")
        return len(arrived) >= count

    for path, content, _, expected in table:
        before = len(arrived)
        charset = "ISO-8859-1" if path == "latin" else "utf-8"
        kind = "application/json" if path in ("map", "list") else "text/plain; charset=" + charset
        drom.request("POST", "/" + path, content.encode(charset), {"Content-Type": kind, "traceparent": TRACE, "eventId": path})
        count = before + len(expected)
        drom.until(lambda count=count: has(count), f"the messages of {path}")
        new = list(arrived.values())[before:]
        case.assertCountEqual([got.text() for got in new], expected, path)
        for got in new:
            typed = str if path == "again" else lambda value: value  # an event's row keeps the digits, which RabbitMQ gets as text
            case.assertEqual(typed(got.header("amount")), typed(amount), path)
            case.assertEqual(got.header("deadLetterReason"), "why so" if path == "dead" else None, path)
            case.assertRegex(got.header("traceparent") or "", f"{TRACE[:36]}(?!{TRACE[36:]})", path)


def check_replies(case, start, target):
    """The service at the URI `target` answers with the message in upper case."""
    ask, mark = {"to": target}, body("<${body}>")
    table = [
        ("split", "a,b", [split(ask, aggregationStrategy="GroupedBody"), body("${body[0]}${body[1]}")], "AB"),
        ("transacted", "c", [transacted(ask, mark)], "<C>"),
        ("after", "d", [transacted(ask), when("${header.never} != null", throw()), mark], "<D>"),
        ("stored", "i", [transacted(ask, {"to": "sql:SELECT :#${bodyAs(String)}?outputType=SelectOne"})], "I"),
        ("called", "e", [transacted({"to": "direct:ask"}, mark)], "<E>"),
        ("saga", "f", [saga("plain", {"action": target}, {"steps": [mark]})], "<F>"),
        ("local", "g", [saga("local", {"action": target, "transacted": True}, {"steps": [mark]})], "<G>"),
        ("unread", "h", [transacted(ask, {"log": "sent"})], "h"),
    ]
    routes = [route("platform-http:/" + path, *steps) for path, _, steps, _ in table]
    drom = traced(start, BEANS, route("direct:ask", ask), *routes)
    for path, content, _, expected in table:
        answer = drom.request("POST", "/" + path, content, {"Content-Type": "text/plain"})[2]
        case.assertEqual(answer.decode(), expected, f"{path}: {drom.log()}")

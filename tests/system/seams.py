"""Sends to a connector inside a transaction, a split, a saga and a dead letter channel, and reads it all back."""

import re

from amqp_peer.case import route, throw

SENT = (
    ("rollback", "text/plain", b"never"),
    ("twice", "text/plain; charset=ISO-8859-1", "grün".encode("latin-1")),
    ("json", "application/json", b'{"a": [1]}'),
    ("split", "text/plain", b"x,x,y"),
    ("saga", "text/plain", b"undone"),
    ("dead", "text/plain", b"dead"),
)
RECEIVED = ["grün|", "grün|", '{"a":[1]}|', "x|", "x|", "y|", "undone|", "undone|", "dead|why so"]


def seam_routes(target, source):
    """What goes to the URI `target` comes to `source`."""
    send = {"to": target}

    def transacted(*steps):
        return {"transacted": {"steps": steps}}

    saga = [{"sagaStep": {"name": "a", "action": target, "compensation": target}}, {"sagaStep": {"name": "b", "action": "direct:fail"}}]
    database = {"name": "db", "type": "drom.sqlite", "properties": {"file": "{{data}}/db", "outbox": "sends"}}
    dead = route("platform-http:/dead", throw(message="why\nso"))
    return [
        {"beans": [database, {"name": "sagas", "type": "drom.sqlSagaService"}]},
        route("platform-http:/rollback", transacted(send, throw())),
        route("platform-http:/twice", transacted(send, send)),
        route("platform-http:/json", {"unmarshal": {"json": {}}}, transacted(send)),
        route("platform-http:/split", transacted({"split": {"tokenize": ",", "steps": [send]}})),
        route("platform-http:/saga", {"saga": {"name": "s", "correlation": {"simple": "${body}"}, "steps": saga}}),
        route("direct:fail", throw()),
        {"route": {"errorHandler": {"deadLetterChannel": {"deadLetterUri": target}}, **dead}},
        route(source, {"log": "got <${body}|${header.deadLetterReason}>"}),
    ]


def check_seams(case, drom):
    def received():
        return re.findall(r"got <(.*)>", drom.log())

    for path, kind, content in SENT:
        drom.request("POST", "/" + path, content, {"Content-Type": kind})
    drom.until(lambda: len(received()) >= len(RECEIVED), "all messages")
    case.assertCountEqual(received(), RECEIVED)

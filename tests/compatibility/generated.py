"""Generated routes: a source, some steps, an error handler and a target that gives one message an awkward answer.

A case is a dictionary of names and numbers, so it can be printed, shrunk and given back. Each has one right result: a target that
refuses a message gets the messages one after another, and the order of arrival is observed only where the source promises one."""
import random

import route_parts as parts
from observations import files_in

SOURCES = {"requests": parts.Requests, "lines": parts.Lines, "outbox": parts.Outbox, "deleted rows": parts.DeletedRows,
           "marked rows": parts.MarkedRows, "router rows": parts.RouterRows, "polled rows": parts.PolledRows, "files": parts.Files}
RELAYS = [name for name, kind in SOURCES.items() if issubclass(kind, parts.Outbox)]
TARGETS = {"folder": parts.Folder, "partner": parts.Partner, "login": parts.PartnerWithLogin, "table": parts.Table,
           "function": parts.Function, "outbox": parts.OtherOutbox, "inbox": parts.Inbox}
PAYLOADS = [
    '{"item": "tea", "count": 2, "tags": ["hot", "green"]}',
    '{"item": "tea", "count": 2, "tags": ["hot", "green"]}',  # equal messages are no duplicates
    '{"tags":[],"item":"Käse \\"alt\\"","count":0,"price":19.90}',
    '{"item": "", "count": -1, "note": null, "tags": ["tea"], "id": 9007199254740993}',
    '{"item": "cake", "count": "7", "tags": [1, true], "to": {"city": "Oslo"}}',
    '[{"item": "tea", "count": 1}, {"item": "jam", "count": 3}]',
    '"tea"',
    '12.50',
]
NO_JSON = "tea; two cups"
JSON = {"unmarshal": {"json": {}}}


def header(**expression):
    return {"setHeader": {"name": "x-seen", **expression}}


def body(**expression):
    return {"setBody": expression}


def when(condition):
    """Shows the answer in the body, which every target keeps."""
    return {"choice": {"when": [{"simple": condition, "steps": [body(simple="yes: ${bodyAs(String)}")]}]}}


STEPS = {
    "parse": [JSON],
    "write json": [{"marshal": {"json": {}}}],
    "write yaml": [JSON, {"marshal": {"yaml": {}}}],
    "write csv": [JSON, {"marshal": {"csv": {}}}],
    "base64": [{"marshal": {"base64": {}}}],
    "gzip": [{"marshal": {"gzipDeflater": {}}}, {"unmarshal": {"gzipDeflater": {}}}],
    "as text": [{"convertBodyTo": {"type": "String"}}],
    "as bytes": [{"convertBodyTo": {"type": "byte[]"}}],
    "contains": [when("${body} contains 'tea'")],
    "lacks": [when("${body} !contains 'green'")],
    "starts with": [when("${body} startsWith '{'")],
    "matches": [when("${body} regex '.*tea.*'")],
    "compares": [JSON, when("${body[count]} > 1")],
    "has tag": [JSON, when("${body[tags]} contains 'tea'")],
    "wrap": [body(simple="<${body}>")],
    "upper case": [body(simple="${uppercase()}")],
    "length": [body(simple="${length()} of ${size()}")],
    "replace": [body(simple="${replace(tea,mate)}")],
    "field": [JSON, body(simple="${body[item]}")],
    "template": [JSON, body(json={"what": "${body[item]}", "all": "${body}"})],
    "jsonpath": [body(jsonpath="$..count")],
    "jq": [body(jq="{item, twice: (.count * 2)}")],
    "header": [header(jsonpath={"expression": "$.count", "suppressExceptions": True})],
    "no type": [{"removeHeader": {"name": "Content-Type"}}],
    "filter": [{"filter": {"simple": "${header.n} == 2", "steps": [{"stop": {}}]}}],
    "validate": [{"validate": {"simple": "${header.n} != 3"}}],
    "query": [{"to": "sql:SELECT CAST(:#${bodyAs(String)} AS text) AS text, 1.5 AS factor, NULL AS gap?outputType=SelectOne"}],
}
KINDS = ["not_found", "rejected", "data", "denied", "timeout", "not_connected", "transient"]
HANDLERS = ["none", "none", "transacted", "catch", "redeliver", "dead letters"]
# All messages at once; each after the end of the one before; or in that way the first message again and again.
FEEDS = ["backlog", "singly", "repeated"]
SIMPLEST = {"handler": "none", "refusal": None, "payload type": "text", "feed": "backlog", "keys": False, "ordering": "total",
            "target": "folder", "source": "requests", "database": "sqlite"}


def is_valid(case):
    on_postgres, is_relay, refusal = case["database"] == "postgres", case["source"] in RELAYS, case["refusal"]
    is_json = case["payload type"] in ("json", "jsonb")
    return all([
        case["payloads"],
        on_postgres or (not is_json and case["target"] != "function"),
        is_relay or case["source"] == "polled rows" or case["payload type"] == "text",
        not is_json or NO_JSON not in case["payloads"],
        case["feed"] != "repeated" or (case["source"] in ("deleted rows", "marked rows") and not refusal),
        not refusal or refusal["code"] in codes_of(case),
        # How often a message fails beside others that are under way is a race.
        not refusal or case["feed"] == "singly" or not SOURCES[case["source"]].is_stored or (is_relay and case["ordering"] == "total"),
    ])


def codes_of(case):
    if case["target"] in ("partner", "login"):
        return parts.Partner.codes
    if case["target"] in ("table", "function"):
        return parts.STATES if case["database"] == "postgres" else ["ABORT", "FAIL", "ROLLBACK"]
    return []


def draw(dice, source, target):
    case = {"database": dice.choice(["sqlite", "postgres"]), "source": source, "target": target,
            "payload type": dice.choice(["text", "text", "bytes", "json", "jsonb", "jsonb"]), "feed": dice.choice(FEEDS),
            "keys": dice.random() < 0.5, "ordering": dice.choice(["key", "total"]), "handler": dice.choice(HANDLERS),
            "steps": dice.sample(list(STEPS), dice.choice([0, 1, 1, 2])),
            "payloads": dice.choices([*PAYLOADS, NO_JSON], [4, 4, 3, 3, 3, 1, 1, 1, 1], k=4), "refusal": None}
    if codes_of(case) and dice.random() < 0.8:
        case["refusal"] = {"number": dice.choice([1, 2, 2, 4]), "code": dice.choice(codes_of(case)), "times": dice.choice([1, 1, 3])}
    return case


def cases(seed, is_wanted):
    """An endless sequence, which goes through all pairs of a source and a target before it repeats one."""
    dice = random.Random(seed)
    pairs = [(source, target) for source in SOURCES for target in TARGETS]
    while True:
        for source, target in dice.sample(pairs, len(pairs)):
            yield next(case for case in iter(lambda pair=(source, target): draw(dice, *pair), None) if is_valid(case) and is_wanted(case))


def simpler(case):
    """The valid cases that are one change simpler."""
    changes = [{name: case[name][:at] + case[name][at + 1:]} for name in ("steps", "payloads") for at in reversed(range(len(case[name])))]
    changes += [{name: value} for name, value in SIMPLEST.items() if case[name] != value]
    if case["refusal"]:
        changes += [{"refusal": case["refusal"] | {name: 1}} for name in ("times", "number") if case["refusal"][name] != 1]
    return [case | change for change in changes if is_valid(case | change)]


def shrunk(case, differs):
    for other in simpler(case):
        if differs(other):
            return shrunk(other, differs)
    return case


def handled(handler, steps):
    """The steps, and the error handler of their route. A handler writes a file for each message that it gets."""
    def note(text):
        return [body(simple=text), {"to": "file:handled?fileName=${header.n}&fileExist=Append"}]

    if handler == "transacted":
        return [{"transacted": {"steps": steps}}], None
    if handler == "catch":
        return [{"doTry": {"steps": steps, "doCatch": [{"exception": [kind], "steps": note(kind)} for kind in KINDS]}}], None
    if handler == "redeliver":
        return steps, {"defaultErrorHandler": {"redeliveryPolicy": {"maximumRedeliveries": 1, "redeliveryDelay": 1}}}
    if handler == "dead letters":
        return steps, {"deadLetterChannel": {"deadLetterUri": "file:handled?fileName=${header.n}&fileExist=Append"}}
    return steps, None


def play(case, run):
    run.use(case["database"])
    source, target = SOURCES[case["source"]](run, case["payload type"]), TARGETS[case["target"]](run)
    if case["refusal"]:
        target.refuse(**case["refusal"])
    steps, handler = handled(case["handler"], [step for name in case["steps"] for step in STEPS[name]] + target.steps())
    messages = [(number, "ab"[number % 2] if case["keys"] else None, text) for number, text in enumerate(case["payloads"], 1)]
    rounds = {"backlog": [messages], "singly": [[one] for one in messages], "repeated": [messages[:1]] * len(messages)}[case["feed"]]
    is_relay = case["source"] in RELAYS
    if source.is_stored:
        source.put(rounds.pop(0))
    route = source.route(steps, handler, **{"ordering": case["ordering"]} if is_relay else {})
    route["route"]["suppressWarnings"] = "unsafe-combination/outage-dead-letters"  # for the release, which refuses some handlers at a relay
    run.start(route, *target.routes, beans=target.beans,
              properties=["drom.loginPauses=off"])  # which calls fall into a pause is a race
    source.drain()
    for one in rounds:
        source.put(one)
        source.drain()
    target.drain()
    run.stop()
    source.observe()
    target.observe()
    run.seen["handled"] = files_in(run.folder / "handled")
    arrivals = target.arrivals()
    if not is_relay or case["ordering"] == "total" or case["feed"] != "backlog":
        run.seen["arrivals"] = arrivals
    else:
        run.seen["arrivals"] = sorted(arrivals, key=lambda number: int(number) % 2 if case["keys"] else int(number))
    if case["refusal"]:
        run.seen["refusals"] = target.refusals()

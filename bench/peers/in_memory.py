"""Routes that touch no server, beside Camel. routes/passes.yaml calls each in passes; the median pass of a turn counts."""
import json
import statistics
import time
from collections.abc import Callable, Iterator
from functools import partial
from itertools import pairwise

import documents
from programs import HERE, RELEASE, Program, camel, drom, filled, release
from results import SCALE, Race, require_equal

WARM_UP, TURN = 15 * SCALE, 0.3
SUM_IN_LUA = 'lua: "local sum = 0; for _, item in ipairs(body.items) do sum = sum + item.n * item.price end; return sum"'
SUM_IN_GROOVY = 'groovy: "def sum = 0; for (item in body.items) { sum += item.n * item.price }; return sum"'
SPLIT = '- split: { simple: "${body[items]}", steps: [{ setHeader: { name: sku, simple: "${body[sku]}" } }] }'
AS_DOM = "- convertBodyTo: { type: org.w3c.dom.Document }"  # else Camel parses for each expression
RESHAPE = "{id, customer, total: (.items | map(.n * .price) | add), bulk: [.items[] | select(.n > 7) | .sku]}"
WITH_DEF = "def total(f): map(f) | add; def cost: .n * .price; {id, total: (.items | total(cost)), pieces: (.items | total(.n))}"
WITH_CAPTURE = r'{id} + ("\(.customer)-\(.id)@example.com" | capture("^(?<user>[a-z]+)-(?<number>\\d+)@(?<host>.+)$"))'
FLATTEN = '[paths(scalars) as $p | {key: ($p | map(tostring) | join(".")), value: getpath($p)}] | from_entries'
XSLT = f"- to: xslt:file:{HERE}/routes/invoice.xsl"


def rate(program: Program, exchanges: int, seconds: float) -> float:
    def passes() -> list[float]:
        pairs = pairwise(program.lines[first:])
        return [end - begin for (begin, one), (end, other) in pairs if one.endswith("pass begins") and other.endswith("pass ends")]

    first = len(program.lines) + 1  # a line may have been on its way when the program was frozen
    with program.turn():
        time.sleep(seconds)
        program.wait_until(passes)
    return exchanges / statistics.median(passes())


def race(title: str, target: float, route: str, hundreds: int, body: str, ours: str = "", theirs: str = "",
         peer: str = "Camel", beside_release: bool = False) -> Iterator[Race]:
    passes = filled("passes.yaml", hundred=list(range(100)), hundreds=list(range(hundreds)))
    results = []
    start, step = (release, ours) if beside_release else (camel, theirs)
    with start(passes, filled(route, body=json.dumps(body), step=step)) as other:
        results.append(other.wait_for_line("result: ")[1].partition("result: ")[2])
        rate(other, 1, TURN if beside_release else WARM_UP)
        with drom(passes, filled(route, body=json.dumps(body), step=ours)) as native:
            results.append(native.wait_for_line("result: ")[1].partition("result: ")[2])
            require_equal(title, *results)
            native.freeze()
            yield Race(f"{title}, exchanges/s", RELEASE if beside_release else peer, None if beside_release else target).run(
                partial(rate, native, 100 * hundreds, TURN), partial(rate, other, 100 * hundreds, TURN))


def jq_race(title: str, hundreds: int, body: str, program: str, target: float = 2, beside_release: bool = False) -> Iterator[Race]:
    step = f"- setBody: {{ jq: {json.dumps(program)} }}"
    return race(title, target, "jq.yaml", hundreds, body, step, step, beside_release=beside_release)


ORDER = documents.order_json("${body}")
RACES: dict[str, Callable[..., Iterator[Race]]] = {
    "json": partial(race, "ten steps on JSON", 4, "json.yaml", 100, documents.invoice_json()),
    "split": partial(race, "the same with a split", 5, "json.yaml", 100, documents.invoice_json(), SPLIT, SPLIT),
    "jsonpath": partial(race, "jsonpath", 3, "jsonpath.yaml", 50, ORDER),
    "csv": partial(race, "CSV to JSON", 2, "csv.yaml", 50, documents.customers_csv()),
    "jq": partial(jq_race, "jq on 10 items", 50, ORDER, RESHAPE),
    "jq-large": partial(jq_race, "jq on 300 items", 2, documents.order_json("${body}", 300), RESHAPE),
    "jq-def": partial(jq_race, "jq with def", 50, ORDER, WITH_DEF),
    "jq-capture": partial(jq_race, "jq with capture", 50, ORDER, WITH_CAPTURE),
    "jq-flatten": partial(jq_race, "jq that flattens an order", 10, ORDER, FLATTEN, 1.5),
    "xslt": partial(race, "XSLT on 10 items", 0.5, "step.yaml", 10, documents.order_xml("${body}"), XSLT, XSLT),
    "xpath": partial(race, "xpath", 3, "xpath.yaml", 10, documents.order_xml("${body}"), "", AS_DOM),
    "lua": partial(race, "lua", 1.2, "script.yaml", 50, ORDER, SUM_IN_LUA, SUM_IN_GROOVY, "Camel with Groovy"),
}

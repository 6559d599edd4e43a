"""What cost_follows_size_test.py runs. A case has the name of its input, which becomes the body, and its steps."""
import json
import re
from pathlib import Path

ROOT = Path(__file__).parents[2]


def inputs(size):
    ids = [(number * 7919) % size for number in range(size)]
    rows = [{"id": 1_800_000_000_000_000_000 + one, "n": one, "name": f"item {one}", "price": "1.25"} for one in ids]
    return {"text": "green  tea,\n" * size, "numbers": ids, "words": [f"word {one}" for one in ids], "rows": rows,
            "table": {f"k{one}": one for one in ids}, "base64": "dGVh" * 3 * size, "json": json.dumps(rows),
            "xml": "<all>" + "".join(f"<one n='{one}'>tea</one>" for one in ids) + "</all>"}


def value_of(language, text):
    return [{"setBody": {language: text}}]


# For each name of a parameter in the manual: the input that it needs, if any, and the argument.
ARGUMENTS = {
    "text": ("text", "${body}"), "value": ("text", "${body}"), "list": ("numbers", "${body}"), "numbers": ("numbers", "${body}"),
    "map": ("table", "${body}"), "condition": (None, "${body} != null"), "expression": (None, "${body}"), "Type": (None, "String"),
    "name": (None, "x"), "rounding": (None, "half_up"), "algorithm": (None, "SHA-256"), "encoding": (None, "hex"), "kind": (None, "list"),
    "descending": (None, "true"), "min": (None, "0"), "max": ("numbers", "${size(${body})}"),
    **dict.fromkeys(("from", "marker", "start", "separator", "part"), (None, "tea")),
    **dict.fromkeys(("to", "end", "filler", "prefix", "item", "key", "message"), (None, "x")),
    **dict.fromkeys(("a", "b", "head", "tail", "width", "size", "count", "number", "places"), (None, "2")),
}
# Calls that the names of their parameters do not tell. None: another case or test has it.
CALLS = {
    "base64Decode": ("base64", "${body}"), "jsonpath": ("rows", "$[?(@.n > 5)].name"), "simpleJsonpath": ("table", "k1"),
    "jq": ("rows", "map(.n)"), "xpath": ("xml", "count(//one)"), "parseTime": ("text", "2026-03-05T13:30:00Z,iso"),
    "formatTime": ("text", "2026-03-05T13:30:00Z,iso"), "toJson": ("rows", "${body}"), "pretty": ("json", "${body}"),
    "concat": ("text", "${body},${body}"), "secureEquals": ("text", "${body},${body}"), "convertTo": ("json", "${body},List"),
    **dict.fromkeys(("setHeader", "setVariable", "throwException", "load", "function")),
}
METHODS = {
    "text": ["replaceAll('\\s+',' ')", "replaceFirst('x','')", "replace('tea','x')", "split(',')", "matches('(?s).*')", "lines()",
             "toUpperCase()", "indexOf('x')", "lastIndexOf('x')", "substring(2)", "repeat(2)", "getBytes()", "equalsIgnoreCase('x')"],
    "words": ["contains('x')", "indexOf('x')", "subList(1,9)", "toString()"],
    "table": ["keySet()", "values()", "containsKey('x')", "toString()"],
}


def simple_cases():
    manual = (ROOT / "docs/guide/expressions.md").read_text().partition("\n## json\n")[0]
    for name, parameters in re.findall(r"^\| `(\w+)\(([\w,.]*)\)`", manual, re.M):
        if name in CALLS:
            given, arguments = CALLS[name] or (None, None)
        else:
            needs, texts = zip(*(ARGUMENTS[one] for one in parameters.split(",") if one != "..."), strict=True)
            given, arguments = next(filter(None, needs), "text"), ",".join(texts)
        if given:
            yield f"simple {name}", given, value_of("simple", f"${{{name}({arguments})}}")
    for given, calls in METHODS.items():
        for call in calls:
            yield f"simple {given}.{call}", given, value_of("simple", f"${{body.{call}}}")
    look_up = "${forEach(${body},${variable.table[k${body}]})}"
    yield "simple look-up", "numbers", [TABLE, *value_of("simple", look_up)]
    yield "simple distinct of rows", "rows", value_of("simple", "${distinct()}")
    for name, add in (("list", "listAdd(${variable.all},1)"), ("map", "mapAdd(${variable.all},${exchangeProperty.CamelLoopIndex},1)")):
        yield f"simple {name} in a loop", "numbers", [{"setVariable": {"name": "all", "simple": f"${{newEmpty({name})}}"}},
                                                    {"loop": {"simple": "${size()}", "steps": [{"script": {"simple": f"${{{add}}}"}}]}}]


TABLE = {"setVariable": {"name": "table", "simple": "${variable.data[table]}"}}
JQ = {
    "rows": """map(select(.n > 5)); sort_by(.name); unique_by(.n); group_by(.n); min_by(.n); max_by(.n); [.[] | pick(.id)]; [paths]
        ; [paths(type == "object")]; [leaf_paths]; walk(.); map(to_entries | from_entries); del(.[].name); tojson; [.[].id | tostring]
        ; map(.n += 1); .[].n |= 1; reduce .[] as $one ({}; .[$one.name] = 1); reduce .[] as $one ([]; . + [$one]); [.. | scalars]
        ; decimalSum(map(.price)); [foreach .[] as $one (0; . + 1)]; map(.price | tonumber); [limit(9; .[])]; [path(.[])]
        ; delpaths([range(length) | [., "n"]]); map(getpath(["n"])); map(setpath(["n"]; 1))""",
    "numbers": """add; sort; unique; min; max; reverse; flatten; any(. < 0); all(. >= 0); first; last; index(-1); contains([1]); @csv; @tsv
        ; . - [1]; . - .; . as $all | [1] | inside($all); map(IN(1, 2)); map(floor, ceil, round, sqrt, abs, values, numbers, not, empty)
        ; map(variableValue("table")["k\\(.)"]); map(todate | fromdate, (strptime("%Y-%m-%dT%H:%M:%SZ") | mktime | gmtime | strftime("%Y")))
        ; map(header("x"), property("x"), variable("x"), headerValue("x"), propertyValue("x"), now)
        ; map(formatTime(parseTime(.; "seconds"); "iso"))""",
    "words": 'join(","); add',
    "table": 'keys; keys_unsorted; has("x"); with_entries(.); map_values(. + 1); . + .; . * .; . as $all | [keys[] | in($all)]',
    "text": """gsub("\\\\s+"; " "); sub("x"; ""); test("x"); [match("tea"; "g")]; [capture("(?<a>tea)"; "g")]; [scan("tea")]; split(",")
        ; [splits(", *")]; startswith("x"); endswith("x"); ltrimstr("x"); rtrimstr("x"); ascii_downcase; ascii_upcase; utf8bytelength
        ; @text; @json; @base64 | @base64d; @uri; body; .[2:]""",
    "json": "fromjson",
}


def jq_cases():
    for given, programs in JQ.items():
        for program in split_programs(programs):
            # A text would be read as JSON.
            steps = value_of("json", {"v": "${body}"}) + value_of("jq", f".v | {program}")
            yield f"jq {program}", given, [TABLE, *steps]


def split_programs(text):
    """At the semicolons outside of parentheses."""
    depth, out = 0, [""]
    for letter in " ".join(text.split()):
        depth += (letter == "(") - (letter == ")")
        if letter == ";" and depth == 0:
            out.append("")
        else:
            out[-1] += letter
    return [one.strip() for one in out]


def jq_functions_without_case():
    table = (ROOT / "src/languages/jq/README.md").read_text().partition("\n| lists |")[2].partition("\n\n")[0]
    used = set(re.findall(r"@?\w+", " ".join(JQ.values())))
    return set(re.findall(r"`(@?[a-z]\w+)`", table)) - used - {"decimal"}


def lua_cases():
    def for_each(statement):
        return f"local sum = 0 for _, row in ipairs(body) do {statement} end return sum"

    scripts = {"decimalAdd": for_each("sum = decimalAdd(sum, row.price)"), "json.encode": for_each("sum = json.encode(row)"),
               "json.decode": for_each("sum = json.decode('[1]')"), "parseTime": for_each("sum = parseTime(row.n, 'seconds')"),
               "copy": "local out = {} for i, row in ipairs(body) do out[i] = {id = row.id} end return out",
               "round trip": "json.decode(json.encode(body))"}
    for name, script in scripts.items():
        yield f"lua {name}", "rows", value_of("lua", f"collectgarbage('count') {script}" if "return" in script else script)


def format_cases():
    formats = {"json": "rows", "jsonLines": "rows", "csv": "rows", "yaml": "rows", "jacksonXml": "table", "form": "table",
               "base64": "text", "gzipDeflater": "text", "zipDeflater": "text", "zipFile": "text"}
    for name, given in formats.items():
        options = {"maxFormFields": 1_000_000} if name == "form" else {}
        yield f"format {name}", given, [{"marshal": {name: {}}}, {"unmarshal": {name: options}}]
    yield "tokenize", "text", value_of("tokenize", {"token": ","})


NOTHING = [{"setHeader": {"name": "seen", "constant": "yes"}}]
# Each runs for every part of a split, while the message also has large values that it does not use.
STEPS = {
    "aggregate": {"correlationExpression": {"constant": "all"}, "aggregationStrategy": "GroupedBody", "steps": NOTHING,
                  "completionPredicate": {"simple": "${exchangeProperty.CamelSplitComplete}"}, "eagerCheckCompletion": True,
                  "forceCompletionOnStop": False},
    "choice": {"when": [{"simple": "${body} > 5", "steps": NOTHING}]}, "circuitBreaker": {"steps": NOTHING},
    "claimCheck": {"operation": "Push"}, "convertBodyTo": {"type": "String"}, "convertHeaderTo": {"name": "small", "type": "String"},
    "convertVariableTo": {"name": "small", "type": "String"}, "delay": {"constant": 0},
    "doTry": {"steps": [{"throwException": {"exceptionType": "data", "message": "no"}}],
              "doCatch": [{"exception": ["data"], "steps": NOTHING}]},
    "dynamicRouter": {"variable": "next"}, "enrich": {"constant": "direct:nothing"}, "filter": {"simple": "${body} > 5", "steps": NOTHING},
    "idempotentConsumer": {"simple": "${exchangeId}", "idempotentRepository": "seen", "steps": NOTHING},
    "loadBalance": {"roundRobinLoadBalancer": {}, "steps": NOTHING * 2}, "log": {"message": "${body}", "loggingLevel": "DEBUG"},
    "loop": {"constant": 2, "copy": True, "steps": NOTHING}, "marshal": {"json": {}}, "multicast": {"steps": NOTHING * 2},
    "pipeline": {"steps": NOTHING}, "recipientList": {"constant": "direct:nothing"}, "removeHeader": {"name": "small"},
    "removeHeaders": {"pattern": "s*"}, "removeProperties": {"pattern": "s*"}, "removeProperty": {"name": "small"},
    "removeVariable": {"name": "small"}, "resequence": {"simple": "${body}", "batchConfig": {"batchSize": 100}, "steps": NOTHING},
    "routingSlip": {"constant": "direct:nothing"}, "saga": {"steps": NOTHING}, "sample": "1h",
    "script": {"lua": "variables.small = headers.small + properties['small']"}, "setBody": {"lua": "variables.small"},
    "setExchangePattern": "InOut", "setHeader": {"name": "x", "jq": 'variable("small")'},
    "setHeaders": {"headers": [{"name": "x", "simple": "${body}"}]}, "setProperty": {"name": "x", "jq": '"" | splits("(?!)")'},
    "setVariable": {"name": "x", "json": {"v": "${body}"}}, "setVariables": {"variables": [{"name": "x", "simple": "${body}"}]},
    "sort": {"simple": "${list(2,1)}"}, "split": {"simple": "${list(1,2)}", "steps": NOTHING}, "step": {"steps": NOTHING}, "stop": {},
    "threads": {"poolSize": 2}, "throttle": {"constant": 1_000_000}, "to": "direct:nothing", "toD": "direct:${header.target}",
    "transacted": {"steps": NOTHING}, "transform": {"simple": "${body}"}, "transformDataType": {"toType": "application-json"},
    "validate": {"simple": "${body} >= 0"}, "wireTap": {"uri": "direct:nothing"},
}
# They call the user's code or another step, wait for a source, or store the whole message; or a case above has them.
OTHER_STEPS = {"bean", "process", "kamelet", "poll", "pollEnrich", "sendCaptured", "sagaStep", "sagaWait", "sagaComplete", "sagaReject",
               "rollback", "throwException", "unmarshal"}


def step_cases():
    def each_place(name, value):
        return [{step: {"name": name, "simple": value}} for step in ("setHeader", "setProperty", "setVariable")]

    before = [*each_place("large", "${variable.data[rows]}"), *each_place("small", "1"),
              {"setHeader": {"name": "target", "constant": "nothing"}}]
    for name, options in STEPS.items():
        yield f"step {name}", "numbers", [*before, {"split": {"simple": "${body}", "steps": [{name: options}]}}]
    merged = {"simple": "${body}", "steps": NOTHING}
    yield "split with GroupedBody", "numbers", [{"split": merged | {"aggregationStrategy": "GroupedBody"}}]
    yield "sort of a list", "words", [{"sort": {"simple": "${body}"}}]


def steps_without_case():
    return {page.stem for page in (ROOT / "docs/reference/steps").glob("*.md")} - set(STEPS) - OTHER_STEPS

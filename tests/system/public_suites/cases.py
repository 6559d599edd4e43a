"""Reads each public suite as cases: the steps of a route, a body to send, and the answers that are right."""

import json
import re
from dataclasses import dataclass, field
from decimal import Decimal

# The error of a step that the case expects, as the answer.
NO_MATCH, INVALID = "(no match)", "(invalid)"


@dataclass
class Case:
    name: str
    steps: list
    body: bytes
    right: list  # empty if the route must not load
    errors: dict = field(default_factory=dict)  # a text in an error, and the answer that it stands for
    files: dict = field(default_factory=dict)  # in the folder that the steps call FOLDER


class Number(Decimal):
    """Keeps its spelling, so that the program gets the numbers that the suite has."""

    def __new__(cls, text):
        self = super().__new__(cls, text)
        self.text = text
        return self


def parse(text):
    return json.loads(text, parse_float=Number, parse_int=Number)


def dump(value):
    match value:
        case Number():
            return value.text
        case list():
            return f"[{','.join(map(dump, value))}]"
        case dict():
            return "{" + ",".join(f"{dump(key)}:{dump(item)}" for key, item in value.items()) + "}"
    return json.dumps(value, ensure_ascii=False)


def same(a, b):
    """Unlike for Python, true is not 1."""
    if isinstance(a, list) and isinstance(b, list):
        return len(a) == len(b) and all(map(same, a, b, strict=True))
    if isinstance(a, dict) and isinstance(b, dict):
        return a.keys() == b.keys() and all(same(a[key], b[key]) for key in a)
    return type(a) is type(b) and a == b


def json_cases(folder):
    for file in sorted(folder.glob("y_*.json")):
        yield Case(file.stem, [{"unmarshal": {"json": {}}}], file.read_bytes(), [parse(file.read_bytes())])


def csv_cases(folder):
    for file in sorted(folder.glob("csvs/*.csv")):
        rows = parse((folder / "json" / f"{file.stem}.json").read_bytes())
        if file.stem == "location_coordinates":
            # The suite expects a row outside a list, with another phone number than that of its input.
            rows = [rows | {"Contact Phone Number": file.read_text().splitlines()[1].split(",")[0]}]
        yield Case(file.stem, [{"unmarshal": {"csv": {"useMaps": True}}}], file.read_bytes(), [rows])


def json_schema_cases(folder):
    drafts = {"draft7": "http://json-schema.org/draft-07/schema#", "draft2020-12": "https://json-schema.org/draft/2020-12/schema"}
    for file in sorted(folder.glob("draft*/**/*.json")):
        path = file.relative_to(folder).with_suffix("")
        option = "?assertFormats=true" if path.parent.name == "format" else ""
        steps = [{"to": f"json-validator:FOLDER/schema.json{option}"}, {"setBody": {"constant": "valid"}}]
        for group in parse(file.read_bytes()):
            schema = group["schema"]
            files = {"schema.json": dump({"$schema": drafts[path.parts[0]]} | schema if isinstance(schema, dict) else schema)}
            for test in group["tests"]:
                yield Case(f"{path}: {group['description']}: {test['description']}", steps, dump(test["data"]).encode(),
                           ["valid" if test["valid"] else INVALID], {"does not match the schema": INVALID}, files)


def jsonpath_cases(folder):
    """The suite has lists of nodes. The language gives the one node of a path of names and indexes without a list."""
    for test in parse((folder / "cts.json").read_bytes())["tests"]:
        steps = [{"setBody": {"jsonpath": test["selector"]}}]
        if test.get("invalid_selector"):
            yield Case(f"invalid: {test['name']}", steps, b"[]", [], {"leads nowhere": NO_MATCH})
            continue
        several = re.search(r"[*?:,]|\.\.", re.sub(r"""(['"])(\\.|.)*?\1""", "", test["selector"]))
        results = test.get("results") or [test["result"]]
        right = [nodes if several else nodes[0] for nodes in results if several or nodes] + [NO_MATCH] * ([] in results)
        yield Case(test["name"], steps, dump(test["document"]).encode(), right, {"leads nowhere": NO_MATCH})


def jq_cases(folder):
    """A test is a program, its input and its outputs. The language gives null for no output, and a list for several."""
    for file in sorted(folder.glob("*.test")):
        for block in file.read_text().strip().split("\n\n"):
            program, body, *lines = block.strip().split("\n")
            outputs = list(map(parse, lines))
            yield Case(f"{program} <- {body}", [{"setBody": {"jq": program}}], body.encode(),
                       [outputs if len(outputs) > 1 else outputs[0] if outputs else None])


def mustache_cases(folder):
    """The data are the body, so the template stands in a section of the body: as a partial, which keeps its lines as they are."""
    for file in sorted(folder.glob("*.json")):
        for test in parse(file.read_bytes())["tests"]:
            files = {"route.txt": "{{#body}}{{>test}}{{/body}}", "test.txt": test["template"]}
            files |= {f"{name}.txt": text for name, text in test.get("partials", {}).items()}
            steps = [{"unmarshal": {"json": {}}}, {"to": "mustache:FOLDER/route.txt?escapeHtml=true"}]
            yield Case(f"{file.stem}: {test['name']}", steps, dump([test["data"]]).encode(), [test["expected"]], files=files)


# The folder of each suite, its reader, and the number of cases below which a part of it has got lost.
SUITES = {"json": (json_cases, 95), "csv": (csv_cases, 12), "json-schema": (json_schema_cases, 4200),
          "jsonpath": (jsonpath_cases, 750), "jq": (jq_cases, 240), "mustache": (mustache_cases, 135)}

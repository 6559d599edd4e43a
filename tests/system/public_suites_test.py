"""Runs the public suites of JSON, CSV, JSON Schema, JSONPath, jq and Mustache, where they lie beside the repository.

Arguments: the program `drom`, and optionally the names of suites. A test that is not right must be named in
public_suites/known.toml, with the outcome that it has.
"""
import http.client
import json
import re
import sys
import tomllib
from collections import Counter
from pathlib import Path

from amqp_peer.case import route
from public_suites.cases import SUITES, dump, parse, same
from service import Service, data_folder

FOLDER = Path(__file__).resolve().parents[3] / "shared" / "suites"
KNOWN = Path(__file__).with_name("public_suites") / "known.toml"
LOAD_ERROR = re.compile(r"^error\[\w+\] \S*routes\.yaml:(\d+):\d+: (.*)", re.MULTILINE)


def route_of(number, case, folder):
    """Answers {"value": ...} or {"error": ...}."""
    for name, text in case.files.items():
        (folder / str(number)).mkdir(exist_ok=True)
        (folder / str(number) / name).write_bytes(text.encode())
    failed = {"exception": "java.lang.Exception", "steps": [{"setBody": {"json": {"error": "${exception.message}"}}}]}
    attempt = {"steps": [*case.steps, {"setBody": {"json": {"value": "${body}"}}}], "doCatch": [failed]}
    text = json.dumps(route(f"platform-http:/{number}", {"doTry": attempt}), ensure_ascii=False).replace("FOLDER", str(number))
    # JSON has some characters as they are that YAML refuses, or reads as line breaks.
    return "- " + re.sub("[\x7f-\x9f\u2028\u2029\ufffe\uffff]", lambda found: f"\\u{ord(found[0]):04x}", text) + "\n"


def start(program, routes, folder):
    """The program with the routes that load, and the error of each other route, by its number."""
    file, refused = folder / "routes.yaml", {}
    while True:
        file.write_text("".join("\n" if number in refused else text for number, text in enumerate(routes)))
        try:
            return Service([program, "run", file, "-Ddrom.http.host=127.0.0.1", "-Ddrom.http.port={{port}}"], folder), refused
        except AssertionError:
            errors = {int(line) - 1: what for line, what in LOAD_ERROR.findall((folder / "service.log").read_text())}
            if errors.keys() == refused.keys():
                raise
            refused = errors


def judge(case, answer):
    if not case.right:
        return "accepted", "the route loads"
    if "error" in answer:
        meant = [value for text, value in case.errors.items() if text in answer["error"]]
        if not meant:
            return "refused", answer["error"]
    value = meant[0] if "error" in answer else answer["value"]
    if any(same(value, right) for right in case.right):
        return "right", ""
    return "differs", f"{dump(value)} instead of {dump(case.right[0])}"


def outcomes(program, cases):
    """The outcome of each case, and what was said. All are routes of one process, and equal routes are one."""
    with data_folder() as name:
        folder, numbers, routes, route_numbers = Path(name), {}, [], []
        for case in cases:
            number = numbers.setdefault(repr((case.steps, case.files)), len(routes))
            route_numbers.append(number)
            if number == len(routes):
                routes.append(route_of(number, case, folder))
        drom, refused = start(program, routes, folder)
        connection = http.client.HTTPConnection("127.0.0.1", drom.port, timeout=60)
        try:
            for case, number in zip(cases, route_numbers, strict=False):
                if number in refused:
                    yield "refused" if case.right else "right", refused[number]
                    continue
                connection.request("POST", f"/{number}", case.body, {"Content-Type": "text/plain; charset=utf-8"})
                yield judge(case, parse(connection.getresponse().read()))
        finally:
            connection.close()
            drom.terminate()


def check(program, suite, known):
    """Prints the counts of a suite, and returns its problems."""
    read, count_min = SUITES[suite]
    cases = list(read(FOLDER / suite))
    if len(cases) < count_min:
        return [f"{suite} has {len(cases)} tests, and should have {count_min} or more"]
    listed = {pattern: entry for entry in known for pattern in entry["tests"]}
    patterns = {pattern: re.compile(re.escape(pattern).replace(r"\*", ".*"), re.DOTALL) for pattern in listed}
    unused, counts, problems = set(listed), Counter(), []
    for case, (outcome, said) in zip(cases, outcomes(program, cases), strict=True):
        counts[outcome] += 1
        names = [pattern for pattern, regex in patterns.items() if regex.fullmatch(case.name)]
        unused -= set(names)
        if not names and outcome != "right":
            problems.append(f"{suite}: {case.name}\n    {outcome}, and is not listed: {said}")
        for name in names:
            expected, error = listed[name]["outcome"], listed[name].get("error", "")
            if outcome != expected or not re.search(error, said):
                problems.append(f"{suite}: {case.name}\n    {outcome}, but '{name}' is listed as {expected}: {said}")
    print(f"{suite}: {len(cases)} tests:", ", ".join(f"{count} {outcome}" for outcome, count in counts.most_common()), flush=True)
    return problems + [f"{suite}: '{pattern}' is listed, and names no test" for pattern in sorted(unused)]


def main(program, *suites):
    if not FOLDER.is_dir():
        print(f"skipped: there is no {FOLDER}")
        return 77
    known = tomllib.loads(KNOWN.read_text())
    problems = [problem for suite in suites or SUITES for problem in check(program, suite, known.get(suite, []))]
    print(*problems, f"{len(problems)} problems; the list is {KNOWN}", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))

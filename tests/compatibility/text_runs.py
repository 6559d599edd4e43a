"""Runs a file of text tests so that it shows more than its verdicts: the replies, the sends, and the rows and files that it leaves.

`drom test` prints the steps only of a test that fails, and removes the folder of each test. So each test is copied into a file of
its own, with a folder that stays, and with a last step that fails without an effect."""
import json
import os
import re
import shutil
import sqlite3
import subprocess
from contextlib import closing

from observations import as_text, files_in, normalised, without_ids
from rig import TIMEOUT_S

NO_ROUTE = "show-the-steps"
LAST_STEP = f"{{ advance: 3s, send: {{ route: {NO_ROUTE} }} }}"  # a relay can finish meanwhile
STEP = re.compile(r"step: .*?  (.*?): (ok|stopped|failed|rolled back|cancelled)\b")
# Whether `toD` gets a line of its own, beside that of its send, depends on what has run between the two.
SEND = re.compile(r"(?:send to|to|toD(?!.*\$\{)) (?!direct:)(.*)")
PARTIAL = "long story"
BOOKKEEPING = {"sqlite_sequence", "drom_lease"}
# What Dromedary's tables say of the work. Their other columns are clocks, counters of attempts, hashes of ids and texts for people.
STORED_COLUMNS = ["name", "correlation", "status", "step", "event_id", "key", "type", "payload", "payload_bytes", "headers"]


def with_last_step(test):
    steps = re.search(r"^    do:(.*\n(?: {5}.*\n|\n)*)", test, re.MULTILINE)
    if not steps:
        return f"{test}    do: [{LAST_STEP}]\n"
    if steps[1].lstrip(" ").startswith("["):
        end = test.rindex("]", 0, steps.end())
        return f"{test[:end].rstrip().removesuffix(',')}, {LAST_STEP}{test[end:]}".replace("do: [, ", "do: [")
    return f"{test[:steps.end()]}      - {LAST_STEP}\n{test[steps.end():]}"


def with_folder(head, folder):
    head, found = re.subn(r"^properties:( \{|\n)", lambda start: f"{start[0]}  test.dir: '{folder}'" + ("," if "{" in start[0] else "\n"),
                          head, flags=re.MULTILINE)
    return head if found else f"{head}properties: {{ test.dir: '{folder}' }}\n"


def messages_of(story):
    """(heading, body, headers) of each line of a story, which prints only what differs from the line before."""
    out = []
    for line in story:
        if not line.startswith(" "):
            fresh = not out or line.startswith("test: send")
            out.append([line, None, {}] if fresh else [line, *out[-1][1:]])
            continue
        what, _, value = line.strip().partition(": ")
        headers = out[-1][2]
        if what == "body":
            out[-1][1] = value
        elif what == "headers":  # a long line is cut, and the headers are unknown from there on
            out[-1][2] = headers | json.loads(value) if headers is not None and value.endswith("}") else None
        elif headers:
            out[-1][2] = {name: headers[name] for name in headers if name not in value.split(", ")}
    return out


class Seen(dict):
    """The observations of one test, and the codes of the guesses that it has warned of or refused."""

    def __init__(self, observations, report):
        super().__init__(observations)
        self.warned, self.refused = (set(re.findall(rf"^ +{word}\[(E08\d\d)\]", report, re.MULTILINE)) for word in ("warning", "error"))


def seen_in(report, has_stored_work):
    """The observations in what `drom test` prints of one test.

    SQLite's clock also follows the real one. So stored work runs in varying order, and the steps of a reply mingle with it. Of such
    a test only the bodies that each target has taken are observed, and the test's own `expect` checks the replies."""
    lines = [line[4:] for line in report.split("\n")[1:] if line.startswith("    ")]
    start = next((at for at, line in enumerate(lines) if line.startswith(("test: ", "step: "))), len(lines))
    seen = {"problems": [line.strip() for line in lines[:start] if line.startswith("    ") and NO_ROUTE not in line]}
    story = [line for line in lines[start:] if line.startswith(("test: ", "step: ", "  "))]
    if any(re.fullmatch(r"step: \d+ more", line) for line in story):
        return seen | {PARTIAL: True}
    replies, sends, awaited = [], {}, False
    for heading, body, headers in messages_of(story):
        if heading.startswith("test: "):
            awaited = heading.startswith("test: send") and NO_ROUTE not in heading
            replies += [None] * awaited
        else:
            step = STEP.match(heading)
            assert step, f"`drom test` has printed a step in an unknown form: {heading}"
            if awaited:
                replies[-1] = [step[2], body, headers]
            if send := SEND.fullmatch(step[1]):
                sends.setdefault(f"sends to {send[1]}", []).append([step[2], body, headers])
    if not has_stored_work:
        return seen | {"replies": replies} | dict(sorted(sends.items()))
    taken = {target: {body or "null" for outcome, body, _ in sends[target] if outcome == "ok"} for target in sorted(sends)}
    return seen | {target: sorted(bodies, key=without_ids) for target, bodies in taken.items() if bodies and " sql:" not in target}


def tables_in(path):
    with closing(sqlite3.connect(path)) as database:
        database.row_factory, database.text_factory = sqlite3.Row, bytes
        names = [as_text(row[0]) for row in database.execute("SELECT name FROM sqlite_master WHERE type = 'table' ORDER BY name")]
        return {name: [{column: as_text(row[column]) for column in row.keys()} for row in database.execute(f'SELECT * FROM "{name}"')]
                for name in names}


def left_in(folder):
    """The files and rows that a test has left, and whether it has had stored work."""
    databases = [path for path in sorted(folder.rglob("*")) if path.is_file() and path.read_bytes().startswith(b"SQLite format 3")]
    tables = {f"{path.name} {name}": (name, rows) for path in databases for name, rows in tables_in(path).items()}
    has_stored_work = any(name == "drom_lease" for name, _ in tables.values())
    seen = {"files": {name: text for name, text in files_in(folder).items() if not name.startswith(tuple(
        str(path.relative_to(folder)) for path in databases))}}
    for label, (name, rows) in tables.items():
        if name.startswith(("drom_", "outbox_")):
            rows = [{column: row[column] for column in STORED_COLUMNS if column in row} for row in rows]
        if any(rows) and name not in BOOKKEEPING:
            seen[f"rows of {label}"] = sorted(rows, key=without_ids) if has_stored_work else rows
    return seen, has_stored_work


def run_text_tests(program, root, file):
    """{name of the test: its observations}"""
    head, _, tests = (root / file).read_text().partition("\ntests:\n")
    tests = re.split(r"^(?=  - name:)", tests.rstrip("\n") + "\n", flags=re.MULTILINE)[1:]
    kept = root / "kept" / str(file).replace("/", "-")
    shutil.rmtree(kept, ignore_errors=True)
    copies = [file.with_name(f"{file.stem}.{number}.yaml") for number in range(len(tests))]
    for number, (copy, test) in enumerate(zip(copies, tests, strict=True)):
        (kept / str(number)).mkdir(parents=True)
        (root / copy).write_text(with_folder(head + "\n", kept / str(number)) + "tests:\n" + with_last_step(test))
    environment = os.environ | dict.fromkeys(("DROM_STATE_DIR", "XDG_RUNTIME_DIR"), str(kept))
    ended = subprocess.run([program, "test", *copies], cwd=root, env=environment, capture_output=True, text=True, errors="replace",
                           timeout=10 * TIMEOUT_S, check=False)
    reports = re.split(r"^(?:FAIL|ok) +", ended.stdout, flags=re.MULTILINE)[1:]
    assert ended.returncode == 1 and len(reports) == len(tests), f"{program}, {file}: exit code {ended.returncode}\n{ended.stderr}"
    given = "".join(path.read_text() for path in (root / file).parent.glob("*.yaml") if path.stem.count(".") == 0)
    out = {}
    for number, report in enumerate(reports):
        left, has_stored_work = left_in(kept / str(number))
        seen = normalised(left | seen_in(report, has_stored_work), given, root=root)
        if has_stored_work:  # bodies that differ only in their ids
            seen |= {name: sorted(seen[name]) for name in seen if name.startswith("sends")}
        out[report.split("\n")[0].partition(": ")[2]] = Seen(seen, report)
    return out


def by_name(tests, without_stories=()):
    """The observations of all tests of a file, in one dictionary."""
    return {f"{test}: {name}": value for test, seen in tests.items() for name, value in seen.items()
            if test not in without_stories or not name.startswith((PARTIAL, "replies", "sends"))}


def comparable(old, new):
    """`drom test` leaves out the middle of a long story, and the end of many headers. What one run has not shown is not compared.

    Neither is a test in which 0.5.0 has refused a guess that now warns, because its `drom run` has only warned too."""
    harsh = {test for test in old.keys() & new.keys() if old[test].refused & new[test].warned}
    old, new = ({test: seen for test, seen in tests.items() if test not in harsh} for tests in (old, new))
    partial = {test for tests in (old, new) for test, seen in tests.items() if PARTIAL in seen}
    old, new = by_name(old, partial), by_name(new, partial)
    for name in old.keys() & new.keys():
        if re.search(": replies$|: sends to ", name):
            for was, now in zip(old[name], new[name], strict=False):
                if isinstance(was, list) and isinstance(now, list) and None in (was[2], now[2]):
                    was[2] = now[2] = None
    return old, new

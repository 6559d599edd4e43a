"""Replays the recorded answers of Apache Camel, where they lie beside the repository. Argument: the program `drom`.

A case that is missing, a fault, or differs without an opinion must be named in tests/camel/known_differences.txt.
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CASES = ROOT.parent / "shared" / "camel"
KNOWN = ROOT / "tests" / "camel" / "known_differences.txt"
STEP_FILES = "aggregate scatter steps routing enrich timing around inside inputs recipes saga circuitbreaker".split()
ACCEPTED = ("purpose", "better", "lenient", "whim")
REPORT = re.compile(r"^(differs|refuses|accepts|missing) +(\S+)  (.*)(?:\n .*)*", re.MULTILINE)
CURRENT_YEAR = re.compile(r"\$\{date:(?:now|exchangeCreated)(?:([-+]\d+)d)?:yyyy\}")


def answer_today(case):
    """Camel's answer. One that reads the clock holds the year of its recording, and gets today's in its place."""
    asked = CURRENT_YEAR.fullmatch(case["fragment"].get("eval", ""))
    if not asked:
        return case["camel"]
    return {**case["camel"], "value": str(time.localtime(time.time() + int(asked[1] or 0) * 86400).tm_year)}


def replay(program, folder, count):
    """The report of each case that needs a reason, by id."""
    ran = subprocess.run([sys.executable, "-B", CASES / "replay.py", program, folder, "--missing"], capture_output=True,
                         text=True, check=False, env={**os.environ, "DROM_HTTP_HOST": "127.0.0.1"})
    replayed = sum(map(int, re.findall(r"^== \S+: (\d+) cases;", ran.stdout, re.MULTILINE)))
    if replayed != count:
        sys.exit(f"replay.py ran {replayed} of {count} cases\n{ran.stderr}")
    return {found[2]: found[0] for found in REPORT.finditer(ran.stdout)
            if found[1] == "missing" or not found[3].startswith(ACCEPTED)}


def repeat(program, cases, extra_ms):
    """One case at a time. Those that watch a folder in real time get longer, for a loaded machine."""
    with tempfile.TemporaryDirectory() as folder:
        shutil.copy(CASES / "opinion.json", folder)
        for number, case in enumerate(cases):
            fragment = dict(case["fragment"])
            if "files" in case["camel"]:
                fragment["wait"] += extra_ms
            Path(folder, f"{number}.json").write_text(json.dumps([{**case, "fragment": fragment, "camel": answer_today(case)}]))
        return replay(program, folder, len(cases))


def main(program):
    if not (CASES / "replay.py").exists():
        print(f"skipped: there is no {CASES / 'replay.py'}")
        return 77
    files = {file.stem: json.loads(file.read_text()) for file in CASES.glob("*.json")}
    opinions = files.pop("opinion")
    cases = [case for file in files.values() for case in file]
    known = dict(line.split("\t") for line in KNOWN.read_text().splitlines() if not line.startswith("#"))

    found = replay(program, CASES, len(cases))
    unlisted = {name: report for name, report in found.items() if name not in known}
    for extra_ms in (0, 500, 2000, 8000):
        if unlisted:
            unlisted = repeat(program, [case for case in cases if case["id"] in unlisted], extra_ms)

    problems = list(unlisted.values())
    problems += [f"{name} needs no reason: remove it from {KNOWN.name}" for name in known if name not in found]
    gaps = {name for name, reason in known.items() if not reason.startswith("safer:")}
    of_steps = sum(case["id"] in gaps for name in STEP_FILES for case in files[name])
    judged = sum(found.get(name, "").startswith("missing") or name in opinions for name in gaps)
    if of_steps >= 10 or judged > 20:
        problems.append("the limits are 9 cases about routing steps, and 20 that are missing or faults")
    print(f"{len(cases)} cases, {len(known)} known differences, {judged} missing or faults, {of_steps} about routing steps",
          *problems, sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))

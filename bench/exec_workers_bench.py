#!/usr/bin/env python3
"""Small messages through one Python and one Node worker of `exec:`, beside a loop that writes a line to the same worker and reads
its answer. Promise: 10,000 messages a second, or 70 % of that loop (release build)."""
import json
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from itertools import islice
from pathlib import Path

from sizes import ROUNDS, scaled, verdict

GUIDE = (Path(__file__).resolve().parents[1] / "src/connectors/exec/README.md").read_text()
COUNT = scaled(50_000)
ORDER = {"count": 2, "cents": 150}


def bare_rate(command: list[str]) -> float:
    line = json.dumps({"id": 1, "headers": {}, "body": ORDER}).encode() + b"\n"
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env={}) as worker:
        assert worker.stdin and worker.stdout
        requests, answers = worker.stdin.fileno(), worker.stdout.fileno()
        for count in (1, COUNT):  # the first starts the worker
            start = time.perf_counter()
            for _ in range(count):
                os.write(requests, line)
                assert os.read(answers, 4096).endswith(b"\n")
        return COUNT / (time.perf_counter() - start)


def route_rate(command: list[str]) -> float:
    send = {"to": f"exec:{command[0]}?args={command[1]}&workers=1"}
    steps = [{"setBody": {"json": ORDER}}, send, {"log": "mark"}, {"loop": {"constant": COUNT, "steps": [send]}},
             {"log": "mark ${body.total}"}]
    file = Path(command[1]).with_name("routes.yaml")
    file.write_text(json.dumps([{"from": {"uri": "timer:a?repeatCount=1&delay=0", "steps": steps}}]))
    with subprocess.Popen([os.environ["DROM_PROGRAM"], "run", file, f"-Ddrom.exec.allow={command[0]}"],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as drom:
        assert drom.stdout
        marks = list(islice(((time.perf_counter(), line) for line in drom.stdout if "mark" in line or "error" in line), 2))
        drom.terminate()
    assert "mark 300" in marks[1][1], marks
    return COUNT / (marks[1][0] - marks[0][0])


def main() -> int:
    kept = True
    with tempfile.TemporaryDirectory() as folder:
        for name, program in ("price.py", sys.executable), ("price.js", shutil.which("node")):
            if not program:
                print(f"{name}: needs node")
                continue
            script = Path(folder) / name
            script.write_text(re.findall(rf"(?:#|//) {name}\n(.*?)```", GUIDE, re.DOTALL)[0])
            rounds = [(route_rate([program, str(script)]), bare_rate([program, str(script)])) for _ in range(ROUNDS)]
            rate = statistics.median(ours for ours, _ in rounds)
            ratio = statistics.median(ours / bare for ours, bare in rounds)
            print(f"{name}: {rate:,.0f} messages/s (promise 10,000), or {ratio:.2f} of a bare pipe (promise 0.70)")
            kept = kept and (rate >= 10_000 or ratio >= 0.7)
    return verdict(kept)


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""The route files of camel/ on drom and on Apache Camel, each on one core. A round reads a file of a million lines with
100 different texts; the best round counts, so Camel is warmed up. Promise: three times Camel's messages per second."""
import os
import subprocess
import sys
import tempfile
import threading
import time
from itertools import pairwise
from pathlib import Path

ROUTES = Path(__file__).resolve().parent / "camel"
LINES = int(1_000_000 * float(os.environ.get("DROM_BENCH_SCALE", "1")))
ROUNDS, SECONDS = 5, 15  # each side runs at least this much
PROMISE = 3


def rate(command: list[str], folder: str) -> float:
    core = str(min(os.sched_getaffinity(0)))
    ends: list[float] = []
    said = ""
    with subprocess.Popen(["taskset", "-c", core, *command], cwd=folder, text=True, stderr=subprocess.PIPE) as process:
        limit = threading.Timer(300, process.kill)
        limit.start()
        for line in process.stderr or ():
            said += line
            if line.rstrip().endswith("round done"):
                ends.append(time.perf_counter())
            if (len(ends) >= ROUNDS and ends[-1] - ends[0] >= SECONDS) or "ERROR" in line:
                break
        process.kill()
        limit.cancel()
    if len(ends) < ROUNDS:
        sys.exit(f"{command[0]} did not finish its rounds:\n{said[-2000:]}")
    return LINES / min(later - earlier for earlier, later in pairwise(ends))


def main() -> int:
    program = Path(os.environ["DROM_PROGRAM"]).resolve()
    jars = program.parent.parent / "camel"
    if not jars.exists():
        subprocess.run(["mvn", "-q", "-B", "-f", ROUTES, "dependency:copy-dependencies", f"-DoutputDirectory={jars}"], check=True)
    ratios = []
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "in").mkdir()
        Path(folder, "in/lines.txt").write_text("".join(f"customer-{n % 100}\n" for n in range(LINES)))
        for route in sorted(ROUTES.glob("*.yaml")):
            ours = rate([str(program), "run", str(route)], folder)
            java = ["java", "-cp", f"{jars}/*", f"-Dcamel.main.routesIncludePattern=file:{route}", "org.apache.camel.main.Main"]
            camel = rate(java, folder)
            ratios.append(ours / camel)
            print(f"{route.stem}: drom {ours:,.0f} messages/s, Camel {camel:,.0f}, ratio {ratios[-1]:.1f} (promise {PROMISE})", flush=True)
    return 0 if min(ratios) >= PROMISE else 1


if __name__ == "__main__":
    sys.exit(main())

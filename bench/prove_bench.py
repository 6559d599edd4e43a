#!/usr/bin/env python3
"""`drom prove` of the quickstart, beside `drom test` of the same file. Promise: below 10 s (release build)."""
import json
import os
import statistics
import subprocess
import sys
import time
from pathlib import Path

from sizes import scaled, verdict

QUICKSTART = Path(__file__).resolve().parents[1] / "examples" / "quickstart"
RUNS = scaled(7)


def timed(*arguments: str) -> tuple[float, str]:
    start = time.perf_counter()
    out = subprocess.check_output([os.environ["DROM_PROGRAM"], *arguments, str(QUICKSTART)], text=True)
    return time.perf_counter() - start, out


def main() -> int:
    proofs = [timed("prove", "--json") for _ in range(RUNS)]
    took = statistics.median(seconds for seconds, _ in proofs)
    once = statistics.median(timed("test")[0] for _ in range(RUNS))
    trials = json.loads(proofs[0][1])["trials"]
    print(f"prove: {trials} trials in {took:.2f} s (promise 10), {took / once:.0f} times one test ({once * 1000:.0f} ms)")
    return verdict(took < 10)


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""How much of a shared throttle's limits four processes use while one is killed every 10 s. Promise: 90 %, and never more than all."""
import os
import sys
import tempfile
import time
import unittest
from pathlib import Path

from sizes import scaled, verdict

ROOT = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "tests/system"), str(ROOT / "src/eip/steps/test")]
from throttle_load import CALLS, JOBS, PERIOD_MS, TENANTS, Load  # noqa: E402

from saga_rig import Database  # noqa: E402  # isort: skip

KILLS, KILL_EVERY_S, LEASE = scaled(4), scaled(10, 2), "1s"


def measure(store: str) -> bool:
    with (tempfile.TemporaryDirectory() as folder, Database(store, folder) as database,
          Load(os.environ["DROM_PROGRAM"], database, folder, LEASE) as load):
        load.await_each()
        begin = time.time()
        for node in range(KILLS):
            load.restart(node)
            time.sleep(KILL_EVERY_S)
        end = time.time()
    busy = sum(max(0, min(ended, end) - max(began, begin)) for began, ended in load.jobs)
    calls = sum(begin <= at / 1000 < end for times in load.calls.values() for at in times)
    used = [share / len(TENANTS) / (end - begin) for share in (busy / JOBS, calls / CALLS * PERIOD_MS / 1000)]
    print(f"throttle on {store}: {used[0]:.0%} of the concurrency and {used[1]:.0%} of the rate (promise 90%); "
          f"at most {load.most} of {JOBS} at once, and {load.most_calls()} of {CALLS} in a period")
    return bool(min(used) >= 0.9 and load.most <= JOBS and load.most_calls() <= CALLS)


def main() -> int:
    kept = []
    for store in ("postgres", "sqlite", "mysql"):
        try:
            kept.append(measure(store))
        except unittest.SkipTest as reason:
            print(f"throttle on {store}: skipped, {reason}")
    return verdict(all(kept))


if __name__ == "__main__":
    sys.exit(main())

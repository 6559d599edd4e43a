#!/usr/bin/env python3
"""Start of `drom run` with one timer route until its first log line, and its memory then.
Promise: below 10 ms, below 10 times a run of /bin/true, and below 15 MB (release build)."""
import os
import statistics
import subprocess
import sys
import tempfile
import time

from sizes import verdict

ROUTE = """- route:
    from:
      uri: timer:tick?period=1h&delay=0
      steps:
        - log: tick
"""
RUNS = 101


def run_once(program, route):
    start = time.perf_counter()
    process = subprocess.Popen([program, "run", route], stderr=subprocess.PIPE, stdout=subprocess.DEVNULL)
    try:
        while True:
            line = process.stderr.readline()
            if not line:
                sys.exit("drom ended before its first log line")
            if b"tick" in line:
                break
        took = time.perf_counter() - start
        with open(f"/proc/{process.pid}/status") as status:
            rss = next(int(text.split()[1]) for text in status if text.startswith("VmRSS"))
        return took * 1000, rss / 1024
    finally:
        process.kill()
        process.wait()


def bare_once() -> float:
    """A whole run of /bin/true: what starting a process costs here."""
    start = time.perf_counter()
    subprocess.run(["/bin/true"], stderr=subprocess.PIPE, stdout=subprocess.DEVNULL, check=True)
    return (time.perf_counter() - start) * 1000


def main():
    program = os.environ["DROM_PROGRAM"]
    with tempfile.TemporaryDirectory() as folder:
        route = os.path.join(folder, "tick.yaml")
        with open(route, "w") as file:
            file.write(ROUTE)
        runs = [(*run_once(program, route), bare_once()) for _ in range(RUNS)]  # in turns, so load hits both
    took, rss, bare = (statistics.median(column) for column in zip(*runs))
    print(f"start: first log line after {took:.1f} ms (promise 10), {took / bare:.1f} times /bin/true "
          f"({bare:.2f} ms; promise 10), RSS {rss:.1f} MB (promise 15)")
    return verdict(took < 10 and took < 10 * bare and rss < 15)


if __name__ == "__main__":
    sys.exit(main())

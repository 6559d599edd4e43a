"""idle_memory.py PROGRAM: fails if an optimised `drom run` with one timer route takes too much memory.

The limit lies between the figures with and without the order of cmake/DromStartOrder.cmake."""

import statistics
import sys
import tempfile
from pathlib import Path

from start_bench import ROUTE, run_once

RESIDENT_MB_MAX = 12
RUNS = 5


def main(program: str) -> int:
    with tempfile.TemporaryDirectory() as folder:
        route = Path(folder) / "tick.yaml"
        route.write_text(ROUTE)
        resident_mb = statistics.median(run_once(program, route)[1] for _ in range(RUNS))
    print(f"idle memory: {resident_mb:.1f} MB, and at most {RESIDENT_MB_MAX} are allowed")
    if resident_mb <= RESIDENT_MB_MAX:
        return 0
    print("Either the start does more, or its code is not side by side. The build lists the functions that it has ordered in drom.order.")
    return 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]) if len(sys.argv) == 2 else __doc__)

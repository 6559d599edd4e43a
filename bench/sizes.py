"""What the benchmarks in Python share with bare/stores.hpp: their scale, their rounds, and the exit code of a missed target."""
import os

SCALE = float(os.environ.get("DROM_BENCH_SCALE", "1"))
ROUNDS = int(os.environ.get("DROM_BENCH_ROUNDS", "3"))


def scaled(promised: int, least: int = 1) -> int:
    return max(least, int(promised * SCALE))


def verdict(kept: object) -> int:
    return 0 if kept else 3

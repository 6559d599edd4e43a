"""The law "if a route loads, it loses nothing", on generated routes. Argument: the program `drom`.

DROM_SEED chooses the routes and the faults, DROM_ROUTES their number, and DROM_JOBS how many processes run at once."""
import collections
import concurrent.futures
import os
import re
import sys
import unittest

from durable_nodes import available
from loses_nothing.routes import BROKERS, Shape
from loses_nothing.trial import Trial

PROGRAM = sys.argv.pop(1)
SEED = int(os.environ.get("DROM_SEED", "1"))
SHRUNK_MAX = int(os.environ.get("DROM_SHRINK", "1"))


# Source, steps, target and handler of routes that have broken the law. Each run begins with them.
BROKEN_ONCE = (
    ("outbox", ("computed", "fallback"), "webhook", None), ("queue", ("computed", "seda", "catch"), "inbox", "logs"),
    ("outbox", ("followed", "catch"), "sql", None), ("outbox", ("failover",), "http", None), ("outbox", ("merged",), "http", None),
    ("poll", (), "http", "alerts"), ("file", (), "sql", "names a class"), ("outbox", ("split",), "inbox by id", None),
    ("outbox", ("split", "durable"), "inbox by id", None), ("outbox", ("split", "computed"), "inbox by id", None),
    ("queue", ("split", "stored send"), "inbox by id", None), ("poll", ("computed", "merged"), "http", None),
    ("file", (), "http", "calls an alert"), ("outbox", ("guard", "aggregate"), "transaction", None),
)


def run(kind, shapes):
    with Trial(PROGRAM, kind, shapes, f"{SEED}/{shapes[0].number}") as trial:
        return trial.run()


def shrink(kind, shape):
    return next((shrink(kind, one) for one in shape.simpler() if run(kind, [one]).faults), shape)


class Law(unittest.TestCase):
    def holds(self, kind, count, together, brokers=()):
        count = int(os.environ.get("DROM_ROUTES", count))
        shapes = [Shape(number, *one) for number, one in enumerate(BROKEN_ONCE)]
        shapes += [Shape.of(SEED, number, brokers) for number in range(len(shapes), count)]
        with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("DROM_JOBS", "3"))) as pool:
            trials = list(pool.map(lambda first: run(kind, shapes[first:first + together]), range(0, count, together)))
        refused = collections.Counter(re.sub(", because.*", "", error) for trial in trials for error in trial.refused.values())
        faults = [(shape, fault, trial.log) for trial in trials for shape, fault in trial.faults.items()]
        print(f"{kind}: {count} routes, {sum(trial.kills for trial in trials)} kills, {len(faults)} faults, refused: {dict(refused)}")
        for number, (shape, fault, log) in enumerate(faults):
            print(f"{shape}: {fault}")
            if number < SHRUNK_MAX:
                own = [line for line in log.splitlines() if re.search(rf"\b{shape.name}(\b|[_k])", line) and "running: " not in line]
                print(*own[-12:], sep="\n")
                print("the smallest that fails alone:", shrink(kind, shape))
        self.assertFalse(len(faults), f"repeat it with DROM_SEED={SEED} DROM_ROUTES={count} ./dev test loses_nothing")
        self.assertLessEqual(refused.total(), count / 10)


class Quick(Law):
    def test_on_sqlite(self):
        self.holds("sqlite", 120, 40)


class Long(Law):
    def test_on_sqlite(self):
        self.holds("sqlite", 1200, 40)


class Servers(Law):
    def on(self, kind):
        if not available(kind) or not all(variable in os.environ for variable in BROKERS.values()):
            self.assertNotIn("DROM_CI", os.environ, "a server is missing")
            self.skipTest("a server is missing")
        self.holds(kind, 60, 15, tuple(BROKERS))

    def test_on_postgres(self):
        self.on("postgres")

    def test_on_mariadb(self):
        self.on("mysql")


if __name__ == "__main__":
    unittest.main()

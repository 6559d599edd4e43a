"""Fast equals slow: however a route is run, its result is that of the same engine with drom.fastPaths=false.

Arguments: the program `drom`, and the classes to run.
DROM_SEED and DROM_ROUTES choose the generated routes, and DROM_ONLY gives one case."""
import collections
import contextlib
import itertools
import json
import os
import queue
import shlex
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).resolve().parents[1] / "compatibility"))

import releases
from group_runs import Bench, Way, explained, fill_topic, formed_batches, uses_kafka
from nested_routes import Generator, smaller

PROGRAM = ""
SEED, ONLY = int(os.environ.get("DROM_SEED", "1")), os.environ.get("DROM_ONLY")
GROUP, BENCHES = 20, 4  # cases in one process, and processes at once
SHRUNK_MAX = 3
SLOW = (("drom.fastPaths", "false"),)


class Pair(NamedTuple):
    fast: Way
    slow: Way
    database: str = "sqlite"


def first_occurrences(seen):
    """After a kill, an effect can come again."""
    return {what: list(dict.fromkeys(values)) for what, values in seen.items()}


def differences(bench, pair, cases):
    """For each case, what differs. Then how many of them have formed a batch, and have made each kind of observation."""
    inputs = fill_topic(PROGRAM, cases) if any("kafka" in case["source"] for case in cases) else "none"
    (fast, log), (slow, _) = (bench.observe(way, cases, inputs) for way in pair[:2])
    if pair.fast.kills:
        fast, slow = list(map(first_occurrences, fast)), list(map(first_occurrences, slow))
    found = [{what: {"fast": one.get(what), "slow": other.get(what)} for what in sorted({*one, *other}) if one.get(what) != other.get(what)}
             for one, other in zip(fast, slow, strict=True)]
    kinds = collections.Counter(kind for one in slow for kind in {what.split()[0] for what in one})
    return found, kinds + collections.Counter(batch=len(formed_batches(log)))


def shrunk(bench, pair, case, found):
    for _ in range(100):
        candidates = smaller(case)
        while some := list(itertools.islice(candidates, GROUP)):
            with contextlib.suppress(AssertionError):  # a smaller case need not load or end
                if still := [one for one in zip(some, differences(bench, pair, some)[0], strict=True) if one[1]]:
                    case, found = min(still, key=lambda one: len(json.dumps(one[0])))
                    break
        else:
            break
    return case, found


class Comparison(unittest.TestCase):
    def generated(self, count, **options):
        seeds = range(SEED * 10**6, SEED * 10**6 + int(os.environ.get("DROM_ROUTES") or count))
        return [json.loads(ONLY)] if ONLY else [Generator(seed, **options).case() for seed in seeds]

    def compare(self, cases, pair_for):
        """The cases that differ, with their pair and differences, and the counts of `differences`."""
        idle = queue.SimpleQueue()
        for _ in range(BENCHES):
            idle.put(self.enterContext(contextlib.closing(Bench(pair_for(0).database))))
        cases = sorted(cases, key=uses_kafka)

        def work(start):
            bench, some, pair = idle.get(), cases[start:start + GROUP], pair_for(start // GROUP)
            try:
                found, reached = differences(bench, pair, some)
            finally:
                idle.put(bench)
            return [(case, pair, one) for case, one in zip(some, found, strict=True) if one], reached

        with ThreadPoolExecutor(BENCHES) as pool:
            try:
                results = list(pool.map(work, range(0, len(cases), GROUP)))
            finally:
                pool.shutdown(cancel_futures=True)
        self.bench = idle.get()
        return [one for wrong, _ in results for one in wrong], sum((reached for _, reached in results), collections.Counter())

    def require_equal(self, cases, pair_for, wanted=("rows", "events", "dead", "stored", "partner", "outcomes"), batch_share=0.2):
        wrong, reached = self.compare(cases, pair_for)
        print(f"{len(wrong)} of {len(cases)} routes differ. They have reached: {dict(reached)}", flush=True)
        reports = []
        for at, (whole, pair, all_found) in enumerate(wrong[:10]):
            case, found = shrunk(self.bench, pair, whole, all_found) if at < SHRUNK_MAX else (whole, all_found)
            repeat = (f"DROM_ONLY={shlex.quote(json.dumps(case))} DROM_SERVERS='postgres mariadb kafka' PYTHONPATH=tests/system "
                      f"tests/support/with_servers.sh python3 -B {os.path.relpath(__file__)} {PROGRAM} {self.id().partition('.')[2]}")
            reports.append("\n".join([f"with {pair.fast.properties}", *(f"{what}: {values}" for what, values in found.items()),
                                      explained(pair.fast, [case]), f"To repeat it: {repeat}"]))
        assert not reports, "\n\n".join(reports)
        if not ONLY:
            self.assertGreater(reached["batch"], len(cases) * batch_share, "too few routes have formed a batch")
            self.assertEqual([kind for kind in wanted if not reached[kind]], [])

    def on(self, database, **options):
        return lambda _: Pair(Way(PROGRAM, (), **options), Way(PROGRAM, SLOW), database)

    def released(self):
        return releases.released_program(self.enterContext(tempfile.TemporaryDirectory()))


def has_kafka():
    assert "DROM_TEST_KAFKA" in os.environ or not os.environ.get("DROM_CI"), "DROM_TEST_KAFKA is not set"
    return "DROM_TEST_KAFKA" in os.environ


class Quick(Comparison):
    def test_sqlite(self):
        self.require_equal(self.generated(600), self.on("sqlite"))

    def test_kafka(self):
        if not has_kafka():
            self.skipTest("DROM_TEST_KAFKA is not set")
        cases = [case for case in self.generated(300, kafka=True) if uses_kafka([case])]
        self.require_equal(cases, self.on("sqlite"), ("topic", "rows", "dead"), 0.1)

    def test_it_finds_a_difference(self):
        """Each relay of the first way sends its first event twice."""
        doubling = Way(PROGRAM, (("drom.failOnce", "outbox.sent"),))
        wrong, _ = self.compare(self.generated(160), lambda _: Pair(doubling, Way(PROGRAM, SLOW)))
        print(f"{len(wrong)} routes differ", flush=True)
        self.assertGreater(len(wrong), 3)


class Long(Comparison):
    def test_sqlite(self):
        self.require_equal(self.generated(3000, kafka=has_kafka()), self.on("sqlite"))

    def test_postgres(self):
        self.require_equal(self.generated(500, embedded=False, kafka=has_kafka()), self.on("postgres"))

    def test_mariadb(self):
        self.require_equal(self.generated(300, embedded=False), self.on("mariadb"))

    def test_two_threads(self):
        self.require_equal(self.generated(300, embedded=False), self.on("postgres", threads=2))

    def test_kills(self):
        self.require_equal(self.generated(200, embedded=False, repeats=True), self.on("postgres", kills=3))

    def test_last_release(self):
        old = Way(self.released(), one_by_one=True)
        self.require_equal(self.generated(600), lambda _: Pair(Way(PROGRAM), old))


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv[1])
    unittest.main(argv=[sys.argv[0], *(sys.argv[2:] or ["Quick"])], verbosity=2)

"""Proves that slices.py takes turns as it says, and that no test of a tier falls between the commands."""

import contextlib
import io
import re
import tempfile
import tomllib
import unittest
from pathlib import Path
from unittest import mock

import schedule
import slices

TABLE = {name: {"run": name, "seconds": seconds} for name, seconds in {"a": 300, "b": 100, "c": 200}.items()}


class Turns(unittest.TestCase):
    def setUp(self):
        self.notes = Path(self.enterContext(tempfile.TemporaryDirectory())) / "state/slices.json"
        self.enterContext(mock.patch("machine.slowness", lambda: 1))
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))

    def call(self, seconds=None, failing="", interrupted="", commits=0):
        """What has run in one call, with `!` if the call has failed."""
        ran = []

        def perform(name):
            ran.append(name)
            if name == interrupted:
                raise KeyboardInterrupt
            return name not in failing

        def left():
            return seconds - sum(TABLE[name]["seconds"] for name in ran)

        passed = False
        with contextlib.suppress(KeyboardInterrupt):
            one = slices.Slices(TABLE, self.notes, commits, perform)
            passed = one.run_all() if seconds is None else one.run_within(left)
        return "".join(ran) + ("" if passed else "!")

    def test_the_longest_untried_comes_first_and_more_follow_while_they_fit(self):
        self.assertEqual([self.call(seconds) for seconds in (350, 350, 450, 600)], ["a", "bc", "ab", "cab"])

    def test_without_notes_the_number_of_commits_chooses(self):
        self.assertEqual(self.call(250, commits=5), "c")

    def test_without_time_the_shortest_runs(self):
        self.assertEqual(self.call(-60), "b")

    def test_a_failed_one_comes_first_until_it_passes_also_without_time(self):
        self.assertEqual([self.call(400, failing="a"), self.call(0, failing="a"), self.call(0), self.call(0)], ["ab!", "a!", "a", "b"])

    def test_all_resumes_after_a_stop_and_a_failure_and_then_begins_anew(self):
        self.call(600)
        self.assertEqual([self.call(interrupted="b"), self.call(failing="b"), self.call(), self.call()], ["ab!", "bc!", "b", "abc"])


class Coverage(unittest.TestCase):
    def setUp(self):
        self.table = tomllib.loads((schedule.ROOT / "tests/slices.toml").read_text())
        self.commands = " ".join(one["run"] for one in self.table.values())

    def test_each_test_of_the_tier_slices_is_in_one(self):
        rules = tomllib.loads((schedule.ROOT / "tests/schedule.toml").read_text())
        scripts = [file.name.removesuffix("_test.py") for top in ("src", "tests") for file in (schedule.ROOT / top).rglob("*_test.py")]
        tests = [part for name in scripts
                 for part in schedule.parts_of(schedule.Test(name, name, [], [], {}), rules["parts"].get(name, {}))]
        wanted = [test.name for test in tests if schedule.tier_of(test, rules) == "slices"]
        patterns = re.findall(r"dev test '(.+?)'", self.commands)
        self.assertGreater(len(wanted), 10)
        self.assertEqual([name for name in wanted if not any(re.search(pattern, name) for pattern in patterns)], [])

    def test_five_runs_of_the_workflow_give_each_its_turn(self):
        workflow = (schedule.ROOT / ".github/workflows/test.yml").read_text()
        lanes = [int(lane) for lane in re.search(r"lane: \[(.*)\]", workflow)[1].split(",")]
        step = int(re.search(r"--turn \$\(\(GITHUB_RUN_NUMBER \* (\d+) \+ LANE", workflow)[1])
        for first in range(len(self.table)):
            turns = {(run * step + lane) % len(self.table) for run in range(first, first + 5) for lane in lanes}
            self.assertEqual(len(turns), len(self.table))

    def test_each_later_server_is_in_one(self):
        servers = re.findall(r"^([\w.-]+)\t", (schedule.ROOT / "tests/servers.tsv").read_text(), re.MULTILINE)
        self.assertCountEqual(re.findall(r"test-servers (\S+)", self.commands), servers)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
"""Proves that run_tests.py schedules and counts as it says, and above all that it can count a failure."""

import io
import subprocess
import sys
import tempfile
import time
import unittest
from contextlib import redirect_stdout
from pathlib import Path

import run_tests
import schedule

GTEST = """<testsuites><testsuite name="S">
<testcase name="A" classname="S" status="run" result="completed"/>
<testcase name="B" classname="S" status="run" result="completed"><failure message="no"/></testcase>
<testcase name="C" classname="S" status="run" result="skipped"><skipped/></testcase>
<testcase name="DISABLED_D" classname="S" status="notrun" result="suppressed"/>
</testsuite></testsuites>"""


class RunTestsTest(unittest.TestCase):
    def count(self, junit, reports=None, servers=(), ci=False):
        with tempfile.TemporaryDirectory() as folder:
            path = Path(folder)
            (path / "junit.xml").write_text(f"<testsuite>{junit}</testsuite>", encoding="utf-8")
            for name, text in (reports or {}).items():
                (path / f"{name}.xml").write_text(text, encoding="utf-8")
            results = run_tests.summarize(path / "junit.xml", path, servers, ci)
            out = io.StringIO()
            with redirect_stdout(out):
                code = run_tests.report(results)
            *self.named, last = out.getvalue().rstrip("\n").split("\n")
            return last, code

    def test_counts_cases_of_programs_and_other_tests_as_one(self):
        junit = '<testcase name="unit.a" status="fail"/><testcase name="lint" status="run"/>'
        self.assertEqual(self.count(junit, {"unit.a": GTEST}), ("2 passed, 1 failed, 1 skipped", 1))

    def test_all_passed_is_success(self):
        self.assertEqual(self.count('<testcase name="lint" status="run"/>'), ("1 passed, 0 failed", 0))

    def test_a_crash_without_a_report_is_one_failure(self):
        self.assertEqual(self.count('<testcase name="unit.a" status="fail"/>'), ("0 passed, 1 failed", 1))

    def test_a_crash_after_good_cases_is_one_failure(self):
        report = '<testsuites><testcase name="A" classname="S" status="run" result="completed"/></testsuites>'
        self.assertEqual(self.count('<testcase name="unit.a" status="fail"/>', {"unit.a": report}),
                         ("1 passed, 1 failed", 1))

    def test_a_half_written_report_is_a_failure(self):
        self.assertEqual(self.count('<testcase name="unit.a" status="fail"/>', {"unit.a": "<testsuites>"}),
                         ("0 passed, 1 failed", 1))

    def test_a_program_that_was_not_built_is_a_failure(self):
        self.assertEqual(self.count('<testcase name="unit.a" status="notrun"/>'), ("0 passed, 1 failed", 1))

    def test_no_test_is_no_success(self):
        self.assertEqual(self.count(""), ("0 passed, 0 failed", 1))

    def test_a_skipped_test_is_shown_and_is_no_failure(self):
        junit = '<testcase name="unit.a" status="run"/>'
        report = ('<testsuites><testcase name="A" classname="S" status="run" result="completed"/>'
                  '<testcase name="C" classname="S" status="run" result="skipped"/></testsuites>')
        self.assertEqual(self.count(junit, {"unit.a": report}), ("1 passed, 0 failed, 1 skipped", 0))
        self.assertEqual(self.count(junit, {"unit.a": report}, ci=True), ("1 passed, 0 failed, 1 skipped", 0))

    def test_a_ctest_that_skips_itself_is_named(self):
        junit = ('<testcase name="chaos" status="notrun"><skipped message="SKIP_RETURN_CODE=77"/></testcase>'
                 '<testcase name="lint" status="run"/>')
        self.assertEqual(self.count(junit), ("1 passed, 0 failed, 1 skipped", 0))
        self.assertEqual(self.named, ["skipped: chaos"])

    def test_skipped_cases_of_a_python_test_are_named(self):
        junit = """<testcase name="cli" status="run"><system-out>test_a (__main__.Cli.test_a) ... ok
test_b (__main__.Cli.test_b) ... skipped 'no server'

----------------------------------------------------------------------
Ran %d tests in 0.1s

OK (skipped=1)</system-out></testcase>"""
        self.assertEqual(self.count(junit % 2), ("1 passed, 0 failed, 1 skipped", 0))
        self.assertEqual(self.named, ["skipped: cli: Cli.test_b"])
        self.assertEqual(self.count(junit % 1)[0], "0 passed, 0 failed, 1 skipped")

    def test_a_server_that_did_not_start_fails_ci(self):
        junit = '<testcase name="lint" status="run"/>'
        self.assertEqual(self.count(junit, servers=["postgres"]), ("1 passed, 0 failed, 1 skipped", 0))
        self.assertEqual(self.count(junit, servers=["postgres"], ci=True), ("1 passed, 1 failed", 1))


RULES = {"background": ["fuzz.*"], "sensitive": ["chaos"], "headroom": 1.5}


class ScheduleTest(unittest.TestCase):
    def place(self, cores, **costs):
        tests = [schedule.Test(name, name, [], [], {}) for name in costs]
        return schedule.placed(tests, RULES, {name: schedule.Cost(*cost) for name, cost in costs.items() if cost}, cores)

    def test_a_test_takes_the_share_of_a_core_that_it_uses(self):
        places = self.place(8, waits=(100, 10), busy=(10, 10), chaos=(10, 10), new=None)
        self.assertEqual({name: place["PROCESSORS"] for name, place in places.items()}, {"waits": 2, "busy": 20, "chaos": 30, "new": 10})

    def test_on_a_slow_machine_the_campaigns_go_first_and_no_test_waits_in_the_background(self):
        tests = [schedule.Test(name, name, [], [], {}) for name in ("chaos", "fuzz", "other")]
        rules = RULES | {"background": ["fuzz"], "deadline": {"always": [], "first": ["chaos"]}}
        costs = dict.fromkeys(["chaos", "fuzz", "other"], schedule.Cost(100, 100))
        quick, slow = (run_tests.plan(tests, tests, rules, costs, 2, time.time() + left, Path()) for left in (1000, 150))
        self.assertEqual([quick.count(word) for word in ("DEPENDS [==[chaos]==]", "RESOURCE_LOCK")], [0, 1])
        self.assertEqual([slow.count(word) for word in ("DEPENDS [==[chaos]==]", "RESOURCE_LOCK")], [2, 0])

    def test_long_tests_start_first_but_after_those_that_need_half_of_the_machine(self):
        for cores, order in (2, ["chaos", "long", "short"]), (32, ["long", "short", "chaos"]):
            places = self.place(cores, short=(20, 1), long=(100, 1), chaos=(10, 10))
            self.assertEqual(sorted(places, key=lambda name: -places[name]["COST"]), order)

    def test_a_long_test_gets_more_time_than_it_is_known_to_take(self):
        places = self.place(2, short=(100, 10), long=(1000, 1000))
        self.assertEqual([place.get("TIMEOUT") for place in places.values()], [4000, None])

    def test_every_test_fits_on_one_core(self):
        self.assertLess(self.place(1, chaos=(10, 80))["chaos"]["PROCESSORS"], schedule.slots(1))

    def test_background_tests_queue_evenly_for_the_cores(self):
        places = self.place(2, fuzz1=(9, 9), fuzz2=(5, 5), fuzz3=(4, 4))
        self.assertEqual({name: place["RESOURCE_LOCK"] for name, place in places.items()},
                         {"fuzz1": "core0", "fuzz2": "core1", "fuzz3": "core1"})

    def test_parts_leave_no_case_and_no_server_out(self):
        command = ["cmake", "-E", "env", "DROM_SERVERS=x y", "with_servers.sh", "program"]
        whole = schedule.read_test({"name": "t", "command": command, "properties": []})
        parts = schedule.parts_of(whole, {"a": {"cases": "A*", "servers": "x"}, "b": {"cases": "*B:C"}})
        self.assertEqual([(part.name, *part.command, *part.servers) for part in parts],
                         [("t.a", "program", "--gtest_filter=A*-", "x"), ("t.b", "program", "--gtest_filter=*B:C-A*:"),
                          ("t", "program", "--gtest_filter=-A*:*B:C:", "y")])
        own_server = {"a": {"cases": "A*", "servers": "x"}}
        self.assertEqual([(part.command[-1], *part.servers) for part in schedule.parts_of(whole, own_server, "-Z")],
                         [("--gtest_filter=A*-Z", "x"), ("--gtest_filter=-A*:Z", "y")])
        self.assertEqual(schedule.parts_of(whole, own_server, "Z"), [whole])


class WholeRunTest(unittest.TestCase):
    """With the real ctest."""

    CTESTS = """
add_test(setup touch made)
add_test(unit.a test -e made)
add_test(cut sh -c [[test "$0" = good]])
add_test(crash sh -c [[kill -SEGV $$]])
add_test(skips sh -c "exit 77")
add_test(unbuilt /no/such/program)
add_test(orphan sh -c [[(sh burn &) | cat]])
add_test(fuzz.nice sh -c [[test $(nice) -ge 15]])
add_test(hides sh -c [[echo leak > "${ASAN_OPTIONS##*log_path=}.7"]])
set_tests_properties(setup PROPERTIES FIXTURES_SETUP f)
set_tests_properties(unit.a PROPERTIES FIXTURES_REQUIRED f LABELS unit)
set_tests_properties(fuzz.nice PROPERTIES LABELS unit)
set_tests_properties(skips PROPERTIES SKIP_RETURN_CODE 77 LABELS unit)
"""
    RULES = """
background = ['fuzz.*']
sensitive = []
quick = { also = [], except = ['fuzz.*'] }
sanitized.also = ['hides']
deadline = { always = ['orphan'], first = [] }
parts.cut = { one = { arguments = "good" }, two = { arguments = "bad" } }
"""

    def run_tests(self, *options):
        """The lines of the count, and the table of costs."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        burn = f"exec {sys.executable} -c 'import time\nwhile time.process_time() < 0.2: pass'"
        for name, text in {"CTestTestfile.cmake": self.CTESTS, "rules": self.RULES, "costs": "gone\t1\t1\n", "burn": burn}.items():
            (folder / name).write_text(text)
        ran = subprocess.run([sys.executable, run_tests.__file__, folder, "--rules", folder / "rules", "--costs", folder / "costs",
                              *options], capture_output=True, text=True, check=False)
        self.assertIn("slowest tests", ran.stdout, ran.stderr)
        return sorted(ran.stdout.rpartition("\n\n")[2].splitlines()), schedule.read_costs((folder / "costs").read_text())

    def test_outcomes_pass_through_and_the_costs_of_passed_tests_are_recorded(self):
        lines, costs = self.run_tests("--write-costs", "--tests", "^(cut|crash|skips|unbuilt|orphan|unit.a)$")
        self.assertEqual(lines, ["4 passed, 3 failed, 1 skipped", "failed: crash", "failed: cut.two", "failed: unbuilt", "skipped: skips"])
        self.assertEqual(set(costs), {"setup", "unit.a", "cut.one", "orphan"})
        self.assertGreaterEqual(costs["orphan"].cpu, 0.2)

    def test_after_the_end_only_what_always_runs_starts_and_the_others_are_named(self):
        self.assertEqual(self.run_tests("--end", "1", "--tests", "^(crash|orphan|cut.two)$")[0],
                         ["1 passed, 0 failed, 2 skipped", "skipped: crash", "skipped: cut.two",
                          "this machine had no time for 2 of 3 tests: crash cut.two"])

    def test_before_the_end_a_failure_is_one(self):
        self.assertEqual(self.run_tests("--end", "1e11", "--tests", "^(crash|orphan)$")[0], ["1 passed, 1 failed", "failed: crash"])

    def test_a_background_test_has_low_priority(self):
        self.assertEqual(self.run_tests("--tests", "fuzz")[0], ["1 passed, 0 failed"])

    def test_a_sanitizer_report_fails_the_run_though_its_test_passed(self):
        lines = self.run_tests("--sanitized", "--tests", "hides|crash")[0]
        self.assertEqual(lines[0], "1 passed, 1 failed")
        self.assertRegex(lines[1], r"^failed: sanitizer report .*/sanitizer\.7$")

    def test_the_halves_of_a_sanitized_run_share_its_tests(self):
        self.assertEqual(self.run_tests("--sanitized=units", "--tests", "hides|fuzz")[0], ["1 passed, 0 failed"])
        self.assertEqual(self.run_tests("--sanitized=program", "--tests", "hides|fuzz")[0][0], "1 passed, 1 failed")

    def test_quick_runs_unit_tests_and_only_counts_what_is_skipped(self):
        self.assertEqual(self.run_tests("--quick")[0], ["2 passed, 0 failed, 1 skipped"])


if __name__ == "__main__":
    sys.exit(unittest.main())

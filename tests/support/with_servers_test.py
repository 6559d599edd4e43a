#!/usr/bin/env python3
"""Proves with_servers.sh on small servers: a good one, one that never starts, and two that wait for each other."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

GOOD = "server_start() { export DROM_TEST_GOOD=mine; }; server_stop() { :; }"
BAD = "server_start() { return 1; }; server_stop() { :; }"
PAIR = """server_start() { touch "$1/here"; wait_until 20 test -e "$1/../%s/here" && export DROM_TEST_%s="it's $(free_port)"; }
server_stop() { echo "stopped ${1##*/}"; }"""
SHOW = 'echo "${DROM_TEST_GOOD-none} ${DROM_TEST_BAD-none} ${DROM_TEST_BAD_PID-none} ${DROM_TEST_OTHER-none}"'


class WithServersTest(unittest.TestCase):
    def run_with(self, servers, ci="", command=SHOW):
        """(exit code, what the command saw) inside of another with_servers.sh."""
        with tempfile.TemporaryDirectory() as folder:
            for part in ("tests/support", "tests/system", "src/connectors/x/test"):
                (Path(folder) / part).mkdir(parents=True)
            script = shutil.copy(Path(__file__).parent / "with_servers.sh", f"{folder}/tests/support")
            shutil.copy(Path(__file__).parents[1] / "system/ports.py", f"{folder}/tests/system")
            (Path(folder) / "src/connectors/x/test/good.sh").write_text(GOOD, encoding="utf-8")
            (Path(folder) / "src/connectors/x/test/bad.sh").write_text(BAD, encoding="utf-8")
            for name, other in ("left", "right"), ("right", "left"):
                (Path(folder) / f"src/connectors/x/test/{name}.sh").write_text(PAIR % (other, name.upper()), encoding="utf-8")
            outer = {f"DROM_TEST_{name}": "outer" for name in ("GOOD", "BAD", "BAD_PID", "OTHER")}
            ran = subprocess.run([script, "sh", "-c", command], capture_output=True, text=True, check=False, timeout=60,
                                 env={**os.environ, **outer, "DROM_SERVERS": servers, "DROM_CI": ci, "TMPDIR": folder})
            return ran.returncode, ran.stdout.strip()

    def test_a_server_that_does_not_start_is_not_replaced_by_an_outer_one(self):
        self.assertEqual(self.run_with("bad good"), (0, "mine none none outer"))

    def test_without_any_of_its_servers_a_command_is_skipped(self):
        self.assertEqual(self.run_with("bad"), (77, ""))

    def test_in_ci_every_server_must_start(self):
        self.assertEqual(self.run_with("bad good", ci="1"), (1, ""))

    def test_a_command_that_needs_no_server_runs(self):
        self.assertEqual(self.run_with("", ci="1"), (0, "outer outer outer outer"))

    def test_servers_start_at_the_same_time_and_all_stop(self):
        code, said = self.run_with("left right", ci="1", command='echo "$DROM_TEST_LEFT, $DROM_TEST_RIGHT"; exit 3')
        self.assertEqual(code, 3)
        self.assertRegex(said, r"^it's (\d+), it's (?!\1)\d+\n")
        self.assertEqual(sorted(said.splitlines()[1:]), ["stopped left", "stopped right"])

    def test_servers_stop_when_the_script_is_killed(self):
        _, said = self.run_with("left right", command="kill -KILL $PPID")
        self.assertEqual(sorted(said.splitlines()), ["stopped left", "stopped right"])


if __name__ == "__main__":
    sys.exit(unittest.main())

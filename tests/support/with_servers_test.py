#!/usr/bin/env python3
"""Proves with_servers.sh on two small servers, one of which never starts."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

GOOD = "server_start() { export DROM_TEST_GOOD=mine; }; server_stop() { :; }"
BAD = "server_start() { return 1; }; server_stop() { :; }"
SHOW = 'echo "${DROM_TEST_GOOD-none} ${DROM_TEST_BAD-none} ${DROM_TEST_BAD_PID-none} ${DROM_TEST_OTHER-none}"'


class WithServersTest(unittest.TestCase):
    def run_with(self, servers, ci=""):
        """(exit code, what the command saw) inside of another with_servers.sh."""
        with tempfile.TemporaryDirectory() as folder:
            for part in ("tests/support", "src/connectors/x/test"):
                (Path(folder) / part).mkdir(parents=True)
            script = shutil.copy(Path(__file__).parent / "with_servers.sh", f"{folder}/tests/support")
            (Path(folder) / "src/connectors/x/test/good.sh").write_text(GOOD, encoding="utf-8")
            (Path(folder) / "src/connectors/x/test/bad.sh").write_text(BAD, encoding="utf-8")
            outer = {f"DROM_TEST_{name}": "outer" for name in ("GOOD", "BAD", "BAD_PID", "OTHER")}
            ran = subprocess.run([script, "sh", "-c", SHOW], capture_output=True, text=True, check=False,
                                 env={**os.environ, **outer, "DROM_SERVERS": servers, "DROM_CI": ci})
            return ran.returncode, ran.stdout.strip()

    def test_a_server_that_does_not_start_is_not_replaced_by_an_outer_one(self):
        self.assertEqual(self.run_with("bad good"), (0, "mine none none outer"))

    def test_without_any_of_its_servers_a_command_is_skipped(self):
        self.assertEqual(self.run_with("bad"), (77, ""))

    def test_in_ci_every_server_must_start(self):
        self.assertEqual(self.run_with("bad good", ci="1"), (1, ""))

    def test_a_command_that_needs_no_server_runs(self):
        self.assertEqual(self.run_with("", ci="1"), (0, "outer outer outer outer"))


if __name__ == "__main__":
    sys.exit(unittest.main())

"""Programs with the engine inside, built against the installed package. Arguments: clang and the prefix."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

from durable_nodes import Cluster, available
from pages import ROOT, write
from ports import free_port
from rig import Process

CLANG, PREFIX = sys.argv[1:3]
EXAMPLE = ROOT / "examples/embedded_service"
LINKER = ["-fuse-ld=lld", f"-B{Path(shutil.which(CLANG)).resolve().parent}"]


def run(*command, **variables):
    done = subprocess.run(command, env=os.environ | variables, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{command}\n{done.stdout}{done.stderr}"
    return done


class Programs(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.program = self.folder / "embedded_service"

    def by_pkg_config(self, compiler, arguments, packages=()):
        files = str(next(Path(PREFIX).rglob("dromedary.pc")).parent)
        flags = run("pkg-config", "--cflags", "--libs", "dromedary", *packages, PKG_CONFIG_PATH=files).stdout.split()
        run(compiler, "-std=c++23", "-Wall", "-Wextra", "-Werror", *arguments, *flags, "-o", self.program)

    def database(self):
        if not available("postgres"):
            self.skipTest("no PostgreSQL")
        self.db = self.enterContext(Cluster(None, "postgres", ""))
        return "postgresql://{user}@{host}:{port}/{dbname}".format_map(dict(re.findall(r"(\w+)=(\S+)", self.db.url)))

    def expect_service(self):
        port = free_port()
        command = [self.program, f"--database={self.database()}", f"--admin-port={port}", "tea", "piano", "camel"]
        with Process(command, self.folder / f"{port}.log") as service:
            for line in "tea comes by post", "piano comes by freight", "no carrier takes animals", r"\[announce\] shipped .*freight":
                service.until_match(line)
            for path, text in ("health/live", b"UP"), ("metrics", b'"shipping"'), ("", b"<script"):
                with urllib.request.urlopen(f"http://127.0.0.1:{port}/{path}", timeout=60) as answer:
                    self.assertIn(text, answer.read())
            self.assertEqual(service.stop(), 0)
            self.assertIn("camel: the engine is stopping", service.log())
        self.assertEqual([self.db.count(table) for table in ("orders", "shipments", "outbox_shipments")], [3, 2, 2])

    def by_cmake(self, compiler, target):
        run("cmake", "-S", EXAMPLE, "-B", self.folder, "-GNinja", f"-DCMAKE_PREFIX_PATH={PREFIX}", f"-DCMAKE_CXX_COMPILER={compiler}",
            "-DCMAKE_EXE_LINKER_FLAGS=" + " ".join(LINKER))
        run("ninja", "-C", self.folder, "-j1", target)
        self.expect_service()

    def test_the_example_and_its_tests_by_cmake_and_gcc(self):
        self.by_cmake("g++", "all")
        run("ctest", "--test-dir", self.folder, "--output-on-failure", DATABASE_URL=self.database())

    def test_the_example_and_its_proof_by_cmake_and_clang(self):
        self.by_cmake(CLANG, "embedded_service")
        report = run(self.program, "prove", EXAMPLE / "proof", DROM_SCRATCH_URL=self.database()).stdout
        self.assertRegex(report, r"(?s)\d kills.*C\+\+ functions \(orders.cpp:\d+.* 0 faults")

    def test_the_example_by_pkg_config(self):
        for compiler, linker in (CLANG, LINKER), ("g++", []):
            self.by_pkg_config(compiler, [EXAMPLE / "main.cpp", EXAMPLE / "orders.cpp", *linker], ["libpq", "spdlog"])
            self.expect_service()

    def test_the_converters_of_the_guide(self):
        write(ROOT / "docs/guide/cpp-types.md", self.folder)
        self.by_pkg_config("g++", [self.folder / "events.cpp", *LINKER], ["protobuf"])
        with Process([self.program], self.folder / "log") as program:
            program.until_match("arrives in 700 s")

    def test_the_locale_of_a_program_changes_only_its_own_code(self):
        self.by_pkg_config(CLANG, [ROOT / "tests/install/guest/main.cpp", *LINKER])
        run("localedef", "-i", "tr_TR", "-f", "UTF-8", self.folder / "tr_TR.UTF-8")
        self.assertEqual(run(self.program, LOCPATH=str(self.folder), LC_ALL="tr_TR.UTF-8").stdout.splitlines(),
                         ["127.0.0.1", "[2.5,2.9]", "39.98 1.5", "39.98", "Friday May", "January", "2.5", "1,500000"])


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])

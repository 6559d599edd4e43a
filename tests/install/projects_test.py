"""What foreign CMake projects see when they configure. Arguments: the C++ compiler, a prefix with the installed library.
try_packages.sh builds the project in fetch/ completely."""
import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

COMPILER, PREFIX = sys.argv[1:]
HERE = Path(__file__).resolve().parent
SOURCE = HERE.parents[1]


class ForeignProjects(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def call(self, *command, code=0):
        done = subprocess.run(command, cwd=self.folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def configure(self, source, *options, code=0):
        return self.call("cmake", "-GNinja", "-S", source, "-Bbuild", f"-DCMAKE_CXX_COMPILER={COMPILER}", *options, code=code)

    def find(self, arguments, *options, code=0):
        (self.folder / "CMakeLists.txt").write_text(
            f"cmake_minimum_required(VERSION 4.4)\nproject(user CXX)\nfind_package({arguments})\n"
            'if(TARGET drom::drom)\n  message("has the target")\nendif()\n')
        return self.configure(".", f"-DCMAKE_PREFIX_PATH={PREFIX}", *options, code=code)

    def test_both_names_are_found_with_their_version(self):
        for name in "drom", "dromedary":
            self.assertIn("has the target", self.find(f"{name} 0.1 REQUIRED"))
            self.assertNotIn("has the target", self.find(f"{name} 99"))

    def test_all_missing_packages_are_named(self):
        missing = "-DCMAKE_DISABLE_FIND_PACKAGE_yaml-cpp=ON", "-DDROM_LIBRARY_pcre2-8=OFF"
        for name in "drom", "dromedary":
            said = self.find(f"{name} REQUIRED", *missing, code=1)
            self.assertIn("yaml-cpp (Debian: libyaml-cpp-dev)", said)
            self.assertIn("libpcre2-8 (Debian: libpcre2-dev)", said)
            self.assertNotIn("libssl-dev", said)
        self.assertNotIn("has the target", self.find("drom QUIET", *missing))

    def test_a_client_library_is_needed_only_by_a_program_that_links_it(self):
        without = "-DCMAKE_DISABLE_FIND_PACKAGE_SQLite3=ON"
        if Path(PREFIX, "lib/libdrom_trampolines.a").exists():
            self.assertIn("has the target", self.find("drom REQUIRED", without))
        self.assertIn("SQLite3 (Debian: libsqlite3-dev)", self.find("drom REQUIRED", without, "-DDROM_LAZY=OFF", code=1))

    def test_fetch_content_brings_the_library_and_nothing_else(self):
        self.call("git", "init", "--bare", "-b", "tried", "origin.git")
        git = "git", "--git-dir=origin.git", f"--work-tree={SOURCE}", "-c", "user.name=test", "-c", "user.email="
        self.call(*git, "add", "--all")
        self.call(*git, "commit", "--no-gpg-sign", "-m", "The working tree")
        self.configure(HERE / "fetch", f"-DURL=file://{self.folder}/origin.git", "-DTAG=tried",
                       f"-DMAIN={SOURCE}/examples/quickstart_cpp/main.cpp",
                       "-DCMAKE_DISABLE_FIND_PACKAGE_GTest=ON", "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON")
        self.assertIn("Total Tests: 0", self.call("ctest", "--test-dir", "build", "-N"))
        commands = self.call("ninja", "-C", "build", "-t", "commands", "all")
        self.assertIn("libdrom.a", commands)
        if "libdrom_trampolines.a" in commands:
            self.assertRegex(commands, r"-o consumer .*libdrom\.a .*libdrom_trampolines\.a .*--as-needed,\S*libssl\.so")
        self.assertNotRegex(commands, r"dromedary-src/(tests|src/app/cli)/")
        own, = (entry["command"] for entry in json.loads((self.folder / "build/compile_commands.json").read_text())
                if "consumer.dir" in entry["command"])
        self.assertNotRegex(own, r" -W|dromedary-src/src")
        self.call("sh", "-c", f"cd build && {own} -fsyntax-only")


unittest.main(argv=sys.argv[:1])

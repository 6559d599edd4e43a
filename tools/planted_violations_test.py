"""A unity build hides faults from the compiler and files from clang-tidy. This plants one of each in a small project
that is built like ours, and sees the checks fail."""

import contextlib
import io
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import gcc_front_end
import headers_alone
import lint_new

ROOT = Path(__file__).resolve().parent.parent
FILES = {
    "CMakeLists.txt": f"""cmake_minimum_required(VERSION 3.25)
project(planted CXX)
set(CMAKE_CXX_STANDARD 20)
include({ROOT}/cmake/DromUnity.cmake)
include_directories(src)
add_library(part OBJECT src/a.cpp src/b.cpp)
drom_unity(part)
file(CONFIGURE OUTPUT headers_alone/internal.cpp CONTENT "")
add_library(anchor OBJECT ${{PROJECT_BINARY_DIR}}/headers_alone/internal.cpp)
""",
    "src/a.cpp": '#include "one.hpp"\n#include "two.hpp"\n',
    "src/b.cpp": '#include "one.hpp"\nint three() { return one() + 2; }\n',
    "src/one.hpp": "#pragma once\ninline int one() { return 1; }\n",
    "src/two.hpp": "#pragma once\ninline int two() { return 2; }\n",
    "tools/alone_passed.txt": "",
    "tools/gcc_passed.txt": "",
    "tools/tidy_passed.txt": "",
    ".clang-tidy": (ROOT / ".clang-tidy").read_text(),
}


@unittest.skipUnless(shutil.which("clang-tidy-19"), "needs clang-tidy-19")
class Planted(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.build = self.root / "build"
        for name, text in FILES.items():
            (self.root / name).parent.mkdir(exist_ok=True)
            (self.root / name).write_text(text)
        subprocess.run(["cmake", "-S", self.root, "-B", self.build, "-GNinja", "-DCMAKE_CXX_COMPILER=clang++-19",
                        "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON", "-DCMAKE_CXX_COMPILER_WORKS=ON"], check=True, capture_output=True)
        self.enterContext(contextlib.chdir(self.root))
        self.enterContext(mock.patch.multiple(lint_new, ROOT=self.root, RECORD=self.root / "tools/tidy_passed.txt",
                                              scope_plugin=lambda _: []))
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))

    def alone(self):
        return headers_alone.check(self.root, self.build)

    def tidy(self):
        return lint_new.tidy(self.build, sorted(str(path) for path in Path("src").iterdir()))

    def plant(self, check, name, text, finding):
        self.assertTrue(check(), self.output.getvalue())
        Path(name).write_text(text)
        subprocess.run(["ninja", "-C", self.build], check=True, capture_output=True)  # the build sees nothing
        for _ in range(2):  # a failure is not recorded as passed
            self.assertFalse(check())
        self.assertIn(finding, self.output.getvalue())

    def test_a_header_that_needs_an_earlier_include(self):
        self.plant(self.alone, "src/two.hpp", "#pragma once\ninline int two() { return one() + 1; }\n", "src/two.hpp does not compile")

    def test_a_source_that_needs_its_neighbour(self):
        self.plant(self.alone, "src/b.cpp", "int three() { return one() + 2; }\n", "src/b.cpp does not compile")

    def test_a_finding_of_clang_tidy_in_a_group(self):
        self.plant(self.tidy, "src/b.cpp", "int* none() { return 0; }\n", "modernize-use-nullptr")

    def test_a_clash_that_only_gcc_sees(self):
        Path("src/a.cpp").write_text("namespace sql { int integer(); }\nnamespace ours { using sql::integer; }\n")
        self.plant(lambda: gcc_front_end.check(self.root, self.build), "src/b.cpp",
                   "#ifndef __clang__\nnamespace ours { enum class Type { integer }; using enum Type; }\n#endif\n", "conflicts with")

    def test_a_source_that_no_target_has(self):
        self.plant(self.tidy, "src/c.cpp", "\n", "src/c.cpp: no target")
        self.assertFalse(self.alone())


if __name__ == "__main__":
    unittest.main()

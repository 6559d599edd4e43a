"""Compiles each line of slips.txt against the installed headers, and checks what clang and g++ say about it."""

import re
import subprocess
import sys
import unittest
from pathlib import Path

CLANG, PREFIX = sys.argv[1:3]
SLIPS = [line.split(" | ", 1) for line in Path(__file__).with_name("slips.txt").read_text().splitlines() if line[0] != "#"]
HEADERS = ["embedded", "proof", "connectors/mock", "dsl/saga", "spi/step_functions"]


def compile_lines(compiler, lines, *flags):
    """As CMake's users do, with system headers: there a compiler hides the warnings inside templates."""
    source = "".join(f"#include <drom/{name}.hpp>\n" for name in HEADERS)
    source += "#include <filesystem>\nusing namespace drom;\nstruct Order {} order;\n"
    source += 'struct Event { static constexpr auto kEventType = "a"; };\n'
    source += "template <> struct drom::ValueConverter<Event> { static Event from_json(std::string_view); };\n#line 1\n"
    source += "".join(f"void slip{i}(Route& r, Exchange& e, App& app) {{ {line} }}\n" for i, line in enumerate(lines))
    return subprocess.run([compiler, "-std=c++23", "-fsyntax-only", "-DBOOST_ASIO_SEPARATE_COMPILATION", "-isystem", f"{PREFIX}/include",
                           *flags, "-xc++", "-"], input=source, capture_output=True, text=True, check=False)


class Clang(unittest.TestCase):
    compiler = CLANG
    all_errors = ("-ferror-limit=0",)

    def test_a_right_call_is_silent_and_an_unread_result_gets_a_warning(self):
        slips = [slip for slip in SLIPS if not slip[0].startswith("error:")]
        done = compile_lines(self.compiler, [line for _, line in slips])
        self.assertEqual(done.returncode, 0, done.stderr)
        for number, (words, line) in enumerate(slips, 1):
            said = " ".join(re.findall(rf"^<stdin>:{number}:\d+: warning: (.*)", done.stderr, re.MULTILINE))
            with self.subTest(line):
                self.assertRegex(said, words or "^$")

    def test_a_slip_does_not_compile(self):
        slips = [slip for slip in SLIPS if slip[0].startswith("error:")]
        said = compile_lines(self.compiler, [line for _, line in slips], *self.all_errors).stderr
        for number, (words, line) in enumerate(slips, 1):
            with self.subTest(line):
                self.assertIn(f"<stdin>:{number}:", said)
                self.assertRegex(said, words.replace(": ", ":.*"))


class Gcc(Clang):
    compiler = "g++"
    all_errors = ()


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])

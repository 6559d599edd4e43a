"""A unity build hides faults from the compiler and files from clang-tidy. This plants one of each in a small project
that is built like ours, and sees the checks fail: in its working tree, and in fresh clones as CI makes them."""

import contextlib
import io
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import gcc_front_end
import headers_alone
import lint_new
import slow_checks
from slow_checks import COMMITS_BACK, FAILED, PASSED, SKIPPED, Request, Unit

ROOT = Path(__file__).resolve().parent.parent
FILES = {
    "CMakeLists.txt": f"""cmake_minimum_required(VERSION 4.4)
project(planted CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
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
    ".clang-format": "DisableFormat: true\n",
    ".gitignore": "/build/\n",
    ".clang-tidy": (ROOT / ".clang-tidy").read_text(),
}
# A check, a file, its faulty text, and the finding.
VIOLATIONS = [
    ("alone", "src/two.hpp", "#pragma once\ninline int two() { return one() + 1; }\n", "src/two.hpp does not compile"),
    ("tidy", "src/one.hpp", FILES["src/one.hpp"] + "inline int* none() { return 0; }\n", "modernize-use-nullptr"),
    ("gcc", "src/b.cpp", "#ifndef __clang__\n#error only for clang\n#endif\n", "only for clang"),
]


class Repository(unittest.TestCase):
    """A repository with a long history, whose folder is the current one, and an empty cache."""

    files = FILES

    def setUp(self) -> None:
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        kept = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
        own = {"XDG_CACHE_HOME": str(self.top / "cache"), "DROM_CI": "1", "GIT_CONFIG_GLOBAL": os.devnull,
               "GIT_CONFIG_SYSTEM": os.devnull, "GIT_CEILING_DIRECTORIES": str(self.top)}
        self.enterContext(mock.patch.dict(os.environ, kept | own, clear=True))
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.origin = self.top / "origin"
        self.git("init", "--initial-branch=main", str(self.origin))
        self.enter(self.origin)
        self.commit({"README": ""})
        self.first = self.git("rev-parse", "HEAD")
        self.commit(self.files, then=COMMITS_BACK)

    def git(self, *arguments: str, text: str = "") -> str:
        return subprocess.run(["git", "-c", "user.name=A", "-c", "user.email=a@example.invalid", *arguments],
                              input=text, check=True, capture_output=True, text=True).stdout.strip()

    def enter(self, root: Path) -> None:
        self.root, self.build = root, root / "build"
        self.enterContext(contextlib.chdir(root))

    def commit(self, files: dict[str, str], then: int = 0) -> None:
        """`then` empty commits follow."""
        for name, text in files.items():
            Path(name).parent.mkdir(exist_ok=True)
            Path(name).write_text(text)
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message=change")
        if then:
            head = f"commit {self.git('symbolic-ref', 'HEAD')}\ncommitter A <a@example.invalid> 0 +0000\ndata 0\n"
            self.git("fast-import", text=f"{head}from {self.git('rev-parse', 'HEAD')}\n" + head * (then - 1))

    def clone(self, *options: str) -> None:
        folder = tempfile.mkdtemp(dir=self.top)
        self.git("clone", *options, self.origin.as_uri(), folder)
        self.enter(Path(folder))

    def drop_cache(self) -> None:
        shutil.rmtree(self.top / "cache", ignore_errors=True)


class Choice(Repository):
    """Which files are checked, by a tool that refuses the text `bad`."""

    files = {f"src/{number}": "good" for number in range(20)}
    version = "1"

    def expect(self, code: int, checked: list[str], request: Request | None = None) -> None:
        seen = []

        def passes(unit: Unit) -> bool:
            seen.append(unit.name)
            return "bad" not in Path(unit.name).read_text()

        units = [Unit(str(path), [str(path)], slow_checks.digest(self.version, str(path), path.read_text()))
                 for path in Path("src").iterdir()]
        result = slow_checks.run("tool", self.root, units, passes, 3, request or Request())
        self.assertEqual((result, sorted(seen)), (code, sorted(checked)))

    def test_without_a_cache_the_last_commits_count(self) -> None:
        self.commit({"src/1": "better"})
        self.commit({"src/2": "bad"}, then=COMMITS_BACK - 1)
        self.clone()
        self.expect(FAILED, ["src/2"])

    def test_a_long_branch_counts_from_its_upstream(self) -> None:
        self.clone()
        self.commit({"src/1": "bad"}, then=COMMITS_BACK)
        self.expect(FAILED, ["src/1"])

    def test_uncommitted_new_and_named_files_count(self) -> None:
        Path("src/1").write_text("better")
        Path("src/new").write_text("bad")
        self.expect(FAILED, ["src/1", "src/2", "src/new"], Request(named=["src/2"]))

    def test_another_clone_repeats_nothing_of_a_partial_cache(self) -> None:
        self.commit({"src/1": "better"})
        self.expect(PASSED, ["src/1"])
        self.clone()
        self.expect(PASSED, [])

    def test_a_cache_finds_a_change_of_any_age(self) -> None:
        self.expect(PASSED, [])
        self.commit({"src/1": "bad"}, then=COMMITS_BACK)
        self.clone()
        self.expect(FAILED, ["src/1"])

    def test_a_new_version_of_the_tool_checks_only_changed_files_again(self) -> None:
        self.commit({"src/1": "better"})
        self.expect(PASSED, list(self.files), Request(everything=True))
        self.version = "2"
        self.expect(PASSED, ["src/1"])

    def test_a_failure_outlasts_an_edit_many_commits_and_a_stale_cache(self) -> None:
        self.commit({"src/1": "bad"})
        self.expect(FAILED, ["src/1"])
        self.commit(dict.fromkeys(self.files, "better") | {"src/1": "still bad"}, then=COMMITS_BACK)
        self.clone()
        self.expect(FAILED, ["src/1"])
        self.commit({"src/1": "mended"})
        self.expect(PASSED, ["src/1"])
        self.expect(PASSED, [])

    def test_the_slice_finds_what_was_left_out_and_the_next_run_remembers_it(self) -> None:
        self.commit({"src/1": "bad"}, then=COMMITS_BACK)
        self.expect(PASSED, [])
        self.expect(PASSED, [], Request(everything=True, seconds=0))
        self.expect(FAILED, list(self.files), Request(everything=True))
        self.expect(FAILED, ["src/1"])

    def test_the_slice_begins_with_failures_and_ends_with_the_latest_pass(self) -> None:
        cache = slow_checks.Cache("tool")
        units = [Unit(name, [], name) for name in ("failed", "unknown", "old", "recent")]
        for unit in *units[2:], units[0]:
            cache.record(unit, True)
        cache.record(units[0], False)
        os.utime(cache.folder / "passed/old", (1, 1))
        self.assertEqual(slow_checks.oldest_first(units[::-1], cache), units)

    def test_a_cache_that_cannot_be_used_is_like_none(self) -> None:
        self.commit({"src/1": "better"})
        for obstacle in "cache", "cache/dromedary/checks/tool/passed":
            (self.top / obstacle).parent.mkdir(parents=True, exist_ok=True)
            (self.top / obstacle).write_bytes(b"\xff no folder")
            for _ in range(2):
                self.expect(PASSED, ["src/1"])
            (self.top / obstacle).unlink()

    def test_without_history_only_a_cache_can_pass_files_unseen(self) -> None:
        for lose_history in (lambda: self.clone("--depth=1")), (lambda: shutil.rmtree(".git")):
            self.drop_cache()
            lose_history()
            for _ in range(2):
                self.expect(FAILED, [])
            self.assertIn("git fetch --unshallow", self.output.getvalue())
            with mock.patch.dict(os.environ, DROM_CI=""):
                self.expect(SKIPPED, [])
            self.expect(PASSED, list(self.files), Request(everything=True))
            self.expect(PASSED, [])
            Path("src/1").write_text("bad")
            self.expect(FAILED, ["src/1"])
            Path("src/1").write_text("good")


@unittest.skipUnless(shutil.which("clang-tidy-22"), "needs clang-tidy-22")
class Planted(Repository):
    def setUp(self) -> None:
        super().setUp()
        self.enterContext(mock.patch.multiple(lint_new, LAST_UNCHECKED=self.first, PYTHON_TOOLS=self.top, scope_plugin=lambda _: []))
        for tool in lint_new, headers_alone, gcc_front_end:  # a small project would be checked whole
            self.enterContext(mock.patch.object(tool, "FEW", 0))

    def configure(self) -> None:
        if not self.build.exists():
            subprocess.run(["cmake", "-S", self.root, "-B", self.build, "-GNinja", "-DCMAKE_CXX_COMPILER=clang++-22",
                            "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON", "-DCMAKE_CXX_COMPILER_WORKS=ON"], check=True, capture_output=True)

    def check(self, name: str) -> int:
        self.configure()
        self.output.seek(0)
        self.output.truncate()
        return {"alone": headers_alone, "tidy": lint_new, "gcc": gcc_front_end}[name].check(self.root, self.build, Request())

    def plant(self, check: str, name: str, text: str, finding: str) -> None:
        self.assertEqual(self.check(check), PASSED, self.output.getvalue())
        Path(name).write_text(text)
        subprocess.run(["ninja", "-C", self.build], check=True, capture_output=True)  # the build sees nothing
        for _ in range(2):  # a failure is not recorded as passed
            self.assertEqual(self.check(check), FAILED)
            self.assertIn(finding, self.output.getvalue())

    def test_a_committed_violation_fails_in_a_fresh_clone_with_and_without_a_cache(self) -> None:
        self.commit({name: FILES[name] + "\n" for _, name, _, _ in VIOLATIONS})
        for check, *_ in VIOLATIONS:
            self.assertEqual(self.check(check), PASSED, self.output.getvalue())
        self.clone()
        for check, *_ in VIOLATIONS:
            self.assertEqual(self.check(check), PASSED)
            self.assertIn(": 0 of ", self.output.getvalue())  # the verdicts of the first folder hold
        self.enter(self.origin)
        self.commit({name: text for _, name, text, _ in VIOLATIONS}, then=3)
        self.clone()
        for has_cache in True, False:
            for check, _, _, finding in VIOLATIONS:
                with self.subTest(check=check, has_cache=has_cache):
                    self.assertEqual(self.check(check), FAILED)
                    self.assertIn(finding, self.output.getvalue())
            self.drop_cache()
        self.clone("--depth=1")
        for check, *_ in VIOLATIONS:
            self.assertEqual(self.check(check), FAILED)

    def test_other_settings_void_a_verdict(self) -> None:
        Path("src/b.cpp").write_text("long big() { return 1l; }\n")
        self.plant("tidy", ".clang-tidy", "Checks: readability-uppercase-literal-suffix\nWarningsAsErrors: '*'\n", "not uppercase")

    def test_a_header_that_needs_an_earlier_include(self):
        self.plant("alone", "src/two.hpp", "#pragma once\ninline int two() { return one() + 1; }\n", "src/two.hpp does not compile")

    def test_a_new_source_that_needs_its_neighbour(self):
        self.plant("tidy", "src/b.cpp", "int three() { return one() + 2; }\n", "undeclared identifier 'one'")

    def test_an_old_source_that_needs_its_neighbour(self):
        self.enterContext(mock.patch.object(lint_new, "LAST_UNCHECKED", "HEAD"))
        self.plant("alone", "src/b.cpp", "int three() { return one() + 2; }\n", "src/b.cpp does not compile")

    def test_a_finding_of_clang_tidy_in_a_group(self):
        self.plant("tidy", "src/b.cpp", "int* none() { return 0; }\n", "modernize-use-nullptr")

    def test_a_clash_that_only_gcc_sees(self):
        Path("src/a.cpp").write_text("namespace sql { int integer(); }\nnamespace ours { using sql::integer; }\n")
        self.plant("gcc", "src/b.cpp",
                   "#ifndef __clang__\nnamespace ours { enum class Type { integer }; using enum Type; }\n#endif\n", "conflicts with")

    def test_a_source_that_no_target_has(self):
        self.plant("tidy", "src/c.cpp", "\n", "src/c.cpp: no target")
        self.assertEqual(self.check("alone"), FAILED)


if __name__ == "__main__":
    unittest.main()

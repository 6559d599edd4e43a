#!/usr/bin/env python3
"""lint_new.py BUILD [FILE...]: runs the linters over the files that are younger than these checks, and over FILE.

clang-tidy checks C++, ruff checks Python, and mypy checks the programs in tools/ and bench/peers/. clang-format checks
all C++. BUILD is a finished build of the tests: clang-tidy reads its precompiled headers.

clang-tidy takes up to 15 seconds a file, so tools/tidy_passed.txt records the contents that have passed.
This program updates the record; commit it with your change."""

import hashlib
import json
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from compile_commands import Commands

ROOT = Path(__file__).resolve().parent.parent
PYTHON_TOOLS = ROOT / "build/linters/bin"  # installed by ./dev
LAST_UNCHECKED = "d7cdb36ad867d28abf13ca082f495156900dd3b3"
RECORD = ROOT / "tools/tidy_passed.txt"
NOT_OF_THE_BUILD = ("cmake/", "tools/tidy_scope.cpp")  # precompiled headers; a plugin that needs the headers of clang
SKIPPED = 77


def git(*arguments: str) -> list[str]:
    return subprocess.check_output(["git", *arguments], text=True).splitlines()


def passes(command: list[str], files: list[str]) -> bool:
    if not files:
        return True
    result = subprocess.run([*command, *files], capture_output=True, text=True, check=False)
    if result.returncode != 0:
        print(result.stdout + result.stderr, flush=True)
    return result.returncode == 0


def scope_plugin(build: Path) -> list[str]:
    """The option that makes clang-tidy several times faster; none without clang's headers, which `./dev lint` installs."""
    headers, source, plugin = Path("/usr/lib/llvm-19/include"), ROOT / "tools/tidy_scope.cpp", build / "tidy_scope.so"
    if not (headers / "clang/AST").exists() or not (headers / "llvm").exists():
        return []
    if not plugin.exists() or plugin.stat().st_mtime < source.stat().st_mtime:
        subprocess.run(["clang++-19", "-shared", "-fPIC", "-isystem", headers, source, "-o", plugin], check=True)
    return [f"--load={plugin}"]


def tidy(build: Path, files: list[str]) -> bool:
    """A header is checked with the sources that include it, or alone if none of `files` does."""
    commands = Commands(ROOT, build)
    if commands.missing(files):
        return False
    database = build / "alone/compile_commands.json"
    database.parent.mkdir(exist_ok=True)
    database.write_text(json.dumps([
        {"directory": str(build), "file": str(ROOT / file), "arguments": [*(commands.of(file) or []), "-xc++", str(ROOT / file)]}
        for file in files]))
    texts = {file: Path(file).read_text() for file in files}
    includes = {file: [header for header in texts if f'"{header.partition("/")[2]}"' in text] for file, text in texts.items()}
    included = {header for headers in includes.values() for header in headers}
    command = ["clang-tidy-19", "-p", str(database.parent), "--quiet", "--line-filter=" + json.dumps([{"name": file} for file in files])]
    passed = RECORD.read_text().splitlines(keepends=True)

    def content(file: str) -> str:
        return texts[file] + "".join(map(content, includes[file]))

    def line_of(file: str) -> str:
        digest = hashlib.sha256((Path(".clang-tidy").read_text() + content(file)).encode()).hexdigest()
        return f"{digest[:16]} {file}\n"

    wanted = {file: line_of(file) for file in sorted(texts.keys() - included)}
    if not set(wanted.values()) <= set(passed):
        command += scope_plugin(build)

    def check(file: str) -> str:
        """The line of the record; empty if the file has problems."""
        line = wanted[file]
        if line not in passed:
            if not passes(command, [file]):
                return ""
            with RECORD.open("a") as record:  # kept if the run is interrupted
                record.write(line)
        return line

    with ThreadPoolExecutor(int(os.environ.get("DROM_JOBS", os.cpu_count() or 1))) as pool:
        lines = list(pool.map(check, wanted))
    RECORD.write_text("".join(lines))
    return all(lines)


def main() -> int:
    build = Path(sys.argv[1]).resolve()
    os.chdir(ROOT)
    if not passes(["git", "cat-file", "-e"], [LAST_UNCHECKED]):
        print("lint_new: skipped, because this clone lacks the history that tells new files from old ones")
        return SKIPPED
    if not PYTHON_TOOLS.exists():
        print("lint_new: needs the linters that ./dev installs")
        return 1 if os.environ.get("DROM_CI") else SKIPPED
    added = git("diff", "--name-only", "--diff-filter=A", "--find-renames", "-l0", LAST_UNCHECKED)
    new = sorted({*added, *git("ls-files", "--others", "--exclude-standard"), *sys.argv[2:]})
    cpp = [file for file in new if file.endswith((".cpp", ".hpp")) and not file.startswith(NOT_OF_THE_BUILD)]
    python = [file for file in new if file.endswith(".py")]
    programs = [file for file in python if file.startswith(("tools/", "bench/peers/")) and not file.endswith("_test.py")]
    results = [
        passes(["clang-format-19", "--dry-run", "-Werror"], list(filter(os.path.exists, {*git("ls-files", "*.[ch]pp"), *cpp}))),
        passes([f"{PYTHON_TOOLS}/ruff", "check", "--no-cache", "--select=E,F,W,B,UP", "--line-length=140"], python),
        passes([f"{PYTHON_TOOLS}/mypy", "--strict", "--follow-imports=silent", f"--cache-dir={build}/mypy"], programs),
        tidy(build, cpp),
    ]
    print(f"lint_new: {len(cpp)} C++ and {len(python)} Python files, {'clean' if all(results) else 'problems'}")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Runs the linters over the files that are younger than these checks, and over each FILE.

clang-tidy checks C++, ruff checks Python, and mypy checks the programs in tools/ and bench/peers/. clang-format checks
all C++. clang-tidy takes a second or more a file, so slow_checks.py chooses its files."""

import json
import os
import re
import subprocess
import sys
import threading
from pathlib import Path

import slow_checks
from compile_commands import Commands
from slow_checks import FAILED, SKIPPED, Request, Unit

ROOT = Path(__file__).resolve().parent.parent
PYTHON_TOOLS = ROOT / "build/linters/bin"  # installed by ./dev
LLVM = Path("/usr/lib/llvm-22")
LAST_UNCHECKED = "d7cdb36ad867d28abf13ca082f495156900dd3b3"
NOT_OF_THE_BUILD = ("cmake/", "tools/tidy_scope.cpp")  # parts of the build itself; a plugin that needs the headers of clang
FEW = 100


def passes(command: list[str], files: list[str]) -> bool:
    if not files:
        return True
    result = subprocess.run([*command, *files], capture_output=True, text=True, check=False)
    if result.returncode != 0:
        print(result.stdout + result.stderr, flush=True)
    return result.returncode == 0


def scope_plugin(build: Path) -> list[str]:
    """The option that makes clang-tidy several times faster; none without clang's headers, which ./dev installs."""
    headers, source, plugin = LLVM / "include", ROOT / "tools/tidy_scope.cpp", build / "tidy_scope.so"
    if not (headers / "clang/AST").exists() or not (headers / "llvm").exists():
        return []
    if not plugin.exists() or plugin.stat().st_mtime < source.stat().st_mtime:
        subprocess.run(["clang++-22", "-shared", "-fPIC", "-isystem", headers, source, "-o", plugin], check=True)
    return [f"--load={plugin}"]


def tidy_groups(texts: dict[str, str]) -> dict[str, list[str]]:
    """Each file that no other of `texts` includes, with itself and all of them that it includes."""
    by_name: dict[str, list[str]] = {}
    for file in texts:
        by_name.setdefault(file.partition("/")[2], []).append(file)
    includes = {file: [header for name in re.findall(r'^#include "(.+?)"', text, re.MULTILINE) for header in by_name.get(name, ())]
                for file, text in texts.items()}
    groups = {file: [file] for file in sorted(texts.keys() - {header for headers in includes.values() for header in headers})}
    for group in groups.values():
        for file in group:
            group += [header for header in dict.fromkeys(includes[file]) if header not in group]
    return groups


def tidy(root: Path, build: Path, files: list[str], request: Request) -> int:
    """A header is checked with the sources that include it, or alone if none of `files` does."""
    commands = Commands(root, build)
    if commands.missing(files):
        return FAILED
    database = build / "alone/compile_commands.json"
    database.parent.mkdir(exist_ok=True)
    # Only by this path does clang-tidy find the compiler's configuration file, which can choose another C++ library.
    database.write_text(json.dumps([
        {"directory": str(build), "file": str(root / file),
         "arguments": [str(LLVM / "bin/clang++"), *(commands.of(file) or [])[1:], "-xc++", str(root / file)]}
        for file in files]))
    texts = {file: (root / file).read_text() for file in files}
    groups = tidy_groups(texts)
    # Hundreds of sources can include a changed header. One of them is enough to show its findings, at best its own.
    reader: dict[str, str] = {}
    for name, group in groups.items():
        reader |= {file: name for file in group if file not in reader or Path(file).stem == Path(name).stem}
    settings = slow_checks.digest(slow_checks.toolchain("clang-tidy-22", root), (root / ".clang-tidy").read_text())
    units = []
    for name, group in groups.items():
        command = slow_checks.portable(commands.of(name) or [], root, build)
        key = slow_checks.digest(settings, command, *group, *(texts[file] for file in group))
        units.append(Unit(name, [file for file in group if reader[file] == name], key))
    building = threading.Lock()

    def is_clean(unit: Unit) -> bool:
        with building:
            plugin = scope_plugin(build)
        only = json.dumps([{"name": file} for file in groups[unit.name]])
        return passes(["clang-tidy-22", "-p", str(database.parent), "--quiet", f"--line-filter={only}", *plugin], [str(root / unit.name)])

    return slow_checks.run("clang-tidy", root, units, is_clean, FEW, request)


def new_files(root: Path) -> list[str] | None:
    """None in a checkout that lacks the history."""
    added = slow_checks.git(root, "diff", "--name-only", "--diff-filter=A", "--find-renames", "-l0", LAST_UNCHECKED, "--")
    untracked = slow_checks.git(root, "ls-files", "--others", "--exclude-standard")
    return None if added is None or untracked is None else added + untracked


def check(root: Path, build: Path, request: Request) -> int:
    """`root` must be the current folder."""
    young = new_files(root)
    if young is None:
        return slow_checks.lacks_history("lint_new")
    if not PYTHON_TOOLS.exists():
        print("lint_new: needs the linters that ./dev installs")
        return FAILED if os.environ.get("DROM_CI") else SKIPPED
    new = sorted({*young, *request.named})
    cpp = [file for file in new if file.endswith((".cpp", ".hpp")) and not file.startswith(NOT_OF_THE_BUILD)]
    python = [file for file in new if file.endswith(".py")]
    programs = [file for file in python if file.startswith(("tools/", "bench/peers/")) and not file.endswith("_test.py")]
    formatted = {*(slow_checks.git(root, "ls-files", "*.[ch]pp") or ()), *cpp}
    results = [
        passes(["clang-format-22", "--dry-run", "-Werror"], list(filter(os.path.exists, formatted))),
        passes([f"{PYTHON_TOOLS}/ruff", "check", "--no-cache", "--select=E,F,W,B,UP", "--line-length=140",
                "--target-version=py315"], python),
        passes([f"{PYTHON_TOOLS}/mypy", "--strict", "--follow-imports=silent", f"--cache-dir={build}/mypy"], programs),
    ]
    tidied = tidy(root, build, cpp, request)
    code = tidied if all(results) else FAILED
    print(f"lint_new: {len(cpp)} C++ and {len(python)} Python files, {'problems' if code == FAILED else 'clean'}")
    return code


if __name__ == "__main__":
    given = slow_checks.command_line(__doc__, takes_files=True)
    os.chdir(ROOT)
    sys.exit(check(ROOT, *given))

#!/usr/bin/env python3
"""Each header and each source compiles by itself, so that nothing depends on the order of includes or on its neighbours
in a unity group. That takes a second a file, so slow_checks.py chooses the files."""

import re
import subprocess
import sys
from pathlib import Path

import lint_new
import slow_checks
from compile_commands import Commands
from slow_checks import Request, Unit

ROOT = Path(__file__).resolve().parent.parent
FEW = 300


def unit_of(commands: Commands, toolchain: str, file: str) -> Unit:
    """A public header, which users compile without our precompiled headers, counts with all that it includes."""
    root, parts = commands.root, [file]
    for part in parts:
        if part.startswith("include/"):
            named = (f"include/{name}" for name in re.findall(r'^#include "(.+)"', (root / part).read_text(), re.MULTILINE))
            parts += [name for name in named if name not in parts and (root / name).exists()]
    command = slow_checks.portable(commands.of(file) or [], root, commands.build)
    return Unit(file, parts, slow_checks.digest(toolchain, command, file, *((root / part).read_text() for part in parts)))


def compiles(commands: Commands, file: str) -> bool:
    include = f'#include "{commands.root / file}"\n'
    text = include * 2 if file.endswith(".hpp") else include  # twice shows a missing `#pragma once`
    result = subprocess.run([*(commands.of(file) or []), "-fsyntax-only", "-w", "-xc++", "-"], input=text, cwd=commands.build,
                            capture_output=True, text=True, check=False)
    if result.returncode != 0:
        print(f"{file} does not compile by itself:\n{result.stderr}", flush=True)
    return result.returncode == 0


def check(root: Path, build: Path, request: Request) -> int:
    commands = Commands(root, build)
    folders = ("include", "src", "tests/support", "tests/chaos", "tests/combination", "tests/conformance")
    files = sorted(str(path.relative_to(root)) for folder in folders for path in (root / folder).rglob("*.[ch]pp"))
    if commands.missing(files):
        return slow_checks.FAILED
    files = sorted({*files} - {file for file in lint_new.new_files(root) or () if file.endswith(".cpp")})  # clang-tidy compiles each alone
    toolchain = slow_checks.toolchain(next(iter(commands.flags.values()))[0], root)
    units = [unit_of(commands, toolchain, file) for file in files]
    return slow_checks.run("headers_alone", root, units, lambda unit: compiles(commands, unit.name), FEW, request)


if __name__ == "__main__":
    sys.exit(check(ROOT, *slow_checks.command_line(__doc__)))

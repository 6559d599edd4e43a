#!/usr/bin/env python3
"""headers_alone.py BUILD [--all]: each header and each source compiles by itself, so that nothing depends on the order
of includes or on its neighbours in a unity group. BUILD is a finished build of the tests.

That takes a second a file, so tools/alone_passed.txt records the contents that have passed; --all ignores it.
This program updates the record; commit it with your change."""

import hashlib
import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from compile_commands import Commands

ROOT = Path(__file__).resolve().parent.parent


def record_line(root: Path, file: str) -> str:
    """A public header, which users compile without our precompiled headers, counts with all that it includes."""
    parts = [file]
    for part in parts:
        if part.startswith("include/"):
            named = (f"include/{name}" for name in re.findall(r'^#include "(.+)"', (root / part).read_text(), re.MULTILINE))
            parts += [name for name in named if name not in parts and (root / name).exists()]
    digest = hashlib.sha256(b"".join((root / part).read_bytes() for part in parts)).hexdigest()
    return f"{digest[:16]} {file}\n"


def compiles(commands: Commands, file: str) -> bool:
    include = f'#include "{commands.root / file}"\n'
    text = include * 2 if file.endswith(".hpp") else include  # twice shows a missing `#pragma once`
    result = subprocess.run([*(commands.of(file) or []), "-fsyntax-only", "-w", "-xc++", "-"], input=text, cwd=commands.build,
                            capture_output=True, text=True, check=False)
    if result.returncode != 0:
        print(f"{file} does not compile by itself:\n{result.stderr}", flush=True)
    return result.returncode == 0


def check(root: Path, build: Path, everything: bool = False) -> bool:
    commands = Commands(root, build)
    folders = ("include", "src", "tests/support", "tests/chaos", "tests/combination", "tests/conformance")
    files = sorted(str(path.relative_to(root)) for folder in folders for path in (root / folder).rglob("*.[ch]pp"))
    if commands.missing(files):
        return False
    record = root / "tools/alone_passed.txt"
    passed = set() if everything else set(record.read_text().splitlines(keepends=True))
    lines = {file: record_line(root, file) for file in files}
    changed = [file for file in files if lines[file] not in passed]
    with ThreadPoolExecutor(int(os.environ.get("DROM_JOBS", os.cpu_count() or 1))) as pool:
        failed = {file for file, good in zip(changed, pool.map(lambda file: compiles(commands, file), changed), strict=True) if not good}
    record.write_text("".join(lines[file] for file in files if file not in failed))
    print(f"headers_alone: {len(files)} files, {len(changed)} compiled, {len(failed)} failed")
    return not failed


if __name__ == "__main__":
    sys.exit(0 if check(ROOT, Path(sys.argv[1]).resolve(), "--all" in sys.argv) else 1)

#!/usr/bin/env python3
"""gcc_front_end.py BUILD [--all]: g++ accepts the sources of the product that have changed. BUILD is a build of the tests.

g++ groups the sources otherwise than clang does (cmake/DromUnity.cmake), so all those of a target are checked as one.
That takes up to a minute a target, so tools/gcc_passed.txt records the contents that have passed; --all ignores it.
This program updates the record; commit it with your change."""

import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
LAST_UNCHECKED = "2d98cc42"


@dataclass
class Target:
    options: list[str]
    sources: list[Path] = field(default_factory=list)

    def files(self, root: Path) -> list[Path]:
        """With the headers beside its sources, and their public ones."""
        folders = {source.parent for source in self.sources}
        folders |= {root / "include/drom" / folder.relative_to(root / "src") for folder in folders}
        return sorted({*self.sources, *(header for folder in folders for header in folder.glob("*.hpp"))})


def targets_of(root: Path, build: Path) -> dict[str, Target]:
    out: dict[str, Target] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        unit, command = Path(entry["file"]), shlex.join(shlex.split(entry["command"]))
        members = re.findall(r'^#include "(.+)"', unit.read_text(), re.MULTILINE) if unit.parent == build / "unity" else [unit]
        named = re.search(r"CMakeFiles/([^/ ]+)\.dir/\S+\.o ", command)
        options = shlex.split(" ".join(re.findall(r"(?<= )(?:'-D[^']*'|-[DI]\S+|-isystem \S+|-std=\S+)", command)))
        options += [f"-include{header}" for header in re.findall(r"-include -Xclang (\S+)", command)]  # the precompiled one
        for member in map(Path, members):
            is_test = member.name.endswith("_test.cpp") or "/test/" in str(member)
            if named and member.is_relative_to(root / "src") and not is_test and not named[1].startswith("optimised"):
                name = str(member.relative_to(root)) if member.name.endswith("_impl.cpp") else named[1]
                out.setdefault(name, Target(options)).sources.append(member)
    return out


def accepts(name: str, target: Target, build: Path) -> bool:
    text = "".join(f'#include "{source}"\n' for source in sorted(set(target.sources)))
    result = subprocess.run(["g++", *target.options, "-fsyntax-only", "-w", "-xc++", "-"], input=text, cwd=build,
                            capture_output=True, text=True, check=False)
    if result.returncode != 0:
        print(f"g++ refuses {name}:\n{result.stderr[:8000]}", flush=True)
    return result.returncode == 0


def changed_files(root: Path) -> set[Path] | None:
    """None in a clone that lacks the history."""
    lists = [subprocess.run(["git", *words], cwd=root, capture_output=True, text=True, check=False)
             for words in (["diff", "--name-only", LAST_UNCHECKED], ["ls-files", "--others", "--exclude-standard"])]
    return None if lists[0].returncode else {root / name for one in lists for name in one.stdout.splitlines()}


def check(root: Path, build: Path, everything: bool = False) -> bool:
    targets = targets_of(root, build)
    changed = None if everything else changed_files(root)
    lines = {name: f"{hashlib.sha256(b''.join(map(Path.read_bytes, target.files(root)))).hexdigest()[:16]} {name}\n"
             for name, target in sorted(targets.items()) if changed is None or changed.intersection(target.files(root))}
    record = root / "tools/gcc_passed.txt"
    passed = set() if everything else set(record.read_text().splitlines(keepends=True))
    due = [name for name, line in lines.items() if line not in passed]
    failed = set()
    with ThreadPoolExecutor(int(os.environ.get("DROM_JOBS", os.cpu_count() or 1))) as pool:
        for name, good in zip(due, pool.map(lambda name: accepts(name, targets[name], build), due), strict=True):
            with record.open("a") as kept:  # also if the run is interrupted
                kept.write(lines[name] if good else "")
            failed |= set() if good else {name}
    record.write_text("".join(line for name, line in lines.items() if name not in failed))
    print(f"gcc_front_end: {len(targets)} targets, {len(due)} compiled, {len(failed)} failed")
    return bool(targets) and not failed


if __name__ == "__main__":
    sys.exit(0 if check(ROOT, Path(sys.argv[1]).resolve(), "--all" in sys.argv) else 1)

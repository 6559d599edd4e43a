#!/usr/bin/env python3
"""g++ accepts the sources of the product. It groups them otherwise than clang does (cmake/DromUnity.cmake), so all those
of a target are checked as one. That takes up to a minute a target, so slow_checks.py chooses the targets."""

import json
import re
import shlex
import subprocess
import sys
from dataclasses import dataclass, field
from pathlib import Path

import slow_checks
from slow_checks import Request, Unit

ROOT = Path(__file__).resolve().parent.parent
FEW = 15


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


def check(root: Path, build: Path, request: Request) -> int:
    targets = targets_of(root, build)
    if not targets:
        print(f"gcc_front_end: {build} compiles no source of the product")
        return slow_checks.FAILED
    toolchain = slow_checks.toolchain("g++", root)
    units = []
    for name, target in sorted(targets.items()):
        files = [str(path.relative_to(root)) for path in target.files(root)]
        texts = ((root / file).read_text() for file in files)
        units.append(Unit(name, files, slow_checks.digest(toolchain, slow_checks.portable(target.options, root, build), *files, *texts)))
    return slow_checks.run("gcc_front_end", root, units, lambda unit: accepts(unit.name, targets[unit.name], build), FEW, request)


if __name__ == "__main__":
    sys.exit(check(ROOT, *slow_checks.command_line(__doc__)))

#!/usr/bin/env python3
"""Runs the slices of tests/slices.toml, or lists them in the order in which CI would take them: a failed one first, then
the one that has been untried longest. The notes lie outside the tree, which CI clones anew."""

import argparse
import json
import os
import subprocess
import sys
import time
import tomllib
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
import machine  # noqa: E402

ROOT = Path(__file__).resolve().parent.parent


class Slices:
    """`perform` runs a command and says whether it has passed. `commits` chooses among slices without a note."""

    def __init__(self, table: dict[str, dict[str, Any]], notes: Path, commits: int, perform: Callable[[str], bool]) -> None:
        self.table, self.file, self.commits, self.perform = table, notes, commits, perform
        # tried: the number of each slice's latest start. passed: those that the unfinished run of `all` need not repeat.
        self.notes: dict[str, Any] = {"tried": {}, "failed": [], "passed": []} | (json.loads(notes.read_text()) if notes.exists() else {})

    def save(self) -> None:
        self.file.parent.mkdir(parents=True, exist_ok=True)
        self.file.with_suffix(".new").write_text(json.dumps(self.notes))
        self.file.with_suffix(".new").replace(self.file)

    def in_order(self) -> list[str]:
        names = list(self.table)
        first = self.commits % len(names)
        return sorted(names[first:] + names[:first], key=lambda name: (name not in self.notes["failed"], self.notes["tried"].get(name, 0)))

    def seconds(self, name: str) -> float:
        one = self.table[name]
        cold = "build" in one and not (ROOT / one["build"]).exists()
        return float(one["seconds"] + (one["build_seconds"] if cold else 0)) * machine.slowness()

    def run(self, name: str) -> bool:
        """An interrupted slice counts as tried, but not as failed."""
        print(f"slice {name}: {self.table[name]['run']}", flush=True)
        self.notes["tried"][name] = max(self.notes["tried"].values(), default=0) + 1
        self.save()
        began = time.monotonic()
        passed = self.perform(self.table[name]["run"])
        for outcome, holds in ("failed", not passed), ("passed", passed):
            self.notes[outcome] = [other for other in self.notes[outcome] if other != name] + [name] * holds
        self.save()
        print(f"slice {name} has {'passed' if passed else 'FAILED'} in {time.monotonic() - began:.0f} s", flush=True)
        return passed

    def run_within(self, left: Callable[[], float]) -> bool:
        """Runs those that fit, and at least one: a failed one, else the shortest."""
        results: list[bool] = []
        for name in self.in_order():
            if self.seconds(name) <= left() or (not results and name in self.notes["failed"]):
                results.append(self.run(name))
        return all(results) if results else self.run(min(self.in_order(), key=self.seconds))

    def run_all(self) -> bool:
        """Goes on where the last call has ended, until each has passed."""
        if not self.notes.get("resumes"):
            self.notes |= {"resumes": True, "passed": []}
        failed = [name for name in self.table if name not in self.notes["passed"] and not self.run(name)]
        self.notes["resumes"] = bool(failed)
        self.save()
        print(f"failed slices: {' '.join(failed)}" if failed else "all slices have passed")
        return not failed

    def show(self) -> None:
        for name in self.in_order():
            state = "failed" if name in self.notes["failed"] else "passed" if name in self.notes["passed"] else ""
            print(f"{name:20}{self.seconds(name) / 60:4.0f} min  {state:7} {self.table[name]['run']}")


def main() -> int:
    table = tomllib.loads((ROOT / "tests/slices.toml").read_text())
    parser = argparse.ArgumentParser(prog="./dev slices", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help="slices to run; `all` runs each, and resumes after a stop or a failure")
    parser.add_argument("--within", type=int, metavar="SECONDS", help="runs those that can end in this time, and at least one")
    parser.add_argument("--turn", type=int, metavar="NUMBER", help="runs the slice with this number, counted round and round")
    args = parser.parse_args()
    if args.turn is not None:
        args.names = [list(table)[args.turn % len(table)]]
    if unknown := [name for name in args.names if name not in table and args.names != ["all"]]:
        parser.error(f"no slice '{unknown[0]}': expected all, or some of {' '.join(table)}")
    state = Path(os.environ.get("XDG_STATE_HOME") or Path.home() / ".local/state")
    commits = subprocess.run(["git", "rev-list", "--count", "HEAD"], cwd=ROOT, capture_output=True, text=True, check=False).stdout
    slices = Slices(table, state / "dromedary/slices.json", int(commits or 0),
                    lambda command: subprocess.run(["bash", "-c", command], cwd=ROOT, check=False).returncode == 0)
    if args.within is not None:
        end = time.monotonic() + args.within
        return 0 if slices.run_within(lambda: end - time.monotonic()) else 1
    if args.names == ["all"]:
        return 0 if slices.run_all() else 1
    if not args.names:
        slices.show()
    return 0 if all([slices.run(name) for name in args.names]) else 1


if __name__ == "__main__":
    sys.exit(main())

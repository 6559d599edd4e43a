"""Chooses the files that a slow check reads, and keeps its verdicts in a cache outside the checkout. Checking everything
takes over an hour of CPU time, and CI starts from a fresh clone, perhaps without a cache.

A unit whose present content has not passed is checked
- always, if one of its files has changed, or if it has ever failed;
- else if the cache lacks only a few such units. If it lacks many, it is new or stale, and they are left to `--all`.

A file has changed if it differs from the upstream branch or from COMMITS_BACK commits ago. The second rule is the one for CI,
where the upstream branch is HEAD. A clone without that history cannot tell which units it may leave out."""

import argparse
import contextlib
import hashlib
import math
import os
import random
import subprocess
import time
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

COMMITS_BACK = 50
UPSTREAMS = ("@{upstream}", "origin/main", "main")
PASSED, FAILED, SKIPPED = 0, 1, 77  # exit codes


@dataclass(frozen=True)
class Unit:
    """What one run of a tool judges. A change to one of `files` makes it due. `key` is a digest of all that decides the verdict."""

    name: str
    files: Sequence[str]
    key: str


@dataclass(frozen=True)
class Request:
    """`everything` also checks what has passed, the oldest verdict first, and starts no unit after `seconds`.
    `named` files count as changed."""

    everything: bool = False
    seconds: float = math.inf
    named: Sequence[str] = ()


def digest(*parts: str) -> str:
    return hashlib.sha256("\0".join(parts).encode()).hexdigest()[:32]


def toolchain(program: str, root: Path) -> str:
    """A digest of the program's version and of the precompiled headers, which most files are read with."""
    version = subprocess.check_output([program, "--version"], text=True).partition("\n")[0]
    return digest(version, *(path.read_text() for path in sorted(root.glob("cmake/pch_*.hpp"))))


def portable(command: Iterable[str], root: Path, build: Path) -> str:
    """The command without the paths of this checkout, so that another clone finds the same verdicts."""
    return " ".join(command).replace(str(build), "BUILD").replace(str(root), "ROOT")


def git(root: Path, *arguments: str) -> list[str] | None:
    """The lines of output, or None if git fails or is absent."""
    try:
        result = subprocess.run(["git", "-c", "core.quotePath=false", *arguments], cwd=root, capture_output=True, text=True, check=False)
    except OSError:
        return None
    return result.stdout.splitlines() if result.returncode == 0 else None


def changed_files(root: Path) -> tuple[set[str], bool]:
    """The changed files as far as git knows them, and whether its history reaches back far enough to know all."""
    commits = git(root, "rev-list", "--first-parent", f"--max-count={COMMITS_BACK + 1}", "HEAD") or []
    forks = next(filter(None, (git(root, "merge-base", "HEAD", branch) for branch in UPSTREAMS)), [])
    lists = [git(root, "diff", "--name-only", "--no-renames", "--relative", base, "--") for base in {*commits[-1:], *forks}]
    lists.append(git(root, "ls-files", "--others", "--exclude-standard"))
    return {file for files in lists for file in files or ()}, len(commits) > COMMITS_BACK and None not in lists


def lacks_history(check: str) -> int:
    """Says so, and returns the exit code. CI must not pass what it has not checked."""
    print(f"{check}: this checkout lacks the history that tells which files to check; run `git fetch --unshallow`, or use a clone")
    return FAILED if os.environ.get("DROM_CI") else SKIPPED


class Cache:
    """Each fact is an empty file, so runs can share the folder without a lock, and no content can be damaged.
    What cannot be read or written is unknown."""

    def __init__(self, check: str) -> None:
        self.folder = Path(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")) / "dromedary/checks" / check

    def time_of(self, fact: str, key: str) -> float | None:
        try:
            return (self.folder / fact / key).stat().st_mtime
        except OSError:
            return None

    def has(self, fact: str, key: str) -> bool:
        return self.time_of(fact, key) is not None

    def add(self, fact: str, key: str) -> None:
        with contextlib.suppress(OSError):
            (self.folder / fact).mkdir(parents=True, exist_ok=True)
            (self.folder / fact / key).touch()

    def record(self, unit: Unit, passed: bool) -> None:
        """A failure is kept by name, and for good: a later edit need not have mended it, and other clones can still have it."""
        if passed:
            self.add("passed", unit.key)
            return
        self.add("failed", digest(unit.name))
        with contextlib.suppress(OSError):
            (self.folder / "passed" / unit.key).unlink()

    def has_failed(self, unit: Unit) -> bool:
        return self.has("failed", digest(unit.name))


def oldest_first(units: Sequence[Unit], cache: Cache) -> list[Unit]:
    """Those without a verdict are shuffled, so that runs with a time limit and no cache do not all check the same."""
    return sorted(random.sample(units, len(units)), key=lambda unit: (cache.time_of("passed", unit.key) or 0, not cache.has_failed(unit)))


def choose(units: Sequence[Unit], cache: Cache, changed: set[str], few: int) -> tuple[list[Unit], list[Unit]]:
    """The units to check, and those that are left out for the first time."""
    due, others = [], []
    for unit in units:
        if cache.has("passed", unit.key):
            continue
        if changed.intersection(unit.files) or cache.has_failed(unit):
            due.append(unit)
        elif not cache.has("left_out", unit.key):
            others.append(unit)
    return (due + others, []) if len(others) <= few else (due, others)


def run(check: str, root: Path, units: Sequence[Unit], passes: Callable[[Unit], bool], few: int, request: Request) -> int:
    """Calls `passes` for the chosen units, on several threads, and returns the exit code. `few` is the most unchanged units to check."""
    cache = Cache(check)
    changed, has_history = changed_files(root)
    due, left_out = (oldest_first(units, cache), []) if request.everything else choose(units, cache, changed | {*request.named}, few)
    if has_history:  # the next run then sees which of them have changed, however long ago
        for unit in left_out:
            cache.add("left_out", unit.key)
    end = time.monotonic() + request.seconds

    def verdict(unit: Unit) -> bool | None:
        if time.monotonic() >= end:
            return None
        passed = passes(unit)
        cache.record(unit, passed)  # at once, because the run can be interrupted
        return passed

    with ThreadPoolExecutor(int(os.environ.get("DROM_JOBS", os.cpu_count() or 1))) as pool:
        verdicts = [one for one in pool.map(verdict, due) if one is not None]
    note = f"; {len(left_out)} unchanged ones are left to `./dev slices lint`" if left_out and has_history else ""
    print(f"{check}: {len(verdicts)} of {len(units)} checked, {verdicts.count(False)} failed{note}", flush=True)
    if not all(verdicts):
        return FAILED
    return lacks_history(check) if left_out and not has_history else PASSED


def command_line(description: str | None, takes_files: bool = False) -> tuple[Path, Request]:
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("build", type=Path, metavar="BUILD", help="a finished build of the tests")
    if takes_files:
        parser.add_argument("files", nargs="*", metavar="FILE", help="further files to check")
    parser.add_argument("--all", action="store_true", help="also checks what has passed or has not changed")
    parser.add_argument("--seconds", type=float, default=math.inf, help="with --all: starts nothing after this time")
    given = parser.parse_args()
    return given.build.resolve(), Request(given.all, given.seconds if given.all else math.inf, getattr(given, "files", ()))

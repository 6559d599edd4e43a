"""The program of the last release, from the compatibility suite beside the repository, and its files, from the history."""
import lzma
import platform
import shlex
import subprocess
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LAST, COMMIT = "0.5.0", "3d17b4d6"
AS_IN_ITS_MANUAL = "DROM_DEFAULTS=0.5 DROM_STRICT=0.5"  # the two settings that its manual assumes


def released_program(folder, settings=AS_IN_ITS_MANUAL):
    """Unpacks it into `folder`. Skips the test where it is absent or cannot run; the program is for x86-64."""
    packed = ROOT.parent / f"shared/compat/program/drom-{LAST}.xz"
    program, launcher = Path(folder, f"drom-{LAST}"), Path(folder, f"drom-{LAST}{'' if settings else '-bare'}.sh")
    if packed.exists() and not program.exists():
        program.write_bytes(lzma.decompress(packed.read_bytes()))
        program.chmod(0o755)
    is_usable = packed.exists() and platform.machine() == "x86_64"
    if not is_usable or subprocess.run([program, "--version"], capture_output=True, check=False).returncode:
        raise unittest.SkipTest(f"there is no program of release {LAST} that runs here")
    launcher.write_text(f'#!/bin/sh\nexec env {settings} {shlex.quote(str(program))} "$@"\n')
    launcher.chmod(0o755)
    return str(launcher)


def released_files(folder, *paths):
    """Writes these folders of the release's commit into `folder`. Skips the test where git lacks the commit, as in a shallow clone."""
    if subprocess.run(["git", "-C", ROOT, "cat-file", "-e", COMMIT + "^{commit}"], capture_output=True, check=False).returncode:
        raise unittest.SkipTest(f"this clone lacks the commit {COMMIT} of release {LAST}")
    archive = subprocess.check_output(["git", "-C", ROOT, "archive", COMMIT, *paths])
    Path(folder).mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)

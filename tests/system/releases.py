"""The programs of earlier releases, from the compatibility suite beside the repository, and their files, from its history."""
import lzma
import platform
import subprocess
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
COMMITS = {"0.2.0": "ac2d4bcd", "0.3.0": "2d98cc42", "0.4.0": "fece0786"}  # a release adds itself at the end
LAST = list(COMMITS)[-1]


def released_program(version, folder):
    """Unpacks it into `folder`. Skips the test where it is absent or cannot run; the programs are for x86-64."""
    packed = next((ROOT.parent / "shared/compat").glob(f"**/program/drom-{version}.xz"), None)
    program = Path(folder, f"drom-{version}")
    if packed:
        program.write_bytes(lzma.decompress(packed.read_bytes()))
        program.chmod(0o755)
    if not packed or platform.machine() != "x86_64" or subprocess.run([program, "--version"], capture_output=True, check=False).returncode:
        raise unittest.SkipTest(f"there is no program of release {version} that runs here")
    return str(program)


def released_files(version, folder, *paths):
    """Writes these folders of the release's commit into `folder`. Skips the test where git lacks the commit, as in a shallow clone."""
    commit = COMMITS[version]
    if subprocess.run(["git", "-C", ROOT, "cat-file", "-e", commit + "^{commit}"], capture_output=True, check=False).returncode:
        raise unittest.SkipTest(f"this clone lacks the commit {commit} of release {version}")
    archive = subprocess.check_output(["git", "-C", ROOT, "archive", commit, *paths])
    Path(folder).mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)

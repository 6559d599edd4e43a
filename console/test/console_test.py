"""Runs the *_cases.py beside it in Debian's Chromium. Arguments: the program `drom`, with shop-payments beside it, and cases."""
import os
import shutil
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]


def run(program, *arguments):
    """Runs a Python that has Playwright, which uses the installed browser."""
    found = subprocess.run([ROOT / "tests/support/python_env.sh", HERE / "requirements.txt"], stdout=subprocess.PIPE, text=True,
                           check=False)
    if found.returncode or not shutil.which("chromium"):
        print("needs the packages chromium and python3-venv, and playwright from PyPI")
        return 1 if os.environ.get("DROM_CI") else 77
    paths = f"{ROOT}/tests/system:{ROOT}/examples/shop/run"
    return subprocess.call([found.stdout.strip(), "-B", *arguments], cwd=HERE,
                           env=os.environ | {"DROM_PROGRAM": os.path.abspath(program), "PYTHONPATH": paths})


if __name__ == "__main__":
    sys.exit(run(sys.argv[1], "-m", "unittest", "-v", *(sys.argv[2:] or sorted(file.stem for file in HERE.glob("*_cases.py")))))

"""Runs the *_cases.py beside it in Debian's Chromium. Arguments: the program `drom`, with shop-payments beside it, and cases."""
import shutil
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path.insert(0, str(ROOT / "tests/system"))  # screenshot.py is run by hand

from with_packages import missing, run_python  # noqa: E402


def run(program, *arguments):
    """Runs a Python that has Playwright, which uses the installed browser."""
    if not shutil.which("chromium-headless-shell"):
        return missing("the package chromium-headless-shell")
    return run_python(HERE, program, *arguments, paths=[ROOT / "examples/shop/run"])


if __name__ == "__main__":
    sys.exit(run(sys.argv[1], "-m", "unittest", "-v", *(sys.argv[2:] or sorted(file.stem for file in HERE.glob("*_cases.py")))))

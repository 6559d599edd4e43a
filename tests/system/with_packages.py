"""Runs test cases in a Python that has the packages of the requirements.txt beside them."""
import os
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent


def missing(what):
    """The exit code of a test that lacks something: a failure in CI, else a skip."""
    print(f"needs {what}")
    return 1 if os.environ.get("DROM_CI") else 77


def run_python(folder, program, *arguments, paths=()):
    """The cases find `program` in DROM_PROGRAM, and can import the modules of tests/system and of `paths`."""
    requirements = Path(folder) / "requirements.txt"
    found = subprocess.run([HERE.parent / "support/python_env.sh", requirements], stdout=subprocess.PIPE, text=True, check=False)
    if found.returncode:
        return missing(f"the packages of {requirements}")
    variables = {"DROM_PROGRAM": os.path.abspath(program), "PYTHONPATH": os.pathsep.join(map(str, (HERE, *paths)))}
    return subprocess.call([found.stdout.strip(), *arguments], cwd=folder, env=os.environ | variables)


def run_cases(test_file, arguments, *modules):
    """`arguments` are the program, and cases to run instead of `modules`."""
    return run_python(Path(test_file).resolve().parent, arguments[0], "-m", "unittest", "-v", *(arguments[1:] or modules))


def add_packages(requirements: Path) -> None:
    """Lets this process import the packages of the file."""
    python = subprocess.check_output([HERE.parent / "support/python_env.sh", requirements], text=True).strip()
    sys.dont_write_bytecode = False  # else each test would compile the packages again
    sys.path.extend(map(str, Path(python).parents[1].glob("lib/*/site-packages")))

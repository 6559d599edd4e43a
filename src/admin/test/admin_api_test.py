"""Runs admin_api_cases.py in a Python that can check OpenAPI. Argument: the program `drom`."""
import os
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
found = subprocess.run([ROOT / "tests/support/python_env.sh", HERE / "requirements.txt"], stdout=subprocess.PIPE, text=True, check=False)
if found.returncode:
    print("openapi-spec-validator cannot be installed")
    sys.exit(1 if os.environ.get("DROM_CI") else 77)
sys.exit(subprocess.call([found.stdout.strip(), "-B", "-m", "unittest", "-v", *(sys.argv[2:] or ["admin_api_cases"])], cwd=HERE,
                         env=os.environ | {"DROM_PROGRAM": os.path.abspath(sys.argv[1]), "PYTHONPATH": str(ROOT / "tests/system")}))

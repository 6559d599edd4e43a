"""Runs otel_cases.py in a Python that has OpenTelemetry's own message classes. Argument: the program `drom`."""
import os
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
found = subprocess.run([HERE.parents[2] / "tests/support/python_env.sh", HERE / "requirements.txt"],
                       stdout=subprocess.PIPE, text=True, check=False)
if found.returncode:
    print("opentelemetry-proto cannot be installed")
    sys.exit(1 if os.environ.get("DROM_CI") else 77)
sys.exit(subprocess.call([found.stdout.strip(), "-B", "-m", "unittest", "-v", *(sys.argv[2:] or ["otel_cases"])], cwd=HERE,
                         env=os.environ | {"DROM_PROGRAM": os.path.abspath(sys.argv[1]),
                                           "PYTHONPATH": str(HERE.parents[2] / "tests/system")}))

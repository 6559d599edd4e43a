"""Runs microsoft_client.py in an environment that has Microsoft's client."""

import os
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent

made = subprocess.run([HERE.parents[3] / "tests/support/python_env.sh", HERE / "requirements.txt"], stdout=subprocess.PIPE, text=True)
if made.returncode != 0:
    sys.exit(1 if os.environ.get("DROM_CI") else 77)
sys.exit(subprocess.run([made.stdout.strip(), "-B", HERE / "microsoft_client.py"], timeout=300).returncode)

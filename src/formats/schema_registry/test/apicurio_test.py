"""Runs apicurio_cases.py on the server of apicurio.sh, which starts only on request. Argument: the program `drom`."""
import os
import sys
from pathlib import Path

if not os.environ.get("DROM_TEST_APICURIO"):
    print("skipped: DROM_TEST_APICURIO is not set; ./dev test-servers starts Apicurio")
    sys.exit(77)
runner = Path(__file__).with_name("schema_registry_test.py")
os.execv(sys.executable, [sys.executable, "-B", runner, sys.argv[1], *(sys.argv[2:] or ["apicurio_cases"])])

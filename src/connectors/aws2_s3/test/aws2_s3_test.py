#!/usr/bin/env python3
"""aws2_s3_test.py DROM [CASE...]: the connector against moto or SeaweedFS with boto3, and against a server with faults."""
import sys
from pathlib import Path

from with_packages import run_python

HERE = Path(__file__).resolve().parent
cases = sys.argv[2:] or ["s3_server_cases", "s3_fault_cases"]
sys.exit(run_python(HERE.parents[2] / "net/aws/test", sys.argv[1], "-m", "unittest", "-v", *cases, paths=[HERE]))

"""Runs admin_api_cases.py in a Python that can check OpenAPI. Argument: the program `drom`."""
import sys

from with_packages import run_cases

sys.exit(run_cases(__file__, sys.argv[1:], "admin_api_cases"))

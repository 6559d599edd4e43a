"""Runs schema_fits_cases.py in a Python that has a validator of JSON Schema. Argument: the program `drom`."""
import sys

from with_packages import run_cases

sys.exit(run_cases(__file__, sys.argv[1:], "schema_fits_cases"))

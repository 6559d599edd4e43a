"""Runs login_cases.py in a Python that has PyJWT. Argument: the program `drom`."""
import sys

from with_packages import run_cases

sys.exit(run_cases(__file__, sys.argv[1:], "login_cases"))

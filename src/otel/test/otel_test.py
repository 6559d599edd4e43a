"""Runs otel_cases.py in a Python that has OpenTelemetry's own message classes. Argument: the program `drom`."""
import sys

from with_packages import run_cases

sys.exit(run_cases(__file__, sys.argv[1:], "otel_cases"))

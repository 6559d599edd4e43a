"""Runs *_cases.py in a Python that has Confluent's own client. Argument: the program `drom`."""
import sys

from with_packages import run_cases

sys.exit(run_cases(__file__, sys.argv[1:], "format_cases", "kafka_cases"))

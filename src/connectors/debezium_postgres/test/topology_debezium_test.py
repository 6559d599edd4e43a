"""Debezium judges `debezium-postgres:`; see debezium_cases.py. Arguments: the program `drom`, and cases."""
import sys

from with_packages import run_cases

sys.exit(run_cases(__file__, sys.argv[1:], "debezium_cases"))

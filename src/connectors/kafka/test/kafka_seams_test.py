"""Runs kafka_seams.py by a Python that has Confluent's client. Argument: the program `drom`."""

import os
import sys

from with_packages import missing, run_cases

sys.exit(run_cases(__file__, sys.argv[1:], "kafka_seams") if "DROM_TEST_KAFKA" in os.environ else missing("DROM_TEST_KAFKA"))

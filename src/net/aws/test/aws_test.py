"""aws_test.py DROM [CASE...]: botocore judges our signatures, and mocks give keys that expire."""
import sys

from with_packages import run_cases

sys.exit(run_cases(__file__, sys.argv[1:], "aws_cases"))

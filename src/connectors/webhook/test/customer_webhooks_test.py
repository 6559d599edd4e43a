"""Webhooks for customers, with real processes on each database. Arguments: the program `drom`, and cases."""
import sys

from with_packages import run_cases

if __name__ == "__main__":
    sys.exit(run_cases(__file__, sys.argv[1:], "customer_delivery_cases", "customer_api_cases", "customer_setting_cases",
                       "customer_upgrade_cases"))

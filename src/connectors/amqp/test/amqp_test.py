"""Runs amqp_brokers.py with the brokers that it needs, by the Python that has Debian's Proton. Argument: the program `drom`."""
import os
import subprocess
import sys

here = os.path.dirname(os.path.abspath(__file__))
if subprocess.run(["/usr/bin/python3", "-c", "import proton"], check=False).returncode:
    sys.exit(1 if "DROM_CI" in os.environ else 77)
os.environ["DROM_SERVERS"] = " ".join(name for name in ("amqp", "activemq", "rabbitmq") if "DROM_TEST_" + name.upper() not in os.environ)
script = os.path.join(here, "../../../../tests/support/with_servers.sh")
os.execv(script, [script, "/usr/bin/python3", "-B", os.path.join(here, "amqp_brokers.py"), *sys.argv[1:]])

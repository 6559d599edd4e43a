"""The tests of amqp: on RabbitMQ alone, for version 4. The test `amqp` runs them on Debian's. Argument: the program `drom`."""
import os
import subprocess
import sys

here = os.path.dirname(os.path.abspath(__file__))
if not os.environ.get("DROM_PREFIX_RABBITMQ"):
    print("skipped: needs RabbitMQ 4, which DROM_PREFIX_RABBITMQ names; see ./dev test-servers")
    sys.exit(77)
if subprocess.run(["/usr/bin/python3", "-c", "import proton"], check=False).returncode:
    sys.exit(1)
os.environ["DROM_SERVERS"] = "" if "DROM_TEST_RABBITMQ" in os.environ else "rabbitmq"
script = os.path.join(here, "../../../../tests/support/with_servers.sh")
os.execv(script, [script, "/usr/bin/python3", "-B", os.path.join(here, "amqp_brokers.py"), "Rabbit", *sys.argv[1:]])

"""No password goes to a public address without TLS, unless the route says so. Argument: the program `drom`.

It runs in a network of its own, whose loopback has that address."""
import contextlib
import os
import pathlib
import socket
import sys
import tempfile
import unittest

import private_network
from rig import TIMEOUT_S, Process

PROGRAM = sys.argv[1]
ADDRESS = "11.0.0.1"
SEND = "- from: {{ uri: 'timer:a?delay=0&period=200', steps: [ to: '{}' ] }}\n"
# A route, and the option that accepts the risk.
BROKERS = {
    "rabbitmq": (SEND.format("rabbitmq:default?routingKey=a&addresses=%(host)s:7000&username=u&password=secret%(more)s"),
                 "&sslEnabled=false"),
    "nats": (SEND.format("nats:a?servers=%(host)s:7000&username=u&password=secret%(more)s"), "&secure=false"),
    "redis": (SEND.format("redis:%(host)s:7000?command=PING&password=secret%(more)s"), "&ssl=false"),
    "amqp": (SEND.format("amqp:queue:a?host=%(host)s&port=7000&username=u&password=secret%(more)s"), "&useSsl=false"),
}


class Brokers(unittest.TestCase):
    @contextlib.contextmanager
    def trial(self, route, host, more=""):
        with tempfile.TemporaryDirectory() as folder, socket.create_server(("", 7000)) as server:
            pathlib.Path(folder, "route.yaml").write_text(route % {"host": host, "more": more})
            with Process([PROGRAM, "run", "route.yaml"], f"{folder}/log", cwd=folder) as drom:
                yield drom, server

    def test_only_a_private_address_or_a_written_option_gets_a_connection(self):
        private_network.add_host("broker.test", ADDRESS)
        for name, (route, accepts) in BROKERS.items():
            for host in ADDRESS, "broker.test":
                with self.subTest(name, host=host), self.trial(route, host) as (drom, server):
                    drom.until_match(f"the password would go to the public address of {host} without TLS")
                    server.setblocking(False)
                    self.assertRaises(BlockingIOError, server.accept)
            for host, more in ("broker.test", accepts), ("127.0.0.1", ""):
                with self.subTest(name, host=host), self.trial(route, host, more) as (drom, server):
                    server.settimeout(TIMEOUT_S)
                    server.accept()[0].close()


if __name__ == "__main__":
    if private_network.is_inside():
        unittest.main(argv=sys.argv[:1])
    elif why := private_network.obstacle():
        print(f"skipped: no network of its own: {why}")
        sys.exit(1 if "DROM_CI" in os.environ else 77)
    else:
        sys.exit(private_network.run_inside([sys.executable, "-B", *sys.argv], ()))

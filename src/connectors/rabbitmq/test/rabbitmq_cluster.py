"""Three RabbitMQ nodes on loopback, numbered from 0. DROM_PREFIX_RABBITMQ names a conda prefix to use instead of Debian's package."""
import os
import secrets
import subprocess
from pathlib import Path

from service import free_port, listens
from topology import PATIENCE_S, Node, require, until

NODES = range(3)
ERLANG = "+S 1 +sbwt none +sbwtdcpu none +sbwtdio none -kernel inet_dist_use_interface {127,0,0,1}"


class Cluster:
    def __init__(self, folder, tick_s):
        """The nodes give a silent one up after `tick_s`."""
        prefix = os.environ.get("DROM_PREFIX_RABBITMQ")
        server = Path(f"{prefix}/lib/rabbitmq/sbin" if prefix else "/usr/lib/rabbitmq/bin", "rabbitmq-server")
        require(server.exists(), "rabbitmq-server")
        self.erl_call = next(Path(prefix or "/usr").glob("lib/erlang/erts-*/bin/erl_call"))
        self.cookie, epmd = "C" + secrets.token_hex(16), free_port()
        self.ports, self.peer_ports = [free_port() for _ in NODES], [free_port() for _ in NODES]
        self.addresses = ",".join(f"127.0.0.1:{port}" for port in self.ports)
        Path(folder, "plugins").write_text("[].")
        Path(folder, ".erlang.cookie").touch(0o600)
        Path(folder, ".erlang.cookie").write_text(self.cookie)
        env = {"PATH": f"{prefix or '/usr'}/bin:{os.environ['PATH']}", "HOME": folder,
               "ERL_EPMD_ADDRESS": "127.0.0.1", "ERL_EPMD_PORT": str(epmd),
               "RABBITMQ_CONF_ENV_FILE": "/dev/null", "RABBITMQ_ENABLED_PLUGINS_FILE": f"{folder}/plugins",
               "RABBITMQ_MNESIA_BASE": f"{folder}/data", "RABBITMQ_LOG_BASE": f"{folder}/logs",
               # With this the script becomes the server, which then ends with the test.
               "RUNNING_UNDER_SYSTEMD": "true",
               "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": f"{ERLANG} -kernel net_ticktime {tick_s}"}
        self.epmd = Node(["epmd"], f"{folder}/epmd.log", env).start()
        until(lambda: listens(epmd), "epmd listens")
        self.nodes = []
        for i in NODES:
            peers = "".join(f"cluster_formation.classic_config.nodes.{k + 1} = n{k}@localhost\n" for k in range(i + 1))
            Path(folder, f"n{i}.conf").write_text(f"listeners.tcp.1 = 127.0.0.1:{self.ports[i]}\n{peers if i else ''}")
            own = {"RABBITMQ_NODENAME": f"n{i}@localhost", "RABBITMQ_DIST_PORT": str(self.peer_ports[i]),
                   "RABBITMQ_CONFIG_FILE": f"{folder}/n{i}"}
            self.nodes.append(Node([server], f"{folder}/n{i}.log", env | own))

    def __enter__(self):
        for i in NODES:
            self.start(i)
        return self

    def __exit__(self, *_):
        for node in *self.nodes, self.epmd:
            node.kill()

    def start(self, i):
        node = self.nodes[i].start()
        until(lambda: not node.running() or listens(self.ports[i]), f"node {i} listens")
        assert node.running(), node.log()[-4000:]

    def evaluate(self, i, expression):
        """As `rabbitmqctl eval`, which needs a CPU second for each call."""
        command = [self.erl_call, "-address", f"127.0.0.1:{self.peer_ports[i]}", "-c", self.cookie, "-R", "-e"]
        return subprocess.run(command, input=expression + ".\n", capture_output=True, text=True, timeout=PATIENCE_S, check=False).stdout

    def do(self, i, expression):
        answer = self.evaluate(i, expression + ", done")
        assert answer == "{ok, done}", answer

    def leader(self, queue, among=NODES):
        def leaders():
            return [i for i in among if "leader" in self.evaluate(i, f"ets:lookup(ra_state, '%2F_{queue}')")]

        return until(leaders, f"{queue} has a leader")[0]

    def cut_off(self, i):
        self.do(i, "[begin erlang:set_cookie(N, apart), erlang:disconnect_node(N) end || N <- nodes()]")

    def await_without(self, silent):
        question = f"lists:member(n{silent}@localhost, nodes())"
        until(lambda: all(self.evaluate(i, question) == "{ok, false}" for i in NODES if i != silent), f"node {silent} is given up")

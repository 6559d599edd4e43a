"""Certificates that change while the program runs, for all clients and servers. Argument: the program `drom`."""

import os
import shutil
import socket
import ssl
import subprocess
from pathlib import Path

from amqp_peer.case import PeerCase, main, route
from service import PATIENCE_S, free_port
from tls_test import PROTO, Server, to

KEPT = "the previous certificates stay in use"
SUPPRESSIONS = Path(__file__).resolve().parents[2] / "src/connectors/grpc/test/tsan.supp"
os.environ["TSAN_OPTIONS"] = f"{os.environ.get('TSAN_OPTIONS', '')} suppressions={SUPPRESSIONS}"


class Reload(PeerCase):
    def setUp(self):
        super().setUp()
        (self.folder / "p.proto").write_text(PROTO)
        for name, kind in ("old", "rsa:2048"), ("new", "ec -pkeyopt ec_paramgen_curve:P-256"):
            (self.folder / name).mkdir()
            command = f"openssl req -x509 -newkey {kind} -nodes -subj /CN={name} -addext subjectAltName=IP:127.0.0.1,DNS:127.0.0.1"
            subprocess.run([*command.split(), "-keyout", "key", "-out", "pem"], cwd=self.folder / name, check=True, capture_output=True)
        self.swap("old")
        self.pem, self.key = str(self.folder / "pem"), str(self.folder / "key")
        for name in "pem", "key":
            (self.folder / name).symlink_to("..data/" + name)

    def swap(self, name):
        """As Kubernetes replaces the content of a mounted Secret."""
        copy = shutil.copytree(self.folder / name, self.folder / f"{name}-{free_port()}")
        (self.folder / "..next").symlink_to(copy)
        (self.folder / "..next").replace(self.folder / "..data")

    def context(self, protocol, name):
        """Has this certificate, and trusts only it."""
        context = ssl.SSLContext(protocol)
        context.load_cert_chain(self.folder / name / "pem", self.folder / name / "key")
        context.load_verify_locations(self.folder / name / "pem")
        context.verify_mode = ssl.CERT_REQUIRED
        context.set_alpn_protocols(["h2", "http/1.1"])
        return context

    def test_clients(self):
        tls = {"caFile": self.pem, "certificateFile": self.pem, "keyFile": self.key}
        clients = {
            "http": lambda place: to(f"https://{place}", **tls),
            "redis": lambda place: to(f"redis:{place}", key="k", ssl=True, **tls),
            "amqp": lambda place: to("amqp:q", brokerUrl=f"amqps://{place}", **tls),
            "kafka": lambda place: to("kafka:t", brokers=place, securityProtocol="SSL", **tls),
            "rabbitmq": lambda place: to("rabbitmq:e", addresses=place, sslEnabled=True, **tls),
            "grpc": lambda place: to(f"grpc:{place}/p.S", protoFile="p.proto", method="Call", negotiationType="TLS", **tls),
        }
        servers, routes = {}, []
        for name, step in clients.items():
            server = servers[name] = Server(self.context(ssl.PROTOCOL_TLS_SERVER, "old"))
            self.addCleanup(server.stop)
            call = {"doTry": {"steps": [step(server.place)], "doCatch": [{"exception": ["java.lang.Exception"], "steps": [{"stop": {}}]}]}}
            routes.append(route(f"timer:{name}?period=200&delay=0", {"setBody": {"constant": "{}"}}, call))

        def all_reach(certificate):
            for server in servers.values():
                server.context = self.context(ssl.PROTOCOL_TLS_SERVER, certificate)
            for name, server in servers.items():
                self.drom.until(lambda server=server: server.context in server.reached, f"{name} with the {certificate} certificate")

        self.start(*routes)
        all_reach("old")
        self.swap("new")
        all_reach("new")
        (self.folder / "key").write_text("")
        self.drom.until(lambda: self.drom.log().count(KEPT) >= len(clients), "a warning of each client")
        all_reach("new")
        all_reach("new")
        self.assertEqual(self.drom.log().count(KEPT), len(clients))

    def test_servers(self):
        grpc = free_port()
        files = {"certificateFile": self.pem, "keyFile": self.key}
        source = {"uri": f"grpc:127.0.0.1:{grpc}/p.S",
                  "parameters": {"protoFile": "p.proto", "negotiationType": "TLS", "caFile": self.pem} | files}
        settings = [f"-Ddrom.{server}.{name}={file}" for server in ("http", "management") for name, file in files.items()]
        self.start(route(source, {"log": "a"}), arguments=[*settings, f"-Ddrom.http.clientCaFile={self.pem}",
                                                           "-Ddrom.http.clientAuth=need"])
        self.until_logged("grpc listening")
        self.until_logged("management listening")

        def connect(port, name):
            plain = socket.create_connection(("127.0.0.1", port), PATIENCE_S)
            return self.context(ssl.PROTOCOL_TLS_CLIENT, name).wrap_socket(plain, server_hostname="127.0.0.1")

        def answers(link):
            with link:
                link.sendall(b"GET /health/live HTTP/1.1\r\nHost: a\r\n\r\n")
                self.assertTrue(link.recv(1))

        def all_serve(name):
            for port in self.drom.port, self.management, grpc:
                answers(connect(port, name))

        all_serve("old")
        for damage in lambda: shutil.copy(self.folder / "new/pem", self.pem), (self.folder / "..data/key").unlink:
            damage()
            all_serve("old")
        self.assertEqual(self.drom.log().count(KEPT), 3)
        kept_open = connect(self.drom.port, "old")
        self.swap("new")
        all_serve("new")
        answers(kept_open)


if __name__ == "__main__":
    main()

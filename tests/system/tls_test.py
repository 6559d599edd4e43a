"""One table of TLS cases over all clients, under their own option names and the common ones. Argument: the program `drom`.

The servers speak only TLS: a client has accepted one if it sends it the first bytes of its protocol.
"""

import contextlib
import re
import socket
import ssl
import subprocess
import threading
from pathlib import Path

from amqp_peer.case import PeerCase, main, route
from service import data_folder

COMMON = ("caFile", "certificateFile", "keyFile", "keyPassword")
SSL_LOCATION = ("sslCaLocation", "sslCertificateLocation", "sslKeyLocation", "sslKeyPassword")
PROTO = 'syntax = "proto3"; package p; message M {} service S { rpc Call(M) returns (M); }'

# The server's certificate, whether it demands the client's, the values of the options, and whether the client gets through.
CASES = {
    "trusted": ("server", False, ["server.pem"], True),
    "unknown authority": ("server", False, ["client.pem"], False),
    "wrong host": ("elsewhere", False, ["elsewhere.pem"], False),
    "no client certificate": ("server", True, ["server.pem"], False),
    "client certificate": ("server", True, ["server.pem", "client.pem", "client.key"], True),
    "encrypted key": ("server", True, ["server.pem", "client.pem", "client.locked", "sesame"], True),
}


class Server:
    def __init__(self, context):
        self.context = context
        self.reached = set()  # the contexts with which a client has sent something
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.place = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=self.listener.accept()[:1], daemon=True).start()

    def serve(self, plain):
        context = self.context
        with plain, contextlib.suppress(OSError):
            with contextlib.suppress(OSError), context.wrap_socket(plain.dup(), server_side=True) as secure:
                if secure.recv(1):
                    self.reached.add(context)
            plain.shutdown(socket.SHUT_WR)
            while plain.recv(4096):  # closing with unread bytes would discard the alert
                pass

    def stop(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()


def to(uri, **parameters):
    return {"to": {"uri": uri, "parameters": parameters}}


class Tls(PeerCase):
    @classmethod
    def setUpClass(cls):
        cls.files = Path(cls.enterClassContext(data_folder()))
        commands = [
            f"req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={name} "
            f"-addext subjectAltName=IP:{host},DNS:{host} -keyout {name}.key -out {name}.pem"
            for name, host in (("server", "127.0.0.1"), ("elsewhere", "127.0.0.2"), ("client", "127.0.0.3"))
        ]
        for command in [*commands, "pkey -in client.key -aes128 -passout pass:sesame -out client.locked"]:
            subprocess.run(["openssl", *command.split()], cwd=cls.files, check=True, capture_output=True)

    def server(self, name, demands_certificate):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.files / f"{name}.pem", self.files / f"{name}.key")
        context.set_alpn_protocols(["h2"])
        if demands_certificate:
            context.load_verify_locations(self.files / "client.pem")
            context.verify_mode = ssl.CERT_REQUIRED
        server = Server(context)
        self.addCleanup(server.stop)
        return server

    def check(self, step, own_names=COMMON, hides_alerts=False):
        """`step` makes the step that calls a server from its address and the TLS options."""
        routes, expected = [], {}
        for names in {own_names, COMMON[: len(own_names)]}:
            for case, (certificate, demands, values, passes) in CASES.items():
                if len(values) > len(names):
                    continue
                server, label = self.server(certificate, demands), f"<{case} by {names[0]}>"
                values = [str(self.files / one) if "." in one else one for one in values]
                caught = [
                    {"exception": [kind], "steps": [{"log": f"{label}: {kind}: ${{exception.message}}"}]}
                    for kind in ("denied", "java.lang.Exception")
                ]
                call = {"doTry": {"steps": [step(server.place, dict(zip(names, values, strict=False)))], "doCatch": caught}}
                routes.append(route(f"timer:t{len(routes)}?repeatCount=1&delay=0", {"setBody": {"constant": "{}"}}, call))
                expected[label] = server, passes
        self.start(*routes)
        for label, (server, passes) in expected.items():
            self.drom.until(lambda label=label, server=server: server.reached or f"{label}: " in self.drom.log(), label)
            said = re.search(f"{label}: (.*)|$", self.drom.log())[1]
            with self.subTest(label):
                self.assertEqual(bool(server.reached), passes, said)
                if not passes and not (hides_alerts and "no client certificate" in label):
                    self.assertRegex(said, "^denied: ")
        self.assertNotIn("sesame", self.drom.log())

    def test_http(self):
        self.check(lambda place, tls: to(f"https://{place}", **tls))

    def test_webhook(self):
        self.check(lambda place, tls: to(f"webhook:https://{place}", allowPrivateAddresses=True, **tls))

    def test_redis(self):
        self.check(lambda place, tls: to(f"redis:{place}", key="k", ssl=True, **tls))

    def test_amqp(self):
        names = ("trustStoreLocation", "keyStoreLocation", "keyFile", "keyStorePassword")
        self.check(lambda place, tls: to("amqp:q", brokerUrl=f"amqps://{place}", **tls), names)

    def test_azure_servicebus(self):
        access = "Endpoint=sb://{}/;SharedAccessKeyName=n;SharedAccessKey=k"
        self.check(lambda place, tls: to("azure-servicebus:q", connectionString=access.format(place), **tls), SSL_LOCATION[:1])

    def test_kafka(self):
        self.check(lambda place, tls: to("kafka:t", brokers=place, securityProtocol="SSL", **tls), SSL_LOCATION)

    def test_rabbitmq(self):
        self.check(lambda place, tls: to("rabbitmq:e", addresses=place, sslEnabled=True, **tls), SSL_LOCATION)

    def test_grpc(self):
        (self.folder / "p.proto").write_text(PROTO)
        names = ("trustCertCollectionResource", "keyCertChainResource", "keyResource", "keyPassword")
        # The library reports a refusal that follows the handshake as a lost connection.
        call = {"protoFile": "p.proto", "method": "Call", "negotiationType": "TLS"}
        self.check(lambda place, tls: to(f"grpc:{place}/p.S", **call, **tls), names, hides_alerts=True)

    def test_schema_registry(self):
        self.check(lambda place, tls: {"marshal": {"schemaRegistry": {"url": f"https://{place}", "subject": "s", **tls}}}, SSL_LOCATION)

    def test_two_names_of_one_option_must_agree(self):
        both = {"url": "mysql://app@127.0.0.1:1/shop", "sslrootcert": "a.pem", "caFile": "b.pem"}
        bean = {"beans": [{"name": "shop", "type": "drom.mysql", "properties": both}]}
        self.refused("sslrootcert and caFile have different values", bean, route("direct:a", {"log": "a"}))

    def test_a_certificate_of_a_webhook_needs_its_key(self):
        send = to("webhook:https://127.0.0.1:1", allowPrivateAddresses=True, certificateFile="a.pem")
        self.refused("belong together", route("direct:a", send))


if __name__ == "__main__":
    main()

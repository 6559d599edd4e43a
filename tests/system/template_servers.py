"""The servers that the templates take for granted, at the addresses that the templates name. It needs the private network.

Each function does for one kind of server what a README leaves to the reader or to the owner of that server."""
import contextlib
import json
import os
import re
import ssl
import subprocess
from pathlib import Path

from http_mock import HttpMock
from kafka_topics import make_topic
from private_network import Forwarder, add_host, outside
from rig import until_equal
from service import dropping

# The usual port of each server of with_servers.sh.
USUAL = {"postgres": 5432, "mariadb": 3306, "sftp": 2222, "smtp": 25, "nats": 4222, "redis": 6379, "kafka": 9092, "rabbitmq": 5672,
         "amqp": 5672, "aws2_sqs": 9324}
# Webhooks refuse private addresses and those for documentation. This one exists only on the private loopback.
EXAMPLE_COM = "93.184.215.14"
PRODUCTS = {"data": [{"sku": "tea", "cents": 250}], "next": None}


def port_of(variable):
    return int(re.search(r"\b\d{5}\b", os.environ[f"DROM_TEST_{variable.upper()}"])[0])


def ports_of(servers):
    return [port_of(name) for name in servers] + ([port_of("rabbitmq_management")] if "rabbitmq" in servers else [])


def call(*command, text=""):
    done = subprocess.run(command, input=text, capture_output=True, text=True)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


def psql(database, text):
    return call("psql", "-XqtA", "-v", "ON_ERROR_STOP=1", f"host=localhost user=postgres dbname={database}", text=text)


def mariadb(text):
    return call("mariadb", "--no-defaults", "-N", "-h", "127.0.0.1", "-u", "root", text=text)


class Servers(contextlib.ExitStack):
    """Those of one project. `variables` are what the reader's shell has for them."""

    def __init__(self, home, project):
        super().__init__()
        self.home, self.project, self.variables = home, project, {}
        self.application = None  # executes SQL in the database of the reader's application

    def forward(self, port, server):
        self.enter_context(Forwarder(("127.0.0.1", port), outside(port_of(server))))

    def provide(self, name):
        if name in USUAL:
            self.forward(USUAL[name], name)
        if name not in ("smtp", "nats", "redis", "amqp"):  # these need nothing more
            getattr(self, name)()

    def until_idle(self):
        """PostgreSQL frees a slot a moment after the end of its client, and the test types faster than a reader."""
        if "PGHOST" in self.variables:
            until_equal(lambda: psql("postgres", "SELECT slot_name FROM pg_replication_slots WHERE active"), "", pause=0.1)

    def postgres(self):
        for database in psql("postgres", "SELECT datname FROM pg_database WHERE datname !~ '^(postgres|template.)$'").split():
            psql("postgres", ";".join(dropping(database)))
        psql("postgres", "CREATE DATABASE app")
        self.variables |= {"PGHOST": "localhost", "PGUSER": "postgres"}
        self.application = lambda text: psql("app", text)

    def mariadb(self):
        mariadb("DROP DATABASE IF EXISTS app; CREATE DATABASE app; CREATE USER IF NOT EXISTS app; GRANT ALL ON app.* TO app")
        self.application = lambda text: mariadb("USE app;" + text)

    def sqlite(self):
        self.application = lambda text: call("sqlite3", "-bail", "-cmd", ".timeout 60000", self.project / "app.db", text=text)

    def sftp(self):
        """The partner has the account and its folder, and accepts the key that the reader will make."""
        server = Path(os.environ["DROM_TEST_SFTP_KEYS"])
        accounts = (server / "passwd").read_text()
        (server / "passwd").write_text(re.sub("^partner:", "acme:", accounts, flags=re.MULTILINE))
        (server / "home/outgoing").mkdir(exist_ok=True)
        (server / "home/outgoing").chmod(0o777)
        self.home.chmod(0o755)  # the server runs as another user
        (server / "user.pub").unlink()
        (server / "user.pub").symlink_to(self.project / "id_ed25519.pub")

    def products(self):
        self.enter_context(HttpMock(lambda _: (200, PRODUCTS, {"Content-Type": "application/json"}), port=9000))

    def receiver(self):
        self.enter_context(HttpMock(port=8000))

    def customer(self):
        self.enter_context(HttpMock(port=9001))

    def example_com(self):
        certificate, key = self.home / "example.pem", self.home / "example.key"
        call("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=example.com",
             "-addext", "subjectAltName=DNS:example.com", "-keyout", key, "-out", certificate)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        add_host("example.com", EXAMPLE_COM)
        self.enter_context(Forwarder((EXAMPLE_COM, 443), self.enter_context(HttpMock(tls=tls)).server_address))
        self.variables["SSL_CERT_FILE"] = str(certificate)

    def kafka(self):
        self.forward(port_of("kafka"), "kafka")  # the broker sends its clients to its real port
        with contextlib.suppress(AssertionError):  # the topic exists from an earlier project
            make_topic("events")

    def rabbitmq(self):
        self.forward(15672, "rabbitmq_management")
        for method, path, body in (("PUT", "exchanges/%2F/events", {"type": "direct", "durable": True}),
                                   ("PUT", "queues/%2F/orders", {"durable": True}),
                                   ("POST", "bindings/%2F/e/events/q/orders", {"routing_key": "order.placed"})):
            call("curl", "-fsS", "--noproxy", "*", "-u", "guest:guest", "-X", method, f"localhost:15672/api/{path}", "-d", json.dumps(body))

    def aws2_sqs(self):
        call("curl", "-fsS", "--noproxy", "*", f"localhost:{USUAL['aws2_sqs']}", "-H", "X-Amz-Target: AmazonSQS.CreateQueue",
             "-H", "Content-Type: application/x-amz-json-1.0", "-d", '{"QueueName": "events.fifo", "Attributes": {"FifoQueue": "true"}}')
        self.variables |= {"AWS_ENDPOINT_URL": f"http://localhost:{USUAL['aws2_sqs']}", "AWS_ACCESS_KEY_ID": "key",
                           "AWS_SECRET_ACCESS_KEY": "secret"}

"""Foreign gRPC clients and servers around the program. Importing this restarts the test in an interpreter that has grpcio."""
import base64
import hmac
import importlib
import json
import os
import re
import subprocess
import sys
import threading
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from service import PATIENCE_S, Service, data_folder, free_port

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[3]
if "DROM_GRPC_PYTHON" not in os.environ:
    made = subprocess.run([ROOT / "tests/support/python_env.sh", HERE / "requirements.txt"], stdout=subprocess.PIPE, text=True, check=False)
    if made.returncode != 0:
        sys.exit(1 if os.environ.get("DROM_CI") else 77)
    python = made.stdout.strip()
    os.execve(python, [python, "-B", *sys.argv], {**os.environ, "DROM_GRPC_PYTHON": "1", "GRPC_ENABLE_FORK_SUPPORT": "0"})

PROGRAM = os.path.abspath(sys.argv.pop(1))
os.environ["TSAN_OPTIONS"] = f"{os.environ.get('TSAN_OPTIONS', '')} suppressions={HERE / 'tsan.supp'}"
grpc = importlib.import_module("grpc")
messages, services = grpc.protos_and_services("shop.proto")
Order, Code = messages.Order, grpc.StatusCode
OWN = "grpc:127.0.0.1:{{grpc}}/shop.Orders"
PEER = "grpc:127.0.0.1:{{peer}}/shop.Orders"


def route(uri, *steps):
    return {"from": {"uri": uri, "steps": [{"to": step} if isinstance(step, str) else step for step in steps]}}


def reply(item):
    return {"setBody": {"json": {"item": item}}}


def header(name, value):
    return {"setHeader": {"name": name, "simple": value}}


def when(item, *steps):
    return {"filter": {"simple": f"${{body[item]}} == '{item}'", "steps": list(steps)}}


def orders(*names):
    return iter([Order(item=name) for name in names])


def items(replies):
    return [one.item for one in replies]


def base64url(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def signed(text, secret="s3cret", digest="sha256"):
    return text + "." + base64url(hmac.digest(secret.encode(), text.encode(), digest))


class Peer(services.OrdersServicer):
    """The item of a request says what happens."""

    def __init__(self):
        self.calls, self.failures = [], 0

    def One(self, request, context):
        self.calls.append(
            {"request": request, "left": context.time_remaining(), "peer": context.peer(), **dict(context.invocation_metadata())}
        )
        if self.failures:
            self.failures -= 1
            context.abort(Code.UNAVAILABLE, "failed to connect to all addresses")
        context.set_trailing_metadata([("served-by", "python"), ("camelfilename", "x")])
        if request.item in Code.__members__:
            context.abort(Code[request.item], "as asked")
        if request.item == "hang":
            over = threading.Event()
            if context.add_callback(over.set):
                over.wait(PATIENCE_S)
        if request.customer == "gzip":
            context.set_compression(grpc.Compression.Gzip)
        return Order(item="x" * request.order_id) if request.item == "big" else request

    Look = One

    def Down(self, request, context):
        return self.Both(orders(*request.item.split()), context)

    def Up(self, requests, context):
        return Order(item="+".join(items(requests)))

    def Both(self, requests, context):
        for count, request in enumerate(requests, 1):
            if request.item in Code.__members__:
                context.abort(Code[request.item], "as asked")
            yield Order(item=f"{request.item}{count}")


class Case(unittest.TestCase):
    def setUp(self):
        self.data = Path(self.enterContext(data_folder()))
        self.port, self.peer_port, self.management = free_port(), free_port(), free_port()

    def command(self, verb, routes, *options):
        """`routes` is a list of items, or YAML."""
        (self.data / "routes.yaml").write_text(routes if isinstance(routes, str) else json.dumps(routes, indent=1))
        defines = [f"grpc={self.port}", f"peer={self.peer_port}", "drom.http.host=127.0.0.1", "drom.http.port={{port:0}}"]
        if not re.search("protoFile|descriptorSet", str(routes)):
            defines.append(f"camel.component.grpc.protoFile={HERE}/shop.proto")
        return [PROGRAM, verb, str(self.data / "routes.yaml"), *(word for one in defines for word in ("-D", one)), *options]

    def start(self, *routes, options=()):
        routes = [*routes, route("platform-http:/idle", {"log": "idle"})]
        self.drom = Service(self.command("run", routes, "--management-port", str(self.management), *options), str(self.data))
        self.addCleanup(lambda: self.assertEqual(self.drom.terminate(), 0, self.drom.log()))
        self.logged("listening on")
        return services.OrdersStub(self.channel())

    def channel(self, credentials=None):
        address, options = f"127.0.0.1:{self.port}", [("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1)]
        return self.enterContext(
            grpc.secure_channel(address, credentials, options) if credentials else grpc.insecure_channel(address, options)
        )

    def serve(self, credentials=None):
        peer, self.server = Peer(), grpc.server(ThreadPoolExecutor(8))
        services.add_OrdersServicer_to_server(peer, self.server)
        self.server.add_secure_port(f"127.0.0.1:{self.peer_port}", credentials or grpc.insecure_server_credentials())
        self.server.start()
        self.addCleanup(self.server.stop, 0)
        return peer

    def logged(self, text):
        self.drom.until(lambda: text in self.drom.log(), text)

    def page(self, path):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.management}{path}", timeout=PATIENCE_S) as answer:
            return answer.read().decode()

    def measured(self, line):
        self.drom.until(lambda: line in self.page("/metrics").splitlines(), line)

    def fails(self, code, call, *arguments, **options):
        with self.assertRaises(grpc.RpcError) as caught:
            call(*arguments, **options)
        self.assertEqual(caught.exception.code(), code, caught.exception.details())
        return caught.exception.details()

    def certificate(self, name, address="127.0.0.1"):
        """Writes NAME.pem, NAME.key, and NAME.locked with the password `open`. Returns key and certificate."""
        for command in (f"req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={name} "
                        f"-addext subjectAltName=IP:{address} -keyout {name}.key -out {name}.pem",
                        f"pkey -in {name}.key -aes128 -passout pass:open -out {name}.locked"):
            subprocess.run(["openssl", *command.split()], cwd=self.data, check=True, capture_output=True)
        return (self.data / f"{name}.key").read_bytes(), (self.data / f"{name}.pem").read_bytes()

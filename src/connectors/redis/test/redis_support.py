"""Real Redis servers and running route files, for the tests beside this file."""
import http.client
import itertools
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import unittest

from rig import Process, until_equal
from service import PATIENCE_S, Service, data_folder, free_port

PROGRAM = os.path.abspath(sys.argv[1])
PREFIX = os.environ.get("DROM_PREFIX_REDIS") or None  # a conda prefix with Redis or Valkey, instead of Debian's package
SERVER = shutil.which("redis-server", path=PREFIX and PREFIX + "/bin") or (PREFIX and shutil.which(PREFIX + "/bin/valkey-server"))


def fails(body, kind):
    return {"filter": {"simple": f"${{body}} == '{body}'", "steps": [{"throwException": {"exceptionType": kind, "message": "no"}}]}}


class Refused(Exception):
    pass


def read_reply(stream):
    line = stream.readline().decode()
    if not line:
        raise ConnectionResetError
    kind, rest = line[0], line[1:-2]
    if kind == "-":
        raise Refused(rest)
    if kind in "+:":
        return rest if kind == "+" else int(rest)
    if rest == "-1":
        return None
    if kind == "*":
        return [read_reply(stream) for _ in range(int(rest))]
    return stream.read(int(rest) + 2)[:-2].decode(errors="surrogateescape")


def pairs(words):
    return dict(zip(words[::2], words[1::2], strict=True))


class Redis(Process):
    """A server of one test. Calling it runs a command."""

    def __init__(self, case, *settings, sentinel=False):
        self.case, self.port = case, free_port()
        self.address = f"127.0.0.1:{self.port}"
        self.folder = folder = case.new_folder()
        lines = ["bind 127.0.0.1", f"port {self.port}", f"dir {folder}", 'save ""', "repl-diskless-sync-delay 0"]
        (folder / "conf").write_text("\n".join([*lines, *settings]))
        super().__init__(["setpriv", "--pdeathsig", "KILL", SERVER, folder / "conf", *["--sentinel"] * sentinel], folder / "log")
        case.addCleanup(self.kill)
        self.start()

    def start(self):
        super().start()
        self.case.until(lambda: self("PING"), "PONG")

    def __call__(self, *words):
        words = [word if isinstance(word, bytes) else str(word).encode() for word in words]
        with socket.create_connection(("127.0.0.1", self.port), PATIENCE_S) as link, link.makefile("rb") as stream:
            link.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words))
            return read_reply(stream)

    def list(self, key):
        return self("LRANGE", key, 0, -1)

    def entries(self, key):
        return [pairs(fields) for _, fields in self("XRANGE", key, "-", "+")]


class Drom(Service):
    def page(self, path):
        port = re.findall(r"management listening on http://[\d.]+:(\d+)", self.log())[-1]
        link = http.client.HTTPConnection("127.0.0.1", int(port), timeout=PATIENCE_S)
        try:
            link.request("GET", path)
            return link.getresponse().read().decode()
        finally:
            link.close()

    def ready(self):
        return json.loads(self.page("/health/ready"))["status"] == "UP"

    def metric(self, name):
        return [float(value) for value in re.findall(rf"^{name}{{.*}} (\S+)$", self.page("/metrics"), re.M)]

    def post(self, path, body="", **headers):
        return self.request("POST", "/" + path, body, headers)[2].decode(errors="replace")


def uri(command, **options):
    return f"redis:default?command={command}" + "".join(f"&{name}={value}" for name, value in options.items())


def to(command, **options):
    return {"to": uri(command, **options)}


def route(source, *steps):
    return {"from": {"uri": source, "steps": steps}}


def served(path, *steps):
    """Replies with the body, or with the text of the error."""
    catch = {"exception": ["java.lang.Exception"], "steps": [{"setBody": {"simple": "failed: ${exception.message}"}}]}
    return route("platform-http:/" + path, {"doTry": {"steps": steps, "doCatch": [catch]}})


def bean(name, kind, **properties):
    return {"beans": [{"name": name, "type": kind, "properties": properties}]}


OUT = to("RPUSH", key="out")
# Tells that a message has begun, and holds it until the list `gate` has an element.
GATE = [{"to": {"uri": target, "variableReceive": "ignored"}}
        for target in (uri("RPUSH", key="begun"), uri("BRPOPLPUSH", key="gate", destination="gate", timeout=0))]


class Case(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(data_folder()))
        self.numbers = itertools.count()
        self.redis = Redis(self)

    def new_folder(self):
        folder = self.folder / str(next(self.numbers))
        folder.mkdir()
        return folder

    def write(self, items, name="routes.yaml"):
        file = self.new_folder() / name
        file.write_text(items if isinstance(items, str) else json.dumps(items, indent=1))
        return file

    def start(self, *items, files=(), data=None, **connection):
        cache = bean("cache", "drom.redis", **(connection or {"host": self.redis.address}))
        file = self.write([cache, route("platform-http:/up", {"log": "up"}), *items])
        drom = Drom([PROGRAM, "run", file, *files, "-D", "drom.http.port={{port}}", "--management-port", "0"],
                    data or file.parent)
        self.addCleanup(drom.kill)
        return drom

    def drom(self, *arguments):
        done = subprocess.run([PROGRAM, *arguments], capture_output=True, text=True, timeout=5 * PATIENCE_S, check=False)
        return done.returncode, done.stdout + done.stderr

    def until(self, look, expected=True):
        until_equal(look, expected, (OSError, Refused, IndexError))

    def until_list(self, key, expected):
        self.until(lambda: self.redis.list(key), list(expected))


def main():
    if not SERVER:
        print("redis-server is not installed")
        sys.exit(1 if os.environ.get("DROM_CI") else 77)
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])

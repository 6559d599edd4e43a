"""A real NATS server, nats-py on its other side, and running route files, for the tests beside this file."""

import asyncio
import importlib
import itertools
import json
import os
import pathlib
import shutil
import subprocess
import sys
import threading
import unittest

from rig import Process, until_equal
from service import PATIENCE_S, Service, data_folder, free_port

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[3]
SERVER = shutil.which("nats-server", path=os.environ["PATH"] + ":/usr/sbin")
SKIPPED = 1 if os.environ.get("DROM_CI") else 77
if not SERVER:
    print("nats-server is not installed")
    sys.exit(SKIPPED)
if "DROM_NATS_PYTHON" not in os.environ:
    made = subprocess.run([ROOT / "tests/support/python_env.sh", HERE / "requirements.txt"], stdout=subprocess.PIPE, text=True, check=False)
    if made.returncode != 0:
        sys.exit(SKIPPED)
    python = made.stdout.strip()
    os.execve(python, [python, "-B", *sys.argv], {**os.environ, "DROM_NATS_PYTHON": "1"})

PROGRAM = os.path.abspath(sys.argv.pop(1))
nats = importlib.import_module("nats")
signing = importlib.import_module("nacl.signing")
LOOP = asyncio.new_event_loop()
threading.Thread(target=LOOP.run_forever, daemon=True).start()


def wait(coroutine):
    return asyncio.run_coroutine_threadsafe(coroutine, LOOP).result(PATIENCE_S)


async def ignore(_):
    pass


class Nats:
    """A server of one test. Without `settings`, nats-py is connected to it."""

    def __init__(self, case, settings=None):
        self.case, self.port, self.client = case, free_port(), None
        self.address, self.folder = f"127.0.0.1:{self.port}", case.new_folder()
        self.server = Process(["setpriv", "--pdeathsig", "KILL", SERVER, "-c", self.folder / "conf"], self.folder / "log")
        case.addCleanup(self.kill)
        self.start(settings)

    def start(self, settings=None):
        (self.folder / "conf").write_text(f'listen: "{self.address}"\n' + (settings or f'jetstream {{store_dir: "{self.folder}"}}'))
        (self.folder / "log").write_text("")
        self.server.start().until_match("Server is ready")
        if not settings:
            self.client = wait(nats.connect("nats://" + self.address, allow_reconnect=False, error_cb=ignore, connect_timeout=PATIENCE_S))

    def kill(self):
        if self.client:
            wait(self.client.close())
        self.client = None
        self.server.kill()

    def request(self, subject, body="", headers=None):
        return wait(self.client.request(subject, body.encode(), PATIENCE_S / 2, headers=headers))

    def api(self, operation, **request):
        return json.loads(self.request("$JS.API." + operation, json.dumps(request) if request else "").data)

    def stream(self, name, **config):
        self.case.assertNotIn("error", self.api("STREAM.CREATE." + name, name=name, **config))

    def add(self, bodies, subject="in", **headers):
        for body in bodies:
            self.case.assertNotIn(b"error", self.request(subject, body, headers or None).data)

    def stored(self, name):
        state = self.api("STREAM.INFO." + name)["state"]
        numbers = range(state["first_seq"], state["last_seq"] + 1) if state["messages"] else ()
        return [wait(self.client.jetstream(timeout=PATIENCE_S).get_msg(name, number)) for number in numbers]

    def bodies(self, name):
        return [(message.data or b"").decode() for message in self.stored(name)]

    def consumer(self):
        return self.api("CONSUMER.INFO.in.g")

    def listen(self, subject, answer=None):
        """Returns the list that collects the messages."""
        seen = []

        async def take(message):
            seen.append(message)
            if answer:
                await self.client.publish(message.reply, answer(message.data), headers={"by": "python"})

        wait(self.client.subscribe(subject, cb=take))
        wait(self.client.flush())
        return seen


def query(**options):
    return "&".join(f"{name}={value}" for name, value in options.items())


def core(subject, **options):
    return f"nats:{subject}?" + query(**{"servers": "{{nats}}", **options})


def stream(subject, **options):
    return core(subject, jetstreamEnabled="true", **options)


def source(**options):
    return stream("in", durableName="g", **options)


def route(uri, *steps):
    return {"from": {"uri": uri, "steps": steps}}


def fails(body, kind):
    return {"filter": {"simple": f"${{body}} == '{body}'", "steps": [{"throwException": {"exceptionType": kind, "message": "no"}}]}}


def served(path, *steps):
    """Replies with the body, or with the text of the error."""
    catch = {"exception": ["java.lang.Exception"], "steps": [{"setBody": {"simple": "failed: ${exception.message}"}}]}
    return route("platform-http:/" + path, {"doTry": {"steps": steps, "doCatch": [catch]}})


class Drom(Service):
    def post(self, path, body="", **headers):
        return self.request("POST", "/" + path, body, headers)[2].decode(errors="replace")


class Case(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(data_folder()))
        self.numbers = itertools.count()

    def new_folder(self):
        folder = self.folder / str(next(self.numbers))
        folder.mkdir()
        return folder

    def write(self, items):
        file = self.new_folder() / "routes.yaml"
        file.write_text(items if isinstance(items, str) else json.dumps(items, indent=1))
        return file

    def start(self, *items, files=(), data=None, arguments=()):
        file = self.write([route("platform-http:/up", {"log": "up"}), *items])
        drom = Drom(
            [PROGRAM, "run", file, *files, "-D", "drom.http.port={{port}}", "-D", "nats=" + self.nats.address, *arguments],
            data or file.parent,
        )
        self.addCleanup(drom.kill)
        return drom

    def command(self, verb, *items):
        done = subprocess.run(
            [PROGRAM, verb, self.write(list(items)), "-D", "nats=" + self.nats.address],
            capture_output=True,
            text=True,
            timeout=5 * PATIENCE_S,
            check=False,
        )
        return done.stdout + done.stderr

    def until(self, look, expected=True):
        until_equal(look, expected, (OSError, KeyError, nats.errors.Error), 0.03)

    def until_logged(self, drom, text):
        self.until(lambda: text in drom.log())

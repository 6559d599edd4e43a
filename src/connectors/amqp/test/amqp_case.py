"""The fixture of the tests of amqp: the program with routes, and Proton's Python client on the other side."""
import json
import os
import subprocess
import unittest
import urllib.error
import urllib.request
import uuid

from proton import Message, symbol
from proton.reactor import LinkOption
from proton.utils import BlockingConnection
from service import PATIENCE_S, Service, data_folder, free_port

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../../.."))
FAIL = {"throwException": {"exceptionType": "java.io.IOException", "message": "not now"}}
POISON = {"throwException": {"exceptionType": "data", "message": "never"}}


def route(source, *steps):
    return {"from": {"uri": source, "steps": [{"to": step} if isinstance(step, str) else step for step in steps]}}


def when(condition, *steps):
    return {"filter": {"simple": condition, "steps": list(steps)}}


def body(text):
    return {"setBody": {"simple": text}}


def header(name, text):
    return {"setHeader": {"name": name, "simple": text}}


def door(path, *steps):
    """An HTTP source that expects no reply from its targets."""
    return route("platform-http:/" + path, {"setExchangePattern": "InOnly"}, {"convertBodyTo": "String"}, *steps)


class AsQueue(LinkOption):
    def apply(self, link):
        (link.source if link.is_receiver else link.target).capabilities.put_object(symbol("queue"))


class Case(unittest.TestCase):
    """In routes, @ stands for a name prefix that is unique to the test."""
    program = ""
    variable = ""
    prefix = ""

    def setUp(self):
        if self.variable not in os.environ and "DROM_CI" not in os.environ:
            self.skipTest(self.variable + " is not set")
        self.url = "amqp://127.0.0.1:" + os.environ[self.variable].rstrip("/").rsplit(":", 1)[1]
        self.name = "t" + uuid.uuid4().hex[:10] + "."
        self.data = self.enterContext(data_folder())
        self.peer = BlockingConnection(self.url, timeout=PATIENCE_S, allowed_mechs="ANONYMOUS")
        self.addCleanup(self.peer.close)
        self.senders, self.receivers = {}, {}

    def command(self, items, url=None):
        path = os.path.join(self.data, "routes.yaml")
        with open(path, "w") as file:
            text = items if isinstance(items, str) else json.dumps([*items, door("unused")])
            file.write(text.replace("@", self.name))
        self.management = free_port()
        return [self.program, "run", path, "--management-port", str(self.management), "-D", f"drom.http.port={{{{port:{free_port()}}}}}",
                "-D", "drom.http.host=127.0.0.1", "-D", "camel.component.amqp.brokerUrl=" + (url or self.url)]

    def start(self, *items, text=None, url=None, ready=True):
        self.service = Service(self.command(text or items, url), self.data)
        self.addCleanup(self.service.kill)
        if ready:
            self.service.until(lambda: self.page("health/ready")[0] == 200, "ready")
        return self.service

    def stop(self):
        self.assertEqual(self.service.terminate(), 0, self.service.log())

    def refused(self, item, words):
        ended = subprocess.run(self.command([item]), capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertGreater(ended.returncode, 0)
        self.assertIn(words, ended.stdout + ended.stderr)

    def page(self, path):
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.management}/{path}", timeout=PATIENCE_S) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()
        except OSError:
            return 0, ""

    def counted(self, name, count):
        line = f'drom_amqp_{name}{{broker="{self.url[7:]}"}} {count}\n'
        self.service.until(lambda: line in self.page("metrics")[1], line)

    def logged(self, words):
        self.service.until(lambda: words in self.service.log(), words)

    def post(self, path, text, headers=None, status=200):
        got, _, answer = self.service.request("POST", "/" + path, text, headers)
        self.assertEqual(got, status, self.service.log())
        return answer.decode()

    def put(self, queue, *bodies, **fields):
        if queue not in self.senders:
            self.senders[queue] = self.peer.create_sender(self.prefix + self.name + queue, name="to" + queue, options=AsQueue())
        for one in bodies:
            self.senders[queue].send(Message(body=one, durable=True, **fields))

    def get(self, queue):
        if queue not in self.receivers:
            address = queue if queue.endswith("DLQ") else self.prefix + self.name + queue
            self.receivers[queue] = self.peer.create_receiver(address, credit=100, options=AsQueue())
        try:
            message = self.receivers[queue].receive()
        except Exception as error:
            raise AssertionError(self.service.log()) from error
        self.receivers[queue].accept()
        return message

    def bodies(self, queue, count):
        return [self.get(queue).body for _ in range(count)]

    def assert_empty(self, queue):
        self.put(queue, "end")
        self.assertEqual(self.get(queue).body, "end")

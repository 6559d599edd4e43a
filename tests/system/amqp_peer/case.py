"""Runs `drom` against a mock peer. The program is the first argument of the test."""

import json
import os
import ssl
import subprocess
import sys
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from service import Service, data_folder, free_port

QUICKSTART = Path(__file__).parents[3] / "examples/quickstart/orders.yaml"
TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"


def route(source, *steps):
    return {"from": {**({"uri": source} if isinstance(source, str) else source), "steps": list(steps)}}


def when(condition, *steps):
    return {"filter": {"simple": condition, "steps": list(steps)}}


def throw(kind="data", message="no good"):
    return {"throwException": {"exceptionType": kind, "message": message}}


def body(text):
    return {"setBody": {"simple": text}}


def trying(path, *steps):
    """A route at /path that answers an error as "KIND: all that it says"."""
    caught = {"exception": "java.lang.Exception", "steps": [body("${exception.kind}: ${exception.stacktrace}")]}
    return route("platform-http:/" + path, {"doTry": {"steps": list(steps), "doCatch": [caught]}})


# Holds an exchange until the test calls open_gate().
GATE = {"loop": {"doWhile": True, "simple": "${variable.global:open} == null", "steps": [{"delay": {"constant": 20}}]}}


class PeerCase(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))

    def serve(self, peer, tls=None):
        self.peer = peer.start(tls=tls)
        self.addCleanup(peer.stop)
        self.addCleanup(lambda: self.assertEqual(peer.violations, []))

    def fetch(self, script: str, packages: str) -> str:
        """The folder of a foreign client, from this script of tests/support."""
        done = subprocess.run([Path(__file__).parents[2] / "support" / script, packages], capture_output=True, text=True)
        if done.returncode != 0:
            (self.fail if os.environ.get("DROM_CI") else self.skipTest)(f"{script} cannot fetch {packages}: {done.stderr}")
        return done.stdout.strip()

    def certificate(self):
        """The context of a server, and the file that a client must trust."""
        key, public = str(self.folder / "key.pem"), str(self.folder / "public.pem")
        command = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=mock -addext subjectAltName=IP:127.0.0.1"
        subprocess.run([*command.split(), "-keyout", key, "-out", public], check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(public, key)
        return context, public

    def write(self, items, text=""):
        file = self.folder / "routes.yaml"
        file.write_text(text + "".join(f"- {json.dumps(one, ensure_ascii=False)}\n" for one in items))
        return str(file)

    def validate(self, *items):
        done = subprocess.run([sys.argv[1], "validate", self.write(items)], capture_output=True, text=True, timeout=60)
        return done.returncode, done.stdout + done.stderr

    def refused(self, expected, *items):
        code, said = self.validate(*items)
        self.assertNotEqual(code, 0, expected)
        self.assertIn(expected, said)
        return said

    def start(self, *items, text="", arguments=()):
        gate = route("platform-http:/gate", {"setVariable": {"name": "global:open", "constant": "yes"}})
        self.management = free_port()
        settings = ["http.host=127.0.0.1", "http.port={{port}}", f"management.port={self.management}"]
        command = [sys.argv[1], "run", self.write([*items, gate], text), *(f"-Ddrom.{one}" for one in settings)]
        self.drom = Service([*command, *arguments], str(self.folder))
        self.addCleanup(self.drom.kill)
        return self.drom

    def open_gate(self):
        self.post("/gate")

    def post(self, path, content="x", **headers):
        status, _, answer = self.drom.request("POST", path, content, {"Content-Type": "application/json", **headers})
        return status, answer.decode()

    def until(self, condition):
        self.drom.until(lambda: self.peer.violations or condition(), "the awaited state")

    def until_logged(self, text):
        self.drom.until(lambda: text in self.drom.log(), text)

    def page(self, path):
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.management}{path}", timeout=60) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as refusal:
            return refusal.code, refusal.read().decode()

    def metric(self, name):
        return sum(float(line.split()[-1]) for line in self.page("/metrics")[1].splitlines() if line.startswith(name))

    def carry_quickstart(self, target, source, waiting):
        """Puts the peer between the relay and the inbox, cuts it off and kills the program. Each order ships once."""
        text = QUICKSTART.read_text()
        for old, new in (
            ("to: direct:shipping", f"to: {json.dumps(target)}"),
            ("key=${header.orderId}", "key=${header.orderId}&headers=orderId"),
            ("header[outbox.eventId]", "header.eventId"),
            ("header[outbox.key]", "header.orderId"),
            ("uri: outbox:orders", "uri: outbox:orders?lease=2s&initialDelay=20ms"),
        ):
            self.assertIn(old, text)
            text = text.replace(old, new)
        receive = route(source, {"log": "trace ${header.traceparent}"}, {"to": "direct:shipping"})
        self.start(receive, text=text)
        for number in range(30):
            self.assertEqual(self.post("/orders", '{"customer": "c", "item": "i"}', traceparent=TRACE)[0], 201)
            if number == 10:
                self.until(lambda: self.drom.json("/stats")["shipments"] > 0)
                self.peer.cut()
            if number == 20:
                self.drom.kill()
                self.start(receive, text=text)
        self.until(lambda: self.drom.json("/stats")["outbox_unsent"] == 0 and not waiting())
        self.assertEqual(self.drom.json("/stats"), {"orders": 30, "outbox_unsent": 0, "shipments": 30, "inbox": 30})
        self.assertIn(f"trace {TRACE}", self.drom.log())
        self.assertEqual(self.drom.terminate(), 0)


def main():
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])

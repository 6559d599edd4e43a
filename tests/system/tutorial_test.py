"""The tutorial and the guide to webhooks, run as a reader pastes them. Argument: the program `drom`."""
import os
import runpy
import subprocess
import sys
import time
import unittest
from pathlib import Path
from unittest import mock

from http_mock import HttpMock
from rig import Process, until
from service import PATIENCE_S, data_folder, free_port

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "docs"))
from pages import ROOT, write
from transcript import Reader

PROGRAM = ""
TUTORIAL = ROOT / "docs/guide/tutorial.md"
WEBHOOKS = ROOT / "docs/guide/webhooks.md"
SIGNER = """
- from:
    uri: timer:once?repeatCount=1&delay=0
    steps:
      - setBody: { constant: '{"item": "th\u00e9"}' }
      - to: { uri: "webhook:http://127.0.0.1:{{port}}/", parameters: { secret: "{{secret}}", allowPrivateAddresses: true } }
"""


class Pages(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))
        # In the user's own runtime directory, `drom dlq retry` would find the user's processes.
        self.environment = {**os.environ, "PATH": os.path.dirname(PROGRAM) + ":" + os.environ["PATH"], "LC_ALL": "C",
                            "XDG_RUNTIME_DIR": str(self.folder), "PSQLRC": os.devnull}

    def follow(self, text, *ports, patience_s=PATIENCE_S):
        with Reader(self.folder, self.environment, patience_s) as reader:
            self.assertEqual(reader.follow(text, {port: free_port() for port in ports}), text.count("\n$ "))

    def test_the_tutorial(self):
        if not os.environ.get("DROM_TEST_POSTGRES"):
            (self.fail if os.environ.get("DROM_CI") else self.skipTest)("DROM_TEST_POSTGRES is not set")
        server = dict(pair.split("=") for pair in os.environ["DROM_TEST_POSTGRES"].split())
        self.environment.update(PGHOST=server["host"], PGPORT=server["port"], PGUSER=server["user"])
        self.addCleanup(subprocess.run, ["dropdb", "--if-exists", "--force", "tutorial"], env=self.environment, capture_output=True)
        self.follow(TUTORIAL.read_text(), 8080, 8081, 8090)

    def test_the_guide_to_webhooks(self):
        # The second half has no transcript; the test `docs` runs its examples.
        self.follow(WEBHOOKS.read_text().partition("## Endpoints of customers")[0], 8080, 9001, 9002)

    def test_a_wrong_page_fails(self):
        for commands in "$ echo 1\n2", "$ echo 1", "$ false", "$ cat a.txt\n# b.txt", "$ exit":
            with self.subTest(commands), self.assertRaisesRegex(AssertionError, r"^\$ "):
                self.follow(f"```text\n# a.txt\n```\n```console\n{commands}\n```\n", patience_s=0.2 if "cat" in commands else PATIENCE_S)

    def delivery(self, secret):
        """Headers and body of a real webhook."""
        got = []
        (self.folder / "signer.yaml").write_text(SIGNER, encoding="utf-8")
        server = self.enterContext(HttpMock(lambda request: got.append((request.headers, request.body)) or 204))
        command = [PROGRAM, "run", self.folder / "signer.yaml", "-D", f"port={server.server_port}", "-D", f"secret={secret}"]
        with Process(command, self.folder / "signer.log"):
            return until(lambda: got, "the webhook")[0]

    def test_the_verifier_takes_either_secret_and_nothing_else(self):
        write(WEBHOOKS, self.folder)
        is_authentic = runpy.run_path(str(self.folder / "receiver.py"))["is_authentic"]
        old, new, other = ("whsec_" + letter * 32 for letter in "abc")
        headers, body = self.delivery(f"{old} {new}")
        self.assertEqual([is_authentic(secret, headers, body) for secret in (old, new, other)], [True, True, False])
        self.assertFalse(is_authentic(old, headers, body + b" "))
        for name in "webhook-id", "webhook-timestamp", "webhook-signature":
            for value in "", "\u00e9", str(int(headers["webhook-timestamp"]) + 1):
                self.assertFalse(is_authentic(old, {**headers, name: value}, body), (name, value))
        with mock.patch("time.time", return_value=time.time() + 301):
            self.assertFalse(is_authentic(old, headers, body))


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv[1])
    unittest.main(argv=sys.argv[:1])

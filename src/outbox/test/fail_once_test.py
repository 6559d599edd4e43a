"""--fail-once on the command line. Argument: the program `drom`."""
import subprocess
import sys
import unittest
from pathlib import Path

from service import PATIENCE_S, data_folder

PROGRAM = ""
CARELESS = """
inline: |
  - beans: [{ name: db, type: drom.sqlite, properties: { file: "{{test.dir}}/db" } }]
  - from: { uri: "outbox:events", steps: [to: "mock:shipped"] }
tests:
  - name: ships once
    do: [send: { to: "outbox:events", body: a }]
    expect: { mocks: { shipped: { count: 1 } } }
"""


class FailOnce(unittest.TestCase):
    def expect(self, code, said, verb, text, *options):
        with data_folder() as folder:
            Path(folder, "file.yaml").write_text(text)
            done = subprocess.run([PROGRAM, verb, f"{folder}/file.yaml", *options], capture_output=True, text=True, timeout=PATIENCE_S)
        self.assertIn(said, done.stdout + done.stderr)
        self.assertEqual(done.returncode, code)

    def test_it_finds_a_consumer_without_an_inbox(self):
        self.expect(0, "1 passed", "test", CARELESS)
        self.expect(1, "shipped", "test", CARELESS, "--fail-once", "outbox.sent")

    def test_a_failure_that_cannot_happen_is_reported(self):
        self.expect(1, "no outbox relay has sent", "test", CARELESS + "  - { name: idle, failOnce: outbox.sent }")
        self.expect(64, "no route reads an outbox", "run", "- from: { uri: 'direct:a', steps: [log: a] }", "--fail-once", "outbox.sent")

    def test_an_unknown_point_is_refused(self):
        self.expect(64, "outbox.sent", "run", "", "--fail-once", "outbox.send")
        self.expect(78, "expected outbox.sent", "test", CARELESS + "    failOnce: sent")


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()

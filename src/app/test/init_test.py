"""`drom init` and `drom health` as a new user runs them. The test `first_commands` runs the commands that the templates tell of,
and `install_consumer` builds the C++ one. Argument: the program `drom`."""
import json
import os
import re
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from service import PATIENCE_S, Service, data_folder, free_port

PROGRAM = ""
EXAMPLES = Path(__file__).resolve().parents[3] / "examples"
TEMPLATES = {"outbox": "quickstart", "webhooks": "webhooks", "customer-webhooks": "customer_webhooks", "saga": "booking",
             "rest-api": "rest_api", "table-capture": "table_capture", "partner-files": "partner_files", "cpp": "quickstart_cpp"}


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))

    def drom(self, *words, code=0, **variables):
        ran = subprocess.run([PROGRAM, *words], cwd=self.folder, capture_output=True, text=True, timeout=PATIENCE_S,
                             env={**os.environ, "XDG_RUNTIME_DIR": str(self.folder), **variables})
        self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        return ran.stdout + ran.stderr

    def start(self, project, *options):
        service = Service(["env", "-C", str(self.folder / project), f"XDG_RUNTIME_DIR={self.folder}", PROGRAM, "run", ".",
                           "-D", "drom.http.port={{port}}", *options], str(self.folder))
        self.addCleanup(service.kill)
        return service


class Init(Case):
    def test_each_template_is_its_example_and_works_in_its_new_folder(self):
        self.assertEqual(re.findall(r"^  (\S+) +\w", self.drom("init", code=64), re.M), ["relay", *TEMPLATES])
        for name, example in TEMPLATES.items():
            with self.subTest(name):
                project = self.folder / "my projects" / name
                self.assertIn(f"cd 'my projects/{name}'", self.drom("init", name, f"my projects/{name}"))
                written = {file.name: file.read_text() for file in project.iterdir()}
                for file in (EXAMPLES / example).iterdir():
                    if file.is_file() and not file.name.endswith("_test.py"):
                        self.assertEqual(written[file.name], file.read_text().replace("../../docs/reference/routes.", "drom.")
                                         .replace("../../docs/reference/tests.", "drom-test."))
                self.assertIn("README.md", written)
                self.assertNotIn("../", "".join(text for file, text in written.items() if file != "drom.schema.json"))
                if name == "cpp":
                    continue
                self.assertIn("$schema=drom.schema.json", "".join(written.values()))
                self.assertIn("$schema", json.loads(written["drom.schema.json"]))
                self.assertNotIn("warning", self.drom("validate", project))
                self.drom("test", project)
                if name in ("table-capture", "partner-files"):  # tests of their own run them on servers
                    continue
                self.assertIn("no problems found", self.drom("doctor", project, "-D", "drom.http.port=0", "--stub", "webhook"))
                self.assertEqual(self.start(project).terminate(), 0)

    def test_a_relay_for_each_choice(self):
        choices = {option: names.split(", ") for option, names in re.findall(r"^  (--\w+)  +(\w+, .*)", self.drom("init", "--help"), re.M)}
        self.assertEqual(list(choices), ["--database", "--framework", "--target"])
        projects = set()
        for option, names in choices.items():
            for name in names:
                with self.subTest(name):
                    self.drom("init", "relay", name, option, name)
                    self.drom("test", name)
                    self.assertNotIn("warning", self.drom("validate", name))
                    text = {str(file.relative_to(self.folder / name)): file.read_text() for file in (self.folder / name).rglob("*.*")}
                    for path in re.findall(r"`(\w+/[\w./]*)`", text["README.md"]):
                        self.assertTrue((self.folder / name / path).exists(), path)
                    self.assertEqual(name == "webhook" or option != "--target", "HOOK_SECRET" in text["README.md"] + text["relay.yaml"])
                    projects.add(str(sorted(text.items())))
        self.assertEqual(len(projects), sum(map(len, choices.values())) - 2)  # the defaults are one project
        for table in (EXAMPLES / "frameworks").rglob("*.sql"):
            if "outbox" in str(table.relative_to(EXAMPLES)):
                self.assertEqual(table.read_text(), (self.folder / "sql/sql/outbox.sql").read_text(), table)

        self.drom("init", "relay", "my", "--database", "mysql", "--framework", "go")
        self.assertIn("(`key`, type, payload, headers) VALUES (?, ?, ?, ?)", (self.folder / "my/go/outbox/outbox.go").read_text())
        self.assertIn("ENGINE=InnoDB", (self.folder / "my/go/migrations/0001_outbox.up.sql").read_text())
        self.assertIn("one of sql, django", self.drom("init", "relay", "x", "--framework", "rails", code=64))
        self.assertIn("no files for drizzle", self.drom("init", "relay", "x", "--framework", "drizzle", "--database", "sqlite", code=64))
        self.assertIn("only the template relay", self.drom("init", "saga", "x", "--target", "kafka", code=64))

    def test_the_printed_commands_first_make_what_the_service_needs(self):
        def printed(name):
            return self.drom("init", name, name).partition("Next:\n")[2].splitlines()

        self.assertEqual(printed("relay"), ["  cd relay", "  drom test .", "  drom run . --dev --console"])
        self.assertEqual(printed("partner-files")[2:], ["  ssh-keygen -t ed25519 -N '' -f id_ed25519",
                                                        "  ssh-keyscan -p 2222 localhost > known_hosts", "  drom run . --dev --console"])

    def test_no_file_is_replaced(self):
        (self.folder / ".gitignore").write_text("mine")
        (self.folder / "README.md").symlink_to("elsewhere")
        self.assertIn("already has README.md", self.drom("init", "saga", ".", code=73))
        self.assertEqual(sorted(os.listdir(self.folder)), [".gitignore", "README.md"])
        (self.folder / "README.md").unlink()
        self.drom("init", "saga", ".")
        self.assertEqual((self.folder / ".gitignore").read_text(), "mine")
        self.assertIn("cannot create", self.drom("init", "saga", "README.md/below", code=73))
        self.assertIn("no template 'sage'", self.drom("init", "sage", "other", code=64))
        self.assertIn("DIR is required", self.drom("init", "saga", code=64))


class Health(Case):
    def test_live_ready_frozen_and_gone(self):
        (self.folder / "routes.yaml").write_text(f"""
- from: {{ uri: "platform-http:/", steps: [log: a] }}
- route: {{ id: late, from: {{ uri: "redis:127.0.0.1:{free_port()}?command=BLMOVE&key=a", steps: [log: a] }} }}
""")
        port = str(free_port())
        service = self.start(".", "-D", "drom.http.host=127.0.0.1", "--management-port", port)
        self.assertEqual(self.drom("health"), "UP\n")
        self.assertRegex(self.drom("health", "--ready", code=1), "^DOWN: route:late: ")
        nowhere = self.enterContext(data_folder())
        self.assertEqual(self.drom("health", XDG_RUNTIME_DIR=nowhere, DROM_MANAGEMENT_PORT=port), "UP\n")
        service.process.send_signal(signal.SIGSTOP)
        self.assertIn("DOWN", self.drom("health", "--url", "http://127.0.0.1:" + port, code=1))
        service.kill()
        self.drom("health", code=1)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop())
    unittest.main(verbosity=2)

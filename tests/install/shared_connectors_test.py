"""The form that -DDROM_CONNECTORS=shared builds. Arguments: that program, and the static one."""
import os
import re
import shutil
import subprocess
import sys
import unittest
import uuid
from pathlib import Path
from urllib.parse import urlsplit

from service import Service, data_folder

STATIC, CORE = Path(sys.argv.pop()), Path(sys.argv.pop())
MODULE = "lib/drom/libdrom-rabbitmq.so"
ROUTES = """
- from:
    uri: platform-http:/send
    steps:
      - setHeader: {name: a, constant: b}
      - to: {uri: "{{target}}", pattern: InOnly}
- from:
    uri: "{{source}}"
    steps:
      - log: got ${body}
"""


class SharedConnectors(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))
        self.routes = self.folder / "routes.yaml"
        self.routes.write_text(ROUTES)

    def loaded_for(self, target, source):
        service = Service([CORE, "run", self.routes, "-D", f"target={target}", "-D", f"source={source}",
                           "-D", "drom.http.port={{port}}", "-D", "drom.http.host=127.0.0.1"], str(self.folder))
        self.addCleanup(service.kill)
        service.until(lambda: service.request("POST", "/send", "hello") and "got hello" in service.log(), "delivery")
        maps = Path(f"/proc/{service.process.pid}/maps").read_text()
        self.assertEqual(service.terminate(), 0)
        return set(re.findall(r"libdrom-(\w+)", maps))

    def refusal(self, module):
        """What a copy of the program says about rabbitmq: when the connector's file has this content."""
        for folder in ("bin", "lib/drom"):
            (self.folder / folder).mkdir(parents=True)
        if module:
            (self.folder / MODULE).write_bytes(module)
        done = subprocess.run([shutil.copy(CORE, self.folder / "bin"), "validate", self.routes, "-D", "source=seda:a",
                               "-D", "target=rabbitmq:a?routingKey=b"], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 78, done.stderr)
        return done.stderr

    def test_unused_connectors_are_not_loaded(self):
        self.assertEqual(self.loaded_for("seda:a", "seda:a"), set())

    @unittest.skipUnless(os.environ.get("DROM_TEST_RABBITMQ") or os.environ.get("DROM_CI"), "no RabbitMQ")
    def test_a_used_connector_is_loaded_and_carries_a_message(self):
        name = uuid.uuid4().hex
        port = urlsplit(os.environ["DROM_TEST_RABBITMQ"]).port
        self.routes.write_text(ROUTES + f"- beans: [{{name: b, type: drom.rabbitmq, properties: {{addresses: '127.0.0.1:{port}'}}}}]")
        uri = f"rabbitmq:{name}?routingKey=k"
        self.assertEqual(self.loaded_for(uri, f"{uri}&queues={name}"), {"rabbitmq"})

    def test_all_connectors_load_and_have_the_options_of_the_static_form(self):
        for program in (CORE, STATIC):
            subprocess.run([program, "doc", "--write", self.folder / program.name], check=True)
        subprocess.run(["diff", "-rq", CORE.name, STATIC.name], cwd=self.folder, check=True)

    @unittest.skipUnless((CORE.parents[1] / "lib/drom/libdrom-amqp.so").exists(), "no AMQP connector")
    def test_a_bean_takes_constructor_arguments(self):
        self.routes.write_text(ROUTES + "- beans: [{name: b, type: drom.amqp, constructors: {0: 'amqp://127.0.0.1:1'}}]")
        subprocess.run([CORE, "validate", self.routes, "-D", "source=jms:a", "-D", "target=amqp:a"], check=True)

    def test_a_broker_is_known_as_a_source_of_stored_messages(self):
        self.routes.write_text("- from: {uri: 'rabbitmq:a?queues=b', steps: [{to: 'http://127.0.0.1:1/a?b=c'}, {to: 'seda:d'}]}")
        for program in (STATIC, CORE):
            done = subprocess.run([program, "validate", self.routes], capture_output=True, text=True, check=True)
            self.assertIn("the body of a stored message is not sent", done.stdout + done.stderr)

    def test_a_missing_connector_is_named(self):
        self.assertRegex(self.refusal(None), "this build was made without the component 'rabbitmq'")

    def test_a_damaged_file_is_named(self):
        self.assertRegex(self.refusal(b"text"), "rabbitmq cannot be loaded: .*libdrom-rabbitmq.so")

    def test_another_version_is_refused(self):
        version = re.search(rb"\d+\.\d+\.\d+", subprocess.check_output([CORE, "--version"]))[0]
        other = re.sub(rb"\d", b"9", version)
        module = (CORE.parents[1] / MODULE).read_bytes().replace(version + b"\0", other + b"\0")
        self.assertIn("libdrom-rabbitmq.so is of the version " + other.decode(), self.refusal(module))


if __name__ == "__main__":
    unittest.main(verbosity=2)

"""compose.yaml is valid, and its routes work in the image. The test suite's servers take the place of its other services."""
import json
import os
import subprocess
import unittest
from pathlib import Path

from container import ROOT, VERSION, ContainerTest, answering, ask, output
from kafka_topics import make_topic

POSTGRES = os.environ["DROM_TEST_POSTGRES"]


def service():
    return json.loads(output("docker-compose", "config", "--format", "json", cwd=ROOT))["services"]["drom"]


def setUpModule():
    make_topic("orders")
    make_topic("logins")


class Compose(ContainerTest):
    def test_the_file_is_valid_and_names_this_version(self):
        done = subprocess.run(["docker-compose", "config", "--quiet"], cwd=ROOT, capture_output=True, text=True, check=False)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertEqual(service()["image"], f"dromedary:{VERSION}")

    def test_an_order_is_shipped_through_postgresql_and_kafka(self):
        drom = service()
        output("psql", POSTGRES, "-c", "CREATE USER shop", "-c", "CREATE DATABASE shop OWNER shop")
        port = dict(pair.split("=") for pair in POSTGRES.split())["port"]
        env = drom["environment"] | {"KAFKA_BROKERS": os.environ["DROM_TEST_KAFKA"],
                                     "DATABASE_URL": drom["environment"]["DATABASE_URL"].replace("@postgres/", f"@database:{port}/")}
        self.assertEqual(env.keys(), drom["environment"].keys())
        # libpq looks the user up, so this is also the test of an id without a name.
        container = self.serve(env=env, user="1000680000:0", files={mount["target"]: Path(mount["source"]) for mount in drom["volumes"]})
        self.assertEqual(ask(8080, "/orders", '{"customer":"ada","item":"tea"}'), (201, '{"id":1,"customer":"ada","item":"tea"}'))
        self.assertEqual(ask(8080, "/orders", '{"customer":"ada"}')[0], 400)
        self.until(container, lambda: ask(8080, "/shipments") == (200, '[{"order_id":1,"item":"tea"}]'))
        self.assertEqual((done := container.execute("drom", "status")).returncode, 0, done)
        self.assertEqual((done := container.execute(*drom["healthcheck"]["test"][1:])).returncode, 0, done)
        self.assertEqual(container.stop(), 0, container.log)

    def test_kafka_takes_a_scram_login(self):
        for password, works in (("app-secret", True), ("wrong", False)):
            login = {"brokers": os.environ["DROM_TEST_KAFKA_SASL"], "securityProtocol": "SASL_PLAINTEXT", "saslAuthType": "SCRAM_SHA_256",
                     "saslUsername": "app", "saslPassword": password}
            container = self.serve(files=answering(f"to: {{ uri: 'kafka:logins', parameters: {json.dumps(login)} }}"))
            self.assertEqual(ask(8080, "/ask", "{}")[0] == 200, works, container.log)
            container.kill()


if __name__ == "__main__":
    unittest.main()

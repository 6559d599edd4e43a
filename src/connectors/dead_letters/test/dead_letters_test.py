"""Dead letters on real brokers: a message fails in a transaction, and a second route reads what was given up.
Argument: the program `drom`."""
import json
import os
import pathlib
import random
import sys
import unittest

from kafka_topics import make_topic
from service import Service, data_folder

PROGRAM = ""
ROUTES = r"""
- beans:
    - name: db
      type: drom.sqlite
      properties: { file: "{{data}}/shop.db", init: "create table if not exists seen (note text)" }
- from:
    uri: platform-http:/send
    steps: [to: { uri: "TO_IN", pattern: InOnly }]
- route:
    id: store
    from:
      uri: "FROM_IN"
      steps:
        - transacted:
            redeliveryPolicy: { maximumRedeliveries: 2, redeliveryDelay: 1ms }
            deadLetterUri: "TO_DEAD"
            steps:
              - to: "sql:insert into seen values ('{}')"
              - throwException: { exceptionType: rejected, message: "no stock for ${body}", id: check }
- from:
    uri: "FROM_DEAD"
    steps:
      - setBody:
          json:
            size: "${bodyAs(String).length()}"
            reason: "${header.deadLetterReason}"
            route: "${header.deadLetterRoute}"
            step: "${header.deadLetterStep}"
            origin: "${header.deadLetterOrigin}"
            id: "${header.deadLetterId}"
      - to: "sql:insert into seen values (:#${bodyAs(String)})"
- from:
    uri: platform-http:/seen
    steps: [to: "sql:select note from seen"]
"""


class DeadLetters(unittest.TestCase):
    def server(self, variable):
        if not os.environ.get(variable):
            if os.environ.get("DROM_CI"):
                self.fail(variable + " is not set, but DROM_CI is")
            self.skipTest(variable + " is not set")
        return os.environ[variable]

    def start(self, routes):
        folder = data_folder()
        self.addCleanup(folder.cleanup)
        pathlib.Path(folder.name, "routes.yaml").write_text(routes)
        pathlib.Path(folder.name, "application.properties").write_text("drom.http.host=127.0.0.1\ndrom.http.port={{port}}\n")
        service = Service([PROGRAM, "run", os.path.join(folder.name, "routes.yaml")], folder.name)
        self.addCleanup(service.kill)
        return service

    def give_up(self, **uris):
        """The one dead letter of a message whose error is long and has a secret and line breaks."""
        routes = ROUTES
        for name, uri in uris.items():
            routes = routes.replace(name, uri)
        service = self.start(routes)
        body = "pen password=hunter2 \r\n" + "é" * 100_000
        self.assertLess(service.request("POST", "/send", body.encode(), {"Content-Type": "text/plain"})[0], 300)
        service.until(lambda: service.json("/seen"), "the dead letter")
        (letter,) = (json.loads(row["note"]) for row in service.json("/seen"))
        self.assertEqual((letter["size"], letter["route"], letter["step"]), (len(body), "store", "store/check"))
        self.assertRegex(letter["reason"], r"^no stock for pen password=\*{7}   é+\.\.\.$")
        service.until(lambda: "sent a dead letter to" in service.log(), "the log line")
        self.assertNotIn("hunter2", service.log())
        self.assertLessEqual(len(letter["reason"].encode()), 1024)
        return letter

    def test_kafka(self):
        name = f"letters{random.randrange(10**9)}"
        at = "?brokers=" + self.server("DROM_TEST_KAFKA")
        make_topic(name)
        make_topic(name + ".dead")
        read = f"{at}&autoOffsetReset=earliest&groupId={name}"
        letter = self.give_up(TO_IN=f"kafka:{name}{at}", FROM_IN=f"kafka:{name}{read}",
                              TO_DEAD=f"kafka:{name}.dead{at}", FROM_DEAD=f"kafka:{name}.dead{read}.dead")
        self.assertEqual(letter["origin"], "kafka:" + name)
        self.assertRegex(letter["id"], rf"^{name}/0/0/\d+$")

    def test_rabbitmq(self):
        name = f"letters{random.randrange(10**9)}"
        at = "rabbitmq:default?addresses=" + self.server("DROM_TEST_RABBITMQ").rsplit("@", 1)[-1].split("/")[0]
        to = f"{at}&autoDeclareProducer=true"
        letter = self.give_up(TO_IN=f"{to}&queues={name}&routingKey={name}", FROM_IN=f"{at}&queues={name}",
                              TO_DEAD=f"{to}&queues={name}.dead&routingKey={name}.dead", FROM_DEAD=f"{at}&queues={name}.dead")
        self.assertEqual(letter["origin"], "rabbitmq:default:" + name)
        self.assertTrue(letter["id"])


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()

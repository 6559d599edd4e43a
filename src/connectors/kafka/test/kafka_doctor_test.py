"""`drom doctor` on the real broker of DROM_TEST_KAFKA. Argument: the program `drom`."""
import os
import sys
import unittest
import uuid

from doctor import doctor, reading, sending
from kafka_topics import make_topic
from service import free_port

PROGRAM = ""


def at(topic, listener="", **options):
    brokers = os.environ["DROM_TEST_KAFKA" + listener]
    return f"kafka:{topic}?brokers={brokers}" + "".join(f"&{name}={value}" for name, value in options.items())


@unittest.skipUnless("DROM_TEST_KAFKA" in os.environ or "DROM_CI" in os.environ, "DROM_TEST_KAFKA is not set")
class Doctor(unittest.TestCase):
    def test_topics_logins_certificates_and_addresses(self):
        topic = "doctor" + uuid.uuid4().hex[:8]
        make_topic(topic)
        sasl = {"securityProtocol": "SASL_PLAINTEXT", "saslMechanism": "PLAIN"}
        down = f"kafka:a?brokers=127.0.0.1:{free_port()}"
        report = doctor(PROGRAM, [
            reading(at(topic, groupId=topic)), reading(at(topic + "-in", groupId=topic)),
            sending(at(topic + "-out"), at(topic, partitionNumber=3), {"toD": at("${header.topic}")}, down, down.replace(":a", ":b"),
                    at("locked", "_SASL", **sasl, saslUsername="guest", saslPassword="guest-secret"),
                    at("wrong", "_SASL", **sasl, saslUsername="app", saslPassword="hunter2"),
                    at("old", "_EXPIRED", securityProtocol="SSL", sslCaLocation=os.environ["DROM_TEST_KAFKA_EXPIRED_CA"]))])
        report.expect(f"^error.E0703.*topic {topic}-in does not exist", f"^error.E0703.*topic {topic}-out does not exist",
                      "E0703.*none with the number 3", "E0701.*kafka:a", "E0702.*kafka:locked.*authorization", "E0702.*kafka:wrong",
                      "E0705.*kafka:old.*expired")
        self.assertIn(f"topic {topic} has 1 partition", report.ok)
        self.assertIn("kafka:${...}: the brokers answer", report.ok)
        self.assertEqual(report.unchecked, "kafka:b: its server cannot be used")
        self.assertNotIn("hunter2", report.text)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop())
    unittest.main(verbosity=2)

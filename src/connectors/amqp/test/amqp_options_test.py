"""What `drom validate` says about the options of amqp:. Argument: the program `drom`."""
import json
import subprocess
import sys
import tempfile
import unittest

PROGRAM = sys.argv.pop()


def validate(uri, *properties):
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        json.dump([{"from": {"uri": uri, "steps": [{"to": "log:x"}]}}], file)
        file.flush()
        defines = [word for one in properties for word in ("-D", one)]
        ended = subprocess.run([PROGRAM, "validate", file.name, *defines], capture_output=True, text=True, check=False)
    return ended.stdout + ended.stderr


class Options(unittest.TestCase):
    def test_camels_forms_are_accepted(self):
        for uri in ("jms:a?timeToLive=-1&deliveryDelay=-1&cacheLevelName=CACHE_CONSUMER&transferException=false",
                    "sjms2:topic:a?durable=true&shared=true&subscriptionId=s", "activemq:queue:///a.b/c"):
            self.assertEqual(validate(uri), "OK\n")
        for url in ("amqps://[::1]:5671?transport.trustStoreLocation=/absent.pem", "failover:tcp://a:1,tcp://b:2",
                    "(tcp://a:1,tcp://b:2)?ha=true", "failover://(amqp://a?amqp.vhost=v,amqp://b)?jms.prefetchPolicy.all=0"):
            self.assertEqual(validate("amqp:a", "camel.component.amqp.broker-url=" + url), "OK\n")

    def test_refusals_have_hints(self):
        for uri, hint in (("a?transferExchange=true", "`marshal`"), ("a?durableSubscriptionName=s", "write topic:NAME"),
                          ("topic:a?durableSubscriptionName=s", "set clientId"), ("topic:a?subscriptionShared=true", "set subscriptionName"),
                          ("a?transactionManager=#t", "needs no manager"), ("a?password=secret", "set username"), ("queue:", "amqp:queue:NAME"),
                          ("a?trustStoreLocation=ca.pem", "write amqps://"), ("a?trustStoreType=JKS", "PEM")):
            self.assertIn(hint, validate("jms:" + uri))

    def test_a_wrong_url_is_found_under_each_property_and_not_printed(self):
        for key in ("camel.component.activemq.brokerURL", "spring.artemis.broker-url"):
            for url, words in (("vm://localhost", "no supported scheme"), ("amqp://u:herring@h", "user before the host"),
                               ("amqp://h:70000", "host and port"), ("failover:(amqp://h", "parenthesis"), ("failover:()", "scheme"),
                               ("amqp://h?jms.password=a&herring", "NAME=VALUE"), ("amqp://h?jms.presettlePolicy.presettleAll=true", "unsupported"),
                               ("amqp://h?jms.username=u&amqp.saslMechanisms=ANONYMOUS", "does not fit")):
                said = validate("activemq:a", f"{key}={url}")
                self.assertIn(words, said)
                self.assertNotIn("herring", said)


if __name__ == "__main__":
    unittest.main(verbosity=2)

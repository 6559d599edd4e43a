"""rest:, jdbc: and the built-in sources and sinks: what loads, and what `--stub '*'` replaces. Argument: the program `drom`."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from service import Service

PROGRAM = ""
DATABASE = "- beans: [{name: db, type: drom.sqlite, properties: {file: '{{data:.}}/db', init: 'CREATE TABLE t (v TEXT)'}}]\n"
AWS = "region=eu-west-1&accessKey=a&secretKey=b&overrideEndpoint=true&uriEndpointOverride=http://127.0.0.1:1"
# The connector, and the parameters of NAME-source and NAME-sink. They are only validated.
PAIRS = {
    "jms-amqp-10": ("jms", "destinationName=q&remoteURI=amqp://127.0.0.1:1"),
    "jms-apache-artemis": ("jms", "destinationName=q&brokerURL=tcp://127.0.0.1:1"),
    "azure-servicebus": ("azure-servicebus",
                         "topicOrQueueName=q&connectionString=RAW(Endpoint=sb://127.0.0.1:1;SharedAccessKeyName=a;SharedAccessKey=b)"),
    "redis": ("redis", "redisHost=127.0.0.1&redisPort=1"),
    "nats": ("nats", "topic=a&servers=127.0.0.1:1"),
    "aws-sqs": ("aws2-sqs", "queueNameOrArn=q&" + AWS),
    "aws-s3": ("aws2-s3", "bucketNameOrArn=bucket&" + AWS),
    "minio": ("minio", "bucketName=bucket&accessKey=a&secretKey=b&endpoint=http://127.0.0.1:1"),
}
USES = [(scheme, f"{name}-source?{query}", f"{name}-sink?{query}") for name, (scheme, query) in PAIRS.items()] + [
    (scheme, "cron-source?schedule=0 * * * *&message=a", sink + AWS) for scheme, sink in [
        ("aws2-sqs", "aws-sqs-fifo-sink?queueNameOrArn=q.fifo&"), ("aws2-sns", "aws-sns-sink?topicNameOrArn=t&"),
        ("aws2-sns", "aws-sns-fifo-sink?topicNameOrArn=t.fifo&contentBasedDeduplication=true&"),
        ("aws2-sqs", "aws-sqs-batch-sink?queueNameOrArn=q&batchSeparator=;&"),
        ("aws2-s3", "aws-s3-sink?bucketNameOrArn=bucket&keyName=k&")]] + [
    ("kafka", "kafka-batch-source?topic=a&bootstrapServers=127.0.0.1:1&consumerGroup=g&pollTimeout=100",
     "jms-pooled-apache-artemis-sink?destinationName=q&brokerURL=tcp://127.0.0.1:1")]


class Aliases(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.file = Path(folder.name, "routes.yaml")

    def validate(self, text, *more):
        self.file.write_text(text)
        done = subprocess.run([PROGRAM, "validate", self.file, *more], capture_output=True, text=True, timeout=60, check=False)
        return done.stdout + done.stderr

    def serve(self, text, *more):
        self.file.write_text(text)
        service = Service([PROGRAM, "run", str(self.file), "-D", "drom.http.host=127.0.0.1", "-D", "drom.http.port={{port}}", *more],
                          str(self.file.parent))
        self.addCleanup(service.terminate)
        return service

    def test_rest_serves_and_calls(self):
        service = self.serve("""
- restConfiguration: {contextPath: /api, enableCORS: true}
- from: {uri: "rest:get:/hello:/{name}", steps: [setBody: {simple: "${header.name}|${header.q}"}]}
- from: {uri: rest, parameters: {method: put, path: "all/*"}, steps: [setBody: {constant: any}]}
- from:
    uri: rest:post:call/
    steps:
      - setHeader: {name: who, simple: "${body}"}
      - to: {uri: "rest:get:api/hello/{who}", parameters: {host: "127.0.0.1:{{port}}", queryParameters: "q={who}"}}
""")
        status, headers, body = service.request("GET", "/api/hello/Ann", headers={"Origin": "http://a.example"})
        self.assertEqual((status, body, "Access-Control-Allow-Origin" in headers), (200, b"Ann|", True))
        self.assertEqual(service.request("DELETE", "/api/hello/Ann")[0], 405)
        self.assertEqual(service.request("PUT", "/api/all/a/b")[2], b"any")
        self.assertEqual(service.request("POST", "/api/call", "a b&q=c?")[2], b"a b&q=c?|a b&q=c?")
        self.assertGreaterEqual(service.request("POST", "/api/call", "..")[0], 400)

    def test_no_message_writes_a_statement(self):
        pasted = ["${body}", "SELECT * FROM ${body}", "SELECT * FROM t ORDER BY ${body}", "SELECT * FROM t WHERE a AND ${body}",
                  "SELECT * FROM t WHERE ${body} = 1", "SELECT * FROM t ORDER BY v, ${body} DESC", 'SELECT "${body}" FROM t']
        fixed = "setBody: {constant: SELECT 1}, "
        for steps in [f"setBody: {{simple: '{text}'}}, to: 'jdbc:db'" for text in pasted] + [
                "to: 'jdbc:db'", "setBody: {header: q}, to: 'jdbc:db'", fixed + "to: 'mock:a', to: 'jdbc:db'",
                fixed + "split: {simple: '${header.a}', steps: [to: 'jdbc:db']}"]:
            self.assertIn("a message would write", self.validate(DATABASE + f"- from: {{uri: 'direct:a', steps: [{steps}]}}"), steps)
        self.assertIn("1 do not load", self.validate(self.file.read_text(), "--each"))
        service = self.serve(DATABASE + "- from: {uri: 'platform-http:/a', steps: [toD: 'jdbc:db?statement=${body}']}")
        self.assertGreaterEqual(service.request("POST", "/a", "SELECT 1")[0], 400)

    def test_sources_and_sinks_load_and_the_star_replaces_them(self):
        for scheme, source, sink in USES:
            with self.subTest(sink):
                text = f"- from: {{uri: 'kamelet:{source}', steps: [to: 'kamelet:{sink}']}}"
                said = self.validate(text)
                if f"without the component '{scheme}'" not in said:
                    self.assertEqual(said, "OK\n")
                self.assertEqual(self.validate(text, "--stub", "*").count("a stub stands in"), 2)

    def test_a_dry_run_reaches_nothing_and_triggers_nothing(self):
        service = self.serve(DATABASE + """
- from: {uri: "once:a?delay=0", steps: [to: "sql:INSERT INTO t VALUES ('once')"]}
- from: {uri: "rest:get:hidden", steps: [to: "sql:INSERT INTO t VALUES ('rest')"]}
- from:
    uri: platform-http:/a
    steps:
      - setBody: {constant: "INSERT INTO t VALUES ('jdbc')"}
      - to: jdbc:db
      - to: rest:get:none?host=127.0.0.1:1
      - to: kamelet:redis-sink?redisHost=127.0.0.1&redisPort=1
      - delay: {constant: 100}
      - to: sql:SELECT count(*) FROM t?outputType=SelectOne
""", "--stub", "*")
        self.assertEqual(service.request("GET", "/hidden")[0], 404)
        self.assertEqual(service.request("GET", "/a")[2], b"0")


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()

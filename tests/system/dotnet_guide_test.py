"""Each route of docs/guide/coming-from-dotnet.md, as pasted, on real servers. Argument: the program `drom`."""
import base64
import json
import os
import subprocess
import sys
import threading
import unittest
import urllib.parse
import urllib.request
from pathlib import Path

import sqlserver
from http_mock import HttpMock
from kafka_topics import make_topic
from service import Service, data_folder

sys.path.append(str(Path(__file__).resolve().parents[1] / "docs"))
from pages import ROOT, blocks, write  # noqa: E402

PROGRAM = ""
PAGE = ROOT / "docs/guide/coming-from-dotnet.md"
TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
# Runs beside each route: the server's port, and a way into Kafka and out of it.
PROBE = """
- from: { uri: "platform-http:/probe/{topic}", steps: [{ toD: "kafka:${header.topic}?brokers={{brokers}}" }] }
"""
READER = """
- from:
    uri: kafka:TOPIC?brokers={{brokers}}&groupId=probe-TOPIC&autoOffsetReset=earliest
    steps:
      - convertBodyTo: { type: String }
      - setBody: { json: { topic: TOPIC, body: "${body}", headers: "${headers}" } }
      - log: "RECORD ${toJsonBody}"
"""


class Backend(HttpMock):
    """Answers queries only when all six are there, and refuses to ship gold."""

    def __init__(self):
        self.calls, self.bodies, self.documents, self.together = [], [], {}, threading.Barrier(6)
        super().__init__()

    def answer(self, request):
        path, headers = request.path, {"Content-Type": "application/json"}
        if request.command == "POST":
            self.calls.append(path)
            self.bodies.append(request.body)
            return 422 if path == "/ship" and b"gold" in request.body else 200, request.body, headers
        if path in self.documents:
            return 200, json.dumps(self.documents[path]), headers
        self.together.wait(timeout=30)
        return 200, {"asked": path, "login": request.headers["Authorization"]}, headers


def encoded(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def openssl(*arguments, data=None):
    return subprocess.run(["openssl", *arguments], input=data, capture_output=True, check=True).stdout


class Guide(unittest.TestCase):
    def setUp(self):
        folder = data_folder()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        write(PAGE, self.folder)
        self.settings = {"brokers": self.server("DROM_TEST_KAFKA")}

    def server(self, name):
        if not os.environ.get(name):
            self.assertFalse(os.environ.get("DROM_CI"), f"{name} is not set, but DROM_CI is")
            self.skipTest(f"{name} is not set")
        return os.environ[name]

    def start(self, file, written=(), read=()):
        for topic in (*written, *read):
            make_topic(topic)
        (self.folder / "probe.yaml").write_text(PROBE + "".join(READER.replace("TOPIC", topic) for topic in read))
        settings = {**self.settings, "drom.http.host": "127.0.0.1", "drom.http.port": "{{port}}"}
        self.service = Service([PROGRAM, "run", str(self.folder / file), str(self.folder / "probe.yaml"),
                                *(f"-D{name}={value}" for name, value in settings.items())], str(self.folder))
        self.addCleanup(self.service.kill)

    def send(self, topic, value):
        body = value if isinstance(value, str) else json.dumps(value)
        self.assertEqual(self.service.request("POST", f"/probe/{topic}", body)[0], 200, self.service.log())

    def records(self, topic, count):
        def found():
            lines = [line.partition("RECORD ")[2] for line in self.service.log().split("\n")[:-1]]
            return [one for one in map(json.loads, filter(None, lines)) if one["topic"] == topic]
        self.service.until(lambda: len(found()) >= count, f"{count} records in {topic}")
        return found()

    def backend(self):
        server = self.enterContext(Backend())
        self.settings["services"] = server.url
        return server

    def sql(self, text, where=None):
        return subprocess.check_output(["psql", "-qtA", "-v", "ON_ERROR_STOP=1", "-d", where or self.settings["db"], "-c", text],
                                       text=True).strip()

    def database(self, schema):
        server = self.server("DROM_TEST_POSTGRES")
        self.sql("CREATE DATABASE drom_guide", server)
        self.addCleanup(self.sql, "DROP DATABASE drom_guide WITH (FORCE)", server)
        self.settings["db"] = f"{server} dbname=drom_guide"
        self.sql(schema)

    def add_event(self, order, age):
        return self.sql(f"""INSERT INTO "Outbox" VALUES (gen_random_uuid(), 'OrderCreated', '{{"order": {order}}}',
                            now() - interval '{age} min', NULL, '{TRACE}') RETURNING "Id" """)

    def until_all_are_marked(self):
        self.service.until(lambda: self.sql('SELECT count(*) FROM "Outbox" WHERE "ProcessedAt" IS NULL') == "0", "all marked")

    def test_kafka_consume_process_produce(self):
        self.start("kafka.yaml", ["orders"], ["invoices"])
        self.send("orders", {"id": 7, "quantity": 3, "price": 250})
        [invoice] = self.records("invoices", 1)
        self.assertEqual((json.loads(invoice["body"]), invoice["headers"]["kafka.key"]), ({"order": 7, "cents": 750}, "7"))
        self.assertIn("order at offset 0", self.service.log())

    def test_six_parallel_queries_behind_a_login(self):
        documents, key = self.backend().documents, str(self.folder / "key.pem")
        issuer = self.settings["issuer"] = self.settings["services"]
        openssl("genrsa", "-out", key, "2048")
        modulus = bytes.fromhex(openssl("rsa", "-in", key, "-noout", "-modulus").decode().partition("=")[2])
        documents["/.well-known/openid-configuration"] = {"issuer": issuer, "jwks_uri": issuer + "/keys"}
        documents["/keys"] = {"keys": [{"kty": "RSA", "kid": "k", "n": encoded(modulus), "e": "AQAB"}]}

        def login(audience):
            parts = {"alg": "RS256", "kid": "k"}, {"sub": "ada", "iss": issuer, "aud": audience, "exp": 4_000_000_000}
            text = ".".join(encoded(json.dumps(part).encode()) for part in parts)
            return {"Authorization": f"Bearer {text}." + encoded(openssl("dgst", "-sha256", "-sign", key, data=text.encode()))}
        self.start("customer.yaml")
        for wrong in ({}, login("another shop")):
            self.assertEqual(self.service.request("GET", "/customers/7", headers=wrong)[0], 401)
        status, _, body = self.service.request("GET", "/customers/7", headers=login("shop"))
        names = ("profile", "orders", "invoices", "tickets", "points", "offers")
        self.assertEqual((status, json.loads(body)), (200, {name: {"asked": f"/{name}/7", "login": None} for name in names}))

    def test_the_lines_of_an_order_are_collected(self):
        self.start("lines.yaml", ["order-lines"], ["whole-orders"])
        for order, of, sku, cents in ((7, 3, "tea", 250), (8, 2, "jam", 300), (7, 3, "cup", 900), (8, 2, "egg", 40), (7, 3, "pot", 5)):
            self.send("order-lines", {"order": order, "of": of, "sku": sku, "cents": cents})
        self.assertEqual([json.loads(one["body"]) for one in self.records("whole-orders", 2)],
                         [{"order": 8, "of": 2, "lines": ["jam", "egg"], "cents": 340},
                          {"order": 7, "of": 3, "lines": ["tea", "cup", "pot"], "cents": 1155}])

    def test_a_transaction_is_retried_and_then_a_dead_letter(self):
        # A sequence is not rolled back, so the trigger fails two attempts of the first payment.
        self.database("""CREATE TABLE payments (id int PRIMARY KEY, account int, cents int);
            CREATE TABLE accounts (id int PRIMARY KEY, cents int CHECK (cents >= 0)); INSERT INTO accounts VALUES (1, 100);
            CREATE SEQUENCE tries;
            CREATE FUNCTION shaky() RETURNS trigger LANGUAGE plpgsql AS
              'BEGIN IF nextval(''tries'') < 3 THEN RAISE serialization_failure; END IF; RETURN NEW; END';
            CREATE TRIGGER shaky BEFORE UPDATE ON accounts FOR EACH ROW EXECUTE FUNCTION shaky()""")
        self.start("payments.yaml", ["payments"], ["payments.booked", "payments.dead"])
        payments = [{"id": number, "account": 1, "cents": cents} for number, cents in enumerate((60, 60, 30))]
        for payment in payments:
            self.send("payments", payment)
        self.assertEqual([json.loads(one["body"]) for one in self.records("payments.booked", 2)], payments[::2])
        [dead] = self.records("payments.dead", 1)
        self.assertEqual(json.loads(dead["body"]), payments[1])
        self.assertIn("accounts_cents_check", dead["headers"]["deadLetterReason"])
        self.assertEqual(dead["headers"]["deadLetterOrigin"], "kafka:payments")
        self.assertIn("deadLetterRoute", dead["headers"])
        self.assertEqual(self.sql("SELECT array_agg(id ORDER BY id), (SELECT cents FROM accounts) FROM payments"), "{0,2}|10")

    def test_the_short_saga_compensates_in_reverse(self):
        calls = self.backend().calls
        self.start("saga.yaml")
        json_type = {"Content-Type": "application/json"}
        self.assertEqual(self.service.request("POST", "/orders", '{"item": "tea"}', json_type)[0], 200)
        self.assertGreaterEqual(self.service.request("POST", "/orders", '{"item": "gold"}', json_type)[0], 400)
        self.assertEqual(calls, ["/reserve", "/charge", "/ship"] * 2 + ["/refund", "/release"])

    def test_the_hand_built_relay(self):
        self.database(blocks(PAGE, "sql")[0])
        second, first = self.add_event(2, 1), self.add_event(1, 2)
        self.start("by_hand.yaml", read=["events"])
        self.until_all_are_marked()
        self.assertEqual([(one["headers"]["eventId"], one["body"]) for one in self.records("events", 2)],
                         [(first, '{"order": 1}'), (second, '{"order": 2}')])

    def test_the_textbook_table_ships_each_order_once(self):
        self.database(blocks(PAGE, "sql")[0] + "CREATE TABLE shipments (n serial, order_id int)")
        self.settings["rabbitmq"] = urllib.parse.urlsplit(self.server("DROM_TEST_RABBITMQ")).netloc.rpartition("@")[2]
        self.rabbit("PUT", "exchanges/%2F/order-events", {"type": "topic", "durable": True})
        self.start("outbox.yaml")
        self.service.until(lambda: self.rabbit("GET", "exchanges/%2F/order-events/bindings/source"), "shipping is bound")
        self.rabbit("PUT", "queues/%2F/guide-copy", {"durable": True})
        self.rabbit("POST", "bindings/%2F/e/order-events/q/guide-copy", {"routing_key": "#"})
        event = self.add_event(1, 5)
        self.until_all_are_marked()
        self.sql('UPDATE "Outbox" SET "ProcessedAt" = NULL')  # as after a crash before the mark
        self.add_event(2, 1)
        self.until_all_are_marked()
        self.service.until(lambda: self.sql("SELECT max(order_id) FROM shipments") == "2", "the second order")
        self.assertEqual(self.sql("SELECT array_agg(order_id ORDER BY n) FROM shipments"), "{1,2}")
        copies = self.rabbit("POST", "queues/%2F/guide-copy/get", {"count": 2, "ackmode": "ack_requeue_false", "encoding": "auto"})
        self.assertEqual([(one["properties"]["message_id"], one["properties"]["type"], one["properties"]["headers"]["traceparent"])
                          for one in copies], [(event, "OrderCreated", TRACE)] * 2)

    def test_the_table_on_sql_server(self):
        if not sqlserver.available():
            self.skipTest("no server")
        scratch, backend = self.enterContext(sqlserver.Scratch()), self.backend()
        url = urllib.parse.urlsplit(scratch.url)
        self.settings["db"] = (f"Server=tcp:{url.hostname},{url.port};Initial Catalog={scratch.name};User ID={url.username};"
                               f"Password={urllib.parse.unquote(url.password)};TrustServerCertificate=True;Max Pool Size=20")
        scratch.rows(blocks(PAGE, "tsql")[0])
        for order in 2, 1:
            scratch.rows(f"INSERT INTO Outbox VALUES (newid(), 'OrderCreated', '[{order}]', '2026010{order}', NULL)")
        self.start("sqlserver.yaml")
        self.service.until(lambda: not scratch.rows("SELECT 1 FROM Outbox WHERE ProcessedAt IS NULL"), "all marked")
        self.assertCountEqual(backend.bodies, [b"[1]", b"[2]"])

    def rabbit(self, method, path, body=None):
        url = urllib.parse.urlsplit(self.server("DROM_TEST_RABBITMQ_MANAGEMENT"))
        login = base64.b64encode(f"{url.username}:{url.password}".encode()).decode()
        request = urllib.request.Request(f"http://{url.hostname}:{url.port}/api/{path}", body and json.dumps(body).encode(),
                                         {"Authorization": "Basic " + login, "Content-Type": "application/json"}, method=method)
        with urllib.request.urlopen(request, timeout=30) as answer:
            return json.loads(answer.read() or "null")


if __name__ == "__main__":
    PROGRAM = sys.argv[1]
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])

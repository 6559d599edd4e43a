"""Routes with RabbitMQ, by the real program against a real broker: the example, and the cases where somebody deletes a queue or
a dead letter exchange is missing. The broker is looked after through its management API. Argument: the program `drom`."""
import base64
import json
import os
import pathlib
import random
import sqlite3
import sys
import unittest
import urllib.error
import urllib.parse
import urllib.request
from unittest import mock

from batch_events import BatchEvents
from doctor import doctor, reading, sending
from rig import slowed, until
from service import Service, data_folder, free_port

PROGRAM = ""
EXAMPLE = os.path.join(os.path.dirname(__file__), "../../../../examples/rabbitmq_orders/orders.yaml")


class Broker:
    """What an operator does."""

    def __init__(self):
        url = urllib.parse.urlsplit(os.environ["DROM_TEST_RABBITMQ_MANAGEMENT"])
        self.base = f"http://{url.hostname}:{url.port}/api"
        self.authorization = base64.b64encode(f"{url.username}:{url.password}".encode()).decode()
        amqp = urllib.parse.urlsplit(os.environ["DROM_TEST_RABBITMQ"])
        self.address = f"{amqp.hostname}:{amqp.port}"

    def call(self, method, path, body=None):
        request = urllib.request.Request(self.base + path, method=method, data=None if body is None else json.dumps(body).encode())
        request.add_header("Authorization", "Basic " + self.authorization)
        request.add_header("Content-Type", "application/json")
        with urllib.request.urlopen(request, timeout=30) as answer:
            text = answer.read()
            return json.loads(text) if text else None

    def queue(self, name):
        self.call("PUT", f"/queues/%2F/{name}", {"durable": True})

    def remove(self, name):
        try:
            self.call("DELETE", f"/queues/%2F/{name}")
        except urllib.error.HTTPError as error:
            if error.code != 404:
                raise

    def disconnect(self, queue):
        """Ends the connections of those who take from it; how many there were."""
        consumers = self.call("GET", f"/queues/%2F/{queue}").get("consumer_details", [])
        # The management learns a little later who they are, and says [] until then.
        names = [one["channel_details"]["connection_name"] for one in consumers if one["channel_details"]]
        for name in names:
            self.call("DELETE", f"/connections/{urllib.parse.quote(name, safe='')}")
        return len(names)

    def exchange(self, name):
        self.call("PUT", f"/exchanges/%2F/{name}", {"type": "direct", "durable": True})

    def remove_exchange(self, name):
        self.call("DELETE", f"/exchanges/%2F/{name}")

    def bind(self, exchange, queue, key):
        self.call("POST", f"/bindings/%2F/e/{exchange}/q/{queue}", {"routing_key": key})

    def publish(self, queue, body, properties=None):
        answer = self.call("POST", "/exchanges/%2F/amq.default/publish",
                           {"properties": properties or {}, "routing_key": queue, "payload": body, "payload_encoding": "string"})
        assert answer["routed"], answer

    def take(self, queue, count=100):
        return self.call("POST", f"/queues/%2F/{queue}/get",
                         {"count": count, "ackmode": "ack_requeue_false", "encoding": "auto"})


class RabbitMq(BatchEvents, unittest.TestCase):
    def setUp(self):
        if not os.environ.get("DROM_TEST_RABBITMQ"):
            if os.environ.get("DROM_CI"):
                self.fail("DROM_TEST_RABBITMQ is not set, but DROM_CI is")
            self.skipTest("DROM_TEST_RABBITMQ is not set")
        self.broker = Broker()
        self.name = "s" + str(random.randrange(10**9))
        self.command = [PROGRAM, "run", "-D", f"broker={self.broker.address}", "-D", f"name={self.name}"]
        self.folder = data_folder()
        self.addCleanup(self.folder.cleanup)

    def start(self, file):
        self.management = free_port()
        service = Service([PROGRAM, "run", file, "-D", f"broker={self.broker.address}", "--management-port", str(self.management)],
                          self.folder.name)
        self.addCleanup(service.kill)
        return service

    def start_routes(self, text):
        file = os.path.join(self.folder.name, "routes.yaml")
        with open(file, "w") as out:
            out.write(HEAD + text.replace("NAME", self.name))
        with open(os.path.join(self.folder.name, "application.properties"), "w") as out:
            out.write("drom.http.host=127.0.0.1\ndrom.http.port={{port}}\n")
        return self.start(file)

    def test_the_doctor_asks_for_queues_and_creates_and_takes_nothing(self):
        name = self.name
        self.broker.queue(name)
        self.addCleanup(self.broker.remove, name)
        self.broker.publish(name, "stays")
        at = f"?addresses={self.broker.address}"
        report = doctor(PROGRAM, [
            reading(f"rabbitmq:default{at}&queues={name},{name}.missing&autoDeclare=false"),
            reading(f"rabbitmq:{name}.new{at}&queues={name}.new"), reading(f"rabbitmq:default{at}&queues={name}&arg.queue.x-max-length=5"),
            sending(f"rabbitmq:{name}.nowhere{at}", f"rabbitmq:amq.topic{at}&username=guest&password=hunter2")])
        report.expect(f"E0703.*queue {name}.missing does not", "E0704.*inequivalent arg 'x-max-length'",
                      f"E0703.*exchange {name}.nowhere does not", "E0702.*403")
        self.assertIn(f"the start declares queue {name}.new", report.ok)
        made = [one["name"] for kind in ("/queues", "/exchanges") for one in self.broker.call("GET", kind + "?columns=name")]
        self.assertEqual([one for one in made if one.startswith(name + ".")], [])
        self.assertEqual([(one["payload"], one["redelivered"]) for one in self.broker.take(name)], [("stays", False)])

    def test_a_rotated_password_costs_no_event_and_no_attempt(self):
        def set_user(password):
            self.broker.call("PUT", f"/users/{self.name}", {"password": password, "tags": ""})
            self.broker.call("PUT", f"/permissions/%2F/{self.name}", {"configure": ".*", "write": ".*", "read": ".*"})

        secret = pathlib.Path(self.folder.name, "password")
        secret.write_text("hunter2")
        set_user("hunter2")
        self.addCleanup(self.broker.call, "DELETE", f"/users/{self.name}")
        self.broker.queue(self.name)
        self.addCleanup(self.broker.remove, self.name)
        with mock.patch.dict(os.environ, {"DROM_VAULT_SECRET_FOLDER": self.folder.name}):
            service = self.start_routes(ROTATION)
        service.request("POST", "/event", "a")
        service.until(lambda: "got a" in service.log(), "the first event")
        self.broker.call("DELETE", f"/users/{self.name}")  # closes its connections
        set_user("hunter3")
        service.until(lambda: "403" in service.log(), "a refused login")
        service.request("POST", "/event", "b")
        service.until(lambda: "waits" in service.log(), "a refused send")
        secret.write_text("hunter3")
        service.until(lambda: "got b" in service.log(), "the second event")
        self.assertNotIn("hunter", service.log())

    def metric(self, name):
        """The sum over all routes."""
        with urllib.request.urlopen(f"http://127.0.0.1:{self.management}/metrics", timeout=10) as answer:
            lines = answer.read().decode().splitlines()
        return sum(float(line.rsplit(" ", 1)[1]) for line in lines if line.startswith(name))

    def ready(self):
        """The status and the text of /health/ready."""
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.management}/health/ready", timeout=10) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def until_not_ready(self, *reasons):
        """Another reason can come first, such as the connection that has just ended."""
        seen = []

        def is_told():
            seen[:] = status, text = self.ready()
            return status != 200 and all(reason in text for reason in reasons)

        until(is_told, lambda: f"not ready because of {reasons}; last {seen}")

    def test_a_route_passes_headers_on_and_not_the_notes_of_their_types(self):
        for name in "in", "out":
            self.broker.queue(self.name + name)
            self.addCleanup(self.broker.remove, self.name + name)
        headers = {"n": 1, "share": 1.5, "deep": {"list": [2, "x"]}}
        self.broker.publish(self.name + "in", "x", {"headers": headers})
        self.start_routes('- from: {uri: "rabbitmq:default?queues=NAMEin", steps: [to: "rabbitmq:default?routingKey=NAMEout"]}\n')
        (got,) = until(lambda: self.broker.take(self.name + "out"), "the message")
        self.assertEqual(got["properties"]["headers"], headers)

    def test_the_example(self):
        for queue in ("orders.new", "orders.dead"):
            self.broker.remove(queue)
            self.addCleanup(self.broker.remove, queue)
        service = self.start(EXAMPLE)
        order = json.dumps({"id": "o1", "item": "tea"})
        for _ in range(2):
            self.assertEqual(service.request("POST", "/orders", order)[::2], (202, b"accepted"))
        self.assertEqual(service.request("POST", "/orders", json.dumps({"id": "o2", "item": "milk"}))[0], 202)
        db = sqlite3.connect(os.path.join(self.folder.name, "shop.db"), timeout=30)
        self.addCleanup(db.close)
        rows = "SELECT id, item FROM orders ORDER BY id"
        until(lambda: db.execute(rows).fetchall() == [("o1", "tea"), ("o2", "milk")], "both orders are stored")
        # What is no JSON can never work: the broker's dead letters have it.
        self.broker.publish("orders.new", "{broken", {"message_id": "o3"})
        dead = until(lambda: self.broker.take("orders.dead"), "the broken order is dead")
        self.assertEqual([message["payload"] for message in dead], ["{broken"])
        self.assertEqual(service.terminate(), 0)
        self.assertEqual(db.execute(rows).fetchall(), [("o1", "tea"), ("o2", "milk")])

    def test_c32_what_comes_again_after_a_lost_connection_has_its_effect_once(self):
        self.broker.queue(self.name)
        self.addCleanup(self.broker.remove, self.name)
        service = self.start_routes(C32.replace("WORK", slowed(1000)))
        for number in range(10):
            self.broker.publish(self.name, f"m{number}", {"message_id": f"m{number}"})
        db = sqlite3.connect(os.path.join(self.folder.name, "shop.db"), timeout=30)
        self.addCleanup(db.close)
        effects = "SELECT item FROM orders ORDER BY item"
        until(lambda: db.execute(effects).fetchall(), "the first effect")
        # The message at work has had its effect and is not acknowledged yet.
        until(lambda: self.broker.disconnect(self.name), "the management knows who takes from the queue")
        until(lambda: "came again: m9" in service.log(), "messages come again, up to the last")
        self.assertEqual(service.terminate(), 0)
        self.assertEqual(db.execute(effects).fetchall(), [(f"m{number}",) for number in range(10)])
        self.assertEqual(self.broker.take(self.name), [])

    def test_c33_a_deleted_queue_is_subscribed_again(self):
        self.broker.queue(self.name)
        self.addCleanup(self.broker.remove, self.name)
        out = os.path.join(self.folder.name, "out")
        service = self.start_routes(C33)
        until(lambda: self.ready()[0] == 200, "ready")
        self.broker.remove(self.name)
        self.until_not_ready("rabbitmq")
        self.broker.queue(self.name)
        self.broker.publish(self.name, "m1")
        until(lambda: os.path.isdir(out) and os.listdir(out), "m1 is handled")
        until(lambda: self.ready()[0] == 200, "ready again")
        self.assertEqual(service.terminate(), 0)

    def test_c46_a_message_stays_while_its_dead_letters_have_no_place(self):
        dead = self.name + ".dead"
        self.broker.queue(self.name)
        self.addCleanup(self.broker.remove, self.name)
        self.addCleanup(self.broker.remove, dead)
        service = self.start_routes(C46)
        self.broker.publish(self.name, "m1")
        until(lambda: service.log().count("404") >= 2, "the dead letter could not be sent, twice")
        until(lambda: self.metric("drom_route_deadletter_failed_total") >= 1, "the failure is counted")
        self.broker.queue(dead)
        self.broker.exchange(dead)
        self.addCleanup(self.broker.remove_exchange, dead)
        self.broker.bind(dead, dead, "gone")
        messages = until(lambda: self.broker.take(dead), "the dead letter")
        self.assertEqual([message["payload"] for message in messages], ["m1"])
        self.assertEqual(messages[0]["properties"]["headers"]["cause"], "on purpose")
        self.assertEqual(service.terminate(), 0)
        self.assertEqual(self.broker.take(self.name), [])
        self.assertEqual(self.broker.take(dead), [])
        # Requeued after its pause each time: no hot loop.
        self.assertLess(service.log().count("on purpose"), 300)

    def test_c30_an_event_waits_for_the_queue_that_its_target_names(self):
        self.broker.exchange(self.name)
        self.addCleanup(self.broker.remove_exchange, self.name)
        service = self.start_routes(C30)
        self.assertEqual(service.request("POST", "/events", "e1")[0], 200)
        db = sqlite3.connect(os.path.join(self.folder.name, "shop.db"), timeout=30)
        self.addCleanup(db.close)
        state = "SELECT status, attempts, last_error FROM outbox_ev"
        until(lambda: db.execute(state).fetchone()[2], "the event has been tried")
        status, attempts, error = db.execute(state).fetchone()
        self.assertEqual((status, attempts), ("due", 0))
        self.assertIn("unroutable", error)
        self.broker.queue(self.name)
        self.addCleanup(self.broker.remove, self.name)
        self.broker.bind(self.name, self.name, "a.b")
        until(lambda: db.execute(state).fetchone()[0] == "sent", "the event is sent")
        self.assertEqual(service.terminate(), 0)
        self.assertEqual([message["payload"] for message in self.broker.take(self.name)], ["e1"])

    def test_a_changed_password_costs_no_event(self):
        self.broker.queue(self.name)
        self.addCleanup(self.broker.remove, self.name)
        user = "/users/" + self.name
        self.broker.call("PUT", user, {"password": "right", "tags": ""})
        self.addCleanup(self.broker.call, "DELETE", user)
        self.broker.call("PUT", f"/permissions/%2F/{self.name}", {"configure": ".*", "write": ".*", "read": ".*"})
        service = self.start_routes(CHANGED)
        self.assertEqual(service.request("POST", "/events", "first")[0], 200)
        db = sqlite3.connect(os.path.join(self.folder.name, "shop.db"), timeout=30)
        self.addCleanup(db.close)
        states = "SELECT status, count(*) FROM outbox_ev GROUP BY status"
        until(lambda: db.execute(states).fetchall() == [("sent", 1)], "the first event is sent")
        # The connection that is open goes on with the old password, so it has to end.
        self.broker.call("PUT", user, {"password": "changed", "tags": ""})
        mine = until(lambda: [c["name"] for c in self.broker.call("GET", "/connections") if c.get("user") == self.name], "connected")
        for name in mine:
            self.broker.call("DELETE", "/connections/" + urllib.parse.quote(name, safe=""))
        events = [(f"k{i % 50}", f"{i}") for i in range(500)]
        with db:
            db.executemany("INSERT INTO outbox_ev (key, payload) VALUES (?, ?)", events)
        self.until_not_ready("the target refuses everything", "403")
        self.assertEqual(db.execute(states).fetchall(), [("due", 500), ("sent", 1)])
        self.assertIn("403", db.execute("SELECT max(last_error) FROM outbox_ev").fetchone()[0])
        # Nor does it keep the program from starting.
        self.assertEqual(service.terminate(), 0)
        service = self.start_routes(CHANGED)
        self.broker.call("PUT", user, {"password": "right", "tags": ""})
        until(lambda: db.execute(states).fetchall() == [("sent", 501)], "all events are sent")
        until(lambda: self.ready()[0] == 200, "ready again")
        self.assertEqual(service.terminate(), 0)
        got = [int(message["payload"]) for message in self.broker.take(self.name, 1000)[1:]]
        self.assertEqual(sorted(got), list(range(500)))
        for key in range(50):
            of_key = [number for number in got if number % 50 == key]
            self.assertEqual(of_key, sorted(of_key))

    def test_a_send_inside_a_transaction_is_kept_with_it(self):
        self.broker.queue(self.name)
        self.addCleanup(self.broker.remove, self.name)
        service = self.start_routes(KEPT)
        self.assertEqual(service.request("POST", "/orders", "tea")[0], 200)
        self.assertNotEqual(service.request("POST", "/orders", "bad")[0], 200)
        got = until(lambda: self.broker.take(self.name), "the message of the order")
        self.assertEqual([message["payload"] for message in got], ["tea"])
        self.assertEqual(got[0]["properties"]["headers"]["shop"], "north")
        db = sqlite3.connect(os.path.join(self.folder.name, "shop.db"), timeout=30)
        self.addCleanup(db.close)
        until(lambda: db.execute("SELECT status FROM outbox_sends").fetchall() == [("sent",)], "the send is marked")
        self.assertEqual(service.terminate(), 0)
        self.assertEqual(self.broker.take(self.name), [])


HEAD = """
- beans:
    - name: broker
      type: drom.rabbitmq
      properties: { addresses: "{{broker}}" }
- route:
    from:
      uri: platform-http:/alive
      steps:
        - setBody: { constant: yes }
"""
ROTATION = """
- beans:
    - { name: db, type: drom.sqlite, properties: { file: "{{data}}/db" } }
    - name: rotating
      type: drom.rabbitmq
      properties: { addresses: "{{broker}}", username: NAME, password: "{{secret:password}}" }
- from:
    uri: platform-http:/event
    steps:
      - transacted: { steps: [to: outbox:events] }
- from:
    uri: outbox:events?maximumAttempts=1&initialDelay=20ms
    steps:
      - to: rabbitmq:default?routingKey=NAME&connectionFactory=rotating
- from:
    uri: rabbitmq:default?queues=NAME&autoDeclare=false&connectionFactory=rotating
    steps:
      - log: got ${body}
"""
C33 = """
- route:
    from:
      uri: rabbitmq:default
      parameters: { queues: NAME, autoDeclare: false }
      steps:
        - to: "file:{{data}}/out?fileName=${exchangeId}"
"""
C46 = """
- route:
    errorHandler:
      deadLetterChannel:
        deadLetterUri: direct:dead
        redeliveryPolicy: { maximumRedeliveries: 2, redeliveryDelay: 20ms }
    from:
      uri: rabbitmq:default
      parameters: { queues: NAME, requeueDelay: 200ms }
      steps:
        - throwException: { exceptionType: transient, message: on purpose }
- route:
    errorHandler: { noErrorHandler: {} }
    from:
      uri: direct:dead
      steps:
        - setHeader: { name: cause, simple: "${exception.message}" }
        - to: rabbitmq:NAME.dead?routingKey=gone
"""

DATABASE = """
- beans:
    - name: db
      type: drom.sqlite
      properties:
        file: "{{data}}/shop.db"
        init: CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, item TEXT NOT NULL)
"""
C32 = DATABASE + """
    - name: inbox
      type: drom.sqlIdempotentRepository
      properties: { dataSource: db }
- route:
    from:
      uri: rabbitmq:default
      parameters: { queues: NAME, autoDeclare: false, prefetchCount: 10 }
      steps:
        - convertBodyTo: { type: String }
        - choice:
            when:
              - simple: "${header[rabbitmq.redelivered]}"
                steps:
                  - log: "came again: ${body}"
        - transacted:
            steps:
              - idempotentConsumer:
                  simple: "${header[rabbitmq.messageId]}"
                  idempotentRepository: inbox
                  steps:
                    - to: "sql:INSERT INTO orders (item) VALUES (:#${body})"
        # The first deliveries must last until the management lists the consumer.
        - filter: { simple: "${header[rabbitmq.redelivered]} != true", steps: [delay: { constant: WORK }] }
"""
C30 = DATABASE + """
- route:
    from:
      uri: platform-http:/events
      steps:
        - transacted:
            steps:
              - to: outbox:ev
- route:
    from:
      uri: outbox:ev
      steps:
        - to: rabbitmq:NAME?routingKey=a.b
"""
CHANGED = DATABASE + """
- beans:
    - name: changed
      type: drom.rabbitmq
      properties: { addresses: "{{broker}}", username: NAME, password: right }
- route:
    from:
      uri: platform-http:/events
      steps:
        - transacted:
            steps:
              - to: outbox:ev
- route:
    from:
      uri: outbox:ev?lease=1s
      steps:
        - to: rabbitmq:default?connectionFactory=changed&routingKey=NAME
"""
KEPT = DATABASE + """        outbox: sends
- route:
    from:
      uri: platform-http:/orders
      steps:
        - setHeader: { name: shop, constant: north }
        - transacted:
            steps:
              - to: "sql:INSERT INTO orders (item) VALUES (:#${body})"
              - to: rabbitmq:default?routingKey=NAME
              - choice:
                  when:
                    - simple: "${body} == 'bad'"
                      steps:
                        - throwException: { exceptionType: data, message: no }
"""

if __name__ == "__main__":
    PROGRAM = sys.argv.pop()
    unittest.main(verbosity=2)

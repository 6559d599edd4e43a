"""What endpoints get. The cases of one database share a process, and each has a customer of its own."""
import gzip
import json
import os
import threading
import unittest

from customer_receiver_cases import Receivers
from customer_rig import SECRET, Rig
from durable_nodes import available
from standardwebhooks import Webhook, WebhookVerificationError

PROGRAM = os.environ["DROM_PROGRAM"]
KEY = "a-key-of-these-tests-with-32-letters"
BEANS = {"hooks": f'retrySchedule: "50ms,50ms", outbox: notices, encryptionKey: {KEY}',
         "patient": 'retrySchedule: "50ms,1h"',
         "hasty": 'retrySchedule: "1h", timeout: 500ms',
         "strict": 'retrySchedule: "50ms,1h", disableAfter: 10ms, outbox: notices',
         "telling": 'retrySchedule: "50ms,50ms", outbox: notices, notices: [endpoint.failing, endpoint.recovered, delivery.failed], '
                    "maxEndpoints: 3, environment: live",
         "brief": "retention: 200ms"}
ROUTES = """
- from:
    uri: platform-http:/both
    steps:
      - transacted:
          steps:
            - split: {tokenize: ",", steps: [to: "customer-webhooks:hooks?type=part&key=k"]}
            - validate: {simple: "${header.refuse} == null"}
"""


class Deliveries(Receivers):
    kind = ""

    @classmethod
    def setUpClass(cls):
        if not available(cls.kind):
            raise unittest.SkipTest(f"there is no server for {cls.kind}")
        cls.rig = cls.enterClassContext(Rig(PROGRAM, cls.kind, ROUTES, **BEANS))
        cls.rig.start()

    def setUp(self):
        self.customer, self.bean = self._testMethodName, "hooks"
        self.path = f"/{self.customer}/one"

    def add(self, answer=200, name="one", **columns):
        self.rig.endpoints.answers[f"/{self.customer}/{name}"] = answer
        self.rig.insert_endpoint(self.customer, name, self.bean, **columns)

    def answer(self, answer):
        self.rig.endpoints.answers[self.path] = answer

    def publish(self, *payloads, key="k", kind="order.created"):
        self.rig.insert_events([(self.customer, key or payload, kind, payload) for payload in payloads], self.bean)

    def api(self, method, path="", body=None, status=200):
        got, answer = self.rig.ask(method, f"/{self.bean}/api/customers/{self.customer}/endpoints/one{path}", body)
        self.assertEqual(got, status, answer)
        return answer

    def outcomes(self):
        return [one["outcome"] for one in reversed(self.api("GET", "/attempts?limit=500"))]

    def until(self, read, wanted):
        self.rig.until(lambda: read() == wanted, f"{self.customer}: {wanted}", 0.03)

    def taken(self, name="one"):
        return self.rig.endpoints.taken(f"/{self.customer}/{name}")

    def column(self, name):
        return self.rig.sql(f"SELECT {name} FROM drom_{self.bean}_endpoints WHERE customer = '{self.customer}'")[0][0]

    def test_events_go_signed_to_the_endpoints_that_want_them(self):
        self.add(headers='{"Authorization": "Bearer mine"}')
        self.add(name="orders", event_types="invoice.paid, order.*")
        self.rig.insert_endpoint(self.customer.upper(), "one")
        self.rig.insert_endpoint(self.customer + " ", "one", url=self.rig.endpoints.url + f"/{self.customer.upper()}/one")
        self.publish(1, kind="invoice.sent")
        self.publish(2)
        self.until(lambda: (self.taken(), self.taken("orders")), ([1, 2], [2]))
        ids = [one.headers["webhook-id"] for one in self.rig.endpoints.requests[self.path]]
        self.assertEqual(ids, [row[0] for row in self.rig.sql(
            f"SELECT event_id FROM outbox_hooks WHERE headers LIKE '%{self.customer}%' ORDER BY id")])
        request = self.rig.endpoints.requests[self.path][1]
        self.assertEqual(Webhook(SECRET).verify(request.body, dict(request.headers)), 2)
        self.assertEqual((request.headers["eventType"], request.headers["Authorization"]), ("order.created", "Bearer mine"))
        self.assertEqual(self.rig.endpoints.requests[f"/{self.customer.upper()}/one"], [])
        self.until(self.outcomes, ["delivered"] * 2)
        attempt = self.api("GET", f"/attempts/{self.api('GET', '/attempts')[0]['id']}")
        self.assertEqual((attempt["status"], attempt["answer"], attempt["request"]["body"]), (200, "<b>thanks</b>", "2"))
        self.until(lambda: self.rig.count(f"drom_hooks_endpoints WHERE headers LIKE '%mine%' OR secret = '{SECRET}' AND id = 'orders'"), 0)

    def test_a_transaction_queues_all_its_parts_or_none(self):
        self.add()
        self.assertEqual(self.rig.node.request("/both", "1,2", {"customer": self.customer, "refuse": "yes"})[0], 400)
        self.assertEqual(self.rig.node.request("/both?customer=" + self.customer, "3,4")[0], 400)
        self.assertEqual(self.rig.node.request("/both", "5,6", {"customer": self.customer})[0], 200)
        self.until(self.taken, [5, 6])
        self.assertEqual(len({one.headers["webhook-id"] for one in self.rig.endpoints.requests[self.path]}), 2)

    def test_a_refused_event_holds_only_its_key(self):
        self.bean = "patient"
        self.add(lambda _, body: 422 if body == b"0" else 200)
        self.publish(*range(400), key="refused")
        self.publish(1000, 1001, key="other")
        self.until(self.taken, [1000, 1001])
        self.until(lambda: self.api("GET")["waiting"], 400)
        self.answer(200)
        self.api("POST", "/resume")
        self.until(self.taken, [1000, 1001, *range(400)])

    def test_what_was_given_up_is_sent_again_with_its_id(self):
        self.add(400)
        self.publish(1, 2)
        self.until(lambda: self.outcomes().count("failed"), 2)
        self.assertEqual(self.outcomes(), ["retrying", "retrying", "failed"] * 2)
        self.answer(200)
        self.assertEqual(self.api("POST", "/recover", {"since": "2999-01-01T00:00:00Z"}, 202), {"queued": 0})
        for queued in (2, 0):
            self.assertEqual(self.api("POST", "/recover", {"since": "2020-01-01T00:00:00Z"}, 202), {"queued": queued})
        self.until(self.taken, [1, 2])
        self.assertEqual(len({one.headers["webhook-id"] for one in self.rig.endpoints.requests[self.path]}), 2)

    def test_one_success_ends_the_waits_of_an_outage(self):
        self.bean = "patient"
        self.add(503)
        self.publish(1, 2)
        self.until(lambda: (len(self.outcomes()), bool(self.api("GET")["failingSince"])), (2, True))
        self.assertIn(f"{self.customer}/one", self.rig.drom("status").stdout)
        self.answer(200)
        self.publish(3, key="new")
        self.until(self.taken, [3, 1, 2])
        self.until(lambda: self.api("GET")["failingSince"], None)

    def test_a_changed_url_gets_what_has_waited(self):
        self.bean = "patient"
        self.add(404)
        self.publish(1, 2)
        self.until(lambda: len(self.outcomes()), 2)
        self.rig.sql(f"UPDATE drom_patient_endpoints SET url = '{self.rig.endpoints.url}/{self.customer}/new' "
                     f"WHERE customer = '{self.customer}'")
        self.until(lambda: self.taken("new"), [1, 2])

    def test_a_paused_endpoint_keeps_its_events_in_order(self):
        self.add(state="paused")
        self.add(name="other")
        for key in ("a", "b", "c"):
            self.publish(*[f"{key}{n:02}" for n in range(30)], key=key)
        self.until(lambda: (len(self.taken("other")), self.api("GET")["waiting"]), (90, 90))
        self.assertIn("Waits for its turn in deliveries hooks",
                      self.rig.drom("trace", self.rig.endpoints.requests[f"/{self.customer}/other"][0].headers["webhook-id"]).stdout)
        self.assertEqual(self.taken(), [])
        self.rig.sql(f"UPDATE drom_hooks_endpoints SET state = 'active' WHERE customer = '{self.customer}'")
        self.until(lambda: len(self.taken()), 90)
        self.assertEqual(sorted(self.taken(), key=lambda payload: payload[0]), sorted(self.taken()))

    def notices(self):
        return [json.loads(row[0]) for row in self.rig.sql(
            f"SELECT payload FROM outbox_notices WHERE type = 'endpoint.disabled' AND payload LIKE '%{self.customer}%'")]

    def test_410_disables_it_and_loses_nothing(self):
        self.add(410)
        self.publish(1, 2)
        self.until(self.outcomes, ["failed"] * 2)
        self.publish(3)
        self.until(self.outcomes, ["failed"] * 3)
        (notice,) = self.notices()
        self.assertEqual((notice["customer"], notice["endpoint"], notice["reason"]),
                         (self.customer, "one", "the endpoint answered 410 Gone"))
        self.assertEqual((self.column("state"), len(self.rig.endpoints.requests[self.path])), ("disabled", 1))
        traced = self.rig.drom("trace", self.rig.endpoints.requests[self.path][0].headers["webhook-id"]).stdout
        self.assertIn("Ended as failed in webhooks hooks: the endpoint answered 410 Gone", traced)
        self.api("POST", "/recover", {"since": "2020-01-01"}, 409)
        self.answer(200)
        self.api("POST", "/resume")
        self.api("POST", "/recover", {"since": "2020-01-01"}, 202)
        self.until(self.taken, [1, 2, 3])

    def test_lasting_failure_disables_it(self):
        self.bean = "strict"
        self.add(500)
        self.publish(1, 2)
        self.until(lambda: self.outcomes().count("failed"), 2)
        self.assertIn("no success for 10ms; the endpoint answered 500", self.notices()[0]["reason"])

    def test_the_backlog_goes_with_its_endpoint_or_its_customer(self):
        self.bean = "patient"
        for statement in ("DELETE FROM {}", "UPDATE {} SET customer = 'a stranger'"):
            self.rig.endpoints.requests[self.path].clear()
            self.add(503)
            self.number = self.column("seq")
            self.publish(*range(50))
            self.until(lambda: (len(self.outcomes()), self.api("GET")["waiting"]), (2, 50))
            self.rig.sql(statement.format("drom_patient_endpoints") + f" WHERE customer = '{self.customer}'")
            self.until(lambda: self.rig.count(f"drom_timer WHERE name = 'deliveries:patient' AND size = {self.number}"), 0)
            self.assertEqual(len(self.rig.endpoints.requests[self.path]), 2)
        self.assertEqual(self.rig.ask("GET", "/patient/api/customers/a%20stranger/endpoints/one/attempts"), (200, []))

    def test_the_old_secret_signs_for_its_time(self):
        self.add()
        second = self.api("POST", "/secret", {})["secret"]
        self.publish(1)
        self.until(self.taken, [1])
        third = self.api("POST", "/secret", {"keepOld": "0s"})["secret"]
        self.publish(2)
        self.until(self.taken, [1, 2])
        before, after = self.rig.endpoints.requests[self.path]
        for secret, request in ((SECRET, before), (second, before), (third, after)):
            Webhook(secret).verify(request.body, dict(request.headers))
        self.assertRaises(WebhookVerificationError, Webhook(second).verify, after.body, dict(after.headers))
        self.assertEqual(self.api("GET", "/secret")["secret"], third)
        self.assertRegex(self.column("secret"), "^enc1:")

    def test_endpoints_that_hang_hold_up_no_other(self):
        release = threading.Event()
        self.addCleanup(release.set)
        self.add(lambda *_: release.wait(100) and 200)
        self.publish(*range(300), key=None)
        self.rig.insert_endpoint(self.customer + "2", "one")
        self.rig.insert_events([(self.customer + "2", "k", "t", 7)])
        self.until(lambda: self.rig.endpoints.taken(f"/{self.customer}2/one"), [7])
        self.assertEqual(self.taken(), [])
        release.set()
        self.until(lambda: set(self.taken()), set(range(300)))

    def test_another_customer_passes_a_burst_in_the_outbox(self):
        self.add(state="paused")
        self.rig.insert_endpoint(self.customer + "2", "one", state="paused")
        twelve = " UNION ALL ".join(f"SELECT {n} AS n" for n in range(12))
        self.rig.sql(f"""INSERT INTO outbox_hooks (headers) SELECT CASE WHEN a.n + b.n + c.n = 33
                         THEN '{{"customer": "{self.customer}2"}}' ELSE '{{"customer": "{self.customer}"}}' END
                         FROM ({twelve}) AS a, ({twelve}) AS b, ({twelve}) AS c ORDER BY a.n + b.n + c.n""")
        self.until(lambda: self.api("GET")["waiting"], 12**3 - 1)
        line = int(self.column("seq"))
        self.assertLess(self.rig.count(f"drom_timer WHERE size = {line} AND seq < (SELECT min(seq) FROM drom_timer WHERE size > {line} "
                                       "AND name = 'deliveries:hooks') AND name = 'deliveries:hooks'"), 1100)
        self.api("DELETE", status=204)

    def test_a_row_that_is_wrong_says_why(self):
        self.add(url="ftp://example.com/")
        self.publish(1)
        self.until(lambda: self.outcomes()[-1:], ["failed"])
        self.assertIn("the endpoint cannot be used", self.api("GET", "/attempts")[0]["error"])
        self.api("PATCH", "", {"url": self.rig.endpoints.url + self.path, "rateLimit": 5, "eventTypes": ["a.*"], "description": "é€😀",
                               "headers": {"A": "b"}})
        self.assertEqual(self.api("POST", "/test")["outcome"], "delivered")
        self.assertEqual([self.api("GET")[field] for field in ("rateLimit", "eventTypes", "description", "error")],
                         [5, ["a.*"], "é€😀", ""])
        self.api("DELETE", status=204)

    def test_any_bytes_can_be_logged(self):
        self.add(lambda handler, _: handler.reply(200, b"\x1f\x8b\0\xff" + "é".encode() * 600))
        self.rig.sql(f"""INSERT INTO outbox_hooks (headers) VALUES ('{{"customer": "{self.customer}"}}')""")
        self.until(self.outcomes, ["delivered"])
        (attempt,) = self.api("GET", "/attempts")
        self.assertRegex(attempt["answer"], "[^é]é{508}$")
        self.api("POST", f"/attempts/{attempt['id']}/resend", status=202)
        self.until(lambda: [one.body for one in self.rig.endpoints.requests[self.path]], [b"", b""])

    def test_odd_answers_count_by_their_status_and_are_readable(self):
        answers = [b"HTTP/1.1 200\nContent-Length: 2\nContent-Length: 2\n\nok",
                   b"HTTP/1.1 201 OK\r\n" + (b"X-Long: " + b"x" * 300 + b"\r\n") * 300 + b"\r\ncaf\xc3\xa9",
                   b"HTTP/1.1 202 OK\r\nContent-Encoding: gzip\r\n\r\n" + gzip.compress(b"packed"),
                   b"HTTP/1.1 203 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\ncut\r\noff\r\n"]

        def answer(handler, body):
            handler.wfile.write(answers[int(body)])

        self.add(answer)
        self.publish(*range(len(answers)))
        self.until(self.outcomes, ["delivered"] * len(answers))
        self.assertEqual([(one["status"], one["answer"]) for one in reversed(self.api("GET", "/attempts"))],
                         [(200, "ok"), (201, "café"), (202, "packed"), (203, "cut")])

    def test_old_attempts_and_links_are_purged(self):
        self.bean = "brief"
        status, added = self.rig.ask("POST", f"/brief/api/customers/{self.customer}/endpoints", {"url": self.rig.endpoints.url + self.path})
        self.assertEqual(status, 201, added)
        self.assertEqual(self.rig.ask("POST", f"/brief/api/customers/{self.customer}/links", {"validFor": "1ms"})[0], 201)
        self.publish(1)
        self.until(self.taken, [1])
        self.until(lambda: [self.rig.count(table)
                            for table in ("drom_timer WHERE name = 'deliveries:brief'", "drom_brief_attempts", "drom_brief_links")],
                   [0, 0, 0])


class Sqlite(Deliveries, unittest.TestCase):
    kind = "sqlite"


class Postgres(Deliveries, unittest.TestCase):
    kind = "postgres"

    def test_two_processes_share_one_rate_limit(self):
        first = self.rig.node
        second = self.rig.start()
        self.addCleanup(setattr, self.rig, "node", first)
        self.addCleanup(second.stop)
        owners = "(SELECT DISTINCT owner FROM drom_lease WHERE resource = 'due:deliveries:hooks' AND owner IS NOT NULL) AS t"
        self.until(lambda: self.rig.count(owners), 2)
        self.add(rate_limit=20)
        self.publish(*range(43), key=None)
        self.until(lambda: len(self.outcomes()), 43)
        # A busy machine can only make it slower.
        start = self.rig.sql("SELECT (extract(epoch FROM min(created_at)) * 1000)::bigint FROM outbox_hooks "
                             f"WHERE headers LIKE '%{self.customer}%'")
        last = self.rig.sql(f"SELECT max(sent_at) FROM drom_hooks_attempts WHERE customer = '{self.customer}'")
        self.assertGreaterEqual(int(last[0][0]) - int(start[0][0]), 1800)


class Mysql(Deliveries, unittest.TestCase):
    kind = "mysql"


class Sqlserver(Deliveries, unittest.TestCase):
    kind = "sqlserver"

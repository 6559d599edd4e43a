"""The admin API of a real process: who may use it, and that each answer is what its OpenAPI document says."""
import http.client
import json
import os
import sqlite3
import ssl
import stat
import subprocess
import tempfile
import unittest
from contextlib import closing
from pathlib import Path
from urllib.parse import urlencode

import jsonschema
import openapi_spec_validator
from rig import Process, until
from service import PATIENCE_S, free_port

PROGRAM = os.environ["DROM_PROGRAM"]
TOKEN, READER = "write-0123456789abcdef", "read-0123456789abcdef"
ROUTES = """
- beans:
    - name: db
      type: drom.sqlite
      properties:
        file: shop.db
        init: CREATE TABLE IF NOT EXISTS shipped (body TEXT); INSERT INTO shipped VALUES ('opened')
- route:
    id: accept
    from:
      uri: platform-http:/orders
      steps:
        - to: outbox:orders?key=${header.order}
- route:
    id: relay
    from:
      uri: outbox:orders?failurePolicy=skip
      steps:
        - filter:
            simple: ${body} contains 'tee'
            steps:
              - throwException: {exceptionType: data, message: "no item tee in order ${header[outbox.key]}"}
        - to: sql:INSERT INTO shipped VALUES (:#${bodyAs(String)})
- route:
    id: call
    from:
      uri: direct:call
      steps:
        - to: http://127.0.0.1:1/in?authToken=hunter2
"""
HELLO = "- route: {id: hello, from: {uri: 'platform-http:/orders', steps: [{setBody: {constant: hello}}]}}"


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="drom-system-")))
        self.environment = os.environ | {"XDG_RUNTIME_DIR": str(self.folder)}
        self.tls = None
        self.token = TOKEN
        self.orders = free_port()

    def start(self, *arguments):
        log = self.folder / "log"
        log.write_text("")
        self.drom = self.enterContext(Process([PROGRAM, *arguments], log, cwd=self.folder, env=self.environment))
        self.link = self.drom.until_match(r"console: (https?://127.0.0.1:(\d+)/(?:#token=(\w+))?)\n")
        self.port, self.token = int(self.link[2]), self.link[3] or TOKEN
        until(lambda: self.ask("info")[0] == 200)

    def run_routes(self, *arguments, routes=ROUTES):
        (self.folder / "routes.yaml").write_text(routes)
        self.start("run", "routes.yaml", "--console", "--management-port", "0", "-D", f"drom.http.port={self.orders}",
                   "-D", "drom.http.host=127.0.0.1", *arguments)
        until(lambda: "http listening" in self.drom.log())

    def command(self, *arguments):
        return subprocess.run([PROGRAM, *arguments], capture_output=True, text=True, cwd=self.folder, env=self.environment,
                              timeout=PATIENCE_S, check=False)

    def stop(self):
        self.assertEqual(self.drom.stop(), 0, self.drom.log())

    def request(self, method, path, body=None, headers=None, port=None):
        connection = (http.client.HTTPSConnection("127.0.0.1", self.port, timeout=PATIENCE_S, context=self.tls) if self.tls
                      else http.client.HTTPConnection("127.0.0.1", port or self.port, timeout=PATIENCE_S))
        with closing(connection):
            connection.request(method, path, body, headers or {})
            answer = connection.getresponse()
            return answer.status, answer.read(), answer.headers

    def ask(self, path, order=None, **headers):
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"} | headers
        status, body, _ = self.request("GET" if order is None else "POST", "/api/v1/" + path,
                                       None if order is None else json.dumps(order), headers)
        return status, json.loads(body)

    def refusal(self, path, order=None, **headers):
        status, body = self.ask(path, order, **headers)
        return body["error"]["code"] if status != 200 else None

    def order(self, key, body):
        self.assertEqual(self.request("POST", f"/orders?order={key}", body, port=self.orders)[0], 200)

    def shipped(self):
        with closing(sqlite3.connect(self.folder / "shop.db")) as db:
            return [row[0] for row in db.execute("SELECT CAST(body AS TEXT) FROM shipped")]


class Access(Case):
    def test_a_token_is_made_and_kept_from_other_users(self):
        self.run_routes()
        self.assertEqual(len(self.token), 32)
        for header in ("", "Bearer ", "Bearer " + self.token[:-1], "Bearer " + self.token * 2, "Basic " + self.token):
            self.assertEqual(self.refusal("stores", Authorization=header), "unauthorized")
        self.assertEqual(self.refusal("no-such-path", Authorization=""), "unauthorized")
        self.assertEqual([self.request("GET", page)[0] for page in ("/health/live", "/metrics", "/breakers")], [200] * 3)
        (file,) = (self.folder / "drom").iterdir()
        self.assertEqual([stat.S_IMODE(path.stat().st_mode) for path in (file.parent, file)], [0o700, 0o600])
        self.assertEqual(self.command("console").stdout, self.link[1] + "\n")
        self.stop()
        self.assertFalse(file.exists())

    def test_the_file_of_a_killed_process_is_not_believed(self):
        self.run_routes()
        self.drom.kill()
        self.assertIn("no process of this user has the management port on", self.command("console").stderr)
        self.assertEqual(list((self.folder / "drom").iterdir()), [])

    def test_a_runtime_folder_that_others_can_read_only_warns(self):
        (self.folder / "drom").mkdir()
        (self.folder / "drom").chmod(0o755)
        self.run_routes()
        self.assertIn("commands will not find this process", self.drom.log())
        self.assertEqual(list((self.folder / "drom").iterdir()), [])

    def test_given_tokens_are_not_printed_and_one_only_reads(self):
        self.environment |= {"DROM_MANAGEMENT_TOKEN": TOKEN, "DROM_MANAGEMENT_READTOKEN": READER}
        self.run_routes()
        self.assertNotIn(TOKEN, self.drom.log() + self.command("console").stdout)
        self.token = READER
        self.assertIs(self.ask("info")[1]["mayWrite"], False)
        self.assertEqual(self.refusal("routes/state", {"id": "relay", "action": "suspend"}), "read_only")
        self.assertEqual(self.request("POST", "/breakers/state", "{}", {"Authorization": "Bearer " + READER})[0], 403)
        self.assertNotIn("suspended", str(self.ask("routes")))

    def test_foreign_hosts_and_origins_are_refused(self):
        self.run_routes("-D", "drom.management.allowedHosts=ops.example")
        for host in ("localhost:9", "[::1]:9", "10.1.2.3", "OPS.example:443"):
            self.assertIsNone(self.refusal("info", Host=host), host)
        for host in ("other.example", "localhost.other.example", "127.0.0.1.other.example:80"):
            self.assertEqual(self.refusal("info", Host=host), "wrong_host")
        for origin in (f"http://127.0.0.1:{self.port}", "https://ops.example"):
            self.assertIsNone(self.refusal("info", Origin=origin), origin)
        self.assertIsNone(self.refusal("info", Host="ops.example:443", Origin="https://ops.example"))
        for origin in ("null", "http://127.0.0.1:1", "https://ops.example.other.example"):
            self.assertEqual(self.refusal("info", Origin=origin), "wrong_origin")
        self.assertEqual(self.request("GET", "/health/live", headers={"Host": "other.example"})[0], 200)
        status, _, headers = self.request("GET", "/")
        self.assertEqual(status, 200)
        self.assertIn("default-src 'none'", headers["Content-Security-Policy"])

    def test_malformed_and_oversized_requests_change_nothing(self):
        self.run_routes()
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        order = '{"id": "relay", "action": "suspend"}'
        for status, method, path, body, more in (
                (400, "POST", "routes/state", order[:-1], {}),
                (400, "POST", "routes/state", "[" * 100_000, {}),
                (400, "POST", "routes/state?dryRun=true", order, {}),
                (415, "POST", "routes/state", order, {"Content-Type": "text/plain"}),
                (413, "POST", "routes/state", None, {"Content-Length": "5000000"}),
                (405, "GET", "routes/state", None, {}),
                (405, "DELETE", "routes", None, {}),
                (400, "GET", "timeline?q=%ff", None, {}),
                (400, "GET", "timeline?q=a&q=b", None, {}),
                (400, "GET", "items?store=outbox:orders&after=x%27", None, {}),
                (404, "GET", "item?store=outbox:orders&id=%27", None, {}),
                (404, "GET", "", None, {})):
            answer = self.request(method, "/api/v1/" + path, body, headers | more)
            self.assertEqual(answer[0], status, (path, answer[1]))
            self.assertTrue(json.loads(answer[1])["error"]["message"])
        self.assertEqual(self.ask("jobs")[1], {"jobs": []})

    def test_tls(self):
        request = "req -x509 -newkey ed25519 -nodes -subj /CN=ops -addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out own.pem"
        subprocess.run(["openssl", *request.split()], cwd=self.folder, check=True, capture_output=True)
        self.tls = ssl.create_default_context(cafile=self.folder / "own.pem")
        self.run_routes("-D", "drom.management.certificateFile=own.pem", "-D", "drom.management.keyFile=key.pem")
        self.assertTrue(self.link[1].startswith("https://"))
        self.assertIn("relay", self.command("top", "--once").stdout)


class Work(Case):
    def checked(self, path, order=None, **query):
        """The answer, which has exactly the fields that the document names."""
        status, answer = self.ask(path + ("?" + urlencode(query) if query else ""), order)
        self.assertEqual(status, 200, answer)
        method = "get" if order is None else "post"
        schema = self.document["paths"]["/" + path][method]["responses"]["200"]["content"]["application/json"]["schema"]
        jsonschema.validate(answer, schema | {"components": self.document["components"]})
        self.assertNotIn("hunter2", str(answer))
        self.asked.add(("/" + path, method))
        return answer

    def test_each_operation_answers_as_documented(self):
        self.run_routes("-D", "drom.history.enabled=true", "-D", "drom.resilience.standard=true")
        self.document, self.asked = self.ask("openapi.json")[1], set()
        openapi_spec_validator.validate(self.document)
        for schema in self.document["components"]["schemas"].values():
            schema["additionalProperties"] = False
        for path in ("info", "openapi.json", "routes"):
            self.checked(path)
        self.checked("routes", id="call")
        tap = self.checked("taps", {"place": self.checked("routes", id="accept")["routes"][0]["steps"][0]["place"]})
        self.order(42, '{"n": 9007199254740993, "price": 1.10, "item": "tee", "password": "hunter2"}')
        self.assertEqual(len(self.checked("taps", id=tap["id"])["moments"]), 1)
        self.assertTrue(self.checked("taps/stop", {"id": tap["id"]})["ended"])
        (group,) = until(lambda: self.checked("dead-letters")["groups"])
        self.assertIn("no item tee in order #", group["cause"])
        self.assertEqual(self.checked("stores")["stores"][0]["counts"]["dead"], 1)
        until(lambda: self.checked("timeline", q="42")["moments"])
        (item,) = self.checked("items", store="outbox:orders", cause=group["cause"])["items"]
        self.assertEqual(self.checked("summary", store="outbox:orders")["rows"][0]["dead"], 1)
        self.assertIn('"item": "tee"', self.checked("record", store="outbox:orders", id=item["id"])["record"]["payload"])
        body = self.checked("item", store="outbox:orders", id=item["id"])["messages"][0]["body"]
        selection = {"store": "outbox:orders", "ids": [item["id"]], "dryRun": True, "actor": "ada", "reason": "a typo"}
        dropped = self.checked("jobs", selection | {"action": "discard"})
        self.assertEqual(self.checked("jobs/cancel", {"id": dropped["id"]})["state"], "cancelled")
        job = self.checked("jobs", selection | {"action": "edit", "replacement": {"body": body.replace("tee", "tea")}})
        self.checked("jobs/start", {"id": job["id"]})
        until(lambda: len(self.shipped()) > 1)
        self.assertEqual(self.shipped(), ["opened", '{"n": 9007199254740993, "price": 1.10, "item": "tea", "password": "hunter2"}'])
        detail = self.checked("item", store="outbox:orders", id=item["id"])
        self.assertEqual(detail["originals"][0]["body"], body)
        self.assertIn(("ada (token from 127.0.0.1)", "a typo"), [(event["actor"], event["detail"]) for event in detail["events"]])
        self.checked("jobs", id=job["id"])
        self.assertEqual(len(self.checked("jobs")["jobs"]), 3)
        until(lambda: any(route["count"] for one in self.checked("readings")["readings"] for route in one["routes"]))
        (node,) = self.checked("nodes")["nodes"]
        self.assertEqual((node["pid"], node["host"], node["holds"]), (self.drom.process.pid, os.uname().nodename, ["outbox_orders"]))
        (breaker,) = self.checked("breakers")["breakers"]
        opened = self.checked("breakers/state", {"name": breaker["name"], "state": "held open"})
        self.assertEqual(opened["breakers"][0]["state"], "held open")
        self.checked("routes/state", {"id": "relay", "action": "suspend"})
        self.assertEqual(self.asked, {(path, method) for path, item in self.document["paths"].items() for method in item})

    def test_stored_work_is_served_while_no_engine_runs(self):
        self.run_routes()
        self.order(7, "tee")
        until(lambda: self.ask("dead-letters")[1]["groups"])
        self.stop()
        for source, action, phase in ((["--url", "shop.db"], "park", "parked"), (["routes.yaml"], "retry", "due")):
            self.start("console", *source)
            self.assertIs(self.ask("info")[1]["running"], False)
            self.assertEqual(self.ask("nodes")[1], {"nodes": []})
            self.assertEqual(self.refusal("routes/state", {"id": "relay", "action": "resume"}), "no_engine")
            self.ask("jobs", {"store": "outbox:orders", "action": action, "filter": {"key": "7"}})
            until(lambda phase=phase: self.ask("stores")[1]["stores"][0]["counts"][phase] == 1)
            self.stop()
        self.assertEqual(self.shipped(), ["opened"])

    def test_a_discard_spares_what_was_retried_since_its_count(self):
        self.run_routes()
        self.assertEqual(self.ask("info")[1]["name"], "routes")
        self.order(7, "tee")
        self.order(8, "tee")
        until(lambda: self.ask("stores")[1]["stores"][0]["counts"]["dead"] == 2)
        self.ask("routes/state", {"id": "relay", "action": "suspend"})
        until(lambda: "suspended" in str(self.ask("routes")))
        job = self.ask("jobs", {"store": "outbox:orders", "action": "discard", "filter": {"phase": "dead"}, "dryRun": True})[1]
        until(lambda: self.ask("jobs?id=" + job["id"])[1]["state"] == "planned")
        self.ask("jobs", {"store": "outbox:orders", "action": "retry", "ids": ["1"]})
        until(lambda: self.ask("stores")[1]["stores"][0]["counts"]["due"] == 1)
        self.ask("jobs/start", {"id": job["id"]})
        until(lambda: self.ask("jobs?id=" + job["id"])[1]["refused"] == ["event 1 has become due meanwhile"])
        self.assertEqual([item["key"] for item in self.ask("items?store=outbox:orders")[1]["items"]], ["7"])

    def test_looking_creates_no_database(self):
        (self.folder / "routes.yaml").write_text(ROUTES)
        self.assertIn("shop.db", self.command("console", "routes.yaml").stderr)
        self.assertEqual(self.command("console", "--url", "shop.db").returncode, 66)
        self.assertFalse((self.folder / "shop.db").exists())

    def test_figures_and_taps_cover_all_threads(self):
        self.run_routes("--threads", "3", routes=HELLO)
        place = self.ask("routes?id=hello")[1]["routes"][0]["steps"][0]["place"]
        tap = self.ask("taps", {"place": place})[1]
        for _ in range(6):
            connection = self.enterContext(closing(http.client.HTTPConnection("127.0.0.1", self.orders, timeout=PATIENCE_S)))
            connection.request("GET", "/orders")
            connection.getresponse().read()
        (route,) = self.ask("routes?id=hello")[1]["routes"]
        self.assertEqual((route["count"], route["steps"][0]["count"], len(self.ask("taps?id=" + tap["id"])[1]["moments"])), (6, 6, 6))
        self.stop()

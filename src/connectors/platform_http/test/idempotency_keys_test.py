"""Idempotency-Key on platform-http and rest, with two processes on each database. Argument: the program `drom`."""
import json
import os
import queue
import signal
import subprocess
import sys
import threading
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import urlsplit

import sqlserver
from http_mock import HttpMock
from rig import slowed
from service import PATIENCE_S, Service, data_folder

PROGRAM = ""
ROUTES = """
- beans:
    - name: db
      type: TYPE
      properties: { SOURCE, init: "CREATE TABLE IF NOT EXISTS effects (tag varchar(99))" }
    - { name: keys, type: drom.idempotencyKeys, properties: { lease: "{{lease:10m}}" } }
    - { name: loose, type: drom.idempotencyKeys, properties: { transacted: false, required: true, caller: "${header.X-User}" } }
- restConfiguration: { apiContextPath: /openapi }
- rest:
    idempotencyKeys: keys
    post:
      - { path: "/do/{tag}", to: "direct:work" }
      - { path: "/loose/{tag}", to: "direct:work", idempotencyKeys: loose }
    get:
      - { path: "/count/{tag}", to: "sql:SELECT count(*) FROM effects WHERE tag = :#tag?outputType=SelectOne" }
- from:
    uri: platform-http:/echo?idempotencyKeys=keys
    steps:
      - setHeader: { name: X-Run, simple: "${uuid}" }
      - setHeader: { name: Set-Cookie, json: ["a=1; expires=Mon, 21 Oct 2030 07:28:00 GMT", "b=2"] }
- from:
    uri: direct:work
    steps:
      - filter: { simple: "${header.X-Gate} == 'before'", steps: [to: "GATE?forwardHeaders=X-Behind"] }
      - to: "sql:INSERT INTO effects VALUES (:#tag)"
      - filter: { simple: "${header.X-Gate} == 'after'", steps: [to: "GATE?forwardHeaders=X-Behind"] }
      - filter: { simple: "${header.X-Fail} == 'data'", steps: [throwException: { exceptionType: data, message: "${uuid}" }] }
      - filter: { simple: "${header.X-Fail} == 'transient'", steps: [throwException: { exceptionType: transient }] }
      - setHeader: { name: CamelHttpResponseCode, simple: "${header.X-Status ?: 201}" }
      - setBody: { json: { run: "${uuid}", text: Grüße } }
"""


class Gate(HttpMock):
    """A service behind ours, which answers when the test lets it."""
    calls = queue.Queue()

    def answer(self, request):
        opened = threading.Event()
        self.calls.put((request.headers.get_all("Idempotency-Key"), opened))
        opened.wait(PATIENCE_S)
        return int(request.headers.get("X-Behind", 200))


class Sqlite(unittest.TestCase):
    text, create_absent = ROUTES, "CREATE TABLE IF NOT EXISTS absent"

    @classmethod
    def database(cls, name):
        return "drom.sqlite", f'file: "{cls.folder}/{name}"'

    @classmethod
    def setUpClass(cls):
        cls.folder = cls.enterClassContext(data_folder())
        kind, source = cls.database("keys_" + uuid.uuid4().hex)
        gate = cls.enterClassContext(Gate())
        cls.routes = Path(cls.folder, "routes.yaml")
        text = cls.text.replace("TYPE", kind).replace("GATE", f"http://127.0.0.1:{gate.server_port}/")
        cls.routes.write_text(text.replace("SOURCE", source))
        cls.pool = cls.enterClassContext(ThreadPoolExecutor(12))
        cls.a, cls.b = cls.node(), cls.node()

    @classmethod
    def node(cls, *options):
        node = Service([PROGRAM, "run", str(cls.routes), "-D", "drom.http.host=127.0.0.1", "-D", "drom.http.port={{port}}", *options],
                       cls.folder)
        cls.addClassCleanup(node.kill)
        return node

    def setUp(self):
        self.key = "k" + uuid.uuid4().hex

    def post(self, node, body="x", path="/do/{}", key=None, **headers):
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        return node.request("POST", path.format(self.key), body, {"Idempotency-Key": self.key if key is None else key, **headers})

    def held(self, node, where, **options):
        answer = self.pool.submit(self.post, node, X_Gate=where, **options)
        self.keys_behind, gate = Gate.calls.get(timeout=PATIENCE_S)
        self.addCleanup(gate.set)
        return answer, gate

    def effects(self):
        return self.b.json(f"/count/{self.key}")

    def assert_replay(self, first, second):
        self.assertEqual(second[1].pop("Idempotent-Replayed", None), "true", second)
        for answer in (first, second):
            answer[1].pop("Date", None)
        self.assertEqual(first, second)

    def test_a_repeat_gets_the_same_answer_from_any_process(self):
        first = self.post(self.a)
        self.assertEqual((first[0], json.loads(first[2])["text"]), (201, "Grüße"))
        self.assert_replay(first, self.post(self.b, key=f'"{self.key}"'))
        self.assertEqual(self.effects(), 1)

    def test_bytes_charsets_cookies_and_empty_answers_come_again_unchanged(self):
        for body, kind in [(bytes(range(256)), "image/png"), (b"\xe4", "text/plain; charset=iso-8859-1"), (b"", "text/plain")]:
            first, second = (self.post(node, body, "/echo", self.key + kind, Content_Type=kind) for node in (self.a, self.b))
            self.assertEqual(first[2], body)
            self.assert_replay(first, second)

    def test_another_body_query_or_path_is_422(self):
        self.post(self.a)
        for other in ({"body": "y"}, {"path": "/do/{}?to=b"}, {"path": "/do/other"}):
            self.assertEqual(self.post(self.b, **other)[0], 422)
        self.assertEqual(self.effects(), 1)

    def test_a_form_is_compared_without_its_boundary(self):
        def upload(boundary, content):
            body = f'--{boundary}\r\nContent-Disposition: form-data; name="f"; filename="f"\r\n\r\n{content}\r\n--{boundary}--\r\n'
            return self.post(self.a, body, Content_Type=f"multipart/form-data; boundary={boundary}")
        self.assert_replay(upload("one", "\xff"), upload("two", "\xff"))
        self.assertEqual(upload("one", "\xfe")[0], 422)

    def test_callers_operations_and_spellings_have_their_own_keys(self):
        others = [{}, {"Authorization": "a"}, {"Authorization": "b"}, {"Cookie": "s=1"}, {"key": self.key.upper()},
                  {"key": f'"{self.key} "'}, {"path": "/loose/{}", "X_User": "a"}, {"path": "/loose/{}", "X_User": "b"}]
        for other in others * 2:
            self.assertEqual(self.post(self.a, **other)[0], 201)
        self.post(self.a, Authorization="a", Cookie="s=2")
        self.post(self.a, path="/loose/{}", X_User="a", Authorization="renewed")
        self.assertEqual(self.effects(), len(others))

    def test_wrong_and_missing_keys(self):
        for key in ("", '""', '"open', '"a"b', '"a\\', '"\\n"', "\xe4", "k" * 256):
            self.assertEqual(self.post(self.a, key=key)[0], 400, key)
        self.assertEqual(self.a.request("POST", f"/loose/{self.key}", "x", {"X-User": "a"})[0], 400)
        self.assertEqual(self.post(self.a, path="/loose/{}")[0], 400)
        self.assertEqual(self.effects(), 0)
        self.post(self.a, key="k" * 255)
        for _ in range(2):
            self.a.request("POST", f"/do/{self.key}", "x")
            self.assertNotIn("Idempotent-Replayed", self.a.request("GET", "/echo", None, {"Idempotency-Key": self.key})[1])
        self.assertEqual(self.effects(), 3)

    def test_simultaneous_requests_have_one_effect(self):
        for _ in range(5):
            self.setUp()
            answers = list(self.pool.map(self.post, [self.a, self.b] * 6))
            self.assertEqual({status for status, _, _ in answers} - {409}, {201})
            self.assertEqual(len({body for status, _, body in answers if status == 201}), 1)
            self.assertEqual(self.effects(), 1)

    def test_409_while_the_first_runs(self):
        first, gate = self.held(self.a, "after")
        for node in (self.a, self.b):
            status, headers, _ = self.post(node)
            self.assertEqual((status, headers["Retry-After"]), (409, "1"))
        self.assertEqual((self.post(self.b, "y")[0], self.effects()), (422, 0))
        gate.set()
        self.assert_replay(first.result(), self.post(self.b))

    def test_a_crash_leaves_no_effect_and_frees_the_key(self):
        doomed = self.node("-D", "lease=" + slowed(200))
        self.held(doomed, "after")
        doomed.kill()
        self.b.until(lambda: self.post(self.b)[0] == 201, "the lease ends")
        self.assertEqual(self.effects(), 1)

    def test_only_final_answers_are_kept(self):
        for status in (401, 403, 408, 409, 425, 429, 500, 503):
            self.assertEqual(self.post(self.a, X_Status=status)[0], status)
        self.assertEqual(self.post(self.a, X_Fail="transient")[0], 503)
        self.assertEqual((self.post(self.b, X_Fail="data")[0], self.effects()), (400, 0))
        done = self.post(self.a)
        self.assert_replay(done, self.post(self.b))
        self.assertEqual(done[0], 201)

    def test_calls_behind_carry_a_key_that_is_derived_from_key_and_caller(self):
        keys = []
        for node, user in ((self.a, "a"), (self.b, "a"), (self.a, "b")):
            answer, gate = self.held(node, "after", path="/loose/{}", X_User=user, X_Status=504)
            gate.set()
            self.assertEqual(answer.result()[0], 504)
            keys += self.keys_behind
        self.assertEqual([key == keys[0] for key in keys], [True, True, False])

    def test_a_409_from_behind_is_not_final(self):
        answer, gate = self.held(self.a, "after", X_Behind=409)
        gate.set()
        self.assertEqual((answer.result()[0], self.post(self.a)[0], self.effects()), (409, 201, 1))

    def test_a_missing_table_is_reported_with_its_ddl(self):
        strict = self.routes.with_name("strict.yaml")
        strict.write_text(self.routes.read_text().replace("transacted: false", "createTable: false, table: absent"))
        done = subprocess.run([PROGRAM, "run", strict, "-D", "drom.http.port=0"], capture_output=True, text=True, timeout=PATIENCE_S)
        self.assertIn(self.create_absent, done.stderr)

    def test_the_openapi_document_names_the_header(self):
        paths = self.a.json("/openapi")["paths"]
        self.assertEqual([one["name"] for one in paths["/do/{tag}"]["post"]["parameters"]], ["tag", "Idempotency-Key"])
        self.assertEqual([one["name"] for one in paths["/count/{tag}"]["get"]["parameters"]], ["tag"])


def server(variable):
    if variable not in os.environ and not os.environ.get("DROM_CI"):
        raise unittest.SkipTest(f"{variable} is not set")
    return os.environ[variable]


class Postgres(Sqlite):
    @classmethod
    def database(cls, name):
        url = server("DROM_TEST_POSTGRES")
        subprocess.run(["psql", "-q", url, "-c", f"CREATE DATABASE {name}"], check=True)
        return "drom.postgres", f'url: "{url}", dbname: {name}'

    def test_a_frozen_process_that_has_lost_its_key_commits_nothing(self):
        """Not on SQLite, where a process that freezes during a renewal locks the whole file."""
        frozen = self.node("-D", "lease=" + slowed(200))
        late, gate = self.held(frozen, "before")
        frozen.process.send_signal(signal.SIGSTOP)
        self.b.until(lambda: self.post(self.b)[0] == 201, "the lease ends")
        frozen.process.send_signal(signal.SIGCONT)
        gate.set()
        self.assertEqual((late.result()[0], self.effects()), (503, 1))


class Mariadb(Postgres):
    @classmethod
    def database(cls, name):
        url = server("DROM_TEST_MARIADB")
        subprocess.run(["mariadb", "-uroot", "-h127.0.0.1", f"-P{urlsplit(url).port}", "-e", f"CREATE DATABASE {name}"], check=True)
        return "drom.mysql", f'url: "{url}{name}"'


@sqlserver.cases
class SqlServer(Postgres):
    text, create_absent = sqlserver.tsql(ROUTES), "CREATE TABLE absent"

    @classmethod
    def database(cls, name: str) -> tuple[str, str]:
        return "drom.sqlserver", f'url: "{cls.enterClassContext(sqlserver.Scratch()).url}"'


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()

"""What `drom test` prints and writes, and how it treats real servers. Argument: the program `drom`."""
import pathlib
import re
import select
import socket
import subprocess
import sys
import tempfile
import threading
import unittest
from xml.etree import ElementTree

from http_mock import HttpMock

PROGRAM = ""


class RealServers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        ended = threading.Event()

        def slow(request):
            """/slow answers after a while, /never when all tests are done."""
            ended.wait(0.3 if request.path == "/slow" else None)
            return 200, "done"

        cls.server = cls.enterClassContext(HttpMock(slow))
        cls.addClassCleanup(ended.set)

    def run_test(self, steps, test):
        text = f"""
inline: |
  - route:
      from:
        uri: direct:start
        steps:
{steps}
tests:
  - name: t
{test}
""".replace("SERVER", f"http://127.0.0.1:{self.server.server_port}")
        with tempfile.NamedTemporaryFile("w", suffix="_test.yaml") as file:
            file.write(text)
            file.flush()
            done = subprocess.run([PROGRAM, "test", file.name], capture_output=True, text=True, timeout=120)
        return done.returncode, done.stdout + done.stderr

    def test_an_answer_is_waited_for(self):
        code, output = self.run_test(
            "          - to: SERVER/slow?responseTimeout=20000",
            "    do: [ { send: { to: direct:start }, expect: { body: done } } ]",
        )
        self.assertEqual(code, 0, output)

    def test_also_by_what_nobody_waits_for(self):
        code, output = self.run_test(
            "          - to: seda:later\n"
            "  - route:\n      from:\n        uri: seda:later\n        steps:\n"
            "          - to: SERVER/slow\n          - to: mock:end",
            "    do: [ { send: { to: direct:start, pattern: InOnly } } ]\n    expect: { mocks: { end: { bodies: [done] } } }",
        )
        self.assertEqual(code, 0, output)

    def test_its_deadline_comes_all_the_same(self):
        code, output = self.run_test(
            "          - to: SERVER/never?responseTimeout=200",
            "    do: [ { send: { to: direct:start }, expect: { error: timeout } } ]",
        )
        self.assertEqual(code, 0, output)


class Reports(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_files(self, files, *options):
        for name, text in files.items():
            (self.folder / name).parent.mkdir(exist_ok=True)
            (self.folder / name).write_text(text)
        done = subprocess.run([PROGRAM, "test", ".", *options], cwd=self.folder, capture_output=True, text=True, timeout=120)
        return done.returncode, done.stdout + done.stderr

    def check(self, routes, tests):
        """Each test is its YAML and a pattern of its problems; None if it must pass."""
        text = "routes: r.yaml\ntests:\n" + "".join(f"  - {{ name: t{i}, {test} }}\n" for i, (test, _) in enumerate(tests))
        _, output = self.run_files({"r.yaml": routes, "r_test.yaml": text})
        reports = re.split(r"^(?=ok  |FAIL)", output, flags=re.MULTILINE)[1:]
        self.assertEqual(len(reports), len(tests), output)
        for report, (test, pattern) in zip(reports, tests, strict=True):
            problems = "\n".join(line.strip() for line in report.splitlines() if line.startswith(" " * 8))
            self.assertRegex(problems, pattern or "^$", f"{test}\n{report}")
        return output

    def test_a_mock_that_checks_nothing_fails(self):
        routes = """
- from: { uri: "direct:a", steps: [to: "mock:refund", toD: "mock:bank-${body}", recipientList: { constant: "mock:x,mock:y" }] }
"""
        none = "expect: {{ mocks: {{ '{}': {{ count: 0 }} }} }}".format
        output = self.check(routes, [
            (none("refnud"), "^no route can reach the mock 'refnud'; did you mean 'refund'"),
            ("mocks: { refnud: { reply: 1 } }", "^no route can reach the mock 'refnud'"),
            (none("bank-a"), None),
            (none("bnak-a"), "^no route can reach"),
            (none("y"), None),
            (none("direct:b"), "^no route can reach the mock 'direct:b'; .*direct:a"),
            ("do: [send: { to: 'mock:own' }], expect: { mocks: { own: { count: 1 } } }", None),
            ("mocks: { refund: { failNext: 1 } }", "^mock:refund: failNext has never struck"),
            ("mocks: { refund: { failNext: 1000 } }, do: [{ send: { to: 'direct:a' }, expect: { error: transient } }]", None),
        ])
        self.assertIn("    warning: no route names the mock 'bank-a'", output)
        self.check('- from: { uri: "direct:a", steps: [routingSlip: { header: next }] }', [(none("any"), None)])

    def test_a_mocked_endpoint_is_not_contacted(self):
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        routes = """
- from:
    uri: kafka:in?brokers=HERE&groupId=g
    steps: [to: "kafka:out?brokers=HERE&transactionalIdPrefix=p"]
- from: { uri: "rabbitmq:in?addresses=HERE&queues=q", steps: [to: "log:in"] }
- route:
    id: all
    from:
      uri: direct:a
      steps:
        - to: https://HERE/pay
        - toD: http://HERE/users/${body}
        - to: kafka:plain?brokers=HERE
        - to: kafka:out?brokers=HERE&transactionalIdPrefix=p
        - to: rabbitmq:out?addresses=HERE
""".replace("HERE", here := f"127.0.0.1:{server.getsockname()[1]}")

        def mocking(*uris):
            mocks = ", ".join(f"'{uri}': {{}}" for uri in ("rabbitmq:*", f"http://{here}/users/*", *uris))
            return f"mocks: {{ {mocks} }}, do: [send: {{ route: all, body: 1 }}, advance: 1m]"

        self.check(routes, [
            (mocking("kafka:*", f"https://{here}/pay") + ", expect: { mocks: { 'kafka:out': { count: 1 } } }", None),
            (mocking("kafka:*", f"https://{here}/pey"), "^no route can reach .*/pey'; did you mean .*/pay'"),
            (mocking("kafka:out", "kafka:plain", "https://*"), "^the source 'kafka:in' .* mock the source too"),
        ])
        self.assertEqual(select.select([server], [], [], 0)[0], [])

    def test_stored_state_that_differs_fails(self):
        routes = """
- beans:
    - { name: db, type: drom.sqlite, properties: { file: ":memory:" } }
    - { name: sagas, type: drom.sqlSagaService }
- from:
    uri: direct:a
    steps:
      - to: outbox:orders?type=Placed
      - saga: { name: trip, correlation: { constant: t1 }, steps: [sagaWait: { name: paid, timeout: 1h }] }
"""
        self.check(routes, [(
            "do: [send: { to: 'direct:a', body: a }, sql: NONSENSE], expect: {"
            " sql: [{ query: SELECT 1 AS n, rows: [{ n: 2 }] }, { query: SELECT 1 AS n, rows: [] }],"
            " outbox: { orders: { events: [{ type: Paid, body: b, state: sent }] }, ordres: { count: 0 } },"
            " sagas: { trip/t1: completed, trip/t2: completed } }",
            '(?s)syntax error.*row 0: expected {"n":2}, got {"n":1}.*expected 0 rows, got 1'
            ".*type \"Paid\", got 'Placed'.*state \"sent\", got 'due'.*body \"b\", got 'a'.*did you mean 'orders'"
            ".*trip/t1: expected completed, got .*trip/t2: .*no such saga")])

    def test_only_a_failed_test_shows_its_steps_and_log(self):
        routes = """- from:
    uri: direct:a
    steps:
      - setHeader: { name: Authorization, constant: hunter2 }
      - setBody: { constant: '{"item": "tea",\n\n        "password": "hunter2"}' }
      - log: { message: low stock, loggingLevel: WARN }
      - log: chatter
      - loop: { header: times, steps: [setBody: { simple: "${body}${body}" }] }
      - loop: { constant: 500, steps: [removeHeader: times] }
      - to: mock:end
"""
        test = "do: [send: {{ to: 'direct:a', headers: {{ times: 8 }} }}], expect: {{ mocks: {{ end: {{ count: {} }} }} }}".format
        self.assertNotRegex(self.check(routes, [(test(1), None)]), "step:|log:")
        output = self.check(routes, [(test(2), "^mock:end: expected 2 messages, got 1$")])
        self.assertRegex(output, r'r.yaml:4  setHeader Authorization: ok\n +headers: {"Authorization":"\*\*\*"}\n')
        self.assertRegex(output, r'r.yaml:5  setBody .*: ok\n +body: {"item": "tea"')
        self.assertRegex(output, r"(?s)step: \d+ more.*to mock:end: ok.*log: WARN \S+ low stock.*log: INFO \S+ chatter")
        self.assertNotIn("hunter2", output)
        self.assertLess(len(output), 10_000)

    def test_junit_and_coverage_span_all_files(self):
        files = {
            "r.yaml": "".join(f'- from: {{ uri: "direct:{name}", steps: [to: "mock:{name}"] }}\n' for name in "abc"),
            "a_test.yaml": "routes: r.yaml\ntests: [{ name: 'a <&>', do: [send: { to: 'direct:a' }] }]",
            "sub/b_test.yaml": 'routes: ../r.yaml\n'
                               'tests: [{ name: b, do: [{ send: { to: "direct:b", body: "\\x01" }, expect: { body: x } }] }]',
            "wrong_test.yaml": "tests: 1",
        }
        code, output = self.run_files(files, "--junit", "out.xml", "--coverage")
        self.assertEqual(code, 78)
        self.assertIn("reached 2 of 3 steps; not reached:\n    r.yaml:3  to mock:c\n1 passed, 1 failed\n", output)
        root = ElementTree.parse(self.folder / "out.xml").getroot()
        self.assertEqual([root.get(name) for name in ("tests", "failures", "errors")], ["3", "1", "1"])
        self.assertEqual(root.find("testsuite/testcase").get("name"), "a <&>")
        self.assertIn('expected body "x"', root.find(".//failure").get("message"))
        (self.folder / "wrong_test.yaml").unlink()
        self.assertRegex(self.run_files({})[1], "--coverage lists the others\n1 passed, 1 failed\n$")
        self.assertEqual(self.run_files({}, "--filter", "a", "--junit", "no/folder.xml")[0], 1)


if __name__ == "__main__":
    PROGRAM = sys.argv.pop()
    unittest.main()

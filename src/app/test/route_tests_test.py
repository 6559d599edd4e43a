"""`drom test` with a real server: virtual time waits for its answer. Argument: the program `drom`."""
import contextlib
import http.server
import subprocess
import sys
import tempfile
import threading
import unittest

PROGRAM = ""


class Slow(http.server.BaseHTTPRequestHandler):
    """/slow answers after a while, /never when all tests are done."""

    release = threading.Event()

    def do_GET(self):
        self.release.wait(0.3 if self.path == "/slow" else None)
        self.send_response(200)
        self.send_header("Content-Length", "4")
        self.end_headers()
        with contextlib.suppress(OSError):  # whose deadline has come
            self.wfile.write(b"done")

    def log_message(self, *_):
        pass


class RealServers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Slow)
        cls.server.daemon_threads = True
        threading.Thread(target=cls.server.serve_forever, daemon=True).start()

    @classmethod
    def tearDownClass(cls):
        Slow.release.set()
        cls.server.shutdown()
        cls.server.server_close()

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

    def test_a_misspelt_mock_is_named_and_a_computed_one_is_not(self):
        code, output = self.run_test(
            "          - to: mock:refund\n          - toD: mock:${body}",
            "    do: [ { send: { to: direct:start, body: computed } } ]\n"
            "    expect: { mocks: { refnud: { count: 0 }, computed: { count: 1 } } }",
        )
        self.assertEqual(code, 0, output)
        self.assertRegex(output, "no route names the mock 'refnud'.*'refund'")
        self.assertNotIn("computed", output)

    def test_only_a_failed_test_shows_the_warnings_of_its_routes(self):
        steps = "          - log: { message: low stock, loggingLevel: WARN }\n          - log: chatter\n          - to: mock:end"
        for count in 1, 2:
            code, output = self.run_test(
                steps, f"    do: [ {{ send: {{ to: direct:start }} }} ]\n    expect: {{ mocks: {{ end: {{ count: {count} }} }} }}")
            self.assertEqual((code, "low stock" in output, "chatter" in output), (count - 1, count == 2, False), output)


if __name__ == "__main__":
    PROGRAM = sys.argv.pop()
    unittest.main()

"""The rig itself: waits, processes, the HTTP mock, the ports, and the lint rule against copies of them."""
import contextlib
import http.client
import os
import signal
import socket
import subprocess
import sys
import unittest
from pathlib import Path

import ports
from http_mock import HttpMock
from rig import TIMEOUT_S, Process, until, until_equal
from service import data_folder

sys.path.append(str(Path(__file__).resolve().parents[2] / "tools"))
from lint_rig import check_rig  # noqa: E402


class Waits(unittest.TestCase):
    def shell(self, script):
        return self.enterContext(Process(["sh", "-c", script], Path(self.enterContext(data_folder()), "log")))

    def test_a_wait_gives_the_first_true_result(self):
        self.assertEqual(until([7, 0, None].pop), 7)

    def test_a_timeout_shows_the_logs_of_this_case_alone(self):
        with data_folder() as folder, Process(["echo", "earlier"], Path(folder, "log")) as earlier:
            earlier.until_match("earlier")
        self.shell("echo the reason; exec sleep 600").until_match("reason")
        with self.assertRaisesRegex(AssertionError, r"^never happened: a sign\n--- \S+ \(running\)\nthe reason\n$"):
            until(lambda: False, "a sign", seconds=0)

    def test_a_timeout_shows_the_last_result_and_only_tolerated_errors_are_results(self):
        with self.assertRaisesRegex(AssertionError, r"3; the last result was IndexError"):
            until_equal([].pop, 3, IndexError, seconds=0)
        self.assertRaises(IndexError, until_equal, [].pop, 3)

    def test_a_wait_for_a_process_ends_with_it(self):
        with self.assertRaisesRegex(AssertionError, r"exit code 3 .*\nno good"):
            self.shell("echo no good; exit 3").until_match("ready")

    def test_a_process_is_stopped_started_again_and_killed(self):
        sleeper = self.shell("exec sleep 600")
        self.assertEqual((sleeper.stop(), sleeper.start().kill(), sleeper.running()), (-signal.SIGTERM, -signal.SIGKILL, False))

    def test_a_process_that_ignores_the_stop_fails_the_test_and_is_killed(self):
        deaf = self.shell("trap '' TERM; echo ready; exec sleep 600")
        deaf.until_match("ready")
        self.assertRaisesRegex(AssertionError, "the end after SIGTERM", deaf.stop, 0)
        self.assertFalse(deaf.running())

    def test_the_slowdown_stretches_a_lease(self):
        for factor, lease in ("", "300ms"), ("2.5", "750ms"):
            said = subprocess.check_output([sys.executable, "-Bc", "import rig; print(rig.slowed(300))"], text=True,
                                           cwd=Path(__file__).parent, env=os.environ | {"DROM_TEST_SLOWDOWN": factor})
            self.assertEqual(said.strip(), lease)


class Mock(unittest.TestCase):
    def connect(self, mock):
        return self.enterContext(contextlib.closing(http.client.HTTPConnection("127.0.0.1", mock.server_port, timeout=TIMEOUT_S)))

    def test_each_form_of_an_answer(self):
        answers = {b"status": 204, b"text": (200, "é"), b"json": (429, {"a": 1}, {"Retry-After": 2}), b"drop": None}
        link = self.connect(self.enterContext(HttpMock(lambda request: answers[request.body], keep_alive=True)))

        def ask(body):
            link.request("POST", "/", body)
            answer = link.getresponse()
            return answer.status, answer.read().decode(), answer.getheader("Retry-After")

        self.assertEqual([ask("status"), ask("text"), ask("json")], [(204, "", None), (200, "é", None), (429, '{"a": 1}', "2")])
        self.assertRaises(http.client.RemoteDisconnected, ask, "drop")

    def test_a_request_that_is_cut_short_is_not_answered(self):
        seen = []
        with HttpMock(seen.append) as mock, socket.create_connection(mock.server_address, TIMEOUT_S) as link:
            link.sendall(b"POST / HTTP/1.1\r\nContent-Length: 2\r\n\r\nx")
            link.shutdown(socket.SHUT_WR)
            self.assertEqual((link.recv(1), seen), (b"", []))

    def test_its_end_cuts_the_connections_and_frees_the_port(self):
        with HttpMock(keep_alive=True) as mock:
            link = self.connect(mock)
            link.request("GET", "/")
            link.getresponse().read()
        self.assertEqual(link.sock.recv(1), b"")
        HttpMock(port=mock.server_port).close()


class Ports(unittest.TestCase):
    def test_no_port_comes_twice_also_beyond_one_range(self):
        drawn = [ports.free_port() for _ in range(2 * ports.RANGE_SIZE)]
        self.assertEqual(len(set(drawn)), len(drawn))
        self.assertTrue(all(ports.FIRST < port < ports.END for port in drawn), drawn)

    def test_the_program_owns_its_range_until_its_output_is_closed(self):
        with subprocess.Popen([sys.executable, "-IS", ports.__file__], stdout=subprocess.PIPE) as owner:
            first = int(owner.stdout.readline()) - 1
            with socket.socket() as probe:
                self.assertRaises(OSError, probe.bind, ("127.0.0.1", first))
            owner.stdout.close()
            self.assertEqual(owner.wait(TIMEOUT_S), 0)


class Lint(unittest.TestCase):
    def test_copies_are_refused_in_tests_alone(self):
        for text in ("while time.monotonic() < end:\n  time.sleep(1)", "def until(done):\n  while not done():\n    time.sleep(1)",
                     "import http.server", "from http.server import HTTPServer", "from http import server", "def free_port(): pass"):
            with self.subTest(text):
                self.assertEqual([found[:2] for found in check_rig("src/a/test/a_test.py", text)], [(1, "rig")])
                self.assertEqual(list(check_rig("bench/a.py", text)), [])

    def test_a_wait_that_calls_the_rig_passes(self):
        self.assertEqual(list(check_rig("tests/a.py", "def until_sent(n):\n  while n:\n    n = until(sent)")), [])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])

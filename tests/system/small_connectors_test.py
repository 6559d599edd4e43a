"""What exec, stream and some options do to real processes, descriptors and sockets. Argument: the program."""
import json
import os
import subprocess
import sys
import unittest
from pathlib import Path

from service import Service, data_folder

PROGRAM = sys.argv.pop(1)


def is_alive(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().split()[2] != "Z"
    except OSError:
        return False


class SmallConnectors(unittest.TestCase):
    def setUp(self):
        self.data = Path(self.enterContext(data_folder()))
        (self.data / "application.properties").write_text(
            "drom.http.host=127.0.0.1\ndrom.http.port={{port:0}}\ndrom.exec.allow=/bin/sh\n")

    def command(self, routes, verb="run"):
        (self.data / "r.yaml").write_text(routes)
        return [PROGRAM, verb, str(self.data / "r.yaml")]

    def serve(self, routes, *options):
        up = "\n- from: {uri: 'platform-http:/up?maxBodySize=10', steps: [log: up]}"
        service = Service([*self.command(routes + up), *options], str(self.data))
        self.addCleanup(service.kill)
        return service

    def filter(self, steps, **options):
        process = self.enterContext(subprocess.Popen(
            self.command(f"- from: {{uri: 'stream:in?maxLineSize=100', steps: [{steps} to: 'stream:out']}}"),
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0, **options))
        self.addCleanup(process.kill)
        return process

    def test_bad_lines_and_a_closed_output_are_errors_and_open_input_does_not_hold_the_stop(self):
        process = self.filter("")
        process.stdin.write(b"\xef\xbb\xbfa\r\n" + b"x" * 200000 + b"\n\xff\n\nb\n")
        self.assertEqual([process.stdout.readline() for _ in range(3)], [b"a\n", b"\n", b"b\n"])
        process.stdout.close()
        process.stdin.write(b"c\n")
        log = b""
        while b"Broken pipe" not in log and (line := process.stderr.readline()):
            log += line
        self.assertRegex(log, rb"(?s)line 2 of the stream: it is longer than 100.*line 3 of.*Broken pipe")
        process.terminate()
        self.assertEqual(process.wait(60), 0)

    def test_another_body_under_the_name_of_a_looked_up_file_is_refused(self):
        (self.data / "rate").write_text("2")
        poll, write = f"poll: 'file:{self.data}?fileName=rate&noop=true&idempotent=false'", f"to: 'file:{self.data}/out'"
        service = self.serve(f"- from: {{uri: 'platform-http:/copy', steps: [{poll}, {write}]}}\n"
                             f"- from: {{uri: 'platform-http:/order', steps: [{poll}, setBody: {{constant: tea}}, {write}]}}")
        for path, status in ("/copy", 200), ("/order", 500):
            self.assertEqual((service.request("GET", path)[0], (self.data / "out/rate").read_text()), (status, "2"))
        self.assertIn("has looked up", service.log())

    def test_a_program_inherits_no_variable_and_no_descriptor(self):
        with open(self.data / "private", "w") as private:
            process = self.filter("to: 'exec:sh?environment=A=1',", pass_fds=[private.fileno()], env={**os.environ, "B": "2"})
            process.stdin.write(b"echo $A$B; for n in 1 %d; do test -e /dev/fd/$n; echo $?; done\n" % private.fileno())
        self.assertEqual([process.stdout.readline() for _ in range(3)], [b"1\n", b"0\n", b"1\n"])

    def test_what_a_program_leaves_running_is_killed(self):
        service = self.serve("- from: {uri: 'platform-http:/sh', steps: [to: 'exec:sh']}")
        pid = int(service.request("POST", "/sh", "sleep 100 & echo $!")[2])
        service.until(lambda: not is_alive(pid), "the end of the grandchild")

    def test_a_shutdown_kills_the_program_of_a_shared_run(self):
        pid = self.data / "pid"
        service = self.serve("""
- beans: [{name: db, type: drom.sqlite, properties: {file: "{{data}}/db"}}]
- from:
    uri: quartz:job?trigger.repeatInterval=10&triggerStartDelay=0&dataSource=#db
    steps: [setBody: {constant: "echo $$ > new; mv new pid; sleep 1000"}, to: "exec:sh?workingDir={{data}}&timeout=1h"]""",
                             "--shutdown-timeout", "0")
        service.until(pid.exists, "the start of the program")
        self.assertGreaterEqual(service.terminate(), 0, service.log())
        self.assertFalse(is_alive(int(pid.read_text())))

    def test_a_file_is_followed_through_rotation_and_truncation(self):
        log, copy = self.data / "app.log", self.data / "copy"
        service = self.serve(f"- from: {{uri: 'stream:file?fileName={log}&scanStream=true', steps: [to: 'stream:file?fileName={copy}']}}")
        log.write_text("one\ntw")
        service.until(copy.exists, "the first line")
        with log.open("a") as old:
            log.rename(self.data / "app.log.1")
            old.write("o\n")
        log.write_text("three\n")
        service.until(lambda: "three" in copy.read_text(), "the new file")
        log.write_text("4\n")
        service.until(lambda: "4" in copy.read_text(), "the truncated file")
        self.assertEqual(copy.read_text(), "one\ntwo\nthree\n4\n")

    def test_413_names_the_limit(self):
        service = self.serve("")
        for body, headers in (("x" * 11, {}), ("b\r\n", {"Transfer-Encoding": "chunked"})):
            status, _, answer = service.request("POST", "/up", body, headers)
            self.assertEqual((status, json.loads(answer)["error"]["message"]),
                             (413, "the body is too large: the limit is 10 bytes (maxBodySize)"))

    def test_rest_shapes_its_answers(self):
        service = self.serve("""
- restConfiguration: {bindingMode: auto, enableNoContentResponse: true, dataFormatProperty: [{key: prettyPrint, value: "true"}]}
- rest: {post: [{path: /a, to: "direct:a"}]}
- from: {uri: "direct:a", steps: [setBody: {simple: "${body[a]}"}]}""")
        for value, status, pattern in (("v", 200, rb'^"v"$'), ("[1]", 200, rb"^\[1\]$"), ([], 204, b"^$"), ({"b": 1}, 200, rb'^{\n +"b"')):
            answer = service.request("POST", "/a", json.dumps({"a": value}), {"Content-Type": "application/json"})
            self.assertEqual(answer[0], status)
            self.assertRegex(answer[2], pattern)

    def test_a_required_directory_stops_the_start(self):
        routes = "- from: {uri: 'file:missing?autoCreate=false&startingDirectoryMustExist=true', steps: [log: x]}"
        self.assertEqual(subprocess.run(self.command(routes), cwd=self.data, capture_output=True, timeout=60).returncode, 78)

    def test_stubs_replace_missing_functions_and_programs(self):
        command = self.command("- from: {uri: 'timer:t', steps: [to: 'bean:java', to: 'exec:other']}", "validate")
        codes = [subprocess.run(command + more, capture_output=True).returncode for more in ([], ["--stub", "*"])]
        self.assertEqual(codes, [78, 0])


if __name__ == "__main__":
    unittest.main()

"""Options of `drom` may stand before and behind the files. Argument: the program `drom`."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from rig import Process

PROGRAM = ""


class CommandLine(unittest.TestCase):
    def test_a_file_behind_a_property_is_a_file(self):
        with tempfile.TemporaryDirectory() as folder:
            for name in ("a.yaml", "b.yaml"):
                (Path(folder) / name).write_text("- from:\n    uri: timer:x?period={{x}}{{y}}s\n    steps:\n      - log: x\n")
            for line in ("-D x=1 a.yaml -D y=2", "-D x=1 -Dy=2 a.yaml b.yaml --stub kafka", "a.yaml -D x=1 y=2"):
                ran = subprocess.run([PROGRAM, "validate", *line.split()], cwd=folder, capture_output=True, text=True)
                self.assertEqual((ran.returncode, ran.stderr), (0, ""), line)

    def test_validate_finds_what_an_upgrade_changes(self):
        with tempfile.TemporaryDirectory() as folder:
            (Path(folder) / "a.yaml").write_text("""\
- beans: [{name: db, type: drom.sqlite, properties: {file: a.db}}]
- from: {uri: "direct:a", steps: [to: "http://localhost/?throwExceptionOnFailure=false"]}
- from: {uri: "direct:c", steps: [to: "http://localhost/?throwExceptionOnFailure=false&returnHeaders=*"]}
- from: {uri: "outbox:b", steps: [to: "sql:DELETE FROM t"]}
- from: {uri: "outbox:c", steps: [filter: {simple: "${body} contains 'a'", steps: [log: a]}]}
- from: {uri: "direct:b", steps: [filter: {simple: "${body} contains 'a'", steps: [to: "sql:DELETE FROM t", to: "outbox:b"]}]}
""")
            ran = subprocess.run([PROGRAM, "validate", "a.yaml", "--upgrade-from", "0.5.0"], cwd=folder, capture_output=True, text=True)
            self.assertEqual([line.split(":")[1] for line in ran.stdout.splitlines()[:-1]], ["2", "4", "5", "5"], ran.stderr)

    def test_validate_names_the_slow_expressions(self):
        with tempfile.TemporaryDirectory() as folder:
            (Path(folder) / "a.yaml").write_text("""\
- from:
    uri: direct:a
    steps:
      - setBody: {jq: "def f: .a; f"}
      - setBody: {jq: ".a | transpose"}
      - log: "${jq(tostream)}"
      - setBody: {lua: "return xpcall(tostring, tostring, 1)"}
""")
            plain, verbose = (subprocess.check_output([PROGRAM, "validate", "a.yaml", *flags], cwd=folder, text=True)
                              for flags in ([], ["--verbose"]))
            *slow, last = verbose.splitlines()
            self.assertEqual((plain, last), ("OK\n", "OK"))
            self.assertEqual([(line.split(":")[1], line.split()[-1]) for line in slow],
                             [("5", "transpose/0"), ("6", "tostream/0"), ("7", "xpcall")])

    def test_a_log_endpoint_that_is_off_prints_nothing(self):
        with tempfile.TemporaryDirectory() as folder:
            (Path(folder) / "a.yaml").write_text(
                "- from: {uri: 'timer:x?delay=0', steps: [{to: 'log:silent?level=OFF'}, {to: 'log:heard'}]}\n")
            with Process([PROGRAM, "run", "a.yaml"], Path(folder, "log"), cwd=folder) as drom:
                first = drom.until_match(r".*Exchange\[")[0]
            self.assertIn("[heard]", first)


if __name__ == "__main__":
    PROGRAM = sys.argv[1]
    unittest.main(argv=sys.argv[:1])

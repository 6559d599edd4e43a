"""Options of `drom` may stand before and behind the files. Argument: the program `drom`."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROGRAM = ""


class CommandLine(unittest.TestCase):
    def test_a_file_behind_a_property_is_a_file(self):
        with tempfile.TemporaryDirectory() as folder:
            for name in ("a.yaml", "b.yaml"):
                (Path(folder) / name).write_text("- from:\n    uri: timer:x?period={{x}}{{y}}\n    steps:\n      - log: x\n")
            for line in ("-D x=1 a.yaml -D y=2", "-D x=1 -Dy=2 a.yaml b.yaml --stub kafka", "a.yaml -D x=1 y=2"):
                ran = subprocess.run([PROGRAM, "validate", *line.split()], cwd=folder, capture_output=True, text=True)
                self.assertEqual((ran.returncode, ran.stderr), (0, ""), line)


if __name__ == "__main__":
    PROGRAM = sys.argv[1]
    unittest.main(argv=sys.argv[:1])

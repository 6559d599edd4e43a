"""The guide's workers for Excel and PGP, as pasted, on their real libraries. Argument: the program `drom`."""

import contextlib
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from amqp_peer.case import PeerCase, main
from doctor import doctor

HERE = Path(__file__).parent
GUIDE = (HERE.parent / "README.md").read_text()
WRITE_WORKBOOK = """
import datetime, openpyxl, sys
book = openpyxl.Workbook()
for row in [("sku", "price", "since"), ("Käse", 4.95, datetime.date(2026, 3, 1)), (None, None, None),
            ("007", 12, datetime.date(2026, 4, 1))]:
    book.active.append(row)
book.save(sys.argv[1])
"""


def pasted(name):
    return re.search(rf"```\w+\n(# {name}\n.*?)```", GUIDE, re.DOTALL)[1]


class Guide(PeerCase):
    def setUp(self):
        super().setUp()
        self.python = Path(self.fetch("python_env.sh", HERE / "requirements.txt")).with_name("python3")
        self.enterContext(contextlib.chdir(self.folder))

    def run_guide(self, routes, worker, *arguments):
        Path(worker).write_text(pasted(worker))
        self.start(text=pasted(routes), arguments=[f"-Ddrom.exec.allow={self.python}", *arguments])

    def until_files(self, pattern, *names):
        self.drom.until(lambda: sorted(file.name for file in Path().glob(pattern)) == sorted(names), f"{names} in {pattern}")

    def gpg(self, home, *arguments, content=None):
        if not Path(home).exists():
            Path(home).mkdir(0o700)
            self.addCleanup(subprocess.run, ["gpgconf", "--homedir", self.folder / home, "--kill", "all"], check=False)
        command = ["gpg", "--homedir", home, "--batch", "--trust-model", "always", *arguments]
        return subprocess.run(command, input=content, capture_output=True, check=True).stdout

    def new_key(self, home, name):
        self.gpg(home, "--passphrase", "", "--quick-generate-key", name, "future-default", "default", "never")
        return re.search(r"^fpr:+(\w+)", self.gpg(home, "--with-colons", "--list-keys", name).decode(), re.MULTILINE)[1]

    def test_a_workbook(self):
        Path("workbooks").mkdir()
        subprocess.run([self.python, "-c", WRITE_WORKBOOK, "workbooks/prices.xlsx"], check=True)
        Path("workbooks/cut.xlsx").write_bytes(Path("workbooks/prices.xlsx").read_bytes()[:1000])
        Path("workbooks/text.xlsx").write_text("sku,price\n")
        self.run_guide("workbooks.yaml", "workbook.py")
        self.until_files("workbooks/failed/*", "cut.xlsx", "text.xlsx")
        self.until_files("workbooks/.camel/*", "prices.xlsx")
        self.assertEqual(re.findall(r"\S+ costs .*", self.drom.log()),
                         ["Käse costs 4.95 from 2026-03-01 00:00:00", "007 costs 12 from 2026-04-01 00:00:00"])

    def test_pgp(self):
        if not shutil.which("gpg"):
            (self.fail if os.environ.get("DROM_CI") else self.skipTest)("needs gnupg")
        ours, partner, other = self.new_key("keys", "shop"), self.new_key("theirs", "partner"), self.new_key("theirs", "other")
        self.gpg("theirs", "--import", content=self.gpg("keys", "--export"))
        self.gpg("keys", "--import", content=self.gpg("theirs", "--export"))
        good = {"a.bin": bytes(range(256)) * 100, "b.csv": b"K\xf6ln;5\r\n", "empty": b""}
        signed = ["--encrypt", "--recipient", ours, "--sign", "--local-user"]
        Path("encrypted").mkdir()
        for name, options in {"a.bin.gpg": [*signed, partner], "b.csv.asc": ["--armor", *signed, partner], "empty.gpg": [*signed, partner],
                              "other.gpg": [*signed, other], "unsigned.gpg": signed[:3]}.items():
            self.gpg("theirs", "--output", "encrypted/" + name, *options, content=good.get(name[:-4], b"x"))
        Path("encrypted/cut.gpg").write_bytes(Path("encrypted/a.bin.gpg").read_bytes()[:-30])
        self.run_guide("encrypted.yaml", "decrypt.py", f"-Dpartner.fingerprint={partner}")
        self.until_files("encrypted/failed/*", "cut.gpg", "other.gpg", "unsigned.gpg")
        self.until_files("encrypted/.camel/*", "a.bin.gpg", "b.csv.asc", "empty.gpg")
        self.assertEqual({file.name: file.read_bytes() for file in Path("plain").iterdir()}, good)
        report = doctor(sys.argv[1], pasted("encrypted.yaml"), f"-Ddrom.exec.allow={self.python}", folder=self.folder)
        self.assertIn("lacks the secret key or the key of the partner", report.expect("did not start").text)


if __name__ == "__main__":
    main()

"""The project of `drom init partner-files` on OpenSSH, Exim and a paged API. Argument: the program `drom`."""
import email
import email.policy
import os
import sqlite3
import subprocess
import sys
import unittest
from contextlib import closing
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

from http_mock import HttpMock
from service import Service, data_folder

PAGES = {"": {"data": [{"sku": "tea", "cents": 250}], "next": "2"}, "2": {"data": [{"sku": "rum", "cents": 1000}], "next": None}}
# The cursor that each waits for, the status and the body.
OUTAGES = [("", 401, ""), ("", 404, "no such page"), ("", 200, "<html>Back soon</html>"), ("2", 200, ""), ("2", 200, {"message": "later"})]


class PartnerFiles(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))
        self.api = self.enterContext(HttpMock(self.products))
        self.keys = Path(os.environ["DROM_TEST_SFTP_KEYS"])
        self.remote = self.keys / "home"

    def products(self, request):
        cursor = parse_qs(urlsplit(request.path).query).get("cursor", [""])[0]
        if self.outages and self.outages[0][0] == cursor:
            return self.outages.pop(0)[1:]
        return 200, PAGES[cursor], {"Content-Type": "application/json"}

    def start(self):
        subprocess.run([PROGRAM, "init", "partner-files", self.folder], check=True, capture_output=True)
        routes = self.folder / "partner.yaml"
        routes.write_text(routes.read_text().replace("move: done\n", "move: done\n        retryDelay: 10ms\n"))
        (self.folder / "ready.yaml").write_text("- from: {uri: 'platform-http:/ready', steps: [log: ready]}")  # Service waits for a port
        settings = {"partner": os.environ["DROM_TEST_SFTP"], "partner.user": "partner", "partner.key": self.keys / "user",
                    "partner.hosts": self.keys / "known_hosts", "partner.delay": "50ms",
                    "products": f"http://127.0.0.1:{self.api.server_port}/products",
                    "mail": "smtp://127.0.0.1:" + os.environ["DROM_TEST_SMTP"].split()[0],
                    "drom.http.host": "127.0.0.1", "drom.http.port": "{{port}}"}
        drom = Service(["env", "-C", self.folder, PROGRAM, "run", ".", *(f"-D{name}={value}" for name, value in settings.items())],
                       str(self.folder))
        self.addCleanup(drom.kill)
        return drom

    def mails(self):
        return [email.message_from_bytes(file.read_bytes(), policy=email.policy.default)
                for file in Path(os.environ["DROM_TEST_SMTP_DIR"]).glob("mail/new/*")]

    def test_good_files_are_stored_and_each_bad_one_is_reported_once(self):
        note = "." * 600_000  # so that the file is streamed
        good, head = f"ID,Sku,Count,note\no-1,tea,2,{note}\no-2,rum,100,{note}\n", "id,sku,count\n"
        bad = {"unknown.csv": (head + "o-3,tea,1\no-4,gin,1\n", "there is no product gin"), "März.csv": (head + "o-5,tea,many\n", "'many'"),
               "renamed.csv": ("id,sku,amount\no-8,tea,1\n", "lacks one of the columns id, sku and count"),
               "empty.csv": ("", "no order lines"), "head.csv": (head, "no order lines"),
               "twice.csv": (head + "o-6,tea,1\no-6,tea,1\n", "the id o-6 is taken by twice.csv, order line 1"),
               "taken.csv": (head + "o-7,tea,1\no-2,tea,1\n", "the id o-2 is taken by good.csv, order line 2"),
               "good.csv": (head + "o-1,tea,3\n", "the id o-1 is taken by good.csv, order line 1")}
        self.outages = list(OUTAGES)
        drom = self.start()
        for _ in range(2):  # a file comes again after a crash
            (self.remote / "good.part").write_text(good)
            (self.remote / "good.part").rename(self.remote / "good.csv")
            drom.until(lambda: (self.remote / "done/good.csv").exists() or list(self.remote.glob("failed/**/*.csv")), "the move")
            self.assertEqual((self.outages, list(self.remote.glob("failed/**/*.csv"))), ([], []), drom.log())
            (self.remote / "done/good.csv").unlink()
        for name, (text, _) in bad.items():
            (self.remote / name).write_text(text)
        drom.until(lambda: len(list(self.remote.glob("failed/reported/*"))) == len(bad), "the moves")
        drom.until(lambda: len(self.mails()) >= len(bad), "the alerts")
        self.assertEqual(drom.terminate(), 0)
        self.assertCountEqual([mail["Subject"] for mail in self.mails()], [f"Import of {name} failed" for name in bad])
        for mail in self.mails():
            self.assertIn(bad[mail["Subject"].split()[2]][1], mail.get_content())
        with closing(sqlite3.connect(self.folder / "orders.db")) as db:
            self.assertEqual(db.execute("SELECT id, total FROM order_lines ORDER BY id").fetchall(), [("o-1", 500), ("o-2", 90_000)])


if __name__ == "__main__":
    if os.environ.get("DROM_SERVERS") != "sftp smtp":
        SERVERS = Path(__file__).resolve().parents[1] / "support/with_servers.sh"
        os.execve(SERVERS, [SERVERS, sys.executable, "-B", *sys.argv], os.environ | {"DROM_SERVERS": "sftp smtp"})
    if os.environ["DROM_SERVERS_FAILED"]:
        sys.exit(77)
    PROGRAM = os.path.abspath(sys.argv.pop())
    unittest.main(verbosity=2)

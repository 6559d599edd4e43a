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


class PartnerFiles(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))
        self.api = self.enterContext(HttpMock(self.products))
        self.keys = Path(os.environ["DROM_TEST_SFTP_KEYS"])
        self.remote = self.keys / "home"

    def products(self, request):
        return self.status, PAGES[parse_qs(urlsplit(request.path).query).get("cursor", [""])[0]], {"Content-Type": "application/json"}

    def start(self):
        subprocess.run([PROGRAM, "init", "partner-files", self.folder], check=True, capture_output=True)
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
        for name, text in {"good.csv": f"id,sku,count,note\no-1,tea,2,{note}\no-2,rum,100,{note}\n",
                           "unknown.csv": "id,sku,count\no-3,tea,1\no-4,gin,1\n", "März.csv": "id,sku,count\no-5,tea,many\n"}.items():
            (self.remote / name).write_text(text)
        self.status = 401
        drom = self.start()
        drom.until(lambda: drom.log().count("401") >= 4, "a second attempt during an outage")
        self.status = 200
        drom.until(lambda: len(list(self.remote.glob("failed/reported/*"))) == 2 and (self.remote / "done/good.csv").exists(), "the moves")
        drom.until(lambda: len(self.mails()) >= 2, "the alerts")
        self.assertEqual(drom.terminate(), 0)
        mails = sorted((mail["Subject"], mail.get_content()) for mail in self.mails())
        self.assertEqual([subject for subject, _ in mails], ["Import of März.csv failed", "Import of unknown.csv failed"])
        self.assertIn("'many'", mails[0][1])
        self.assertIn("there is no product gin", mails[1][1])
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

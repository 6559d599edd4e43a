"""A process with a console for each case, and a proxy that serves it below a path."""
import contextlib
import http.client
import sqlite3
from pathlib import Path

from browser import PROGRAM, BrowserCase, expect
from http_mock import HttpMock
from service import Service, data_folder, free_port

TOKEN, READER = "write+0123456789/abcdef=", "read-0123456789abcdef"
ROUTES = Path(__file__).with_name("desk.yaml")


class DeskCase(BrowserCase):
    def setUp(self):
        super().setUp()
        self.folder = Path(self.enterContext(data_folder()))
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}/"

    def start(self, routes=ROUTES, history=True):
        settings = {"http.host": "127.0.0.1", "http.port": "{{port}}", "history.enabled": str(history).lower(),
                    "management.port": self.port, "management.token": TOKEN, "management.readToken": READER}
        options = [f"-Ddrom.{name}={value}" for name, value in settings.items()]
        self.service = Service(["env", f"XDG_RUNTIME_DIR={self.folder}", PROGRAM, "run", routes, *options], str(self.folder))
        self.addCleanup(self.service.kill)
        self.service.until(lambda: self.probe("/health/ready") == 200, "it is ready")

    def open(self, page="", token=TOKEN):
        self.page.goto(f"{self.url}#/{page}{'&' if '?' in page else '?'}token={token}")
        expect(self.page.get_by_role("heading", level=1)).to_be_visible()

    def probe(self, path):
        with contextlib.suppress(OSError), contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port)) as connection:
            connection.request("GET", path)
            return connection.getresponse().status
        return 0

    def send(self, path, body=""):
        status, _, answer = self.service.request("POST", path, body.encode(), {"Content-Type": "text/plain"})
        self.assertEqual(status // 100, 2, answer)

    def connect(self):
        return contextlib.closing(sqlite3.connect(self.folder / "desk.db", timeout=60, isolation_level=None))

    def sql(self, statement):
        with self.connect() as database:
            return database.execute(statement).fetchall()

    def until(self, statement, rows):
        self.service.until(lambda: self.sql(statement) == rows, f"{statement} gives {rows}")

    def bury(self, count, error="the parcel is torn"):
        """Adds dead parcels that a retry delivers."""
        self.sql(f"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {count}) "
                 f"INSERT INTO outbox_parcels (key, type, payload, status, last_error) SELECT 'p' || i, 'parcel', 'box', 'dead', '{error}' "
                 "FROM n")

    def below(self, prefix):
        """From now on the console is reached through a proxy that knows only this path."""
        port = self.port

        def forward(request):
            if not request.path.startswith(prefix + "/"):
                return 404
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
                connection.request(request.command, request.path.removeprefix(prefix), request.body or None, dict(request.headers))
                answer = connection.getresponse()
                return answer.status, answer.read(), answer.getheaders()

        self.url = f"{self.enterContext(HttpMock(forward)).url}{prefix}/"

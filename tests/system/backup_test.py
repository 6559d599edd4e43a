"""The commands of docs/guide/backup.md, as pasted: a restore brings back the unsent events, and new ones follow. Argument: the program."""
import os
import re
import subprocess
import sys
import tempfile
import unittest
from contextlib import contextmanager
from pathlib import Path

from rig import Process

PROGRAM = ""
PAGE = (Path(__file__).resolve().parents[2] / "docs/guide/backup.md").read_text()
DATABASE = "drom_backup"  # in place of `shop` on the servers, which other tests share
RELAY = """
- beans:
    - { name: shop, type: drom.jdbc, properties: { url: "{{url}}" } }
- from:
    uri: outbox:orders?mode={{mode}}&lease=1s&maxPollDelay=50ms
    steps:
      - log: "sent <${body}>"
"""


def commands(heading):
    """The backup and the restore of this section."""
    section = PAGE.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return re.findall(r"```sh\n(.*?)```", section, re.DOTALL)


class Backup(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.prelude = ""
        (self.folder / "relay.yaml").write_text(RELAY)

    def shell(self, script):
        done = subprocess.run(["bash", "-ec", self.prelude + script], cwd=self.folder, capture_output=True, text=True,
                              timeout=120, check=False)
        self.assertEqual(done.returncode, 0, script + done.stderr)

    def server(self, variable):
        if not os.environ.get(variable):
            (self.fail if os.environ.get("DROM_CI") else self.skipTest)(variable + " is not set")
        return os.environ[variable]

    @contextmanager
    def relay(self, url, mode="claim"):
        """Gives a function that waits for an event and returns all that were sent. The relay is killed, so SQLite's log stays behind."""
        log = self.folder / "log"
        log.write_text("")

        def sent_until(event):
            drom.until_match(f"<{event}>")
            return re.findall(r"sent <(\w+)>", drom.log())

        with Process([PROGRAM, "run", "relay.yaml", "-D", "url=jdbc:" + url, "-D", "mode=" + mode], log, cwd=self.folder) as drom:
            drom.until_match("running:")
            yield sent_until

    def insert(self, client, event, table="outbox_orders", key="key"):
        self.shell(f"""{client} "INSERT INTO {table} ({key}, payload) VALUES ('42', '{event}')" """)

    def test_sqlite_beside_a_running_process_and_after_its_crash(self):
        backup, restore = commands("SQLite")
        client = "sqlite3 -cmd '.timeout 60000' shop.db"
        with self.relay("sqlite:shop.db") as sent_until:
            self.shell(client + " 'CREATE TABLE orders (id); INSERT INTO orders VALUES (1)'")
            self.shell(backup)
            self.shell(client + " 'INSERT INTO orders VALUES (2)'")
            self.insert(client, "lost")
            sent_until("lost")
        self.assertGreater((self.folder / "shop.db-wal").stat().st_size, 0)
        self.shell(restore)
        self.shell(f"""test "$({client} 'SELECT id FROM orders')" = 1""")
        self.insert(client, "new")
        with self.relay("sqlite:shop.db") as sent_until:
            self.assertEqual(sent_until("new"), ["new"])

    def check_server(self, heading, url, mode, insert, drop):
        backup, restore = (re.sub(r"\bshop\b", DATABASE, text) for text in commands(heading))
        self.shell(f"{PROGRAM} outbox init --name orders --mode {mode} --apply --url {url}")
        insert("unsent")
        self.shell(backup)
        insert("lost")
        self.shell(drop)
        self.shell(restore)
        insert("new")
        with self.relay(url, mode) as sent_until:
            self.assertEqual(sent_until("new"), ["unsent", "new"])

    def check_postgres(self, mode, table):
        port = re.search(r"port=(\d+)", self.server("DROM_TEST_POSTGRES"))[1]
        self.prelude = f"export PGHOST=127.0.0.1 PGPORT={port} PGUSER=postgres\n"
        drop = f"dropdb --if-exists --force {DATABASE}"
        self.shell(f"{drop}; createdb {DATABASE}")
        self.addCleanup(self.shell, drop)
        self.check_server("PostgreSQL", f"postgresql://postgres@127.0.0.1:{port}/{DATABASE}", mode,
                          lambda event: self.insert(f"psql {DATABASE} -c", event, table), drop)

    def test_postgres_in_claim_mode(self):
        self.check_postgres("claim", "outbox_orders")

    def test_postgres_in_log_mode(self):
        self.check_postgres("log", "outbox_orders_log")

    def test_mariadb(self):
        server = self.server("DROM_TEST_MARIADB")
        if os.environ.get("DROM_PREFIX_MARIADB"):
            self.skipTest("the server is MySQL, which has its own program for dumps")
        port = re.search(r":(\d+)/", server)[1]
        self.prelude = "".join(f'{name}() {{ command {name} --no-defaults -h127.0.0.1 -P{port} -uroot --skip-ssl "$@"; }}\n'
                               for name in ("mariadb", "mariadb-dump"))
        drop = f"mariadb -e 'DROP DATABASE IF EXISTS {DATABASE}'"
        self.shell(f"{drop}; mariadb -e 'CREATE DATABASE {DATABASE} CHARACTER SET utf8mb4'")
        self.addCleanup(self.shell, drop)
        self.check_server("MariaDB and MySQL", server + DATABASE, "claim",
                          lambda event: self.insert(f"mariadb {DATABASE} -e", event, key=r"\`key\`"), drop)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv[1])
    unittest.main(argv=sys.argv[:1], verbosity=2)

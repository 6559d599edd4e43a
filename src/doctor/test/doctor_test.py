"""`drom doctor` on files, ports, certificates, SQLite, PostgreSQL, MariaDB and SQL Server. Argument: the program `drom`."""
import os
import re
import socket
import sqlite3
import ssl
import subprocess
import sys
import threading
import unittest
import uuid
from contextlib import closing
from pathlib import Path

import sqlserver
from doctor import doctor, reading, sending
from service import PATIENCE_S, Service, data_folder, dropping, free_port

PROGRAM = ""
LOCAL = ("-D", "drom.http.host=127.0.0.1", "-D", "drom.http.port={{port:0}}")


def bean(kind, name="db", **properties):
    return {"beans": [{"name": name, "type": kind, "properties": properties}]}


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))

    def examine(self, routes, *options, **how):
        return doctor(PROGRAM, routes, *LOCAL, *options, folder=self.folder, **how)

    def files(self):
        return {str(file): file.is_file() and file.read_bytes() for file in self.folder.rglob("*") if file.name != "routes.yaml"}


class Machine(Case):
    def listener(self):
        return self.enterContext(socket.create_server(("127.0.0.1", 0)))

    def certificate(self, name, days):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", str(days),
                        "-subj", "/CN=" + name, "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", name + ".key", "-out", name + ".pem"],
                       cwd=self.folder, check=True, capture_output=True)

    def test_all_problems_come_at_once_with_their_places(self):
        taken, closed = self.listener().getsockname()[1], free_port()
        (self.folder / "plain").write_text("")
        report = self.examine(f"""\
- from:
    uri: platform-http:/orders
    steps:
      - to: http://127.0.0.1:{closed}/a?token=hunter3&authMethod=Basic&authUsername=app&authPassword=hunter2
      - to: http://127.0.0.1:{closed}/b
      - to: file:plain/out
      - to: file:missing?autoCreate=false
      - to: kafak:orders
      - to: file:new/folder
      - toD: http://${{header.host}}/a
""", "-D", f"port={taken}")
        report.expect(rf"^error\[E0707\].*127.0.0.1:{taken} is in use by \S+ \(pid {os.getpid()}\)",
                      rf"^error\[E0701\] routes.yaml:4:.*cannot connect to 127.0.0.1:{closed}",
                      r"^error\[E0703\] routes.yaml:6:.*'plain' is no folder", r"^error\[E0703\] routes.yaml:7:.*does not exist",
                      r"^error\[E04..\] routes.yaml:8:.*kafak")
        self.assertEqual(report.code, 78)
        self.assertIn("the message chooses", report.unchecked)
        self.assertNotIn("hunter", report.text)
        self.assertEqual(list(self.files()), [str(self.folder / "plain")])

    def test_a_server_gets_no_request(self):
        server = self.listener()
        base = f"http://127.0.0.1:{server.getsockname()[1]}"
        self.assertIn("accepts connections", self.examine([sending({"toD": base + "/orders/${body}"})]).expect().ok)
        with server.accept()[0] as client:
            self.assertEqual(client.recv(100), b"")

    def test_a_port_that_the_routes_open_themselves_is_no_error(self):
        own, other = free_port(), free_port()
        routes = [reading("platform-http:/in"), sending(f"http://localhost:{own}/in")]
        self.examine(routes, "-D", f"port={own}").expect()
        self.examine(routes, "-D", f"port={other}").expect("E0701")

    def test_a_silent_server_ends_at_the_timeout(self):
        port = self.listener().getsockname()[1]
        report = self.examine([sending(f"https://127.0.0.1:{port}/", "file:out")], timeout=1)
        report.expect(r"^error\[E0701\].*no answer within 1s")

    def test_certificates(self):
        self.certificate("soon", 3)
        self.certificate("other", 90)
        context, server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), self.listener()
        context.load_cert_chain(self.folder / "soon.pem", self.folder / "soon.key")

        def serve():
            for _ in range(2):
                with server.accept()[0] as client:
                    try:
                        context.wrap_socket(client, server_side=True).close()
                    except OSError:
                        continue

        threading.Thread(target=serve, daemon=True).start()
        url = f"https://127.0.0.1:{server.getsockname()[1]}/?caFile="
        self.examine([sending(url + "soon.pem", url + "other.pem"), reading("platform-http:/")],
                     "-D", "drom.http.certificateFile=soon.pem", "-D", "drom.http.keyFile=soon.key").expect(
            r"^warning\[E0705\].*certificate of the server expires in 7[12] hours", r"^warning\[E0705\].*'soon.pem' expires in",
            r"^error\[E0705\].*unknown authority")

    def test_a_schedule_without_a_zone_on_a_machine_with_one(self):
        routes = [reading("cron:a?schedule=0 6 * * *"), reading("cron:b?schedule=0 6 * * *&timeZone=UTC")]
        self.examine(routes, env={**os.environ, "TZ": "JST-9"}).expect(r"^warning\[E0706\].*cron:a.*JST")
        self.examine(routes, env={**os.environ, "TZ": "UTC"}).expect()


class Sqlite(Case):
    def routes(self, *statements):
        return [bean("drom.sqlite", file="data/shop?.db", init="CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, item TEXT)"),
                sending(*("sql:" + text for text in statements), "outbox:orders"), reading("platform-http:/")]

    def test_statements_meet_what_the_start_would_create(self):
        report = self.examine(self.routes("INSERT INTO orders (item) VALUES (:#item)", "SELECT itme FROM orders",
                                          "SELECT * FROM outbox_orders", "DELETE FROM order_lines", "VACUUM INTO 'copy.db'"))
        report.expect("no such column: itme", "no such table: order_lines")
        self.assertIn("the start creates data/shop?.db", report.ok)
        self.assertEqual(self.files(), {})

    def test_an_old_table_is_seen_and_its_file_stays_as_it_is(self):
        (self.folder / "data").mkdir()
        for mode in "DELETE", "WAL":
            with closing(sqlite3.connect(self.folder / "data/shop?.db")) as db:
                db.executescript(f"PRAGMA journal_mode = {mode}; CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY AUTOINCREMENT);"
                                 "CREATE VIRTUAL TABLE IF NOT EXISTS words USING fts5(word)")
            before = self.files()
            report = self.examine(self.routes("INSERT INTO orders (item) VALUES (:#item)", "SELECT * FROM words"))
            self.assertEqual(report.expect("no column named item").unchecked, "")
            self.assertEqual(self.files(), before)
        (self.folder / "data/shop?.db").write_text("no database" * 100)
        self.assertIn("its server cannot be used", self.examine(self.routes("SELECT 1")).expect("not a database").unchecked)

    def test_an_outbox_of_a_similar_name(self):
        file = self.folder / "shop.db"
        for name in ("order", "payments"):
            subprocess.run([PROGRAM, "outbox", "init", "--name", name, "--url", file, "--apply"], check=True, capture_output=True)
        self.examine([bean("drom.sqlite", file=str(file)), reading("outbox:orders")]).expect("^warning.*outbox_order, which no relay")

    def test_beside_its_own_service(self):
        self.examine(self.routes()).expect()
        service = Service(["env", "-C", str(self.folder), PROGRAM, "run", "routes.yaml", *LOCAL], str(self.folder))
        self.addCleanup(service.kill)
        report = self.examine(self.routes("SELECT * FROM outbox_orders"), "-D", f"port={service.port}")
        self.assertEqual(report.expect(rf"^warning\[E0707\].*pid {service.process.pid}").unchecked, "")


class Server:
    """What holds on each database server. `admin` runs SQL as the owner."""
    grant_create, create_soon = "GRANT CREATE ON .* TO '?", "CREATE TABLE IF NOT EXISTS soon (a int)"
    lacks = "lacks SELECT, UPDATE, DELETE on"
    hidden_delete, first_rows = "ANALYZE DELETE FROM orders", "LIMIT :#n"

    def setUp(self):
        super().setUp()
        if self.variable not in os.environ and "DROM_CI" not in os.environ:
            self.skipTest(self.variable + " is not set")
        self.name = "doctor" + uuid.uuid4().hex[:8]
        self.port = re.search(r"(?:port=|1:)(\d+)", os.environ[self.variable])[1]

    def run_client(self, command):
        ran = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S)
        self.assertEqual(ran.returncode, 0, ran.stderr)
        return ran.stdout.strip()

    def service_routes(self, mode="claim"):
        block = [{"to": "sql:INSERT INTO orders (item) VALUES ('tea')"}, {"to": "outbox:orders"}]
        once = {"idempotentConsumer": {"header": "outbox.eventId", "idempotentRepository": "inbox",
                                       "steps": [{"to": "seda:later?durable=true"}]}}
        return [self.source(), bean("drom.sqlIdempotentRepository", "inbox"), bean("drom.sqlSagaService", "sagas"),
                {"from": {"uri": "platform-http:/orders", "steps": [{"transacted": {"steps": block}}]}},
                {"from": {"uri": f"outbox:orders?mode={mode}", "steps": [{"transacted": {"steps": [once]}}]}},
                {"from": {"uri": "seda:later?durable=true", "steps": [{"log": "arrived"}]}}]

    def ships(self):
        service = Service([PROGRAM, "run", str(self.folder / "routes.yaml"), *LOCAL], str(self.folder))
        self.addCleanup(service.kill)
        self.assertLess(service.request("POST", "/orders", "x")[0], 300, service.log())
        service.until(lambda: "arrived" in service.log(), "the event")
        self.assertEqual(service.terminate(), 0)
        self.assertNotIn("denied", service.log())
        (self.folder / "service.log").unlink()

    def follow_cures(self, routes):
        for _ in range(3):  # a right can show a table that lacks further ones
            report = self.examine(routes)
            if not report.problems:
                return
            for cure in report.cures:
                self.assertRegex(cure, "^(GRANT|ALTER ROLE) ", report.text)
            self.admin("; ".join(report.cures))
        self.fail(report.text)

    def test_the_printed_grants_make_the_routes_work(self, mode="claim"):
        self.examine([self.source(user=self.owner), *self.service_routes(mode)[1:]]).expect()
        self.assertEqual(self.admin(self.tables), "orders")
        self.ships()  # the owner creates the tables
        self.show_tables_to_user()
        routes = self.service_routes(mode)
        self.assertIn(self.lacks if mode == "claim" else "REPLICATION", self.examine(routes).text)
        self.follow_cures(routes)
        self.ships()

    def test_a_first_start_needs_the_right_to_create(self):
        routes = [self.source(), reading("outbox:orders"), reading("outbox:other?createTable=false")]
        report = self.examine(routes).expect("the start creates outbox_orders.*may not create tables", "table outbox_other does not exist",
                                             "outbox:other: the start creates drom_lease")
        self.assertRegex(report.text, self.grant_create + self.name)

    def test_statements_are_planned_and_not_run(self):
        self.admin("INSERT INTO orders (item) VALUES ('tea')")
        statements = ("DELETE FROM orders", "SELECT itme FROM orders", "SELECT * FROM nowhere", "INSERT INTO soon VALUES (:#a)",
                      self.hidden_delete, "SELECT * FROM orders WHERE id IN (:#in:ids) AND item = :#item " + self.first_rows)
        source = self.source(user=self.owner, init=self.create_soon)
        report = self.examine([source, sending(*("sql:" + text for text in statements))]).expect("E0703.*itme", "E0703.*nowhere")
        if "Babelfish" not in report.text:  # which describes only queries
            self.assertIn("soon VALUES (:#a): it needs what the start creates", report.unchecked)
        self.assertEqual((self.admin("SELECT item FROM orders"), self.admin(self.tables)), ("tea", "orders"))

    def test_events_that_wait_in_an_outbox_that_nothing_reads(self):
        url = self.source(user=self.owner)["beans"][0]["properties"]["url"]
        subprocess.run([PROGRAM, "outbox", "init", "--name", "order", "--url", url, "--apply"], check=True, capture_output=True)
        routes = [self.source(user=self.owner), reading("outbox:orders")]
        self.examine(routes).expect()
        self.admin("INSERT INTO outbox_order (payload) VALUES ('x')")
        self.examine(routes).expect("^warning.*events wait in outbox_order, which no relay reads")

    def test_a_refused_login_is_one_error(self):
        report = self.examine([self.source(user="nobody", password="hunter2"), *self.service_routes()[1:]]).expect(r"E0702.*nobody")
        self.assertNotIn("hunter2", report.text)


class Postgres(Server, Case):
    variable, owner = "DROM_TEST_POSTGRES", "postgres"
    tables = "SELECT tablename FROM pg_tables WHERE schemaname = 'public'"

    def setUp(self):
        super().setUp()
        self.admin(f"CREATE ROLE {self.name} LOGIN", f"CREATE DATABASE {self.name}", database="postgres")
        self.addCleanup(self.admin, *dropping(self.name), f"DROP ROLE {self.name}", database="postgres")
        self.admin("CREATE TABLE orders (id serial, item text)")

    def admin(self, *statements, database=None):
        return self.run_client(["psql", "-qtAX", "-h127.0.0.1", "-p", self.port, "-Upostgres", database or self.name,
                                *(word for text in statements for word in ("-c", text))])

    def source(self, user=None, port=None, **more):
        return bean("drom.postgres", url=f"postgresql://{user or self.name}@127.0.0.1:{port or self.port}/{self.name}", **more)

    def show_tables_to_user(self):
        self.admin(f"GRANT INSERT ON orders TO {self.name}")

    def test_the_printed_grants_make_cdc_work(self):
        self.test_the_printed_grants_make_the_routes_work("cdc")

    def test_a_publication_needs_the_owner_of_its_table(self):
        self.examine([self.source(self.owner), *self.service_routes("log")[1:]]).expect()
        self.ships()
        self.assertIn("let the owner run: CREATE PUBLICATION", self.examine(self.service_routes("cdc")).text)

    def test_cdc_through_a_pooler(self):
        pooler = re.search(r"port=(\d+)", os.environ["DROM_TEST_POSTGRES_POOLER"])[1]
        report = self.examine([self.source(self.owner, pooler), reading("outbox:orders?mode=cdc")])
        self.assertIn("through a connection pooler", report.ok)
        if "can stream" not in report.ok:  # PgBouncer passes replication on from 1.23
            report.expect("E0704.*no session for replication")

    def test_settings_of_the_server(self):
        self.admin(f"ALTER ROLE {self.name} CONNECTION LIMIT 4; ALTER ROLE {self.name} SET synchronous_commit = off;"
                   f"ALTER ROLE {self.name} SET default_transaction_read_only = on; ALTER ROLE {self.name} SET timezone = 'Asia/Tokyo'")
        report = self.examine([self.source(), sending()]).expect("^warning.*only 4 connections", "^warning.*read-only", "^warning.*undo")
        self.assertIn("time zone Asia/Tokyo", report.ok)


class Mariadb(Server, Case):
    variable, owner = "DROM_TEST_MARIADB", "root"
    tables = "SHOW TABLES"

    def setUp(self):
        super().setUp()
        self.user = f"{self.name}@'127.0.0.1'"
        self.admin(f"CREATE DATABASE {self.name}; USE {self.name}; CREATE TABLE orders (id serial, item text);"
                   f"CREATE USER {self.user}; GRANT INSERT ON orders TO {self.user}", database="mysql")
        self.addCleanup(self.admin, f"DROP USER {self.user}; DROP DATABASE {self.name}")

    def admin(self, text, database=None):
        return self.run_client(["mariadb", "--no-defaults", "-h127.0.0.1", "-P", self.port, "-uroot", "--skip-ssl", "-NB",
                                database or self.name, "-e", text])

    def source(self, user=None, **more):
        return bean("drom.mysql", url=f"mysql://{user or self.name}@127.0.0.1:{self.port}/{self.name}", **more)

    def show_tables_to_user(self):
        self.admin(f"GRANT REFERENCES ON {self.name}.* TO {self.user}")


@sqlserver.cases
class SqlServer(Server, Case):
    owner, tables, lacks = "owner", "SELECT name FROM sys.tables", "lacks UPDATE, DELETE on"
    grant_create, create_soon = r"GRANT CREATE TABLE TO \[", sqlserver.tsql(Server.create_soon)
    hidden_delete, first_rows = "SELECT 1 DELETE FROM orders", "ORDER BY id OFFSET 0 ROWS FETCH NEXT :#n ROWS ONLY"

    def setUp(self) -> None:
        Case.setUp(self)
        self.scratch = self.enterContext(sqlserver.Scratch())
        self.name = self.scratch.name + "_app"
        if sqlserver.is_babelfish():  # which describes no batch
            self.hidden_delete = "IF 1 = 1 DELETE FROM orders"
        self.scratch.add_user(self.name)
        self.admin("CREATE TABLE orders (id int IDENTITY, item nvarchar(20))")
        self.admin(f"GRANT INSERT ON orders TO {self.name}")

    def admin(self, text: str) -> str:
        return "\n".join(row[0] for row in self.scratch.rows(text))

    def source(self, user: str | None = None, **more: str) -> dict[str, object]:
        return bean("drom.sqlserver", url=self.scratch.url if user == self.owner else self.scratch.url_of(user or self.name), **more)

    def show_tables_to_user(self) -> None:
        for table in self.admin(self.tables).split():
            self.admin(f"GRANT SELECT ON {table} TO {self.name}")


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop())
    unittest.main(verbosity=2)

"""Passwords and tokens change under a running relay, on real databases. The token server is a mock. Argument: the program `drom`."""
import base64
import hmac
import json
import os
import re
import subprocess
import sys
import time
import unittest
import urllib.parse
import uuid
from pathlib import Path

from http_mock import HttpMock
from service import PATIENCE_S, Service, data_folder, dropping

PROGRAM = ""
EVENTS = 100  # before the rotation, and again after it


def output(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, timeout=PATIENCE_S, check=True).stdout.strip()


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))
        self.name = "rot" + uuid.uuid4().hex[:8]
        self.routes = self.folder / "routes.yaml"
        self.secrets = self.folder / "secrets"
        self.secrets.mkdir()
        self.environment = ["env", "AWS_EC2_METADATA_DISABLED=true", f"DROM_VAULT_SECRET_FOLDER={self.secrets}"]

    def mount(self, **files):
        """Replaces the files as the kubelet does: by one swap of a link to their folder."""
        version = self.secrets / ("..v" + uuid.uuid4().hex)
        version.mkdir()
        for name, text in files.items():
            (version / name).write_text(text)
            if not (self.secrets / name).is_symlink():
                (self.secrets / name).symlink_to("..data/" + name)
        (self.secrets / "..new").symlink_to(version.name)
        (self.secrets / "..new").rename(self.secrets / "..data")

    def start(self, routes, *arguments):
        self.routes.write_text(routes)
        self.drom = Service([*self.environment, PROGRAM, "run", str(self.routes), *arguments, "-Ddrom.http.host=127.0.0.1",
                             "-Ddrom.http.port={{port}}"], str(self.folder))
        self.addCleanup(self.drom.kill)

    def finish(self):
        self.assertEqual(self.drom.terminate(), 0, self.drom.log())
        self.assertNotIn("S3CRET", self.drom.log())


class Database(Case):
    """One attempt that counts makes an event dead, so it would be missing in `seen`."""
    table = "outbox_x"

    def relay(self, properties, mode="claim", beans="", arguments=()):
        self.table += "_log" if mode == "cdc" else ""
        self.written = 0
        self.start(f"""
- beans:
    - {{ name: inbox, type: drom.sqlIdempotentRepository, properties: {{ dataSource: db }} }}
    - {{ name: db, type: {self.type}, properties: {{ {properties}, init: "CREATE TABLE IF NOT EXISTS seen (at SERIAL, n INTEGER)" }} }}
    {beans}
- from:
    uri: "outbox:x?mode={mode}&maximumAttempts=1&lease=2s&maxPollDelay=50ms"
    steps:
      - transacted: {{}}
      - idempotentConsumer: {{ header: outbox.eventId, idempotentRepository: inbox }}
      - to: "sql:INSERT INTO seen (n) VALUES (CAST(:#${{body}} AS DECIMAL))"
- from: {{ uri: "platform-http:/", steps: [to: "outbox:x"] }}
""", *arguments)
        self.drom.request("POST", "/", "0")
        self.drom.until(lambda: self.seen() == [0], "the first event")

    def seen(self):
        time.sleep(0.1)  # each poll starts a client
        return [int(n) for n in self.sql("SELECT n FROM seen ORDER BY at").split()]

    def load(self, rotate):
        """Rotates and ends all sessions while the relay works through a backlog of one key."""
        self.write()
        self.drom.until(lambda: len(self.seen()) > 1, "the relay is at work")
        rotate()
        self.write()
        self.drom.until(lambda: self.written in self.seen(), "the events after the rotation")
        self.assertEqual(self.seen(), list(range(self.written + 1)))

    def write(self):
        rows = ",".join(f"('k', '{self.written + 1 + i}')" for i in range(EVENTS))
        self.sql(f"INSERT INTO {self.table} ({self.key}, payload) VALUES {rows}")
        self.written += EVENTS

    def new_password(self):
        password = "S3CRET" + uuid.uuid4().hex
        self.set_password(password)
        return password

    def token_server(self):
        """Entra ID for a workload identity. Only its last token is the password of the role."""
        self.requests, self.down = [], False

        def answer(request):
            self.requests.append((request.path, dict(urllib.parse.parse_qsl(request.body.decode()))))
            if self.down:
                return 503, {}
            if self.requests[-1][1].get("client_assertion") != (self.secrets / "jwt").read_text().strip():
                return 400, {"error": "invalid_client", "error_codes": [700024]}
            return 200, {"token_type": "Bearer", "expires_in": 3599, "access_token": self.new_password()}

        self.mount(jwt="S3CRET.jwt\n")
        authority = self.enterContext(HttpMock(answer))
        self.environment += [f"AZURE_AUTHORITY_HOST={authority.url}/", "AZURE_TENANT_ID=shop", "AZURE_CLIENT_ID=relay",
                             f"AZURE_FEDERATED_TOKEN_FILE={self.secrets}/jwt", "AZURE_CLIENT_SECRET="]

    def revoke_token(self):
        self.mount(jwt="S3CRET." + uuid.uuid4().hex)
        self.new_password()
        self.end_sessions()


@unittest.skipUnless("DROM_TEST_POSTGRES" in os.environ or "DROM_CI" in os.environ, "DROM_TEST_POSTGRES is not set")
class Postgres(Database):
    type, key = "drom.postgres", "key"

    def setUp(self):
        super().setUp()
        self.port = re.search(r"port=(\d+)", os.environ["DROM_TEST_POSTGRES"])[1]
        self.place = f"127.0.0.1:{self.port}/{self.name}"
        self.sql("DO $$ BEGIN CREATE ROLE with_password; EXCEPTION WHEN duplicate_object THEN END $$",
                 f"CREATE ROLE {self.name} LOGIN SUPERUSER IN ROLE with_password", f"CREATE DATABASE {self.name}", database="postgres")
        self.addCleanup(self.sql, *dropping(self.name), database="postgres")

    def sql(self, *statements, database=None):
        return output("psql", "-qtAX", "-h127.0.0.1", "-p", self.port, "-Upostgres", database or self.name,
                      *(word for text in statements for word in ("-c", text)))

    def set_password(self, password):
        self.sql(f"ALTER ROLE {self.name} PASSWORD '{password}'")

    def end_sessions(self):
        self.sql(f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename LIKE '{self.name}%'")

    def sessions(self, condition):
        return int(self.sql(f"SELECT count(*) FROM pg_stat_activity WHERE usename LIKE '{self.name}%' AND {condition}"))

    def await_stream(self, user):
        """Delivered events do not show that the stream is back: without one, the relay polls the tables."""
        self.drom.until(lambda: self.sessions(f"backend_type = 'walsender' AND usename = '{user}'") == 1, "the stream is back")

    def test_a_polling_relay_follows_a_file_that_is_late_and_empty_for_a_while(self):
        def rotate():
            password = self.new_password()
            self.mount(db="")
            self.end_sessions()
            self.drom.until(lambda: "the secret entry 'db' has no value: it is empty" in self.drom.log(), "the warning")
            self.mount(db="\ufeff" + password + "\r\n")

        self.mount(db=self.new_password() + "\n")
        self.relay(f'url: "postgresql://{self.name}@{self.place}", password: "{{{{db.password}}}}"',
                   arguments=["-Ddb.password={{secret:db}}"])
        self.load(rotate)
        self.drom.until(lambda: self.sessions("query LIKE 'LISTEN%'") == 1, "the listener is back")
        self.finish()

    def test_a_cdc_relay_follows_user_and_password_inside_a_url(self):
        def rotate():
            user = self.name + uuid.uuid4().hex[:4]
            self.sql(f"CREATE ROLE {user} LOGIN SUPERUSER PASSWORD 'S3CRET{user}' IN ROLE with_password",
                     *(f"ALTER ROLE {old} NOLOGIN" for old in users))
            users.append(user)
            self.mount(db=json.dumps({"username": user, "password": "S3CRET" + user}))
            self.end_sessions()

        users = []
        rotate()
        self.relay(f'url: "postgresql://{{{{secret:db#username}}}}:{{{{secret:db#password}}}}@{self.place}"', "cdc")
        self.load(rotate)
        self.await_stream(users[-1])
        self.finish()

    def with_tokens(self, mode):
        self.token_server()
        self.relay(f'url: "postgresql://{self.name}@{self.place}", credentialsProvider: login', mode, "- { name: login, type: drom.entra }")
        self.assertEqual(self.requests, [("/shop/oauth2/v2.0/token", {
            "grant_type": "client_credentials", "scope": "https://ossrdbms-aad.database.windows.net/.default", "client_id": "relay",
            "client_assertion": "S3CRET.jwt", "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"})])

    def test_a_polling_relay_waits_for_the_token_server_and_commands_log_in_too(self):
        def rotate():
            asked, self.down = len(self.requests), True
            self.revoke_token()
            self.drom.until(lambda: len(self.requests) > asked, "a request for a token")
            self.down = False

        self.with_tokens("claim")
        self.load(rotate)
        self.finish()
        self.assertIn("PostgreSQL", output(*self.environment, PROGRAM, "doctor", str(self.routes), "-Ddrom.http.port=0",
                                           "-Ddrom.http.host=127.0.0.1"))
        output(*self.environment, PROGRAM, "dlq", "list", "--routes", str(self.routes))
        output("env", "PGPASSWORD=" + self.new_password(), PROGRAM, "outbox", "status", "--name", "x", "--url",
               f"postgresql://{self.name}@{self.place}")

    def test_a_cdc_relay_gets_a_new_token_for_its_stream(self):
        self.with_tokens("cdc")
        self.load(self.revoke_token)
        self.await_stream(self.name)
        self.finish()


@unittest.skipUnless("DROM_TEST_MARIADB" in os.environ or "DROM_CI" in os.environ, "DROM_TEST_MARIADB is not set")
class MariaDb(Database):
    type, key = "drom.mysql", "`key`"

    def setUp(self):
        super().setUp()
        self.sql(f"CREATE DATABASE {self.name}; CREATE USER {self.name}; GRANT ALL ON {self.name}.* TO {self.name}", "mysql")
        self.addCleanup(self.sql, f"DROP USER {self.name}; DROP DATABASE {self.name}")

    def sql(self, text, database=None):
        return output("mariadb", "--no-defaults", "-NB", "-S", os.environ["DROM_TEST_MARIADB_SOCKET"], "-uroot", database or self.name,
                      "-e", text)

    def set_password(self, password):
        self.sql(f"ALTER USER {self.name} IDENTIFIED BY '{password}'")

    def end_sessions(self):
        sessions = "/*M! information_schema.processlist */ /*!80022 performance_schema.processlist */"
        for session in self.sql(f"SELECT id FROM {sessions} WHERE user = '{self.name}'").split():
            self.sql(f"KILL {session}")

    def test_a_relay_gets_a_new_token(self):
        self.token_server()
        self.relay(f'url: "{os.environ["DROM_TEST_MARIADB"]}{self.name}", user: {self.name}, credentialsProvider: login',
                   beans="- { name: login, type: drom.entra }")
        self.load(self.revoke_token)
        self.finish()


class Http(Case):
    def test_each_endpoint_follows_its_own_file(self):
        def answer(request):
            path, headers, body = request.path, request.headers, request.body.decode()
            if path == "/token":
                return 200, {"access_token": base64.b64decode(headers["Authorization"][6:]).decode(), "expires_in": 3600}
            got[path] = headers["Authorization"]
            if path == "/hook":
                signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.{body}"
                got[path] = base64.b64encode(hmac.digest(b"S3CRET-c", signed.encode(), "sha256")).decode() in headers["webhook-signature"]
            return (401 if path == "/oauth" and got[path] != valid else 200), {}

        got, valid = {}, "Bearer shop:S3CRET"
        url = self.enterContext(HttpMock(answer)).url
        self.mount(a="S3CRET", b="S3CRET", c="S3CRET")  # equal values must not be mixed up
        self.start(f"""
- beans:
    - {{ name: login, type: drom.oauth2, properties: {{ tokenEndpoint: "{url}/token", clientId: shop, clientSecret: "{{{{secret:c}}}}" }} }}
- from:
    uri: "platform-http:/"
    steps:
      - to: "{url}/query?authBearerToken=RAW({{{{secret:a}}}})"
      - to: "{url}/literal?authBearerToken=S3CRET"
      - to: {{ uri: "{url}/basic", parameters: {{ authUsername: u, authPassword: "{{{{secret:b}}}}" }} }}
      - to: "webhook:{url}/hook?allowPrivateAddresses=true&secretFormat=raw&secret={{{{secret:c}}}}"
      - to: "{url}/oauth?credentialsProvider=login"
""")
        self.assertEqual(self.drom.request("POST", "/", "x")[0], 200)
        self.mount(a="S3CRET&a%", b="S3CRET-b", c="S3CRET-c")
        valid = "Bearer shop:S3CRET-c"
        expected = {"/query": "Bearer S3CRET&a%", "/literal": "Bearer S3CRET",
                    "/basic": "Basic " + base64.b64encode(b"u:S3CRET-b").decode(),
                    "/hook": True, "/oauth": valid}
        self.drom.until(lambda: self.drom.request("POST", "/", "x")[0] == 200 and got == expected, "the new secrets")
        self.finish()


class Settings(Case):
    def test_a_token_does_not_go_to_a_database_without_tls(self):
        for kind, url, safe in (("postgres", "postgresql://u@db.invalid/d", True),
                                ("postgres", "postgresql://u@db.invalid/d?sslmode=prefer", False),
                                ("postgres", "postgresql://u@localhost,db.invalid/d?sslmode=disable", False),
                                ("mysql", "mysql://u@db.invalid/d", True),
                                ("mysql", "mysql://u@db.invalid/d?sslmode=require", False)):
            self.routes.write_text(f"""
- beans:
    - {{ name: db, type: drom.{kind}, properties: {{ url: "{url}", credentialsProvider: login }} }}
    - {{ name: login, type: drom.commandCredentials, properties: {{ command: "touch {self.folder}/ran" }} }}
- from: {{ uri: "outbox:x", steps: [log: x] }}
""")
            done = subprocess.run([PROGRAM, "validate", str(self.routes)], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
            self.assertEqual((done.returncode == 0, "without TLS" in done.stderr), (safe, not safe), url + done.stderr)
        self.assertFalse((self.folder / "ran").exists())


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main(verbosity=2)

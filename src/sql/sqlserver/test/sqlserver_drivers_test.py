"""TLS, logins and errors of SQL Server, through FreeTDS and through Microsoft's driver, against a mock."""
import contextlib
import json
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

from microsoft import odbc_driver
from mock_routes import END, route_file, run_once
from service import PATIENCE_S
from tds_mock import HANG_UP, Login, TdsMock, error, row, tds_mock

PROGRAM = Path(sys.argv.pop(1)).resolve()
PASSWORD = "s3cret-word"
FOLDER = Path()


def setUpModule() -> None:
    global FOLDER
    FOLDER = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory()))

    def certify(name: str, subject: str, *more: str) -> None:
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2", "-subj",
                        f"/CN={subject}", "-keyout", f"{name}.key", "-out", f"{name}.pem", *more],
                       cwd=FOLDER, check=True, capture_output=True)

    for authority in "ours", "theirs":
        certify(authority, authority)
    here = "IP:127.0.0.1,DNS:127.0.0.1"  # Microsoft's driver compares only names
    for name, authority, host in ("right", "ours", here), ("wrong-authority", "theirs", here), ("wrong-name", "ours", "DNS:other.invalid"):
        certify(name, name, "-CA", f"{authority}.pem", "-CAkey", f"{authority}.key",
                "-addext", f"subjectAltName={host}", "-addext", "basicConstraints=CA:FALSE")
    unittest.enterModuleContext(mock.patch.dict(os.environ, SSL_CERT_FILE=str(FOLDER / "ours.pem")))


def server(certificate: str | None = "right") -> contextlib.AbstractContextManager[TdsMock]:
    return tds_mock(FOLDER / f"{certificate}.pem" if certificate else None)


class FreeTds(unittest.TestCase):
    def driver(self) -> dict[str, str]:
        return {"driver": "freetds", "sslrootcert": str(FOLDER / "ours.pem")}

    def log_of(self, on: TdsMock, statements: tuple[str, ...] = (), *more: Any, **options: str) -> str:
        source = {"url": f"sqlserver://app:{PASSWORD}@127.0.0.1:{on.port}/shop", **self.driver(), **options}
        log = run_once(PROGRAM, source, [{"to": f"sql:{text}"} for text in statements], *more)
        self.assertNotIn(PASSWORD, log)
        return log

    def output_of(self, *arguments: str, routes: str = "") -> str:
        (FOLDER / "routes.yaml").write_text(routes)
        done = subprocess.run([PROGRAM, *arguments], cwd=FOLDER, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              timeout=PATIENCE_S, check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertNotIn(PASSWORD, done.stdout)
        return done.stdout

    def test_a_server_that_cannot_prove_its_name_gets_no_login(self) -> None:
        for certificate in "wrong-authority", "wrong-name", None:
            with self.subTest(certificate), server(certificate) as on:
                self.assertIn("cannot connect to 127.0.0.1", self.log_of(on))
                self.assertGreater(on.greetings, 0)
                self.assertEqual(on.logins, [])

    def test_the_right_certificate_is_accepted_and_by_sslmode_require_any(self) -> None:
        for certificate, options in (("right", {}), ("wrong-authority", {"sslmode": "require"}), ("wrong-name", {"sslmode": "require"})):
            with self.subTest(certificate), server(certificate) as on:
                self.assertIn(END, self.log_of(on, (), **options))
                self.assertEqual(on.logins[0], Login(PASSWORD, "", "tls"))

    def test_sslmode_require_refuses_a_server_without_tls(self) -> None:
        with server(None) as on:
            self.assertIn("cannot connect to 127.0.0.1", self.log_of(on, sslmode="require"))
            self.assertEqual(on.logins, [])

    def test_errors_get_their_kind(self) -> None:
        kinds = {"1205": "transient", "2601": "rejected", "40613": "not_connected", "3906": "transient"}
        with server() as on:
            on.answers = {f"fails_{number}": error(int(number)) for number in kinds}
            log = self.log_of(on, tuple(f"SELECT fails_{number}" for number in kinds))
        self.assertEqual({number: kind for kind, number in re.findall(r"failed with (\w+): .*\((\d+)\)", log)}, kinds, log)

    def test_nulls_get_a_type_if_the_server_asks_for_one(self) -> None:
        with server() as on:
            on.answers["coalesce(NULL, NULL)"] = error(4127)
            self.assertNotIn("failed with", self.log_of(on, ("SELECT coalesce(:#${null}, :#${null})",)))
            self.assertIn("coalesce(CAST(NULL AS nvarchar(1)), CAST(", "".join(on.batches))

    def test_a_refused_login_is_denied(self) -> None:
        with server() as on:
            on.answers["fails"] = error(40613)
            on.later_logins = error(18456, 14)
            self.assertRegex(self.log_of(on, ("SELECT fails", "SELECT 1")), r"failed with denied: .*\(18456\)")

    def test_an_outbox_does_not_start_without_snapshots(self) -> None:
        cure = "ALTER DATABASE [shop] SET READ_COMMITTED_SNAPSHOT ON WITH ROLLBACK IMMEDIATE;"
        with server() as on:
            on.answers["is_read_committed_snapshot_on = 0"] = row(cure=cure)
            source = {"url": f"sqlserver://app:{PASSWORD}@127.0.0.1:{on.port}/shop", **self.driver()}
            relay = {"from": {"uri": "outbox:orders", "steps": [{"log": "sent"}]}}
            self.assertIn(cure, self.output_of("run", "routes.yaml", routes=route_file(source, [], relay)))

    def test_a_silent_server_does_not_hold_the_call(self) -> None:
        with server() as on:
            on.answers["silence"] = None
            self.assertRegex(self.log_of(on, ("SELECT silence",), statementTimeout="100ms"), "failed with (transient|not_connected)")

    def test_a_server_that_hangs_up_fails_the_call_and_the_next_one_has_a_new_session(self) -> None:
        with server() as on:
            on.answers["farewell"] = HANG_UP
            log = self.log_of(on, ("SELECT farewell", "SELECT 1"))
        self.assertEqual(re.findall(r"failed with (\w+)", log), ["not_connected"], log)
        self.assertIn(END, log)

    def test_no_command_shows_the_password_of_a_refused_login(self) -> None:
        with server() as on:
            on.first_login = on.later_logins = error(18456, 14)
            source = {"url": f"Server=127.0.0.1,{on.port};User Id=app;Password={PASSWORD}", **self.driver()}
            self.assertIn("(18456)", self.output_of("doctor", "routes.yaml", routes=route_file(source, [])))
            url = f"sqlserver://app:{PASSWORD}@127.0.0.1:{on.port}/shop?" + "&".join(map("=".join, self.driver().items()))
            self.assertIn("(18456)", self.output_of("outbox", "status", "--name", "orders", "--url", url))


class Microsoft(FreeTds):
    path: Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.path = odbc_driver()

    def driver(self) -> dict[str, str]:
        return {"driver": str(self.path)}

    def test_strict_tls_comes_before_all_else_and_is_verified(self) -> None:
        for certificate, logins in ("right", [Login(PASSWORD, "", "strict")]), ("wrong-authority", []), ("wrong-name", []):
            with self.subTest(certificate), server(certificate) as on:
                self.assertIn(END if logins else "cannot connect to 127.0.0.1", self.log_of(on, sslmode="strict"))
                self.assertEqual(on.logins[:1], logins)

    def test_a_token_of_entra_id_takes_the_place_of_the_password(self) -> None:
        token = "eyJhbGciOiJub25lIn0.e30.c2lnbmVk"
        provider = {"beans": [{"name": "entra", "type": "drom.commandCredentials", "properties": {"command": f"cat {FOLDER}/token"}}]}
        (FOLDER / "token").write_text(token)
        with server() as on:
            log = self.log_of(on, (), provider, url=f"sqlserver://127.0.0.1:{on.port}/shop", credentialsProvider="#entra")
            self.assertEqual(on.logins[:1], [Login("", token, "tls")], log)
        self.assertIn(END, log)
        self.assertNotIn(token, log)

    def test_no_error_in_a_connection_string_shows_the_password(self) -> None:
        with server() as on:
            place = f"127.0.0.1:{on.port}"
            for url in (f"Server={place.replace(':', ',')};Encrypt=perhaps;User Id=app;Password={PASSWORD}",
                        f"Server={place.replace(':', ',')};Encrypt=perhaps;UID=app;Pwd='a;{PASSWORD}'",
                        f"Server={place.replace(':', ',')};Encrypt=perhaps;UID=app;Pwd=a {PASSWORD};",
                        f"jdbc:sqlserver://{place};encrypt=perhaps;user=app;password={{a;{PASSWORD}}}",
                        f"sqlserver://app:{PASSWORD}@{place}/shop?sslmode=perhaps"):
                with self.subTest(url):
                    # An error quotes its line.
                    routes = f"- beans: [{{name: db, type: drom.sqlserver, properties: {{url: {json.dumps(url)}}}}}]"
                    for arguments in ("doctor", "routes.yaml"), ("outbox", "status", "--name", "a", "--url", url):
                        self.assertIn("sslmode is disable", self.output_of(*arguments, routes=routes))


if __name__ == "__main__":
    unittest.main()

"""TLS, logins and errors of SQL Server, through FreeTDS and through Microsoft's driver, against a mock."""
import contextlib
import datetime
import json
import os
import re
import struct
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
from tds_mock import COLLATION, HANG_UP, Login, TdsMock, error, row, tds_mock, typed_rows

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
        steps = [{"to": {"uri": f"sql:{text}", "suppressWarnings": "no-effect/state-outside-block"}} for text in statements]
        log = run_once(PROGRAM, source, steps, *more)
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

    def test_a_missing_driver_is_named(self) -> None:
        with server() as on:
            url = f"sqlserver://app:a@127.0.0.1:{on.port}/shop"
            bean = f"{{name: db, type: drom.sqlserver, properties: {{url: '{url}', driver: libnotds.so}}}}"
            self.assertIn("tdsodbc", self.output_of("doctor", "routes.yaml", routes=f"- beans: [{bean}]"))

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

    def body_of(self, on: TdsMock, *statements: str) -> str:
        source = {"url": f"sqlserver://app:{PASSWORD}@127.0.0.1:{on.port}/shop", **self.driver()}
        steps = [{"to": f"sql:{text}?outputType=SelectOne"} for text in statements]
        log = run_once(PROGRAM, source, [*steps, {"log": "body ${body} end"}])
        self.assertNotIn("failed with", log)
        return re.findall("body (.*) end", log)[-1]

    def test_the_login_names_the_host_and_takes_a_password_with_braces(self) -> None:
        for password in "{a}b", "{a}}b}", "a;}b":
            with self.subTest(password), server() as on:
                self.assertIn(END, self.log_of(on, password=password))
                self.assertEqual(on.logins[0].password, password)
                self.assertRegex(on.logins[0].server, r"^(tcp:)?127\.0\.0\.1(,\d+)?$")

    def test_a_mirrored_database_is_reached(self) -> None:
        with server() as on:
            on.mirror = "127.0.0.1"
            self.assertIn(END, self.log_of(on, ("SELECT 1",)))

    def test_a_time_that_was_read_is_sent_back_whole(self) -> None:
        day = datetime.date(2026, 3, 2)
        stamp = (36000 * 10**7 + 1234567).to_bytes(5, "little") + (day.toordinal() - 1).to_bytes(3, "little")
        old = struct.pack("<iI", (day - datetime.date(1900, 1, 1)).days, 36000 * 300 + 1)
        for name, kind, value, shown, sent in (
                ("datetime2", b"\x2a\x07", stamp, ".123456Z", stamp),
                ("datetimeoffset", b"\x2b\x07", stamp + struct.pack("<h", 120), ".123456Z", stamp),
                ("datetime", b"\x6f\x08", old, ".003Z", "AS datetime)".encode("utf-16-le"))):
            with self.subTest(name), server() as on:
                on.answers["FROM orders"] = typed_rows([("at", kind)], bytes([len(value)]) + value)
                body = self.body_of(on, "SELECT at FROM orders", "UPDATE orders SET seen = 1 WHERE at = :#${body}")
                self.assertEqual(body, "2026-03-02T10:00:00" + shown)
                self.assertIn(sent, b"".join(on.requests))

    def test_columns_without_names_and_the_pieces_of_json_are_all_kept(self) -> None:
        text = struct.pack("<BH", 0xE7, 8000) + COLLATION
        units = '["\U0001F42A"]'.encode("utf-16-le")
        with server() as on:
            on.answers = {
                "sums": typed_rows([("", b"\x26\x04")] * 2, struct.pack("<BiBi", 4, 3, 4, 10)),
                "FOR JSON": typed_rows([("JSON_F52E2B61-18A1-11d1-B105-00805F49916B", text)], b"\6\0" + units[:6], b"\6\0" + units[6:])}
            self.assertEqual(self.body_of(on, "SELECT count(*), sum(a) FROM sums"), '{"column1":3,"column2":10}')
            self.assertEqual(self.body_of(on, "SELECT a FROM t FOR JSON PATH"), '["\U0001F42A"]')

    def test_the_context_of_a_session_is_cleared_or_the_session_ends(self) -> None:
        clears = "EXEC sp_set_session_context N'tenant', NULL"
        for text, answers, options, cleared, logins in (
                ("EXEC sp_set_session_context N'tenant', 7", {}, {}, True, 1),
                ("EXEC enter 7", {"object_definition": row(text="EXEC sp_set_session_context 'tenant', 7")}, {}, True, 1),
                ("EXEC sp_set_session_context N'tenant', 7, 1", {clears: error(15664)}, {}, True, 2),
                ("SET CONTEXT_INFO 0x07", {}, {}, False, 2),
                ("EXEC hidden 7", {}, {"cleanSessions": "false"}, False, 1),
                ("EXEC hidden 7", {}, {}, False, 2),
                ("EXEC plain 7", {"object_definition": row(text="SELECT 1")}, {}, False, 1),
                ("EXEC sp_set_session_context N'tenant', 7", {}, {"cleanSessions": "false"}, False, 1)):
            with self.subTest(text, **options), server() as on:
                on.answers = answers
                log = self.log_of(on, (text, "SELECT 1"), **options)
                self.assertNotIn("failed with", log)
                self.assertEqual((clears in "".join(on.batches), len(on.logins)), (cleared, logins))
                self.assertEqual("ends with its statement" in log, "enter" in text, log)

    def test_a_batch_that_fails_before_its_cleanup_ends_its_session(self) -> None:
        with server() as on:
            on.answers["IDENTITY_INSERT"] = error(2627)
            self.log_of(on, ("SET IDENTITY_INSERT t ON; INSERT INTO t (id) VALUES (1); SET IDENTITY_INSERT t OFF", "SELECT 1"))
            self.assertEqual(len(on.logins), 2)

    def test_a_text_with_an_offset_gets_a_warning(self) -> None:
        due = "2026-03-05T10:00:00"
        with server() as on:
            source = {"url": f"sqlserver://app:{PASSWORD}@127.0.0.1:{on.port}/shop", **self.driver()}
            for offset, value, warns in ("+02:00", ":#${body}", True), ("Z", ":#${body}", False), (
                    "+02:00", "CAST(:#${body} AS datetimeoffset)", False), ("+02:00", ":#${convertTo(${body},Date)}", False):
                log = run_once(PROGRAM, source, [{"setBody": {"constant": due + offset}}, {"to": f"sql:INSERT INTO t VALUES ({value})"}])
                self.assertEqual("E0805" in log, warns, log)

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

"""Microsoft's parser takes each statement that we send to SQL Server. tests/golden/sqlserver prints them, and a mock gets the driver's."""
import json
import re
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Iterator, Sequence
from pathlib import Path

from microsoft import ROOT
from mock_routes import route_file, run_once
from tds_mock import error, row, tds_mock
from tsql_rules import check

sys.path.insert(0, str(ROOT / "tools"))
from lint_dialects import WRITERS  # noqa: E402
from lint_text import LITERAL, line_of  # noqa: E402

PROGRAM = Path(sys.argv.pop(1)).resolve()
KEYWORD = re.compile(r"\b(SELECT|INSERT|UPDATE|DELETE|CREATE|ALTER|DROP|GRANT|EXEC|SET|FROM|JOIN|WHERE|AND|OR|NOT|IN|IS|NULL|CASE|CAST|AS"
                     r"|VALUES|ORDER BY|GROUP BY|TRANSACTION)\b.*\W|\W.*\b(FROM|WHERE|AND|NULL|TRANSACTION)$", re.DOTALL)
DIALECT_CALL = re.compile(r"\w\(.*\)|\{\d\}", re.DOTALL)
PROSE = re.compile(r"`| (the|and|or|that) |^- beans:")
OTHER_FILES = re.compile(r"/(postgres|mysql|sqlite|test)/|_test\.|_fixture\.")

# Literals that SQL Server never gets, by the start of their file's path and a part of their text.
NOT_SENT: dict[str, tuple[str, ...]] = {
    # PostgreSQL
    **dict.fromkeys(("src/outbox/table/log_", "src/outbox/table/cdc_", "src/outbox/relay/cdc_", "src/outbox/relay/standby_"), ("",)),
    "src/connectors/platform_http/key_store": ("{on_conflict}", "SKIP LOCKED"),
    "src/outbox/table/visible_commits": ("pg_locks",),
    "src/outbox/table/unread_slot": ("pg_logical_slot_peek",),
    "src/connectors/outbox/outbox_checkup": ("pg_", "ON DATABASE", "REPLICATION"),
    "src/outbox/operate/outbox_work": ("AS uuid",),
    "src/outbox/relay/recent_sends": ("{log}",),
    "src/outbox/table/subscribers": ("\nDROP",),
    "src/saga/store/store": ("#{", " head", "BETWEEN 0 AND 1000"),
    # SQLite
    "src/sql/lease/": ("||",),
    "src/outbox/table/row_ids": ("AS INTEGER",),
    "src/saga/operate/work_lists": ("rowid",),
    "src/sql/relay_lock": ("pragma_",),
    # Several other databases
    **dict.fromkeys(("src/outbox/table/dialect/standard_sql", "src/outbox/relay/blocked_rows", "src/outbox/relay/tenants/"), ("",)),
    "src/saga/run/correlation": ("",),  # only for the tenants of those databases
    "src/durable/work_rows": ("(due_at, seq)",),
    "src/outbox/table/own_connection": ("payload_bytes",),
    "src/outbox/operate/work_pages": ("NOT NULL AND t.status",),
    "src/sql/dialect/table": ("IF NOT EXISTS",),
    "src/sql/lease/leases": ("SELECT l.bucket",),
    # Sent as calls with parameters, which the mock does not decode
    "src/sql/sqlserver/sqlserver_text": (" AS datetime)",),
    "src/sql/sqlserver/sqlserver_session": ("object_definition",),
    # Examples and advice
    "src/connectors/outbox/outbox_spec": ("customers",),
    "src/connectors/platform_http/platform_http": ("DELETE, TRACE",),
    "src/sql/beans": ("orders",),
    "src/sql/checkup/": ("GRANT ",),
    "src/sql/dialect/sqlserver/checks": ("CREATE SCHEMA",),
}

REFUSED = {
    "SELECT a FROM t LIMIT 1": "Incorrect syntax",
    "SELECT a FROM t WHERE (a, b) > (1, 2)": "Incorrect syntax",
    "SELECT string_agg(a, ',') FROM t": "unknown function",
    "SELECT * FROM generate_series(1, 2)": "unknown function",
    "CREATE TABLE t (a nvarchar(451) PRIMARY KEY)": "902 bytes",
    "CREATE TABLE t (a nvarchar(449), b int, PRIMARY KEY (a, b))": "902 bytes",
    "CREATE TABLE t (a nvarchar(851)); CREATE INDEX i ON t (a)": "1702 bytes",
    "INSERT INTO t VALUES (1)" + ", (1)" * 1000: "1000 rows",
    "DELETE FROM t OUTPUT deleted.a": "OUTPUT without INTO",
    "SELECT a FROM t ORDER BY a OFFSET 0 ROWS FETCH NEXT 0 ROWS ONLY": "FETCH NEXT 0",
    "SELECT a FROM (SELECT a FROM t ORDER BY a) AS d": "unless TOP",
    "SELECT 1 FROM (SELECT count(*) FROM t) AS d": "without a name",
    "SELECT a FROM t ORDER BY NULL": "a constant",
    "SELECT a FROM t ORDER BY a, a": "twice",
    "SELECT max((SELECT 1)) FROM t": "over a subquery",
    "SELECT max(NULL) FROM t": "without a type",
    "SELECT 1 FROM (SELECT NULL AS a) AS d WHERE d.a = 'x'": "without a type",
    "SELECT CASE WHEN a = 1 THEN NULL END FROM t": "CASE",
    "SELECT coalesce(NULL, NULL)": "COALESCE",
    "SELECT nullif(NULL, 1)": "NULLIF",
}


def literals(source: str) -> Iterator[tuple[int, str]]:
    """The texts of C++ with their positions. Neighbours are joined."""
    start, end, text = 0, 0, ""
    for match in LITERAL.finditer(source):
        if match[0][0] in "/'":
            continue
        if source[end:match.start()].strip():
            yield start, text
            start, text = match.start(), ""
        raw = match["tag"] is not None
        text += match[0][match[0].index("(") + 1:match[0].rindex(")")] if raw else match[0][1:-1].encode().decode("unicode_escape")
        end = match.end()
    yield start, text


def is_within(literal: str, statements: list[str]) -> bool:
    """Anything can stand for a placeholder, and for a type that the dialect replaces."""
    while (shorter := re.sub(r"\{[^{}]*\}", "?", literal)) != literal:
        literal = shorter
    parts = re.split(r"\?|varchar\(\d+\)|\btext\b|\nGO\n", literal)
    pattern = re.compile("".join(f"(?>.*?{re.escape(part)})" for part in parts), re.DOTALL)
    longest = max(parts, key=len)
    return any(longest in text and pattern.match(text) for text in statements)


def driver_batches() -> list[str]:
    with tds_mock() as server:
        server.answers = {"SELECT fails": error(50000), "Updateability": row(mode="READ_WRITE")}
        blocks = [{"transacted": {"isolation": "SERIALIZABLE", "steps": [{"to": f"sql:SELECT {what}"}]}} for what in ("1", "fails")]
        blocks.append({"to": {"uri": "sql:EXEC sp_set_session_context N'a', 1", "suppressWarnings": "no-effect"}})
        run_once(PROGRAM, {"url": f"sqlserver://app:x@127.0.0.1:{server.port},127.0.0.1:{server.port}/shop?sslmode=disable&driver=freetds",
                           "init": "SELECT 1"}, blocks)
        return server.batches


class Statements(unittest.TestCase):
    maxDiff = None
    written: list[str]
    sent: dict[str, Sequence[int | None]]
    faults: dict[str, list[str]]

    @classmethod
    def setUpClass(cls) -> None:
        printed = subprocess.check_output([PROGRAM.with_name("sqlserver_statements")], text=True)
        recorded = [json.loads(line) for line in printed.splitlines()]
        recorded += [{"written": text, "sent": text, "numbers": []} for text in driver_batches()]
        cls.written = [one["written"] for one in recorded]
        cls.sent = {one["sent"]: one["numbers"] for one in recorded}
        cls.faults = check({**cls.sent, **dict.fromkeys(REFUSED, ()), "EXEC many": [1] * 2098})

    def test_sql_server_would_take_each(self) -> None:
        found = [f"{'; '.join(self.faults[text])}:\n{text}" for text in self.sent if self.faults[text]]
        self.assertFalse(len(found), "\n\n" + "\n\n".join(found))

    def test_the_parser_and_each_rule_can_fail(self) -> None:
        for text, fault in {**REFUSED, "EXEC many": "2100 parameters"}.items():
            self.assertIn(fault, " ".join(self.faults[text]), text)

    def test_each_printed_script_turns_quoted_names_on_for_sqlcmd(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "routes.yaml").write_text(route_file({"url": "Server=db"}, [{"to": "outbox:orders"}]))
            for words in (["ddl", f"{folder}/routes.yaml"], ["outbox", "init", "--name", "a", "--dialect", "sqlserver"],
                          ["saga", "init", "--dialect", "sqlserver"]):
                script = subprocess.check_output([PROGRAM, *words], text=True)
                self.assertRegex(script, r"\A(--.*\n)*SET QUOTED_IDENTIFIER ON;\n(.|\n)*CREATE TABLE")

    def test_each_piece_of_sql_in_the_sources_is_in_a_statement(self) -> None:
        exempt = {(start, part) for start, parts in NOT_SENT.items() for part in parts}
        missing: list[str] = []
        needless = set(exempt)
        for file in sorted(ROOT.glob("src/**/*.[ch]pp")):
            path = str(file.relative_to(ROOT))
            if not path.startswith(WRITERS) or OTHER_FILES.search(path):
                continue
            source = file.read_text()
            for position, text in literals(source):
                is_sql = KEYWORD.search(text) or ("/dialect/sqlserver/" in path and DIALECT_CALL.search(text))
                if is_sql and not PROSE.search(text) and not is_within(text, self.written):
                    excuses = {(start, part) for start, part in exempt if path.startswith(start) and part in text}
                    needless -= excuses
                    missing += [] if excuses else [f"{path}:{line_of(source, position)}: {text!r}"]
        self.assertFalse(len(missing), "drive these in tests/golden/sqlserver, or add them to NOT_SENT:\n" + "\n".join(missing))
        self.assertEqual(needless, set(), "remove these from NOT_SENT")


if __name__ == "__main__":
    unittest.main()

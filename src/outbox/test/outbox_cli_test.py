"""`drom outbox ...` as operators use it. Argument: the program `drom`. Every case works on an SQLite file of its own, on the
PostgreSQL server in DROM_TEST_POSTGRES and on a database of its own of the MariaDB server in DROM_TEST_MARIADB, when there are
such."""
import concurrent.futures
import json
import os
import re
import sqlite3
import subprocess
import sys
import tempfile
import unittest

from rig import Process

PROGRAM = ""


class Cli(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory()
        self.addCleanup(self.folder.cleanup)
        self.url = os.path.join(self.folder.name, "shop.db")
        self.where = ["--name", "orders", "--url", self.url]

    drop_index = "DROP INDEX outbox_orders_due"
    add_headers, create_trouble = 'ADD COLUMN "headers"', "CREATE TABLE IF NOT EXISTS drom_trouble"

    def call(self, verb, *arguments, code=0, where=None, stdin=subprocess.DEVNULL):
        result = subprocess.run([PROGRAM, "outbox", verb, *arguments, *(self.where if where is None else where)],
                                capture_output=True, text=True, timeout=60, stdin=stdin)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        return result

    def sql(self, text, *parameters):
        with sqlite3.connect(self.url) as db:
            return db.execute(text, parameters).fetchall()

    def fill(self):
        self.call("init", "--apply")
        for key, state in (("a", "due"), ("a", "dead"), ("b", "parked"), ("b", "sent"), ("c", "due")):
            self.sql("INSERT INTO outbox_orders (key, type, payload, status, last_error, sent_at, next_attempt_at) "
                     "VALUES (?, 'order.created', '{}', ?, ?, ?, ?)", key, state,
                     "HTTP 500" if state == "dead" else None, "2026-01-01T00:00:00Z" if state == "sent" else None,
                     "9999-12-31T23:59:59.999Z" if state == "parked" else None)

    def states(self):
        return [row[0] for row in self.sql("SELECT status FROM outbox_orders ORDER BY id")]

    def test_status_counts_and_tells_who_works(self):
        self.fill()
        text = self.call("status").stdout
        self.assertRegex(text, r"(?m)^due +2 +oldest ")
        self.assertRegex(text, r"(?m)^dead +1$")
        self.assertIn("no relay holds a lease", text)
        found = json.loads(self.call("status", "--json").stdout)
        self.assertEqual([found[s] for s in ("due", "waiting", "sent", "dead", "parked")], [2, 0, 1, 1, 1])
        self.assertEqual(sum(bucket["due"] for bucket in found["buckets"]), 2)
        self.assertEqual(found["relays"], [])
        self.assertIsNone(found["open_transaction"])

    def test_watch_shows_again_and_again(self):
        self.fill()
        lines = self.call("status", "--json", "--watch", "0.1", "--times", "3").stdout.splitlines()
        self.assertEqual(len(lines), 3)
        self.call("status", "--watch", "--times", "1")

    def test_list_selects(self):
        self.fill()
        text = self.call("list").stdout
        self.assertRegex(text.splitlines()[0], r"^ID +STATE +TYPE +KEY +ATTEMPTS +AGE +LAST ERROR$")
        self.assertEqual(len(text.splitlines()), 5)
        rows = lambda *arguments: [json.loads(line)["id"] for line in
                                   self.call("list", "--json", *arguments).stdout.splitlines()]
        self.assertEqual(rows("--state", "dead"), [2])
        self.assertEqual(rows("--key", "a"), [1, 2])
        self.assertEqual(rows("--type", "other"), [])
        self.assertEqual(rows("--state", "sent"), [4])
        self.assertEqual(rows("--older-than", "1h"), [])
        self.assertEqual(rows("3", "4"), [3, 4])
        self.assertEqual(rows("--limit", "1"), [1])
        self.assertIn("raise --limit", self.call("list", "--limit", "1").stderr)

    def test_a_key_with_sent_rows_says_so(self):
        self.fill()
        self.assertIn("--state sent lists them", self.call("list", "--key", "b").stderr)
        self.assertEqual(self.call("list", "--key", "a").stderr, "")

    def test_a_repair_takes_an_event_id_and_is_recorded(self):
        self.fill()
        event = self.sql("SELECT event_id FROM outbox_orders WHERE id = 2")[0][0]
        self.assertEqual(json.loads(self.call("list", event, "--json").stdout)["id"], 2)
        self.call("discard", event, "unknown", code=64)
        self.assertEqual(self.call("retry", event.upper(), "--reason", "it is mended").stdout, "1 row will be tried again\n")
        self.assertEqual(self.states(), ["due", "due", "parked", "sent", "due"])
        recorded = self.sql("SELECT action, event_id, reason FROM drom_actions WHERE actor <> ''")
        self.assertIn(("retry", event, "it is mended"), [tuple(row) for row in recorded])

    def test_list_points_to_subscribers_that_have_rows(self):
        for whose in ([], ["--subscriber", "a"], ["--subscriber", "b"]):
            self.call("init", "--apply", *whose)
        self.sql("INSERT INTO outbox_orders__b (payload) VALUES ('{}')")
        self.assertEqual(self.call("list").stderr, "hint: --subscriber b lists more rows\n")

    def test_commands_name_the_subscribers_whose_rows_they_leave_alone(self):
        for whose in ([], ["--subscriber", "a"], ["--subscriber", "b"]):
            self.call("init", "--apply", *whose)
        self.sql("INSERT INTO outbox_orders__a (payload) VALUES ('{}')")
        self.sql("INSERT INTO outbox_orders__b (event_id, status) VALUES ('e-1', 'dead')")
        for code, *command in ((0, "retry", "--dead"), (0, "retry", "--older-than", "2099-01-01T00:00Z", "--json"), (1, "retry", "1"),
                               (0, "park", "--state", "dead"), (0, "discard", "--state", "dead"), (0, "purge", "--state", "dead"),
                               (0, "list", "--state", "dead", "--json"), (64, "show", "e-1")):
            self.assertEqual(re.findall(r"hint: --subscriber (\w+)", self.call(*command, code=code).stderr), ["b"], command)
        self.assertEqual(json.loads(self.call("show", "e-1", "--subscriber", "b").stdout)["state"], "dead")
        by_uri = self.call("retry", "--dead", where=["--uri", "outbox:orders?subscriber=b", "--url", self.url])
        self.assertEqual(by_uri.stdout, "1 row will be tried again\n")

    def test_a_misspelt_subscriber_is_told_the_right_names(self):
        for whose in ([], ["--subscriber", "billing"]):
            self.call("init", "--apply", *whose)
        for verb in ("status", "verify", "unsubscribe"):
            said = self.call(verb, "--subscriber", "biling", code=1).stderr
            self.assertIn("its subscribers are billing", said)
            self.assertNotIn("create", said)
        self.sql("DROP TABLE outbox_orders__billing")
        self.call("unsubscribe", "--subscriber", "billing")
        self.assertEqual(self.sql("SELECT resource FROM drom_lease"), [])

    def relay(self, url, subscriber, until):
        """Runs the relay of a subscriber until its log has a line with `until`, and returns the log."""
        kind = url.partition("://")[0] if "://" in url else "postgres"
        route = self.enterContext(tempfile.NamedTemporaryFile("w", suffix=".yaml"))
        json.dump([{"beans": [{"name": "db", "type": "drom." + kind, "properties": {"url": url}}]},
                   {"from": {"uri": f"outbox:orders?subscriber={subscriber}&createTable=false",
                             "steps": [{"log": "GOT ${body}"}]}}], route)
        route.flush()
        log = self.enterContext(tempfile.NamedTemporaryFile())
        with Process([PROGRAM, "run", route.name], log.name) as drom:
            found = drom.until_match(re.escape(until) + r".*\n")
            drom.stop()
        return found.string[:found.end()]

    def check_that_a_missing_grant_costs_no_event(self, grant, url):
        for whose in ([], ["--subscriber", "billing"], ["--subscriber", "mail"]):
            self.call("init", "--apply", *whose)
        for table in ("outbox_orders", "outbox_orders__billing", "drom_lease"):
            grant(table)
        self.sql("INSERT INTO outbox_orders (payload) VALUES ('one')")
        self.assertNotIn("GOT", self.relay(url, "billing", until="outbox_orders__mail"))
        self.assertEqual(self.states(), ["due"])
        grant("outbox_orders__mail")
        self.sql("DELETE FROM drom_lease WHERE resource = 'outbox_orders'")
        self.relay(url, "mail", until="GOT one")

    def test_show_has_the_payload(self):
        self.fill()
        row = json.loads(self.call("show", "2").stdout)
        self.assertEqual((row["payload"], row["last_error"]), ("{}", "HTTP 500"))
        self.assertIn("there is no row 99", self.call("show", "99", code=1).stderr)

    def test_retry_says_how_many_and_why_not(self):
        self.fill()
        self.assertEqual(self.call("retry", "2").stdout, "1 row will be tried again\n")
        result = self.call("retry", "2", "4", "99", code=1)
        self.assertIn("row 2 is due; retry takes rows that are dead, parked or waiting", result.stderr)
        self.assertIn("row 4 is sent", result.stderr)
        self.assertIn("there is no row 99", result.stderr)
        self.assertEqual(self.call("retry", "--state", "parked").stdout, "1 row will be tried again\n")
        self.assertEqual(self.call("retry", "--dead").stdout, "0 rows will be tried again\n")
        self.assertEqual(self.states(), ["due", "due", "due", "sent", "due"])

    def test_retry_warns_of_what_inboxes_have_forgotten(self):
        self.fill()
        self.assertEqual(self.call("retry", "2").stderr, "")
        self.sql("UPDATE outbox_orders SET status = 'dead', created_at = '2026-01-01 00:00:00' WHERE id IN (1, 2)")
        old = self.call("retry", "--dead")
        self.assertEqual(old.stdout, "2 rows will be tried again\n")
        self.assertIn("2 of them were written more than 30d ago", old.stderr)
        self.sql("UPDATE outbox_orders SET status = 'parked'")
        self.assertEqual(self.call("unpark", "1", "--inbox-retention", "0").stderr, "")
        self.assertIn("1 of them was written more than 1d ago", self.call("unpark", "2", "3", "--inbox-retention", "1d").stderr)

    def test_retry_knows_the_retention_of_the_inboxes_in_the_database(self):
        self.fill()
        self.sql("CREATE TABLE drom_inbox_info (inbox text, consumer text, retention_ms bigint)")
        self.sql("INSERT INTO drom_inbox_info VALUES ('endless', '', 0)")
        self.sql("UPDATE outbox_orders SET created_at = '2026-01-01 00:00:00' WHERE id = 3")
        self.assertEqual(self.call("unpark", "3").stderr, "")
        self.sql("INSERT INTO drom_inbox_info VALUES ('brief', '', 1), ('long', '', 86400000)")
        self.assertIn("more than 1ms ago, which is as long as the inbox brief remembers", self.call("retry", "2").stderr)

    def test_park_and_unpark(self):
        self.fill()
        self.assertEqual(self.call("park", "--key", "a").stdout, "2 rows parked\n")
        self.assertEqual(self.states()[:3], ["parked"] * 3)
        self.assertEqual(json.loads(self.call("unpark", "1", "--json").stdout), {"rows": 1, "refused": []})
        self.assertEqual(self.call("unpark", "--state", "parked").stdout, "2 rows will be tried again\n")
        self.assertEqual(self.states(), ["due", "due", "due", "sent", "due"])

    def test_discard_never_touches_sent_rows(self):
        self.fill()
        self.assertEqual(self.call("discard", "1", "2").stdout, "2 rows deleted\n")
        self.assertIn("row 4 is sent", self.call("discard", "4", code=1).stderr)
        self.assertEqual(self.states(), ["parked", "sent", "due"])

    def test_a_terminal_is_asked_for_yes(self):
        self.fill()
        ours, theirs = os.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        self.assertIn("add --yes", self.call("discard", "1", code=64, stdin=theirs).stderr)
        self.assertIn("add --yes", self.call("purge", "--state", "dead", code=64, stdin=theirs).stderr)
        self.assertEqual(len(self.states()), 5)
        self.call("purge", "--state", "dead", "--yes", stdin=theirs)
        self.call("purge", stdin=theirs)
        self.assertEqual(self.states(), ["due", "parked", "due"])

    def test_purge_deletes_what_is_old_enough(self):
        self.fill()
        self.sql("INSERT INTO outbox_orders (status, sent_at) VALUES ('sent', strftime('%Y-%m-%dT%H:%M:%fZ', 'now'))")
        self.assertEqual(self.call("purge", "--older-than", "1d").stdout, "1 sent row deleted\n")
        self.assertIn("purge takes rows that are sent or dead", self.call("purge", "--state", "due", code=64).stderr)
        self.assertEqual(self.states(), ["due", "dead", "parked", "due", "sent"])

    def test_a_large_purge_goes_in_chunks(self):
        self.call("init", "--apply")
        self.sql("INSERT INTO outbox_orders (status, sent_at) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 "
                 "FROM n WHERE i < 12000) SELECT 'sent', '2026-01-01T00:00:00Z' FROM n")
        self.sql("INSERT INTO outbox_orders (payload) VALUES ('keep')")
        self.assertEqual(self.call("purge").stdout, "12000 sent rows deleted\n")
        self.assertEqual(self.states(), ["due"])

    def test_verify_finds_what_is_wrong(self):
        self.fill()
        self.call("discard", "1", "2", "3", "5")
        self.assertRegex(self.call("verify").stdout, r"(?m)^ok +lag +nothing is due$")
        self.sql("INSERT INTO outbox_orders (created_at) VALUES ('2026-01-01T00:00:00Z')")
        self.sql("INSERT INTO drom_lease VALUES ('outbox_orders', 3, 'gone', 1, '2026-01-01T00:00:00Z')")
        self.sql(self.drop_index)
        text = self.call("verify", code=1).stdout
        self.assertIn("the index of due rows is missing", text)
        self.assertIn("relay gone holds 1 bucket by a lease that ran out", text)
        self.assertIn("1 row is due and no relay", text)
        self.assertIn("-> start `drom run`", text)
        self.assertRegex(text, r"error +lag +the oldest due row is \d+d")
        levels = [json.loads(line)["level"] for line in self.call("verify", "--json", code=1).stdout.splitlines()]
        self.assertIn("error", levels)

    def test_verify_names_missing_columns(self):
        self.fill()
        self.sql("ALTER TABLE outbox_orders RENAME COLUMN headers TO meta")
        self.assertIn(self.add_headers, self.call("verify", code=1).stdout)
        self.assertIn("no column headers", self.call("status", code=1).stderr)

    def test_mistakes_are_explained(self):
        self.fill()
        self.assertIn("did you mean 'dead'?", self.call("list", "--state", "daed", code=64).stderr)
        self.assertIn("did you mean 'status'?", self.call("staus", code=64).stderr)
        self.assertIn("'x1' is no row id", self.call("retry", "x1", code=64).stderr)
        self.assertIn("say which rows", self.call("retry", code=64).stderr)
        self.assertIn("not sent", self.call("retry", "--state", "sent", code=64).stderr)
        self.assertIn("is no duration", self.call("purge", "--older-than", "soon", code=64).stderr)
        self.assertIn("does not exist", self.call("status", where=["--name", "other", "--url", self.url], code=1).stderr)
        self.call("status", where=["--name", "orders", "--url", self.url + "x"], code=66)
        self.call("verify", where=["--url", self.url], code=64)
        self.call("status", where=["--uri", "kafka:orders", "--url", self.url], code=64)

    def test_help_has_examples(self):
        for verb in ("init", "status", "list", "show", "retry", "discard", "park", "unpark", "purge", "verify"):
            with self.subTest(verb=verb):
                text = self.call(verb, "--help", where=[]).stdout
                self.assertRegex(text, r"Examples:\n  drom outbox " + verb)

    def test_a_table_of_others_by_its_uri(self):
        self.sql("CREATE TABLE OutboxMessages (Id INTEGER PRIMARY KEY, EventType TEXT, Payload TEXT, CreatedAt TEXT "
                 "DEFAULT CURRENT_TIMESTAMP, ProcessedAt TEXT)")
        for processed in (None, None, "2026-01-01 00:00:00"):
            self.sql("INSERT INTO OutboxMessages (EventType, Payload, ProcessedAt) VALUES ('T', 'p', ?)", processed)
        self.where = ["--url", self.url, "--uri", "outbox:x?format=mapped&table=OutboxMessages&idColumn=Id&"
                      "typeColumn=EventType&payloadColumn=Payload&createdColumn=CreatedAt&sentColumn=ProcessedAt"]
        self.assertIn("drom_lease does not exist", self.call("status", code=1).stderr)
        self.assertIn(self.create_trouble, self.call("init").stdout)
        self.call("init", "--apply")
        found = json.loads(self.call("status", "--json").stdout)
        self.assertEqual((found["due"], found["sent"]), (2, 1))
        self.assertEqual(self.call("park", "1").stdout, "1 row parked\n")
        self.assertRegex(self.call("list").stdout, r"(?m)^1 +parked +T ")
        self.assertEqual(self.call("unpark", "1").stdout, "1 row will be tried again\n")
        self.assertEqual(self.call("park", "--state", "due").stdout, "2 rows parked\n")
        self.assertEqual(self.call("discard", "2").stdout, "1 row deleted\n")
        self.assertEqual(self.sql("SELECT row_id FROM drom_trouble"), [(1,)])
        self.assertEqual(self.call("purge", "--older-than", "1d").stdout, "1 sent row deleted\n")
        self.assertIn("parked", self.call("verify", code=1).stdout)
        self.assertEqual(self.sql("SELECT Id FROM OutboxMessages"), [(1,)])


class OtherReplays(unittest.TestCase):
    def test_a_dead_timer_that_is_older_than_an_inbox_remembers_is_warned_of(self):
        url = os.path.join(self.enterContext(tempfile.TemporaryDirectory()), "shop.db")

        def timers(*arguments):
            return subprocess.run([PROGRAM, "timers", *arguments, "--url", url], capture_output=True, text=True, check=True, timeout=60)

        timers("init", "--apply")
        with sqlite3.connect(url) as db:
            db.execute("INSERT INTO drom_timer (name, id, correlation, lane, bucket, created_at, message) "
                       "VALUES ('seda:work', 'old', x'', 0, 0, 0, x''), ('seda:work', 'new', x'', 1, 1, unixepoch() * 1000, x'')")
        self.assertIn("1 of them was written more than 30d ago", timers("retry", "--state", "dead").stderr)


class PostgresCli(Cli):
    """The same on PostgreSQL, by psql."""

    @classmethod
    def setUpClass(cls):
        conninfo = os.environ.get("DROM_TEST_POSTGRES")
        if not conninfo:
            raise (AssertionError if os.environ.get("DROM_CI") else unittest.SkipTest)("DROM_TEST_POSTGRES is not set")
        # A database of its own: transactions of other tests are not to be seen in it.
        cls.conninfo = cls.url = conninfo + " dbname=drom_cli"
        drop = ["psql", "-qX", "-d", conninfo, "-c", "DROP DATABASE IF EXISTS drom_cli WITH (FORCE)"]
        subprocess.run([*drop, "-c", "CREATE DATABASE drom_cli"], capture_output=True, check=True)
        cls.addClassCleanup(subprocess.run, drop, check=True)

    def setUp(self):
        self.where = ["--name", "orders", "--url", self.url]
        self.psql("DROP SCHEMA public CASCADE; CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO PUBLIC")

    def psql(self, text):
        ran = subprocess.run(["psql", "-qAtX", "-F", "\x1f", "-v", "ON_ERROR_STOP=1", "-d", self.conninfo,
                              "-c", text], capture_output=True, text=True, timeout=60)
        self.assertEqual(ran.returncode, 0, ran.stderr)
        return [tuple(int(cell) if cell.isdigit() else cell for cell in line.split("\x1f"))
                for line in ran.stdout.splitlines()]

    def in_transaction(self, text):
        """A psql that has run `text` and not committed."""
        session = self.enterContext(subprocess.Popen(["psql", "-qAtX", "-v", "ON_ERROR_STOP=1", "-d", self.conninfo],
                                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        print(f"BEGIN; {text}; SELECT 'done';", file=session.stdin, flush=True)
        self.assertEqual(session.stdout.readline(), "done\n")
        return session

    def test_verbs_that_read_name_the_holder_of_a_lock_and_end(self):
        self.fill()
        self.in_transaction("LOCK TABLE outbox_orders")
        with concurrent.futures.ThreadPoolExecutor() as pool:  # each waits for its lock timeout
            for done in pool.map(lambda verb: self.call(verb, code=1), ("status", "list", "verify")):
                self.assertRegex(done.stderr, r"^error: table outbox_orders is locked: process \d+")

    def test_a_subscriber_without_a_grant_loses_no_event(self):
        self.psql("DROP ROLE IF EXISTS drom_billing; CREATE ROLE drom_billing LOGIN")

        def grant(table):
            self.psql(f"GRANT ALL ON {table} TO drom_billing; GRANT USAGE ON ALL SEQUENCES IN SCHEMA public TO drom_billing")

        self.check_that_a_missing_grant_costs_no_event(grant, self.url + " user=drom_billing")

    def test_two_may_create_the_shared_tables_at_once(self):
        first = self.in_transaction(self.call("init", where=["--name", "other", "--dialect", "postgres"]).stdout)
        with subprocess.Popen([PROGRAM, "outbox", "init", "--apply", *self.where], stdout=subprocess.DEVNULL) as second:
            waits = "SELECT 1 FROM pg_stat_activity WHERE datname = 'drom_cli' AND wait_event_type = 'Lock'"
            while not self.psql(waits):
                self.assertIsNone(second.poll())
            first.communicate("COMMIT;")
        self.assertEqual(second.returncode, 0)

    def test_log_mode_has_tables_and_a_status_of_its_own(self):
        text = self.call("init", "--mode", "log").stdout
        self.psql(text)
        self.call("init", "--mode", "log", "--apply")  # they exist already
        for key in "aab":
            self.psql(f"INSERT INTO outbox_orders_log (key, type, payload) VALUES ('{key}', 'order.created', '{{}}')")
        shown = self.call("status").stdout
        self.assertRegex(shown, r"(?m)^in the log +3 +oldest ")
        self.assertRegex(shown, r"(?m)^due +0$")
        self.assertIn("no relay reads the log", shown)
        log = json.loads(self.call("status", "--json").stdout)["log"]
        self.assertEqual((log["due"], log["relay"]), (3, None))
        self.assertGreater(log["bytes"], 0)

    def test_log_mode_is_refused_for_other_databases(self):
        where = ["--name", "orders", "--url", "some.db"]
        for mode in "log", "cdc":
            refused = self.call("init", "--mode", mode, where=where, code=64).stderr
            self.assertIn(f"{mode} mode needs PostgreSQL", refused)

    def test_cdc_mode_has_a_publication_and_a_slot(self):
        self.assertIn("CREATE PUBLICATION drom_outbox_orders FOR TABLE outbox_orders_log",
                      self.call("init", "--mode", "cdc").stdout)
        for _ in "once", "again":
            self.call("init", "--mode", "cdc", "--apply")
        slots = self.psql("SELECT slot_name FROM pg_replication_slots WHERE slot_name LIKE 'drom%outbox_orders'")
        self.assertEqual(len(slots), 1)
        self.psql(f"SELECT pg_drop_replication_slot('{slots[0][0]}')")
        self.psql("DROP PUBLICATION drom_outbox_orders")

    def sql(self, text, *parameters):
        for value in parameters:
            text = text.replace("?", "NULL" if value is None else f"'{value}'", 1)
        for ours, theirs in ((r"9999-12-31T23:59:59.999Z", "infinity"),
                             (r"strftime\([^)]*\)", "now()"), ("WITH RECURSIVE n.*SELECT 'sent'", "SELECT 'sent'"),
                             ("'2026-01-01T00:00:00Z' FROM n", "'2026-01-01T00:00:00Z' FROM generate_series(1, 12000)"),
                             ("Id INTEGER PRIMARY KEY", "Id bigserial PRIMARY KEY"),
                             ("TEXT DEFAULT CURRENT_TIMESTAMP", "timestamp DEFAULT now()"),
                             ("ProcessedAt TEXT", "ProcessedAt timestamp")):
            text = re.sub(ours, theirs, text)
        if "OutboxMessages" in text:
            text = re.sub(r"\b(OutboxMessages|Id|EventType|Payload|CreatedAt|ProcessedAt)\b", r'"\1"', text)
        return self.psql(text)

    def test_mistakes_are_explained(self):
        self.fill()
        where = ["--name", "other", "--url", self.url]
        self.assertIn("does not exist", self.call("status", where=where, code=1).stderr)

    def test_an_open_transaction_is_named(self):
        self.call("init", "--apply")
        psql = subprocess.Popen(["psql", "-qAtX", "-d", self.conninfo], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                text=True)
        try:
            psql.stdin.write("BEGIN; CREATE TEMP TABLE held (x int); SELECT pg_backend_pid(); "
                             "SELECT pg_sleep(1.2);\n")
            psql.stdin.flush()
            pid = int(psql.stdout.readline())
            psql.stdout.readline()
            found = json.loads(self.call("status", "--json").stdout)
            self.assertEqual(found["open_transaction"]["pid"], pid)
            text = self.call("verify", "--max-transaction", "1s", code=1).stdout
            self.assertIn(f"process {pid} has had a transaction open", text)
            self.assertIn(f"pg_terminate_backend({pid})", text)
        finally:
            psql.communicate()


class MariadbCli(Cli):
    """The same on MariaDB, by its client."""

    drop_index = "ALTER TABLE outbox_orders DROP INDEX outbox_orders_due"
    add_headers = "ADD COLUMN `headers`"

    def setUp(self):
        server = os.environ.get("DROM_TEST_MARIADB")
        if not server:
            if os.environ.get("DROM_CI"):
                self.fail("DROM_TEST_MARIADB is not set")
            self.skipTest("DROM_TEST_MARIADB is not set")
        self.port = re.search(r":(\d+)/", server)[1]
        self.url = server + "drom_cli"
        self.where = ["--name", "orders", "--url", self.url]
        self.client("DROP DATABASE IF EXISTS drom_cli; CREATE DATABASE drom_cli CHARACTER SET utf8mb4", database=None)
        self.addCleanup(self.client, "DROP DATABASE drom_cli", database=None)

    def client(self, text, database="drom_cli"):
        ran = subprocess.run(["mariadb", "--no-defaults", "-h127.0.0.1", "-P", self.port, "-uroot", "--skip-ssl", "-NB",
                              *([database] if database else []), "-e", "SET time_zone = '+00:00'; " + text],
                             capture_output=True, text=True, timeout=60)
        self.assertEqual(ran.returncode, 0, ran.stderr)
        return [tuple(int(cell) if cell.isdigit() else cell for cell in line.split("\t"))
                for line in ran.stdout.splitlines()]

    def sql(self, text, *parameters):
        for value in parameters:
            text = text.replace("?", "NULL" if value is None else f"'{value}'", 1)
        for ours, theirs in ((r"strftime\([^)]*\)", "utc_timestamp(3)"), (r"\bkey\b", "`key`"),
                             ("WITH RECURSIVE n.*SELECT 'sent'", "SELECT 'sent'"),
                             ("'2026-01-01T00:00:00Z' FROM n", "'2026-01-01T00:00:00Z' FROM JSON_TABLE("
                              "concat('[', repeat('0,', 11999), '0]'), '$[*]' COLUMNS (seq FOR ORDINALITY)) AS n"),
                             (r"(\d\d)T(\d\d:\d\d:\d\d(\.\d+)?)Z", r"\1 \2"),
                             ("Id INTEGER PRIMARY KEY", "Id bigint AUTO_INCREMENT PRIMARY KEY"),
                             ("TEXT DEFAULT CURRENT_TIMESTAMP", "datetime(3) DEFAULT CURRENT_TIMESTAMP(3)"),
                             ("ProcessedAt TEXT", "ProcessedAt datetime(3)")):
            text = re.sub(ours, theirs, text)
        return self.client(text)

    def test_a_subscriber_without_a_grant_loses_no_event(self):
        self.client("DROP USER IF EXISTS drom_billing@'127.0.0.1'; CREATE USER drom_billing@'127.0.0.1'")
        self.check_that_a_missing_grant_costs_no_event(
            lambda table: self.client(f"GRANT SELECT, INSERT, UPDATE, DELETE ON {table} TO drom_billing@'127.0.0.1'"),
            f"mysql://drom_billing@127.0.0.1:{self.port}/drom_cli")

    def test_mistakes_are_explained(self):
        self.fill()
        where = ["--name", "other", "--url", self.url]
        self.assertIn("does not exist", self.call("status", where=where, code=1).stderr)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv[1])
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)

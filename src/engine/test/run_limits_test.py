"""Runs that end by a limit (docs/guide/jobs.md). Argument: the program `drom`."""
import os
import pty
import signal
import sqlite3
import subprocess
import sys
import unittest
from pathlib import Path

from rig import TIMEOUT_S, until
from service import data_folder, free_port

PROGRAM = ""
DATABASE = "- beans: [{ name: db, type: drom.sqlite, properties: { file: t.db } }]\n"
IMPORT = "- route: { id: import, from: { uri: 'file:in?move=done%s', steps: [unmarshal: { json: {} }, log: 'order ${body.id}'] } }\n"
TICKS = "- route: { id: tick, from: { uri: 'timer:a?period=1ms&delay=0', steps: [log: ticked] } }\n"
IDLE = ("--max-idle-seconds", "1")


class RunLimits(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))
        (self.folder / "in").mkdir()

    def command(self, routes, *options):
        (self.folder / "routes.yaml").write_text(routes)
        return [PROGRAM, "run", "routes.yaml", *options]

    def run_job(self, routes, *options, code=0):
        ran = subprocess.run(self.command(routes, *options), cwd=self.folder, capture_output=True, text=True, timeout=TIMEOUT_S)
        self.assertEqual(ran.returncode, code, ran.stderr)
        self.assertNotIn("\033", ran.stderr)
        return ran.stderr

    def put(self, *texts):
        for number, text in enumerate(texts):
            (self.folder / "in" / f"{number}.json").write_text(text)

    def test_an_import_waits_for_its_first_poll_and_for_files_to_rest(self):
        self.put(*(f'{{"id": {number}}}' for number in range(20)))
        log = self.run_job(IMPORT % "&initialDelay=1200&readLockCheckInterval=1200", *IDLE)
        self.assertRegex(log, r"nothing more has come: 20 done in \d+ s; import: 20 done\n")
        self.assertEqual(len(list((self.folder / "in/done").iterdir())), 20)

    def test_a_message_that_always_fails_ends_the_run_with_1(self):
        self.put('{"id": 1}', "{", '{"id": 3}')
        self.assertRegex(self.run_job(IMPORT % "&initialDelay=0&readLock=none", *IDLE, code=1), r"import: 2 done, \d+ failed")

    def test_a_dead_letter_is_a_failure_and_a_handled_error_is_none(self):
        for handler, code, counts in (
            ("errorHandler: { deadLetterChannel: { deadLetterUri: 'log:dead' } }", 1, "import: 1 done, 1 to dead letters\n"),
            ("onException: { exception: [data], handled: { constant: 'true' }, steps: [log: bad] }", 0, "import: 1 done\n"),
        ):
            self.put("{")
            self.assertIn(counts, self.run_job(f"- {handler}\n" + IMPORT % "&initialDelay=0&readLock=none", "--max-messages=1", code=code))

    def test_a_source_that_cannot_be_read_is_a_failure(self):
        routes = (DATABASE +
                  "- from: { uri: 'sql:SELECT * FROM absent?initialDelay=0', steps: [log: row] }\n")
        self.assertRegex(self.run_job(routes, *IDLE, code=1), "cannot read its source: .*absent")
        missing = "- from: { uri: 'file:absent?autoCreate=false&initialDelay=0', steps: [log: a] }\n"
        self.assertRegex(self.run_job(missing, *IDLE, code=1), "cannot read its source: .*absent")

    def test_failures_that_no_source_learns_of_count(self):
        fails = "- route: { id: fails, from: { uri: 'direct:fails', steps: [throwException: { message: no }] } }\n"
        caught = "doTry: { steps: [to: 'direct:fails'], doCatch: [{ exception: [rejected], steps: [log: caught] }] }"
        for step, code in (("wireTap: 'direct:fails'", 1), ("onCompletion: { steps: [to: 'direct:fails'] }", 1), (caught, 0)):
            with self.subTest(step):
                self.run_job(f"{fails}- from: {{ uri: 'timer:a?delay=0', steps: [log: a, {step}] }}\n", "--max-messages=1", code=code)

    def test_an_outage_that_a_handler_only_logs_is_a_failure_and_so_is_a_lost_group(self):
        call, every = f"to: 'http://127.0.0.1:{free_port()}?resilience=none'", "exception: [%s], steps: [log: failed]"
        job = "- from: { uri: 'timer:a?delay=0', steps: [%s] }\n"
        for name, code in ("java.lang.Exception", 1), ("retryable", 0):
            handler = f"- onException: {{ handled: {{ constant: 'true' }}, {every % name} }}\n"
            self.run_job(handler + job % call, "--max-messages=1", code=code)
            self.run_job(job % f"doTry: {{ steps: [{call}], doCatch: [{{ {every % name} }}] }}", "--max-messages=1", code=code)
        group = "aggregate: { correlationExpression: { constant: a }, aggregationStrategy: UseLatest, completionSize: 2, steps: [log: a] }"
        self.assertIn("is lost", self.run_job(job % group, "--max-messages=1", code=1))

    def test_a_row_that_cannot_be_marked_is_not_done(self):
        poll = "- from: { uri: 'sql:SELECT 1 AS id?initialDelay=0&onConsume=DELETE FROM absent', steps: [log: row] }\n"
        self.assertRegex(self.run_job(DATABASE + poll, *IDLE, code=1), r": 0 done, \d+ failed")

    def test_a_file_that_stays_open_is_named(self):
        with (self.folder / "in/late.json").open("w"):
            self.assertRegex(self.run_job(IMPORT % "&initialDelay=0", *IDLE, code=1), "work is left: .*late.json.* open for writing")

    def test_a_full_poll_and_a_timer_with_an_end_are_waited_for(self):
        self.put('{"id": 1}', '{"id": 2}')
        self.assertIn(": 2 done", self.run_job(IMPORT % "&initialDelay=0&readLock=none&delay=1400&maxMessagesPerPoll=1", *IDLE))
        self.assertIn(": 1 done", self.run_job("- from: { uri: 'timer:a?repeatCount=1&delay=1400', steps: [log: a] }\n", *IDLE))

    def test_a_limit_of_messages_is_exact_and_the_rest_stays_for_the_next_run(self):
        fill = "- from: { uri: 'timer:a?period=1ms&delay=0', steps: [setBody: { constant: a }, to: 'outbox:events'] }\n"
        drain = "- route: { id: drain, from: { uri: 'outbox:events', steps: [log: sent] } }\n"
        self.run_job(DATABASE + fill, "--max-messages", "50")
        self.assertIn("it has taken its messages: 7 done", self.run_job(DATABASE + drain, "--max-messages", "7"))
        self.assertIn("drain: 43 done\n", self.run_job(DATABASE + drain, *IDLE, "--threads", "2"))
        with sqlite3.connect(self.folder / "t.db") as database:
            self.assertEqual(database.execute("SELECT count(*) FROM outbox_events WHERE sent_at IS NULL").fetchall(), [(0,)])

    def test_a_limit_of_messages_waits_for_what_the_run_stores(self):
        for store in "outbox:events", "seda:q?durable=true":
            routes = (f"- from: {{ uri: 'timer:a?delay=0', steps: [setBody: {{ constant: 'a,b' }}, "
                      f"split: {{ tokenize: ',', steps: [to: '{store}'] }}] }}\n"
                      f"- route: {{ id: drain, from: {{ uri: '{store}', steps: [delay: {{ constant: 300 }}, log: sent] }} }}\n")
            self.assertIn("drain: 2 done", self.run_job(DATABASE + routes, "--max-messages", "1"))

    def test_a_limit_of_messages_holds_for_stores_that_feed_each_other(self):
        fill = "- from: { uri: 'timer:a?delay=0', steps: [setBody: { constant: a }, to: 'outbox:a'] }\n"
        self.run_job(DATABASE + fill, "--max-messages=1")
        circle = "".join(f"- from: {{ uri: 'outbox:{a}', steps: [to: 'outbox:{b}?eventId=${{uuid}}'] }}\n" for a, b in ("ab", "ba"))
        self.assertIn("it has taken its messages", self.run_job(DATABASE + circle, "--max-messages=5"))

    def test_events_behind_a_parked_one_are_work_that_is_left(self):
        fill = "- from: { uri: 'timer:a?period=1ms&delay=0', steps: [setBody: { constant: a }, to: 'outbox:events?key=k'] }\n"
        drain = "- from: { uri: 'outbox:events?failurePolicy=park&maximumAttempts=1', steps: [%s] }\n"
        self.run_job(DATABASE + fill, "--max-messages", "3")
        self.run_job(DATABASE + drain % "validate: { constant: 'false' }", "--max-messages", "1", code=1)
        self.assertIn("the backlog of outbox:events", self.run_job(DATABASE + drain % "log: sent", *IDLE, code=1))

    def test_a_slow_export_is_not_idle(self):
        routes = "- from: { uri: 'timer:a?repeatCount=1&delay=0', steps: [delay: { constant: 1500 }, log: exported] }\n"
        self.assertRegex(self.run_job(routes, *IDLE), "(?s)exported.*nothing more has come: 1 done")

    def test_the_settings_of_camel_end_the_run(self):
        self.assertIn("its time is up", self.run_job(TICKS, "-D", "camel.main.duration-max-seconds=1"))
        log = self.run_job(TICKS, "-D", "camel.main.durationMaxMessages=2")
        self.assertEqual(log.count("ticked"), 2)
        self.assertIn("write a whole number", self.run_job(TICKS, "-D", "drom.run.maxSeconds=soon", code=78))
        self.assertIn("did you mean 'drom.run.maxSeconds'", self.run_job(TICKS, "-D", "drom.run.maxSecond=1", "--max-messages=1"))

    def test_a_terminal_shows_progress_and_a_signal_is_no_success(self):
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        command = self.command(TICKS, "--max-seconds", "600", "--log-level", "warn")
        with subprocess.Popen(command, cwd=self.folder, stderr=theirs) as process:
            self.addCleanup(process.kill)
            os.close(theirs)
            os.set_blocking(ours, False)
            shown = bytearray()

            def has(words):
                try:
                    shown.extend(os.read(ours, 1 << 16))
                except OSError:
                    pass  # nothing yet, or the program has ended
                return words in shown

            until(lambda: has(b" done in "), "the progress")
            process.send_signal(signal.SIGINT)
            until(lambda: has(b"stopped before its limit"), "the summary")
            self.assertEqual(process.wait(TIMEOUT_S), 1)


if __name__ == "__main__":
    PROGRAM = str(Path(sys.argv.pop(1)).resolve())
    unittest.main()

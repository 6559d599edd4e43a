"""Only a known error kills a message: codes that no table has, from real servers, for all messages and for one.

Arguments: the program `drom`, and tests. DROM_SEED draws other codes."""
import contextlib
import os
import random
import sqlite3
import sys
import tempfile
import unittest
import urllib.error
import urllib.request

from durable_nodes import Cluster, available
from pg_proxy import PgProxy
from rig import until, until_equal
from sources import Service

SEED = int(os.environ.get("DROM_SEED", 1))
INSERT = '- to: "sql:INSERT INTO got (text) VALUES (:#${body})?dataSource=#target"'
# A row of `refused` is a pattern for the texts that get the error.
TABLES = "CREATE TABLE got (text varchar(20)); CREATE TABLE refused (pattern varchar(20))"
REFUSES = "EXISTS (SELECT 1 FROM refused WHERE NEW.text LIKE pattern)"
MARK_FAILED = "&onConsumeFailed=UPDATE work SET state = 'failed' WHERE id = :#id"
FAST = "&maximumAttempts=2&initialDelay=20ms&failurePolicy=skip"


class Target(unittest.TestCase):
    kind = "postgres"

    def setUp(self):
        if not available(self.kind):
            self.skipTest("no server")
        self.cluster = self.enterContext(Cluster(sys.argv[1], self.kind, ""))
        self.sql, self.url = self.cluster.sql, self.cluster.url
        self.sql(TABLES)
        dice = random.Random(f"{SEED} {self.id()}")
        if self.kind == "postgres":
            state = "".join(dice.choices("JKQVWZ", k=5))
            self.sql(f"""CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                         IF {REFUSES} THEN RAISE 'not serving' USING ERRCODE = '{state}'; END IF; RETURN NEW; END $$;
                         CREATE TRIGGER refuse BEFORE INSERT ON got FOR EACH ROW EXECUTE FUNCTION refuse()""")
            self.url = self.enterContext(PgProxy(self.cluster, hides_raise=True)).url
        else:
            number = dice.randrange(9000, 60000)
            self.sql(f"""DELIMITER //
                         CREATE TRIGGER refuse BEFORE INSERT ON got FOR EACH ROW IF {REFUSES} THEN
                         SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = {number}, MESSAGE_TEXT = 'not serving'; END IF //""")

    def start(self, source, options="", steps=INSERT, before=""):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        bean = f'- beans: [ {{ name: target, type: drom.{self.kind}, properties: {{ url: "{self.url}" }} }} ]\n'
        own = "dataSource=#db" if source in ("sql", "outbox", "seda") else ""
        self.service = Service(self, source, self.folder, steps, options, "\n" + bean + before, own)

    def refuse(self, pattern):
        self.sql("DELETE FROM refused" + (f"; INSERT INTO refused VALUES ('{pattern}')" if pattern else ""))

    def got(self):
        return sorted(text for text, in self.sql("SELECT text FROM got"))

    def outage(self, source, options=""):
        """It lasts for more failures than all messages together have attempts, where these can be set."""
        self.start(source, options)
        self.refuse("%")
        texts = ["a-1", "b-1", "c-1"]
        self.service.send(texts)
        until(lambda: self.errors() >= 7, "seven failures", 0.1)
        self.refuse(None)
        until_equal(self.got, texts, pause=0.1)

    def errors(self):
        page = self.service.engine.page("/metrics")[1]
        return sum(int(line.split()[-1]) for line in page.splitlines() if line.startswith('drom_route_failed_total{route="take"'))

    def bad_ones(self, source, options, texts):
        """A later message of the same key passes only when the bad one has been given up."""
        self.start(source, options)
        self.refuse("%bad%")
        self.service.send(texts)
        until_equal(self.got, sorted(text for text in texts if "bad" not in text), pause=0.1)


class AllDrivers:
    def test_an_outage_kills_no_event(self):
        self.outage("outbox", FAST)

    def test_an_event_that_fails_while_others_pass_is_given_up(self):
        self.bad_ones("outbox", FAST, ["a-bad", "a-2", "b-1", "c-1"])
        with contextlib.closing(sqlite3.connect(f"{self.folder}/state.db")) as state:
            self.assertEqual(state.execute("SELECT attempts FROM outbox_work WHERE status = 'dead'").fetchall(), [(2,)])

    def test_two_bad_events_are_given_up_after_one_has_passed(self):
        self.bad_ones("outbox", FAST, ["a-bad", "b-bad", "c-1", "a-2", "b-2"])

    def test_an_event_that_nothing_can_pass_keeps_its_attempts(self):
        self.start("outbox", FAST + "&ordering=total")
        self.refuse("%bad%")
        self.service.send(["a-1", "b-bad", "c-1"])
        until(lambda: self.errors() >= 4, "more failures than attempts", 0.1)
        self.assertEqual(self.got(), ["a-1"])
        self.refuse(None)
        until_equal(self.got, ["a-1", "b-bad", "c-1"], pause=0.1)


class Mariadb(AllDrivers, Target):
    kind = "mysql"


class Postgres(AllDrivers, Target):
    def test_an_outage_kills_no_event_of_a_log(self):
        self.outage("postgres", FAST + "&mode=log")

    def test_a_bad_event_of_a_log_is_given_up(self):
        self.bad_ones("postgres", FAST + "&mode=log", ["a-bad", "a-2", "b-1"])

    def test_an_outage_kills_no_message_of_a_durable_queue(self):
        self.outage("seda", "&maximumRedeliveries=1&recoveryInterval=20ms")

    def test_an_outage_kills_no_file(self):
        self.outage("file", "&moveFailed=failed")

    def test_an_outage_kills_no_polled_row(self):
        self.outage("sql", MARK_FAILED)

    def test_two_bad_events_of_a_log_are_given_up(self):
        self.bad_ones("postgres", FAST + "&mode=log", ["a-bad", "b-bad", "c-1", "a-2", "b-2"])

    def test_a_classic_queue_of_rabbitmq_keeps_a_bad_message_and_serves_the_others(self):
        self.start("rabbitmq", "&deadLetterExchange=unknown-errors&deadLetterQueue=unknown-errors&requeueDelay=10ms")
        self.refuse("%bad%")
        self.service.send(["a-bad", "b-1"])
        until(lambda: self.service.engine.log().count("not serving") > 12, "more attempts than an outbox makes", 0.1)
        self.assertEqual((self.got(), "a message is rejected" in self.service.engine.log()), (["b-1"], False))

    def test_a_lone_row_outlasts_a_short_outage(self):
        self.start("sql", MARK_FAILED)
        self.refuse("%")
        self.service.send(["a-1"])
        until(lambda: self.errors() >= 3, "three failures", 0.1)
        self.refuse(None)
        until_equal(self.got, ["a-1"], pause=0.1)

    def answer(self, **properties):
        """The status that a caller gets, and the kind that a handler sees."""
        routes = f"""
- from: {{ uri: "platform-http:/plain", steps: [ setBody: {{ constant: x }}, {INSERT[2:]} ] }}
- from:
    uri: platform-http:/caught
    steps:
      - doTry:
          steps:
            - setBody: {{ constant: x }}
            - transacted: {{ steps: [ {INSERT[2:]} ] }}
          doCatch:
            - {{ exception: [rejected], steps: [ setBody: {{ json: '"rejected"' }} ] }}
            - {{ exception: [transient], steps: [ setBody: {{ json: '"transient"' }} ] }}
"""
        self.start("outbox", before=routes)
        engine = self.service.engine
        engine.stop()
        engine.command += [f"-D{name}={value}" for name, value in properties.items()]
        until(engine.start().ready, "the start")
        self.refuse("%")
        url = f"http://127.0.0.1:{self.service.port}"
        with self.assertRaises(urllib.error.HTTPError) as refused:
            urllib.request.urlopen(url + "/plain")
        with refused.exception, urllib.request.urlopen(url + "/caught") as caught:
            return refused.exception.code, caught.read().decode().strip('"')

    def test_callers_and_handlers_see_an_error_to_try_again(self):
        self.assertEqual(self.answer(), (503, "transient"))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])

"""Two processes relay outboxes of every kind through failovers and migrations. Arguments: the program `drom`, and names of cases."""
import collections
import itertools
import re
import subprocess
import sys
import threading
import time
import unittest

from database_pairs import MariadbPair, PostgresPair
from http_mock import HttpMock
from stalls import LIMIT, Status
from topology import Engine, judge, repeating, until

KEYS = 10
MAPPED = "format=mapped&keyColumn=key&table="
# The table that is written and the options of its relay, by the name of the outbox.
CLAIMED = {"claim": ("outbox_claim", "mode=claim"), "copied": ("outbox_copied", "subscriber=billing"),
           "marked": ("marked", MAPPED + "marked&idColumn=event_id&sequenceColumn=id&sentColumn=sent"),
           "counted": ("counted", MAPPED + "counted&sentPolicy=delete")}
LOGGED = {"log": ("outbox_log_log", "mode=log"), "cdc": ("outbox_cdc_log", "mode=cdc"),
          "logcopied": ("outbox_logcopied_log", "mode=log&subscriber=billing")}
TENANTS = {"schema": ("outbox_schema", "tenantQuery=SELECT current_schema()"),
           "database": ("outbox_database", "tenantQuery=SELECT current_database()&tenantKind=database&tenantScope=keys")}


class Receiver(HttpMock):
    """Has an effect for each new pair of event id and body, and answers while `answers` is set."""

    def __init__(self):
        self.inboxes, self.answers = collections.defaultdict(dict), threading.Event()
        self.answers.set()
        super().__init__(keep_alive=True)

    def answer(self, request):
        self.inboxes[request.path[1:]][request.headers["eventId"], int(request.body)] = True
        self.answers.wait()
        return 204

    def numbers(self, outbox):
        return [number for _, number in self.inboxes[outbox].copy()]


def events(numbers):
    return [(number % KEYS, number) for number in numbers]


class Failovers(unittest.TestCase):
    passed = False

    def begin(self, pair, outboxes, waiting=(), first=""):
        """The relays named in `waiting` get minStandbys. The steps `first` come before the send."""
        self.pair, self.outboxes, self.receiver = self.enterContext(pair), outboxes, Receiver()
        self.postgres, self.counter, self.lost = isinstance(pair, PostgresPair), itertools.count(1), set()
        self.synchronous = self.postgres and pair.synchronous
        self.eager = [] if self.synchronous else [name for name in outboxes if name not in waiting]
        self.key = "key" if self.postgres else "`key`"
        pair.sql("CREATE TABLE orders (n integer); CREATE TABLE effects (n text)")
        for table in "marked", "counted":
            pair.sql(f"CREATE TABLE {table} (id serial PRIMARY KEY, event_id text, {self.key} text, payload text, sent boolean)")
        for name in outboxes.keys() & TENANTS:
            subprocess.run([sys.argv[1], "outbox", "init", "--apply", "--name", name, "--url", pair.url], check=True)
        routes = f'- beans: [{{ name: db, type: {pair.bean}, properties: {{ url: "{pair.url}" }} }}]\n' + "".join(
            f'- from: {{ uri: "outbox:{name}?{options}{"&minStandbys=1" * (name in waiting)}", '
            f'steps: [{first}to: "http://127.0.0.1:{self.receiver.server_port}/{name}?connectionsPerRoute=200"] }}\n'
            for name, (_, options) in outboxes.items())
        self.engines = [Engine(pair.folder, f"engine{i}", routes, LIMIT).start() for i in range(2)]
        self.addCleanup(lambda: self.passed or print(self.log()[-12000:]))
        for engine in self.engines:
            self.addCleanup(engine.kill)
            until(engine.ready, "the start")
        self.catch_up("the start")

    def log(self):
        return "".join(engine.log() for engine in self.engines)

    def write(self, count=KEYS, commits=True):
        numbers = list(itertools.islice(self.counter, count))
        rows = ", ".join(f"('e{n}', 'k{n % KEYS}', '{n}')" for n in numbers)
        text = "BEGIN; INSERT INTO orders VALUES " + ", ".join(f"({n})" for n in numbers) + ";" + "".join(
            f"INSERT INTO {table} (event_id, {self.key}, payload) VALUES {rows};" for table, _ in self.outboxes.values()) + "COMMIT"
        if commits:
            self.pair.sql(text)
        else:
            self.assertFalse(self.pair.primary.tries(text, 2))
        return set(numbers)

    def arrive(self, numbers, outboxes):
        for name in outboxes:
            until(lambda name=name: numbers <= set(self.receiver.numbers(name)), f"the events of {name} arrive")

    def catch_up(self, after):
        began = time.monotonic()
        self.arrive(self.write(), self.outboxes)
        print(f"{after}: caught up in {time.monotonic() - began:.1f} s", flush=True)

    def fail_over(self, fault):
        """Of the tail that is lost, a part has been sent, a part is in flight, and a part waits. New events get all their ids."""
        self.pair.fall_behind()
        sent = self.write(4 * KEYS, commits=not self.synchronous)
        self.arrive(sent, self.eager)
        self.receiver.answers.clear()
        self.lost |= sent
        if not self.synchronous:
            in_flight = self.write(2 * KEYS)
            self.lost |= in_flight
            for name in self.eager:
                until(lambda name=name: in_flight & set(self.receiver.numbers(name)), f"events of {name} are in flight")
            time.sleep(2)  # above the longest pause between two polls of the other relays
        getattr(self.pair.primary.node, fault)()
        self.pair.promote()
        self.write(8 * KEYS)
        self.receiver.answers.set()
        if self.eager == list(self.outboxes):
            self.catch_up(f"{fault} and promotion")
        self.pair.rejoin()
        self.catch_up("the old primary is back")

    def migrate(self):
        with repeating(self.write, 0.2):
            for table, _ in self.outboxes.values():
                self.pair.sql(f"ALTER TABLE {table} ADD COLUMN tenant integer DEFAULT 1; CREATE INDEX {table}_tenant ON {table} (tenant)")
                time.sleep(0.2)
            self.pair.sql("ALTER TABLE marked " + ("ALTER id TYPE bigint, ALTER payload TYPE jsonb USING payload::jsonb" if self.postgres
                                                   else "MODIFY payload longtext"))
        self.catch_up("migrations")

    def hold_up(self):
        self.receiver.answers.clear()
        self.write()
        Status(*self.engines).await_named(*(f"outbox:{name}" for name in self.outboxes))
        self.receiver.answers.set()
        self.catch_up("a silent receiver")
        Status(*self.engines).await_none()

    def violations(self):
        committed = events(int(n) for n, in self.pair.sql("SELECT n FROM orders"))
        return {name: found for name in self.outboxes
                if (found := judge(committed, events(self.receiver.numbers(name)), events(self.lost) if name in self.eager else ()))}

    def told(self, name):
        lines = re.findall(rf"\[outbox:{name}\b.*no longer knows these recently sent events:(.*)", self.log())
        return {int(event[1:]) for line in lines for event in line.split()}

    def campaign(self, *faults):
        for fault in faults:
            self.fail_over(fault)
        self.migrate()
        self.hold_up()
        self.assertEqual(self.violations(), {})
        for name in self.outboxes.keys() - {"counted", *TENANTS}:
            invented = self.lost & set(self.receiver.numbers(name))
            until(lambda name=name, invented=invented: invented <= self.told(name), f"the log names what {name} has sent in vain")
            self.assertLessEqual(self.told(name), self.lost, name)
        self.passed = True


class Asynchronous(Failovers):
    def test_postgres(self):
        self.begin(PostgresPair(), CLAIMED | LOGGED)
        self.campaign("kill", "freeze")


class Others(Failovers):
    def test_relays_that_wait_for_the_standby(self):
        self.begin(PostgresPair(), CLAIMED | LOGGED, waiting=CLAIMED | LOGGED)
        self.campaign("kill")

    def test_synchronous(self):
        self.begin(PostgresPair(synchronous=True), CLAIMED | LOGGED, waiting=["cdc"])
        self.campaign("kill", "freeze")
        self.assertNotIn("synchronous_standby_names", self.log())
        self.pair.sql("ALTER SYSTEM SET synchronous_standby_names = 'walreceiver, *'; SELECT pg_reload_conf()")
        self.engines[0].kill()
        self.engines[0].start()
        until(lambda: "* in synchronous_standby_names" in self.log(), "the warning that the stream can count as a standby")

    def test_pgbouncer(self):
        self.begin(PostgresPair(pooled=True), CLAIMED | LOGGED)
        self.campaign("kill", "kill")

    def test_mariadb(self):
        self.begin(MariadbPair(), CLAIMED)
        self.campaign("kill", "freeze")

    def test_tenants(self):
        self.begin(PostgresPair(), TENANTS)
        self.campaign("kill", "freeze")

    def test_tenants_on_mariadb(self):
        self.begin(MariadbPair(), {"database": ("outbox_database", "tenantQuery=SELECT database()")})
        self.campaign("kill")

    def lose_a_write_of_the_route(self, pair, name):
        """The event and the relay's own writes survive the failover. What its route has written does not."""
        table, options = (CLAIMED | LOGGED | TENANTS)[name]
        gate = Receiver()
        self.begin(pair, {name: (table, options)},
                   first=f'setProperty: {{ name: n, simple: "${{body}}" }}, to: "http://127.0.0.1:{gate.server_port}/gate", '
                         'setBody: { simple: "${exchangeProperty.n}" }, to: "sql:INSERT INTO effects VALUES (:#${body})?noop=true", ')
        gate.answers.clear()
        self.receiver.answers.clear()
        [number] = self.write(1)
        until(lambda: number in gate.numbers("gate"), "the event is read")
        time.sleep(1.5)  # the next poll has advanced the witness
        pair.fall_behind()
        gate.answers.set()
        self.arrive({number}, [name])
        pair.primary.node.kill()
        pair.promote()
        self.receiver.answers.set()
        until(lambda: (str(number),) in pair.sql("SELECT n FROM effects"), "the route has written again")
        self.passed = True

    def test_a_lost_write_is_repeated(self):
        self.lose_a_write_of_the_route(PostgresPair(), "claim")

    def test_a_lost_write_is_repeated_in_log_mode(self):
        self.lose_a_write_of_the_route(PostgresPair(), "log")

    def test_a_lost_write_is_repeated_for_the_schema_of_a_tenant(self):
        self.lose_a_write_of_the_route(PostgresPair(), "schema")

    def test_a_lost_write_is_repeated_for_the_database_of_a_tenant(self):
        self.lose_a_write_of_the_route(PostgresPair(), "database")

    def test_a_lost_write_is_repeated_on_mariadb(self):
        self.lose_a_write_of_the_route(MariadbPair(), "marked")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)

"""Kills and freezes processes that deliver webhooks, while endpoints fail, refuse some keys, pause, move, come and go.

Then checks what each has got."""
import argparse
import collections
import concurrent.futures
import itertools
import json
import os
import random
import signal
import sys
import tempfile
import time
import unittest

import stalls
from customer_rig import Rig
from durable_nodes import SERVERS, Node, available
from releases import released_program
from rig import SLOWDOWN, poll, slowed

CUSTOMERS, NODES = 6, 2
KEYS, REFUSED_KEY = ("3", "5", "7"), "3"  # 3 and 5 share a lane
REFUSALS = (422, 501, 504)
SET_ASIDE_MAX = 3
OPTIONS = 'retrySchedule: "' + "20ms," * 20 + '1h", lease: "{{lease}}"'


def check(owed, got, ended=(), passed=()):
    """Counts the violations. `owed` has the events that were written while an endpoint existed, and `got` its pairs of id and event.

    An endpoint is CUSTOMER/NAME, and an event CUSTOMER.KEY.NUMBER. One that has `ended` loses its backlog.
    `passed` has the pairs of endpoint and key that had a dead delivery, and so no order."""
    found, ids = collections.Counter(), collections.defaultdict(set)
    for endpoint in owed:
        events, newest = [event for _, event in got.get(endpoint, [])], {}
        found["lost"] += len(owed[endpoint] - set(events)) * (endpoint not in ended)
        found["wrong customer"] += sum(event.split(".")[0] != endpoint.split("/")[0] for event in events)
        for event in filter(owed[endpoint].__contains__, dict.fromkeys(events)):
            key, _, number = event.rpartition(".")
            found["reordered"] += int(number) < newest.get(key, 0) and (endpoint, key.partition(".")[2]) not in passed
            newest[key] = max(int(number), newest.get(key, 0))
    for webhook_id, event in itertools.chain(*got.values()):
        ids[event].add(webhook_id)
    found["changed id"] = sum(len(some) > 1 for some in ids.values())
    return dict(+found)


def check_the_checker():
    owed, one, two = {"a/x": {"a.k.1", "a.k.2"}}, ("i1", "a.k.1"), ("i2", "a.k.2")
    assert not check(owed, {"a/x": [one, two, one]})
    for fault, got in {"lost": [one], "reordered": [two, one], "wrong customer": [one, two, ("i3", "b.k.3")],
                       "changed id": [one, two, ("i4", "a.k.1")]}.items():
        assert list(check(owed, {"a/x": got})) == [fault], fault


class Campaign:
    def __init__(self, rig, dice):
        self.rig, self.dice, self.numbers = rig, dice, itertools.count(1)
        self.owed, self.got, self.sick, self.ended = {}, collections.defaultdict(list), set(), set()
        self.picky = True
        for customer in [*range(CUSTOMERS)] * 2:
            self.add(f"c{customer}")

    def serve(self, endpoint):
        """Returns a new URL of it."""
        refusal = self.dice.choice((None, *REFUSALS))

        def answer(handler, body):
            time.sleep(random.uniform(0, 0.01))
            if refusal and self.picky and json.loads(body).split(".")[1] == REFUSED_KEY:
                return refusal
            if endpoint in self.sick or random.random() < 0.05:
                return random.choice((400, 500, 503))
            self.got[endpoint].append((handler.headers["webhook-id"], json.loads(body)))
            return 200

        path = f"/{endpoint}/{next(self.numbers)}"
        self.rig.endpoints.answers[path] = answer
        return self.rig.endpoints.url + path

    def add(self, customer):
        endpoint = f"{customer}/e{next(self.numbers)}"
        self.rig.insert_endpoint(*endpoint.split("/"), url=self.serve(endpoint))
        self.owed[endpoint] = set()

    def change(self):
        endpoint = self.dice.choice(sorted(set(self.owed) - self.ended))
        customer, name = endpoint.split("/")
        state = self.dice.choice(("paused", "active", "active"))
        heir = f"c{self.dice.randrange(CUSTOMERS)}"
        what = self.dice.choice(("state", "state", "url", "rate", "sick", "sick", "replace", "give"))
        if what == "sick":
            self.sick ^= {endpoint}
            return
        if what == "give" and f"{heir}/{name}" not in self.owed:
            self.owed[f"{heir}/{name}"] = set()
            change = f"customer = '{heir}', url = '{self.serve(f'{heir}/{name}')}'"
        else:
            change = {"url": f"url = '{self.serve(endpoint)}'", "rate": "rate_limit = 200"}.get(what, f"state = '{state}'")
        statement = "DELETE FROM {}" if what == "replace" else "UPDATE {} SET " + change
        self.rig.sql(statement.format("drom_hooks_endpoints") + f" WHERE id = '{name}'")
        if what == "replace" or change.startswith("customer"):
            self.ended.add(endpoint)
        if what == "replace":
            self.add(customer)

    def write(self):
        events = []
        for _ in range(12):
            customer, key = f"c{self.dice.randrange(CUSTOMERS)}", self.dice.choice(KEYS)
            events.append((customer, key, "t", f"{customer}.{key}.{next(self.numbers)}"))
        self.rig.insert_events(events)
        for customer, _, _, event in events:
            for endpoint, owed in self.owed.items():
                if endpoint.startswith(customer + "/") and endpoint not in self.ended:
                    owed.add(event)

    def arrivals(self):
        return sum(map(len, list(self.rig.endpoints.requests.values())))

    def hold_up(self, status):
        """A migration takes the table of the endpoints away for a while."""
        rename = "ALTER TABLE {} RENAME TO {}"
        self.rig.sql(rename.format("drom_hooks_endpoints", "away"))
        self.write()
        status.await_named("outbox:hooks", error="drom_hooks_endpoints")
        self.rig.sql(rename.format("away", "drom_hooks_endpoints"))

    def finish(self, *nodes):
        """Heals all endpoints, and returns the violations. The nodes run with stalls.OPTIONS."""
        rig, status = self.rig, stalls.Status(*nodes)
        self.sick.clear()
        rig.sql("UPDATE drom_hooks_endpoints SET state = 'active'")

        passed = set()

        def revive():
            """On a busy machine six kills can hit one delivery while it runs alone. The later ones of its key then pass it."""
            for one in map(json.loads, rig.drom("dlq", "list", "--state", "dead", "--json").stdout.splitlines()):
                passed.add((one["type"], one["key"]))
                assert one["error"].startswith("set aside") and len(passed) <= SET_ASIDE_MAX, (one, passed)
                rig.drom("dlq", "retry", "--store", one["store"], "--id", one["id"])

        def held_up():
            """The events that have not arrived, although their keys are not refused. Only these keys get their retries early."""
            revive()
            others = "".join(f" AND last_error NOT LIKE '%answered {status}%'" for status in REFUSALS)
            rig.sql("UPDATE drom_timer SET due_at = created_at + 1 WHERE blocks IS NOT NULL AND owner IS NULL AND failures > 20 AND "
                    "due_at < 400000000000000" + others)
            return [(endpoint, event) for endpoint in set(self.owed) - self.ended
                    for event in self.owed[endpoint] - {event for _, event in self.got[endpoint]} if event.split(".")[1] != REFUSED_KEY]

        def drained():
            revive()
            retried = rig.drom("dlq", "retry", "--all", "--state", "retrying", "--store", "deliveries:hooks")  # the hour
            assert retried.returncode != 64, retried.stderr
            return rig.count("outbox_hooks WHERE status = 'due'") == 0 and rig.count("drom_timer") == 0

        def left():
            items = rig.drom("dlq", "list", "--state", "dead"), rig.drom("timers", "list", "--limit", "10"), rig.drom("status")
            return f"all is delivered; {rig.count('drom_timer')} deliveries are left:\n" + "".join(one.stdout for one in items)

        rig.until(lambda: not held_up(), lambda: f"the other keys pass the refused one; these wait: {held_up()}", 0.3)
        self.picky = False
        rig.until(drained, left, 0.3)
        self.hold_up(status)
        rig.until(drained, left, 0.3)
        status.await_none()
        assert "internal error" not in rig.log()
        return check(self.owed, self.got, self.ended, passed)


def run(options, kind, release=None):
    """With `release`, the second process is that program."""
    began, dice = time.monotonic(), random.Random(options.seed)
    with Rig(options.program, kind, hooks=OPTIONS) as rig:
        nodes = [rig.start(lease=options.lease)]
        rig.program = release or options.program
        nodes += [Node(rig, lease=options.lease) for _ in range(NODES - 1)]
        rig.program = options.program
        campaign = Campaign(rig, dice)
        for kill in range(options.kills):
            before = campaign.arrivals()
            campaign.write()
            campaign.change()
            poll(lambda before=before: campaign.arrivals() >= before + 10, 1, 0.002)  # so that kills hit work
            node = dice.choice(nodes)
            if kill % 10 == 9:  # for longer than the lease
                node.process.send_signal(signal.SIGSTOP)
                time.sleep(0.6 * SLOWDOWN)
                node.process.send_signal(signal.SIGCONT)
                time.sleep(0.1)
            assert node.kill() == -signal.SIGKILL, "a process has ended by itself: " + rig.log()[-3000:]
            node.start()
        for node in nodes:
            node.kill()
        found = campaign.finish(rig.start(*stalls.OPTIONS, lease="3s"))
    print(f"{kind}{' beside 0.5.0' * bool(release)}, seed {options.seed}: "
          f"{options.kills + NODES} kills in {time.monotonic() - began:.0f} s, "
          f"{sum(map(len, campaign.got.values()))} deliveries in {campaign.arrivals()} requests; violations: {found or 0}", flush=True)
    return not found


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("--kills", type=int, default=25 * int(os.environ.get("DROM_CHAOS_TIMES", "1")), help="for each database")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    parser.add_argument("--store", choices=SERVERS, action="append", help="by default all that are there")
    parser.add_argument("--lease", default=slowed(400))
    options = parser.parse_args()
    check_the_checker()
    runs = [(kind,) for kind in options.store or filter(available, SERVERS)]
    with tempfile.TemporaryDirectory() as folder, concurrent.futures.ThreadPoolExecutor() as pool:  # each waits for leases much of its time
        try:
            runs += [("postgres", released_program(folder))] * (("postgres",) in runs)
        except unittest.SkipTest as reason:
            print(f"skipped: {reason}")
        return 0 if all(list(pool.map(lambda arguments: run(options, *arguments), runs))) else 1


if __name__ == "__main__":
    sys.exit(main())

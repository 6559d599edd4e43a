"""Kills and freezes three nodes that run sagas, cuts their database sessions, and checks the history.

    saga_chaos_test.py DROM [--kills N] [--seed N] [--stores sqlite postgres mysql sqlserver] [--plant FAULT]

For the first half of its kills, one node runs routes without the loop, on the last release if that is there.
--kills counts for each store. The seed fixes the faults and their order, not the scheduling of the processes.
"""
import argparse
import collections
import concurrent.futures
import contextlib
import copy
import dataclasses
import json
import pathlib
import random
import signal
import sys
import tempfile
import threading
import time
import unittest

import stalls
from releases import released_program
from rig import SLOWDOWN, Process, poll, slowed
from saga_rig import STORES, Database, Target, until

ROUTES = """
- beans:
    - BEAN
    - {name: inbox, type: drom.sqlIdempotentRepository}
    - {name: sagas, type: drom.sqlSagaService, properties: {lease: LEASE, retryDelay: 20ms, maxRetryDelay: 100ms,
                                                           maxRetryAttempts: 1000, maxRecoveries: 4}}
- from:
    uri: timer:pull?delay=0&period=2ms
    steps:
      - to: "{{target}}/next"
      - unmarshal: {json: {}}
      - setHeader: {name: n, simple: "${body[n]}"}
      - setVariable: {name: job, simple: "${body[kind]} ${body[n]}"}
      - toD: "direct:${body[kind]}"
      - setBody: {variable: job}
      - to: "{{target}}/ack"
- from: {uri: "direct:idle", steps: [delay: {constant: 50}, stop: {}]}
- from: {uri: "direct:packed", steps: [to: "saga:signal?name=order&event=packed&correlation=${header.n}"]}
- from: {uri: "direct:cancel", steps: [transacted: {}, to: "saga:compensate?name=order&correlation=${header.n}"]}
- from:
    uri: direct:inbox
    steps:
      - transacted: {}
      - idempotentConsumer: {name: orders, header: n, idempotentRepository: inbox}
      - to: direct:start
- from:
    uri: direct:start
    steps:
      - saga:
          name: order
          correlation: {header: n}
          option: [{key: n, header: n}]
          steps:
            - sagaStep: {name: reserve, transacted: true, action: "sql:insert into journal values (:#n, 'reserve')",
                         compensation: "sql:insert into journal values (:#n, 'release')"}
            - sagaStep: {name: a, action: "{{target}}/a/do", compensation: "{{target}}/a/undo", maxAttempts: 2}
            - sagaWait: {name: packed}
            - sagaStep: {name: b, action: "{{target}}/b/do", compensation: "{{target}}/b/undo"}
            - sagaStep: {name: c, action: "{{target}}/c/do", forwardOnly: true, suppressWarnings: shadowed-value}
            - sagaStep: {name: confirm, transacted: true, action: "sql:insert into journal values (:#n, 'confirm')"}
- from: {uri: "direct:agreed", steps: [to: "saga:signal?name=trip&event=agreed&correlation=${header.n}"]}
- from: {uri: "direct:denied", steps: [transacted: {}, to: "saga:signal?name=trip&event=denied&correlation=${header.n}"]}
- from:
    uri: direct:trip
    steps:
      - saga:
          name: trip
          correlation: {header: n}
          option: [{key: n, header: n}]
          steps:
            - multicast:
                parallelProcessing: true
                steps:
                  - split:
                      simple: "${list(x,y,z)}"
                      parallelProcessing: true
                      maxDegreeOfParallelism: 2
                      steps:
                        - sagaStep: {name: leg, action: "{{target}}/${body}/do", compensation: "{{target}}/${body}/undo", maxAttempts: 2}
                  - sagaStep: {name: reserve, transacted: true, action: "sql:insert into journal values (:#n, 'reserve')",
                               compensation: "sql:insert into journal values (:#n, 'release')"}
                  - sagaWait:
                      name: answer
                      deadline: {constant: 1500}
                      reminder: [{name: remind, every: 40ms, count: 2, action: "{{target}}/remind"}]
                      event:
                        - {name: agreed, steps: [sagaStep: {name: e, action: "{{target}}/e/do", compensation: "{{target}}/e/undo"}]}
                        - {name: denied, steps: [sagaReject: denied]}
                      otherwise: {steps: [sagaStep: {name: t, action: "{{target}}/t/do", compensation: "{{target}}/t/undo"}]}
            - choice:
                when:
                  - simple: "${random(2)} == 0"
                    steps: [sagaStep: {name: l, action: "{{target}}/l/do", compensation: "{{target}}/l/undo"}]
                otherwise: {steps: [sagaStep: {name: r, action: "{{target}}/r/do", compensation: "{{target}}/r/undo"}]}
            - sagaStep: {name: confirm, transacted: true, action: "sql:insert into journal values (:#n, 'confirm')"}
- from: {uri: "direct:quit", steps: [to: "saga:signal?name=plan&event=quit&correlation=${header.n}"]}
- from:
    uri: direct:plan
    steps:
      - saga:
          name: plan
          correlation: {header: n}
          option: [{key: n, header: n}]
          steps:
            - sagaStep: {name: p, action: "{{target}}/p/do", compensation: "{{target}}/p/undo", maxAttempts: 2}
PLAN
- route:
    id: block
    from:
      uri: direct:block
      steps:
        - saga: {compensation: "{{target}}/a/undo"}
        - to: "{{target}}/a/do"
        - saga: {compensation: "{{target}}/b/undo"}
        - to: "{{target}}/b/do"
""".replace("LEASE", slowed(300))
PLAN = """\
            - loop:
                constant: 3
                steps:
                  - sagaStep: {name: month, action: "{{target}}/${exchangeProperty.CamelLoopIndex}/do", maxAttempts: 2,
                               compensation: "{{target}}/${exchangeProperty.CamelLoopIndex}/undo"}
                  - sagaStep: {name: book, transacted: true,
                               action: "sql:insert into journal values (:#n, :#${exchangeProperty.CamelLoopIndex})",
                               compensation: "sql:insert into journal values (:#n, 'unbook')"}
                  - sagaWait: {name: pause, timeout: 40ms, onTimeout: continue}
                  - filter:
                      simple: "${random(6)} == 0"
                      steps: [sagaStep: {name: c, action: "{{target}}/c/do", compensation: "{{target}}/c/undo"}, sagaComplete: {}]
            - sagaStep: {name: o, action: "{{target}}/o/do", compensation: "{{target}}/o/undo"}
          event: [{name: quit, steps: [sagaStep: {name: g, action: "{{target}}/g/do", compensation: "{{target}}/g/undo"}]}]"""
EARLIER_PLAN = """\
            - sagaWait: {name: quit, timeout: 40ms, onTimeout: continue}
            - sagaStep: {name: o, action: "{{target}}/o/do", compensation: "{{target}}/o/undo"}"""
# Faults in the routes. With --plant the campaign passes only if the checker objects.
PLANTS = {
    "no-transaction": ("transacted: true, ", ""),
    "no-compensation": (', compensation: "{{target}}/b/undo"', ""),
    "no-correlation": ("correlation: {header: n}", 'correlation: {simple: "${exchangeId}"}\n          timeout: 1s'),
    "no-item-compensation": (', compensation: "{{target}}/${body}/undo"', ""),
    "no-branch-compensation": (', compensation: "{{target}}/e/undo"', ""),
    "no-rejection": ("[sagaReject: denied]", "[]"),
    "no-round-compensation": ("compensation: \"sql:insert into journal values (:#n, 'unbook')\"", ""),
    "no-early-end": (", sagaComplete: {}", ""),
    "early-ack": ("- toD:", '- to: {uri: "{{target}}/ack", variableSend: job, variableReceive: x}\n      - toD:'),
}


@dataclasses.dataclass
class History:
    orders: set    # whose start was acknowledged
    sagas: dict    # id -> name, correlation, status
    effects: dict  # id -> what the target has applied, in order
    journal: dict  # correlation -> rows of the local steps


# The steps of a whole trip: the event or the timeout, one side of the choice, and the items.
TRIPS = {"elxyz", "erxyz", "ltxyz", "rtxyz"}


def check_trip(remote):
    steps = [effect[0] for effect in remote if not effect.startswith("remind")]
    if {"e", "t"} <= set(steps) or {"l", "r"} <= set(steps):
        yield "two branches"
    chosen = [at for at, effect in enumerate(remote) if effect in ("l/do", "r/do")]
    if chosen and not {"x/do", "y/do", "z/do"} <= set(remote[:chosen[0]]):
        yield "before the join"
    if len(set(remote)) < len(remote):
        yield "twice"


def check_plan(status, remote, local):
    """A round that has ended stays, also if the saga is compensated."""
    done, undone = ([effect[0] for effect in remote if effect.endswith(call)] for call in ("/do", "/undo"))
    rounds = [step for step in done if step.isdigit()]
    booked = [row for row in local if row.isdigit()]
    if len(set(remote)) < len(remote) or len(set(local)) < len(local):
        yield "twice"
    if rounds != list("012"[:len(rounds)]) or "".join(done).partition("c")[2] not in ("", "g"):
        yield "order"
    if status == "completed":
        ends = "c" in done or "g" in done or ("o" in done and len(rounds) in (0, 3))
        if undone or local != rounds or "p" not in done or not ends:
            yield "not whole"
    elif status != "compensated":
        yield "half-way"
    elif ([step for step in rounds if step not in undone] != booked[:len(booked) - local.count("unbook")] or
          set(rounds[:-1]) & set(undone) or any(step not in undone for step in done if not step.isdigit())):
        yield "effect left"


def check(history):
    """Yields a rule and a subject for each violation."""
    orders = {correlation for name, correlation, _ in history.sagas.values() if name != "block"}
    yield from (("lost", order) for order in history.orders - orders)
    yield from (("invented", order) for order in (orders - history.orders) | (set(history.journal) - orders))
    yield from (("effect without saga", saga) for saga in set(history.effects) - set(history.sagas))
    for saga, (name, correlation, status) in history.sagas.items():
        remote, local = history.effects.get(saga, []), sorted(history.journal.get(correlation, []))
        subject = f"{name} {correlation} {status} {remote} {local}"
        if name == "plan":
            yield from ((rule, subject) for rule in check_plan(status, remote, local))
            continue
        whole = (["a/do", "b/do", "c/do"], ["confirm", "reserve"]) if name == "order" else (["a/do", "b/do"], [])
        undone = [effect[0] for effect in remote if effect.endswith("undo")]
        if name == "trip":
            yield from ((rule, subject) for rule in check_trip(remote))
            # Reminders need no compensation, and branches have no order among themselves.
            remote = sorted(effect for effect in remote if not effect.startswith("remind"))
            undone.sort(reverse=True)
            steps = "".join(effect[0] for effect in remote)
            whole = (remote if steps in TRIPS and not undone else None, ["confirm", "reserve"])
        if len(set(remote + local)) < len(remote + local):
            yield "twice", subject
        if undone != sorted(undone, reverse=True):
            yield "order", subject
        if status == "completed":
            if (remote, local) != whole:
                yield "not whole", subject
        elif status != "compensated":
            yield "half-way", subject
        elif any(effect[0] not in undone for effect in remote) or local not in ([], ["release", "reserve"]):
            yield "effect left", subject


def check_the_checker():
    good = History({"1", "2", "4"}, {"x": ["order", "1", "completed"], "y": ["order", "2", "compensated"], "t": ["trip", "4", "completed"]},
                   {"x": ["a/do", "b/do", "c/do"], "y": ["a/do", "b/undo", "a/undo"],
                    "t": ["y/do", "remind/0", "x/do", "e/do", "z/do", "l/do"]},
                   {"1": ["reserve", "confirm"], "2": ["reserve", "release"], "4": ["reserve", "confirm"]})
    assert not list(check(good))
    for rule, *plan in [(None, "completed", "p/do 0/do 1/do g/do", "0 1"), (None, "compensated", "p/do 0/do 1/do 1/undo p/undo", "0"),
                        ("order", "completed", "p/do 0/do c/do 1/do g/do", "0 1"), ("not whole", "completed", "p/do 0/do o/do", "0"),
                        ("twice", "completed", "p/do 0/do g/do", "0 0"), ("effect left", "compensated", "p/do 0/do 0/undo p/undo", "0")]:
        assert next(check_plan(plan[0], plan[1].split(), plan[2].split()), None) == rule, plan
    for rule, damage in [("lost", lambda h: h.orders.add("3")), ("invented", lambda h: h.orders.remove("1")),
                         ("effect without saga", lambda h: h.effects.update(z=["a/do"])),
                         ("twice", lambda h: h.effects["y"].append("a/undo")),
                         ("twice", lambda h: h.journal["2"].append("release")),
                         ("order", lambda h: h.effects["y"].reverse()), ("not whole", lambda h: h.journal["1"].pop()),
                         ("not whole", lambda h: h.effects["x"].append("b/undo")),
                         ("two branches", lambda h: h.effects["t"].append("r/do")), ("before the join", lambda h: h.effects["t"].reverse()),
                         ("not whole", lambda h: h.effects["t"].remove("e/do")), ("twice", lambda h: h.effects["t"].append("remind/0")),
                         ("half-way", lambda h: h.sagas.update(y=["order", "2", "compensating"])),
                         ("effect left", lambda h: h.effects["y"].pop()), ("effect left", lambda h: h.journal["2"].pop())]:
        bad = copy.deepcopy(good)
        damage(bad)
        assert rule in dict(check(bad)), rule


class World:
    """A source that delivers until it is acknowledged, and a service that honours keys."""

    def __init__(self, seed):
        self.dice = random.Random(seed)
        self.changed = threading.Condition()
        self.requests = collections.Counter()  # by node
        self.jobs = {}                         # -> when it is delivered next
        self.effects, self.answers, self.orders = {}, {}, set()
        self.made = self.repeats = 0
        self.stormy, self.down = True, False

    def answer(self, path, headers):
        node, _, path = path.partition("/")
        with self.changed:
            self.requests[node] += 1
            self.changed.notify_all()
            if path == "next":
                kind, order = self.next_job().split()
                return 200, json.dumps({"kind": kind, "n": order})
            if path != "ack":
                return self.call(path, headers), ""
            kind, _, order = headers["body"].partition(" ")
            if kind in ("start", "inbox", "trip", "plan"):
                self.orders.add(order)
            if self.dice.random() > 0.1:
                self.jobs.pop(headers["body"], None)
            return 200, ""

    def next_job(self):
        now = time.monotonic()
        due = [job for job, at in self.jobs.items() if at <= now]
        if not due and self.stormy:
            self.made += 1
            kinds = self.dice.choice(["start packed", "inbox packed", "start inbox packed", "start packed cancel", "block",
                                     "trip agreed", "trip agreed denied", "trip", "plan", "plan", "plan quit"])
            due = [f"{kind} {self.made}" for kind in kinds.split()]
            self.jobs.update(dict.fromkeys(due, now))
        if not due:
            return "idle 0"
        job = self.dice.choice(due)
        self.jobs[job] = now + 0.5
        if job.startswith(("cancel", "block")):
            del self.jobs[job]
        return job

    def call(self, path, headers):
        saga = headers["long-running-action"]
        key = headers.get("idempotency-key") or object()
        fault = self.dice.random() if self.stormy else 1
        if fault < 0.05 or self.down:
            return 503
        self.repeats += key in self.answers
        if key not in self.answers:
            effects = self.effects.setdefault(saga, [])
            refused = path.endswith("/do") and (f"{path[0]}/undo" in effects or self.dice.random() < 0.06)
            self.answers[key] = 422 if refused else 200
            effects += [] if refused else ["remind/" + key.split("/")[2] if path == "remind" else path]
        return 504 if fault < 0.12 else self.answers[key]


class Campaign:
    def __init__(self, options, database, folder):
        self.options, self.database, self.folder = options, database, pathlib.Path(folder)
        self.world = World(options.seed)
        self.faults = []
        self.processes = {}
        self.earlier_drom = options.drom
        with contextlib.suppress(unittest.SkipTest):
            self.earlier_drom = released_program(folder)

    def start(self, node, target, *options, earlier=False):
        drom, routes = (self.earlier_drom, "earlier.yaml") if earlier else (self.options.drom, "routes.yaml")
        command = [drom, "run", self.folder / routes, "-D", f"target={target.url}/{node}", *options]
        self.processes[node] = Process(command, self.folder / f"{node}.log").start()
        return self.processes[node]

    def log(self, node):
        return self.processes[node].log()[-3000:]

    def let_work(self, node, dice):
        """Returns shortly after a request of the node, so that the next fault hits work in flight."""
        world = self.world
        with world.changed:
            wanted = world.requests[node] + dice.randint(1, 10)
            worked = world.changed.wait_for(
                lambda: world.requests[node] >= wanted or not self.processes[node].running(), 90)
        assert worked, self.log(node)
        time.sleep(dice.choice([0, 0.001, 0.005]) * dice.random())

    def torment(self, index, target):
        node, dice = str(index), random.Random(f"{self.options.seed}/{index}")
        for kill in range(index, self.options.kills, 3):
            drom = self.start(node, target, earlier=index == 0 and kill < self.options.kills / 2)
            self.let_work(node, dice)
            if kill % 50 == 7:
                drom.process.send_signal(signal.SIGSTOP)
                time.sleep(0.8 * SLOWDOWN)
                drom.process.send_signal(signal.SIGCONT)
                self.faults.append("freezes")
                self.let_work(node, dice)
            if kill % 100 == 11 and self.database.store != "sqlite":
                self.database.cut_connections()
                self.faults.append("cuts")
                self.let_work(node, dice)
            assert drom.kill() == -signal.SIGKILL, f"{self.log(node)}\nnode {node} has ended by itself with {drom.kill()}"
            self.faults.append("kills")

    def hold_up(self, status):
        """One more saga meets a service that is down."""
        world = self.world
        with world.changed:
            world.down = True
            world.jobs.update({"start 0": 0, "packed 0": 0})
        status.await_named("saga:sagas", error="503")
        world.down = False

    def settle(self, target):
        self.world.stormy = False
        last = [self.start(node, target, *stalls.OPTIONS) for node in "ab"]
        self.hold_up(stalls.Status(*last))
        until(lambda: not self.world.jobs and all(self.world.requests[node] for node in "ab"), "all jobs are taken")
        # Waits as long as sagas end. The checker reports those that are left.
        def unended():
            return self.database.count("drom_saga WHERE ended_at IS NULL")

        left = unended()
        while left and poll(lambda left=left: unended() != left, 5 * SLOWDOWN if self.options.plant else 60, 0.2):
            left = unended()
        if not left:
            stalls.Status(*last).await_none()
        for node, drom in zip("ab", last, strict=True):
            assert drom.stop(90) == 0, self.log(node)

    def run(self):
        for name, plan in ("routes.yaml", PLAN), ("earlier.yaml", EARLIER_PLAN):
            routes = ROUTES.replace("BEAN", self.database.bean).replace("PLAN", plan)
            (self.folder / name).write_text(routes.replace(*PLANTS.get(self.options.plant, ("", ""))))
        self.database.rows("CREATE TABLE journal (n varchar(20), what varchar(20))")
        with Target(self.world.answer) as target:
            try:
                first = self.start("0", target, earlier=True)
                self.let_work("0", random.Random(0))
                first.kill()
                with concurrent.futures.ThreadPoolExecutor(3) as pool:
                    list(pool.map(self.torment, range(3), [target] * 3))
                self.settle(target)
            finally:
                for process in self.processes.values():
                    process.kill()
        sagas = {row[0]: row[1:] for row in self.database.rows("SELECT id, name, correlation, status FROM drom_saga")}
        journal = {}
        for order, what in self.database.rows("SELECT n, what FROM journal"):
            journal.setdefault(order, []).append(what)
        found = list(check(History(self.world.orders, sagas, self.world.effects, journal)))
        counts = collections.Counter(self.faults + [f"{name}s {status}" for name, _, status in sagas.values()])
        print(f"{self.database.store}, seed {self.options.seed}:", *(f"{n} {what}," for what, n in counts.items()),
              f"{self.world.repeats} repeated calls, {len(found)} violations", *found[:5], flush=True)
        assert sagas, "no saga has run"
        return bool(found) == bool(self.options.plant)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("drom")
    parser.add_argument("--kills", type=int, default=60)
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    parser.add_argument("--stores", nargs="+", choices=STORES, default=STORES)
    parser.add_argument("--plant", choices=PLANTS)
    options = parser.parse_args()
    check_the_checker()
    passed = []
    for store in options.stores:
        try:
            with tempfile.TemporaryDirectory(prefix="drom-saga-") as folder, Database(store, folder) as database:
                passed.append(Campaign(options, database, folder).run())
        except unittest.SkipTest as reason:
            print(f"{store}: skipped, {reason}")
    return int(not all(passed)) if passed else 77


if __name__ == "__main__":
    sys.exit(main())

"""Kills and freezes processes that aggregate and set timers in one database, then checks the history."""
import argparse
import collections
import concurrent.futures
import itertools
import random
import signal
import sys
import threading
import time

import stalls
from durable_nodes import SERVERS, Cluster, Node, available
from http_mock import HttpMock
from rig import SLOWDOWN, poll, slowed

SIZE, KEYS, CLIENTS, NODES = 4, 4, 3, 3
UNTIMED = (0, 1)  # keys whose groups fill up on a slow machine too
NOTE = "sql:insert into history(kind, id, body) values ('%s', :#${header.%s}, :#${bodyAs(String)})"
HELD = "held.0.0"
GATE = f"""filter: {{simple: "${{bodyAs(String)}} == '{HELD}'", steps: [to: "http://127.0.0.1:{{{{gate:1}}}}/"]}}"""
ROUTES = f"""
- beans:
    - {{name: inbox, type: drom.sqlIdempotentRepository}}
    - {{name: joined, type: drom.joinedText, properties: {{delimiter: ","}}}}
    - {{name: groups, type: drom.sqlAggregationRepository, properties: {{lease: "{{{{lease}}}}", recoveryInterval: 20}}}}
- from:
    uri: platform-http:/add
    steps:
      - transacted: {{}}
      - idempotentConsumer:
          header: message
          idempotentRepository: inbox
          steps:
            - to: "seda:timers?durable=true&delay=${{header.delay}}&timerKey=${{header.message}}"
            - aggregate:
                correlationExpression: {{header: key}}
                aggregationStrategy: joined
                aggregationRepository: groups
                completionSize: {SIZE}
                completionTimeoutExpression: {{header: timeout}}
                steps:
                  - {GATE}
                  - to: "{NOTE % ("delivery", "CamelDeliveryId")}"
                  - validate: {{simple: "${{random(10)}} > 0"}}
                  - transacted: {{}}
                  - idempotentConsumer:
                      header: CamelDeliveryId
                      idempotentRepository: inbox
                      steps: [to: "{NOTE % ("effect", "CamelDeliveryId")}", log: progress]
- from:
    uri: platform-http:/cancel
    steps:
      - transacted: {{}}
      - to: "seda:timers?durable=true&operation=cancel&timerKey=${{header.message}}"
      - filter: {{simple: "${{header.CamelTimerCancelled}}", steps: [to: "{NOTE % ("cancelled", "message")}"]}}
- from:
    uri: "seda:timers?durable=true&lease={{{{lease}}}}&recoveryInterval=20"
    steps:
      - {GATE}
      - to: "{NOTE % ("fired", "CamelDeliveryId")}"
"""
# Wrong routes, and what the checker must say of them.
PLANTED = {"no-inbox": (ROUTES.replace("header: message", 'simple: "${uuid}"'), "twice"),
           "memory": (ROUTES.replace("aggregationRepository: groups", "").replace("header: CamelDeliveryId", 'simple: "${uuid}"'), "lost")}
SERIAL = {"sqlite": "integer PRIMARY KEY", "postgres": "bigserial", "mysql": "serial", "sqlserver": "bigint IDENTITY"}


def check(acknowledged, history):
    """Counts the violations. A message is KEY.CLIENT.NUMBER; a row is kind, id and body."""
    rows = collections.defaultdict(list)
    for kind, name, body in history:
        rows[kind].append((name, body))
    groups = [body.split(",") for _, body in rows["effect"]]
    members = list(itertools.chain(*groups))
    timers = [body for _, body in [*set(rows["fired"]), *rows["cancelled"]]]
    streams = collections.defaultdict(list)
    for member in members:
        stream, _, number = member.rpartition(".")
        streams[stream].append(int(number))
    found = {"lost": len(acknowledged - set(members)),
             "invented": len({*members, *timers} - acknowledged),
             "twice": len(members) - len(set(members)),
             "too large": sum(len(group) > SIZE for group in groups),
             "mixed keys": sum(len({member.split(".")[0] for member in group}) > 1 for group in groups),
             "out of order": sum(numbers != sorted(numbers) for numbers in streams.values()),
             "changed between deliveries": len(set(rows["delivery"]) ^ set(rows["effect"])),
             "timer lost": len(acknowledged - set(timers)),
             "timer ended twice": len(timers) - len(set(timers))}
    return {name: count for name, count in found.items() if count}


def check_the_checker():
    sent = {f"a.0.{n}" for n in range(5)} | {"b.0.5"}

    def history(*groups, timers=sent):
        return ([(kind, n, body) for n, body in enumerate(groups) for kind in ("delivery", "delivery", "effect")]
                + [("fired", message, message) for message in timers] * 2)

    one, two, other = good = "a.0.0,a.0.1,a.0.2", "a.0.3,a.0.4", "b.0.5"
    assert not check(sent, history(*good))
    for fault, wrong in {"lost": history(one, two), "invented": history(*good, "c.0.9"), "twice": history(*good, other),
                         "too large": history(f"{one},{two}", other), "mixed keys": history(one, f"{two},{other}"),
                         "out of order": history(two, one, other),
                         "changed between deliveries": [*history(*good), ("delivery", 7, one)],
                         "timer lost": history(*good, timers=sent - {other}),
                         "timer ended twice": [*history(*good), ("cancelled", other, other)]}.items():
        assert list(check(sent, wrong)) == [fault], fault


def client(number, dice, nodes, acknowledged, enough, abort):
    """Repeats each request until a process has answered it, and some beyond that."""
    for n in itertools.takewhile(lambda n: n < 4 or not enough.is_set(), itertools.count()):
        # The first message has a key of its own, so only a timeout completes its group.
        key = dice.randrange(KEYS) if n else f"lone{number}"
        message = f"{key}.{number}.{n}"
        headers = {"key": key, "message": message, "delay": dice.randrange(20), "timeout": 0 if key in UNTIMED else 150}
        for path in ["/add"] + ["/add"] * (n % 5 == 0) + ["/cancel"] * (n % 3 == 0):
            while dice.choice(nodes).request(path, message, headers)[0] != 200:
                if abort.wait(0.01):
                    return
        acknowledged.add(message)


def disturb(cluster, nodes, acknowledged, kills, dice):
    """Kills wait for progress, so that they hit work on a slow machine too."""
    with (cluster.folder / "log").open("rb") as log:
        for kill in range(kills):
            if kill % 10 == 0:
                log.read()
                poll(lambda: b"progress" in log.read(), 1, 0.005)
            if kill % 2 == 0:  # two processes die together
                before = len(acknowledged)
                cluster.until(lambda before=before: len(acknowledged) > before, "a message is stored", 0.005)
                time.sleep(dice.uniform(0, 0.005))
                victims = dice.sample(nodes, 2)
            node = victims.pop()
            assert node.kill() == -signal.SIGKILL, "a process has ended by itself: " + cluster.log()[-3000:]
            node.start()
            if kill % 200 == 10:  # longer than the lease
                frozen = dice.choice([other for other in nodes if other is not node]).process
                frozen.send_signal(signal.SIGSTOP)
                time.sleep(0.5 * SLOWDOWN)
                frozen.send_signal(signal.SIGCONT)


def drain(cluster, acknowledged, hold_up):
    """With `hold_up`, one more group and timer meet a service that is down."""
    up = threading.Event()
    gate = cluster.enter_context(HttpMock(lambda request: (200 if up.is_set() else 503, request.body)))
    node = Node(cluster, stalls.OPTIONS, lease="3s", gate=gate.server_port)
    if hold_up:
        headers = {"key": "held", "message": HELD, "delay": 0, "timeout": 1}
        cluster.until(lambda: node.request("/add", HELD, headers)[0] == 200, "the last message is stored")
        acknowledged.add(HELD)
        stalls.Status(node).await_named("seda:timers", "platform-http:/add", error="503")
    up.set()
    cluster.until(cluster.is_empty, "nothing is left half-way", 0.3)
    stalls.Status(node).await_none()


def campaign(options, kind, kills, planted=None):
    began = time.monotonic()
    with Cluster(options.program, kind, PLANTED[planted][0] if planted else ROUTES) as cluster:
        cluster.sql(f"CREATE TABLE history (n {SERIAL[kind]}, kind text, id text, body text)")
        nodes = [Node(cluster, lease="10s" if kind == "sqlite" else options.lease) for _ in range(NODES)]
        acknowledged, enough, abort = set(), threading.Event(), threading.Event()
        cluster.callback(abort.set)
        clients = [threading.Thread(target=client, daemon=True,
                                    args=(n, random.Random(f"{options.seed} {n}"), nodes, acknowledged, enough, abort))
                   for n in range(CLIENTS)]
        for thread in clients:
            thread.start()
        disturb(cluster, nodes, acknowledged, kills, random.Random(options.seed))
        enough.set()
        cluster.until(lambda: not any(thread.is_alive() for thread in clients), "the last answers")
        for node in nodes:
            node.kill()
        for key in UNTIMED:
            cluster.drom("groups", "complete", "--key", str(key))
        drain(cluster, acknowledged, hold_up=not planted)
        history = cluster.sql("SELECT kind, id, body FROM history ORDER BY n")
        assert "internal error" not in cluster.log()
    found = check(acknowledged, history)
    counts = collections.Counter(row[0] for row in history)
    print(f"{kind}{f' with the fault {planted}' if planted else ''}, seed {options.seed}: {kills + NODES} kills in "
          f"{time.monotonic() - began:.0f} s, {len(acknowledged)} messages, {counts['effect']} groups in "
          f"{counts['delivery']} deliveries, {counts['fired']} firings, {counts['cancelled']} timers cancelled; "
          f"violations: {found or 0}", flush=True)
    return PLANTED[planted][1] in found if planted else not found


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("--kills", type=int, default=50, help="for each database")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    parser.add_argument("--store", choices=SERVERS, action="append", help="by default all that are there")
    parser.add_argument("--lease", default=slowed(300), help="on a server")
    options = parser.parse_args()
    check_the_checker()
    passed = [campaign(options, "sqlite", 0, fault) for fault in PLANTED]
    with concurrent.futures.ThreadPoolExecutor() as pool:  # each waits for leases much of its time
        passed += pool.map(lambda kind: campaign(options, kind, options.kills), options.store or filter(available, SERVERS))
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())

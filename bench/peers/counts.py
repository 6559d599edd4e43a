"""counts.py REGEX BASELINE: the instructions and SQL statements for each message of the routes that match, beside those of another
program. A tenth more is a failure. Cachegrind counts the instructions of all threads, and PostgreSQL logs the statements.
Each route runs with a small and a large backlog, and the difference leaves out the start and the stop."""
import http.client
import json
import os
import re
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from pathlib import Path

import documents
import flows
from channels import Topic, admin
from commits import ORDER as ORDER_BODY
from commits import Postgres, quickstart
from cost import Cost
from flows import BATCH, Flow, OnPostgres
from in_memory import ORDER, RESHAPE, SPLIT
from programs import Program, filled, free_port, new_file
from results import require_equal
from web import answer, serve, wait_for_port

SMALL, IDLE_MS = 1000, 60_000
TABLES = filled("database.yaml").read_text().partition("init: |")[2]
RELAY_BATCH = 20  # is full before a timer writes its marks, which would make the count depend on the machine
# The window holds the backlog. A full one can pause the consumer, which then fetches records again.
CONSUMER = f", window: 100000, maxPollRecords: {BATCH}"


class Run:
    """One program with one backlog."""

    def __init__(self, program: str, backlog: int) -> None:
        self.program, self.backlog, self.db, self.profile = program, backlog, OnPostgres(), new_file(".out")
        self.name = self.db.connection.info.dbname

    def statements(self) -> int:
        """From the log, because pg_stat_statements misses the repetitions of a prepared BEGIN or COMMIT."""
        log = Path(self.db.run("SHOW data_directory")[0][0]).with_name("log").read_text()
        return sum(log.count(f"{self.name} LOG:  {kind} ") for kind in ("statement:", "execute"))

    def start(self, *arguments: str | Path) -> Program:
        self.db.run(f"ALTER DATABASE {self.name} SET log_statement = 'all'")  # of later sessions, which are the program's
        return Program("valgrind", "-q", "--tool=cachegrind", "--cache-sim=no", f"--cachegrind-out-file={self.profile}",
                       self.program, "run", *arguments)

    def cost(self) -> Cost:
        return Cost(int(self.profile.read_text().rpartition("summary:")[2]), self.statements())


def in_memory(route: str, body: str, step: str, result: str, run: Run) -> None:
    passes = filled("passes.yaml", hundred=list(range(100)), hundreds=list(range(run.backlog // 100)))
    passes.write_text(passes.read_text().replace("period=10", f"period={10 * IDLE_MS}"))
    with run.start(passes, filled(route, body=json.dumps(body), step=step)) as program:
        require_equal(route, program.wait_for_line("result: ")[1].partition("result: ")[2], result)
        program.stop()


def requests(run: Run) -> None:
    port = free_port()
    with serve(run.start, port, filled("http.yaml")) as program:
        wait_for_port(program, port)
        with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as client:
            for _ in range(run.backlog):
                client.request("GET", "/order?id=7&kind=a")
                require_equal("HTTP", client.getresponse().read(), b'{"id": 7, "kind": "first"}')
        program.stop()


def posts(files: Callable[[], tuple[str | Path, ...]], done: str, run: Run) -> None:
    """One request at a time, so that the counts do not depend on how batches form."""
    port = free_port()
    run.db.run(TABLES.replace("@id@", "BIGSERIAL"))
    with serve(run.start, port, run.db.bean, *files()) as program:
        wait_for_port(program, port)
        for _ in range(run.backlog):
            answer(port, "/orders", ORDER_BODY)
        program.wait_until(lambda: run.db.run(f"SELECT count(*) FROM {done}") == [(run.backlog,)], 0.1)
        program.stop()


def drain(run: Run, flow: Flow) -> None:
    flow.add(run.backlog)
    with run.start(*flow.files) as program:
        program.wait_until(lambda: flow.arrived(flow.sent), 0.1)
        program.stop()
    flow.check(flow.sent)


def relay(run: Run, topic: Topic | None = None) -> None:
    drain(run, flows.claimed(run.db, partial(Program, run.program, "run"), topic, f"&batchSize={RELAY_BATCH}"))


# How many messages more the large backlog has, and the route.
ROUTES: dict[str, tuple[int, Callable[[Run], None]]] = {
    "json": (2000, partial(in_memory, "json.yaml", documents.invoice_json(), "", "ada bought 120 (big)")),
    "split": (2000, partial(in_memory, "json.yaml", documents.invoice_json(), SPLIT, "ada bought 120 (big)")),
    "jq": (2000, partial(in_memory, "jq.yaml", ORDER, f"- setBody: {{ jq: {json.dumps(RESHAPE)} }}",
                         '{"id":7,"customer":"ada","total":880,"bulk":["7","8","9"]}')),
    "http": (2000, requests),
    "orders": (500, partial(posts, quickstart, "shipments")),
    "sagas": (500, partial(posts, lambda: (filled("saga.yaml"),), "work WHERE step = 'ship'")),
    "kafka": (20_000, lambda run: drain(run, flows.forward(CONSUMER))),
    "batch-postgres": (9000, lambda run: drain(run, flows.upserts(run.db, CONSUMER, batch=True))),
    "file-insert": (4000, lambda run: drain(run, flows.csv_inserts(run.db, idle_ms=IDLE_MS))),
    "poll": (1000, lambda run: drain(run, flows.polled(run.db, idle_ms=IDLE_MS))),
    "claim-step": (5000, relay),
    "claim-kafka": (5000, lambda run: relay(run, Topic())),
}


def measure(name: str, program: str) -> Cost:
    messages, route = ROUTES[name]
    costs = []
    for backlog in (SMALL, SMALL + messages):
        route(run := Run(program, backlog))
        costs.append(run.cost())
    return Cost(*(large - small for small, large in zip(*costs, strict=True)))


def mean(costs: tuple[Cost, ...]) -> Cost:
    return Cost(*(sum(values) // len(costs) for values in zip(*costs, strict=True)))


def main() -> int:
    pattern, baseline = sys.argv[1:]
    wanted = [name for name in ROUTES if re.search(pattern, name)]
    if not wanted:
        sys.exit(f"bench: nothing matches '{pattern}'; the routes are {', '.join(ROUTES)}")
    print(f"For each message, beside {baseline}\n")
    print(f"| Route | Instructions | Beside | Change | Statements | Beside | Too many |\n{'|---' * 7}|")
    Postgres().run("ALTER SYSTEM SET log_line_prefix = '%d '", "SELECT pg_reload_conf()")
    admin()  # else both threads make one, and one of these is destroyed while in use
    failed = False
    with ThreadPoolExecutor(2) as pool:
        for name in wanted:
            both = partial(pool.map, partial(measure, name), (os.environ["DROM_PROGRAM"], baseline))
            ours, theirs = both()
            if ours.excesses(theirs):  # timers cut a relay's marks, so its statements vary from run to run
                ours, theirs = map(mean, zip((ours, theirs), both(), both(), strict=True))
            messages, excesses = ROUTES[name][0], ours.excesses(theirs)
            print(f"| {name} | {ours.instructions // messages:,} | {theirs.instructions // messages:,} "
                  f"| {ours.instructions / theirs.instructions - 1:+.1%} "
                  f"| {ours.statements / messages:.4f} | {theirs.statements / messages:.4f} | {', '.join(excesses)} |")
            failed |= bool(excesses)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())

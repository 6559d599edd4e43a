#!/usr/bin/env python3
"""Webhooks for 10,000 customers on the PostgreSQL of DROM_TEST_POSTGRES. A tenth of the endpoints are dead (they answer 503, or refuse
the connection), and a hundredth take 10 s. Promises: the healthy ones get half the rate of an outbox that goes through a durable seda to
one URL; their p99 at a steady rate is at most twice that without the bad ones; when each endpoint also refuses a tenth of its events,
the p99 of the other keys at most doubles; a burst of 100,000 events delays other customers by less than a second;
the process stays below 100 MB; idle endpoints cost nothing."""
import asyncio
import contextlib
import multiprocessing
import multiprocessing.connection
import os
import re
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from sizes import ROUNDS, scaled, verdict

PROGRAM, SERVER = os.environ["DROM_PROGRAM"], os.environ.get("DROM_TEST_POSTGRES", "")
URL = f"{SERVER} dbname=webhooks_bench sslmode=disable"
CUSTOMERS, EVENTS, STEADY_RATE, STEADY_S = scaled(10_000, 1000), scaled(100_000, 2000), 1000, scaled(20)
SECRET = "whsec_c2VjcmV0LW9mLXRoZS1iZW5jaG1hcms="
DATABASE = f'- beans: [{{name: db, type: drom.postgres, properties: {{url: "{URL}"}}}}]'
WEBHOOKS = """
- beans: [{name: hooks, type: drom.webhooks, properties: {allowPrivateAddresses: true}}]
- from: {uri: "outbox:events?fairBy=customer&maxPollDelay=10ms", steps: [to: "customer-webhooks:hooks"]}
"""
ONE_URL = f"""
- from: {{uri: "outbox:events", steps: [to: "seda:out?durable=true"]}}
- from:
    uri: seda:out?durable=true&concurrentConsumers=256
    steps: [to: "webhook:http://127.0.0.1:{{{{port}}}}/good/1?allowPrivateAddresses=true&connectionsPerRoute=256&maxTotalConnections=256&secret=RAW({SECRET})"]
"""
Arrival = tuple[int, float, float]  # customer, written, arrived


class Endpoint(asyncio.Protocol):
    """Notes the events of the healthy customers."""

    def __init__(self, arrivals: list[Arrival]) -> None:
        self.arrivals, self.unread = arrivals, b""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self.write = transport.write

    def data_received(self, data: bytes) -> None:
        self.unread += data
        if not self.unread.endswith(b"]"):
            return
        request, self.unread = self.unread, b""
        customer, written = request[request.rindex(b"[") + 1:-1].split(b",")
        if b"eventType: refused" in request:
            self.write(b"HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n" % (400, 422, 500)[int(customer) % 3])
            return
        if int(customer) % 100 > 10:
            self.arrivals.append((int(customer), float(written), time.time()))
        answer = b"HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n" % (503 if request.startswith(b"POST /dead") else 200)
        if request.startswith(b"POST /slow"):
            asyncio.get_running_loop().call_later(10, self.write, answer)
        else:
            self.write(answer)


def serve(listener: socket.socket, pipe: multiprocessing.connection.Connection[object, str]) -> None:
    arrivals: list[Arrival] = []
    loop = asyncio.new_event_loop()
    loop.run_until_complete(loop.create_server(lambda: Endpoint(arrivals), sock=listener, backlog=4096))
    loop.add_reader(pipe.fileno(), lambda: pipe.send(len(arrivals) if pipe.recv() == "count" else arrivals))
    loop.run_forever()


def sql(statement: str, url: str = URL) -> None:
    subprocess.run(["psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-d", url], input=statement, text=True, check=True, stdout=subprocess.DEVNULL)


def insert(first: int, count: int, customer: str = f"i * 7 % {CUSTOMERS}", refused: str = "false") -> str:
    """A customer's keys repeat."""
    return ("INSERT INTO outbox_events (key, type, payload, headers) SELECT c || '.' || i % 50000, "
            f"CASE WHEN {refused} THEN 'refused' ELSE 'order.created' END, "
            """'[' || c || ',' || extract(epoch FROM clock_timestamp()) || ']', '{"customer": "' || c || '"}' """
            f"FROM generate_series({first}::bigint, {first + count - 1}) AS i, LATERAL (SELECT {customer} AS c) AS t;\n")


class Run(contextlib.ExitStack):
    """Of each hundred customers, the first ten can be dead, and the next slow."""

    def __init__(self, routes: str, troubled: bool, customers: int = CUSTOMERS) -> None:
        super().__init__()
        listener, closed = self.enter_context(socket.create_server(("127.0.0.1", 0))), self.enter_context(socket.socket())
        closed.bind(("127.0.0.1", 0))
        self.pipe, theirs = multiprocessing.Pipe()
        receiver = multiprocessing.Process(target=serve, args=(listener, theirs), daemon=True)
        receiver.start()
        self.callback(receiver.kill)
        self.port = listener.getsockname()[1]
        sql("DROP DATABASE IF EXISTS webhooks_bench WITH (FORCE);\nCREATE DATABASE webhooks_bench;\nCHECKPOINT", SERVER)
        for tables in (["outbox", "init", "--name", "events"], ["webhooks", "init", "--name", "hooks"]):
            subprocess.run([PROGRAM, *tables, "--url", URL, "--apply"], check=True, stdout=subprocess.DEVNULL)
        place = f"'{self.port}/good/'"
        if troubled:
            place = (f"CASE WHEN i % 100 < 5 THEN '{closed.getsockname()[1]}/dead/' WHEN i % 100 < 10 THEN '{self.port}/dead/' "
                     f"WHEN i % 100 = 10 THEN '{self.port}/slow/' ELSE {place} END")
        sql(f"INSERT INTO drom_hooks_endpoints (customer, id, url, secret) "
            f"SELECT i, 'main', 'http://127.0.0.1:' || {place} || i, '{SECRET}' "
            f"FROM generate_series(0, {customers - 1}) AS i")
        self.routes = Path(self.enter_context(tempfile.TemporaryDirectory()), "routes.yaml")
        self.routes.write_text(DATABASE + routes)

    def start(self) -> None:
        self.process = self.enter_context(subprocess.Popen([PROGRAM, "run", self.routes, f"-Dport={self.port}"], stderr=subprocess.DEVNULL))
        self.callback(self.process.kill)

    def arrivals(self, count: int) -> list[Arrival]:
        deadline = time.monotonic() + 180
        while time.monotonic() < deadline:
            self.pipe.send("count")
            if self.pipe.recv() >= count:
                self.pipe.send("all")
                return list(self.pipe.recv())
            time.sleep(0.05)
        sys.exit("the events do not arrive")

    def peak_mb(self) -> float:
        return int(re.findall(r"VmHWM:\s+(\d+)", Path(f"/proc/{self.process.pid}/status").read_text())[0]) / 1024

    def cpu_s(self) -> float:
        return int(Path(f"/proc/{self.process.pid}/schedstat").read_text().split()[0]) / 1e9

    @contextlib.contextmanager
    def steady(self, seconds: int, **columns: str) -> Iterator[None]:
        """Writes STEADY_RATE events a second."""
        step = STEADY_RATE // 100
        script = "".join(f"SELECT pg_sleep_until(:'zero'::timestamptz + {n} * interval '10 ms');\n" + insert(n * step, step, **columns)
                         for n in range(seconds * 100))
        self.routes.with_name("writer.sql").write_text("SELECT now() AS zero \\gset\n" + script)
        with subprocess.Popen(["psql", "-Xq", "-d", URL, "-f", self.routes.with_name("writer.sql")], stdout=subprocess.DEVNULL):
            yield


def healthy(events: int) -> int:
    return events * 89 // 100


def drain(routes: str) -> tuple[float, float]:
    """Events a second for the healthy customers, and megabytes. To one URL, all events count."""
    with Run(routes, troubled=True) as run:
        sql(insert(0, EVENTS))
        began = time.time()
        run.start()
        end = run.arrivals(healthy(EVENTS))[-1][2]
        return (healthy(EVENTS) if routes == WEBHOOKS else EVENTS) / (end - began), run.peak_mb()


def p99(troubled: bool, share: float = 1, **columns: str) -> float:
    """`share` of the events for healthy endpoints arrive."""
    with Run(WEBHOOKS, troubled) as run:
        run.start()
        time.sleep(1)
        with run.steady(STEADY_S, **columns):
            arrivals = run.arrivals(int(healthy(STEADY_RATE * STEADY_S) * share))
        return statistics.quantiles((arrived - written for _, written, arrived in arrivals), n=100)[98]


def p99_ratio() -> float:
    sound, troubled = p99(False), p99(True)
    print(f"p99 at {STEADY_RATE:,}/s: all healthy {sound * 1000:.0f} ms, "
          f"beside the others {troubled * 1000:.0f} ms: {troubled / sound:.2f}", flush=True)
    return troubled / sound


def refusal_ratio() -> float:
    """200 customers get 100 events each, and every tenth of each is refused."""
    customer = "i % 200"
    sound = p99(True, customer=customer)
    refusing = p99(True, 0.9, customer=customer, refused="(i / 200 + i % 200) % 10 = 0")
    print(f"p99 at {STEADY_RATE:,}/s: without refusals {sound * 1000:.0f} ms, "
          f"beside a tenth that is refused {refusing * 1000:.0f} ms: {refusing / sound:.2f}", flush=True)
    return refusing / sound


def burst() -> tuple[float, float, float]:
    """The longest delay of another customer, the rate of the burst, and megabytes."""
    with Run(WEBHOOKS, troubled=True) as run:
        run.start()
        time.sleep(1)
        with run.steady(STEADY_S):
            time.sleep(2)
            sql(insert(0, EVENTS, "99"))
            began = time.time()
        arrivals = run.arrivals(healthy(STEADY_RATE * STEADY_S) + EVENTS)
        longest = max(arrived - written for customer, written, arrived in arrivals if customer != 99)
        return longest, EVENTS / (max(arrived for customer, _, arrived in arrivals if customer == 99) - began), run.peak_mb()


def idle(customers: int) -> tuple[float, float]:
    """The share of a core, and megabytes."""
    with Run(WEBHOOKS, troubled=False, customers=customers) as run:
        run.start()
        time.sleep(2)
        before = run.cpu_s()
        time.sleep(scaled(5))
        return (run.cpu_s() - before) / scaled(5), run.peak_mb()


def main() -> int:
    if not SERVER:
        print("skipped: DROM_TEST_POSTGRES is not set")
        return 0
    (plain, _), (rate, drain_mb) = drain(ONE_URL), drain(WEBHOOKS)
    print(f"backlog: to one URL {plain:,.0f}/s, to the healthy endpoints {rate:,.0f}/s: {rate / plain:.2f}; {drain_mb:.0f} MB", flush=True)
    slowdown = max(statistics.median(ratio() for _ in range(ROUNDS)) for ratio in (p99_ratio, refusal_ratio))
    longest, burst_rate, burst_mb = burst()
    print(f"burst at {burst_rate:,.0f}/s: the others wait up to {longest * 1000:.0f} ms; {burst_mb:.0f} MB", flush=True)
    (none, none_mb), (many, many_mb) = idle(0), idle(CUSTOMERS)
    print(f"idle: without endpoints {none:.2%} of a core and {none_mb:.0f} MB, with all {many:.2%} and {many_mb:.0f} MB")
    sql("DROP DATABASE webhooks_bench WITH (FORCE)", SERVER)
    return verdict(rate >= plain / 2 and slowdown <= 2 and longest < 1 and max(drain_mb, burst_mb) < 100 and many < none + 0.002)


if __name__ == "__main__":
    sys.exit(main())

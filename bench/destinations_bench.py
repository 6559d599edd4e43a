#!/usr/bin/env python3
"""An outbox on SQLite with a backlog for 1,000 webhook URLs from a table: the time until 890 healthy receivers have their events,
while 100 others are dead and ten take 10 s, beside a run in which all are healthy. Promise: they keep 80 % of their rate."""
import contextlib
import os
import re
import socket
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from pathlib import Path

from sizes import ROUNDS, scaled, verdict

EVENTS, CUSTOMERS, DEAD, SLOW = int(os.environ.get("EVENTS", scaled(100_000, 2000))), 1000, 100, 10
RECEIVER = """
- route: { id: healthy, from: { uri: "platform-http:/healthy/{id}", steps: [ { setBody: { constant: "" } } ] } }
- from: { uri: "platform-http:/spare/{id}", steps: [ { setBody: { constant: "" } } ] }
- from: { uri: "platform-http:/sick/{id}", steps: [ { setHeader: { name: CamelHttpResponseCode, constant: 503 } } ] }
- from: { uri: "platform-http:/slow/{id}", steps: [ { delay: { constant: 10000 } } ] }
"""
RELAY = """
- beans: [ { name: db, type: drom.sqlite, properties: { file: relay.db } } ]
- route:
    id: hooks
    from:
      uri: outbox:hooks
      steps:
        - to: { uri: "sql:SELECT url FROM endpoints WHERE customer = :#${header.customer}?outputType=SelectOne", variableReceive: url }
        - toD: { uri: "webhook:${variable.url}", parameters: { secret: whsec_c2VjcmV0LW9mLWE=, allowPrivateAddresses: true } }
"""


def reserve(stack: contextlib.ExitStack) -> int:
    """A port that refuses connections until `stack` ends."""
    one = stack.enter_context(socket.socket())
    one.bind(("127.0.0.1", 0))
    return int(one.getsockname()[1])


@contextlib.contextmanager
def running(folder: str, routes: str, *arguments: str) -> Iterator[None]:
    Path(folder, "routes.yaml").write_text(routes)
    command = [os.environ["DROM_PROGRAM"], "run", "routes.yaml", "-D", "drom.http.host=127.0.0.1", *arguments]
    with subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.kill()


def counter(port: int, name: str, route: str) -> int:
    for _ in range(1000):
        with contextlib.suppress(OSError), urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=10) as page:
            if found := re.search(rf'^drom_route_{name}_total{{route="{route}"}} (\d+)', page.read().decode(), re.MULTILINE):
                return int(found[1])
        time.sleep(0.005)
    sys.exit("drom does not answer")


def fill(folder: str, urls: list[str]) -> None:
    path = f"{folder}/relay.db"
    ddl = subprocess.run([os.environ["DROM_PROGRAM"], "outbox", "init", "--name", "hooks"], check=True, text=True,
                         capture_output=True).stdout
    with contextlib.closing(sqlite3.connect(path)) as db, db:
        db.executescript(ddl + "CREATE TABLE endpoints (customer INTEGER PRIMARY KEY, url TEXT);")
        db.executemany("INSERT INTO endpoints VALUES (?, ?)", enumerate(urls))
        db.executemany("INSERT INTO outbox_hooks (key, payload, headers) VALUES (?, '{}', json_object('customer', ?))",
                       ((f"order-{i % (EVENTS // 2)}", i * 7 % CUSTOMERS) for i in range(EVENTS)))


def measure(troubled: bool) -> tuple[float, int]:
    """Healthy events a second, and the runs of other events."""
    with contextlib.ExitStack() as stack:
        with contextlib.ExitStack() as briefly:
            port, watch, relay_watch = (reserve(briefly) for _ in range(3))
        kinds = ["sick"] * DEAD + ["slow"] * SLOW if troubled else ["spare"] * (DEAD + SLOW)
        kinds += ["healthy"] * (CUSTOMERS - len(kinds))
        # Half of the dead ones answer 503, and half refuse the connection.
        urls = [f"http://127.0.0.1:{reserve(stack) if kind == 'sick' and i % 2 else port}/{kind}/{i}" for i, kind in enumerate(kinds)]
        receiver, relay = (stack.enter_context(tempfile.TemporaryDirectory()) for _ in range(2))
        fill(relay, urls)
        stack.enter_context(running(receiver, RECEIVER, "-D", f"drom.http.port={port}", "--management-port", str(watch)))
        counter(watch, "completed", "healthy")
        healthy, start = EVENTS // CUSTOMERS * (CUSTOMERS - DEAD - SLOW), time.perf_counter()
        stack.enter_context(running(relay, RELAY, "--management-port", str(relay_watch)))
        while (got := counter(watch, "completed", "healthy")) < healthy and time.perf_counter() < start + 120:
            time.sleep(0.05)
        return got / (time.perf_counter() - start), counter(relay_watch, "received", "hooks") - got


def main() -> int:
    ratios = []
    for _ in range(ROUNDS):
        (sound, _), (troubled, others) = measure(False), measure(True)
        ratios.append(troubled / sound)
        print(f"all healthy {sound:,.0f}/s, beside the others {troubled:,.0f}/s: {ratios[-1]:.2f}; "
              f"{others:,} runs of their {EVENTS // CUSTOMERS * (DEAD + SLOW):,} events")
    return verdict(statistics.median(ratios) >= 0.8)


if __name__ == "__main__":
    sys.exit(main())

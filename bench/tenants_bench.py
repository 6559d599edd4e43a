#!/usr/bin/env python3
"""One relay route for 500 schemas of PostgreSQL, each with 1,000 sent events: its connections, the CPU of relay and sessions while idle,
the delay of a quiet tenant's event (also beside a locked tenant and a backlog of 200,000), and the time of `drom trace`."""
import contextlib
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from sizes import scaled, verdict

TENANTS, IDLE_S = int(os.environ.get("TENANTS", scaled(500, 20))), scaled(20)
PROGRAM, SERVER = os.environ["DROM_PROGRAM"], os.environ.get("DROM_TEST_POSTGRES", "")
URL = SERVER + " dbname=drom_tenants"
ROUTES = f"""
- beans: [ {{ name: db, type: drom.postgres, properties: {{ url: "{URL} application_name=relay" }} }} ]
- from:
    uri: outbox:events?tenants=t*
    steps: [ filter: {{ simple: "${{body}} != 'bulk'", steps: [ log: "got ${{body}};" ] }} ]
"""


def sql(text: str, url: str = URL) -> list[str]:
    return subprocess.check_output(["psql", "-XqtA", "-vON_ERROR_STOP=1", url], input=text, text=True).split()


def cpu_seconds(pids: list[str]) -> float:
    return sum(int(Path(f"/proc/{pid}/schedstat").read_text().split()[0]) for pid in pids) / 1e9


def seconds_of(action: Callable[[], object]) -> float:
    began = time.monotonic()
    action()
    return time.monotonic() - began


def measure(log: Path, pid: int, folder: str) -> list[tuple[str, float, float]]:
    def longest_delay(name: str) -> float:
        def wait(text: str) -> None:
            deadline = time.monotonic() + 60
            while f"got {text};" not in log.read_text() and time.monotonic() < deadline:
                time.sleep(0.005)

        longest = 0.0
        for turn in range(8):
            time.sleep(0.13 * turn)  # meets each phase of the polls
            text = f"{name}{turn}"
            sql(f"INSERT INTO t{(61 * turn + 7) % TENANTS}.outbox_events (key, payload) VALUES ('{text}', '{text}')")
            longest = max(longest, seconds_of(lambda text=text: wait(text)))  # type: ignore[misc]
        return longest

    def trace(*where: str) -> None:
        found = subprocess.check_output([PROGRAM, "trace", "idle3", *where], env={**os.environ, "XDG_RUNTIME_DIR": folder}, text=True)
        assert "sent" in found, found

    sessions = "SELECT pid FROM pg_stat_activity WHERE application_name = 'relay'"
    time.sleep(scaled(15))
    pids = [*os.listdir(f"/proc/{pid}/task"), *sql(sessions)]
    before = cpu_seconds(pids)
    time.sleep(IDLE_S)
    out = [("idle, % of a core", (cpu_seconds(pids) - before) / IDLE_S * 100, 10.0), ("delay, s", longest_delay("idle"), 2.0),
           ("trace, s", seconds_of(trace), 2.0),
           ("trace without a process, s", seconds_of(lambda: trace("--routes", f"{folder}/routes.yaml")), 2.0)]
    with subprocess.Popen(["psql", "-Xq", URL], stdin=subprocess.PIPE, text=True) as holder:
        print("BEGIN; LOCK t1.outbox_events;", file=holder.stdin, flush=True)
        sql("INSERT INTO t2.outbox_events (key, payload) SELECT i % 1000, 'bulk' FROM generate_series(1, 200000) AS i")
        out.append(("delay beside a lock and a backlog, s", longest_delay("busy"), 2.0))
        return [*out, ("connections", len(sql(sessions)), 20)]


def main() -> int:
    if not SERVER:
        print("skipped: no PostgreSQL")
        return 0
    table = subprocess.check_output([PROGRAM, "outbox", "init", "--name", "events", "--dialect", "postgres"], text=True)
    table = table.partition("CREATE TABLE IF NOT EXISTS drom_lease")[0]
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        sql("CREATE DATABASE drom_tenants", SERVER)
        stack.callback(sql, "DROP DATABASE drom_tenants WITH (FORCE)", SERVER)
        sql("".join(f"CREATE SCHEMA t{n}; SET search_path = t{n}; {table} INSERT INTO outbox_events (key, payload, status, sent_at) "
                    "SELECT i, 'old', 'sent', now() FROM generate_series(1, 1000) AS i;" for n in range(TENANTS)) + "VACUUM ANALYZE")
        Path(folder, "routes.yaml").write_text(ROUTES)
        log = Path(folder, "log")
        command = [PROGRAM, "run", "routes.yaml", "--console", "-D", "drom.management.port=0"]
        relay = stack.enter_context(subprocess.Popen(command, cwd=folder, env={**os.environ, "XDG_RUNTIME_DIR": folder},
                                                     stdout=stack.enter_context(log.open("w")), stderr=subprocess.STDOUT))
        stack.callback(relay.terminate)
        figures = measure(log, relay.pid, folder)
    for name, value, limit in figures:
        print(f"{TENANTS} tenants: {name}: {value:.2f} (promise {limit:g}){'' if value <= limit else '  MISSED'}")
    return verdict(all(value <= limit for _, value, limit in figures))


if __name__ == "__main__":
    sys.exit(main())

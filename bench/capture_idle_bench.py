#!/usr/bin/env python3
"""`debezium-postgres:` on 2,000 quiet tables of eight columns: the CPU time of the reader and of all processes of the server."""
import contextlib
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from sizes import scaled, verdict

TABLES, IDLE_S, PROMISE = int(os.environ.get("TABLES", scaled(2000))), scaled(60), 2.0
PROGRAM, SERVER = os.environ["DROM_PROGRAM"], os.environ.get("DROM_TEST_POSTGRES", "")
URL = SERVER + " dbname=drom_quiet"
COLUMNS = "id bigint PRIMARY KEY, name text, email text, amount numeric, made timestamptz, state integer, doc jsonb, done boolean"
ROUTES = f"""
- beans: [ {{ name: db, type: drom.postgres, properties: {{ url: "{URL}" }} }} ]
- from:
    uri: debezium-postgres:quiet?slotName=drom_quiet
    steps: [ log: "got ${{body[name]}};" ]
"""


def sql(text: str, url: str = URL) -> str:
    return subprocess.check_output(["psql", "-XqtA", "-vON_ERROR_STOP=1", url], input=text, text=True).strip()


def cpu_seconds(root: str) -> float:
    """Of a process and its children, also those that have ended."""
    ticks = 0
    for path in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            fields = path.read_text().rpartition(")")[2].split()
            if root in (path.parent.name, fields[1]):
                ticks += sum(map(int, fields[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


def await_log(log: Path, text: str, count: int) -> None:
    deadline = time.monotonic() + 600
    while log.read_text().count(text) < count:
        if time.monotonic() > deadline:
            sys.exit(f"the log lacks '{text}':\n{log.read_text()[-2000:]}")
        time.sleep(0.5)


def main() -> int:
    if not SERVER:
        print("skipped: no PostgreSQL")
        return 0
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        sql("CREATE DATABASE drom_quiet", SERVER)
        stack.callback(sql, "SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE datname = 'drom_quiet';"
                       "DROP DATABASE drom_quiet WITH (FORCE)", SERVER)
        sql("".join(f"CREATE TABLE t{n} ({COLUMNS}); INSERT INTO t{n} VALUES (1, 'old');" for n in range(TABLES)))
        Path(folder, "routes.yaml").write_text(ROUTES)
        log, began = Path(folder, "log"), time.monotonic()
        reader = stack.enter_context(subprocess.Popen([PROGRAM, "run", f"{folder}/routes.yaml"],
                                                      stdout=stack.enter_context(log.open("w")), stderr=subprocess.STDOUT))
        stack.callback(reader.terminate)
        await_log(log, "got old;", TABLES)
        print(f"{TABLES} tables: start and first load: {time.monotonic() - began:.1f} s")
        sql("VACUUM ANALYZE; CHECKPOINT; INSERT INTO t0 VALUES (2, 'new')")  # else the server's work on the new tables would count
        await_log(log, "got new;", 1)
        pids = str(reader.pid), sql("SELECT pg_read_file('postmaster.pid')").split()[0]
        before = [cpu_seconds(pid) for pid in pids]
        time.sleep(IDLE_S)
        own, server = ((cpu_seconds(pid) - start) / IDLE_S * 100 for pid, start in zip(pids, before, strict=True))
        sql("INSERT INTO t0 VALUES (3, 'new')")
        await_log(log, "got new;", 2)
    missed = own + server >= PROMISE
    print(f"{TABLES} quiet tables: {own + server:.2f} % of a core, reader {own:.2f} and server {server:.2f} (promise {PROMISE:g})"
          + "  MISSED" * missed)
    return verdict(not missed)


if __name__ == "__main__":
    sys.exit(main())

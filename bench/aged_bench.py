#!/usr/bin/env python3
"""aged_bench.py [PROGRAM...]: the buffers that a service with every store reads on PostgreSQL, when its tables are large, and while a
transaction holds vacuum back. The targets apply to the first program; the last one is the baseline for held vacuum.
ROWS (1000000) and HELD_S (1080 with a baseline) set the two parts, and 0 leaves one out."""
import contextlib
import os
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[1] / "tests" / "system"))
from rig import until
from service import Service

from sizes import scaled, verdict

PROGRAMS = sys.argv[1:] or [os.environ["DROM_PROGRAM"]]
SERVER = os.environ.get("DROM_TEST_POSTGRES", "")
ROWS = int(os.environ.get("ROWS", scaled(1_000_000)))
HELD_S = int(os.environ.get("HELD_S", "1080" if len(PROGRAMS) > 1 else "0"))
START_S, IDLE_S = 3, scaled(30)
ROUTES = """
- beans:
    - { name: db, type: drom.postgres, properties: { url: "URL" } }
    - { name: inbox, type: drom.sqlIdempotentRepository }
    - { name: keys, type: drom.idempotencyKeys }
    - { name: groups, type: drom.sqlAggregationRepository }
    - { name: sagas, type: drom.sqlSagaService }
- from: { uri: "platform-http:/order?idempotencyKeys=keys", steps: [ to: "outbox:orders" ] }
- from:
    uri: outbox:orders
    steps:
      - idempotentConsumer: { constant: first, idempotentRepository: inbox, steps: [ to: "seda:work?durable=true" ] }
- from:
    uri: seda:work?durable=true
    steps:
      - to: seda:later?durable=true&delay=300d&timerKey=first
      - to: seda:unread?durable=true
      - to: dead-letters:shop
      - aggregate: { correlationExpression: { constant: first }, aggregationStrategy: String, completionTimeout: 20d,
                     aggregationRepository: groups, steps: [ log: complete ] }
      - saga: { name: trip, correlation: { constant: first }, steps: [ sagaWait: { name: approved, timeout: 90d } ] }
- from: { uri: "seda:later?durable=true", steps: [ to: "saga:signal?name=trip&event=approved&correlation=first" ] }
"""
# How the copy `i` of a row differs from it.
KEY, BUCKET = "lpad(i::text, 12, '0')", "i % 64"
RANDOM_ID = "md5(i::text)::uuid::text"
COPIES = {
    "outbox_orders": {"id": "i + 1", "event_id": KEY, "key": KEY},
    "drom_inbox": {"message_id": KEY},
    "drom_http_key": {"request_key": KEY},
    "drom_timer": {"id": KEY, "timer_key": f"timer_key || {KEY}::bytea", "lane": "i", "bucket": BUCKET,
                   "due_at": "due_at + CASE WHEN due_at > created_at THEN i ELSE 0 END"},
    "drom_group": {"correlation": KEY + "::bytea", "id": KEY, "bucket": BUCKET, "wake_at": "wake_at + i"},
    "drom_group_member": {"group_id": KEY},
    "drom_saga": {"id": RANDOM_ID, "correlation": KEY, "bucket": BUCKET, "wake_at": "wake_at + i"},
    "drom_saga_step": {"saga_id": RANDOM_ID},
}


def sql(url: str, text: str) -> list[str]:
    return subprocess.check_output(["psql", "-XqtA", "-vON_ERROR_STOP=1", url], input=text, text=True).splitlines()


@contextlib.contextmanager
def running(program: str, url: str) -> Iterator[Service]:
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "routes.yaml").write_text(ROUTES.replace("URL", url))
        Path(folder, "application.properties").write_text("drom.http.host=127.0.0.1\ndrom.http.port={{port}}\n")
        service = Service([program, "run", folder + "/routes.yaml"], folder)
        try:
            yield service
        finally:
            service.stop()


@contextlib.contextmanager
def seeded(program: str, suffix: str) -> Iterator[str]:
    """The URL of a new database with one row in each store."""
    name = f"drom_aged_{os.getpid()}_{suffix}"
    url = f"{SERVER} dbname={name}"
    sql(SERVER, f"CREATE DATABASE {name}")
    try:
        with running(program, url) as service:
            service.request("POST", "/order", "x", {"Idempotency-Key": "first", "Content-Type": "text/plain"})
            until(lambda: sql(url, "SELECT 1 FROM drom_saga WHERE status = 'waiting'"), "the saga waits", 0.3)
        yield url
    finally:
        sql(SERVER, f"DROP DATABASE {name} WITH (FORCE)")


def fill(url: str, first: int, last: int) -> None:
    for table, changes in COPIES.items():
        columns = sql(url, f"SELECT attname FROM pg_attribute WHERE attrelid = '{table}'::regclass AND attnum > 0 "
                           "AND attidentity = '' AND attgenerated = ''")
        if first == 1:
            sql(url, f"CREATE TABLE seed_{table} AS TABLE {table}; ALTER TABLE {table} SET UNLOGGED, SET (autovacuum_enabled = off)")
        sql(url, f"INSERT INTO {table} ({', '.join(columns)}) SELECT {', '.join(changes.get(one, one) for one in columns)} "
                 f"FROM seed_{table}, generate_series({first}, {last}) AS i; VACUUM ANALYZE {table}")


def buffers(url: str) -> Counter[str]:
    rows = sql(url, "SELECT relname, heap_blks_hit + heap_blks_read + coalesce(idx_blks_hit + idx_blks_read, 0) FROM pg_statio_user_tables")
    return Counter({row.split("|")[0]: int(row.split("|")[1]) for row in rows})


def settled_buffers(url: str) -> Counter[str]:
    """A session reports its last figures when it ends."""
    until(lambda: sql(url, "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database()") == ["1"], "no session", 0.3)
    return buffers(url)


def costs(program: str, url: str) -> dict[str, Counter[str]]:
    marks = [settled_buffers(url)]
    for seconds in (START_S, START_S + IDLE_S):
        with running(program, url):
            time.sleep(seconds)
        marks.append(settled_buffers(url))
    shown = subprocess.run([program, "status", "--url", url], capture_output=True, text=True, check=False)
    assert "sagas" in shown.stdout, shown.stdout + shown.stderr
    start = marks[1] - marks[0]
    return {"idle second": per_second(marks[2] - marks[1] - start), "start": start, "drom status": settled_buffers(url) - marks[2]}


def per_second(read: Counter[str]) -> Counter[str]:
    return Counter({table: count // IDLE_S for table, count in read.items()})


def compare(what: str, before: Counter[str], after: Counter[str]) -> float:
    ratio = after.total() / before.total()
    tables = ", ".join(f"{table} {before[table]} to {after[table]}" for table, _ in (before + after).most_common(5))
    print(f"{what}: {before.total()} to {after.total()} buffers, {ratio:.2f} times ({tables})", flush=True)
    return ratio


def stays_flat() -> bool:
    with seeded(PROGRAMS[0], "large") as url:
        fill(url, 1, ROWS // 10)
        small = [costs(program, url) for program in PROGRAMS]
        fill(url, ROWS // 10 + 1, ROWS)
        ratios = [[compare(f"{program}, {what}", before[what], after) for what, after in costs(program, url).items()]
                  for program, before in zip(PROGRAMS, small, strict=True)]
    return max(ratios[0]) <= 1.5


def bears_held_vacuum() -> bool:
    with contextlib.ExitStack() as stack:
        urls = [stack.enter_context(seeded(program, str(n))) for n, program in enumerate(PROGRAMS)]
        for program, url in zip(PROGRAMS, urls, strict=True):
            holder = stack.enter_context(subprocess.Popen(["psql", "-Xq", "-o", os.devnull, url], stdin=subprocess.PIPE, text=True))
            print("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1;", file=holder.stdin, flush=True)
            stack.enter_context(running(program, url))
        for part in (1, 2, 3, 4):
            time.sleep(max(0, HELD_S / 4 - IDLE_S))
            before = [buffers(url) for url in urls]
            time.sleep(IDLE_S)
            read = [per_second(buffers(url) - one) for url, one in zip(urls, before, strict=True)]
            ratio = compare(f"idle second after {HELD_S * part // 4} s without vacuum, baseline to first program", read[-1], read[0])
    return ratio <= 0.1


if __name__ == "__main__":
    if not SERVER:
        print("skipped: DROM_TEST_POSTGRES is not set")
        sys.exit(0)
    sys.exit(verdict(all([not ROWS or stays_flat(), not HELD_S or bears_held_vacuum()])))

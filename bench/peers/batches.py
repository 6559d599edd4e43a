"""Routes that are written for one message, beside what batches reach. The clock runs as in brokers.py."""
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import partial
from pathlib import Path

import flows
from channels import KEYS
from flows import BATCH, Database, Flow, OnMariaDb, OnPostgres
from programs import MARIADB, Program, camel, drom, java, paired_rates
from results import SCALE, Race

Side = Iterator[Callable[[], float]]  # yields what measures a round, and checks the output after the last


def scaled(backlog: int) -> int:
    return BATCH * max(2, int(backlog * SCALE / BATCH))


@contextmanager
def running(start: Callable[..., Program], flow: Flow, backlog: int, warm_up: int = KEYS) -> Side:
    def rate(count: int) -> float:
        program.freeze()
        flow.add(count)
        begin = time.perf_counter()
        program.thaw()
        program.wait_until(lambda: flow.arrived(flow.sent))
        seconds = time.perf_counter() - begin
        time.sleep(0.3)  # its last acknowledgements
        return count / seconds

    with start(*flow.files) as program:
        rate(scaled(warm_up))
        yield partial(rate, scaled(backlog))
        flow.check(flow.sent)


@contextmanager
def bare_postgres(keys: int = KEYS) -> Side:
    """With 0 keys, each row is new."""
    db, sent = OnPostgres(), 0

    def rate(count: int) -> float:
        nonlocal sent
        rows = [flows.row(n, keys) for n in range(sent, sent + count)]
        sent += count
        begin = time.perf_counter()
        for at in range(0, count, BATCH):
            with db.connection.pipeline():
                db.connection.execute("BEGIN")
                db.connection.cursor().executemany(db.upsert, rows[at:at + BATCH])
                db.connection.execute("COMMIT")
        return count / (time.perf_counter() - begin)

    rate(scaled(KEYS))
    yield partial(rate, scaled(50_000))
    db.check_stock(sent, keys or sent)


@contextmanager
def bare_mariadb() -> Side:
    db, sent = OnMariaDb(), 0

    def rate() -> float:
        nonlocal sent
        first, sent = sent, sent + 2 * scaled(50_000)
        with java(MARIADB, "BareUpserts", db.jdbc, db.upsert.replace("%s", "?"), *map(str, (KEYS, BATCH, first, sent))) as program:
            return float(program.wait_for_line("rate: ")[1].split()[-1])

    yield rate
    db.check_stock(sent, KEYS)


def race(title: str, peer: str, target: float, *sides: AbstractContextManager[Callable[[], float]]) -> Iterator[Race]:
    with sides[0] as ours, sides[1] as theirs:
        result = Race(title, peer, target).run(ours, theirs)
    yield result


def upsert() -> Iterator[Race]:
    pooled = OnPostgres()
    pooled.bean = flows.data_source("com.zaxxer.hikari.HikariDataSource", jdbcUrl=pooled.jdbc)
    return race("Kafka to upserts on PostgreSQL with 64 consumers, records/s", "Camel with four", 2,
                running(drom, flows.upserts(OnPostgres(), ", consumersCount: 64"), 10_000),
                running(camel, flows.upserts(pooled, ", consumersCount: 4"), 10_000, 80_000))


def batch(name: str, store: type[Database], bare: Callable[[], AbstractContextManager[Callable[[], float]]]) -> Iterator[Race]:
    return race(f"Kafka to upserts on {name} in batches, records/s", "bare pipelined upserts", 0.92,
                running(drom, flows.upserts(store(), batch=True), 50_000), bare())


def envelopes() -> Iterator[Race]:
    def start(*files: Path) -> Program:
        started.append(drom(*files))
        return started[-1]

    started: list[Program] = []
    with running(start, flows.upserts(OnPostgres(), batch=True, envelopes=True), 50_000) as ours, bare_postgres() as theirs:
        result = Race("Debezium's envelopes with schemas to a table, records/s", "bare pipelined upserts", 0.7).run(ours, theirs)
        peak = started[0].megabytes("VmHWM")
    yield result
    yield Race("peak memory for the envelopes, MB", "the limit", 1, True, [peak], [100])


def file(streaming: bool) -> Iterator[Race]:
    return race(f"CSV files to inserts by a {'streaming ' * streaming}split, rows/s", "bare pipelined upserts", 0.6,
                running(drom, flows.csv_inserts(OnPostgres(), streaming), 50_000), bare_postgres(keys=0))


def computed_topic() -> Iterator[Race]:
    return race("Kafka to three topics by toD, records/s", "to", 0.5,
                running(drom, flows.forward(computed=True), 36_000), running(drom, flows.forward(), 36_000))


def one_by_one() -> Iterator[Race]:
    with paired_rates("kafka_forward_bench") as sides:
        yield Race("Kafka to Kafka one by one, records/s", "librdkafka", 0.5).run(*sides)


RACES: dict[str, Callable[[], Iterator[Race]]] = {
    "upsert": upsert,
    "batch-postgres": partial(batch, "PostgreSQL", OnPostgres, bare_postgres),
    "batch-mariadb": partial(batch, "MariaDB", OnMariaDb, bare_mariadb),
    "envelopes": envelopes,
    "file-insert": partial(file, False),
    "file-stream": partial(file, True),
    "tod": computed_topic,
    "one-by-one": one_by_one,
}

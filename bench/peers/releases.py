"""Times beside the last release. They run only on request, and their figures are not a part of the manual."""
import statistics
from collections.abc import Callable, Iterator
from functools import partial

import in_memory
from commits import Postgres, Sqlite, Store, order_rate, saga_rate
from distance import far_database
from programs import RELEASE, drom, release
from results import Race


def routes() -> Iterator[Race]:
    races: list[Race] = []
    for make in in_memory.RACES.values():
        races += make(beside_release=True)
        yield races[-1]
    mean = statistics.geometric_mean(race.ratio() for race in races)
    yield Race("their geometric mean", RELEASE, 1.15, ours=[mean], theirs=[1])


def sagas(name: str, store: Store, target: float | None) -> Iterator[Race]:
    yield Race(f"64 sagas at once on {name}, sagas/s", RELEASE, target).run(
        partial(saga_rate, drom, store), partial(saga_rate, release, store))


def orders(name: str, store: Store) -> Iterator[Race]:
    yield Race(f"quickstart on {name}, orders/s", RELEASE, 0.95).run(
        partial(order_rate, store, batch=True), partial(order_rate, store, release, batch=True))


def lone_request(name: str, store: Store) -> Iterator[Race]:
    yield Race(f"quickstart on {name} with one connection, orders/s", f"{RELEASE} without batch", None).run(
        partial(order_rate, store, batch=True, connections=1), partial(order_rate, store, release, connections=1))


def far() -> Iterator[Race]:
    with far_database() as port:
        store = partial(Postgres, port)
        yield Race("quickstart with 2 ms to PostgreSQL, orders/s", f"{RELEASE} without batch", None).run(
            partial(order_rate, store, batch=True), partial(order_rate, store, release))
        yield from sagas("PostgreSQL at 2 ms", store, None)


RACES: dict[str, Callable[[], Iterator[Race]]] = {
    "release-routes": routes,
    "release-sagas-sqlite": partial(sagas, "SQLite", Sqlite, 0.9),
    "release-sagas-postgres": partial(sagas, "PostgreSQL", Postgres, 1.5),
    "release-orders-sqlite": partial(orders, "SQLite", Sqlite),
    "release-orders-postgres": partial(orders, "PostgreSQL", Postgres),
    "release-lone-sqlite": partial(lone_request, "SQLite", Sqlite),
    "release-lone-postgres": partial(lone_request, "PostgreSQL", Postgres),
    "release-far": far,
}

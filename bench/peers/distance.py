"""Servers that are 2 ms away, behind the proxy of the campaigns, and several relays for a slow target."""
import os
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial

import psycopg  # type: ignore[import-not-found]
from brokers import relay
from channels import Outbox, Topic
from programs import drom, filled, free_port, proxy
from results import Race
from web import serve, wait_for_port

ROUND_TRIP_MS = 2


@contextmanager
def far_database(round_trip_ms: int = ROUND_TRIP_MS) -> Iterator[int]:
    port = free_port()
    with proxy(port, int(psycopg.conninfo.conninfo_to_dict(os.environ["DROM_TEST_POSTGRES"])["port"]), round_trip_ms):
        yield port


def relay_rate(round_trip_ms: int) -> float:
    brokers = os.environ["DROM_TEST_KAFKA_PROXY"]
    own, behind = (int(address.partition(":")[2]) for address in (brokers, os.environ["DROM_TEST_KAFKA_BEHIND"]))
    with far_database(round_trip_ms) as port, proxy(own, behind, round_trip_ms):
        mover = relay(drom, "claim", Topic(), port, brokers)
        with mover.program:
            mover.rate(20_000)
            return mover.rate(100_000)


def far_relay() -> Iterator[Race]:
    relay_rate(0)  # warms the broker
    yield Race("outbox to Kafka in mode claim with 2 ms to both, rows/s", "no delay", 0.8).run(
        partial(relay_rate, ROUND_TRIP_MS), partial(relay_rate, 0))


def slow_target_rate(processes: int, port: int) -> float:
    outbox, rows = Outbox("outbox_orders"), 1500 * processes
    outbox.bean.write_text(outbox.bean.read_text().partition("        init:")[0])
    route = filled("relay.yaml", mode="claim", to=f"http://127.0.0.1:{port}/slow")
    with ExitStack() as stack:
        relays = [stack.enter_context(drom(outbox.bean, route)) for _ in range(processes)]
        time.sleep(1 if processes == 1 else 8)  # until they share the keys
        for one in relays:
            one.freeze()
        outbox.fill(rows)
        start = time.perf_counter()
        for one in relays:
            one.thaw()
        relays[0].wait_until(lambda: outbox.number("SELECT count(*) FROM outbox_orders WHERE status = 'sent'") == rows, 0.1)
        return rows / (time.perf_counter() - start)


def four_relays() -> Iterator[Race]:
    port = free_port()
    with serve(drom, port, filled("slow.yaml")) as target:
        wait_for_port(target, port)
        yield Race("four relays to a target that takes 20 ms, rows/s", "one", 3.4).run(
            partial(slow_target_rate, 4, port), partial(slow_target_rate, 1, port))


RACES: dict[str, Callable[[], Iterator[Race]]] = {"far-relay": far_relay, "four-relays": four_relays}

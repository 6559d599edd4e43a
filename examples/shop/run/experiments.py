"""The experiments. Each prints times, but asserts only states."""
import random
import signal
import threading
import time
from argparse import Namespace
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from load import Load, check
from processes import Failure, wait_until
from shop import Shop

SHORT_BREAK = ["-D", "breakDuration=2s"]
PATIENT = ["-D", "attemptTimeout=20s", "-D", "totalTimeout=25s"]  # a busy machine must not look like a dead service


def restart_orders(shop: Shop, options: Namespace, *more: str) -> None:
    """Also resets the breaker and the metrics."""
    shop.restart("orders", [*more, *(SHORT_BREAK + PATIENT if options.suite else [])])


def broker_outage(shop: Shop, options: Namespace) -> None:
    if shop.embedded:
        raise Failure("broker-outage needs a broker, and an embedded Shop has none")
    restart_orders(shop, options)
    load = Load(shop)
    check(load.place("broker running", 40) == {"confirmed"}, "orders are confirmed")
    load.settle()
    shop.process("broker").kill()
    end = time.monotonic() + options.outage
    check(load.place("broker killed", 5) == {"confirmed"}, "orders are confirmed without the broker")
    load.print_table()
    time.sleep(max(0, end - time.monotonic()))
    unsent, shipped = load.unsent(), load.ids("shipping", "shipments").total()
    print(f"after an outage of {options.outage} s: {unsent} events in the outbox, {shipped} shipments")
    check((unsent, shipped) == (5, 40), "the events wait in the outbox")
    shop.start("broker")
    print(f"all delivered {load.settle():.1f} s after the broker was back")
    load.audit()


def duplicate(shop: Shop, options: Namespace) -> None:
    restart_orders(shop, options, "--fail-once", "outbox.sent")

    def skipped() -> int:
        return shop.metric("shipping", "drom_duplicates_skipped_total")

    before = skipped()
    load = Load(shop)
    check(load.place("one mark lost", 40) == {"confirmed"}, "orders are confirmed")
    load.print_table()
    load.settle()
    wait_until("shipping has seen the duplicate", lambda: skipped() > before)
    print(f"duplicates that the inbox has skipped: {skipped() - before}")
    load.audit()


def transient_failures(shop: Shop, options: Namespace) -> None:
    restart_orders(shop, options)
    shop.restart("payments", ["-D", "failurePercent=30", "-D", f"seed={options.seed}"])
    load = Load(shop)
    load.place("30 % fail", 40)
    load.print_table()
    load.settle()
    failed = shop.metric("payments", 'drom_http_answers_total{status="503"')
    retries = shop.metric("orders", "drom_resilience_retries_total")
    print(f"payments answered {failed} of {shop.metric('payments', 'drom_http_keyed_requests_total')} calls with 503; {retries} retries")
    check(failed and retries, "calls have failed and were retried")
    check(not options.suite or load.ids("orders", "orders", "cancelled"), "the seed cancels an order")
    load.audit()
    shop.restart("payments")


def dead_service(shop: Shop, options: Namespace) -> None:
    for how in ("frozen", "killed"):
        shop.restart("orders", SHORT_BREAK if options.suite else [])
        if how == "frozen":
            shop.process("payments").send(signal.SIGSTOP)
        else:
            shop.process("payments").kill()
        load = Load(shop)
        load.place(f"{how}: the first", 1)
        load.place(f"{how}: the rest", 19)
        load.print_table()
        sagas, reserved = load.open_sagas(), len(load.ids("warehouse", "reservations", "reserved"))
        refused = shop.metric("orders", "drom_resilience_refused_total")
        print(f"{sagas.count('compensating')} sagas are compensating, {reserved} hold stock; the breaker has refused {refused} calls")
        check(sagas == ["compensating"] * 20 and reserved == 20, "all sagas wait for their refund")
        check(refused, "the breaker has opened")
        shop.start("payments")
        print(f"all compensated {load.settle():.1f} s after payments was back")
        check(len(load.ids("orders", "orders", "cancelled")) == 20, "all orders are cancelled")
        load.audit()


def kill_at_random(shop: Shop, options: Namespace) -> Counter[str]:
    """Kills the parts in shuffled rounds, and completes the first round in any case."""
    dice = random.Random(options.seed)
    parts = [name for name in shop.parts if name != "epmd"]
    kills: Counter[str] = Counter()
    end = time.monotonic() + options.seconds
    while True:
        for name in dice.sample(parts, len(parts)):
            if time.monotonic() > end and len(kills) == len(parts):
                return kills
            check(time.monotonic() < end + 240, "all parts come back")
            time.sleep(dice.uniform(0.5, 2.5))
            if not shop.listens(name):
                continue
            shop.process(name).kill()
            kills[name] += 1
            time.sleep(dice.uniform(0, 0.5))
            shop.launch(name, SHORT_BREAK if name == "orders" else [])


def kill_anything(shop: Shop, options: Namespace) -> None:
    shop.restart("orders", SHORT_BREAK)
    load = Load(shop)
    over = threading.Event()

    def client() -> None:
        while not over.wait(random.uniform(0, 0.3)):
            load.order("under kills")

    with ThreadPoolExecutor(4) as pool:
        clients = [pool.submit(client) for _ in range(4)]
        try:
            kills = kill_at_random(shop, options)
            over.set()
            for one in clients:
                one.result()
        finally:
            load.cancelled = True
    for name in shop.parts:
        wait_until(f"{name} listens", partial(shop.listens, name))
    load.print_table()
    print(f"{kills.total()} kills: " + ", ".join(f"{name} {count}" for name, count in sorted(kills.items())))
    load.audit()
    check(load.ids("orders", "orders", "confirmed"), "some orders are confirmed")


EXPERIMENTS = {"broker-outage": broker_outage, "duplicate": duplicate, "transient-failures": transient_failures,
               "dead-service": dead_service, "kill-anything": kill_anything}

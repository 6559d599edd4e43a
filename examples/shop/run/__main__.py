"""Runs the Shop until Ctrl-C, or acts on the one that is running. See docs/guide/shop.md."""
import argparse
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

from experiments import EXPERIMENTS
from load import Load
from processes import Failure
from servers import ROOT, NotInstalled
from shop import SERVICES, Shop


def number(text: str) -> int:
    if not text.isdecimal() or int(text) > 65535:
        raise argparse.ArgumentTypeError(f"expected a number from 0 to 65535, found '{text}'")
    return int(text)


def parse() -> argparse.Namespace:
    common = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    kind = common.add_mutually_exclusive_group()
    kind.add_argument("--kafka", dest="events", action="store_const", const="kafka", help="Kafka instead of RabbitMQ")
    kind.add_argument("--embedded", dest="events", action="store_const", const="embedded", help="SQLite and no broker")
    common.add_argument("--port", type=number, default=8080, help="of the gateway (8080; 0: any)")
    common.add_argument("--programs", type=Path, default=ROOT / "build/release/bin", help="the folder of drom and shop-payments")
    common.add_argument("--link", type=Path, default=ROOT / "build/shop", help="points to the logs and data of the running Shop")
    parser = argparse.ArgumentParser("./dev shop", description=__doc__, parents=[common])
    verbs = parser.add_subparsers(dest="verb", metavar="VERB")
    parts = ", ".join([*SERVICES, "postgres", "broker"])
    verb = verbs.add_parser("start", help="start or thaw one part, or all in the background")
    verb.add_argument("part", nargs="?", help=parts)
    verb.add_argument("rest", nargs="...", help="restarts a service with these options, such as -D failurePercent=30")
    verbs.add_parser("stop", help="kill one part, or end all and delete the data").add_argument("part", nargs="?", help=parts)
    verbs.add_parser("freeze", help="suspend one part, so that its connections hang").add_argument("part", help=parts)
    verbs.add_parser("status", help="list the parts, with the links to their consoles")
    verb = verbs.add_parser("load", help="place orders and print their times")
    verb.add_argument("--orders", type=number, default=40)
    verb.add_argument("--clients", type=number, default=1)
    verb = verbs.add_parser("experiment", help="run experiments, on a Shop of their own if none is running")
    verb.add_argument("names", nargs="+", choices=EXPERIMENTS)
    verb.add_argument("--outage", type=number, default=20, help="seconds of broker-outage (20)")
    verb.add_argument("--seconds", type=number, default=60, help="length of kill-anything (60)")
    verb.add_argument("--seed", type=number, default=3, help="of failures and kills (3)")
    verb.add_argument("--suite", action="store_true", help="always a Shop of their own, with long timeouts and a short break")
    for name in ("saga", "outbox", "breaker"):
        verbs.add_parser(name, help=f"run `drom {name} ...` for orders").add_argument("rest", nargs="...")
    options, rest = common.parse_known_args()  # these can stand before or after the verb
    return parser.parse_args(rest, options)


def print_status(shop: Shop) -> None:
    for name in shop.parts:
        console = f"  console: {shop.console(name)}" if name in SERVICES else ""
        print(f"{name:<11}{shop.process(name).state():<9}127.0.0.1:{shop.ports[name]:<5}{console}")
    print(f"\nThe Shop ({shop.events}) is at {shop.page()} and its logs are in {shop.folder}")
    print(f"Follow and repair orders at {shop.console('orders')}")


def open_shop(options: argparse.Namespace) -> None:
    shop = Shop.create(options.events or "rabbitmq", options.programs, options.port)
    shop.detached = options.verb == "start"
    stays = False
    try:
        if options.link.is_symlink():
            options.link.unlink()
        options.link.symlink_to(shop.folder)
        shop.open()
        print_status(shop)
        stays = shop.detached
        print("`./dev shop stop` ends it." if stays else "Ctrl-C ends it.")
        while not stays and shop.folder.exists():
            time.sleep(0.5)
    finally:
        if not stays:
            shop.close()


def experiment(running: Shop | None, options: argparse.Namespace) -> None:
    shop = running or Shop.create(options.events or "rabbitmq", options.programs)
    shop.detached = bool(running)
    try:
        shop.open()
        shop.restart("payments")
        for name in options.names:
            print(f"\n== {name} ({shop.events}, {shop.url})")
            EXPERIMENTS[name](shop, options)
        shop.restart("orders")
    except Failure:
        for process in map(shop.process, shop.parts):
            if process.log.exists():
                print(f"-- {process.log.name}\n{process.tail()}", file=sys.stderr)
        raise
    finally:
        if not running:
            shop.close()


def act(shop: Shop, options: argparse.Namespace) -> int:
    match options.verb:
        case "start" if options.rest and options.part in SERVICES:
            shop.restart(options.part, options.rest)
        case "start" if options.rest:
            raise Failure(f"only these take options: {', '.join(SERVICES)}")
        case "start" if options.part:
            shop.start(options.part)
        case "start" | None:
            shop.open()
            print_status(shop)
        case "stop" if options.part:
            shop.process(options.part).kill()
        case "stop":
            shop.close()
        case "freeze":
            if not shop.process(options.part).send(signal.SIGSTOP):
                raise Failure(f"{options.part} is not running")
        case "status":
            print_status(shop)
        case "load":
            load = Load(shop)
            load.place("load", options.orders, max(1, options.clients))
            load.print_table()
        case _:
            url = f"http://127.0.0.1:{shop.ports['orders-admin']}" if options.verb == "breaker" else shop.databases + "orders"
            which = ["--name", "events"] if options.verb == "outbox" else []
            return subprocess.call([f"{shop.programs}/drom", options.verb, *options.rest, "--url", url, *which],
                                   env=os.environ | shop.environment("orders"))
    return 0


def main() -> int:
    options = parse()
    found = (options.link / "shop.json").exists() and not getattr(options, "suite", False)
    running = Shop(options.link.resolve()) if found else None
    if running and options.events not in (None, running.events):
        raise Failure(f"a Shop of another kind ({running.events}) is running; `./dev shop stop` ends it")
    if options.verb == "experiment":
        experiment(running, options)
    elif running:
        return act(running, options)
    elif not options.verb or options.verb == "start" and not options.part:
        open_shop(options)
    else:
        raise Failure("no Shop is running; `./dev shop` starts one")
    return 0


if __name__ == "__main__":
    for ending in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(ending, signal.default_int_handler)
    try:
        sys.exit(main())
    except (Failure, OSError) as failure:
        print(f"shop: {failure}", file=sys.stderr)
        sys.exit(77 if isinstance(failure, NotInstalled) and not os.environ.get("DROM_CI") else 1)
    except KeyboardInterrupt:
        sys.exit(130)

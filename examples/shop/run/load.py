"""The load generator: places orders, prints their times, and checks what became of them."""
import itertools
import json
import secrets
import time
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor

from processes import Failure, wait_until
from shop import Shop

STOCK = 200_003  # pieces at the start: see warehouse.yaml
ANSWERS = {"completed": "confirmed", "compensated": "cancelled"}


def check(holds: object, claim: str) -> None:
    if not holds:
        raise Failure(f"not true: {claim}")


class Load:
    def __init__(self, shop: Shop) -> None:
        self.shop = shop
        self.prefix = secrets.token_hex(3)  # tells these orders from others in the same Shop
        self.ours = f"LIKE '{self.prefix}-%'"
        self.numbers = itertools.count(1)
        self.answers: dict[str, str] = {}
        self.times: dict[tuple[str, str], list[float]] = defaultdict(list)
        self.cancelled = False

    def order(self, phase: str) -> str:
        """Repeats the request with its Idempotency-Key until it has an answer, as a client should."""
        number = next(self.numbers)
        key = f"{self.prefix}-{number}"
        order = {"customer": f"customer {number}", "item": ("tea", "dates")[number % 2], "quantity": 1 + number % 3}

        def answered() -> bool:
            check(not self.cancelled, "the load is still wanted")
            status, body = self.shop.request("gateway", "/orders", order, key)
            check(status in (0, 200, 409, 503), f"order {key} is accepted or can be repeated; got {status} {body}")
            if status == 200:
                saga = json.loads(body)["saga"]
                self.answers[key] = ANSWERS.get(saga, saga)
            return status == 200

        seconds = wait_until(f"order {key} has an answer", answered, 0.2)
        self.times[phase, self.answers[key]].append(seconds * 1000)
        return self.answers[key]

    def place(self, phase: str, count: int, clients: int = 1) -> set[str]:
        """Returns the kinds of answers."""
        with ThreadPoolExecutor(clients) as pool:
            try:
                return set(pool.map(self.order, [phase] * count))
            except BaseException:
                self.cancelled = True
                raise

    def print_table(self) -> None:
        print(f"\n{'orders':<20}{'answer':<14}{'count':>6}{'mean ms':>10}{'slowest ms':>12}")
        for (phase, answer), times in self.times.items():
            print(f"{phase:<20}{answer:<14}{len(times):>6}{sum(times) / len(times):>10.0f}{max(times):>12.0f}")
        print()

    def open_sagas(self) -> list[str]:
        return self.shop.column("orders", f"SELECT status FROM drom_saga WHERE correlation {self.ours} "
                                          "AND status NOT IN ('completed', 'compensated')")

    def unsent(self) -> int:
        return len(self.shop.query("orders", f"SELECT id FROM outbox_events WHERE key {self.ours} AND status <> 'sent'"))

    def ids(self, database: str, table: str, state: str = "") -> Counter[str]:
        wanted = f"AND state = '{state}'" if state else ""
        return Counter(self.shop.column(database, f"SELECT id FROM {table} WHERE id {self.ours} {wanted}"))

    def settle(self) -> float:
        """Waits until nothing is under way, and returns the seconds."""
        began = time.monotonic()
        wait_until("no saga is open", lambda: not self.open_sagas(), 0.3)
        wait_until("the outbox is empty", lambda: not self.unsent(), 0.3)
        confirmed = self.ids("orders", "orders", "confirmed")
        wait_until("all confirmed orders are shipped", lambda: confirmed <= self.ids("shipping", "shipments"), 0.3)
        return time.monotonic() - began

    def audit(self) -> None:
        """Compares the four databases and the answers, order by order."""
        self.settle()
        ended = {state: self.ids("orders", "orders", state) for state in ANSWERS.values()}
        confirmed, cancelled = ended.values()
        effects = {"reservations": self.ids("warehouse", "reservations", "reserved"),
                   "charges": self.ids("payments", "charges", "charged"), "shipments": self.ids("shipping", "shipments")}
        check(confirmed + cancelled == Counter(self.answers.keys()), "each order is confirmed or cancelled")
        for name, found in effects.items():
            check(found == confirmed, f"confirmed orders = {name}; missing {list(confirmed - found)}, extra {list(found - confirmed)}")
        for key, answer in self.answers.items():
            check(answer not in ended or key in ended[answer], f"order {key} is {answer}, as its client was told")
        pieces = self.shop.column("warehouse", "SELECT (SELECT sum(available) FROM stock) + "
                                               "(SELECT coalesce(sum(quantity), 0) FROM reservations WHERE state = 'reserved')")
        check(pieces == [STOCK], f"available + reserved = {STOCK}; found {pieces}")
        print(f"ok: {len(self.answers)} orders = {len(confirmed)} confirmed + {len(cancelled)} cancelled; "
              f"{effects['charges'].total()} charges, {effects['shipments'].total()} shipments; the stock is whole")

"""The embedded Shop by the commands of its guide. Argument: the program `drom`, with shop-payments beside it."""
import contextlib
import json
import sqlite3
import subprocess
import sys
import unittest
from pathlib import Path

from service import data_folder

RUN = Path(__file__).resolve().parents[2] / "examples/shop/run"
sys.path.append(str(RUN))
from load import Load  # noqa: E402
from processes import Failure, wait_until  # noqa: E402
from shop import Shop  # noqa: E402

PROGRAM = ""
ORDER = {"customer": "<b>${body}</b> {{x}} 'ä\"", "item": "tea", "quantity": 2}


class EmbeddedShop(unittest.TestCase):
    def setUp(self):
        link = Path(self.enterContext(data_folder()), "shop")
        self.command = [sys.executable, "-Bu", RUN, "--programs", Path(PROGRAM).parent, "--link", link]
        self.owner = self.enterContext(subprocess.Popen([*self.command, "--embedded", "--port", "0"], stdout=subprocess.PIPE, text=True))
        self.addCleanup(self.owner.terminate)
        self.assertIn("Ctrl-C ends it.\n", self.owner.stdout)
        self.shop = Shop(link.resolve())
        self.say("start orders -D attemptTimeout=20s -D totalTimeout=25s")

    def say(self, words):
        return subprocess.check_output([*self.command, *words.split()], text=True)

    def test_the_commands(self):
        for verb, state in (("freeze", "frozen"), ("start", "running"), ("stop", "stopped"), ("start", "running")):
            self.say(f"{verb} payments")
            wait_until(state, lambda state=state: f"payments   {state}" in self.say("status"))
        self.assertRegex(self.say("load --orders 6 --clients 3"), r"confirmed +6 ")
        self.assertRegex(self.say("saga status"), r"completed +6")
        self.assertIn("payments", self.say("breaker list"))
        self.assertRegex(self.say("outbox status"), r"dead +0")
        self.say("stop")
        self.assertEqual(self.owner.wait(), 0)
        self.assertEqual((self.shop.request("orders", "/orders")[0], self.shop.folder.exists()), (0, False))

    def test_orders(self):
        def order(key, **changes):
            status, body = self.shop.request("gateway", "/orders", ORDER | changes, key)
            return json.loads(body)["saga"] if status == 200 else status

        self.assertEqual([order("a"), order("a"), order("a", quantity=3)], ["completed", "completed", 422])
        self.assertEqual([order("b", quantity=-1), order("c", item="camel"), order("")], [400] * 3)
        self.assertEqual([order("d", item="saddle"), order("e", item="saddle")], ["completed", "compensated"])
        shown = {path: self.shop.request("gateway", "/" + path)[1] for path in ("", "orders", "revenue", "stock")}
        self.assertIn("<h1>", shown[""])
        self.assertEqual([row["customer"] for row in json.loads(shown["orders"])], [ORDER["customer"]] * 3)
        self.assertEqual(json.loads(shown["revenue"]), {"charges": 2, "amount": 508})
        self.assertEqual([row["available"] for row in json.loads(shown["stock"])], [99998, 100000, 1])

    def test_an_action_that_comes_after_its_compensation_is_refused(self):
        late = ORDER | {"id": "late", "amount": 8}
        for service, undo, do in (("payments", "/refunds", "/charges"), ("warehouse", "/releases", "/reservations")):
            self.assertEqual([self.shop.request(service, path, late, path)[0] for path in (undo, do, undo)], [200, 422, 200])
        self.assertEqual(self.shop.query("payments", "SELECT amount, state FROM charges"), [(0, "void")])
        self.assertEqual(self.shop.column("warehouse", "SELECT available FROM stock WHERE item = 'tea'"), [100000])

    def test_the_audit_finds_planted_faults(self):
        load = Load(self.shop)
        load.place("planted", 2)
        load.audit()
        for database, fault, found in (("warehouse", "UPDATE stock SET available = available - 1", "available"),
                                       ("shipping", "INSERT INTO shipments SELECT * FROM shipments", "shipments"),
                                       ("payments", "UPDATE charges SET state = 'refunded'", "charges"),
                                       ("orders", "DELETE FROM orders", "each order")):
            with contextlib.closing(sqlite3.connect(self.shop.folder / database, timeout=60)) as connection:
                connection.executescript(fault)
            self.assertRaisesRegex(Failure, found, load.audit)


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()

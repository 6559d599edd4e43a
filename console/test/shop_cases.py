"""An operator's day on the running Shop."""
import signal

from browser import PROGRAM, BrowserCase, expect
from experiments import PATIENT, SHORT_BREAK
from processes import wait_until
from shop import Shop

LONG_NAME = "Augusta Ada King, Countess of Lovelace, née Byron"


class OnTheShop(BrowserCase):
    @classmethod
    def setUpClass(cls):
        cls.shop = Shop.create("embedded", PROGRAM.parent)
        cls.shop.detached = False
        cls.addClassCleanup(cls.shop.close)
        cls.shop.open()

    def order(self, customer):
        """On the Shop's own page, which stays open. Returns the order's card."""
        self.front = self.context.new_page()
        self.front.goto(self.shop.page())
        self.front.get_by_label("Customer").fill(customer)
        self.button("Order", self.front).click()
        return self.front.get_by_role("listitem").filter(has_text=customer)

    def shipments(self, order):
        return self.shop.column("shipping", "SELECT id FROM shipments").count(order)

    def test_an_order_waits_for_frozen_payments_and_ends_after_the_thaw(self):
        self.shop.restart("orders", SHORT_BREAK)
        self.shop.process("payments").send(signal.SIGSTOP)
        self.addCleanup(self.shop.start, "payments")
        card = self.order("Charles")
        order = card.get_by_role("link").inner_text()
        expect(self.front.get_by_text("stop broker")).to_be_hidden()

        self.page.goto(self.shop.console("orders"))
        self.search(order)
        saga = self.card("Where it is stored")
        expect(saga).to_contain_text("compensating")
        waits = saga.locator(".wait")
        expect(waits).to_contain_text("the compensation of step 'charge'")
        expect(waits).to_contain_text(f"127.0.0.1:{self.shop.ports['payments']}/refunds")
        self.page.get_by_label("Failures only").click()
        expect(self.card("History").get_by_role("row").filter(has_text="/charges").first).to_contain_text("failed")
        expect(card).to_contain_text("/charges")

        self.shop.start("payments")
        expect(self.page.get_by_role("status")).to_contain_text("Ended as compensated")
        expect(waits).to_be_hidden()
        expect(saga.get_by_role("list", name="Steps").get_by_role("listitem")).to_contain_text(["compensated"] * 3)
        self.assertEqual(self.shop.query("orders", f"SELECT state FROM orders WHERE id = '{order}'"), [("cancelled",)])
        self.assertEqual(self.shipments(order), 0)

    def test_a_parked_event_is_mended_and_ships_once(self):
        self.shop.restart("orders", PATIENT)
        card = self.order(LONG_NAME)
        order = card.get_by_role("link").inner_text()
        expect(card).to_contain_text("$.customer")

        self.page.goto(self.shop.console("orders"))
        self.card("Needs attention").get_by_role("link", name="1 parked in outbox events").click()
        self.page.get_by_role("link", name="$.customer").click()
        self.button("Edit").click()
        body = self.dialog.get_by_label("Body")
        body.fill(body.input_value().replace(LONG_NAME, "Ada Lovelace"))
        self.assertEqual(self.shipments(order), 0)
        self.confirm("Save and retry", "the name did not fit the label")
        self.finish("1 of 1 changed")
        expect(self.page.get_by_text("Nothing is dead or parked")).to_be_visible()
        expect(self.front.locator("#shipped")).to_contain_text(order)
        status = f"SELECT status FROM outbox_events WHERE key = '{order}'"
        wait_until("the event is marked", lambda: self.shop.column("orders", status) == ["sent"])
        self.assertEqual(self.shipments(order), 1)

        with self.context.expect_page() as opened:
            card.get_by_role("link").click()
        self.page = opened.value
        expect(self.page.get_by_role("heading", level=1)).to_have_text(order)
        expect(self.page.get_by_text("Read only")).to_be_visible()
        history = self.card("History").get_by_role("row")
        expect(history).to_contain_text(["order.json", "place", "INSERT INTO orders", "reserve", "/reservations", "charge", "/charges",
                                         "outbox:events", "$.customer", "INSERT INTO shipments"])
        self.assertEqual([history.filter(has_text=text).count() for text in ("$.customer", "INSERT INTO shipments")], [1, 1])
        self.page.get_by_role("link", name="Outbox events").click()
        expect(self.page.get_by_role("figure").filter(has_text="Original")).to_contain_text(LONG_NAME)
        expect(self.card("Events").get_by_role("row").filter(has_text="Grace")).to_contain_text("the name did not fit the label")

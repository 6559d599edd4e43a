"""The customers' page for webhooks, and what the console shows of their endpoints."""
import json
import os
import sys
from pathlib import Path

from browser import PROGRAM, BrowserCase, expect
from service import free_port

sys.path.append(str(Path(__file__).resolve().parents[2] / "src/connectors/webhook/test"))
from customer_rig import Rig  # noqa: E402

MARKUP = "<img src=x onerror=alert(1)>"
TOKEN = "write+0123456789/abcdef="


class Webhooks(BrowserCase):
    def setUp(self):
        super().setUp()
        self.rig, self.port = self.enterContext(Rig(PROGRAM, "sqlite", hooks='retrySchedule: "50ms", eventTypes: types.json')), free_port()
        types = {"order.paid": {"description": MARKUP, "example": {"note": MARKUP}}, "order.sent": "The parcel has left the warehouse."}
        (self.rig.folder / "types.json").write_text(json.dumps(types))
        self.rig.start(**{"drom.management.port": self.port, "drom.management.token": TOKEN})

    def look(self, name):
        self.assertEqual(self.page.locator("main img, dialog img, main pre b").count(), 0)
        if folder := os.environ.get("DROM_SCREENSHOTS"):
            self.page.screenshot(path=f"{folder}/{name}.png")

    def link(self, **body):
        return self.rig.ask("POST", "/hooks/api/customers/acme/links", body)[1]["url"]

    def test_a_customer_adds_an_endpoint_and_resends(self):
        self.rig.insert_endpoint("other", "theirs")
        self.page.goto(self.link())
        self.button("Add an endpoint").click()
        self.dialog.get_by_label("URL").fill("example.com")
        self.dialog.get_by_label("Description").fill(MARKUP)
        self.dialog.get_by_label("Further headers").fill("X-Token: mine")
        self.button("Save").click()
        expect(self.dialog.get_by_role("alert")).to_contain_text("url must begin with https://")
        self.dialog.get_by_label("URL").fill(self.rig.endpoints.url + "/in")
        self.look("portal-add")
        self.button("Save").click()
        expect(self.card("Endpoint")).to_contain_text(MARKUP)
        self.button("Send a test").click()
        self.button("Send", self.dialog).click()
        expect(self.dialog).to_contain_text("<b>thanks</b>")
        self.button("Close").click()

        self.rig.endpoints.answers["/in"] = 400
        self.rig.insert_events([("acme", "k", MARKUP, MARKUP)])
        self.card("Deliveries").get_by_role("button", name="given up").click()
        expect(self.dialog).to_contain_text(f'"{MARKUP}"')
        self.look("portal-attempt")
        self.rig.endpoints.answers["/in"] = 200
        self.button("Send again").click()
        expect(self.card("Deliveries").get_by_text("delivered")).to_have_count(2)
        self.look("portal-endpoint")
        self.assertEqual((self.rig.endpoints.taken("/in")[-1], self.rig.endpoints.requests["/in"][-1].headers["X-Token"]), (MARKUP, "mine"))

        self.button("Send failed again").click()
        self.dialog.get_by_label("given up since").fill("2020-01-01T00:00")
        self.button("Send again").click()
        expect(self.page.get_by_role("status")).to_have_text("0 events will be sent again.")
        self.button("Secret").click()
        self.button("Replace it").click()
        expect(self.dialog).to_contain_text("The secret before it works until")
        self.button("Close").click()
        self.button("Pause").click()
        expect(self.button("Resume")).to_be_visible()
        self.button("Delete").click()
        self.button("Delete", self.dialog).click()
        expect(self.card("Endpoints")).to_contain_text("Add a URL")
        self.page.goto(self.link(validFor="0s"))
        expect(self.page.get_by_role("alert")).to_contain_text("This link has expired")

    def test_a_customer_chooses_types_logs_in_searches_and_meets_a_lock(self):
        self.page.goto(self.link(returnUrl=self.rig.endpoints.url + "/settings"))
        self.button("Add an endpoint").click()
        self.dialog.get_by_label("URL").fill(self.rig.endpoints.url + "/in")
        self.dialog.get_by_label("order.paid").check()
        self.dialog.get_by_text("Example").click()
        self.dialog.get_by_label("Login at your server").select_option("basic")
        self.dialog.get_by_label("User name", exact=True).fill("me")
        self.dialog.get_by_label("Password", exact=True).fill("pw")
        self.look("portal-catalogue")
        self.button("Save").click()
        self.button("Change").click()
        expect(self.dialog.get_by_label("order.paid")).to_be_checked()
        self.dialog.get_by_label("Further event types").fill("invoice.*")
        self.button("Save").click()
        expect(self.dialog.get_by_role("alert")).to_contain_text("there is no event type 'invoice.*'")
        self.dialog.get_by_label("Further event types").fill("")
        self.button("Save").click()
        self.button("Send a test").click()
        self.dialog.get_by_label("Event").select_option("order.paid")
        self.button("Send", self.dialog).click()
        expect(self.dialog).to_contain_text(f"POST {self.rig.endpoints.url}/in")
        self.button("Close").click()
        (request,) = self.rig.endpoints.requests["/in"]
        self.assertEqual((json.loads(request.body), request.headers["Authorization"]), ({"note": MARKUP}, "Basic bWU6cHc="))

        self.rig.insert_events([("acme", f"order-{n}", "order.paid", n) for n in (7, 8)])
        expect(self.card("Deliveries").get_by_text("delivered")).to_have_count(3)
        self.page.get_by_label("Search by event").fill("order-7")
        self.page.get_by_label("Search by event").press("Enter")
        expect(self.card("Deliveries").get_by_text("delivered")).to_have_count(1)
        self.rig.sql("UPDATE drom_hooks_endpoints SET state = 'paused', rate_limit = 5, locked = 1")
        expect(self.button("Resume")).to_be_disabled()
        self.look("portal-locked")
        expect(self.page.get_by_role("link", name="Back to the application")).to_have_attribute("href",
                                                                                                self.rig.endpoints.url + "/settings")

    def test_the_console_shows_failing_endpoints(self):
        self.rig.endpoints.answers["/acme/one"] = 503
        self.rig.insert_endpoint("acme", MARKUP, url=self.rig.endpoints.url + "/acme/one")
        self.rig.insert_events([("acme", "order-7", "t", 1)])
        self.page.goto(f"http://127.0.0.1:{self.port}/#/?token={TOKEN}")
        self.card("Needs attention").get_by_role("link", name="1 retrying in webhook endpoints hooks").click()
        expect(self.page.get_by_role("row", name=f"acme/{MARKUP}")).to_contain_text("the endpoint answered 503")
        self.look("console-endpoints")
        self.search("order-7")
        expect(self.page.get_by_role("main")).to_contain_text("Ended as failed in webhooks hooks")
        self.look("console-timeline")
        self.assertEqual(self.rig.node.request("/hooks/page", port=self.port)[0] // 100, 4)

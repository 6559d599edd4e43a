"""Logging in, the states of the process, routes, replays, and the use by keyboard and on a telephone."""
import os
from urllib.parse import quote

from browser import PROGRAM, expect
from desk import READER, TOKEN, DeskCase
from rig import Process


class Pages(DeskCase):
    def test_a_saga_offers_what_it_can_take(self):
        self.start()
        self.send("/visa?key=v1", "torn")
        self.open(f"item?store=saga:sagas&id={self.sql('SELECT id FROM drom_saga')[0][0]}")
        actions = self.page.locator(".actions button")
        expect(actions).to_have_text(["Signal", "Compensate", "Abandon"])
        self.button("Signal").click()
        self.dialog.get_by_label("Body").fill("no")
        self.confirm("Send the signal")
        self.finish("1")
        expect(actions).to_have_text(["Retry", "Edit", "Abandon"])
        self.assertEqual(self.sql("SELECT status, last_error FROM drom_saga"), [("compensating", "rejected because: the consul says no")])
        self.sql("UPDATE drom_saga SET status = 'compensation_failed', wake_at = NULL, runner = NULL, version = version + 1")
        expect(self.page.get_by_text("compensation_failed")).to_be_visible()
        expect(actions).to_have_text(["Retry", "Edit", "Abandon"])

    def test_a_guess_is_listed_and_needs_no_attention(self):
        self.start()
        self.assertEqual(self.service.request("POST", "/in/parcels", b"without a key")[0], 400)
        self.open("")
        expect(self.card("Guesses")).to_contain_text("The key is missing")
        expect(self.card("Guesses")).to_contain_text("desk.yaml:")
        expect(self.page.get_by_text("Nothing needs attention")).to_be_visible()

    def test_a_stall_needs_attention_after_the_limit_of_its_route(self):
        routes = self.folder / "stalled.yaml"
        fail = "steps: [ throwException: { exceptionType: transient, message: <b>away } ]"
        routes.write_text("- from: { uri: 'platform-http:/hello', steps: [ log: hello ] }\n" + "".join(
            f"- route: {{ id: {name}, from: {{ uri: 'timer:{name}?period=200', {fail} }} }}\n" for name in ("quick", "patient")))
        (self.folder / "application.properties").write_text("drom.stallAfter=off\ndrom.stallAfter.quick=1s\n")
        self.start(routes, history=False)
        self.open("")
        expect(self.card("Needs attention")).to_contain_text("Route quick is stalled")
        expect(self.card("Needs attention")).to_contain_text("Last error: <b>away")
        expect(self.card("Needs attention")).not_to_contain_text("Route patient is stalled")

    def test_from_the_login_to_a_process_that_is_gone_and_back(self):
        self.start()
        self.bury(1)
        self.page.goto(self.url + "#/dead-letters")
        self.page.get_by_label("Token").fill("not-the-token-of-this-one")
        self.button("Log in").click()
        expect(self.page.get_by_role("alert")).to_contain_text("does not accept that token")
        self.page.get_by_label("Token").fill(READER)
        self.button("Log in").click()
        expect(self.page.get_by_text("Read only")).to_be_visible()
        expect(self.button("Retry all")).to_be_disabled()
        self.page.goto(f"{self.url}#token={TOKEN}")
        expect(self.page).to_have_url(self.url + "#/")
        self.page.reload()
        self.visit("Dead letters")
        expect(self.button("Retry all")).to_be_enabled()
        self.assertNotIn(TOKEN, self.page.evaluate("JSON.stringify(localStorage) + document.cookie"))
        self.service.kill()
        expect(self.page.get_by_role("alert")).to_contain_text("The process does not answer")
        expect(self.card("By cause")).to_contain_text("the parcel is torn")
        self.start()
        expect(self.page.get_by_role("alert")).to_be_hidden()
        self.button("Log out").click()
        self.page.reload()
        expect(self.page.get_by_role("heading")).to_have_text("You are not logged in")

    def test_stored_work_is_repaired_while_no_engine_runs(self):
        self.start()
        self.bury(1)
        self.service.terminate()
        console = self.enterContext(Process([PROGRAM, "console", "--url", self.folder / "desk.db", "--port", "0"],
                                            self.folder / "console.log", env=os.environ | {"XDG_RUNTIME_DIR": str(self.folder)}))
        self.page.goto(console.until_match(r"console: (\S+)\n")[1])
        expect(self.page.get_by_text("No engine runs here")).to_be_visible()
        self.visit("Routes")
        expect(self.page.get_by_text("drom run --console")).to_be_visible()
        self.visit("Dead letters")
        self.button("Retry all").click()
        self.confirm("Retry 1 item")
        self.finish("1 of 1 changed")
        self.assertEqual(self.sql("SELECT status FROM outbox_parcels"), [("due",)])

    def test_a_flow_shows_slow_and_failing_steps_and_a_tap_ends_by_itself(self):
        self.start()
        self.open("route?id=slow")
        expect(self.card("Flow").get_by_role("link")).to_contain_text(["from", "delay", "filter", "to"])
        self.send("/slow")
        expect(self.card("Flow").get_by_role("link", name="delay")).to_contain_text("slow")
        self.open("route?id=parcels")
        self.card("Flow").get_by_role("link", name="throwException").click()
        expect(self.card("Step throwException")).to_be_visible()
        self.button("Start a tap").click()
        expect(self.button("Stop the tap")).to_be_visible()
        self.send("/in/mail?key=other", "torn letter")
        self.sql("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 60) "
                 "INSERT INTO outbox_parcels (payload) SELECT 'torn box' FROM n")
        expect(self.card("Live tap")).to_contain_text("50 messages · the tap has ended")
        expect(self.card("Live tap").locator("summary")).to_contain_text(["torn box"] * 50)
        expect(self.card("Flow").get_by_role("link", name="throwException")).to_contain_text("60 errors")
        self.visit("Overview")
        expect(self.card("Needs attention")).to_contain_text("Route parcels has errors")

    def test_a_suspended_route_and_an_open_breaker_need_attention(self):
        self.start()
        self.open("route?id=parcels")
        self.button("Suspend").click()
        self.confirm("Suspend")
        expect(self.button("Resume")).to_be_visible()
        self.visit("Overview")
        self.button("Hold open").click()
        self.confirm("Hold open")
        expect(self.card("Needs attention").get_by_role("listitem")).to_contain_text(["supplier is held open", "parcels is suspended"])
        self.page.get_by_role("link", name="Route parcels is suspended").click()
        self.button("Resume").click()
        self.confirm("Resume")
        self.send("/in/parcels?key=k", "box")
        self.until("SELECT body FROM got", [("box",)])

    def test_a_letter_of_a_dead_letter_table_gets_another_header_and_returns_to_its_route(self):
        self.start()
        self.send("/stamps?value=none", "letter")
        self.open("dead-letters")
        self.page.get_by_role("link", name="the stamp is missing").click()
        self.button("Edit").click()
        self.dialog.get_by_text("Headers").click()
        self.dialog.get_by_label("Value of header value").fill("70")
        self.confirm("Save and retry")
        self.finish("1 of 1 changed")
        self.until("SELECT who, body FROM got", [("70", "letter")])

    def test_a_key_with_the_marks_of_a_url_is_found_and_its_event_edited_twice(self):
        self.start()
        key = "a/b c+d&e=%2F#f?ü"
        self.send(f"/in/parcels?key={quote(key, safe='')}", "torn")
        self.until("SELECT key, status FROM outbox_parcels", [(key, "dead")])
        identity = self.sql("SELECT event_id, key, type FROM outbox_parcels")
        self.open()
        self.search(key)
        self.page.get_by_role("link", name="Outbox parcels").click()
        for body, status in (("still torn", "dead"), ("taped", "sent")):
            self.button("Edit").click()
            self.dialog.get_by_label("Body", exact=True).fill(body)
            self.confirm("Save and retry")
            self.finish("1 of 1 changed")
            self.until("SELECT CAST(payload AS TEXT), status FROM outbox_parcels", [(body, status)])
        self.page.reload()
        expect(self.page.locator("pre")).to_have_text(["taped", "torn", "still torn"])
        self.assertEqual(self.sql("SELECT event_id, key, type FROM outbox_parcels"), identity)
        self.assertEqual(self.sql("SELECT body FROM got"), [("taped",)])

    def test_a_replay_goes_to_one_subscriber(self):
        self.start()
        self.send("/in/news?key=a", "rain")
        self.send("/in/news?key=b", "sun")
        self.until("SELECT count(*) FROM got", [(4,)])
        self.open("store?store=outbox:news&phase=done&text=a")
        self.button("Replay all").click()
        self.dialog.get_by_label("Send again to").select_option("radio")
        self.confirm("Replay 1 item")
        self.finish("1 of 1 changed")
        self.until("SELECT who, body FROM got WHERE rowid > 4", [("radio", "rain")])

    def test_by_keyboard_in_both_themes_on_a_narrow_screen(self):
        self.start()
        self.bury(1)
        self.page.set_viewport_size({"width": 360, "height": 700})
        for page in ("", "routes", "route?id=accept", "sagas", "jobs", "timeline?q=p1", "item?store=outbox:parcels&id=1", "dead-letters"):
            self.open(page)
            expect(self.page.get_by_role("region").first).to_be_visible()
            expect(self.page.get_by_text("Loading…")).to_have_count(0)
            self.assertEqual(self.page.evaluate("document.documentElement.scrollWidth"), 360, page)
        self.button("Retry all").press("Enter")
        expect(self.dialog.get_by_label("Your name")).to_be_focused()
        self.page.keyboard.type("a/b")
        expect(self.dialog.get_by_label("Your name")).to_have_value("a/b")
        self.page.keyboard.press("Escape")
        expect(self.button("Retry all")).to_be_focused()
        self.assertEqual(self.sql("SELECT status FROM outbox_parcels"), [("dead",)])

        body, light, dark = self.page.locator("body"), "rgb(247, 247, 245)", "rgb(19, 20, 22)"
        expect(body).to_have_css("background-color", light)
        self.page.emulate_media(color_scheme="dark")
        expect(body).to_have_css("background-color", dark)
        self.button("Theme: system").press("Enter")
        self.page.reload()
        expect(self.button("Theme: light")).to_be_visible()
        expect(body).to_have_css("background-color", light)

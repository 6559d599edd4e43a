"""Flows, sagas and bodies as a person reads them."""
import json
import re

from browser import expect
from console_test import ROOT
from desk import DeskCase

BOOKING = ROOT / "examples/booking/booking.yaml"
PARCEL = "item?store=outbox:parcels&id=1"
INTERNAL = re.compile(r"(multicast|split|choice|loop|saga)\d|saga\.(result|event|start|end)|/action|/compensation|\b\d{17,20}\b")


class Reading(DeskCase):
    def open_parcel(self, body):
        self.start()
        self.send("/in/parcels?key=k", body)
        self.until("SELECT status FROM outbox_parcels", [("dead",)])
        self.open(PARCEL)

    def test_the_flow_of_the_booking_fits_and_has_each_compensation_below_its_step(self):
        self.start(BOOKING)
        self.open("route?id=book")
        flow = self.card("Flow")
        expect(flow.locator(".box b")).to_have_text(["from", "saga", "multicast", "split", "seat", "undo seat", "room", "undo room",
                                                     "choice", "wait", "remind", "sagaReject", "charge", "undo charge"])
        self.assertEqual(flow.locator(".flow").evaluate("view => view.scrollWidth - view.clientWidth"), 0)
        self.assertEqual(flow.locator(".compensation").count(), 3)
        self.assertEqual(flow.locator(".arrow").count(), 12)  # none leads to a compensation, or on from a rejection
        flow.get_by_role("link", name="undo seat").click()
        expect(self.card("Step sagaStep")).to_contain_text("undo seat")

    def test_a_loop_has_an_arrow_back_and_its_saga_shows_the_round(self):
        self.start(ROOT / "console/test/plan.yaml")
        self.send("/plan?key=p1")
        self.open("route?id=plan")
        flow = self.card("Flow")
        expect(flow.locator(".box b")).to_have_text(["from", "saga", "loop", "charge", "filter", "wait", "event", "goodbye"])
        self.assertEqual(flow.locator(".arrow[d*='H']").count(), 2)  # from the wait, and from the filter that skips it
        self.open(f"item?store=saga:sagas&id={self.sql('SELECT id FROM drom_saga')[0][0]}")
        expect(self.card("State")).to_contain_text("the signal 'paid' or the signal 'cancel', in round 3 of 12")
        self.assertNotRegex(self.page.get_by_role("main").inner_text(), INTERNAL)

    def test_the_search_takes_a_part_of_a_key_in_any_case(self):
        self.start()
        for key in ("T-2003", "T-2004"):
            self.send("/in/parcels?key=" + key, "box")
        self.open()
        self.search("t-200")
        expect(self.card("Similar keys").get_by_role("link")).to_have_text(["T-2003", "T-2004"])
        self.page.get_by_role("searchbox").fill("2004")
        self.page.keyboard.press("Enter")
        expect(self.page.get_by_role("heading", level=1)).to_have_text("T-2004")
        expect(self.card("Where it is stored")).to_contain_text("parcels")

    def test_no_page_of_a_booking_has_an_internal_name(self):
        self.start(BOOKING)
        self.send("/trips", '{"id":"t1","legs":["OSL"],"total":300}')
        main = self.page.get_by_role("main")
        self.open()
        expect(self.card("Processes")).to_contain_text("saga:sagas")
        self.assertNotRegex(main.inner_text(), INTERNAL)
        self.search("t1")
        expect(self.card("History")).to_contain_text("charge sagaStep")
        self.assertNotRegex(main.inner_text(), INTERNAL)
        self.page.get_by_role("link", name="Saga service sagas").click()
        expect(self.card("Events")).to_contain_text("result")
        self.assertNotRegex(main.inner_text(), INTERNAL)

    def test_a_saga_has_one_count_of_attempts(self):
        self.start()
        self.send("/visa?key=v1", "torn")
        self.open(f"item?store=saga:sagas&id={self.sql('SELECT id FROM drom_saga')[0][0]}")
        self.button("Compensate").click()
        self.confirm("Compensate 1 item")
        self.finish("1 of 1 changed")
        expect(self.card("State")).to_contain_text(re.compile(r"the next attempt of the compensation.*Attempts so far[2-9]"))
        self.assertNotRegex(self.page.get_by_role("main").inner_text(), r"attempt \d|\d attempts")

    def test_json_is_indented_and_keeps_its_tokens(self):
        body = r'{"z":9007199254740993,"1":[1.10,{ }],"z":"torn, \"{a}\": \\"}'
        self.open_parcel(body)
        lines = ["{", '  "z": 9007199254740993,', '  "1": [', "    1.10,", "    {}", "  ],", r'  "z": "torn, \"{a}\": \\"', "}"]
        self.assertEqual(self.page.locator("pre").text_content(), "\n".join(lines))
        self.button("Show as stored").click()
        expect(self.page.locator("pre")).to_have_text(body)

    def test_the_editor_warns_of_broken_json_and_saves_it_all_the_same(self):
        self.open_parcel('{"box":"torn"}')
        self.button("Edit").click()
        self.button("Format").click()
        field, warning = self.dialog.get_by_label("Body"), self.dialog.get_by_text("This is not valid JSON")
        expect(field).to_have_value('{\n  "box": "torn"\n}')
        expect(warning).to_be_hidden()
        field.fill('"box":"whole"}')
        expect(warning).to_be_visible()
        self.confirm("Save and retry")
        self.until("SELECT body FROM got", [('"box":"whole"}',)])

    def test_a_cause_shows_json_as_words(self):
        self.start()
        self.bury(1, 'POST /a answered 422: {"error":{"message":"no street, or no town","fields":["street","town"]}}')
        self.open("dead-letters")
        expect(self.card("By cause")).to_contain_text("answered 422: error: message: no street, or no town, fields: ")

    def test_a_direction_control_is_marked_and_survives_an_edit(self):
        self.open_parcel("torn \u202e box")
        expect(self.page.locator("pre")).to_have_text("torn ⟨U+202E⟩ box")
        self.button("Edit").click()
        field = self.dialog.get_by_label("Body")
        expect(field).to_have_value("torn ⟨U+202E⟩ box")
        field.fill("whole ⟨U+202E⟩ box")
        self.confirm("Save and retry")
        self.until("SELECT body FROM got", [("whole \u202e box",)])
        self.send("/in/mail?key=k", "\u202eBaker Street")
        self.open("dead-letters")
        expect(self.card("By cause")).to_contain_text("nobody lives at ⟨U+202E⟩Baker Street")

    def test_of_a_large_body_only_the_part_in_sight_is_laid_out(self):
        content = [{"number": number, "state": "torn 🐪"} for number in range(24_000)]
        self.open_parcel(json.dumps(content, ensure_ascii=False))
        body = self.page.locator("pre")
        self.assertEqual(json.loads(body.text_content()), content)
        expect(body.locator("span").last).to_have_css("content-visibility", "auto")

"""One Chromium for all cases. A case fails on a script error, a breach of the page's policy, or a request to another host."""
import atexit
import functools
import os
import shutil
import unittest
from pathlib import Path

from playwright.sync_api import expect, sync_playwright

PROGRAM = Path(os.environ["DROM_PROGRAM"])
PATIENCE_MS = 90_000


@functools.cache
def chromium():
    playwright = sync_playwright().start()
    atexit.register(playwright.stop)
    expect.set_options(timeout=PATIENCE_MS)
    return playwright.chromium.launch(executable_path=shutil.which("chromium-headless-shell"), args=["--disable-gpu", "--disable-lcd-text"])


def new_context(**options):
    context = chromium().new_context(**{"viewport": {"width": 1280, "height": 800}, "timezone_id": "UTC"} | options)
    context.set_default_timeout(PATIENCE_MS)
    return context


class BrowserCase(unittest.TestCase):
    def setUp(self):
        self.context = new_context()
        self.faults, self.requests = [], []
        self.context.on("weberror", lambda error: self.faults.append(str(error.error)))
        self.context.on("console", lambda line: "Content Security Policy" in line.text and self.faults.append(line.text))
        self.context.on("request", lambda request: self.requests.append(request.url))
        self.page = self.context.new_page()
        self.addCleanup(self.context.close)

    def tearDown(self):
        self.assertEqual(self.faults, [])
        self.assertEqual([url for url in self.requests if not url.startswith("http://127.0.0.1:")], [])

    def button(self, name, within=None):
        return (within or self.page).get_by_role("button", name=name, exact=True)

    def card(self, title):
        return self.page.get_by_role("region", name=title, exact=True)

    def visit(self, title):
        self.page.get_by_role("navigation", name="Pages", exact=True).get_by_role("link", name=title).click()

    def search(self, text):
        """By the keyboard alone."""
        expect(self.page.get_by_role("searchbox")).to_be_visible()
        self.page.get_by_role("main").focus()
        self.page.keyboard.press("/")
        self.page.keyboard.type(text + "\n")
        expect(self.page.get_by_role("heading", level=1)).to_have_text(text)

    @property
    def dialog(self):
        return self.page.get_by_role("dialog")

    def confirm(self, button, reason="a test"):
        self.dialog.get_by_label("Your name").fill("Grace")
        self.dialog.get_by_label("Reason").fill(reason)
        self.button(button, self.dialog).click()

    def finish(self, outcome):
        expect(self.dialog).to_contain_text(outcome)
        self.button("Close", self.dialog).click()

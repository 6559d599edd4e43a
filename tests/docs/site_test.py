"""Builds the site of the manual, and uses it from a folder in Chromium, without a network. Argument: the program `drom`."""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from urllib.parse import urlencode

from pages import PAGES, ROOT, files
from questions import unanswered
from with_packages import missing, run_python


class Site(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        subprocess.run([ROOT / "tools/site/build.sh", cls.site], check=True)

    def test_search_and_navigation_need_no_network(self):
        from browser import expect, new_context

        page, requests = new_context().new_page(), []
        page.on("request", lambda request: requests.append(request.url))
        page.goto((self.site / "index.html").as_uri())
        expect(page.get_by_role("heading", level=1)).to_contain_text("Dromedary")
        expect(page.locator("article pre").first).to_contain_text("from:")
        for words, title in (("debounce", "Debounce"), ("dead letter queue", "Dead letter queue"), ("E0505", "Configuration errors"),
                             ("deduplication cleanup how long", "the inbox")):  # no page has all these words
            page.get_by_placeholder("Search").fill(words)
            page.keyboard.press("Enter")
            page.locator("ol.search a").first.click()
            expect(page.get_by_role("heading", level=1)).to_contain_text(title)
        self.assertLess(page.locator(".sidebar-tree a:visible").count(), 70)
        expect(page.locator(".sidebar-tree").get_by_role("link", name="Kafka", exact=True)).to_be_hidden()
        page.locator(".sidebar-tree").get_by_role("link", name="Tutorial").click()
        expect(page).to_have_url(re.compile("guide/tutorial.html"))
        self.assertEqual([url for url in requests if not url.startswith(("file:", "data:"))], [])

    def open(self, path, **options):
        from browser import new_context

        page = new_context(**options).new_page()
        page.goto(f"{self.site.as_uri()}/{path}")
        return page

    def test_the_questions_of_users_are_answered_by_the_first_results(self):
        page = self.open("search.html")

        def results(words):
            page.goto(f"{self.site.as_uri()}/search.html?{urlencode({'q': words})}")
            return [link.get_attribute("href").partition(".html")[0] for link in page.locator("ol.search a").all()]

        self.assertEqual(unanswered(results), [])

    def test_a_result_has_an_excerpt_and_leads_to_its_section(self):
        page = self.open("search.html?q=<b>how+many+attempts+a+message+has")
        self.assertIn("<b>how", page.locator("#search-status").inner_text())
        first = page.locator("ol.search li").first
        self.assertIn("attempt", " ".join(first.locator("p mark").all_inner_texts()).lower())
        first.locator("a").click()
        self.assertTrue(page.locator(":target > h2").inner_text().startswith("How many attempts"))

    def test_tables_fit_and_code_keeps_its_lines(self):
        too_wide = "all => all.filter(it => it.getBoundingClientRect().right > innerWidth || it.scrollWidth > it.clientWidth + 1).length"
        paths = "reference/components/outbox", "reference/errors", "guide/limits", "guide/settings", "guide/attempts", "guide/errors"
        for width in 1280, 390:
            for path in paths:
                with self.subTest(width=width, page=path):
                    page = self.open(f"docs/{path}.html", viewport={"width": width, "height": 800})
                    self.assertGreater(page.locator(".table-wrapper").count(), 0)
                    self.assertEqual(page.locator("html, .table-wrapper").evaluate_all(too_wide), 0)
            self.assertEqual(page.locator("pre").first.evaluate("code => getComputedStyle(code).whiteSpace"), "pre")

    def test_code_is_copied_as_it_is_written(self):
        page = self.open("docs/recipes/debounce.html", permissions=["clipboard-read"])
        page.locator("button.copybtn").first.click()
        written = files(ROOT / "docs/recipes/debounce.md")["debounce.yaml"]
        self.assertEqual(page.evaluate("navigator.clipboard.readText()").strip(), written.strip())

    def test_no_page_is_left_out(self):
        left_out = [page for page in PAGES if not (self.site / page.relative_to(ROOT)).with_suffix(".html").exists()]
        self.assertEqual(left_out, [ROOT / "README.md"])  # the site has a first page of its own

    def test_llms_txt_leads_to_markdown(self):
        paths = re.findall(r"^- \[.+?\]\((.+?)\): \S", (self.site / "llms.txt").read_text(), re.MULTILINE)
        self.assertIn("docs/recipes/debounce.md", paths)
        self.assertEqual([path for path in paths if not (self.site / path).read_text().startswith("# ")], [])


if __name__ == "__main__":
    if "DROM_PROGRAM" in os.environ:
        unittest.main(verbosity=2)
    if not shutil.which("chromium-headless-shell"):
        sys.exit(missing("the package chromium-headless-shell"))
    sys.exit(run_python(ROOT / "console/test", sys.argv[1], Path(__file__).resolve(), paths=[ROOT / "console/test"]))

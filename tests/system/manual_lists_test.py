"""Pages that list things are complete: the C++ API against include/drom, the incidents against the alert rules, the settings
against the source."""
import re
import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
INCLUDE = ROOT / "include/drom"
API = (ROOT / "docs/guide/cpp-api.md").read_text()
TYPE = re.compile(r"^(?:class|struct|enum class) (?:\[\[nodiscard\]\] )?(\w+)(?: final)?(?: : [^{;]+)? \{", re.MULTILINE)


def code(header):
    return re.sub(r"namespace [\w:]*cpp_detail \{(?s:.*?)// namespace.*|//.*", "", (INCLUDE / header).read_text())


def names(text):
    """What is in code font and looks like a name or a call."""
    return set(re.findall(r"`(\w+)(?:\([^`]*\))?`", re.sub(r"\[[^]]*\]\([^)]*\)", "", text)))


def rows():
    """{header: the text of its rows}. A row without a header belongs to the one above."""
    out = {}
    header = None
    for line in API.splitlines():
        if found := re.match(r"\| `([\w/]+\.hpp)`", line):
            header = found[1]
        elif not line.startswith("| |"):
            continue
        out[header] = out.get(header, "") + line + "\n"
    return out


def included(header):
    direct = re.findall(r'#include "drom/(.*)"', code(header))
    return {header}.union(*map(included, direct))


class CppApi(unittest.TestCase):
    headers = sorted(str(path.relative_to(INCLUDE)) for path in INCLUDE.rglob("*.hpp"))

    def test_it_lists_every_header_and_no_other(self):
        self.assertEqual(sorted([*rows(), "drom.hpp"]), self.headers)

    def test_it_marks_the_headers_that_need_an_include_of_their_own(self):
        marked = {header for header, text in rows().items() if "†" in text}
        self.assertEqual(marked, set(self.headers) - included("drom.hpp"))

    def test_it_names_every_type_at_its_header(self):
        for header, text in rows().items():
            with self.subTest(header):
                self.assertEqual(set(TYPE.findall(code(header))) - names(text), set())

    def test_the_names_at_a_header_are_in_it(self):
        every_type = {name for header in self.headers for name in TYPE.findall(code(header))}
        for header, text in rows().items():
            with self.subTest(header):
                self.assertEqual(names(text) - set(re.findall(r"\w+", code(header))) - every_type, set())

    def test_the_other_names_are_in_some_header(self):
        words = {word for header in self.headers for word in re.findall(r"\w+", code(header))}
        self.assertEqual(names(API) - words, set())


class Incidents(unittest.TestCase):
    def test_every_alert_has_a_place_and_no_other(self):
        alerts = re.findall(r"- alert: (\w+)", (ROOT / "packaging/monitoring/alerts.yml").read_text())
        page = (ROOT / "docs/guide/incidents.md").read_text()
        self.assertEqual(set(re.findall(r"`((?:[A-Z][a-z]+){2,})`", page)), set(alerts))


class Settings(unittest.TestCase):
    """Each text "drom.NAME" of the source is a setting unless it is known to be something else, so a new one cannot be overlooked."""
    # Headers and properties of messages, attributes of spans, names at brokers, and a file.
    OTHER = """EvaluationAborted aliases attempt batch bodyForm callId caught claims column columnTypes contentEncoding data_source
        endpoint envelope error eventId event_id event_type exact failed_at file. format. forwardsAll header headerTypes heartbeat
        deliveryId firstKey holdsNoKey leases replay
        keptMethod key keyless laterPart letter letterRoute letterSource local lookUp. members messageId outbox outcome partKey query
        received release repeats requestId route sagaResult sagaShared sagaVariables schema.json seda setHeaders sourceGroup steering.
        step subscription. target tenant threadName trace withoutEnvelope writtenMethod"""
    # What the source compares names with, or puts names together from.
    BEGINNINGS = "hist history. http http. management management. resilience. run. stall vault."
    # The file that puts names together, the pattern of their ends, and their beginning.
    COMPOSED = [("history/settings.cpp", r'reader\.\w+\("(\w+)"', "drom.history."),
                ("net/http/server/server_settings.cpp", r'prefix \+ "\.(\w+)"', "drom.management."),
                ("net/http/server/server_settings.cpp", r'prefix \+ "\.(\w+File)"', "drom.http."),
                ("engine/run_limits.cpp", r'\bread\("(\w+)"', "drom.run.max"),
                ("engine/vaults.cpp", r'\+ "\.(\w+)"', "drom.vault.KIND.")]

    def in_source(self):
        files = [path for path in (ROOT / "src").rglob("*.[ch]pp") if not re.search(r"_test\.|/test/", str(path.relative_to(ROOT)))]
        texts = {name for path in files for name in re.findall(r'"(drom\.[\w.]+)"', path.read_text())}
        beans = set()
        for page in (ROOT / "docs/reference/beans").glob("*.md"):
            beans |= {page.stem, *re.findall(r"`(.+?)`", "".join(re.findall(r"^Also known as .*", page.read_text(), re.MULTILINE)))}
        known = {"drom." + name for name in f"{self.OTHER} {self.BEGINNINGS}".split()}
        composed = {beginning + end for file, pattern, beginning in self.COMPOSED
                    for end in re.findall(pattern, (ROOT / "src" / file).read_text())}
        for_one_route = {name + ".ID" for name in texts & {"drom.stallAfter"}}
        return (texts - beans - known) | composed | for_one_route

    def test_the_page_has_one_row_for_each_setting_and_no_other(self):
        page = (ROOT / "docs/guide/settings.md").read_text()
        listed = re.findall(r"^\| `(drom\.[\w.]+)` \| [^|]+ \| [^|]+ \|$", page, re.MULTILINE)
        self.assertCountEqual(listed, self.in_source(), "add the row to settings.md, or what is no setting to Settings.OTHER")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])

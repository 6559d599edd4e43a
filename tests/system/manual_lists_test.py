"""Pages that list things are complete: the C++ API against include/drom, the incidents against the alert rules."""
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


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])

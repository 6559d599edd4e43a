"""Python judges upper case, lower case and the comparisons that ignore case, for every character. Argument: the program `drom`.
The system's libunistring can have an earlier Unicode than Python, and then leaves the letters of later ones as they are."""
import json
import pathlib
import sys
import unicodedata
import unittest

from service import Service, data_folder

PROGRAM = ""
# Unicode has letters with case only in its first two planes.
CHARACTERS = [chr(code) for code in range(1, 0x20000) if not 0xD800 <= code <= 0xDFFF]
EXPRESSIONS = {
    "upper": "${uppercase(${body[a]})}",
    "upper-method": "${body[a].toUpperCase()}",
    "lower": "${lowercase(${body[a]})}",
    "lower-method": "${body[a].toLowerCase()}",
    "equal": "${${body[a]} =~ ${body[b]}}",
    "equal-method": "${body[a].equalsIgnoreCase(${body[b]})}",
    "contains": "${${body[a]} ~~ ${body[b]}}",
}


def is_old(text):
    return all(unicodedata.ucd_3_2_0.category(one) != "Cn" for one in text)


class LetterCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        data = cls.enterClassContext(data_folder())
        file = pathlib.Path(data, "routes.yaml")
        file.write_text(json.dumps([
            {"from": {"uri": f"platform-http:/{name}?maxBodySize=10000000",
                      "steps": [{"unmarshal": {"json": {}}}, {"setBody": {"json": {"result": text}}}, {"marshal": {"json": {}}}]}}
            for name, text in EXPRESSIONS.items()], indent=1))
        cls.service = Service([PROGRAM, "run", str(file), "-D", "drom.http.host=127.0.0.1", "-D", "drom.http.port={{port}}"], data)
        cls.addClassCleanup(cls.service.kill)

    def result(self, name, **fields):
        status, _, answer = self.service.request("POST", f"/{name}", json.dumps(fields), {"Content-Type": "application/json"})
        self.assertEqual(status, 200, answer)
        return json.loads(answer)["result"]

    def test_each_character_has_the_case_that_unicode_gives_it(self):
        for name, convert in ("upper", str.upper), ("upper-method", str.upper), ("lower", str.lower), ("lower-method", str.lower):
            results = self.result(name, a="\0".join(CHARACTERS)).split("\0")
            wrong = [(one, result) for one, result in zip(CHARACTERS, results, strict=True) if result != convert(one)]
            wrong = [(one, result) for one, result in wrong if result != one or is_old(one + convert(one))]
            self.assertEqual(wrong[:10], [], name)

    def test_a_sigma_at_the_end_of_a_word_is_final(self):
        self.assertEqual(self.result("lower", a="ΟΔΟΣ ΣΟΦΟΣ."), "οδος σοφος.")

    def test_a_comparison_ignores_case_and_nothing_else(self):
        pairs = [(one, other) for one in CHARACTERS for other in (one.upper(), one.lower()) if other != one and len(other) == 1
                 and is_old(one + other)]
        letters, counterparts = map("".join, zip(*pairs, strict=True))
        for name in "equal", "equal-method", "contains":
            for a, b, expected in [(letters, counterparts, True), ("ΟΔΟΣ", "οδος", True), ("İ", "i", True),
                                   ("ș", "ş", False), ("é", "E", False), ("straße", "STRASSE", False)]:
                self.assertIs(self.result(name, a=a, b=b), expected, (name, a[:20]))


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()

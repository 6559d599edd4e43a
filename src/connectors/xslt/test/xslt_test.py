"""Stylesheets behind an HTTP route, and those that do not load. Argument: the program `drom`."""
import concurrent.futures
import os
import select
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from service import Service

# Else the sanitizers abort where a sheet meets its limit of memory.
for variable in "ASAN_OPTIONS", "TSAN_OPTIONS":
    os.environ[variable] = os.environ.get(variable, "") + " allocator_may_return_null=1"

PROGRAM = ""


def sheet(root, top="", version="1.0"):
    return (f'<xsl:stylesheet version="{version}" xmlns:xsl="http://www.w3.org/1999/XSL/Transform" xmlns:exsl="http://exslt.org/common"'
            f' xmlns:dyn="http://exslt.org/dynamic" extension-element-prefixes="exsl dyn">{top}\n'
            f'<xsl:template name="t" match="/">\n{root}</xsl:template></xsl:stylesheet>')


TEXT = '<xsl:output method="text"/>'
COPY = '<xsl:copy-of select="."/>'
NESTED = '<xsl:for-each select="//*">' * 5 + "{}" + "</xsl:for-each>" * 5
SHEETS = {
    "copy": "\ufeff" + sheet(COPY),
    "latin": sheet(COPY, '<xsl:output encoding="ISO-8859-1"/>'),
    "html": sheet("<html><br/></html>"),
    "param": sheet('<xsl:value-of select="concat($who, $deep)"/>',
                   '<xsl:import href="lib/base.xsl"/><xsl:param name="who" select="1"/>' + TEXT),
    "lookup": '<!DOCTYPE a [<!ENTITY dash "-">]>' + sheet("""<xsl:value-of select="document('lib/codes.xml')"/>&dash;"""
                                                          """<xsl:value-of select="document('')/*/@version"/>""", TEXT),
    "numbers": sheet("""<t a="{{{sum(//n)}}}" b="{'}'}{1 div 10000000}"><xsl:value-of select="sum(//n)"/>|"""
                     """<xsl:copy-of select="/a/n * 2"/>|"""
                     """<xsl:value-of select="concat(-sum(//n) - 0.25, '|', substring(sum(//n), 2, 3), '|', 1 div 4)"/></t>""",
                     '<xsl:output omit-xml-declaration="yes"/>'),
    "flags": sheet("""<xsl:if test="$a">a</xsl:if><xsl:if test="$b = 'false'">b</xsl:if><xsl:value-of select="$a"/>""",
                   '<xsl:param name="a"/><xsl:param name="b"/>' + TEXT),
    "read": sheet('<xsl:copy-of select="document(string(/a))"/>'),
    "write": sheet('<exsl:document href="{/a}"><b/></exsl:document>'),
    "evaluate": sheet('<xsl:value-of select="dyn:evaluate(/a)"/>'),
    "stop": sheet('<xsl:message>early</xsl:message><xsl:message terminate="yes">no price</xsl:message>'),
    "wrong": sheet('<xsl:value-of select="$none"/>'),
    "endless": sheet('<xsl:call-template name="t"/>'),
    "doubling": sheet('<xsl:param name="s" select="name(*)"/><xsl:call-template name="t">'
                      '<xsl:with-param name="s" select="concat($s, $s)"/></xsl:call-template>'),
    "deep": sheet('<xsl:param name="n" select="1"/><xsl:if test="$n = 900">end</xsl:if><xsl:if test="$n != 900">'
                  '<xsl:call-template name="t"><xsl:with-param name="n" select="$n + 1"/></xsl:call-template></xsl:if>', TEXT),
    "sorted": sheet('<xsl:for-each select="/a/b"><xsl:sort select="count(//b[count(//b) > @n]) - @n" data-type="number"/>'
                    '<xsl:value-of select="@n"/>,</xsl:for-each>', TEXT),
    "extension": sheet("""<xsl:value-of select="count(exsl:node-set('a'))"/>""", TEXT),
    "asks": sheet("""<xsl:value-of select="function-available('exsl:node-set')"/>""", TEXT),
    "slow": sheet(NESTED.format("")),
    "huge": sheet(NESTED.format("x" * 4000)),
}
OPTIONS = {"latin": "?output=bytes", "slow": "?maxCpuTime=100ms", "huge": "?maxMemory=16MB", "doubling": "?maxMemory=16MB"}
ROUTE = """
- from:
    uri: rest:post:{0}
    steps:
      - setHeader: {{name: a, simple: {{expression: "${{header.flag}} ?: 'false'", resultType: boolean}}}}
      - setHeader: {{name: b, simple: "${{header.a}}"}}
      - doTry:
          steps: [to: "xslt:{0}.xsl{1}"]
          doCatch: [{{exception: [java.lang.Exception], steps: [setBody: {{simple: "failed: ${{exception.message}}"}}]}}]
"""


class Xslt(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory(suffix=" it's 100% ä")
        cls.addClassCleanup(folder.cleanup)
        cls.folder = Path(folder.name)
        (cls.folder / "lib").mkdir()
        files = {f"{name}.xsl": text for name, text in SHEETS.items()}
        files |= {"lib/base.xsl": sheet("", '<xsl:param name="deep"/>'), "lib/codes.xml": "<c>DE</c>", "secret.xml": "<s>hidden</s>",
                  "routes.yaml": "".join(ROUTE.format(name, OPTIONS.get(name, "")) for name in SHEETS)}
        for name, text in files.items():
            (cls.folder / name).write_text(text, encoding="utf-8")
        cls.service = Service([PROGRAM, "run", str(cls.folder / "routes.yaml"), "-D", "drom.http.host=127.0.0.1", "-D",
                               "drom.http.port={{port}}"],
                              folder.name)
        cls.addClassCleanup(cls.service.terminate)

    def post(self, name, body="<a/>", **headers):
        return self.service.request("POST", "/" + name, body, headers)[2]

    def refusal(self, text):
        (self.folder / "bad.xsl").write_text(text)
        (self.folder / "bad.yaml").write_text("- from: {uri: 'direct:a', steps: [to: 'xslt:bad.xsl']}")
        return subprocess.run([PROGRAM, "validate", self.folder / "bad.yaml"], capture_output=True, text=True, timeout=60,
                              check=False).stderr

    def test_inputs_in_other_encodings_give_the_same_result(self):
        for body in ("<a>é</a>".encode("utf-8-sig"), "<a>é</a>".encode("utf-16"),
                     b'<?xml version="1.0" encoding="ISO-8859-1"?><a>\xe9</a>'):
            self.assertEqual(self.post("copy", body).decode(), '<?xml version="1.0" encoding="UTF-8"?><a>é</a>')

    def test_the_output_has_its_encoding_and_method(self):
        self.assertEqual(self.post("latin", "<a>é€</a>".encode()), b'<?xml version="1.0" encoding="ISO-8859-1"?><a>\xe9&#8364;</a>')
        self.assertEqual(self.post("html").strip(), b"<html><br></html>")

    def test_headers_are_strings(self):
        self.assertEqual(self.post("param"), b"1")
        self.assertEqual(self.post("param", who="""count(/a) ' " """.strip(), deep="/a"), b"""count(/a) ' "/a""")

    def test_a_boolean_stays_one_unless_the_sheet_compares_it_with_a_text(self):
        self.assertEqual([self.post("flags", flag=flag) for flag in ("true", "false")], [b"atrue", b"bfalse"])

    def test_numbers_have_no_exponent(self):
        self.assertEqual(self.post("numbers", "<a><n>1500000000</n><n>1250000000</n></a>"),
                         b'<t a="{2750000000}" b="}0.0000001">2750000000|3000000000|-2750000000.25|750|0.25</t>')

    def test_the_charset_of_the_input_does_not_outlive_a_declaration_of_utf8(self):
        _, headers, answer = self.service.request("POST", "/copy", b"<a>\xe9</a>", {"Content-Type": "text/xml; charset=ISO-8859-1"})
        self.assertEqual(answer.decode(), '<?xml version="1.0" encoding="UTF-8"?><a>é</a>')
        self.assertNotIn("8859", str(headers))

    def test_files_are_those_of_load_time(self):
        codes = self.folder / "lib/codes.xml"
        self.addCleanup(codes.write_text, codes.read_text())
        codes.unlink()
        self.assertEqual(self.post("lookup"), b"DE-1.0")

    def test_a_message_reaches_no_file_and_no_server(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            url = f"http://127.0.0.1:{server.getsockname()[1]}/a"
            for name in ("secret.xml", url):
                self.assertIn(b"cannot read", self.post("read", f"<a>{name}</a>"))
            self.assertIn(b"cannot write", self.post("write", f"<a>{url}</a>"))
            self.assertIn(b"cannot write", self.post("write", f"<a>{(self.folder / 'out').as_uri()}</a>"))
            self.assertIn(b"not allowed", self.post("copy", f'<!DOCTYPE a [<!ENTITY e SYSTEM "{url}">]><a>&e;</a>'))
            self.assertIn(b"<a/>", self.post("copy", f'<!DOCTYPE a SYSTEM "{url}"><a/>'))
            self.assertIn("cannot read", self.refusal(sheet("", f'<xsl:include href="{url}"/>')))
            self.assertIn("external entity", self.refusal(f'<!DOCTYPE a [<!ENTITY e SYSTEM "{url}">]>' + sheet("&e;")))
            self.assertEqual(select.select([server], [], [], 0)[0], [])
        self.assertFalse((self.folder / "out").exists())
        self.assertIn(b"failed", self.post("evaluate", "<a>1</a>"))

    def test_errors_name_the_line(self):
        self.assertRegex(self.post("wrong"), rb"wrong.xsl line 3.*none")
        self.assertIn(b"stopped: no price", self.post("stop"))
        self.assertRegex(self.refusal(sheet('<xsl:value-of select="a["/>')), "bad.xsl line 3")
        self.assertRegex(self.refusal(sheet("<a>")), "bad.xsl:3")
        self.assertIn("is XSLT 3.0, and only 1.0", self.refusal(sheet("", version="3.0")))

    def test_work_is_bounded_and_the_next_message_runs(self):
        wide = "<a>" + "<b/>" * 200 + "</a>"
        self.assertIn(b"recursion", self.post("endless"))
        self.assertIn(b"time", self.post("slow", wide))
        self.assertIn(b"memory", self.post("huge", wide))
        self.assertIn(b"memory", self.post("doubling"))
        self.assertTrue(self.post("huge").endswith(b"xxxx"))

    def test_the_result_is_the_same_when_the_engine_leaves_the_work_to_a_child(self):
        for count in (3, 40, 80):
            body = "<a>" + "".join(f'<b n="{n}"/>' for n in range(count)) + "</a>"
            self.assertEqual(self.post("sorted", body).decode(), "".join(f"{n}," for n in reversed(range(count))))
        self.assertEqual([self.post(name) for name in ("extension", "asks", "deep")], [b"1", b"true", b"end"])
        notes = subprocess.run([PROGRAM, "validate", "--verbose", self.folder / "routes.yaml"], capture_output=True, text=True,
                               timeout=60, check=False)
        self.assertEqual((notes.stdout + notes.stderr).count("xslt runs in a child"), 3)  # param, lookup, asks

    def test_two_threads_run_one_sheet_at_once(self):
        service = Service([PROGRAM, "run", str(self.folder / "routes.yaml"), "--threads", "2", "-D", "drom.http.host=127.0.0.1", "-D",
                           "drom.http.port={{port}}"], self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(service.terminate)
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            answers = pool.map(lambda n: service.request("POST", "/sorted", f'<a><b n="0"/><b n="{n}"/></a>')[2].decode(), range(1, 200))
            self.assertEqual(list(answers), [f"{n},0," for n in range(1, 200)])


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()

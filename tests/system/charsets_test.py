"""Bytes in any charset reach each reader of text as the right letters, or are refused with the option that mends it. Python's codecs
judge. Argument: the program `drom`."""
import base64
import contextlib
import hashlib
import http.client
import json
import os
import pathlib
import sqlite3
import subprocess
import sys
import unittest

from rig import Process, until
from service import Service, data_folder

PROGRAM = sys.argv.pop(1)
SAMPLES = {"windows-1252": "Müller €", "windows-1250": "Łódź", "windows-1251": "Москва", "ISO-8859-9": "İğdır", "Shift_JIS": "日本語",
           "IBM850": "Größe", "UTF-16LE": "Zoë", "UTF-8": "Zoë 😀"}
# Each gives the body's text unchanged, some as a JSON string.
READERS = {
    "joined": [{"setBody": {"simple": "${body}${header.none}"}}],
    "method": [{"setBody": {"simple": "${body.replaceAll('#', '')}"}}],
    "function": [{"setBody": {"simple": "${trim()}"}}],
    "substring": [{"setBody": {"simple": "${substring(0)}"}}],
    "converted": [{"convertBodyTo": {"type": "String"}}],
    "typed": [{"setBody": {"simple": "${bodyAs(String)}"}}],
    "json-template": [{"setBody": {"json": {"a": "${body}"}}}, {"setBody": {"simple": "${body[a]}"}}, {"marshal": {"json": {}}}],
    **{f"json-variable-{way}": [{"setVariable": {"name": "a", "json": ["${body}"]}}, {"setBody": {"constant": "other"}},
                                {"setBody": {"simple": text}}, {"setBody": {"simple": "${substring(1,-1)}"}}]
       for way, text in {"function": "${toJson(${variable.a})}", "joined": "${variable.a}${header.none}", "body": "${variable.a}"}.items()},
    "lua-joined": [{"setBody": {"lua": "return 'é' .. body"}}, {"setBody": {"lua": "return body:sub(3)"}}],
    "json-format": [{"marshal": {"json": {}}}],
    "json-function": [{"setBody": {"simple": "${toJson(${body})}"}}],
    "mustache": [{"to": "mustache:body.txt?escapeHtml=false"}],
    "compared": [{"filter": {"simple": "${body} !contains 'ÿ'", "steps": [{"log": "kept"}]}}],
    "searched": [{"filter": {"simple": "${contains('ÿ')}", "steps": [{"log": "found"}]}}],
    "json-lua": [{"setBody": {"lua": "return json.encode({body}):sub(2, -2)"}}],
    "csv": [{"unmarshal": {"csv": {}}}, {"setBody": {"simple": "${body[0][0]}"}}],
    "split": [{"split": {"simple": "${body}", "steps": [{"setVariable": {"name": "global:part", "simple": "${body}"}}]}},
              {"setBody": {"simple": "${variable.global:part}"}}],
}
AS_UTF8 = {"setHeader": {"name": "Content-Type", "constant": "text/plain; charset=utf-8"}}
OF_BYTES = {"echo": [{"log": "got ${body} and ${trim()}"}], "hash": [{"setBody": {"simple": "${hash('1.${body}')}"}}],
            "base64": [{"setBody": {"simple": "${base64Encode()}"}}]}


class Requests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        data = cls.enterClassContext(data_folder())
        routes = {name: [*steps, AS_UTF8] for name, steps in READERS.items()} | OF_BYTES
        routes["ascii"] = [{"convertBodyTo": {"type": "String"}}, {"convertBodyTo": {"type": "byte[]", "charset": "US-ASCII"}}]
        routes["utf8"] = [{"convertBodyTo": {"type": "String", "charset": "UTF-8"}}, AS_UTF8]
        routes["document"] = [{"setBody": {"json": {"a": "${body}"}}}]
        routes["field"] = [{"to": "mustache:field.txt?escapeHtml=false"}]
        for name, text in ("body.txt", "{{body}}"), ("field.txt", "{{body.name}}"):
            pathlib.Path(data, name).write_text(text)
        file = pathlib.Path(data, "routes.yaml")
        file.write_text(json.dumps([{"from": {"uri": f"platform-http:/{name}", "steps": steps}} for name, steps in routes.items()],
                                   indent=1))
        cls.service = Service([PROGRAM, "run", str(file), "-D", "drom.http.host=127.0.0.1", "-D", "drom.http.port={{port}}"], data)
        cls.addClassCleanup(cls.service.kill)

    def post(self, name, body, content_type):
        connection = http.client.HTTPConnection("127.0.0.1", self.service.port, timeout=60)
        self.addCleanup(connection.close)
        connection.request("POST", f"/{name}", body, {"Content-Type": content_type})
        answer = connection.getresponse()
        return answer.status, answer.read()

    def test_each_reader_gets_the_letters_of_a_named_charset(self):
        for name in READERS:
            for charset, text in SAMPLES.items():
                with self.subTest(name, charset=charset):
                    expected = json.dumps(text, ensure_ascii=False) if name.startswith("json") else text
                    self.assertEqual(self.post(name, text.encode(charset), f"text/plain; charset={charset}"), (200, expected.encode()))

    def test_each_reader_refuses_them_without_the_name(self):
        for name in READERS:
            for charset in SAMPLES.keys() - {"UTF-8"}:
                with self.subTest(name, charset=charset):
                    self.assertGreaterEqual(self.post(name, SAMPLES[charset].encode(charset), "text/plain")[0], 400)
            with self.subTest(name, charset="ASCII in UTF-16"):
                self.assertGreaterEqual(self.post(name, "plain".encode("utf-16le"), "text/plain")[0], 400)

    def test_a_template_reads_no_field_of_what_is_no_json(self):
        self.assertEqual(self.post("field", '{"name":"Zoë"}'.encode(), "application/json"), (200, "Zoë".encode()))
        for body in b'{"name":"Zo\xeb"}', b'{"name":"Zoe",', '{"name":"Zoe"}'.encode("utf-16le"):
            self.assertGreaterEqual(self.post("field", body, "application/json")[0], 400, body)

    def test_a_conversion_overrules_a_stale_label(self):
        for charset in "utf-8", "latin-1":
            self.assertEqual(self.post("utf8", "Zoë".encode(charset), "text/plain; charset=ISO-8859-1"), (200, "Zoë".encode()))

    def test_a_mark_is_no_part_of_a_document(self):
        for charset in "utf-8-sig", "utf-16":
            self.assertEqual(self.post("document", "Zoë".encode(charset), "text/plain"), (200, '{"a":"Zoë"}'.encode()))

    def test_a_conversion_to_ascii_refuses_other_letters(self):
        self.assertEqual(self.post("ascii", b"Zoe", "text/plain"), (200, b"Zoe"))
        self.assertGreaterEqual(self.post("ascii", "Zoë".encode(), "text/plain")[0], 400)

    def test_bytes_that_are_only_passed_on_or_signed_need_no_charset(self):
        for charset, text in SAMPLES.items():
            body = text.encode(charset)
            for name, expected in [("echo", body), ("hash", hashlib.sha256(b"1." + body).hexdigest().encode()),
                                   ("base64", base64.b64encode(body))]:
                with self.subTest(name, charset=charset):
                    self.assertEqual(self.post(name, body, "text/plain"), (200, expected))


class Files(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(data_folder()))
        (self.folder / "in").mkdir()

    def start(self, source, *steps, target=""):
        file = self.folder / "routes.yaml"
        file.write_text(json.dumps([{"from": {"uri": f"file:{self.folder}/in?delay=50&moveFailed=failed&{source}",
                                              "steps": [*steps, {"to": f"file:{self.folder}/out?{target}"}]}}], indent=1))
        return self.enterContext(Process([PROGRAM, "run", file], self.folder / "log"))

    def test_a_file_that_is_not_utf8_is_kept_and_the_error_names_line_and_option(self):
        for charset in "utf-16", "windows-1250":
            (self.folder / "in" / charset).write_bytes("city\nŁódź\n".encode(charset))
        process = self.start("", {"unmarshal": {"csv": {}}}, {"marshal": {"json": {}}})
        until(lambda: (self.folder / "in/failed/windows-1250").exists() and (self.folder / "in/.camel/utf-16").exists(), "both files")
        self.assertEqual({file.name: file.read_text() for file in (self.folder / "out").iterdir()}, {"utf-16": '[["city"],["Łódź"]]'})
        self.assertRegex(process.log(), "line 2: the text is not UTF-8.*`charset`")

    def test_a_name_that_is_not_utf8_is_never_written_as_text(self):
        name = os.fsdecode(b"M\xfcller")
        for body in {"json": {"name": "${file:name}"}}, {"simple": "für ${header.CamelFileName}"}:
            (self.folder / "in" / name).write_text("a")
            process = self.start("", {"setBody": body})
            until(lambda: not (self.folder / "in" / name).exists(), "the failure")
            process.stop()
            self.assertIn("the text is not UTF-8", process.log())
            self.assertEqual((list(self.folder.glob("out/*")), (self.folder / "in/failed" / name).read_text()), ([], "a"))

    def test_such_a_name_can_be_part_of_another_or_be_decoded(self):
        name = os.fsdecode(b"M\xfcller")
        (self.folder / "in" / name).write_text("a")
        decode = {"name": "CamelFileName", "toName": "name", "type": "String", "charset": "windows-1252"}
        self.start("move=done/${file:name}.old", {"convertHeaderTo": decode}, {"setBody": {"simple": "für ${header.name}"}},
                   target="fileName=${file:name}.txt")
        until((self.folder / f"in/done/{name}.old").exists, "the move")
        self.assertEqual((self.folder / f"out/{name}.txt").read_text(), "für Müller")

    def test_appended_texts_have_one_charset_and_no_marks(self):
        for charset in "utf-16", "utf-8", "utf-8-sig":
            (self.folder / "in" / charset).write_bytes("Łódź\n".encode(charset))
        self.start("", target="fileName=all&fileExist=Append")
        until(lambda: len(list((self.folder / "in").glob(".camel/*"))) == 3, "three files")
        self.assertEqual((self.folder / "out/all").read_bytes(), "Łódź\n".encode() * 3)

    def test_a_name_that_exhausts_a_pattern_is_reported_and_left(self):
        for name in "a" * 200 + ".csv", "b.txt":
            (self.folder / "in" / name).write_text("a")
        process = self.start("exclude=(a|aa)*(a|aa)*[bx]")
        process.until_match("1 subfolder or file is left out: 'a{200}.csv'")
        until((self.folder / "in/.camel/b.txt").exists, "the other file")
        self.assertEqual([file.name for file in self.folder.glob("out/*")], ["b.txt"])

    def test_a_refusal_undoes_the_transaction_and_the_dead_letter_has_the_bytes(self):
        body, database = "Łódź".encode("windows-1250"), self.folder / "data.db"
        (self.folder / "in/a").write_bytes(body)
        steps = [{"transacted": {}}, {"to": "sql:INSERT INTO seen VALUES ('x')"}, {"setBody": {"simple": "city: ${body}"}}]
        (self.folder / "routes.yaml").write_text(json.dumps([
            {"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": str(database), "init": "CREATE TABLE seen(a)"}}]},
            {"errorHandler": {"deadLetterChannel": {"deadLetterUri": f"file:{self.folder}/dead?fileName=a"}}},
            {"from": {"uri": f"file:{self.folder}/in?delay=50", "steps": steps}}], indent=1))
        with Process([PROGRAM, "run", self.folder / "routes.yaml"], self.folder / "log"):
            until((self.folder / "in/.camel/a").exists, "the file")
        self.assertEqual((self.folder / "dead/a").read_bytes(), body)
        with contextlib.closing(sqlite3.connect(database)) as link:
            self.assertEqual(link.execute("SELECT * FROM seen").fetchall(), [])

    def test_a_pattern_counts_letters_and_ignores_their_case(self):
        for name in "MÜLLER.csv", "müller.csv", "mueller.csv":
            (self.folder / "in" / name).write_bytes(b"M\xfcller")
        self.start("include=m.*ller.csv&exclude=m..ller.csv")
        until(lambda: len(list((self.folder / "in").glob(".camel/*"))) == 2, "two files")
        self.assertEqual({file.name: file.read_bytes() for file in (self.folder / "out").iterdir()},
                         dict.fromkeys(["MÜLLER.csv", "müller.csv"], b"M\xfcller"))


class Base64(unittest.TestCase):
    def test_padding_inside_is_refused(self):
        for text, code in ("QQ==", 0), ("QQ", 0), ("QQ==QQ==", 1), ("Q=Q=", 1):
            done = subprocess.run([PROGRAM, "eval", "--body", text, "${base64Decode()}"], capture_output=True, check=False)
            self.assertEqual(min(done.returncode, 1), code, text)


if __name__ == "__main__":
    unittest.main()

"""The validators read schemas from local files only. Argument: the program `drom`."""
import select
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROGRAM = ""
XSD = '<schema xmlns="http://www.w3.org/2001/XMLSchema">{}</schema>'


def validate(uri, schema):
    with tempfile.TemporaryDirectory(suffix=" ä") as folder:
        Path(folder, "schema").write_text(schema)
        Path(folder, "part.xsd").write_text(XSD.format(""))
        route = Path(folder, "route.yaml")
        route.write_text(f"- from: {{uri: 'direct:a', steps: [to: '{uri}']}}")
        return subprocess.run([PROGRAM, "validate", route], capture_output=True, text=True, timeout=60, check=False).stderr


class SchemaFiles(unittest.TestCase):
    def test_nothing_is_fetched(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            url = f"http://127.0.0.1:{server.getsockname()[1]}/a"
            imports = XSD.format(f'<import namespace="a" schemaLocation="{url}"/>')
            self.assertIn("local files", validate("validator:schema", imports))
            self.assertIn("not fetched", validate(f"validator:{url}", ""))
            self.assertIn("not fetched", validate("json-validator:schema", f'{{"$ref": "{url}"}}'))
            self.assertEqual(select.select([server], [], [], 0)[0], [])

    def test_includes_are_found_in_a_folder_with_a_blank(self):
        self.assertEqual(validate("validator:schema", XSD.format('<include schemaLocation="part.xsd"/>')), "")

    def test_an_assertion_of_version_1_1_is_refused(self):
        schema = XSD.format('\n<complexType name="a"><assert test="b"/></complexType>')
        self.assertIn("line 2", validate("validator:schema", schema))

    def test_a_format_that_is_not_checked_is_reported(self):
        self.assertIn("warning[E0550]", validate("json-validator:schema", '{"format": "date"}'))
        self.assertEqual(validate("json-validator:schema?assertFormats=false", '{"format": "date"}'), "")

    def test_an_unknown_keyword_or_format_is_reported_unless_a_generator_is_known_for_it(self):
        self.assertRegex(validate("json-validator:schema", '{"items": {"unit": "kg"}}'), r"warning\[E0551\].*#/items: the keyword 'unit'")
        draft_7 = '{"$schema": "http://json-schema.org/draft-07/schema#", "format": "iban"}'
        self.assertIn("warning[E0551]", validate("json-validator:schema", draft_7))
        self.assertEqual(validate("json-validator:schema", '{"discriminator": {}, "connect.type": "int32"}'), "")


if __name__ == "__main__":
    PROGRAM = sys.argv[1]
    unittest.main(argv=sys.argv[:1])

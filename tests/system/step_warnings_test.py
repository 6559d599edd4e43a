"""What the load says of steps whose arrangement or text misleads."""
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROGRAM = str(Path(sys.argv.pop(1)).resolve())
FILTER = 'filter: {simple: "${body} > 1"}'
SPLIT = 'split: {simple: "${body}"}'
HANDLER = "onException: {exception: [data]}"


def validate(routes, *options):
    """The output for a file that has these steps in one route on each line."""
    with tempfile.TemporaryDirectory() as folder:
        lines = [f'- from: {{uri: "direct:r{i}", steps: [{steps}]}}\n' for i, steps in enumerate(routes)]
        (Path(folder) / "a.yaml").write_text("".join(lines))
        ran = subprocess.run([PROGRAM, "validate", "a.yaml", *options], cwd=folder, capture_output=True, text=True, check=False)
    return ran.stdout + ran.stderr


class StepWarnings(unittest.TestCase):
    def check(self, code, warned, quiet):
        said = validate(warned + quiet)
        if "this build" in said:
            self.skipTest(said)
        self.assertNotRegex(said, r"error\[(?!E08)")
        found = sorted((int(line), one) for one, line in re.findall(r"error\[(E08\d\d)\].*?a\.yaml:(\d+)", said, re.DOTALL))
        self.assertEqual(found, [(i + 1, code) for i in range(len(warned))], said)

    def test_trees_that_differ_from_camel(self):
        self.check("E0819", [
            "filter: {header: a, statusPropertyName: p}, log: a",
            "split: {header: a, aggregationStrategy: GroupedBody}, log: a",
            f"{SPLIT}, setBody: {{exchangeProperty: CamelSplitSize}}",
            "loop: {constant: 2, steps: []}, log: a",
            "filter: {header: a, disabled: true}, log: a",
            f"multicast: {{steps: [{FILTER}, log: a]}}",
            f"log: a, {HANDLER}, log: b",
            'to: "direct:r0", transacted: {}, log: a',
            'to: "direct:r0", saga: {}, log: a',
        ], [
            f"{SPLIT}, {FILTER}, log: a",
            f"{HANDLER}, log: a",
            f"log: a, {HANDLER}",
            'to: "log:a", transacted: {}, log: a',
            'to: "direct:r0", transacted: {steps: [log: a]}, log: b',
        ])

    def test_a_filter_that_guards_nothing(self):
        self.check("E0821", [f"step: {{steps: [{FILTER}]}}, log: a"], ["filter: {header: a, statusPropertyName: p}"])

    def test_names_that_are_taken_literally(self):
        self.check(
            "E0818",
            [
                'removeHeaders: "A,B"',
                'removeHeaders: "A*|B*"',
                'removeProperties: "a*b"',
                'removeHeaders: {pattern: "*", excludePattern: "A, B"}',
                'removeHeader: "X-*"',
                'removeProperty: "a,b"',
                'removeVariable: "${header.a}"',
            ],
            [
                'removeHeaders: "*"',
                'removeHeaders: "X-*"',
                'removeHeaders: "A|X-.*"',
                'removeHeaders: "a{1,2}"',
                'removeVariable: "*"',
            ],
        )

    def test_xml_names_and_comparisons(self):
        self.check("E0812", ['unmarshal: {jacksonXml: {listElements: "p:item"}}'], ["unmarshal: {jacksonXml: {listElements: item}}"])
        path = 'validate: {{xpath: "{}"}}'.format
        self.check("E0804", [path("/a = true"), path("/a[@b = false()]")], [path("/a = 'true'"), path("$a = true()")])
        self.check("E0814", [path("/a > '2024-01-31'")], [path("/a > '5'"), path("/a = 'b > c'")])


if __name__ == "__main__":
    unittest.main()

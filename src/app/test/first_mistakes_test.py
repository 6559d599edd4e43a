"""What a new user writes first gets a hint, and its cure is quiet. Argument: the program `drom`."""
import subprocess
import sys
import unittest
from pathlib import Path

from rig import TIMEOUT_S
from service import data_folder

PROGRAM = ""
DATABASE = "- beans: [{ name: db, type: drom.sqlite, properties: { file: t.db } }]\n"


def route(steps, uri="direct:a"):
    return f"- from: {{ uri: '{uri}', steps: [{steps}] }}\n"


class FirstMistakes(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))

    def drom(self, *words, routes=None, properties=""):
        (self.folder / "routes.yaml").write_text(routes or route("log: a"))
        (self.folder / "application.properties").write_text(properties)
        ran = subprocess.run([PROGRAM, *words], cwd=self.folder, capture_output=True, text=True, timeout=TIMEOUT_S)
        return ran.returncode, ran.stdout + ran.stderr

    def test_routes(self):
        for wrong, code, hint, right in (
            (route("log: '{{body.id}}'"), 78, "write ${body.id}", route("log: '${body.id}'")),
            (route("log: 'got $body'"), 78, "as in ${body}", route("log: 'got $5, $bodyguard and ${body}'")),
            (route("setBody: { simple: id $header.id }"), 78, "$header is not filled in", route("setBody: { constant: $header.id }")),
            (route("log: a", "timer:a?period=5"), 0, "write 5s for seconds", route("log: a", "timer:a?period=5ms")),
            (DATABASE + route("log: a", "sql:SELECT 1?consumer.delay=1s"), 78, "without `consumer.`",
             DATABASE + route("log: a", "sql:SELECT 1?delay=1s")),
            ("routes: a.yaml\ntests: []\n", 78, "run it with `drom test`", route("log: a")),
        ):
            with self.subTest(wrong):
                ended, said = self.drom("validate", "routes.yaml", routes=wrong)
                self.assertEqual(ended, code, said)
                self.assertIn(hint, said)
                self.assertEqual(self.drom("validate", "routes.yaml", routes=right), (0, "OK\n"))

    def test_properties_keep_their_values_and_the_warning_shows_none(self):
        for value, what in (('"hunter2"', "the quotes"), ("'hunter2'", "the quotes"), ("hunter2 # mine", "is no comment"),
                            ("hunter2\u00a0", "a no-break space"), ("\u00a0hunter2", "a no-break space")):
            ended, said = self.drom("validate", "routes.yaml", properties=f"a = 1\nb = {value}\n")
            self.assertRegex(said, rf"warning\[E0109\] application.properties:2: .*{what}.* of b\n")
            self.assertEqual((ended, "hunter2" in said), (0, False))
        quiet = 'a = \\"x"\nb = x \\# y\nc = "x", "y"\nd = #fff\ne = 5\u00a0km\nf = a#b\n'
        self.assertEqual(self.drom("validate", "routes.yaml", properties=quiet), (0, "OK\n"))

    def test_the_initial_value_of_a_merge_can_be_a_list_or_a_map(self):
        for initial, merge, result in (("[]", ".old + [.new]", "[1, 2]"), ("{ sum: 4 }", "{sum: (.old.sum + .new)}", "{ sum: 7 }")):
            step = f"{{ send: {{ to: 'direct:a', body: [1, 2] }}, expect: {{ body: {result} }} }}"
            (self.folder / "a_test.yaml").write_text(f"routes: routes.yaml\ntests: [{{ name: a, do: [{step}] }}]")
            split = f"split: {{ simple: '${{body}}', merge: {{ initial: {initial}, jq: '{merge}' }}, steps: [log: a] }}"
            ended, said = self.drom("test", "a_test.yaml", routes=route(split))
            self.assertEqual(ended, 0, said)

    def test_doc_finds_options_and_guides(self):
        for words, code, found in (("readLock", 0, "Of the component sftp:"), ("read-lock", 0, "Of the component file:"),
                                   ("guide/outbox", 0, "# "), ("drom.fastPaths", 0, "guide/settings"),
                                   ("tenants", 0, "tenantScope"), ("row-level security", 64, "guide/"), ("cron", 0, "connectors/cron")):
            ended, said = self.drom("doc", *words.split())
            self.assertEqual((ended, found in said), (code, True), said)
        self.assertNotIn("Of the", self.drom("doc", "delay")[1])


if __name__ == "__main__":
    PROGRAM = str(Path(sys.argv.pop(1)).resolve())
    unittest.main()

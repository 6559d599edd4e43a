"""Each recipe has the common form, passes its proof, and is found by `drom doc`. docs_test.py runs their tests.

Argument: the program `drom`."""
import os
import re
import subprocess
import sys
import tempfile
import unittest

from pages import RECIPES, ROOT, files, write
from questions import unanswered

PROGRAM = ""
SCREEN = 66  # lines


def drom(*arguments, **options):
    return subprocess.run([PROGRAM, *arguments], capture_output=True, text=True, timeout=600, **options)


class Recipes(unittest.TestCase):
    def test_each_has_the_form_and_is_listed(self):
        self.assertGreaterEqual(len(RECIPES), 30)
        for page in RECIPES:
            with self.subTest(page.stem):
                lines = page.read_text().splitlines()
                self.assertLessEqual(len(lines), SCREEN)
                self.assertEqual([line for line in lines if line.startswith("## ")], ["## Input and output", "## After a crash"])
                self.assertEqual(list(files(page)), [f"{page.stem}.yaml", f"{page.stem}_test.yaml"])
                for index in "docs/README.md", "docs/recipes/README.md":
                    self.assertIn(page.name + ")", (ROOT / index).read_text())

    def test_each_is_proved(self):
        for page in RECIPES:
            with self.subTest(page.stem), tempfile.TemporaryDirectory() as folder:
                write(page, folder)
                proof = drom("prove", f"{page.stem}_test.yaml", "--no-cure", "--jobs", "1", cwd=folder)
                self.assertEqual(proof.returncode, 0, proof.stdout + proof.stderr)

    def test_the_program_prints_the_files_of_each_as_they_are(self):
        for page in RECIPES:
            with self.subTest(page.stem):
                printed = drom("doc", page.stem).stdout
                for text in files(page).values():
                    self.assertIn(text, printed)

    def test_the_program_finds_by_the_words_that_people_use(self):
        for words, found in {"Dead letter queue": "# dead-letter-queue.yaml", "DLQ": "dead-letter-queue", "noisy neighbor": "fair-queue",
                             "poison pill": "poison-message", "batch=true": "upsert", "E0505": "wrong value",
                             "substring": "substring(head,tail,text)", "simple": "parseTime(value,pattern,zone)"}.items():
            with self.subTest(words):
                answer = drom("doc", *words.split())
                self.assertIn(found, answer.stdout, answer.stderr)
                self.assertEqual(answer.returncode, 64 if answer.stdout.startswith("These mention it") else 0)

    def test_the_program_answers_the_questions_of_users_by_its_first_results(self):
        def results(words):
            answer = drom("doc", *words.split())
            shown = [words.replace(" ", "-")] if answer.returncode == 0 else []
            listed = re.split("These mention it.*|See also:", answer.stdout + answer.stderr + "See also:")[1]
            return shown + re.findall(r"^\w+ +(\S+)", listed, re.MULTILINE)

        self.assertEqual(unanswered(results), [])

    def test_a_misspelt_name_is_corrected_beside_the_results(self):
        self.assertIn("did you mean 'idempotentConsumer'", drom("doc", "idempotentConsumr").stderr)

    def test_a_name_that_has_a_hint_keeps_it(self):
        answer = drom("doc", "retry")
        self.assertEqual((answer.returncode, answer.stdout), (64, ""))
        self.assertRegex(answer.stderr, "(?s)hint: use the redeliveryPolicy.*retry-with-backoff")


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv[1])
    unittest.main(argv=sys.argv[:1], verbosity=2)

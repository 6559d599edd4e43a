"""New equals old: what ran on the last release gives the same result. Arguments: the program `drom`, and the classes to run.

DROM_SEED and DROM_ROUTES choose the generated routes. DROM_ONLY selects one route: its name, its file, or a generated case."""
import collections
import functools
import itertools
import json
import os
import random
import shlex
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import awkward
import generated
import releases
import shipped
import text_runs
from corrections import FILE, Corrections
from live_runs import Program, on_benches
from observations import described, differences, normalised
from rig import TIMEOUT_S

PROGRAM = ""
OLD = releases.LAST
ONLY = os.environ.get("DROM_ONLY")
CORRECTIONS = Corrections(OLD, FILE.read_text())
PASSED_MIN = {"examples": 20, "recipes": 50, "templates": 20, "with replies": 50, "with sends": 80, "with rows": 50}
SHRUNK_MAX = 3  # further cases that differ are printed as they are


@functools.cache
def released(settings=releases.AS_IN_ITS_MANUAL):
    folder = tempfile.TemporaryDirectory()
    unittest.addModuleCleanup(folder.cleanup)
    return Program(OLD, releases.released_program(folder.name, settings))


def how_to_repeat(only, test):
    return " ".join(["To repeat it:", "DROM_ONLY=" + shlex.quote(only), "DROM_SERVERS=postgres PYTHONPATH=tests/system",
                     "tests/support/with_servers.sh python3 -B tests/compatibility/new_equals_old_test.py", PROGRAM, f"Quick.{test}"])


def differences_in(bench, case, old, new):
    scenario = functools.partial(generated.play, case)
    return differences(bench.observe(old, scenario), bench.observe(new, scenario))


def shrunk(case, found, old, new):
    """The simplest case that still differs, with its differences."""
    def shrink(bench, _):
        last = [found]

        def differs(other):
            if in_other := differences_in(bench, other, old, new):
                last.append(in_other)
            return bool(in_other)

        return generated.shrunk(case, differs), last[-1]

    return on_benches(shrink, [None])[0]


class Comparison:
    """`routes` are generated. `text_files` are drawn from the text tests in src/ and tests/routes; None takes all."""
    seed = routes = text_files = None

    def setUp(self):
        self.old, self.new = released(), Program("new", PROGRAM)
        self.seed, self.routes = int(os.environ.get("DROM_SEED", self.seed)), int(os.environ.get("DROM_ROUTES", self.routes))

    def assert_no_problems(self, route, problems):
        with self.subTest(route):
            if problems:
                self.fail("\n".join([*problems, how_to_repeat(route, self._testMethodName)]))

    def test_what_the_release_has_shipped(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        files = shipped.write_all(self.old.path, root)
        projects = sorted({file.parent for file in files if file.parts[0] in ("examples", "templates")})
        self.assertEqual(CORRECTIONS.of_no_route([*files, *projects, *awkward.ROUTES]), [], "these lines of corrected.txt excuse nothing")
        for project in projects:
            if ONLY in (None, str(project)):
                self.compare_validation(root, project)
        passed = collections.Counter()
        for file in self.chosen(files):
            passed += self.compare_text_tests(root, file)
        print(f"{len(projects)} projects; text tests: {dict(passed)}", file=sys.stderr)
        if not ONLY:
            for kind, least in PASSED_MIN.items():
                self.assertGreaterEqual(passed[kind], least, f"too few text tests have passed with the old program: {kind}")

    def chosen(self, files):
        if ONLY or not self.text_files:
            return [file for file in files if ONLY in (None, str(file))]
        optional = [file for file in files if file.parts[0] in ("src", "tests") and not CORRECTIONS.name(file)]
        drawn = random.Random(self.seed).sample([file for file in optional if not shipped.is_slow(file)], self.text_files)
        return [file for file in files if file in drawn or file not in optional]

    def compare_validation(self, root, project):
        """Unlike a text test, this reads application.properties."""
        def observe(program):
            ended = subprocess.run([program.path, "validate", "."], cwd=root / project, capture_output=True, timeout=TIMEOUT_S, check=False)
            return {"exit code of validate": ended.returncode}

        self.assert_no_problems(str(project), CORRECTIONS.problems(project, observe(self.old), observe(self.new)))

    def compare_text_tests(self, root, file):
        """Returns how many of its tests have passed with the old program, by their kinds."""
        old, new = (text_runs.run_text_tests(program.path, root, file) for program in (self.old, self.new))
        problems = CORRECTIONS.problems(file, *text_runs.comparable(old, new))
        self.assert_no_problems(str(file), problems)
        return collections.Counter(kind for seen in old.values() if not seen["problems"]
                                   for kind in {file.parts[0], *(f"with {name.split()[0]}" for name in seen if seen[name])})

    def test_awkward_answers(self):
        def problems(bench, name):
            observe = functools.partial(bench.observe, scenario=awkward.ROUTES[name])
            return CORRECTIONS.problems(name, observe(self.old), observe(self.new))

        names = [name for name in awkward.ROUTES if ONLY in (None, name)]
        for name, found in zip(names, on_benches(problems, names), strict=True):
            self.assert_no_problems(name, found)

    def test_generated_routes(self):
        corrected = [like for name, like in awkward.LIKE.items() if CORRECTIONS.name(name)]
        cases = list(itertools.islice(generated.cases(self.seed, lambda case: not any(like(case) for like in corrected)), self.routes))
        if ONLY:
            cases = [json.loads(ONLY)] if ONLY.startswith("{") else []

        def observe(bench, case):
            try:
                return [bench.observe(program, functools.partial(generated.play, case)) for program in (self.old, self.new)]
            except AssertionError as error:
                raise AssertionError(f"{error}\n{how_to_repeat(json.dumps(case), self._testMethodName)}") from None

        results = on_benches(observe, cases)
        differing = [(case, found) for case, pair in zip(cases, results, strict=True) if (found := differences(*pair))]
        for count, (case, found) in enumerate(differing):
            if count < SHRUNK_MAX:
                case, found = shrunk(case, found, self.old, self.new)
            self.assert_no_problems(json.dumps(case), [described(name, old=old, new=new) for name, (old, new) in found.items()])
        arrived, refused = (sum(bool(old.get(name)) for old, _ in results) for name in ("arrivals", "refusals"))
        print(f"seed {self.seed}: {len(cases)} routes, {arrived} reach their target, {refused} get an awkward answer", file=sys.stderr)
        if not ONLY:
            self.assertGreaterEqual(arrived, len(cases) * 0.8, "too few routes have reached their target")
            self.assertGreaterEqual(refused, len(cases) * 0.25, "too few routes have got an awkward answer")


class Quick(Comparison, unittest.TestCase):
    seed, routes, text_files = 1, 112, 20


class Long(Comparison, unittest.TestCase):
    seed, routes = 2, 1120


class KnownBreaks(unittest.TestCase):
    """The comparison can fail: it finds what the last release does differently without the settings of its manual."""

    def test_an_awkward_answer_differs(self):
        programs = released(""), released()
        [found] = on_benches(lambda bench, name: differences(*(bench.observe(one, awkward.ROUTES[name]) for one in programs)),
                             ["each status of a partner"])
        self.assertEqual([reply["status"] for reply in found["reply 201"]], [201, 200])

    def test_a_generated_case_is_shrunk(self):
        case = {"database": "postgres", "source": "requests", "target": "table", "payload type": "text", "feed": "backlog", "keys": True,
                "ordering": "total", "handler": "redeliver", "steps": ["wrap"], "payloads": ["1", "2"],
                "refusal": {"number": 1, "code": "ZZ001", "times": 3}}
        simplest, found = shrunk(case, {}, released(""), released())
        self.assertEqual(simplest, case | {"database": "sqlite", "target": "folder", "keys": False, "handler": "none",
                                           "payloads": ["1"], "refusal": None})
        self.assertTrue(found)

    def test_a_text_test_shows_what_it_does_not_expect(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "a_test.yaml").write_text("""inline: |
  - from:
      uri: direct:a
      steps: [marshal: { base64: {} }, to: "mock:out"]
tests:
  - name: t
    do: [send: { to: "direct:a", body: tea }]
""")
        old, new = (text_runs.run_text_tests(program.path, root, Path("a_test.yaml")) for program in (released(""), released()))
        self.assertEqual(set(differences(*text_runs.comparable(old, new))), {"t: replies", "t: sends to mock:out"})


class Rules(unittest.TestCase):
    def problems(self, lines, new):
        return [text.split("\n")[0] for text in Corrections("9", lines).problems("r", {"a": 1, "b": 1}, new)]

    def test_a_line_holds_its_observation_to_its_value(self):
        line = "new equals 9: r: a\twrong\t[3]"
        self.assertEqual(self.problems(line, {"a": [3], "b": 1}), [])
        self.assertEqual(self.problems(line, {"a": 4, "b": 1}), ["new equals 9: r: a"])
        self.assertEqual(self.problems(line, {"a": [3], "b": 2}), ["new equals 9: r: b"])

    def test_a_line_that_excuses_nothing_fails(self):
        self.assertRegex(self.problems("new equals 9: r: a\twrong\t2", {"a": 1, "b": 1})[0], "excuses nothing")
        lines = "new equals 8: r: a\twrong\t2\nnew equals 9: gone: a\twrong\t2\nnew equals 9: r: a\twrong\t2\nof the kit\twrong"
        self.assertEqual(Corrections("9", lines).of_no_route(["r"]), ["new equals 8: r: a", "new equals 9: gone: a"])

    def test_types_and_missing_observations_count(self):
        self.assertEqual(set(differences({"a": 1, "b": 1, "c": None}, {"a": True, "b": 1.0, "d": None})), {"a", "b", "c", "d"})

    def test_equal_ids_stay_equal_and_given_ones_stay(self):
        one, two, given = (f"{digit * 8}-0000-4000-8000-000000000000" for digit in "abc")
        self.assertEqual(normalised([one, two, one, given], given), ["<id 1>", "<id 2>", "<id 1>", given])


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv[1])
    unittest.main(argv=[sys.argv[0], *(sys.argv[2:] or ["Rules", "KnownBreaks", "Quick"])], verbosity=2)

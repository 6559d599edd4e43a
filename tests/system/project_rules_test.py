"""Settings, the scope of handlers, and what a guess does. Argument: the program `drom`."""
import json
import random
import re
import subprocess
import sys
import unittest
from pathlib import Path

from rig import TIMEOUT_S
from service import Service, data_folder

PROGRAM = ""
REFERENCE = Path(__file__).resolve().parents[2] / "docs/reference"


def route(name, *steps, source="direct:"):
    return f"- route: {{ id: {name}, from: {{ uri: '{source}{name}', steps: [{', '.join('{ ' + step + ' }' for step in steps)}] }} }}\n"


class Project(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))

    def write(self, **files):
        for old in self.folder.iterdir():
            old.unlink()
        for name, text in files.items():
            (self.folder / ("application.properties" if name == "properties" else name + ".yaml")).write_text(text)

    def drom(self, *words, code=0):
        ran = subprocess.run([PROGRAM, *words], cwd=self.folder, capture_output=True, text=True, timeout=TIMEOUT_S)
        self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        return ran.stdout + ran.stderr

    def check(self, steps, *exchanges, code=0, **more):
        """One test that sends each body to a route of these steps, and expects what follows it."""
        do = [{"send": {"to": "direct:one", "body": body}, "expect": expected} for body, expected in exchanges]
        test = {"routes": "routes.yaml", "tests": [{"name": "a", "do": do}], **more}
        self.write(routes=route("one", *steps), routes_test=json.dumps(test))
        return self.drom("test", ".", code=code)

    def serve(self, *options):
        service = Service(["env", "-C", self.folder, PROGRAM, "run", ".", "-D", "drom.http.port={{port}}",
                           "-D", "drom.http.host=127.0.0.1", *options], str(self.enterContext(data_folder())))
        self.addCleanup(service.kill)
        return service


class Settings(Project):
    CSV = "unmarshal: { csv: { useMaps: true, header: [a]%s } }"

    def test_the_safe_default_yields_to_the_option(self):
        self.check([self.CSV % ""], ("1,2", {"error": "data"}))
        self.check([self.CSV % ", ignoreExtraFields: true"], ("1,2", {"body": [{"a": "1"}]}))

    def test_copied_values_and_tombstones_are_kept(self):
        copy = ["unmarshal: { json: {} }", "setBody: { jq: '{price}' }", "marshal: { json: {} }"]
        self.check(copy, ('{"price": 10.10}', {"body": '{"price":10.10}'}))
        tombstone = ["setBody: { simple: '${null}' }", "marshal: { json: {} }", "setBody: { simple: '${body == null}' }"]
        self.check(tombstone, ("a", {"body": True}))

    def unknown(self, names):
        """Those of the names that get a warning. Their values do not matter, and can be errors."""
        self.write(routes=route("one", "log: '{{drom.mine}} ${properties:drom.later}'"),
                   properties="".join(f"{name}=1\n" for name in ["drom.mine", "drom.later", *names]))
        ran = subprocess.run([PROGRAM, "validate", "."], cwd=self.folder, capture_output=True, text=True, timeout=TIMEOUT_S, check=False)
        return {one or other for one, other in re.findall(r": (\S+) has no effect\n|there is no property (\S+)", ran.stderr)}

    def test_exactly_the_settings_of_the_manual_are_known(self):
        page = (REFERENCE.parent / "guide/settings.md").read_text()
        names = [name.replace("KIND", "secret").replace(".ID", ".one") for name in re.findall(r"^\| `(drom\.\S+)`", page, re.M)]
        self.assertGreater(len(names), 40)
        self.assertEqual(self.unknown([name for name in names if not name.endswith(".command")]), set())
        draw = random.Random(116)
        for name in names:
            at = draw.randrange(len("drom."), len(name))
            wrong = name[:at] + "q" + name[at:]
            if ".vault." not in name:  # the user names a vault
                self.assertEqual(self.unknown([wrong]), {wrong})

    def test_a_project_with_settings_of_the_last_release_runs_with_a_warning(self):
        names = {"drom.defaults", "drom.strict", "drom.handlerScope", "drom.https.port", "Drom.fastPaths"}
        self.assertEqual(self.unknown(names), names)
        self.assertIn("did you mean 'drom.http.port'", self.drom("validate", "."))
        lines = self.drom("run", ".", "--max-seconds", "1", "--log-format", "json").splitlines()
        self.assertIn("drom.strict has no effect", "".join(json.loads(line)["message"] for line in lines))


class Handlers(Project):
    """Generated projects. Each route fails, and each handler answers with the name of its file."""

    @staticmethod
    def text_of(name, parts):
        answer = f"setBody: {{ constant: '%s of {name}' }}"
        texts = {
            "route": route(name, "throwException: { message: no }"),
            "template": f"- routeTemplate: {{ id: t{name}, from: {{ uri: 'direct:{name}', "
                        "steps: [throwException: { message: no }] } }\n"
                        f"- templatedRoute: {{ routeTemplateRef: t{name} }}\n",
            "clause": f"- onException: {{ exception: [java.lang.Exception], handled: {{ constant: 'true' }}, "
                      f"steps: [{answer % 'clause'}] }}\n",
            "channel": f"- errorHandler: {{ deadLetterChannel: {{ deadLetterUri: 'direct:dead-{name}' }} }}\n",
        }
        return "".join(texts[part] for part in parts)

    @staticmethod
    def answer(files, name):
        def has_route(file):
            return {"route", "template"} & set(files[file])

        reach = [file for file in files if not has_route(file)] + [name]
        for kind in ("clause", "channel"):
            if owners := [file for file in reach if kind in files[file]]:
                return f"{kind} of {owners[-1]}"
        return None

    def test_handlers_cover_the_routes_of_their_file(self):
        ran = 0
        for seed in range(25):
            draw = random.Random(seed)
            files = {name: [part for part in (draw.choice(["route", "route", "template"]), "clause", "channel")
                            if draw.random() < (0.3 if part == "clause" else 0.6)] for name in "abc"}
            files = {name: parts for name, parts in files.items() if parts}
            routed = [name for name, parts in files.items() if {"route", "template"} & set(parts)]
            if not routed:
                continue
            texts = {name: self.text_of(name, parts) for name, parts in files.items()}
            texts["letters"] = "".join(route(f"dead-{name}", f"setBody: {{ constant: 'channel of {name}' }}") for name in "abc")
            answers = {name: self.answer(files, name) for name in routed}
            do = [{"send": {"to": f"direct:{name}", "body": "x"}, "expect": {"body": body} if body else {"error": "rejected"}}
                  for name, body in answers.items()]
            test = {"routes": [name + ".yaml" for name in texts], "tests": [{"name": "a", "do": do}]}
            self.write(**texts, all_test=json.dumps(test))
            with self.subTest(seed=seed, files=files):
                if sum("channel" in parts for name, parts in files.items() if name not in routed) > 1:
                    self.assertIn("replaced-handler", self.drom("test", "all_test.yaml", code=1))
                else:
                    self.drom("test", "all_test.yaml")
                    ran += 1
        self.assertGreater(ran, 15)

    def test_an_interceptor_stays_in_its_file_and_a_wildcard_takes_no_handler_of_another(self):
        steps = [{"send": {"to": f"direct:{name}", "body": "x"}, "expect": {"body": body}} for name, body in (("a", "seen"), ("b", "x"))]
        self.write(a="- interceptFrom: { steps: [setBody: { constant: seen }] }\n" + route("a", "log: a"),
                   b=route("b", "log: b").replace("id: b", "id: b, routeConfigurationId: '*'"),
                   all_test=json.dumps({"routes": ["a.yaml", "b.yaml"], "tests": [{"name": "a", "do": steps}]}))
        self.drom("test", ".")

    def test_one_file_and_a_file_of_handlers_stay_quiet(self):
        self.write(a=self.text_of("a", ["clause", "route"]) + route("b", "log: b"))
        self.assertEqual(self.drom("validate", "."), "OK\n")
        self.write(a=self.text_of("a", ["clause"]), b=route("b", "log: b"), c=route("c", "log: c"))
        self.assertEqual(self.drom("validate", "."), "OK\n")


class Guesses(Project):
    SORT = "setBody: { jq: 'sort_by(.sku)' }"
    SKUS = [{"sku": "9"}, {"sku": "10"}]

    def test_a_run_a_test_and_a_proof_judge_alike(self):
        limit = "validate: { simple: '${body.total} <= 1000' }"
        self.write(routes=route("sort", self.SORT, source="platform-http:/") + route("limit", limit, source="platform-http:/"))
        service = self.serve()
        self.assertEqual(service.request("POST", "/sort", json.dumps(self.SKUS))[0], 200)
        self.assertEqual(service.request("POST", "/limit", '{"total": "$5000"}')[0], 400)
        service.until_match(r"warning +\[sort\] E0803")
        self.check([self.SORT], (self.SKUS, {"body": self.SKUS[::-1], "warning": "E0803"}))
        self.check([limit], ({"total": "$5000"}, {"error": "data", "message": "E0803"}))
        for step, body, code, text in (self.SORT, self.SKUS, 0, "warning: [E0803]"), (limit, {"total": "$5"}, 78, "any fault: E0803"):
            self.write(routes=route("sort", step, "to: 'http://127.0.0.1:9/a?httpMethod=GET'", source="platform-http:/"))
            self.assertIn(text, self.drom("prove", ".", "--no-cure", "--body", json.dumps(body), code=code))

    def test_a_test_can_expect_and_forbid_a_warning(self):
        warned, quiet = (self.SKUS, {"warning": "E0803"}), (self.SKUS[:1], {"headers": {}})
        self.check([self.SORT], warned, quiet, warned, failOnWarning=True)
        self.assertIn("expected a warning with 'E0803', got none", self.check([self.SORT], warned, (quiet[0], warned[1]), code=1))
        self.assertIn("unexpected warning[E0803]", self.check([self.SORT], warned, (warned[0], quiet[1]), code=1, failOnWarning=True))
        self.check([self.SORT], (warned[0], quiet[1]))

    def test_the_guide_marks_the_rules_that_the_engine_spares(self):
        source = (REFERENCE.parents[1] / "src/expr/guess.cpp").read_text()
        page = (REFERENCE.parent / "guide/guesses.md").read_text()
        marked = re.findall(r"`([a-z-]+)`", page.partition("these rules only warn of a message")[2].partition("\n\n")[0])
        self.assertEqual(marked, re.findall(r'"([a-z-]+)", kUncertain', source))
        self.assertTrue(marked)

    def test_a_guess_that_a_handler_catches_is_logged(self):
        self.write(routes="- onException: { exception: [E0803], handled: { constant: 'true' }, steps: [setBody: { constant: bad }] }\n"
                   + route("limit", "validate: { simple: '${body.total} <= 1000' }", source="platform-http:/"))
        service = self.serve()
        self.assertEqual(service.request("POST", "/limit", '{"total": "$5"}')[2], b"bad")
        service.until_match(r"E0803 \S*routes.yaml:2")

    def test_a_case_is_suppressed_alone_and_by_its_rule(self):
        step = "setBody: { jq: '[(.a | sort), .b * 2]', suppressWarnings: '%s' }"
        passes = {"body": [["10", "9"], "55"]}
        for name, expected in (("no-effect", {"error": "data", "message": "E0803", "warning": "E0803"}),
                               ("mixed-kinds/no-number", passes | {"warning": "E0803"}),
                               ("E0803/No-Number", passes | {"warning": "E0803"}), ("mixed-kinds", passes), ("E0803", passes)):
            self.check([step % name], ({"a": ["9", "10"], "b": "5"}, expected), failOnWarning=True)

    def test_an_optional_list_is_no_misspelling(self):
        split = "split: { simple: '${body.mail.files}', steps: [log: a] }"
        passes, warns = {"headers": {}}, {"warning": "E0812"}
        self.check([split], ({"mail": {}}, warns), ({"mail": {"files": [1]}}, passes), ({"mail": {}}, passes), failOnWarning=True)
        self.check([split], ({"mail": {"files": None}}, passes), failOnWarning=True)
        self.check([split], ('{"mail": {"files": null}}', passes), failOnWarning=True)
        for declared, expected in (("files", passes), ("file", warns)):
            self.check([f"unmarshal: {{ jacksonXml: {{ listElements: {declared} }} }}", split],
                       ("<a><mail><to>b</to></mail></a>", expected), failOnWarning=True)

    def test_each_case_is_reported_and_its_cure_is_quiet(self):
        paid = "filter: { %s, steps: [log: high] }"
        for case, wrong, right, bodies in (
            ("no-output", "setBody: { jq: '{p: .p[]}' }", "setBody: { jq: '{p: (.p[] // null)}' }", [{"p": []}]),
            ("one-or-several", "setBody: { jq: '.p[]' }", "setBody: { jq: '[.p[]]' }", [{"p": [1]}, {"p": [1, 2]}]),
            ("false-passed", "setBody: { jq: '.a // .b // .c' }", "setBody: { jq: '[.a, .b | values][0]' }", [{"b": False}]),
            ("false-passed", "setBody: { jq: 'def r: r; .a // .b // .c' }", "setBody: { jq: 'def r: r; .b // false' }", [{"b": False}]),
            ("letter-case", "setBody: { jq: '{a: .name}' }", "setBody: { jq: '.name // .Name' }", [{"Name": "a"}]),
            ("missing-number", paid % "simple: '${body.a} > 100'", "validate: { simple: '${body.a} > 100 || ${body.b} > 0' }", [{"b": 1}]),
            ("missing-number", paid % "jq: '.a > 100'", paid % "jq: '.a > 0'", [{"b": 1}]),
            ("dropped-line-end", 'setBody: { simple: "a\\n" }', 'setBody: { simple: { expression: "a\\n", trim: false } }', ["a"]),
        ):
            with self.subTest(wrong):
                exchanges = [(body, {"headers": {}}) for body in bodies]
                self.assertIn("/" + case, self.check([wrong], *exchanges, code=1, failOnWarning=True))
                self.assertNotIn("E08", self.check([right], *exchanges))


if __name__ == "__main__":
    PROGRAM = str(Path(sys.argv.pop(1)).resolve())
    unittest.main()

"""Guesses as a user meets them: in the log, the metrics and the commands. Argument: the program `drom`."""
import json
import os
import re
import subprocess
import sys
import unittest
import urllib.request
from pathlib import Path

from http_mock import HttpMock
from rig import TIMEOUT_S
from service import Service, data_folder, free_port

PROGRAM = ""
PAGES = "- beans: [{ name: pages, type: drom.paging, properties: { by: link } }]\n"
ROUTES = """\
- route:
    id: charge
    from:
      uri: platform-http:/charge
      steps:
        - choice:
            when:
              - simple: ${body[total]} > 9000
                suppressWarnings: [mixed-kinds]
                steps: [stop: {}]
              - simple: ${body[total]} <= 1000
                steps: [setBody: { constant: charged }]
- route:
    id: forget
    from:
      uri: platform-http:/forget
      steps:
        - toD: http://127.0.0.1:{{users:9}}/users/${body[id]}?httpMethod=DELETE
"""
DATABASE = '- beans: [{ name: db, type: drom.sqlite, properties: { file: "{{test.dir:.}}/t.db" } }]\n'
CAUGHT = "doTry: { steps: [{ %s }], doCatch: [{ exception: data, steps: [log: caught] }] }"
INBOX = "idempotentConsumer: { %s, idempotentRepository: seen, steps: [log: new] }"


class Guesses(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))
        (self.folder / "routes.yaml").write_text(ROUTES)

    def drom(self, *words, code=0):
        ran = subprocess.run([PROGRAM, *words], cwd=self.folder, capture_output=True, text=True, timeout=TIMEOUT_S,
                             env={**os.environ, "XDG_RUNTIME_DIR": str(self.folder)})
        self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        return ran.stdout + ran.stderr

    def start(self, *options):
        self.paths, self.management = [], free_port()
        users = self.enterContext(HttpMock(lambda request: self.paths.append(request.path) or request.reply(200, b"{}")))
        service = Service(["env", "-C", self.folder, f"XDG_RUNTIME_DIR={self.folder}", PROGRAM, "run", "routes.yaml", "--threads", "2",
                           "-D", "drom.http.port={{port}}", "-D", "drom.http.host=127.0.0.1", "-D", f"users={users.server_port}",
                           "--management-port", self.management, *options], str(self.folder))
        self.addCleanup(service.kill)
        return service

    def write_steps(self, *steps, route="", caught=False):
        """The first step is in line 6. The test sends one message twice, which goes on after an error that is `caught`."""
        (self.folder / "routes.yaml").write_text(
            DATABASE + "- beans: [{ name: seen, type: drom.memoryIdempotentRepository }]\n- route:\n"
            f"    {route or 'id: one'}\n    from: {{ uri: 'direct:in', steps: [\n"
            + "".join(f"      {{ {CAUGHT % step if caught else step} }},\n" for step in steps)
            + "      ] }\n"
        )
        send = "do: [send: { to: 'direct:in', body: { v: 1 } }]"
        (self.folder / "routes_test.yaml").write_text(f"routes: routes.yaml\ntests: [{{ name: a, {send} }}, {{ name: b, {send} }}]\n")

    def found(self, *words, code=0):
        return re.findall(r"\[(E08\d\d)\] \S*routes.yaml:(\d+)", self.drom(*words, code=code))

    def test_the_one_value_of_a_form_is_cut_with_a_warning(self):
        (self.folder / "routes.yaml").write_text("""\
- from: { uri: "platform-http:/cut", steps: [split: { simple: "${body[team]}", steps: [log: "cut <${body}>"] }] }
- from: { uri: "platform-http:/whole", steps: [split: { simple: "${body[team]}", delimiter: "false", steps: [log: "whole <${body}>"] }] }
- from: { uri: "platform-http:/query", steps: [split: { simple: "${header.team}", steps: [log: "query <${body}>"] }] }
""")
        service = self.start()
        for path in ("/whole", "/query?team=a,b", "/cut"):
            self.assertNotIn("E0826", service.log())
            for form in ("team=a,b&team=c", "team=Sales,+EMEA"):
                service.request("POST", path, form, {"Content-Type": "application/x-www-form-urlencoded"})
        for words in ("E0826", "cut <Sales>", "whole <Sales, EMEA>", "whole <c>", "query <b>"):
            self.assertIn(words, service.log())

    def test_a_guess_is_logged_once_and_is_counted_over_all_threads(self):
        service = self.start()
        for total, status in ("$5077", 400), ("$5077", 400), ("$5077", 400), ("800", 200):
            self.assertEqual(service.request("POST", "/charge", json.dumps({"total": total}))[0], status)
        service.until_match("E0803")
        self.assertEqual(re.findall(r"warning +\[(\w+)\] (E08\d\d) routes.yaml:(\d+)", service.log()), [("charge", "E0803", "11")])
        with urllib.request.urlopen(f"http://127.0.0.1:{self.management}/metrics") as page:
            self.assertRegex(
                page.read().decode(), r'\ndrom_guesses_total\{route="charge",rule="mixed-kinds",location="routes.yaml:11:\d+"\} 3\n'
            )
        status = self.drom("status")
        self.assertRegex(
            status, r"(?s)nothing needs attention.*E0803 +routes.yaml:11:\d+ \(charge\), refused 3 times.*suppressWarnings: mixed-kinds"
        )
        self.assertNotIn("$5077", status + service.log())
        self.assertEqual(
            [(one["rule"], one["count"]) for one in json.loads(self.drom("status", "--json").splitlines()[0])["guesses"]],
            [("mixed-kinds", 3)],
        )

    def test_a_certain_guess_fails_the_message_before_the_send(self):
        service = self.start()
        statuses = [service.request("POST", "/forget", body)[0] for body in ('{"userId": 8}', '{"id": ""}', '{"id": [1]}', '{"id": 7}')]
        self.assertEqual((statuses, self.paths), ([400, 400, 200, 200], ["/users/%5B1%5D", "/users/7"]))  # a list only warns
        self.assertIn("refused 2 times: ${body[id]} has no value", self.drom("status"))

    def test_eval_tests_and_proofs_print_a_guess(self):
        self.assertRegex(self.drom("eval", "--body", "10.0", "--", "${body == '10.00'}"), r"^false\nwarning\[E0803\]")
        self.assertIn("error: E0803", self.drom("eval", "--body", "$5", "--", "${body <= 1}", code=1))
        self.write_steps("filter: { simple: '${body.wait} > 1', steps: [log: a] }")
        self.assertEqual(self.found("test", "."), [("E0803", "6")])
        self.assertEqual(self.found("prove", ".", "--filter", "a"), [("E0803", "6")])
        self.write_steps("delay: { simple: '${body.wait}' }")
        self.assertIn("0 passed, 2 failed", self.drom("test", ".", code=1))

    def test_each_identifier_reports_what_is_missing(self):
        self.write_steps(INBOX % "simple: '${body.id}-${body.v}'", "to: 'outbox:a?key=${body.id}'", "to: 'outbox:a?delay=${body.wait}'",
                         "to: 'file:{{test.dir}}?fileName=a${body.id}.json'", "setHeader: { name: order_id, simple: 'o-${body.id}' }",
                         "setHeader: { name: kafka.KEY, simple: '${body.id}' }", "toD: 'log:a${body.id}'", "recipientList: { header: to }",
                         # The same endpoint again, and what stays quiet.
                         "to: 'outbox:a?key=${body.id}'", "to: { uri: 'outbox:a?key=${body.id}', suppressWarnings: E0801 }",
                         "to: 'outbox:a?key=${body.id ?: null}'", "setHeader: { name: paid, simple: 'by ${body.id}' }",
                         "setHeader: { name: id, simple: '${body.id}' }", caught=True)
        self.assertEqual(self.found("test", "."), [("E0801", str(line)) for line in range(6, 15)])

    def test_what_the_load_sees_is_an_error_or_suppressed(self):
        steps = (INBOX % "simple: orderNumber", "to: 'outbox:a?key=body.id'", "setHeader: { name: big, simple: '${body.v} > 100' }",
                 "validate: { constant: 'no' }", "setBody: { simple: 'Dear ${header.name} ?: customer' }",
                 "setBody: { json: { a: ['${body.v} * 2'] } }", "loop: { simple: '${body.v} < 0', doWhile: true, steps: [log: a] }",
                 "to: 'sql:SELECT :#${body.v*2}'", "to: 'outbox:a?key=all'", "setBody: { simple: '${body.a} in ${body.b}' }")
        expected = [("E0815", "6"), ("E0815", "7"), ("E0818", "8"), ("E0814", "9"), ("E0818", "10"), ("E0818", "11"), ("E0818", "13")]
        self.write_steps(*steps)
        self.assertEqual(self.found("validate", "routes.yaml", code=78), expected)
        self.write_steps(*steps, route="suppressWarnings: constant-key, literal-text")
        self.assertEqual(self.found("validate", "routes.yaml", code=78), [("E0814", "9")])
        self.write_steps("log: { message: a, suppressWarnings: mixed-kind }")
        self.assertIn("did you mean 'mixed-kinds'", self.drom("validate", "routes.yaml", code=78))

    def test_the_usual_first_attempts_are_reported_and_their_cures_are_not(self):
        (self.folder / "t.txt").write_text("Dear {{body}}")
        (self.folder / "t.json").write_text('{ "a": "say \\"{{{header.a}}}" }')
        (self.folder / "whole.json").write_text('{ "a": {{{header.a}}} }')
        rows = "split: { json: [{ a: 1, b: 2 }, { b: 3 }], steps: [marshal: { csv: { %s } }] }"
        ids = "setVariable: { name: ids, json: [a] }"
        xml = "setBody: { constant: '<o><i><n>1</n></i></o>' }"
        for code, given, wrong, cured in (
            ("E0811", [ids], """setHeader: { name: a, jq: 'variable("ids")' }""", """setBody: { jq: 'variable("ids") | fromjson' }"""),
            ("E0811", [ids], """setHeader: { name: a, jq: 'variable("ids") | length | log10' }""", "setBody: { jq: body }"),
            ("E0818", ["""setHeader: { name: a, constant: '"hi"' }"""], "to: 'mustache:t.json'", "to: 'mustache:whole.json'"),
            ("E0809", [], rows % "", rows % "header: 'a,b'"),
            ("E0803", [xml], "setHeader: { name: a, xpath: //n }", "setHeader: { name: a, xpath: //n/text() }"),
            (
                "E0803",
                [xml, "unmarshal: { jacksonXml: {} }"],
                "setHeader: { name: a, jq: '.i | length' }",
                "setHeader: { name: a, jq: .i.n }",
            ),
            ("E0803", [xml, "unmarshal: { jacksonXml: {} }"], "log: '${body.i.size()}'", "log: '${body.size()}'"),
            (
                "E0803",
                ["setHeader: { name: a, constant: 'true' }"],
                "to: 'sql:SELECT 1 = :#a'",
                "to: 'sql:SELECT 1 = :#${boolean:header.a}'",
            ),
            ("E0805", ["setHeader: { name: a, constant: '2026-03-05T11:00:00 02:00' }"], "to: 'sql:SELECT :#a'", "log: a"),
            (
                "E0805",
                ["setHeader: { name: a, constant: '2017-10-20T04:00:00Z' }"],
                "log: '${date-with-timezone:header.a+30d:America/New_York:dd}'",
                "log: '${date-with-timezone:header.a+720h:America/New_York:dd}'",
            ),
            (
                "E0806",
                ["setBody: { json: { id: 1 } }"],
                "enrich: { constant: 'sql:SELECT 2 AS id, 3?outputType=SelectOne', aggregationStrategy: JsonMerge }",
                "enrich: { constant: 'sql:SELECT 4 AS id, 3?outputType=SelectOne', merge: { jq: '.old + {customer: .new}' } }",
            ),
            ("E0809", ["setBody: { constant: 'A & B' }"], "to: 'mustache:t.txt'", "to: 'mustache:t.txt?escapeHtml=false'"),
            ("E0803", [], "split: { simple: '${body}', steps: [log: a] }", "split: { jq: ., steps: [log: a] }"),
            (
                "E0812",
                ["setBody: { json: { a: [] } }"],
                "split: { simple: '${body.a}', aggregationStrategy: GroupedBody, steps: [log: a] }",
                "split: { simple: '${body.a}', steps: [log: a] }",
            ),
            ("E0803", ["setBody: { constant: '<o><p>5</p><p>1,2</p></o>' }"], "log: '${xpath(sum(//p))}'", "log: '${xpath(sum(//p[1]))}'"),
            (
                "E0805",
                [],
                "to: 'sql:SELECT :#${parseTime(20260101, yyyyMMdd, Europe/Berlin)}'",
                "to: 'sql:SELECT :#${parseTime(20260101, yyyyMMdd)}'",
            ),
            ("E0805", [], "sort: { json: ['2026-03-05T01:30:00+02:00', '2026-03-05T00:00:00Z'] }", "sort: { json: [b, a] }"),
            (
                "E0809",
                ["setHeader: { name: CamelFileName, constant: c.01.json }"],
                "to: 'file:{{test.dir}}?fileName=${file:name.noext}'",
                "to: 'file:{{test.dir}}?fileName=${file:name.noext.single}'",
            ),
            ("E0803", ["setBody: { json: [5, null] }"], "setHeader: { name: a, jq: min }", "setBody: { jq: 'max, (map(values) | min)' }"),
            ("E0803", ["setBody: { json: [5, null] }"], "setHeader: { name: a, jq: 'min_by(.), (1 | log10)' }", "setBody: { jq: max }"),
            ("E0805", ["setBody: { json: ['2026-03-19T05:00:02.856Z', '2026-03-19T05:00:02.856665Z'] }"], "setHeader: { name: a, jq: max }",
             """validate: { jq: 'max_by(parseTime(.; "iso") | rtrimstr("Z")) == .[1]' }"""),
            (
                "E0819",
                ["setBody: { json: [{ a: 1 }] }"],
                "to: 'sql:SELECT :#${jq(first.a + 1)}?batch=true'",
                "to: 'sql:SELECT :#${jq(.a + 1)}?batch=true'",
            ),
            (
                "E0801",
                [],
                "to: 'kamelet:set-kafka-key-action?headerName=z'",
                "to: { uri: 'kamelet:set-kafka-key-action?headerName=z', suppressWarnings: E0801 }",
            ),
        ):
            with self.subTest(wrong):
                self.write_steps(*given, wrong, cured, caught=True)
                self.assertEqual(self.found("test", "."), [(code, str(6 + len(given)))])

    def test_a_filter_that_keeps_no_part_out_of_the_list_is_refused(self):
        collect = "split: { jsonpath: '$[*]', aggregationStrategy: GroupedBody, steps: [filter: { simple: '${body} > 1', steps: [%s] }] }"
        self.write_steps(collect % "log: a", collect % "setBody: { simple: '${null}' }")
        self.assertEqual(self.found("validate", ".", code=78), [("E0821", "6")])

    def test_a_filter_of_jsonpath_as_one_value_is_refused(self):
        self.write_steps("setHeader: { name: a, jsonpath: '$.p[?(@.t == 1)].n' }", "log: 'a ${jsonpath($.p[?(@.t == 1)].n)[0]}'")
        self.assertEqual(self.found("validate", ".", code=78), [("E0803", "6")])

    def test_a_secret_that_is_compared_is_reported(self):
        (self.folder / "application.properties").write_text("hook.token=hunter2\nkind=a\n")
        wrong = ("${header.a} == '{{hook.token}}'", "${body} != null && ${header.X-Api-Key} != ${env:K}",
                 "${header.a} == ${hmac(${body},k)}")
        right = ("${secureEquals(${header.a}, '{{hook.token}}')}", "${header.tokenType} == '{{kind}}'", "${env:TOKEN} != null",
                 "${header.pageToken} == ${header.nextToken}")
        self.write_steps(*(f'validate: {{ simple: "{one}" }}' for one in wrong + right))
        self.assertEqual(self.found("validate", ".", code=78), [("E0817", line) for line in "678"])
        self.assertNotIn("hunter2", self.drom("validate", ".", code=78))

    def test_avro_reports_the_unit_or_zone_that_it_assumes(self):
        for logical, wrong, right in (("timestamp-millis", 1767225600, 1767225600000), ("timestamp-millis", 1767225600000000, 0),
                                      ("timestamp-micros", 1767225600000, 2**63 - 1), ("date", 20260101, "2026-01-01"),
                                      ("timestamp-millis", "2026-01-01T08:00:00", "2026-01-01T08:00:00Z")):
            kind = {"type": "int" if logical == "date" else "long", "logicalType": logical}
            schema = json.dumps({"type": "record", "name": "R", "fields": [{"name": "at", "type": ["null", kind]}]})
            with self.subTest(wrong):
                self.write_steps(*(step for value in (wrong, right) for step in (f"setBody: {{ json: {json.dumps({'at': value})} }}",
                                                                                 f"marshal: {{ avro: {{ schema: '{schema}' }} }}")))
                self.assertEqual(self.found("test", "."), [("E0805", "7")])
        self.assertIn("the time in the field 'at'", self.drom("test", "."))

    def test_a_header_that_is_appended_twice_is_reported(self):
        for option, expected in (("false", [("E0818", "6")]), ("true", [])):
            self.write_steps("split: { json: [{ a: x }, { a: z }], steps: [marshal: { csv: { header: a, skipHeaderRecord: " + option
                             + " } }, to: 'file:{{test.dir}}?fileName=all.csv&fileExist=Append'] }")
            self.assertEqual(self.found("test", "."), expected)

    def test_pages_that_leave_as_lines_are_reported(self):
        api = self.enterContext(HttpMock(lambda request: request.reply(200, b"[1, 2]")))
        call = f"to: 'http://127.0.0.1:{api.server_port}/?paging=#pages'"
        (self.folder / "routes.yaml").write_text(PAGES + "".join(
            f"- from: {{ uri: 'platform-http:/{path}', steps: [{call}, {step}] }}\n"
            for path, step in (("raw", "log: a"), ("file", "to: 'file:out'"), ("lines", "marshal: { jsonLines: {} }"))))
        service = self.start()
        self.assertEqual([service.request("GET", path)[0] for path in ("/raw", "/file", "/lines")], [200, 200, 200])
        self.assertEqual(re.findall(r"E0803 +routes.yaml:(\d+)", self.drom("status")), ["2", "3"])

    def test_pages_can_become_a_dead_letter(self):
        api = self.enterContext(HttpMock(lambda request: request.reply(200, b"[1, 2]")))
        (self.folder / "routes.yaml").write_text(
            PAGES +
            "- errorHandler: { deadLetterChannel: { deadLetterUri: 'file:dead' } }\n"
            f"- from: {{ uri: 'platform-http:/a', steps: [to: 'http://127.0.0.1:{api.server_port}/?paging=#pages', "
            f"throwException: {{ message: stop }}] }}\n")
        service = self.start()
        service.request("GET", "/a")
        self.assertEqual([re.findall(r"\d", file.read_text()) for file in self.folder.glob("dead/*")], [["1", "2"]], service.log())

    def test_no_dead_letter_is_refused_for_its_format(self):
        (self.folder / "routes.yaml").write_text("".join(
            f"- route: {{ errorHandler: {{ deadLetterChannel: {{ deadLetterUri: '{uri}' }} }}, from: {{ uri: 'platform-http:/{path}',\n"
            "    steps: [unmarshal: { json: {} }, marshal: { csv: { header: a } }, throwException: { message: stop }] } }\n"
            for path, uri in (("web", "http://127.0.0.1:{{users}}/dead"), ("file", "file:.?fileName=dead.csv&fileExist=Append"))))
        service = self.start()
        for path, value in (("/web", "x"), ("/file", "y"), ("/file", "z")):
            service.request("POST", path, json.dumps({"a": value}), {"Content-Type": "application/json"})
        self.assertEqual((self.paths, (self.folder / "dead.csv").read_text().split()), (["/dead"], list("ayaz")), service.log())

    def test_a_lookup_by_a_computed_query_needs_no_body(self):
        url = "http://127.0.0.1:{{users}}/?q="
        steps = (f"enrich: {{ simple: '{url}${{body}}' }}", f"toD: {{ uri: '{url}${{body}}', variableReceive: a }}",
                 f"toD: '{url}${{body}}'", f"enrich: {{ simple: '{url}1' }}")
        (self.folder / "routes.yaml").write_text(
            "".join(f"- from: {{ uri: 'platform-http:/{n}', steps: [{step}] }}\n" for n, step in enumerate(steps)))
        service = self.start()
        self.assertEqual([service.request("POST", f"/{n}", "7")[0] for n in range(4)], [200, 200, 400, 400])

    def test_a_named_saga_that_passes_a_reply_on_is_reported(self):
        for second, expected in (("action: 'http://b.invalid/'", [("E0806", "4")]), ("action: 'http://b.invalid/${header.id}'", []),
                                 ("steps: [setBody: { exchangeProperty: SagaInput }, to: 'http://b.invalid/']", [])):
            (self.folder / "routes.yaml").write_text(
                DATABASE + "- beans: [{ name: sagas, type: drom.sqlSagaService }]\n"
                "- from: { uri: 'direct:a', steps: [saga: { name: s, correlation: { header: id }, steps: [\n"
                f"    sagaStep: {{ name: a, action: 'http://a.invalid/' }}, sagaStep: {{ name: b, {second} }}] }}] }}\n")
            self.assertEqual(self.found("validate", "routes.yaml", code=78 if expected else 0), expected)

    def test_a_template_and_its_use_can_suppress_a_guess(self):
        allow = "suppressWarnings: unclear-time, "
        for template, use, code in (("", "", 78), (allow, "", 0), ("", allow, 0)):
            (self.folder / "routes.yaml").write_text(
                f"- routeTemplate: {{ {template}id: t, from: {{ uri: 'direct:a', steps: [log: '${{date:now:YYYY-MM-dd}}'] }} }}\n"
                f"- templatedRoute: {{ {use}routeTemplateRef: t }}\n")
            self.drom("validate", "routes.yaml", code=code)

    def test_no_request_is_sent_that_has_lost_its_body(self):
        (self.folder / "routes.yaml").write_text(ROUTES.replace("httpMethod=DELETE", "notify=1"))
        service = self.start()
        self.assertEqual([service.request("POST", "/forget", json.dumps({"id": one}))[0] for one in ("ada", "a/b")], [400, 400])
        status = self.drom("status")
        self.assertEqual((self.paths, re.findall(r"^E08\d\d", status, re.M), "/ada" in status), ([], ["E0809"], False))

    def test_the_checks_of_jq_do_not_use_up_its_budget(self):
        said = self.drom(
            "eval", "--language", "jq", "--option", "maxMemory=32MB", "--body", "1", "--", "[range(600000)] | max | log10 | floor"
        )
        self.assertRegex(said, r"^5\nwarning\[E0803\] jq had no budget left")


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop())
    unittest.main(verbosity=2)

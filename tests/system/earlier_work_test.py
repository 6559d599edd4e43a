"""Work that the last release has stored without the settings of its manual goes on. Argument: the program `drom`."""
import json
import sqlite3
import subprocess
import sys
import unittest
from contextlib import closing
from pathlib import Path

from http_mock import HttpMock
from releases import released_program
from rig import TIMEOUT_S, until, until_equal
from service import Service, data_folder

PROGRAM = ""
BEANS = """
- beans:
    - { name: db, type: drom.sqlite, properties: { file: "{{data}}/t.db", outbox: sends } }
    - { name: sagas, type: drom.sqlSagaService }
"""
# Both comparisons are refused for the total "$5".
SAGAS = BEANS + """
- route:
    #SUPPRESSED
    from:
      uri: platform-http:/start/{id}
      steps:
        - unmarshal: { json: {} }
        - setVariable: { name: order, simple: "${body}" }
        - saga:
            name: order
            correlation: { header: id }
            steps:
              - sagaStep: { name: hold, action: "log:hold", compensation: "{{partner}}/undo?httpMethod=POST" }
              - sagaWait: { name: paid, timeout: 1h }
              - choice:
                  when:
                    - simple: "${variable.order[by]} == 'choice' && ${variable.order[total]} <= 1000"
                      steps: [sagaStep: { name: small, action: "log:small" }]
              - sagaStep: { name: check, action: "direct:check" }
- route:
    #SUPPRESSED
    from: { uri: "direct:check", steps: [validate: { simple: "${variable.order[total]} <= 1000" }] }
- from: { uri: "platform-http:/pay/{id}", steps: [to: "saga:signal?name=order&event=paid&correlation=${header.id}"] }
"""
SENDS = BEANS + """
- from:
    uri: platform-http:/send/{id}
    steps:
      - transacted:
          steps:
            - to: "sql:SELECT 1?noop=true"
            - to: "{{partner}}/all?httpMethod=POST&exchangePattern=InOnly"
            - to: "{{partner}}/none?httpMethod=POST&exchangePattern=InOnly&forwardHeaders=none"
"""


class EarlierWork(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))
        self.status, self.calls = 200, []
        self.partner = self.enterContext(HttpMock(self.answer))

    def answer(self, request):
        if self.status == 200:
            self.calls.append((request.path, request.body.decode(), request.headers["X-Shop"]))
        return self.status, b""

    def start(self, routes, program=None):
        (self.folder / "routes.yaml").write_text(routes)
        service = Service([program or PROGRAM, "run", self.folder / "routes.yaml", "-Ddrom.http.host=127.0.0.1",
                           "-Ddrom.http.port={{port}}", f"-Dpartner={self.partner.url}"], str(self.folder))
        self.addCleanup(service.kill)
        return service

    def saga(self, *words):
        return subprocess.check_output([PROGRAM, "saga", *words, "--url", self.folder / "t.db"], text=True, timeout=TIMEOUT_S)

    def statuses(self):
        with closing(sqlite3.connect(self.folder / "t.db", timeout=TIMEOUT_S)) as database:
            return dict(database.execute("SELECT correlation, status FROM drom_saga"))

    def test_a_new_refusal_parks_a_stored_saga_and_compensates_a_new_one(self):
        def begin(service, name, by):
            self.assertEqual(service.request("POST", f"/start/{name}", json.dumps({"by": by, "total": "$5"}))[0], 200)

        old = self.start(SAGAS, released_program(self.folder, settings=""))
        for name, by in ("action", "action"), ("choice", "choice"), ("cancelled", "action"):
            begin(old, name, by)
        self.assertEqual(old.stop(), 0)
        new = self.start(SAGAS)
        for by in "action", "choice":
            begin(new, "new-" + by, by)
        for name in self.statuses():
            new.request("POST", f"/pay/{name}", "paid")
        fresh = dict.fromkeys(("new-action", "new-choice"), "compensated")
        until_equal(self.statuses, fresh | dict.fromkeys(("action", "choice", "cancelled"), "completion_failed"))
        self.assertEqual(len(self.calls), 2)
        self.assertEqual(new.stop(), 0)
        self.start(SAGAS.replace("#SUPPRESSED", "suppressWarnings: mixed-kinds"))
        self.saga("retry", "order/action", "order/choice")
        self.saga("compensate", "order/cancelled")
        until_equal(self.statuses, fresh | {"action": "completed", "choice": "completed", "cancelled": "compensated"})
        self.assertEqual(len(self.calls), 3)

    def test_a_condition_from_earlier_routes_is_still_refused_until_it_is_accepted(self):
        service = self.start(SAGAS)
        service.request("POST", "/start/a", json.dumps({"by": "choice", "total": "$5"}))
        self.assertEqual(service.stop(), 0)
        changed = SAGAS.replace("== 'choice' &&", "== 'nothing' &&")
        service = self.start(changed)
        service.request("POST", "/pay/a", "paid")
        until_equal(self.statuses, {"a": "completion_failed"})
        self.assertEqual(service.stop(), 0)
        self.start(changed.replace("#SUPPRESSED", "suppressWarnings: mixed-kinds"))
        self.saga("retry", "order/a")
        until_equal(self.statuses, {"a": "completed"})

    def test_a_row_with_further_fields_parks_a_stored_saga(self):
        routes = SAGAS.replace("""validate: { simple: "${variable.order[total]} <= 1000" }""",
                               """setBody: { constant: "1,2" }, unmarshal: { csv: { header: a, useMaps: true } }""")
        old = self.start(routes, released_program(self.folder, settings=""))
        old.request("POST", "/start/a", "{}")
        self.assertEqual(old.stop(), 0)
        self.start(routes).request("POST", "/pay/a", "paid")
        until_equal(self.statuses, {"a": "completion_failed"})

    def test_a_kept_send_has_the_headers_that_its_release_would_have_sent(self):
        self.status = 503
        for name, program in (("bare", released_program(self.folder, settings="")), ("manual", released_program(self.folder)),
                              ("new", PROGRAM)):
            service = self.start(SENDS, program)
            self.assertEqual(service.request("POST", f"/send/{name}", name, {"X-Shop": "7"})[0], 200)
            self.assertEqual(service.stop(), 0)
        self.status = 200
        self.start(SENDS)
        until(lambda: len(self.calls) >= 6, "all sends")
        self.assertEqual({(path, body) for path, body, shop in self.calls if shop}, {("/all", "bare")})


if __name__ == "__main__":
    PROGRAM = str(Path(sys.argv.pop(1)).resolve())
    unittest.main()

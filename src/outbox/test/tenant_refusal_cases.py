"""Routes that would mix tenants do not load. outbox_tenants_test.py runs these cases, and has their cluster."""
import re
import subprocess
import sys


class Refusals:
    def warnings(self, source, steps, others=""):
        path = self.cluster.folder / "checked.yaml"
        path.write_text((self.cluster.folder / "routes.yaml").read_text() + f"""
- beans: [{{ name: inbox, type: drom.sqlIdempotentRepository }}, {{ name: sagas, type: drom.sqlSagaService }}]
- from: {{ uri: "outbox:x?tenants=t_*{source}", steps: [{steps}] }}
- from:
    uri: direct:on-book
    steps:
      - saga: {{ name: trip, correlation: {{ header: id }}, steps: [sagaWait: {{ name: ok, timeout: 1h }}] }}
      - to: saga:signal?name=trip&event=ok&correlation=${{header.id}}
      - to: {{ uri: "seda:q?durable=true", parameters: {{ timerKey: "${{header.id}}" }} }}
- from:
    uri: seda:q?durable=true
    steps:
      - transacted: {{}}
      - idempotentConsumer: {{ header: eventId, idempotentRepository: inbox, steps: [to: "sql:DELETE FROM t"] }}
      - idempotentConsumer: {{ header: id, idempotentRepository: inbox, steps: [log: b] }}
      - aggregate: {{ correlationExpression: {{ header: id }}, aggregationStrategy: GroupedBody, completionTimeout: 1s,
                      whenSourceIsFull: acknowledge, steps: [log: c] }}
{others}""")
        ran = subprocess.run([sys.argv[1], "validate", path], capture_output=True, text=True, check=False)
        return ran.returncode, sorted(re.findall(r"all tenants share this (\w+)",
                                                 ran.stdout + ran.stderr) + re.findall(r"(no tenant|same tables),", ran.stderr))

    def test_keys_that_tenants_share_are_refused(self):
        none = "&tenantScope=none"
        call, shared = 'toD: "direct:on-${header.eventType}"', ["correlation", "correlation", "correlationExpression", "key", "timerKey"]
        self.assertEqual(self.warnings(none, call), (78, shared))
        self.assertEqual(self.warnings("", call), (0, []))
        self.assertEqual(self.warnings(none, 'setHeader: { name: id, simple: "${header.tenant}/${body}" }, ' + call), (0, []))
        self.assertEqual(self.warnings(none, 'setHeader: { name: id, simple: "tenant-${body[tenant_no]}" }, ' + call), (78, shared))
        self.assertEqual(self.warnings(none, 'toD: "log:${header.tenant}"'), (0, []))
        self.assertEqual(self.warnings("", 'to: "outbox:y"', '- from: { uri: "outbox:y", steps: [to: "direct:on-book"] }'), (0, []))
        for scope, found in ("keys", []), ("all", ["no tenant"]):
            self.assertEqual(self.warnings(f"&tenantScope={scope}", call, '- from: { uri: "direct:web", steps: [to: "direct:on-book"] }'),
                             (78 if found else 0, found))
        shared_route = '- from: { uri: "direct:web", steps: [to: "direct:stop"] }\n- from: { uri: "direct:stop", steps: [to: "%s"] }'
        for target, found in ("seda:t?durable=true&operation=cancel&timerKey=${body}", []), ("sql:DELETE FROM t", ["no tenant"]):
            self.assertEqual(self.warnings("", 'to: "direct:stop"', shared_route % target)[1], found)
        self.assertEqual(self.warnings("&tenantScope=all&tenantKind=database", call)[0], 78)

    def test_statements_that_do_not_follow_their_tenant_are_refused(self):
        topic = "kafka:t?brokers=127.0.0.1:1"
        for statement, found in ("sql:DELETE FROM t", ["same tables"]), ("sql:DELETE FROM t WHERE owner = :#tenant", []):
            behind = f'- from: {{ uri: "{topic}&groupId=g", steps: [to: "{statement}"] }}'
            self.assertEqual(self.warnings("", f'to: "{topic}"', behind)[1], found)
            self.assertEqual(self.warnings("&tenantKind=database", f'to: "{statement}"')[1], found)
            self.assertEqual(self.warnings("&tenantScope=keys", f'to: "{topic}"', behind), (0, []))
            self.assertEqual(self.warnings("&tenantKind=database&tenantScope=keys", f'to: "{statement}"'), (0, []))

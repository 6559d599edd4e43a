"""Keys that were stored with another scope or release. outbox_tenants_test.py runs these cases, and has their helpers."""
from releases import released_program
from topology import until

# Each key is KEY and the event's key. Effects are rows of the shared table `notes`.
KEYED = """
- beans:
    - { name: inbox, type: drom.sqlIdempotentRepository }
    - { name: sagas, type: drom.sqlSagaService }
    - { name: stored, type: drom.sqlAggregationRepository }
    - { name: groups, type: drom.aggregateController }
- route:
    suppressWarnings: mixed-tenants
    from:
      uri: "outbox:x?tenants=PREFIX*&tenantScope=SCOPE&maxPollDelay=50&lease=3s"
      steps:
        - setHeader: { name: id, simple: "KEY${header[outbox.key]}" }
        - choice:
            when:
              - simple: ${header.eventType} == 'book'
                steps:
                  - saga:
                      name: trip
                      correlation: { header: id }
                      steps: [sagaWait: { name: paid, timeout: 1h }, sagaStep: { name: note, action: "direct:paid" }]
              - { simple: "${header.eventType} == 'pay'", steps: [to: "saga:signal?name=trip&event=paid&correlation=${header.id}"] }
              - { simple: "${header.eventType} == 'remind'", steps: [to: "seda:timers?durable=true&timerKey=${header.id}&delay=1h"] }
              - { simple: "${header.eventType} == 'settle'", steps: [to: "direct:settle"] }
              - { simple: "${header.eventType} == 'ring'", steps: [to: "seda:timers?durable=true&timerKey=${header.id}"] }
              - simple: ${header.eventType} == 'cancel'
                steps: [to: "seda:timers?durable=true&timerKey=${header.id}&operation=cancel"]
              - { simple: "${header.eventType} == 'end'", steps: [bean: { ref: groups, method: "forceCompletionOfGroup(${header.id})" }] }
              - { simple: "${header.eventType} == 'endAll'", steps: [bean: { ref: groups, method: forceCompletionOfAllGroups }] }
              - simple: ${header.eventType} == 'pair'
                steps:
                  - aggregate:
                      correlationExpression: { header: id }
                      aggregationStrategy: GroupedBody
                      aggregationRepository: stored
                      aggregateController: groups
                      completionSize: 2
                      steps: [setBody: { simple: "${body[0]}+${body[last]}=${exchangeProperty.CamelAggregatedCorrelationKey}" }, to: "NOTE"]
            otherwise:
              steps:
                - transacted: { steps: [idempotentConsumer: { header: id, name: once, idempotentRepository: inbox, steps: [to: "NOTE"] }] }
- from:
    uri: "outbox:plain?maxPollDelay=50&lease=3s"
    steps:
      - choice:
          when:
            - simple: ${header.eventType} == 'book'
              steps:
                - saga:
                    name: shared
                    correlation: { simple: "${body}" }
                    steps: [sagaWait: { name: paid, timeout: 1h }, sagaStep: { name: note, action: "direct:paid" }]
            - { simple: "${header.eventType} == 'remind'", steps: [to: "seda:quiet?durable=true&timerKey=${body}&delay=1h"] }
            - { simple: "${header.eventType} == 'drop'", steps: [to: "seda:timers?durable=true&timerKey=${body}&operation=cancel"] }
            - { simple: "${header.eventType} == 'settle'", steps: [to: "direct:settle"] }
- route:
    suppressWarnings: mixed-tenants
    from:
      uri: direct:settle
      steps:
        - to: "saga:signal?name=shared&event=paid&correlation=${header[outbox.key]}"
        - to: "seda:quiet?durable=true&timerKey=${header[outbox.key]}&operation=cancel"
- route:
    suppressWarnings: mixed-tenants
    from: { uri: "direct:paid", steps: [setBody: { simple: "${exchangeProperty.SagaResults[paid]}" }, to: "NOTE"] }
- from: { uri: "seda:quiet?durable=true", steps: [log: rings] }
- from: { uri: "seda:timers?durable=true", steps: [to: "NOTE"] }
- from:
    uri: "outbox:callbacks?maxPollDelay=50&lease=3s"
    steps: [to: "saga:signal?name=trip&event=paid&correlation=${body}"]
""".replace("NOTE", "sql:INSERT INTO notes (what) VALUES (:#${body})")


class KeyCases:
    def keyed(self, scope, key="", **options):
        self.cluster.sql("CREATE TABLE IF NOT EXISTS notes (what text)")
        routes = KEYED.replace("PREFIX", self.prefix).replace("SCOPE", scope).replace("KEY", key)
        return self.start((self.cluster.folder / "routes.yaml").read_text() + routes, **options)

    def noted_for_all(self, *notes):
        until(lambda: sorted(row[0] for row in self.cluster.sql("SELECT what FROM notes")) == sorted(notes), f"the notes {notes}")
        self.cluster.sql("DELETE FROM notes")

    def test_what_was_stored_without_a_tenant_is_found_by_its_own_tenant_alone(self):
        self.add("a", "B-2")
        old = self.keyed("none")
        for kind, key in ("book", "1"), ("remind", "1"), ("remind", "2"), ("pair", "1"), ("pair", "2"), ("pair", "3"), ("once", "1"):
            self.send("a", kind, f"old-{kind}{key}", key)
        self.noted_for_all("old-once1")
        self.assertEqual(old.stop(), 0)
        self.keyed("keys")
        for kind, key in (("book", "1"), ("pay", "1"), ("ring", "1"), ("cancel", "2"), ("pair", "1"), ("end", "2"), ("endAll", "1"),
                          ("once", "1")):
            self.send("B-2", kind, "b-" + kind, key)
        self.noted_for_all("b-pay", "b-ring", "b-pair+b-pair=1", "b-once")
        self.assertEqual(self.cluster.count("drom_timer WHERE timer_key IS NOT NULL AND owner IS NULL"), 2)
        self.sql("a", "UPDATE outbox_x SET status = 'due', sent_at = NULL WHERE type IN ('book', 'once')")  # a replay
        for kind, key in ("pay", "1"), ("ring", "1"), ("cancel", "2"), ("pair", "1"), ("end", "2"), ("endAll", "1"):
            self.send("a", kind, "a-" + kind, key)
        self.noted_for_all("a-pay", "a-ring", "old-pair1+a-pair=1", "old-pair2+old-pair2=2", "old-pair3+old-pair3=3")
        until(lambda: self.cluster.count("drom_timer") == 0, "no timer is left")
        self.sql("a", "UPDATE outbox_x SET status = 'due', sent_at = NULL WHERE type = 'book'")  # of a saga that has ended
        self.send("a", "once", "last", "1000")
        until(lambda: self.sql("a", "SELECT count(*) FROM outbox_x WHERE status <> 'sent'") == ["0"], "the replay")
        self.assertEqual(sorted(self.cluster.sql("SELECT correlation FROM drom_saga")), [["1"], [self.prefix + "B-2/1"]])
        self.noted_for_all("last")

    def test_a_key_that_names_its_tenant_gets_it_once_and_finds_what_the_last_release_has_stored(self):
        self.add("a", "B-2")
        old = self.keyed("keys", "${header.tenant}/", program=released_program(self.cluster.folder))
        for kind in "book", "remind", "pair", "once":
            self.send("a", kind, "old-" + kind)
        self.noted_for_all("old-once")
        self.assertEqual(old.stop(), 0)
        self.keyed("keys", "${header.tenant}/")
        for kind in "book", "pay", "ring", "pair", "once":
            self.send("a", kind, kind)
        for kind in "book", "pair", "pair":
            self.send("a", kind, kind, "2")
        place = self.prefix + "a/"
        self.noted_for_all("pay", "ring", f"old-pair+pair={place}1", f"pair+pair={place}2")
        self.assertEqual(sorted(self.cluster.sql("SELECT correlation FROM drom_saga")), [[place + "2"], [place * 2 + "1"]])
        until(lambda: self.cluster.count("drom_timer") == 0, "no timer is left")

    def test_a_signal_without_a_tenant_reaches_the_only_saga_with_its_key(self):
        self.add("a", "B-2")
        self.keyed("keys")
        for tenant, key in ("a", "both"), ("B-2", "both"), ("B-2", "one"):
            self.send(tenant, "book", key=key)
        self.cluster.sql(f"INSERT INTO outbox_callbacks (payload) VALUES ('one'), ('both'), ('{self.prefix}a/both')")
        self.noted_for_all("one", self.prefix + "a/both")
        dead = until(lambda: self.cluster.sql("SELECT last_error FROM outbox_callbacks WHERE status = 'dead'"), "the refusal")
        self.assertIn("2 tenants have a saga 'trip'", " ".join(dead[0]))

    def test_an_early_signal_without_a_tenant_reaches_the_saga_that_starts_later(self):
        self.add("a", "B-2")
        old = self.keyed("none")
        self.send("a", "pay", "stored", "1")
        until(lambda: self.cluster.count("drom_saga_event") == 1, "the early signal")
        self.assertEqual(old.stop(), 0)
        self.keyed("keys")
        self.cluster.sql("INSERT INTO outbox_callbacks (payload) VALUES ('2')")
        until(lambda: self.cluster.count("drom_saga_event") == 2, "the early callback")
        for key in "1", "2":
            self.send("a", "book", key=key)
        self.noted_for_all("stored", "2")

    def test_a_tenant_reaches_a_saga_and_a_timer_that_have_no_tenant(self):
        self.add("a", "B-2")
        self.keyed("keys")
        self.cluster.sql("INSERT INTO outbox_plain (type, payload) VALUES ('book', '7'), ('remind', '7')")
        until(lambda: self.cluster.count("drom_saga") == self.cluster.count("drom_timer") == 1, "the saga and the timer")
        self.send("a", "settle", "paid", "7")
        self.noted_for_all("paid")
        until(lambda: self.cluster.count("drom_timer") == 0, "no timer is left")

    def test_earlier_work_has_a_whole_key_too_and_its_bare_key_can_be_ambiguous(self):
        self.add("a", "B-2")
        old = self.keyed("none")
        for kind in "book", "remind":
            self.send("a", kind, key="17")
        until(lambda: self.cluster.count("drom_saga") == self.cluster.count("drom_timer") == 1, "the saga and the timer")
        self.assertEqual(old.stop(), 0)
        self.keyed("keys")
        self.send("B-2", "book", key="17")
        until(lambda: self.cluster.count("drom_saga") == 2, "the second saga")
        whole = self.prefix + "a/17"
        self.cluster.sql(f"INSERT INTO outbox_callbacks (payload) VALUES ('17'), ('{whole}')")
        self.cluster.sql(f"INSERT INTO outbox_plain (type, payload) VALUES ('drop', '{whole}')")
        self.noted_for_all(whole)
        until(lambda: self.cluster.count("outbox_callbacks WHERE status = 'dead'") == 1, "the refusal of the bare key")
        until(lambda: self.cluster.count("drom_timer") == 0, "no timer is left")
        self.assertEqual(self.cluster.sql("SELECT correlation FROM drom_saga WHERE status = 'completed'"), [["17"]])

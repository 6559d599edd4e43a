inline: |
  - beans:
      - name: shop
        type: drom.sqlite
        properties: { file: "{{test.dir}}/shop.db", init: CREATE TABLE items (id TEXT) }
  - onException:
      exception: [timeout]
      redeliveryPolicy: { maximumRedeliveries: 1 }
  - from:
      uri: direct:write
      steps:
        - to: "sql:INSERT INTO items VALUES (:#${body})"
        - delay: { simple: "${body}" }
        - to: outbox:events
  - from:
      uri: direct:branches
      steps:
        - transacted: {}
        - doTry:
            steps:
              - split: { simple: "${body}", parallelProcessing: true, timeout: 2m, steps: [{ to: "direct:write" }] }
            doCatch:
              - { exception: [timeout], steps: [{ log: caught }] }
  - route:
      id: timed
      from:
        uri: direct:timed
        steps:
          - transacted: { timeout: 1m }
          - to: { id: writing, uri: "direct:write" }
  - from:
      uri: direct:nested
      steps:
        - transacted: { steps: [{ transacted: { isolation: SERIALIZABLE, steps: [{ log: in }] } }] }
  - from:
      uri: direct:count
      steps:
        - to: "sql:SELECT (SELECT count(*) FROM items) AS items, (SELECT count(*) FROM outbox_events) AS events?outputType=SelectOne"
tests:
  - name: branches run at once and commit together
    do:
      - send: { to: direct:branches, body: "60000,60000,60000" }
      - send: { to: direct:count }
        expect: { body: { items: 3, events: 3 } }
  - name: half of a late branch never commits, even if the timeout is caught
    do:
      - send: { to: direct:branches, body: "1,180000" }
        expect: { error: rejected, message: could only roll back }
      - advance: 5m
      - send: { to: direct:count }
        expect: { body: { items: 0, events: 0 } }
  - name: the timeout of the block rolls back each attempt and names the step
    do:
      - send: { to: direct:timed, body: 90000 }
        expect: { error: timeout, message: in step 'writing' }
      - send: { to: direct:timed, body: 1 }
      - send: { to: direct:count }
        expect: { body: { items: 1, events: 1 } }
    expect: { routes: { timed: { redelivered: 1 } } }
  - name: a joining block cannot raise the isolation
    do:
      - send: { to: direct:nested }
        expect: { error: config, message: more isolation }

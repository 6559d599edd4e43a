routes: status.yaml
tests:
  - name: the caller gets 404, then 202, then the result
    do:
      - { send: { route: ask, headers: { id: t1 } }, expect: { headers: { CamelHttpResponseCode: 404 } } }
      - send: { route: book, headers: { id: t1 } }
        expect: { headers: { CamelHttpResponseCode: 202 }, body: { status: waiting, result: null } }
      - advance: 11s
      - { send: { route: ask, headers: { id: t1 } }, expect: { body: { status: completed, result: ticket for t1 } } }

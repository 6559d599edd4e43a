routes: direct-order.yaml
tests:
  - name: the operations do what their routes say
    do:
      - send: { to: direct:order, headers: { id: 7, parts: few } }
        expect: { body: { id: 7, parts: few } }
      - send: { to: direct:newOrder, body: { customer: ada } }
        expect: { headers: { CamelHttpResponseCode: 201 }, body: "" }
    expect:
      log: [order for ada]

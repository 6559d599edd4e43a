routes: platform-http-prices.yaml
tests:
  - name: only one till sees the prices
    do:
      - send: { route: route1, headers: { CamelHttpClientCertSubjectName: "CN=till-7,O=Shop" } }
        expect: { body: { tea: 3 } }
      - send: { route: route1, headers: { CamelHttpClientCertSubjectName: "CN=till-8,O=Shop" } }
        expect: { headers: { CamelHttpResponseCode: 403 }, body: not for you }

routes: setHeader.yaml
tests:
  - name: a parameter goes on as a header of the route
    do:
      - send: { to: direct:shown, headers: { tenant: acme } }
        expect: { headers: { X-Tenant: acme } }

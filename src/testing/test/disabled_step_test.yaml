inline: |
  - from:
      uri: direct:order
      steps:
        - to: { uri: "mock:audit", disabled: true }
        - to: mock:out
tests:
  - name: the mock of a disabled step can be expected to get nothing
    do:
      - send: { to: direct:order, body: tea }
    expect:
      mocks: { audit: { count: 0 }, out: { count: 1 } }

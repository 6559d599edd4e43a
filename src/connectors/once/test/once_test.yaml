inline: |
  - from:
      uri: once:a
      parameters: { body: "language:simple:${header.n}-${variable.v}-${exchangeProperty.p}", header.n: 3, header.zip: "007", header.ok: true, variable.v: x, exchangeProperty.p: y }
      steps: [to: "mock:a"]
  - from: { uri: "once:late?delay=1h", steps: [to: "mock:late"] }
tests:
  - name: one message with its values comes after the delay
    do: [{ advance: 1m }]
    expect: { mocks: { a: { bodies: [3-x-y], headers: { n: 3, zip: "007", ok: true } }, late: { count: 0 } } }

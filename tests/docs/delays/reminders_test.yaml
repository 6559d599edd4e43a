routes: reminders.yaml
tests:
  - name: the unpaid order is reported
    do:
      - send: { to: direct:ordered, headers: { order: 1 } }
      - send: { to: direct:ordered, headers: { order: 2 } }
      - send: { to: direct:paid, headers: { order: 1 } }
      - advance: 4d
    expect: { log: ["paid in time: true", order 2 is not paid], routes: { route3: { completed: 1 } } }

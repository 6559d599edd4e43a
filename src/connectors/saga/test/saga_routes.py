"""The routes and steps that durable_saga_test.py puts together."""
ROUTES = """
- beans:
    - BEAN
    - {name: sagas, type: drom.sqlSagaService, properties: {retryDelay: 20ms, maxRetryAttempts: 2, SETTINGS}}
- from:
    uri: platform-http:/start
    steps:
      - saga: {name: order, correlation: {header: n}, suppressWarnings: shadowed-value, steps: [STEPS]}  # actions pass replies on
      - setBody: {header: SagaStatus}
"""
SIGNAL = """
- from:
    uri: platform-http:/signal
    steps:
      - transacted: {}
      - to: "saga:signal?name=order&event=go&correlation=${header.n}&messageId=${body}"
"""
BLOCKS = """
- route:
    id: book
    from:
      uri: platform-http:/book
      steps:
        - saga: {completionMode: MANUAL, timeout: 1h, compensation: URL/cancel, completion: URL/done, option: [{key: x, simple: "${body}"}]}
        - to: URL/book
        - setBody: {header: Long-Running-Action}
- from:
    uri: platform-http:/pay
    steps:
      - transacted: {}
      - saga: {propagation: MANDATORY, joinId: {simple: "${body}"}, joinRoutes: [book], timeout: 30m}
      - to: saga:complete
"""
A, B, C = (f"sagaStep: {{name: {name}, action: URL/{name}, compensation: URL/un{name}}}" for name in "abc")
WAIT = "sagaWait: {name: go}"
FORWARD = "sagaStep: {name: f, forwardOnly: true}, "
# Steps, further routes, and what `drom validate` says of them.
WRONG = [
    ("log: x", "", "cannot go on at 'log'"), ("", "", "has no steps"), (f"{A}, {A}", "", "two steps"),
    ("sagaStep: {name: a/b}", "", "cannot name a step"), ("sagaStep: {}", "", "name"),
    ("sagaWait: {name: go, count: 0}", "", "count"), (FORWARD + A, "", "'compensation' has no effect"),
    (FORWARD + "sagaWait: {name: go, timeout: 1s}", "", "cannot be compensated"),
    (A, SIGNAL, "does not wait for 'go'"), (WAIT, SIGNAL.replace("=order", "=odrer"), "no saga has the name"),
    ("sagaWait: {name: go, count: 2}", SIGNAL.replace("&messageId=${body}", ""), "set messageId"),
    ("sagaStep: {name: a, transacted: true, action: 'file:out'}", "", "can lose its send"),
    ("multicast: {parallelProcessing: true, steps: [" + FORWARD + WAIT + "]}", "", "a parallel branch could fail"),
    ("filter: {header: x, steps: [" + FORWARD + "]}, sagaReject: no", "", "cannot be compensated"),
    ("split: {header: x, steps: [sagaReject: no, " + FORWARD + "]}", "", "of an earlier item"),
    ("split: {header: x, aggregationStrategy: UseLatest, steps: [" + A + "]}", "", "has no 'aggregationStrategy'"),
    ("split: {header: x, steps: [" + WAIT + "]}", SIGNAL, "set item"), ("split: {header: x}", "", "has no steps"),
    ("sagaWait: {name: go, event: [{name: a}]}", SIGNAL, "does not wait for 'go'"),
    ("sagaWait: {name: go, reminder: [{name: r, action: URL/r}]}", "", "does not say when"),
    ("sagaWait: {name: go, timeout: 1h, reminder: [{name: r, after: 1d, action: URL/r}]}", "", "times out before"),
    ("sagaWait: {name: go, otherwise: {steps: []}}", "", "no effect without a timeout"),
    ("sagaStep: {name: a, steps: [sagaReject: no]}", "", "not inside a sagaStep"),
    ("stop: {}", "", "sagaComplete ends the saga"), ("loop: {constant: 2, steps: []}", "", "has no steps"),
    ("loop: {constant: 2, steps: [sagaStep: {name: a, completion: URL/a}]}", "", "in a loop has no completion"),
    ("loop: {constant: 2, steps: [sagaReject: no, " + FORWARD + "]}", "", "of an earlier round"),
    ("loop: {constant: 2, steps: [" + WAIT + "]}", SIGNAL.replace("&messageId=${body}", ""), "set round to the CamelLoopIndex"),
    ("sagaWait: {name: a, event: [{name: go}]}, sagaWait: {name: b, event: [{name: go}]}", "", "of the saga itself ends any wait"),
    ("sagaStep: {name: a, steps: [sagaComplete: {}]}", "", "not inside a sagaStep"),
    (A, "      - " + WAIT, "is not in a saga with a name")]

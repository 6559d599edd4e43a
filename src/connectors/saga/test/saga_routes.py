"""The routes and steps that durable_saga_test.py puts together."""
ROUTES = """
- beans:
    - BEAN
    - {name: sagas, type: drom.sqlSagaService, properties: {retryDelay: 20ms, maxRetryAttempts: 2, SETTINGS}}
- from:
    uri: platform-http:/start
    steps:
      - saga: {name: order, correlation: {header: n}, steps: [STEPS]}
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

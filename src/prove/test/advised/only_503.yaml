# The route knows 5xx, but not 429.
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - unmarshal: { json: {} }
        - to: http://payments.invalid/charges?idempotencyKey=${body[id]}&throwExceptionOnFailure=false  # lost
        - filter:
            simple: "${header.CamelHttpResponseCode} >= 500"
            steps:
              - throwException: { exceptionType: transient, message: the payments are down }

- route:
    from:
      uri: outbox:orders?mode=@mode@
      steps:
        - to: @to@

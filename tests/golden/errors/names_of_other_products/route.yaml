- from:
    uri: http://0.0.0.0:5088/api/orders
    steps:
      - beginTransaction: {}
      - scatterGather:
          steps:
            - retry: 3
      - to: direct-vm:orders
      - to: platform-http:/orders

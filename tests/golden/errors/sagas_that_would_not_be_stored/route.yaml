- from:
    uri: direct:order
    steps:
      - saga:
          name: order
          correlation: { header: order }
          steps: [sagaStep: { name: pay, action: "mock:pay" }]
      - saga:
          name: "{{?unset}}"
          steps: [sagaStep: { action: "mock:pay" }]
      - saga:
          correlation: { header: order }
          steps: [sagaStep: { action: "mock:pay", forwardOnly: true }]
      - saga:
          onCompletion: mock:done
          steps: [sagaStep: { action: "mock:pay" }]

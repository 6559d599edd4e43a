# The virtual clock begins at second 20 of a minute.
inline: |
  - beans: [{ name: db, type: drom.sqlite, properties: { file: "{{test.dir}}/db" } }]
  - from:
      uri: direct:second
      steps: [setBody: { simple: "${date:now:ss}" }]
  - from:
      uri: scheduler:delay?delay=3&timeUnit=SECONDS&repeatCount=3
      steps: [to: "direct:second", to: "mock:delay", delay: { constant: 1000 }]
  - from:
      uri: scheduler:rate?delay=3s&timeUnit=HOURS&repeatCount=3&useFixedDelay=false
      steps: [to: "direct:second", to: "mock:rate", delay: { constant: 1000 }]
  - from:
      uri: scheduler:idle?delay=1s&repeatCount=4&greedy=true&backoffIdleThreshold=2&backoffMultiplier=3
      steps: [to: "direct:second", to: "mock:idle", setProperty: { name: CamelSchedulerPolledMessages, constant: false }]
  - from:
      uri: scheduler:failing?delay=1s&repeatCount=2&backoffErrorThreshold=1&backoffMultiplier=5
      steps: [to: "direct:second", to: "mock:failing", throwException: { message: down }]
  - from:
      uri: sql:SELECT 1 WHERE 0?sendEmptyMessageWhenIdle=true&scheduler=quartz&scheduler.cron=0/15+*+*+*+*+?
      steps: [to: "direct:second", to: "mock:empty"]
  - route:
      errorHandler: { deadLetterChannel: { deadLetterUri: "mock:bridged" } }
      from:
        uri: sql:SELECT * FROM missing?bridgeErrorHandler=true&repeatCount=2
        steps: [to: "mock:never"]
  - from:
      uri: timer:burst?delay=-1&period=1h&repeatCount=3
      steps: [to: "mock:burst"]
tests:
  - name: each option sets the times of the polls
    do:
      - advance: 30s
    expect:
      mocks:
        delay: { bodies: ["21", "25", "29"] }
        rate: { bodies: ["21", "24", "27"] }
        idle: { bodies: ["21", "22", "26", "27"] }
        failing: { bodies: ["21", "27"] }
        empty: { bodies: ["30", "45"] }
        bridged: { count: 2 }
        never: { count: 0 }
        burst: { count: 3 }

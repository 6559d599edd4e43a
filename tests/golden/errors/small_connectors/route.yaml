- beans: [{name: db, type: drom.sqlite, properties: {file: unused.db}}]
- from:
    uri: cron:report?schedule=0+24+*+*+*
    steps:
      - to: exec:rm
      - to: exec:/tmp/cat
      - to: exec:cat?args="a
      - to: exec:cat?args=${body}
      - to: exec:cat?environment=s3
      - setHeader: {name: CamelExecCommandArgs, constant: x}
      - to: language:simple
      - to: bean:prices?method=add
      - to: stream:file
      - to: stream:in
      - to: log:x?exchangePattern=Out
- from: {uri: "cron:tab?schedule=@daily&dataSource=#db", steps: [log: a]}
- from: {uri: "cron:tab?schedule=@hourly&dataSource=#db", steps: [log: b]}
- from: {uri: "scheduler:s?backoffMultiplier=2", steps: [log: c]}

- from:
    uri: cron:weekly
    parameters: { schedule: "0 0 6 ? * MON/2" }
    steps: [{ to: log:out }]
- from:
    uri: file:in
    parameters: { scheduler: quartz, scheduler.cron: "0 0 6 1 JAN/3 ?" }
    steps: [{ to: log:out }]
- from:
    uri: cron:never
    parameters: { schedule: "0 0 6 ? * MON/0" }
    steps: [{ to: log:out }]

# The virtual clock begins at 2023-11-14T22:13:20Z.
inline: |
  - from:
      uri: cron:nightly
      parameters: { schedule: "30 23 * * *", timeZone: Europe/Paris }
      steps:
        - setBody: { simple: "${date:header.scheduledFireTime:dd HH:mm} ${date:header.nextFireTime:dd}" }
        - to: mock:nightly
  - from:
      uri: quartz:group/three?trigger.repeatInterval=1m&trigger.repeatCount=2
      steps:
        - setBody: { simple: "${header.triggerGroup}/${header.triggerName}" }
        - to: mock:three
        - throwException: { message: a failure does not end the schedule }
  - from:
      uri: quartz:slow?cron=0+0/10+*+*+*+?
      steps:
        - setBody: { simple: "${date:header.scheduledFireTime:mm} at ${date:now:mm}" }
        - to: mock:slow
        - delay: { constant: 1500000 }
  - from:
      uri: cron:strict?schedule=*/10+*+*+*+*&catchUp=false
      steps:
        - setBody: { simple: "${date:now:mm}" }
        - to: mock:strict
        - delay: { constant: 1500000 }
tests:
  - name: runs follow the zone, do not overlap, and missed ones become one
    do:
      - advance: 45m
    expect:
      mocks:
        nightly: { bodies: ["14 22:30 15"] }
        three: { bodies: [group/three, group/three, group/three] }
        slow: { bodies: [20 at 20, 40 at 45] }
        strict: { bodies: ["20", "50"] }
      log: [were missed]

# The virtual clock begins at 2023-11-14T22:13:20Z. The latest run of `old` was in 2020.
inline: |
  - beans:
      - name: db
        type: drom.sqlite
        properties:
          file: "{{test.dir}}/db"
          init: |
            CREATE TABLE drom_lease (resource TEXT, bucket INTEGER, owner TEXT, token INTEGER, expires_at TEXT, PRIMARY KEY (resource, bucket));
            INSERT INTO drom_lease VALUES ('cron:old', 0, '', 1600000000000, '2020-01-01T00:00:00.000Z');
  - from:
      uri: cron:old?schedule=@hourly&dataSource=#db
      steps:
        - to: "sql:UPDATE drom_lease SET expires_at = '2020-01-01T00:00:00.000Z'"
        - delay: { constant: 15000 }
        - to: "sql:SELECT count(*) FROM drom_lease WHERE expires_at > '2021'?outputType=SelectOne"
        - setBody: { simple: "${date:header.scheduledFireTime:dd HH:mm} renewed ${body}" }
        - to: mock:old
tests:
  - name: an outage is made up for by one run, which renews its lease
    do:
      - advance: 1m
    expect:
      mocks: { old: { bodies: ["14 22:00 renewed 1"] } }

routes: jobs.yaml
tests:
  - name: a polled row is handled and marked
    do:
      - sql: INSERT INTO jobs (id) VALUES (7)
      - advance: 6s
    expect:
      log: [job 7]
      sql: [{ query: SELECT done FROM jobs, rows: [1] }]

routes: report.yaml
tests:
  - name: the report is due at half past six in Paris
    do: [advance: 8h]
    expect: { log: ["report of 2023-11-15T05:30"] }

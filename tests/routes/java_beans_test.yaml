properties:
  camel.beans.db: "#class:org.springframework.jdbc.datasource.DriverManagerDataSource"
  camel.beans.db.url: "jdbc:sqlite:{{test.dir}}/b.db"
  camel.beans.db.driver-class-name: org.sqlite.JDBC
inline: |
  - beans:
      - name: a
        type: org.apache.camel.processor.idempotent.jdbc.JdbcMessageIdRepository
        properties: { dataSource: "#db", processorName: orders }
      - name: b
        type: org.apache.camel.processor.idempotent.jdbc.JdbcMessageIdRepository
        constructors: { 0: "#bean:db", 1: orders }
      - name: c
        type: "#class:org.apache.camel.processor.idempotent.jdbc.JdbcMessageIdRepository('#db', 'bills')"
      - name: one
        type: org.apache.camel.component.sql.SqlComponent
        properties: { autowiredEnabled: false, outputType: SelectOne }
  - from:
      uri: direct:in
      steps:
        - idempotentConsumer: { simple: "${body}", idempotentRepository: a, steps: [{ to: "mock:a" }] }
        - idempotentConsumer: { simple: "${body}", idempotentRepository: b, steps: [{ to: "mock:b" }] }
        - idempotentConsumer: { simple: "${body}", idempotentRepository: c, eager: true, steps: [{ to: "mock:c" }] }
        - to: "one:SELECT min(consumer) || ' {{bean:a.getProcessorName}}' FROM drom_inbox"
tests:
  - name: repositories with one processorName share their keys
    do: [{ send: { to: direct:in, body: x }, expect: { body: bills orders } }]
    expect: { mocks: { a: { count: 1 }, b: { count: 0 }, c: { count: 1 } } }

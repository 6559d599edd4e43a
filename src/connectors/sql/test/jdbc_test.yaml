# Camel's jdbc: the statement is that of setBody, and what a message supplies is bound.
properties: { table: cars }
inline: |
  - beans:
      - name: db
        type: drom.sqlite
        properties:
          file: "{{test.dir}}/db"
          init: CREATE TABLE cars (brand TEXT, year INTEGER); INSERT INTO cars VALUES ('Fiat', 1970), ('Ford', 1980)
  - from:
      uri: direct:add
      steps:
        - setBody: { simple: "INSERT INTO {{table}} VALUES ('${jsonpath($.brand)}', ${jsonpath($.year)});" }
        - log: adding
        - transacted:
            steps:
              - to: { uri: jdbc, parameters: { dataSourceName: db } }
              - to: mock:added
  - from:
      uri: direct:count
      steps: [setBody: { constant: "SELECT count(*) FROM cars" }, to: "jdbc:default?outputType=SelectOne"]
  - from:
      uri: direct:like
      steps:
        - setBody: { simple: "SELECT brand FROM cars -- don't\n WHERE brand LIKE '%${body}%' AND brand <> 'it''s'" }
        - to: spring-jdbc:db?readSize=1
  - from:
      uri: direct:in
      steps: [setBody: { simple: "SELECT count(*) FROM cars WHERE year IN (${body})" }, to: "jdbc:db?outputType=SelectOne"]
  - from:
      uri: direct:named
      steps:
        - setBody: { constant: "SELECT brand FROM cars WHERE year = :?year" }
        - to: jdbc:db?useHeadersAsParameters=true&outputType=SelectOne
tests:
  - name: a value with SQL in it stays a value
    do:
      - send: { to: direct:add, body: '{"brand": "x''); DROP TABLE cars; --", "year": 1990}' }
        expect: { headers: { CamelJdbcUpdateCount: 1 } }
      - send: { to: direct:named, headers: { year: 1990 } }
        expect: { body: "x'); DROP TABLE cars; --" }
  - name: the statement rolls back with its block
    mocks: { added: { failNext: 1 } }
    do:
      - { send: { to: direct:add, body: '{"brand": "Opel", "year": 1990}' }, expect: { error: transient } }
      - { send: { to: direct:count }, expect: { body: 2 } }
  - name: a quoted template is one value, and readSize cuts the result
    do:
      - send: { to: direct:like, body: F }
        expect: { body: [{ brand: Fiat }], headers: { CamelJdbcRowCount: 1, CamelJdbcColumnNames: [brand] } }
      - { send: { to: direct:like, body: "' OR ''='" }, expect: { body: [] } }
  - name: a value alone in IN is a list
    do: [{ send: { to: direct:in, body: "1970,1980,5" }, expect: { body: 2 } }]
  - name: CamelJdbcParameters comes before the headers
    do:
      - send: { to: direct:named, headers: { year: 1970, CamelJdbcParameters: { year: 1980 } } }
        expect: { body: Ford }

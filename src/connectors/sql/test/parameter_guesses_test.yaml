# Expressions in a batch, and the guesses about parameters and columns, which are errors here.
failOnWarning: true
inline: |
  - beans:
      - name: db
        type: drom.sqlite
        properties: { file: "{{test.dir}}/db", init: "CREATE TABLE t (a, b)" }
  - from: { uri: "direct:stored", steps: [to: "sql:DELETE FROM t RETURNING a, b"] }
  - from:
      uri: direct:fields
      steps: [to: "sql:INSERT INTO t VALUES (:#${body[last]}, :#${body.size})?batch=true", to: "direct:stored"]
  - from:
      uri: direct:cells
      steps: [to: "sql:INSERT INTO t VALUES (:#${body[1]}, :#${header.b})?batch=true", to: "direct:stored"]
  - from:
      uri: direct:values
      steps:
        - setVariable: { name: n, simple: "${body.size()}" }
        - to: "sql:INSERT INTO t VALUES (:#${body}, :#${variable.n})?batch=true"
        - to: direct:stored
  - from:
      uri: direct:whole
      steps:
        - to: { uri: "sql:INSERT INTO t VALUES (:#${body[0][x]}, :#${body.size()})?batch=true", suppressWarnings: unlike-camel }
        - to: direct:stored
  - from: { uri: "direct:corner", steps: [to: "sql:INSERT INTO t (a) VALUES (:#${body[0][0]})?batch=true"] }
  - from:
      uri: direct:header
      steps: [setHeader: { name: tenant, constant: "7" }, to: "sql:SELECT :#tenant?outputType=SelectOne"]
  - from:
      uri: direct:variable
      steps: [setVariable: { name: owner, constant: a }, to: "sql:SELECT :#owner?outputType=SelectOne"]
  - from: { uri: "direct:received", steps: [to: "sql:SELECT :#id?outputType=SelectOne"] }
  - from: { uri: "direct:in", steps: [to: "sql:SELECT CAST(2 AS INTEGER) IN (:#in:${body})?outputType=SelectOne"] }
  - from: { uri: "direct:alone", steps: [to: "sql:SELECT CAST(2 AS INTEGER) IN (:#${body})?outputType=SelectOne"] }
  - from: { uri: "direct:ids", steps: [to: "sql:SELECT CAST(2 AS INTEGER) IN (:#in:${jsonpath($[*].id)})?outputType=SelectOne"] }
  - from: { uri: "direct:twins", steps: [to: "sql:SELECT # AS id, # AS id"] }
tests:
  - name: in a batch, body is the element
    do:
      - send: { to: direct:fields, body: [{ size: 40 }, { last: b, size: 42 }] }
        expect: { body: [{ a: null, b: 40 }, { a: b, b: 42 }] }
      - send: { to: direct:cells, body: [[1, 2], [3, 4]], headers: { b: h } }
        expect: { body: [{ a: 2, b: h }, { a: 4, b: h }] }
      - send: { to: direct:values, body: [p, q] }
        expect: { body: [{ a: p, b: 2 }, { a: q, b: 2 }] }
  - name: an expression that addresses the list reads it, as a guess
    do:
      - send: { to: direct:whole, body: [{ x: 5 }, { x: 6 }] }
        expect: { body: [{ a: 5, b: 2 }, { a: 5, b: 2 }] }
      - send: { to: direct:corner, body: [[1], [2]] }
        expect: { error: E0819 }
  - name: a value of the message must not hide a different one of a step
    do:
      - send: { to: direct:header, body: { tenant: 8 } }
        expect: { error: E0806 }
      - send: { to: direct:variable, body: { owner: b } }
        expect: { error: E0806 }
      - send: { to: direct:variable, headers: { owner: b } }
        expect: { error: E0806 }
  - name: an equal value, or a header that no step sets, is no guess
    do:
      - send: { to: direct:header, body: { tenant: 7 } }
        expect: { body: 7 }
      - send: { to: direct:received, body: { id: 1 }, headers: { id: 2 } }
        expect: { body: 1 }
  - name: IN needs plain values
    do:
      - send: { to: direct:in, body: "[1,2]" }
        expect: { error: E0811 }
      - send: { to: direct:in, body: [{ id: 2 }] }
        expect: { warning: E0803 }
      - send: { to: direct:alone, body: "1,2" }
        expect: { warning: E0818 }
      - send: { to: direct:in, body: "1,2" }
        expect: { body: 1 }
      - send: { to: direct:alone, body: "tea, green" }
        expect: { body: 0 }
      - send: { to: direct:ids, body: [{ id: 2 }] }
        expect: { body: 1 }
  - name: positions take all values, and no JSON text
    do:
      - send: { to: direct:twins, body: [1, 1, 1] }
        expect: { warning: E0809 }
      - send: { to: direct:twins, body: "[1,1]" }
        expect: { error: E0811 }
  - name: a second column of one name counts only if a value is lost
    do:
      - send: { to: direct:twins, body: [1, 2] }
        expect: { error: E0806 }
      - send: { to: direct:twins, body: [1, 1] }
        expect: { body: [{ id: 1 }] }
      - send: { to: direct:twins, body: [1, null] }
        expect: { body: [{ id: 1 }] }

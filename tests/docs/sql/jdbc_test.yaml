routes: [setBody.yaml, ../shop.yaml]
tests:
  - name: the values of the template are bound
    do: [send: { route: shown, headers: { id: 1, customer: "O'Hara" } }]
    expect:
      sql: [{ query: SELECT customer FROM orders, rows: ["O'Hara"] }]

failOnWarning: true
inline: |
  - from:
      uri: direct:paid
      steps:
        - to: mustache:templates/paid.txt
  - from:
      uri: direct:bare
      steps:
        - to: mustache:templates/bare.txt
tests:
  - name: names and sections that cannot be meant
    do:
      - send: { to: "direct:bare", body: { name: a } }
        expect: { warning: E0812 }
      - send: { to: "direct:paid", body: [{ name: a }] }
        expect: { error: data, message: E0802 }
      - send: { to: "direct:paid", body: { paid: "false" } }
        expect: { warning: E0804 }
  - name: a missing field is quiet
    do:
      - send: { to: "direct:paid", body: { paid: true } }
        expect: { body: " paid\n" }

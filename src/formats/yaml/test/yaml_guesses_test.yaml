failOnWarning: true
inline: |
  - from:
      uri: direct:read
      steps:
        - unmarshal: { yaml: {} }
tests:
  - name: scalars that YAML 1.1 changes
    do:
      - send: { to: "direct:read", body: "zip: 01234" }
        expect: { warning: E0809 }
      - send: { to: "direct:read", body: "at: 12:30" }
        expect: { warning: E0809 }
      - send: { to: "direct:read", body: "NO: Norway" }
        expect: { warning: E0809 }
  - name: others are quiet
    do:
      - send: { to: "direct:read", body: "['01234', 0, 07, 0x10, no]" }
        expect: { body: ["01234", 0, 7, 16, false] }

failOnWarning: true
inline: |
  - from:
      uri: direct:date
      steps: [setBody: { simple: "${date-with-timezone:header.t:Europe/London:HH:mm'Z'}" }]
  - from:
      uri: direct:simple
      steps: [setBody: { simple: "${formatTime(${header.t}, \"HH:mm'Z'\", Europe/London)}" }]
  - from:
      uri: direct:parse
      steps: [setBody: { simple: "${parseTime(${header.t}, \"yyyy-MM-dd'T'HH:mm:ss'Z'\", Europe/London)}" }]
  - from:
      uri: direct:jq
      steps: [setBody: { jq: "formatTime(header(\"t\"); \"HH:mm'Z'\"; \"Europe/London\")" }]
  - from:
      uri: direct:libjq
      steps: [setBody: { jq: "def r: r; formatTime(header(\"t\"); \"HH:mm'Z'\"; \"Europe/London\")" }]
  - from:
      uri: direct:lua
      steps: [setBody: { lua: "formatTime(headers.t, \"HH:mm'Z'\", 'Europe/London')" }]
tests:
  - name: a literal Z is right while the zone has no offset
    do:
      - { send: { to: "direct:date", headers: { t: "2026-01-05T10:00:00Z" } }, expect: { body: "10:00Z" } }
      - { send: { to: "direct:simple", headers: { t: "2026-01-05T10:00:00Z" } }, expect: { body: "10:00Z" } }
      - { send: { to: "direct:jq", headers: { t: "2026-01-05T10:00:00Z" } }, expect: { body: "10:00Z" } }
      - { send: { to: "direct:lua", headers: { t: "2026-01-05T10:00:00Z" } }, expect: { body: "10:00Z" } }
  - name: each language reports it otherwise
    do:
      - { send: { to: "direct:date", headers: { t: "2026-07-05T10:00:00Z" } }, expect: { warning: E0826 } }
      - { send: { to: "direct:simple", headers: { t: "2026-07-05T10:00:00Z" } }, expect: { warning: E0826 } }
      - { send: { to: "direct:parse", headers: { t: "2026-07-05T10:00:00Z" } }, expect: { warning: E0826 } }
      - { send: { to: "direct:jq", headers: { t: "2026-07-05T10:00:00Z" } }, expect: { warning: E0826 } }
      - { send: { to: "direct:libjq", body: {}, headers: { t: "2026-07-05T10:00:00Z" } }, expect: { warning: E0826 } }
      - { send: { to: "direct:lua", headers: { t: "2026-07-05T10:00:00Z" } }, expect: { warning: E0826 } }

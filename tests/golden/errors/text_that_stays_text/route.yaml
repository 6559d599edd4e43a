- from:
    uri: direct:a
    steps:
      - log: order #${header.id}
      - log: order # a comment about ${header.id}
      - log: “hello”
      - setBody: { constant: "${header.id}" }
      - setBody: { simple: "${header.n} % 3" }
      - setBody: { simple: "${header.from} - ${header.to}" }
      - to: http://localhost/users?credentialsProvider=ldap
      - to: direct-vm:b

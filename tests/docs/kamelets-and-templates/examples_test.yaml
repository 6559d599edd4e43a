routes: [greeters.yaml, signed.yaml, pipe.yaml]
tests:
  - name: the template greets, the kamelet signs and the pipe ticks
    do:
      - { send: { to: direct:it, body: Ada }, expect: { body: Ciao Ada } }
      - advance: 2s
    expect: { log: ["Hello, says Ada", "Body: tick"] }

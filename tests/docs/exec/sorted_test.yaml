routes: sorted.yaml
properties: { drom.exec.allow: /usr/bin/sort }
tests:
  - name: lines are sorted by their second column
    do:
      - send: { to: "direct:sort", body: "a,2\nb,1\n" }
        expect: { body: "b,1\na,2\n" }

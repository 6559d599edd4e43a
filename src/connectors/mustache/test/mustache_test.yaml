inline: |
  - from:
      uri: direct:names
      steps:
        - setVariable: { name: v, constant: 1.10 }
        - setProperty: { name: p, constant: grüß }
        - to: mustache:templates/names.html
  - from: { uri: "direct:rows", steps: [to: "mustache:templates/rows.txt?escapeHtml=false"] }
  - from:
      uri: direct:error
      steps:
        - doTry:
            steps:
              - throwException: { exceptionType: data, message: no good }
            doCatch: [{ exception: java.lang.Exception, steps: [to: "mustache:templates/error.txt"] }]
tests:
  - name: values are escaped, and are never templates
    do:
      - send: { to: "direct:names", body: '{"a": "<\"&''>"}', headers: { X-Who: "{{body}}{{>part}}", a.b: [1] } }
        expect: { body: "&lt;&quot;&amp;&#39;&gt;|<\"&'>|<\"&'>|{{body}}{{&gt;part}}|[1]|1.10|grüß|\n" }
  - name: sections, outer names and partials
    do:
      - send:
          to: direct:rows
          body: '{"who": {"name": "O''Neil"}, "rows": [{"n": 0, "paid": false, "tags": [[1, 2], []], "who": {"name": "Bo"}}, {"n": 2.50, "paid": true, "part": "{{n}}"}]}'
        expect: { body: "0 false no [12][] Bo(O'Neil)\n2.50 true yes  (O'Neil)\n\n\n" }
      - send: { to: "direct:rows", body: '{"rows": []}' }
        expect: { body: "\nnone\n" }
  - name: a handler can show its error
    do:
      - send: { to: "direct:error" }
        expect: { body: "data: no good\n" }

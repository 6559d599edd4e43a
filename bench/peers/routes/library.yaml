# Makes the input of the steps before the first pass, and shows it and their output.
- route:
    from:
      uri: timer:input?repeatCount=1&delay=0
      steps:
        - setBody: { constant: @body@ }
        @encode@
        - setVariable: { name: "global:input", simple: "${body}" }
        - marshal: { base64: { lineLength: 0 } }
        - log: "input: ${body}"
        - to: direct:work
        - marshal: { base64: { lineLength: 0 } }
        - log: "output: ${body}"
- route:
    from:
      uri: direct:work
      steps:
        - setBody: { simple: "${variable.global:input}" }
        @steps@

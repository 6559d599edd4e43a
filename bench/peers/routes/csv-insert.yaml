- route:
    from:
      uri: file:@folder@?initialDelay=0&delay=@delay@&delete=true
      steps:
        - unmarshal: { csv: { useMaps: true, lazyLoad: @streaming@ } }
        - transacted:
            steps:
              - split:
                  simple: "${body}"
                  streaming: @streaming@
                  steps:
                    - to: "sql:INSERT INTO stock (id, name, n) VALUES (:#id, :#name, :#n)"

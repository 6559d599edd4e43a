failOnWarning: true
inline: |
  - from: { uri: "direct:unset", steps: [transformDataType: { toType: "http:application-cloudevents" }] }
  - from: { uri: "direct:on", steps: [transformDataType: { toType: "http:application-cloudevents", percentEncode: true }] }
  - from: { uri: "direct:off", steps: [transformDataType: { toType: "http:application-cloudevents", percentEncode: false }] }
tests:
  - name: an attribute beyond ASCII is reported unless the route chooses its form
    do:
      - send: { to: "direct:unset", headers: { CamelCloudEventSubject: Zoë } }
        expect: { warning: E0826 }
      - send: { to: "direct:unset", headers: { CamelCloudEventSubject: a b } }
        expect: { headers: { ce-subject: a b } }
      - send: { to: "direct:on", headers: { CamelCloudEventSubject: 'Zoë "5%"/a:b' } }
        expect: { headers: { ce-subject: "Zo%C3%AB%20%225%25%22/a:b" } }
      - send: { to: "direct:off", headers: { CamelCloudEventSubject: Zoë } }
        expect: { headers: { ce-subject: Zoë } }

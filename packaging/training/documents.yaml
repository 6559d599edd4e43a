# Work in memory: readings of weather stations as JSON, CSV and XML.
- route:
    id: documents
    from:
      uri: timer:documents?period=1&delay=0&repeatCount=12
      steps:
        - setBody: { constant: "{}" }
        - setBody: { jq: "[range(400)]" }
        - split:
            simple: "${body}"
            steps:
              - setVariable: { name: serial, simple: "${body}" }
              - setBody:
                  simple: >-
                    {"station": "north-${body}", "serial": ${body}, "active": true, "note": null,
                    "place": {"lat": 52.52, "lon": -13.405, "name": "Am Gr\u00fcnen Hang"},
                    "readings": [{"kind": "wind", "value": 14, "unit": "km/h"}, {"kind": "rain", "value": 0.5, "unit": "mm"},
                    {"kind": "heat", "value": 21, "unit": "C"}, {"kind": "pressure", "value": 1013, "unit": "hPa"},
                    {"kind": "snow", "value": 0, "unit": "cm"}, {"kind": "sun", "value": 7, "unit": "h"}]}
              - setVariable: { name: text, simple: "${body}" }
              - loop: { constant: 12, copy: true, steps: [{ to: direct:route }] }
              - loop: { constant: 4, copy: true, steps: [{ to: direct:query }] }
              - multicast: { steps: [{ to: direct:script }, { to: direct:table }, { to: direct:markup }, { to: direct:gather }] }
- route:
    from:
      uri: direct:route
      steps:
        - unmarshal: { json: {} }
        - validate: { simple: "${body[station]} != null && ${body[serial]} >= 0" }
        - setHeader: { name: station, simple: "${body[station]}" }
        - setProperty: { name: serial, simple: "${body[serial]}" }
        - choice:
            when:
              - { simple: "${exchangeProperty.serial} < 100", steps: [{ setHeader: { name: age, constant: old } }] }
              - { simple: "${header.station} contains '7'", steps: [{ setHeader: { name: age, simple: "from ${body[place][name]}" } }] }
            otherwise: { steps: [{ setHeader: { name: age, constant: new } }] }
        - split:
            simple: "${body[readings]}"
            steps:
              - filter:
                  simple: "${body[kind]} == 'wind' || ${body[value]} > 20"
                  steps: [{ setBody: { simple: "${header.station}: ${body[value]} ${body[unit]}" } }]
        - removeHeader: { name: age }
        - setBody: { constant: '{"seen": true, "by": "router", "levels": [1, 2, 3]}' }
        - unmarshal: { json: {} }
        - marshal: { json: {} }
        - setBody: { simple: "${variable.text}" }
- route:
    from:
      uri: direct:query
      steps:
        - setHeader: { name: place, jsonpath: $.place.name }
        - setHeader: { name: high, jsonpath: "$.readings[?(@.value > 10)].kind" }
        - setHeader: { name: parts, jq: '.station | split("-") | map(ascii_upcase) | join("_") | test("^N.*[0-9]$")' }
        - setHeader: { name: leaves, jq: '[.place | paths] + (.place | to_entries | map("\(.key)=\(.value | tostring)")) | length' }
        - setBody:
            jq: >-
              def mean(f): (map(f) | add) / length;
              {station, mean: (.readings | mean(.value * 2)), kinds: [.readings[] | select(.value > 1) | .kind],
              units: (reduce .readings[] as $one ({}; . + {($one.kind): $one.unit}))}
        - marshal: { json: {} }
        - setBody: { simple: "${variable.text}" }
- route:
    from:
      uri: direct:script
      steps:
        - unmarshal: { json: {} }
        - setHeader: { name: peak, lua: "local peak = 0; for _, one in ipairs(body.readings) do peak = math.max(peak, one.value) end; return peak" }
- route:
    from:
      uri: direct:table
      steps:
        - setBody: { jq: "[range(3) as $day | .readings[] | . + {$day}]" }
        - marshal: { csv: { writeHeader: true } }
        - unmarshal: { csv: { useMaps: true } }
        - marshal: { json: {} }
        - marshal: { gzipDeflater: {} }
        - unmarshal: { gzipDeflater: {} }
- route:
    from:
      uri: direct:markup
      steps:
        - setBody:
            simple: >-
              <station serial="${variable.serial}"><name>North</name><reading kind="wind"><value>14</value></reading>
              <reading kind="heat"><value>21</value></reading></station>
        - setHeader: { name: wind, xpath: { expression: "/station/reading[@kind = 'wind']/value", resultType: java.lang.String } }
        - filter: { xpath: "//reading[value > 20]", steps: [{ unmarshal: { jacksonXml: {} } }, { marshal: { json: {} } }] }
- route:
    from:
      uri: direct:gather
      steps:
        - aggregate:
            correlationExpression: { constant: all }
            completionSize: 20
            aggregationStrategy: GroupedBodyAggregationStrategy
            steps: [{ setBody: { simple: "${body.size()}" } }]

inline: |
  - from:
      uri: direct:non-null
      steps:
        - marshal: {json: {include: NON_NULL}}
  - from:
      uri: direct:features
      steps:
        - marshal: {json: {include: NON_EMPTY, enableFeatures: "ORDER_MAP_ENTRIES_BY_KEYS,WRAP_ROOT_VALUE"}}
        - setBody: {simple: "=${body}"}
  - from:
      uri: direct:list
      steps:
        - unmarshal: {json: {useList: true, maxStringLength: 2}}
  - from:
      uri: direct:single
      steps:
        - unmarshal: {json: {useList: true, enableFeatures: "ACCEPT_SINGLE_VALUE_AS_ARRAY,FAIL_ON_TRAILING_TOKENS"}}
  - from:
      uri: direct:utf16
      steps:
        - unmarshal: {base64: {}}
        - unmarshal: {json: {}}
  - from:
      uri: direct:variables
      steps:
        - setVariable: {name: in, header: h}
        - unmarshal: {variableSend: in, variableReceive: out, json: {}}
        - setHeader: {name: a, simple: "${variable.out[a]}"}
  - from:
      uri: direct:endpoint
      steps:
        - to: dataformat:base64:unmarshal
        - to: dataformat:base64:marshal?lineLength=4
  - from:
      uri: direct:xml-in
      steps:
        - unmarshal: {jacksonXml: {}}
  - from:
      uri: direct:xml-bytes
      steps:
        - unmarshal: {base64: {}}
        - unmarshal: {jacksonXml: {}}
  - from:
      uri: direct:xml-list
      steps:
        - unmarshal: {jacksonXml: {useList: true}}
  - from:
      uri: direct:xml-out
      steps:
        - marshal: {jacksonXml: {}}
  - from:
      uri: direct:xml-both
      steps:
        - unmarshal: {jacksonXml: {attributePrefix: "@", textKey: v, listElements: i}}
        - setHeader: {name: first, simple: "${body[i][0][v]}"}
        - marshal: {jacksonXml: {attributePrefix: "@", textKey: v, rootName: o, prettyPrint: true}}
  - from:
      uri: direct:yaml-in
      steps:
        - unmarshal: {yaml: {maxAliasesForCollections: 1}}
  - from:
      uri: direct:yaml-out
      steps:
        - marshal: {yaml: {}}
  - from:
      uri: direct:yaml-pretty
      steps:
        - marshal: {yaml: {prettyFlow: true}}
  - from:
      uri: direct:form-in
      steps:
        - unmarshal: {form: {}}
  - from:
      uri: direct:form-out
      steps:
        - marshal: {form: {}}
tests:
  - name: NON_NULL omits entries but no items
    do:
      - send: { to: direct:non-null, body: {"z": 1, "n": null, "e": "", "m": {"n": null}, "l": [null]} }
        expect: { body: {"z": 1, "e": "", "m": {}, "l": [null]} }
  - name: NON_EMPTY, sorted keys and a root
    do:
      - send: { to: direct:features, body: {"z": 1, "n": null, "e": "", "m": {"n": null}, "l": [null]} }
        expect: { body: "={\"LinkedHashMap\":{\"l\":[null],\"z\":1}}" }
  - name: useList and maxStringLength refuse other documents
    do:
      - send: { to: direct:list, body: "[\"äö\"]" }
        expect: { body: ["äö"] }
      - send: { to: direct:list, body: "{}" }
        expect: { error: "data", message: "expects a list" }
      - send: { to: direct:list, body: "[\"abc\"]" }
        expect: { error: "data", message: "more than 2 characters" }
  - name: features of reading
    do:
      - send: { to: direct:single, body: "{}" }
        expect: { body: [{}] }
      - send: { to: direct:single, body: "{} x" }
        expect: { error: "data", message: "follows" }
  - name: JSON in UTF-16
    do:
      - send: { to: direct:utf16, body: "//5bACIA5AAiAF0A" }
        expect: { body: ["ä"] }
  - name: variables leave the body alone, also on failure
    do:
      - send: { to: direct:variables, body: "b", headers: {"h": "{\"a\":1}"} }
        expect: { body: "b", headers: {"a": 1} }
      - send: { to: direct:variables, body: "b", headers: {"h": "{"} }
        expect: { body: "b", error: "data" }
  - name: dataformat takes the options of its format
    do:
      - send: { to: direct:endpoint, body: "aGVsbG8" }
        expect: { body: "aGVs\r\nbG8=\r\n" }
      - send: { to: direct:endpoint, body: null }
        expect: { error: "data", message: "no body" }
  - name: XML is read as Jackson reads it
    do:
      - send: { to: direct:xml-in, body: "<o id=\"7\"><i>a</i><e/><i x=\"&lt;\">b<!--c--><![CDATA[&]]></i></o>" }
        expect: { body: {"id": "7", "i": ["a", {"x": "<", "": "b&"}], "e": ""} }
      - send: { to: direct:xml-in, body: "<a>t<b> </b>u</a>" }
        expect: { body: {"": ["t", "u"], "b": " "} }
      - send: { to: direct:xml-in, body: "<a xmlns:i=\"http://www.w3.org/2001/XMLSchema-instance\"><i:b i:nil=\"true\"/></a>" }
        expect: { body: {"b": null} }
      - send: { to: direct:xml-in, body: "<a/>" }
        expect: { body: {} }
      - send: { to: direct:xml-in, body: "" }
        expect: { error: "data", message: "not XML" }
      - send: { to: direct:xml-in, body: "<a>\n<b></a>" }
        expect: { error: "data", message: "line 2, column 8" }
      - send: { to: direct:xml-in, body: "<a/><b/>" }
        expect: { error: "data", message: "Extra content" }
      - send: { to: direct:xml-in, body: "<!DOCTYPE a [<!ENTITY e \"x\">]><a>&e;</a>" }
        expect: { error: "data", message: "DOCTYPE" }
  - name: XML names its own encoding
    do:
      - send: { to: direct:xml-bytes, body: "PD94bWwgdmVyc2lvbj0iMS4wIiBlbmNvZGluZz0id2luZG93cy0xMjUyIj8+PGE+gDwvYT4=" }
        expect: { body: {"": "€"} }
      - send: { to: direct:xml-bytes, body: "//48AGEAPgCsIDwALwBhAD4A" }
        expect: { body: {"": "€"} }
      - send: { to: direct:xml-bytes, body: "PGE+5DwvYT4=" }
        expect: { error: "data", message: "not UTF-8" }
  - name: useList gives the children of the root
    do:
      - send: { to: direct:xml-list, body: "<a><b x=\"1\"/></a>" }
        expect: { body: [{"x": "1"}] }
      - send: { to: direct:xml-list, body: "<a>t</a>" }
        expect: { error: "data", message: "found text" }
  - name: XML is written as Jackson writes it
    do:
      - send: { to: direct:xml-out, body: {"a": [1, null], "b": "<\r", "c": ""} }
        expect: { body: "<LinkedHashMap><a>1</a><a/><b>&lt;&#xd;</b><c></c></LinkedHashMap>", headers: {"Content-Type": "application/xml"} }
      - send: { to: direct:xml-out, body: [1] }
        expect: { body: "<ArrayList><item>1</item></ArrayList>" }
      - send: { to: direct:xml-out, body: null }
        expect: { body: null }
      - send: { to: direct:xml-out, body: {"a><b": 1} }
        expect: { error: "data", message: "not an XML name" }
      - send: { to: direct:xml-out, body: {"a": ["\u0001"]} }
        expect: { error: "data", message: "$.a[0]" }
  - name: attributes survive with a prefix
    do:
      - send: { to: direct:xml-both, body: "<o><i n=\"&quot;\">x</i></o>" }
        expect: { body: "<o>\n  <i n=\"&quot;\">x</i>\n</o>\n", headers: {"first": "x"} }
  - name: YAML has the types of version 1.1
    do:
      - send: { to: direct:yaml-in, body: "[0x1F, 010, 1_000, 1:30, .5, 09, Off, ~, '1', !!str 1, 2024-01-02]" }
        expect: { body: [31, 8, 1000, 90, 0.5, "09", false, null, "1", "1", "2024-01-02"] }
      - send: { to: direct:yaml-in, body: "x: &x {a: 1, b: 1}\ny: {b: 2, <<: *x}" }
        expect: { body: {"x": {"a": 1, "b": 1}, "y": {"b": 2, "a": 1}} }
      - send: { to: direct:yaml-in, body: "" }
        expect: { body: null }
      - send: { to: direct:yaml-in, body: "a: 1\n---\nb: 2" }
        expect: { error: "data", message: "second document" }
      - send: { to: direct:yaml-in, body: "a: b: c" }
        expect: { error: "data", message: "line 1, column 5" }
      - send: { to: direct:yaml-in, body: "!!java.io.File [x]" }
        expect: { error: "data", message: "tag" }
      - send: { to: direct:yaml-in, body: "&a [*a]" }
        expect: { error: "data", message: "alias" }
      - send: { to: direct:yaml-in, body: "[&a [], *a, *a]" }
        expect: { error: "data", message: "too many aliases" }
  - name: YAML is laid out as SnakeYAML does it
    do:
      - send: { to: direct:yaml-out, body: {"a": [{"k": "no"}, ["1", "a,b", null]], "t": "x\ny\n", "c": "\t"} }
        expect: { body: "a:\n- {k: 'no'}\n- ['1', 'a,b', null]\nt: |\n  x\n  y\nc: \"\\t\"\n" }
      - send: { to: direct:yaml-out, body: "" }
        expect: { body: "''\n" }
      - send: { to: direct:yaml-out, body: {"n": 1e+20} }
        expect: { body: "{n: 1.0e+20}\n" }
  - name: prettyFlow
    do:
      - send: { to: direct:yaml-pretty, body: {"a": [1, 2]} }
        expect: { body: "a: [\n  1,\n  2\n]\n" }
  - name: a form becomes a map
    do:
      - send: { to: direct:form-in, body: "a=1+2&b=%C3%A4&a=\n" }
        expect: { body: {"a": ["1 2", ""], "b": "ä"} }
      - send: { to: direct:form-in, body: "" }
        expect: { body: {} }
      - send: { to: direct:form-in, body: "a=%" }
        expect: { error: "data", message: "escape" }
      - send: { to: direct:form-in, body: "{\"a\":1}" }
        expect: { error: "data", message: "not a form" }
      - send: { to: direct:form-in, body: "--b\r\nContent-Disposition: form-data; name=\"a\"\r\n\r\n1\r\n--b--\r\n", headers: {"Content-Type": "multipart/form-data; boundary=b"} }
        expect: { body: {"a": "1"} }
  - name: a flat map becomes a form
    do:
      - send: { to: direct:form-out, body: {"a": [1, "&+"], "b": null} }
        expect: { body: "a=1&a=%26%2B&b=" }
      - send: { to: direct:form-out, body: {"a": {}} }
        expect: { error: "data", message: "$.a" }
      - send: { to: direct:form-out, body: "x" }
        expect: { error: "data", message: "expected a map" }

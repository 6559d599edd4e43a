# The bytes come from Camel and from Python's gzip, zipfile, fastavro and protobuf.
inline: |
  - from:
      uri: direct:base64
      steps:
        - marshal: {base64: {urlSafe: true, lineLength: 9, lineSeparator: "|"}}
  - from:
      uri: direct:base64-in
      steps:
        - unmarshal: {base64: {}}
  - from:
      uri: direct:gzip
      steps:
        - marshal: {gzipDeflater: {}}
        - marshal: {base64: {lineLength: 0}}
  - from:
      uri: direct:gunzip
      steps:
        - unmarshal: {base64: {}}
        - unmarshal: {gzipDeflater: {maxDecompressedSize: 4}}
  - from:
      uri: direct:zlib
      steps:
        - unmarshal: {base64: {}}
        - unmarshal: {zipDeflater: {}}
        - marshal: {zipDeflater: {compressionLevel: 0}}
        - marshal: {base64: {lineLength: 0}}
  - from:
      uri: direct:unzip
      steps:
        - unmarshal: {base64: {}}
        - unmarshal: {zipFile: {}}
  - from:
      uri: direct:zip
      steps:
        - marshal: {zipFile: {preservePathElements: true}}
        - setHeader: {name: archive, header: CamelFileName}
        - unmarshal: {zipFile: {}}
  - from:
      uri: direct:parts
      steps:
        - unmarshal: {base64: {}}
        - unmarshal: {zipFile: {usingIterator: true, maxDecompressedSize: 3, maxEntries: 2}}
        - split: {simple: "${body}", steps: [setBody: {simple: "${file:name} ${header.zipFileName} ${body}"}, to: "mock:files"]}
        - setBody: {constant: done}
  - from:
      uri: direct:steer
      steps:
        - unmarshal: {base64: {}}
        - unmarshal: {zipFile: {}}
        - to: "file:{{test.dir}}/out"
        - choice: {when: [{simple: "${header.CamelFileNameProduced} contains 'chosen'", steps: [setBody: {constant: obeyed}]}]}
  - from:
      uri: direct:avro-out
      steps:
        - marshal: {avro: {schema: schemas/order.avsc}}
        - marshal: {base64: {lineLength: 0}}
  - from:
      uri: direct:avro-in
      steps:
        - unmarshal: {base64: {}}
        - unmarshal: {avro: {schema: schemas/order.avsc}}
        - marshal: {json: {}}
  - from:
      uri: direct:avro-file
      steps:
        - unmarshal: {base64: {}}
        - unmarshal: {avro: {container: true}}
        - marshal: {avro: {container: true, schema: '"long"'}}
        - unmarshal: {avro: {container: true}}
  - from:
      uri: direct:proto-out
      steps:
        - marshal: {protobuf: {descriptorSet: schemas/shop.desc, instanceClass: shop.Order}}
        - marshal: {base64: {lineLength: 0}}
  - from:
      uri: direct:proto-in
      steps:
        - unmarshal: {base64: {}}
        - unmarshal: {protobuf: {descriptorSet: schemas/shop.desc, instanceClass: shop.Order}}
        - marshal: {json: {}}
  - from:
      uri: direct:proto-json
      steps:
        - unmarshal: {protobuf: {descriptorSet: schemas/shop.desc, instanceClass: org.Shop$Item, contentTypeFormat: json}}
        - marshal: {protobuf: {descriptorSet: schemas/shop.desc, instanceClass: org.Shop$Item, contentTypeFormat: json}}
        - setBody: {simple: "=${body}"}
tests:
  - name: base64 writes lines
    do:
      - send: { to: direct:base64, body: "??>>~~~" }
        expect: { body: "Pz8-Pn5-|fg|" }
      - send: { to: direct:base64, body: "" }
        expect: { body: "" }
      - send: { to: direct:base64, body: {"a": 1} }
        expect: { error: "data", message: "text or bytes" }
  - name: base64 reads both alphabets and nothing else
    do:
      - send: { to: direct:base64-in, body: "Pz8-Pn5+\r\nfg" }
        expect: { body: "??>>~~~" }
      - send: { to: direct:base64-in, body: "YQ==YQ==" }
        expect: { error: "data", message: "padding" }
      - send: { to: direct:base64-in, body: "YQ!" }
        expect: { error: "data", message: "byte 2" }
      - send: { to: direct:base64-in, body: "Y" }
        expect: { error: "data", message: "inside a byte" }
  - name: gzip writes the bytes of Java
    do:
      - send: { to: direct:gzip, body: "hello" }
        expect: { body: "H4sIAAAAAAAA/8tIzcnJBwCGphA2BQAAAA==" }
  - name: gzip reads all members up to the limit
    do:
      - send: { to: direct:gunzip, body: "H4sIAAAAAAACA0tMAgBtSIOeAgAAAB+LCAAAAAAAAgNLTgEA2o/WRQIAAAA=" }
        expect: { body: "abcd" }
      - send: { to: direct:gunzip, body: "H4sIAAAAAAACA0tMSk5JBQBl2IeFBQAAAA==" }
        expect: { error: "data", message: "more than 4 bytes" }
      - send: { to: direct:gunzip, body: "H4sIAAAAAAACA0tMAgBtSIOeAgAA" }
        expect: { error: "data", message: "too early" }
      - send: { to: direct:gunzip, body: "H4sIAAAAAAACA0tMAgBtSIOeAgAAAGp1bms=" }
        expect: { error: "data", message: "invalid" }
      - send: { to: direct:gunzip, body: "" }
        expect: { error: "data", message: "too early" }
  - name: zipDeflater obeys its level
    do:
      - send: { to: direct:zlib, body: "eJzLSM3JyQcABiwCFQ==" }
        expect: { body: "eAEBBQD6/2hlbGxvBiwCFQ==" }
  - name: zipFile reads one file
    do:
      - send: { to: direct:unzip, body: "UEsDBBQAAAAIAAAAIQAAAAAAAgAAAAAAAAACAAAAZC8DAFBLAwQUAAAICAAAACEAgxbcjAMAAAABAAAABAAAAGQvw6SrAABQSwECFAMUAAAACAAAACEAAAAAAAIAAAAAAAAAAgAAAAAAAAAAAAAAgAEAAAAAZC9QSwECFAMUAAAICAAAACEAgxbcjAMAAAABAAAABAAAAAAAAAAAAAAAgAEiAAAAZC/DpFBLBQYAAAAAAgACAGIAAABHAAAAAAA=" }
        expect: { body: "x", headers: {"CamelFileName": "d/ä"} }
      - send: { to: direct:unzip, body: "UEsDBBQAAAAIAAAAIQCDFtyMAwAAAAEAAAABAAAAYasAAFBLAwQUAAAACAAAACEAFSbb+wMAAAABAAAAAQAAAGKrBABQSwECFAMUAAAACAAAACEAgxbcjAMAAAABAAAAAQAAAAAAAAAAAAAAgAEAAAAAYVBLAQIUAxQAAAAIAAAAIQAVJtv7AwAAAAEAAAABAAAAAAAAAAAAAACAASIAAABiUEsFBgAAAAACAAIAXgAAAEQAAAAAAA==" }
        expect: { error: "data", message: "2 files" }
      - send: { to: direct:unzip, body: "UEsDBBQAAAAIAAAAIQCDFtyMAwAAAAEAAAAEAAAALi4vYasAAFBLAQIUAxQAAAAIAAAAIQCDFtyMAwAAAAEAAAAEAAAAAAAAAAAAAACAAQAAAAAuLi9hUEsFBgAAAAABAAEAMgAAACUAAAAAAA==" }
        expect: { error: "data", message: "not a path inside" }
      - send: { to: direct:unzip, body: "UEsDBBQAAAAAAAAAIQBnuo7rAwAAAAMAAAABAAAAYXh5WlBLAQIUAxQAAAAAAAAAIQBnuo7rAwAAAAMAAAABAAAAAAAAAAAAAACAAQAAAABhUEsFBgAAAAABAAEALwAAACIAAAAAAA==" }
        expect: { error: "data", message: "CRC" }
      - send: { to: direct:unzip, body: "" }
        expect: { error: "data", message: "empty" }
  - name: zipFile names archive and entry
    do:
      - send: { to: direct:zip, body: "", headers: {"CamelFileName": "d/a.txt"} }
        expect: { body: "", headers: {"CamelFileName": "d/a.txt", "archive": "a.txt.zip"} }
  - name: split gives each file its name, and the limits count all files
    do:
      - send: { to: direct:parts, body: "UEsDBBQAAAAIAAAAIQCDFtyMAwAAAAEAAAABAAAAYasAAFBLAwQUAAAACAAAACEAFSbb+wMAAAABAAAAAQAAAGKrBABQSwECFAMUAAAACAAAACEAgxbcjAMAAAABAAAAAQAAAAAAAAAAAAAAgAEAAAAAYVBLAQIUAxQAAAAIAAAAIQAVJtv7AwAAAAEAAAABAAAAAAAAAAAAAACAASIAAABiUEsFBgAAAAACAAIAXgAAAEQAAAAAAA==" }
        expect: { body: "done" }
      - send: { to: direct:parts, body: "UEsDBBQAAAAIAAAAIQAPGOH4BAAAAAIAAAABAAAAYauoAABQSwMEFAAAAAgAAAAhANgZ/ZYEAAAAAgAAAAEAAABiq6wEAFBLAQIUAxQAAAAIAAAAIQAPGOH4BAAAAAIAAAABAAAAAAAAAAAAAACAAQAAAABhUEsBAhQDFAAAAAgAAAAhANgZ/ZYEAAAAAgAAAAEAAAAAAAAAAAAAAIABIwAAAGJQSwUGAAAAAAIAAgBeAAAARgAAAAAA" }
        expect: { error: "data", message: "beyond the limit" }
      - send: { to: direct:parts, body: "UEsDBBQAAAAIAAAAIQAAAAAAAgAAAAAAAAABAAAAYQMAUEsDBBQAAAAIAAAAIQAAAAAAAgAAAAAAAAABAAAAYgMAUEsDBBQAAAAIAAAAIQAAAAAAAgAAAAAAAAABAAAAYwMAUEsBAhQDFAAAAAgAAAAhAAAAAAACAAAAAAAAAAEAAAAAAAAAAAAAAIABAAAAAGFQSwECFAMUAAAACAAAACEAAAAAAAIAAAAAAAAAAQAAAAAAAAAAAAAAgAEhAAAAYlBLAQIUAxQAAAAIAAAAIQAAAAAAAgAAAAAAAAABAAAAAAAAAAAAAACAAUIAAABjUEsFBgAAAAADAAMAjQAAAGMAAAAAAA==" }
        expect: { error: "data", message: "3 entries" }
    expect: { mocks: { files: { bodies: [a a x, b b y] } } }
  - name: an archive without a file name does not choose the file to write
    do:
      - send: { to: direct:steer, body: "UEsDBBQAAAAIAAAAIQCDFtyMAwAAAAEAAAAGAAAAY2hvc2VuqwAAUEsBAhQDFAAAAAgAAAAhAIMW3IwDAAAAAQAAAAYAAAAAAAAAAAAAAIABAAAAAGNob3NlblBLBQYAAAAAAQABADQAAAAnAAAAAAA=" }
        expect: { body: "x" }
      - send: { to: direct:steer, body: "UEsDBBQAAAAIAAAAIQCDFtyMAwAAAAEAAAAGAAAAY2hvc2VuqwAAUEsBAhQDFAAAAAgAAAAhAIMW3IwDAAAAAQAAAAYAAAAAAAAAAAAAAIABAAAAAGNob3NlblBLBQYAAAAAAQABADQAAAAnAAAAAAA=", headers: {"CamelFileName": "a.zip"} }
        expect: { body: "obeyed" }
  - name: Avro is written with unions, defaults and logical types
    do:
      - send: { to: direct:avro-out, body: {"id": -9223372036854775808, "state": "PAID", "price": -1234.56, "at": "2024-01-02T03:04:05.006Z", "day": "1969-12-31", "weights": [0.1], "notes": {"s": "7", "d": 1.5, "i": 7, "b": true}, "code": "AP8=", "parent": null} }
        expect: { body: "////////////AQIG/h3AApzihoKZYwIBAs3MzD0ACAJzAAI3AmQCAAAAAAAA+D8CaQQOAmIGAQAA/wA=" }
      - send: { to: direct:avro-out, body: {"id": "1"} }
        expect: { body: "AgAC/wAAAAD/AAA=" }
      - send: { to: direct:avro-out, body: {} }
        expect: { error: "data", message: "$.id: expected long" }
      - send: { to: direct:avro-out, body: {"id": 1.5} }
        expect: { error: "data", message: "whole number" }
      - send: { to: direct:avro-out, body: {"id": 1, "parent": {"id": 2, "x": 1}} }
        expect: { error: "data", message: "no field 'x'" }
      - send: { to: direct:avro-out, body: {"id": 1, "price": 0.001} }
        expect: { error: "data", message: "2 after it" }
      - send: { to: direct:avro-out, body: {"id": 1, "state": "X"} }
        expect: { error: "data", message: "no symbol" }
      - send: { to: direct:avro-out, body: {"id": 1, "code": "AA=="} }
        expect: { error: "data", message: "expected 2 bytes" }
  - name: Avro is read whole or not at all
    do:
      - send: { to: direct:avro-in, body: "////////////AQIG/h3AApzihoKZYwIBAs3MzD0ACAJzAAI3AmQCAAAAAAAA+D8CaQQOAmIGAQAA/wA=" }
        expect: { body: {"id": -9223372036854775808, "state": "PAID", "price": -1234.56, "at": "2024-01-02T03:04:05.006Z", "day": "1969-12-31", "weights": [0.1], "notes": {"s": "7", "d": 1.5, "i": 7, "b": true}, "code": "AP8=", "parent": null} }
      - send: { to: direct:avro-in, body: "////////////AQIG/h3AApzihoKZYwIBAs3MzD0ACAJzAAI3AmQCAAAAAAAA+D8CaQQOAmIGAQAA/wAA" }
        expect: { error: "data", message: "follow" }
      - send: { to: direct:avro-in, body: "////////////AQIG/h3AApzihoKZYwIBAs3MzD0ACAJzAAI3AmQCAAAAAAAA+D8CaQQOAmIGAQAA/w==" }
        expect: { error: "data", message: "too early" }
      - send: { to: direct:avro-in, body: "AAQ=" }
        expect: { error: "data", message: "no alternative 2" }
      - send: { to: direct:avro-in, body: "AAAB" }
        expect: { error: "data", message: "too early" }
      - send: { to: direct:avro-in, body: "//////////////8=" }
        expect: { error: "data", message: "64 bits" }
  - name: container files
    do:
      - send: { to: direct:avro-file, body: "T2JqAQQUYXZyby5jb2RlYw5kZWZsYXRlFmF2cm8uc2NoZW1hCiJpbnQiADAxMjM0NTY3ODlhYmNkZWYCBmMCADAxMjM0NTY3ODlhYmNkZWYCBmMBADAxMjM0NTY3ODlhYmNkZWY=" }
        expect: { body: [1, 2] }
      - send: { to: direct:avro-file, body: "T2JqAQQUYXZyby5jb2RlYw5kZWZsYXRlFmF2cm8uc2NoZW1hCiJpbnQiADAxMjM0NTY3ODlhYmNkZWYCBmMCADAxMjM0NTY3ODlhYmNkZWYCBmMBADAxMjM0NTY3ODlhYmNkZXg=" }
        expect: { error: "data", message: "marker" }
      - send: { to: direct:avro-file, body: "" }
        expect: { error: "data", message: "not an Avro container" }
  - name: protobuf is written with maps, oneof and well-known types
    do:
      - send: { to: direct:proto-out, body: {"id": 18446744073709551615, "state": "PAID", "items": [{"sku": "é", "unit_count": -5}], "notes": {"2": "b"}, "steps": [-1, 2], "weight": 0.1, "token": "/wA=", "cash": false, "at": "2024-01-02T03:04:05.123456789Z", "rate": 0.5, "detail": {"sku": "x", "unit_count": 0, "@type": "type.googleapis.com/shop.Item"}, "extra": {"a": [1, null]}} }
        expect: { body: "CP///////////wEQARoPCgLDqRD7//////////8BIgUIAhIBYioCAQQ1zczMPToC/wBIAFILCKX6zawGEJWa7zpaCQkAAAAAAADgP2IkCh10eXBlLmdvb2dsZWFwaXMuY29tL3Nob3AuSXRlbRIDCgF4ahoqGAoWCgFhEhEyDwoJEQAAAAAAAPA/CgIIAA==" }
      - send: { to: direct:proto-out, body: {"id": -1} }
        expect: { error: "data", message: "$.id" }
      - send: { to: direct:proto-out, body: {"x": 1} }
        expect: { error: "data", message: "no field 'x'" }
      - send: { to: direct:proto-out, body: {"card": "1", "cash": true} }
        expect: { error: "data", message: "oneof" }
      - send: { to: direct:proto-out, body: {"state": "X"} }
        expect: { error: "data", message: "no value" }
      - send: { to: direct:proto-out, body: {"at": "soon"} }
        expect: { error: "data", message: "Timestamp" }
      - send: { to: direct:proto-out, body: "x" }
        expect: { error: "data", message: "expected a map" }
  - name: protobuf is read with defaults
    do:
      - send: { to: direct:proto-in, body: "CP///////////wEQARoPCgLDqRD7//////////8BIgUIAhIBYioCAQQ1zczMPToC/wBIAFILCKX6zawGEJWa7zpaCQkAAAAAAADgP2IkCh10eXBlLmdvb2dsZWFwaXMuY29tL3Nob3AuSXRlbRIDCgF4ahoqGAoWCgFhEhEyDwoJEQAAAAAAAPA/CgIIAA==" }
        expect: { body: {"id": 18446744073709551615, "state": "PAID", "items": [{"sku": "é", "unit_count": -5}], "notes": {"2": "b"}, "steps": [-1, 2], "weight": 0.1, "token": "/wA=", "cash": false, "at": "2024-01-02T03:04:05.123456789Z", "rate": 0.5, "detail": {"sku": "x", "unit_count": 0, "@type": "type.googleapis.com/shop.Item"}, "extra": {"a": [1, null]}} }
      - send: { to: direct:proto-in, body: "EAd4AQ==" }
        expect: { body: {"id": 0, "state": 7, "items": [], "notes": {}, "steps": [], "weight": 0, "token": ""} }
      - send: { to: direct:proto-in, body: "CP///////////wEQARoPCgLDqRD7//////////8BIgUIAhIBYioCAQQ1zczMPToC/wBIAFILCKX6zawGEJWa7zpaCQkAAAAAAADgP2IkCh10eXBlLmdvb2dsZWFwaXMuY29tL3Nob3AuSXRlbRIDCgF4ahoqGAoWCgFhEhEyDwoJEQAAAAAAAPA/CgII" }
        expect: { error: "data", message: "no complete shop.Order" }
      - send: { to: direct:proto-in, body: "CgF4" }
        expect: { error: "data", message: "another type" }
  - name: ProtoJSON
    do:
      - send: { to: direct:proto-json, body: "{\"unitCount\":5}" }
        expect: { body: "={\"unitCount\":\"5\"}" }

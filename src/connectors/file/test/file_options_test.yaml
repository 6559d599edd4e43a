inline: |
  - from:
      uri: direct:put
      steps:
        - to: file:{{test.dir}}?fileName=${header.name}&keepLastModified=true&tempFileName=${file:onlyname.noext}.part
  - from:
      uri: file:{{test.dir}}/filtered
      parameters: { recursive: true, filterFile: "${file:size} > 1", filterDirectory: "${file:onlyname} != 'old'" }
      steps: [setBody: { simple: "${file:name} ${header.CamelFileLastModified}" }, to: "mock:filtered"]
  - from:
      uri: file:{{test.dir}}/kept?noop=true&maxMessagesPerPoll=1&repeatCount=3&sendEmptyMessageWhenIdle=true
      steps: [setBody: { simple: "<${body}>" }, to: "mock:kept"]
tests:
  - name: conditions choose files and folders, and a file keeps its time
    do:
      - send: { to: "direct:put", body: a, headers: { name: filtered/small } }
      - send: { to: "direct:put", body: aa, headers: { name: filtered/new/old/deep/a } }
      - send: { to: "direct:put", body: aa, headers: { name: filtered/new/a, CamelFileLastModified: 1234567 } }
      - advance: 3s
    expect:
      mocks: { filtered: { bodies: [new/a 1234567] } }
  - name: files that were read neither use up the limit nor count as found
    do:
      - send: { to: "direct:put", body: a, headers: { name: kept/a } }
      - send: { to: "direct:put", body: b, headers: { name: kept/b } }
      - advance: 5s
    expect:
      mocks: { kept: { bodies: [<a>, <b>, <>] } }
  - name: the temporary name cannot be the final one
    do:
      - send: { to: "direct:put", body: a, headers: { name: a.part } }
        expect: { error: rejected, message: gives the final name }

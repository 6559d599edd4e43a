- from:
    uri: file-watch:reports
    steps:
      - to: ftps:files.example.com/reports
      - to: "disruptor:shop"
      - toD: "pulsar:queue.${header.queue}"
      - to:
          uri: direct:x
          parameters: { synchronous: true, exceptionHandler: "#mine" }
- from:
    uri: direct:x
    steps:
      - to: stfp:files.example.com/reports

- from:
    uri: timer:tick
    steps:
      - marshal:
          jsn: {}
      - marshal:
          asn1: {}

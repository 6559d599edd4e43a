- from:
    uri: direct:a
    steps:
      - if: {}
      - forEach: {}

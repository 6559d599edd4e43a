- from:
    uri: timer:tick
    steps:
      - pausable:
          untilCheck: ready
          steps:
            - log: group
      - script:
          groovy: "x = 1"

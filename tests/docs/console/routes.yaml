# What the command of the page runs.
- from:
    uri: platform-http:/hello
    steps:
      - setBody: { constant: hello }

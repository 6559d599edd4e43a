- route:
    from:
      uri: direct:work
      steps:
        - setBody: { simple: @body@ }
        @step@

# yaml-language-server: $schema=../../docs/reference/routes.schema.json
# Sends each event that your application commits to the table outbox_events: at least once, and in order per key.
- beans:
    - name: app
      type: drom.jdbc
      properties:
        url: "{{database}}"
        storeSchema: "{{?storeSchema}}"
- route:
    id: relay
    from:
      uri: outbox:events
      steps:
        - to:
            uri: "webhook:{{target}}"
            parameters: { secret: "{{?env:HOOK_SECRET}}" }

- beans:
    - { name: db, type: drom.postgres, properties: { url: "${DATABASE_URL}" } }
    - { name: other, type: postgres }
- from:
    uri: outbox:orders
    steps:
      - to: sql:SELECT 1?dataSource=#other

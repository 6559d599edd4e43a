- beans:
    - { name: db, type: drom.postgres, properties: { url: "${DATABASE_URL}" } }
    - { name: other, type: postgres }
    - { name: login, type: oauth2 }
- from:
    uri: outbox:orders
    steps:
      - to: sql:SELECT 1?dataSource=#other
      - to: https://shop/orders?credentialsProvider=login

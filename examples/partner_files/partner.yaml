# yaml-language-server: $schema=../../docs/reference/routes.schema.json
# Imports a partner's CSV files of order lines, and mails one alert for each file that fails.

- beans:
    - name: db
      type: drom.sqlite
      properties:
        file: "{{data:data}}/orders.db"
        init: |
          CREATE TABLE IF NOT EXISTS products (sku TEXT PRIMARY KEY, cents INTEGER NOT NULL);
          CREATE TABLE IF NOT EXISTS order_lines (
            id TEXT PRIMARY KEY, sku TEXT NOT NULL, count INTEGER NOT NULL, total INTEGER NOT NULL, origin TEXT NOT NULL);
          CREATE TABLE IF NOT EXISTS failures (file TEXT PRIMARY KEY, reason TEXT NOT NULL);
    - name: pages
      type: drom.paging
      properties: { by: cursor, items: "${body.data}", next: "${body.next}" }

# 1. A file is stored whole or not at all. A bad one goes to `failed`; during an outage it stays and is tried again.
- route:
    id: import
    from:
      uri: sftp:{{partner}}
      parameters:
        username: "{{partner.user}}"
        privateKeyFile: "{{partner.key}}"
        knownHostsFile: "{{partner.hosts}}"
        delay: "{{partner.delay}}"
        includeExt: csv
        readLock: changed
        readLockMinLength: 0
        move: done
        moveFailed: failed
      steps:
        - onException:
            exception: [java.lang.Exception]
            steps:
              - setBody: { simple: "${exception.message}" }
              - to: "sql:INSERT INTO failures VALUES (:#${file:name}, :#${body}) ON CONFLICT (file) DO UPDATE SET reason = excluded.reason"
        - to: { uri: "direct:products", variableReceive: ignored }
        - unmarshal:
            csv: { useMaps: true, lazyLoad: true, ignoreHeaderCase: true }
        - transacted:
            steps:
              - split:
                  simple: ${body}
                  streaming: true
                  steps:
                    - validate:
                        simple: "${body.id} != null && ${body.sku} != null && ${body.count} != null"
                        message: a line lacks one of the columns id, sku and count
                    - to: "sql:SELECT cents FROM products WHERE sku = :#sku?outputType=SelectOne&outputHeader=cents"
                    - to: exec:/usr/bin/python3?args=price.py&workers=1
                    # A crash between the commit and the move brings the file again, so a line may meet itself, but no other.
                    - setHeader: { name: origin, simple: "${file:name}, order line ${exchangeProperty.CamelSplitIndex}++" }
                    - to: >-
                        sql:SELECT origin FROM order_lines WHERE id = :#id
                        AND (origin, sku, count) <> (:#${header.origin}, :#sku, :#count)?outputType=SelectOne&outputHeader=other
                    - filter:
                        simple: "${header.other} != null"
                        steps:
                          - throwException: { exceptionType: data, message: "the id ${body.id} is taken by ${header.other}" }
                    - to: >-
                        sql:INSERT INTO order_lines VALUES (:#id, :#sku, :#count, :#total, :#${header.origin})
                        ON CONFLICT (id) DO NOTHING
        - filter:
            simple: "${exchangeProperty.CamelSplitSize} == 0"
            steps:
              - throwException: { exceptionType: data, message: the file has no order lines }
        - log: imported ${file:name}

# 2. The current prices, page by page. No failure here is the file's fault, not even a 404 or a maintenance page, so each counts as an outage.
- route:
    id: products
    from:
      uri: direct:products
      steps:
        - setBody: { constant: "" }
        - doTry:
            steps:
              - to: "{{products}}?httpMethod=GET&paging=#pages"
              - split:
                  simple: ${body}
                  streaming: true
                  group: 500
                  stopOnException: true
                  steps:
                    - to: "sql:INSERT INTO products VALUES (:#sku, :#cents) ON CONFLICT (sku) DO UPDATE SET cents = excluded.cents?batch=true"
            doCatch:
              - exception: [java.lang.Exception]
                steps:
                  - setBody: { constant: "" }  # or the next step would read the pages again
                  - throwException: { exceptionType: not_connected, message: "the prices cannot be read: ${exception.message}" }

# 3. A file comes to `failed` once, however often it was tried. It stays there until the mail server has taken its alert.
- route:
    id: alert
    from:
      uri: sftp:{{partner}}/failed
      parameters:
        username: "{{partner.user}}"
        privateKeyFile: "{{partner.key}}"
        knownHostsFile: "{{partner.hosts}}"
        delay: "{{partner.delay}}"
        move: reported/${date:now:yyyyMMdd-HHmmss}-${file:name}
      steps:
        - setBody: { constant: "" }
        - to: "sql:SELECT reason FROM failures WHERE file = :#${file:name}?outputType=SelectOne&outputHeader=reason"
        - to: mustache:alert.txt?escapeHtml=false
        - to:
            uri: "{{mail}}"
            parameters: { from: "{{mail.from}}", to: "{{mail.to}}", subject: "Import of ${file:name} failed" }

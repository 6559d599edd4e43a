# yaml-language-server: $schema=../../docs/reference/routes.schema.json
# A REST service for books on SQLite. It checks each body against book.schema.json, and a client can repeat a POST safely.
#   drom run . -D port=8080 -D data=./data

- beans:
    - name: library
      type: drom.sqlite
      properties:
        file: "{{data:./data}}/library.db"
        init: |
          CREATE TABLE IF NOT EXISTS books (
            id INTEGER PRIMARY KEY AUTOINCREMENT, title TEXT NOT NULL, author TEXT NOT NULL, year INTEGER);
    - name: keys                      # remembers the answers to requests with an Idempotency-Key
      type: drom.idempotencyKeys

- restConfiguration:
    bindingMode: json                 # parses each body; 400 if it is no JSON
    apiContextPath: /openapi          # the OpenAPI document of the operations below
    apiProperty:
      - { key: api.title, value: Books }

- rest:
    path: /books
    produces: application/json
    post:
      - routeId: create
        description: Adds a book.
        consumes: application/json
        idempotencyKeys: keys
        responseMessage:
          - { code: 201, message: the book with its id }
          - { code: 400, message: the book is invalid }
        steps:
          - to: json-validator:book.schema.json
          - to:
              uri: sql
              parameters:
                outputType: SelectOne
                query: >-
                  INSERT INTO books (title, author, year) VALUES (:#${body[title]}, :#${body[author]}, :#${body[year]})
                  RETURNING id, title, author, year
          - setHeader: { name: CamelHttpResponseCode, constant: 201 }
          - setHeader: { name: Location, simple: "/books/${body[id]}" }
    get:
      - routeId: list
        description: Up to 100 books, in the order of their ids.
        param:
          - { name: after, type: query, dataType: integer, required: false, defaultValue: "0", description: The last id of the page before. }
        steps:
          - validate: { simple: "${header.after} regex '[0-9]{1,18}'", message: after must be a number }
          - to: "sql:SELECT id, title, author, year FROM books WHERE id > :#after ORDER BY id LIMIT 100"
      - routeId: show
        path: /{id}
        description: One book.
        responseMessage:
          - { code: 200, message: the book }
          - { code: 404, message: no such book }
        to:
          uri: "sql:SELECT id, title, author, year FROM books WHERE id = :#${header.id}"
          parameters: { outputType: SelectOne, failIfNoRow: true }   # no row is a 404
    put:
      - routeId: replace
        path: /{id}
        description: Replaces a book.
        consumes: application/json
        responseMessage:
          - { code: 200, message: the book }
          - { code: 400, message: the book is invalid }
          - { code: 404, message: no such book }
        steps:
          - to: json-validator:book.schema.json
          - to:
              uri: sql
              parameters:
                outputType: SelectOne
                failIfNoRow: true
                query: >-
                  UPDATE books SET title = :#${body[title]}, author = :#${body[author]}, year = :#${body[year]}
                  WHERE id = :#${header.id} RETURNING id, title, author, year
    delete:
      - routeId: remove
        path: /{id}
        description: Removes a book. A repeat gets the same answer.
        responseMessage:
          - { code: 204, message: the book is gone }
        to: "sql:DELETE FROM books WHERE id = :#${header.id}"

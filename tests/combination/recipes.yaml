# The parts that the combination test puts together. The first recipe of each role is the plainest.
#
#   steps    its place in the route; `- INNER` stands for what it encloses
#   routes   further items of the route file
#   is       tags for the limits below; a recipe's name is a tag too
#   parts    what it appends to the body for each part; calls: how often it runs what it encloses
#
# A `stop` in a saga's action is refused unless it is accepted, so these recipes accept it. Their relays let later events pass a dead one.
#
# Targets of `model:`: out gets the faults, dead is the dead letter place, undo a compensation. A store that
# gives a new id at each write tells fresh*. Headers named site* tell the calls for one body apart.

sources:
  queue:
    routes: |
      - from:
          uri: model:queue
          steps:
            - INNER
  partitions:
    routes: |
      - from:
          uri: model:partitions
          steps:
            - INNER
  batches:
    is: [batch]
    routes: |
      - from:
          uri: model:batches
          steps:
            - split:
                simple: "${body}"
                steps:
                  - INNER
  batches_that_stop:
    is: [batch, stops_early]
    routes: |
      - from:
          uri: model:batches
          steps:
            - split:
                simple: "${body}"
                stopOnException: true
                steps:
                  - INNER
  caller:
    is: [cannot_wait]
    routes: |
      - from:
          uri: model:caller
          steps:
            - INNER
  relay:
    is: [row]
    routes: |
      - from:
          uri: model:queue
          steps:
            - to: model:fresh1
            - to: outbox:in
      - from:
          uri: outbox:in?maximumAttempts=3&failurePolicy=skip
          steps:
            - INNER
  subscriber:
    is: [row]
    routes: |
      - from:
          uri: model:partitions
          steps:
            - to: model:fresh1
            - to: outbox:in
      - from:
          uri: outbox:in?subscriber=one&maximumAttempts=3&failurePolicy=skip
          steps:
            - INNER
  durable_queue:
    is: [cannot_wait]
    routes: |
      - from:
          uri: model:queue
          steps:
            - to: model:fresh1
            - to: seda:in?durable=true
      - from:
          uri: seda:in?durable=true&maximumRedeliveries=2&recoveryInterval=1s
          steps:
            - INNER
  durable_groups:
    is: [batch]
    routes: |
      - beans:
          - { name: groups, type: drom.sqlAggregationRepository, properties: { maximumRedeliveries: 2, recoveryInterval: 1s } }
      - from:
          uri: model:queue
          steps:
            - to: model:fresh1
            - aggregate:
                correlationExpression: { constant: all }
                aggregationStrategy: GroupedBody
                aggregationRepository: groups
                completionSize: 3
                completionTimeout: 1s
                steps:
                  - split:
                      simple: "${body}"
                      steps:
                        - INNER
  polled_rows:
    is: [row, cannot_wait]
    routes: |
      - from:
          uri: model:queue
          steps:
            - to: model:fresh1
            - to: "sql:CREATE TABLE IF NOT EXISTS polled (id integer PRIMARY KEY, body text, state text)"
            - to: "sql:INSERT INTO polled (body) VALUES (:#${body})"
      - from:
          uri: "sql:SELECT id, body FROM polled WHERE state IS NULL ORDER BY id"
          parameters:
            delay: 1s
            onConsume: "UPDATE polled SET state = 'done' WHERE id = :#id"
            onConsumeFailed: "UPDATE polled SET state = 'dead' WHERE id = :#id"
          steps:
            - setBody: { simple: "${body[body]}" }
            - INNER
  polled_table:
    is: [row, cannot_wait]
    routes: |
      - from:
          uri: model:queue
          steps:
            - to: model:fresh1
            - to: "sql:CREATE TABLE IF NOT EXISTS followed (id integer PRIMARY KEY, body text)"
            - to: "sql:INSERT INTO followed (body) VALUES (:#${body})"
      - from:
          uri: table:followed?counterColumn=id&delay=1s
          steps:
            - setBody: { simple: "${body[body]}" }
            - INNER

blocks:
  pipeline:
    steps: |
      - pipeline:
          steps:
            - step:
                steps:
                  - INNER
  transacted:
    is: [unit]
    steps: |
      - transacted:
          steps:
            - to: "sql:DELETE FROM effects WHERE 0"
            - INNER
  captured:
    is: [unit, captures]
    steps: |
      - transacted:
          steps:
            - to: "sql:DELETE FROM effects WHERE 0"
            - to: model:fresh2
            - INNER
    routes: |
      - from:
          uri: outbox:sends?maximumAttempts=3&failurePolicy=skip
          steps:
            - sendCaptured: {}
  inbox:
    is: [unit, deduplicates]
    steps: |
      - setHeader: { name: effect, simple: "${body}${header.siteBranch ?: ''}${header.siteRound ?: ''}" }
      - transacted:
          steps:
            - idempotentConsumer:
                header: effect
                idempotentRepository: inbox
                steps:
                  - to: "sql:INSERT INTO effects VALUES (:#effect)"
                  - INNER
    routes: |
      - beans:
          - { name: inbox, type: drom.sqlIdempotentRepository }
  keys_alone:
    is: [deduplicates]
    steps: |
      - idempotentConsumer:
          simple: "${body}${header.siteBranch ?: ''}${header.siteRound ?: ''}"
          idempotentRepository: keys
          eager: false
          steps:
            - INNER
    routes: |
      - beans:
          - { name: keys, type: drom.sqlIdempotentRepository }
  split:
    parts: [.x, .y]
    steps: |
      - split:
          simple: "${body}.x,${body}.y"
          steps:
            - INNER
  split_that_stops:
    is: [stops_early]
    parts: [.x, .y]
    steps: |
      - split:
          simple: "${body}.x,${body}.y"
          stopOnException: true
          steps:
            - INNER
  split_in_parallel:
    is: [stops_early]
    parts: [.x, .y]
    steps: |
      - split:
          simple: "${body}.x,${body}.y"
          parallelProcessing: true
          stopOnException: true
          steps:
            - INNER
  split_as_one:
    parts: [.x, .y]
    steps: |
      - split:
          simple: "${body}.x,${body}.y"
          shareUnitOfWork: true
          streaming: true
          steps:
            - INNER
  multicast:
    calls: 2
    steps: |
      - multicast:
          steps:
            - pipeline: { steps: [{ setHeader: { name: siteBranch, constant: left } }, { to: direct:branch }] }
            - pipeline: { steps: [{ setHeader: { name: siteBranch, constant: right } }, { to: direct:branch }] }
    routes: |
      - from:
          uri: direct:branch
          steps:
            - INNER
  loop:
    calls: 2
    steps: |
      - loop:
          constant: 2
          copy: true
          steps:
            - setHeader: { name: siteRound, exchangeProperty: CamelLoopIndex }
            - INNER
  choice:
    steps: |
      - choice:
          when:
            - simple: "${body} == 'never'"
              steps: [{ stop: { suppressWarnings: no-effect } }]
          otherwise:
            steps:
              - filter:
                  simple: "${body} != null"
                  steps:
                    - INNER
  try_finally:
    steps: |
      - doTry:
          steps:
            - INNER
          doFinally:
            steps: [{ log: finally }]
  try_catch:
    steps: |
      - doTry:
          steps:
            - INNER
          doCatch:
            - exception: [rejected]
              steps: [{ to: model:dead }]
  breaker:
    steps: |
      - circuitBreaker:
          resilience4jConfiguration:
            { minimumNumberOfCalls: 3, slidingWindowSize: 3, failureRateThreshold: 100, waitDurationInOpenState: 3s,
              permittedNumberOfCallsInHalfOpenState: 3, bulkheadEnabled: true, bulkheadMaxConcurrentCalls: 1, bulkheadMaxWaitDuration: 60s }
          steps:
            - INNER
  failover:
    steps: |
      - loadBalance:
          failoverLoadBalancer: { maximumFailoverAttempts: 1 }
          steps:
            - throwException: { exceptionType: not_connected, message: the first is away }
            - to: direct:balanced
    routes: |
      - from:
          uri: direct:balanced
          steps:
            - INNER
  recipient_list:
    steps: |
      - recipientList: { constant: "log:first,direct:recipient", stopOnException: true }
    routes: |
      - from:
          uri: direct:recipient
          steps:
            - INNER
  routing_slip:
    steps: |
      - routingSlip: { constant: "log:first,direct:station" }
    routes: |
      - from:
          uri: direct:station
          steps:
            - INNER
  dynamic_router:
    steps: |
      - setVariable: { name: next, constant: "direct:routed" }
      - dynamicRouter: { variable: next }
    routes: |
      - from:
          uri: direct:routed
          steps:
            - removeVariable: { name: next }
            - INNER
  enrich:
    steps: |
      - enrich: { constant: "direct:enriched", aggregationStrategy: UseOriginal }
    routes: |
      - from:
          uri: direct:enriched
          steps:
            - INNER
  kamelet:
    steps: |
      - kamelet: { name: template }
    routes: |
      - routeTemplate:
          id: template
          from:
            uri: kamelet:source
            steps:
              - INNER
  seda_with_reply:
    is: [cannot_wait, leaves_unit]
    steps: |
      - to: { uri: "seda:waited", pattern: InOut }
    routes: |
      - from:
          uri: seda:waited
          steps:
            - INNER
  aggregate:
    is: [holds, batch, leaves_unit]
    steps: |
      - aggregate:
          correlationExpression: { constant: all }
          aggregationStrategy: GroupedMessage
          completionSize: 2
          completionTimeout: 1s
          steps:
            - split:
                simple: "${body}"
                steps:
                  - to: model:fresh3
                  - INNER
  resequence:
    is: [holds, leaves_unit]
    steps: |
      - resequence:
          simple: "${body}"
          batchConfig: { batchSize: 2, batchTimeout: 1s, allowDuplicates: true }
          steps:
            - INNER
  saga_block:
    is: [saga]
    steps: |
      - saga:
          compensation: direct:undo
          option: [{ key: item, simple: "${body}" }]
          steps:
            - INNER
    routes: |
      - beans:
          - { name: sagas, type: drom.sqlSagaService, properties: { maxRetryAttempts: 3, maxRetryDelay: 4s } }
      - from:
          uri: direct:undo
          steps:
            - setBody: { header: item }
            - to: model:undo
  named_saga:
    is: [saga, cannot_wait]
    steps: |
      - saga:
          name: order
          correlation: { simple: "${body}${header.siteBranch ?: ''}${header.siteRound ?: ''}" }
          steps:
            - sagaStep: { name: reserve, compensation: "model:undo" }
            - sagaWait: { name: pause, timeout: 100ms, onTimeout: continue }
            - sagaStep:
                name: call
                maxAttempts: 2
                steps:
                  - INNER
    routes: |
      - beans:
          - { name: sagas, type: drom.sqlSagaService, properties: { maxRetryAttempts: 3, maxRetryDelay: 4s } }
  branching_saga:
    is: [saga, named_saga, cannot_wait]
    steps: |
      - saga:
          name: trip
          correlation: { simple: "${body}${header.siteBranch ?: ''}${header.siteRound ?: ''}" }
          steps:
            - sagaStep: { name: reserve, compensation: "model:undo" }
            - multicast:
                parallelProcessing: true
                steps:
                  - sagaWait:
                      name: answer
                      deadline: { constant: 100ms }
                      reminder: [{ name: remind, after: 50ms, steps: [log: waiting] }]
                      event: [{ name: denied, steps: [{ sagaReject: denied }] }]
                      otherwise: { steps: [] }
                  - split:
                      json: ["${body}"]
                      steps:
                        - filter:
                            constant: true
                            steps:
                              - loop:
                                  constant: 1
                                  steps:
                                    - sagaStep:
                                        name: call
                                        maxAttempts: 2
                                        steps:
                                          - INNER
            - sagaComplete: {}
    routes: |
      - beans:
          - { name: sagas, type: drom.sqlSagaService, properties: { maxRetryAttempts: 3, maxRetryDelay: 4s } }

# Each leaves the body as it was.
steps:
  log:
    steps: |
      - log: "${body}"
      - to: log:steps
      - to: mock:steps
      - to: stub:steps
  headers:
    steps: |
      - setHeaders: { headers: [{ name: one, constant: "1" }, { name: two, constant: "2" }] }
      - convertHeaderTo: { name: one, type: int }
      - removeHeader: { name: one }
      - removeHeaders: { pattern: "tw*" }
  properties:
    steps: |
      - setProperty: { name: kept, simple: "${body}" }
      - transform: { constant: other }
      - setBody: { exchangeProperty: kept }
      - removeProperty: { name: kept }
      - removeProperties: { pattern: "kep*" }
  variables:
    steps: |
      - setVariables: { variables: [{ name: count, constant: "1" }] }
      - convertVariableTo: { name: count, type: int }
      - script: { variable: count }
  formats:
    steps: |
      - marshal: { base64: {} }
      - unmarshal: { base64: {} }
      - to: dataformat:base64:marshal
      - to: dataformat:base64:unmarshal
      - transformDataType: { toType: text-plain }
      - convertBodyTo: { type: String }
      - to: "language:simple:${body}"
  functions:
    steps: |
      - process: { ref: nothing }
      - bean: { ref: nothing }
      - to: bean:nothing
  sort:
    steps: |
      - sort: { simple: "${list(${body})}" }
      - setBody: { simple: "${body[0]}" }
  claim_check:
    steps: |
      - claimCheck: { operation: Push }
      - setBody: { constant: other }
      - claimCheck: { operation: Pop }
  stored_claim:
    is: [writes]
    steps: |
      - claimCheck: { operation: Set, store: claims }
      - claimCheck: { operation: Get, store: claims }
      - convertBodyTo: { type: String }
    routes: |
      - beans:
          - { name: claims, type: drom.sqlClaimStore }
  delay:
    steps: |
      - delay: { constant: 300 }
  throttle:
    steps: |
      - throttle: { constant: 1, mode: ConcurrentRequests }
  rate_limit:
    steps: |
      - throttle: { constant: 2, timePeriodMillis: 500 }
  threads:
    steps: |
      - threads: { poolSize: 1, maxPoolSize: 1 }
  sample:
    steps: |
      - sample: { messageFrequency: 1 }
  wire_tap:
    steps: |
      - wireTap: { uri: "model:tap" }
  poll:
    steps: |
      - poll: { uri: "seda:empty", timeout: 10, variableReceive: polled }
      - pollEnrich: { constant: "seda:empty", timeout: 10, variableReceive: polled }
  pattern:
    steps: |
      - setExchangePattern: { pattern: InOnly }
  query:
    steps: |
      - to: "sql:SELECT count(*) FROM effects?outputHeader=count"
  # The bad message fails in the route, or ends there.
  validate:
    steps: |
      - validate: { simple: "${body} != '{{bad}}' && ${body} != '{{bad}}.x'" }
  throw:
    steps: |
      - filter:
          simple: "${body} == '{{bad}}' || ${body} == '{{bad}}.x'"
          steps: [{ throwException: { exceptionType: java.lang.IllegalStateException, message: bad } }]
  rollback:
    steps: |
      - filter:
          simple: "${body} == '{{bad}}' || ${body} == '{{bad}}.x'"
          steps: [{ rollback: { message: bad } }]
  stop:
    steps: |
      - filter:
          simple: "${body} == '{{bad}}' || ${body} == '{{bad}}.x'"
          steps: [{ to: model:dead }, { stop: { suppressWarnings: no-effect } }]

handlers:
  default_handler: {}
  no_handler:
    routes: |
      - errorHandler: { noErrorHandler: {} }
  redelivery:
    routes: |
      - errorHandler: { defaultErrorHandler: { redeliveryPolicy: { maximumRedeliveries: 2, redeliveryDelay: 100ms } } }
  dead_letters:
    routes: |
      - errorHandler: { deadLetterChannel: { deadLetterUri: "model:dead" } }
  dead_originals:
    routes: |
      - errorHandler:
          deadLetterChannel:
            deadLetterUri: model:dead?broker=true
            useOriginalMessage: true
            redeliveryPolicy: { maximumRedeliveries: 1, redeliveryDelay: 100ms }
  dead_table:
    routes: |
      - errorHandler: { deadLetterChannel: { deadLetterUri: "dead-letters:all" } }
  handled_in_table:
    routes: |
      - onException: { exception: [rejected, data], handled: { constant: "true" }, steps: [{ to: "dead-letters:all" }] }
  handled:
    routes: |
      - onException: { exception: [rejected, data], handled: { constant: "true" }, steps: [{ to: model:dead }] }
  continued:
    routes: |
      - onException: { exception: [java.lang.Exception], continued: { constant: "true" }, steps: [{ to: model:dead }] }

targets:
  service:
    steps: |
      - to: model:out
  broker:
    is: [defers]
    steps: |
      - to: model:out?broker=true
  batched_sends:
    is: [defers, unit]
    steps: |
      - transacted:
          batch: 3
          steps:
            - to: model:out?broker=true
  batched_events:
    is: [row, writes, unit]
    steps: |
      - transacted:
          batch: 3
          steps:
            - to: "sql:DELETE FROM effects WHERE 0"
            - to: outbox:out
    routes: |
      - from:
          uri: outbox:out?maximumAttempts=3&failurePolicy=skip
          steps:
            - to: model:out?broker=true
  two_calls:
    calls: 2
    steps: |
      - setHeader: { name: siteCall, constant: first }
      - to: model:out
      - setHeader: { name: siteCall, constant: second }
      - to: model:out
  computed:
    steps: |
      - setVariable: { name: target, constant: out }
      - toD: "model:${variable.target}"
  policy:
    steps: |
      - to: model:out?resilience=policy
    routes: |
      - beans:
          - name: policy
            type: drom.resilience
            properties: { concurrencyLimit: 1, queueLimit: 100, maxRetries: 1, retryDelay: 100ms, consecutiveFailures: 2, breakDuration: 3s }
  outbox:
    is: [row, writes]
    steps: |
      - to: model:fresh4
      - to: outbox:out
    routes: |
      - from:
          uri: outbox:out?maximumAttempts=3&failurePolicy=skip
          steps:
            - to: model:out?broker=true
  two_events:
    is: [row, writes]
    calls: 2
    steps: |
      - to: model:fresh4
      - setHeader: { name: siteEvent, constant: created }
      - to: outbox:out
      - setHeader: { name: siteEvent, constant: paid }
      - to: outbox:out
    routes: |
      - from:
          uri: outbox:out?maximumAttempts=3&failurePolicy=skip
          steps:
            - to: model:out
  timer:
    is: [writes]
    steps: |
      - to: model:fresh4
      - to: seda:out?durable=true&delay=1s
    routes: |
      - from:
          uri: seda:out?durable=true&maximumRedeliveries=2&recoveryInterval=1s
          steps:
            - to: model:out

# What does not hold for a plan with all the tags, and why. A tag can be `not TAG` or `TAG around TAG`.
# A limit that can lose a message needs the `warning` that the route gets.
limits:
  - { when: [saga around saga], impossible: blocks and named sagas cannot join each other }
  - { when: [unit around saga_block], impossible: SQLite has one writer }
  - { when: [unit around seda_with_reply around writes], impossible: the same }
  - { when: [polled_table, default_handler], impossible: a bad row holds up all later ones }
  - { when: [polled_table, no_handler], impossible: the same }
  - { when: [polled_table, redelivery], impossible: the same }
  - { when: [polled_table, breaker], impossible: "the same, because no handler sees its errors" }

  - { when: [caller], waives: [order], why: requests have no key }
  - { when: [polled_rows], waives: [order, stable], why: a row of a query has neither key nor id }
  - { when: [polled_table], waives: [order, stable], why: the same }
  - { when: [batched_events], waives: [stable], why: a repeated write is a new event }
  - { when: [named_saga], waives: [order], why: each saga runs by itself }
  - { when: [batch], waives: [outage], why: a batch or a group is given up as a whole }
  - { when: [batch, not batches_that_stop], waives: [order], why: a split goes on after a failed part }
  - { when: [batch, row], waives: [order], why: the parts of a list have no key }
  - { when: [batch, timer], waives: [order], why: the same }
  - { when: [batch, captures], waives: [order], why: the same }
  - { when: [row], waives: [parameters], why: a row keeps the parameters that its option `headers` names }
  - { when: [caller, stops_early, stop], waives: [accounted], why: a part that stops answers the request }

  - { when: [caller, holds], waives: [accounted], why: nothing waits for a request }
  - { when: [holds], refusal: E0514 }
  - { when: [caller, holds], refusal: E0515 }
  - { when: [named_saga around holds], waives: [accounted], warning: a crash loses the open groups }
  - { when: [seda_with_reply around holds], waives: [accounted], why: nothing waits for a request }
  - { when: [durable_groups, holds], waives: [accounted], warning: a crash loses }
  - { when: [inbox, defers, not captures, not inbox around leaves_unit], waives: [accounted], why: "the data source has `outbox: none`" }
  - { when: [transacted around keys_alone, defers], waives: [accounted], why: the same }

dead:
  - SELECT payload FROM outbox_in WHERE status = 'dead'
  - SELECT payload FROM outbox_in__one WHERE status = 'dead'
  - SELECT payload FROM outbox_out WHERE status = 'dead'
  - SELECT payload FROM outbox_sends WHERE status = 'dead'
  - SELECT body FROM polled WHERE state = 'dead'
  - SELECT message FROM drom_timer WHERE due_at IS NULL AND name <> 'dead-letters:all'
  - SELECT m.message FROM drom_timer t JOIN drom_group_member m ON m.group_id = t.id WHERE t.due_at IS NULL

letters:
  - SELECT message FROM drom_timer WHERE name = 'dead-letters:all'

pending:
  - SELECT 1 FROM outbox_in WHERE status NOT IN ('sent', 'dead')
  - SELECT 1 FROM outbox_in__one WHERE status NOT IN ('sent', 'dead')
  - SELECT 1 FROM outbox_out WHERE status NOT IN ('sent', 'dead')
  - SELECT 1 FROM outbox_sends WHERE status NOT IN ('sent', 'dead')
  - SELECT 1 FROM polled WHERE state IS NULL
  - SELECT 1 FROM followed, drom_position WHERE id > CAST(substr(last_counter, 9) AS integer)
  - SELECT 1 FROM drom_timer WHERE due_at IS NOT NULL
  - SELECT 1 FROM drom_group WHERE size > 0
  - SELECT 1 FROM drom_saga WHERE ended_at IS NULL

exempt_steps: {}

exempt_components:
  amqp: modelled by the source queue and the target broker
  aws2-s3: modelled by the source batches and the target broker
  minio: another name of aws2-s3
  aws2-sns: modelled by the target broker
  aws2-sqs: modelled by the source partitions and the target broker
  azure-servicebus: modelled by the source partitions and the target broker
  ibmmq: modelled by the source queue and the target broker
  rabbitmq: modelled by the source partitions and the target broker
  redis: modelled by the source partitions and the target broker
  nats: modelled by the source partitions and the target broker
  kafka: modelled by the sources partitions and batches, and the target broker
  file: modelled by the source batches and the target broker
  sftp: as file
  platform-http: modelled by the source caller
  grpc: modelled by the source caller and the target service
  http: modelled by the target service
  exec: modelled by the target service
  webhook: modelled by the target broker
  customer-webhooks: stores as the target timer does, and has a campaign of its own
  timer: a tick is no message that could be lost
  scheduler: as timer
  cron: as timer
  quartz: as timer
  dataset: makes and checks its own messages
  stream: standard input is not delivered again
  controlbus: acts on routes, not on messages
  vm: another name of seda
  saga: signals need a second source, and have the tests of their connector
  jdbc: the producer of sql, with a statement that is found at load time
  once: loaded as timer
  rest: loaded as platform-http or http
  xslt: only rewrites the body
  debezium-postgres: delivered by the log relay of the outbox
  mustache: only rewrites the body
  smtp: modelled by the target broker
  smtps: as smtp
  validator: the step validate with a schema file
  json-validator: the step validate with a schema file

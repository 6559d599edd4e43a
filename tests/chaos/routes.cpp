#include "chaos/routes.hpp"

#include "chaos/fault_log.hpp"

namespace drom::chaos {
namespace {

// The relays wait longer for the sink than their leases last. So an engine that is starved until a
// request times out also lets its lease lapse, which the database records.
constexpr const char* kRoutes = R"yaml(
- beans:
    - name: db
      type: {type}
      properties: {properties}
    - name: inbox
      type: drom.sqlIdempotentRepository
      properties: { dataSource: db }
- route:
    id: write
    from:
      uri: platform-http:/write
      parameters: { httpMethodRestrict: POST, consumes: application/json }
      steps:
        - unmarshal: { json: {} }
{planted}        - transacted:
            steps:
              - to: "sql:{count}?outputType=SelectOne&outputHeader=seq"
              - to: "sql:INSERT INTO ledger (event, tx, {key}, seq, hash, poison) VALUES (:#event, :#tx, :#key, :#${header.seq}, :#hash, :#poison)"
              - to: "{event}"
              - to:                    # kept in outbox_sends
                  uri: webhook:http://127.0.0.1:{{sink}}/hook
                  parameters: { allowPrivateAddresses: true, timeout: {answer}, connectTimeout: {lease} }
              - choice:
                  when:
                    - simple: "${body[rollback]} == 'true'"
                      steps:
                        - throwException: { exceptionType: data, message: rolled back on purpose }
        - transacted:
            steps:
              - to: "seda:audit"       # without a database: waits for the end of the block
        - setBody: { constant: stored }
- route:
    id: audit
    from:
      uri: seda:audit
      steps:
        - setBody: { constant: seen }
- route:
    id: relay
    from:
      uri: outbox:chaos
      parameters: { {subscriber}mode: {mode}, lease: {lease}, maximumAttempts: 0, failurePolicy: skip, initialDelay: 20ms, maxDelay: 200ms, maxPollDelay: 50ms, maxInFlight: 16 }
      steps:
{relay}- route:
    id: sends
    from:
      uri: outbox:sends
      parameters: { lease: {lease}, maximumAttempts: 0, failurePolicy: skip, initialDelay: 20ms, maxDelay: 200ms, maxPollDelay: 200ms }
      steps:
        - sendCaptured: {}
- route:
    id: replay
    from:
      uri: platform-http:/apply
      parameters: { httpMethodRestrict: POST }
      steps:
        - to: direct:apply
        - setBody: { constant: applied }
- route:
    id: apply
    from:
      uri: direct:apply
      steps:
        - unmarshal: { json: {} }
        - transacted:
            steps:
              - idempotentConsumer:
                  id: apply
                  simple: "${body[event]}"
                  idempotentRepository: inbox
                  steps:
                    - to: "sql:INSERT INTO effects (event) VALUES (:#event)"
)yaml";

// The consumer's effects come after the sink's answer, or by way of the broker.
constexpr const char* kToHttp = R"yaml(        - to:
            uri: http://127.0.0.1:{{sink}}/deliver
            parameters: { responseTimeout: {answer}, connectTimeout: {lease} }
            variableReceive: answer
        - to: direct:apply
)yaml";
// Beside the relay: another one of the same events.
constexpr const char* kShakySubscriber = R"yaml(- route:
    id: shaky
    from:
      uri: outbox:chaos
      parameters: { subscriber: shaky, lease: {lease}, maximumAttempts: 0, failurePolicy: skip, initialDelay: 20ms, maxDelay: 200ms, maxPollDelay: 200ms }
      steps:
        - to:
            uri: http://127.0.0.1:{{sink}}/shaky
            parameters: { responseTimeout: {answer}, connectTimeout: {lease} }
)yaml";
constexpr const char* kToBroker = R"yaml(        - to:
            {to broker}
- route:
    id: consume
    from:
      {from broker}
      steps:
        - to: direct:apply
)yaml";

// The planted bug on a server: the route answers before its transaction.
constexpr const char* kAnswerFirst = R"yaml(        - choice:
            when:
              - simple: "${body[rollback]} != 'true'"
                steps:
                  - wireTap: { uri: "direct:late" }
            otherwise:
              steps:
                - to: direct:late
- route:
    id: late
    from:
      uri: direct:late
      steps:
)yaml";

constexpr const char* kToOutbox =
    "outbox:chaos?mode={writes}&type=routed&key=${body[key]}&eventId=${body[event]}";
// A table without a counter. The sink knows an event by the header eventId.
constexpr const char* kToGuidTable =
    "sql:INSERT INTO outbox_chaos (eventid, key, payload, headers) VALUES (:#event, :#key, "
    ":#${body}, json_build_object('seq', :#${header.seq}::bigint))";
constexpr const char* kToSqlserverGuidTable =
    "sql:INSERT INTO outbox_chaos (eventid, [key], payload, headers, created) VALUES (:#event, :#key, "
    ":#${body}, concat('{', char(34), 'seq', char(34), ': ', :#${header.seq}, '}'), "
    "dateadd(microsecond, CAST(:#${header.seq} AS int), sysutcdatetime()))";
constexpr const char* kGuidColumns =
    "format: mapped, keyColumn: key, headersColumn: headers, headerColumns: eventid, "
    "createdColumn: created, sentColumn: sent, ";

void put(std::string& text, const std::string& mark, const std::string& value) {
  for (size_t at = text.find(mark); at != std::string::npos; at = text.find(mark, at))
    text.replace(at, mark.size(), value);
}

}  // namespace

std::string route_file(const Place& place, const Broker* broker, bool planted) {
  const auto [bean_type, properties] = data_source(place);
  const std::string& mode = place.mode;
  const bool subscribers = mode == "subscribers";
  std::string out = std::string(kRoutes) + (subscribers ? kShakySubscriber : "");
  put(out, "{relay}", broker ? kToBroker : kToHttp);
  if (broker) {
    put(out, "{to broker}", broker->sink());
    put(out, "{from broker}", broker->source());
  }
  const bool mariadb = bean_type == "drom.mysql";
  const bool sqlserver = place.database == Database::sqlserver;
  put(out, "{planted}", planted && place.on_server() ? kAnswerFirst : "");
  if (sqlserver)
    put(out, "{count}",
        "UPDATE accounts SET n = n + 1 WHERE [key] = :#key; SELECT n FROM accounts WHERE [key] = :#key");
  put(out, "{count}",
      mariadb  // two steps, because MySQL has no RETURNING
          ? "INSERT INTO accounts (`key`, n) VALUES (:#key, 1) ON DUPLICATE KEY UPDATE n = n + 1\"\n"
            "              - to: \"sql:SELECT n FROM accounts WHERE `key` = :#key"
          : "INSERT INTO accounts AS a (key, n) VALUES (:#key, 1) ON CONFLICT (key) DO UPDATE "
            "SET n = a.n + 1 RETURNING n");
  put(out, "{key}", mariadb ? "`key`" : sqlserver ? "[key]" : "key");
  put(out, "{type}", bean_type);
  put(out, "{properties}", properties);
  if (place.threads > 1 || sqlserver)
    put(out, "poolSize: 8", "poolSize: " + std::to_string(5 * place.threads));
  put(out, "{lease}", drom::to_string(place.pace * kLease));
  put(out, "{answer}", drom::to_string(place.pace * milliseconds(600)));
  // A login costs Babelfish so much that repeated ones would keep each other from finishing.
  put(out, "{connect}", drom::to_string(place.pace * milliseconds(sqlserver ? 10'000 : 1000)));
  put(out, "{patience}", drom::to_string(place.pace * milliseconds(2000)));
  const bool tableless = mode == "tableless";
  const bool guid = mode == "guid";
  const std::string plain = subscribers || guid ? "claim" : mode;
  put(out, "{event}", !guid ? kToOutbox : sqlserver ? kToSqlserverGuidTable : kToGuidTable);
  put(out, "{subscriber}", subscribers ? "subscriber: steady, " : guid ? kGuidColumns : "");
  put(out, "{writes}", tableless ? "cdc&tableless=true" : plain);
  put(out, "{mode}", tableless ? "cdc" : plain);
  return out;
}

}  // namespace drom::chaos

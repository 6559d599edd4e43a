// The options of `outbox:`, as the reference shows them.
#include "connectors/outbox/options.hpp"
#include "drom/config/config.hpp"
#include "spi/envelope.hpp"
#include "spi/option_sides.hpp"

namespace drom::outbox {
namespace {

std::vector<OptionSpec> common_part() {
  return {
      {.name = "name",
       .doc = "Name of the outbox; its table is outbox_NAME.",
       .example = "orders",
       .required = true,
       .path = true},
      {.name = "dataSource",
       .type = OptionType::reference,
       .doc = "Data source that holds the table; not needed when there is only one.",
       .example = "#orders"},
      {.name = "table",
       .doc = "Table to use instead of outbox_NAME, with an optional schema.",
       .example = "sales.outbox"},
      {.name = "mode",
       .type = OptionType::enumeration,
       .doc = "How the table is used. The default on `to` is the mode of this process's relay, "
              "else claim. claim: relays share the keys, and mark or delete what is sent. log "
              "(PostgreSQL): rows go to TABLE_log and are never changed, one relay at a time "
              "reads them in the order of their commits, and tables are emptied as a whole; rows "
              "that fail are retried from TABLE. Long transactions and high rates do not make "
              "the tables grow. cdc (PostgreSQL with wal_level=logical): as log, but the relay "
              "is told of the rows by a replication slot, and reads the tables only while it has "
              "none.",
       .fallback = "claim",
       .values = {"claim", "log", "cdc"}},
      {.name = "createTable",
       .type = OptionType::boolean,
       .doc = "Whether the table and drom_lease (mode=cdc: and the publication) are created when "
              "they do not exist.",
       .fallback = "true"},
  };
}

std::vector<OptionSpec> producer_part() {
  return {
      {.name = "key",
       .type = OptionType::expression,
       .doc =
           "Key of the event: events of one key are delivered in order. Without it the key of the "
           "exchange is taken, which a relay or Kafka route sets; an empty key means no order.",
       .example = "${body[id]}"},
      {.name = "type",
       .type = OptionType::expression,
       .doc = "Type of the event, which receivers see as the header eventType. An event of another "
              "outbox keeps its type by default, unless a step has changed its body.",
       .example = "order.created"},
      {.name = "eventId",
       .type = OptionType::expression,
       .doc =
           "Identity of the event, stable over redeliveries; a new UUID by default. A route that "
           "handles an outbox event gets the same UUID when it writes the same event again.",
       .example = "${header.requestId}"},
      {.name = "delay",
       .type = OptionType::expression,
       .doc =
           "How long the event waits before it becomes due: a duration (30m, or milliseconds), or "
           "the moment: a time, an ISO 8601 text or milliseconds since 1970. It does not hold back "
           "other events of its key.",
       .example = "30m"},
      {.name = "payload",
       .type = OptionType::expression,
       .doc =
           "What is stored instead of the body, without the message's Content-Type. It must not be null.",
       .example = "${variable.event}"},
      {.name = "timeToLive",
       .type = OptionType::expression,
       .doc =
           "How long the event is worth sending: a duration or a moment, as in delay. A row that "
           "has not been sent by then becomes dead instead; other events of its key go on.",
       .example = "1h"},
      {.name = "headers",
       .type = OptionType::list,
       .doc = "Headers to store: names, prefixes with a star, or a star for all except credentials "
              "and headers of one hop; content-type, traceparent and tracestate always travel.",
       .fallback = "*",
       .example = "tenant,x-*"},
      envelope::keep_option(
          "The row also stores the properties that a broker has delivered the message with, and the types of its headers."),
      {.name = "tableless",
       .type = OptionType::boolean,
       .doc =
           "mode=cdc: the event is written to the write-ahead log only "
           "(pg_logical_emit_message), and no table grows. It is lost with the slot, where a row "
           "would still be read from the table.",
       .fallback = "false"},
  };
}

std::vector<OptionSpec> cdc_part() {
  return {
      {.name = "slot",
       .doc = "mode=cdc: the replication slot; drom_DATABASE_TABLE by default. It is made when it "
              "does not exist and stays when the relay stops: drop it "
              "(pg_drop_replication_slot) when the relay is gone for good, or the server "
              "keeps its log for it.",
       .example = "drom_orders",
       .side = OptionSide::both},
      {.name = "publication",
       .doc = "mode=cdc: the publication of TABLE_log; drom_TABLE by default.",
       .example = "drom_orders",
       .side = OptionSide::both},
      {.name = "heartbeat",
       .type = OptionType::duration,
       .doc = "mode=cdc: how often a heartbeat is written to the write-ahead log while nothing "
              "happens. A stream in which three of them do not come back is reopened.",
       .fallback = "10s",
       .minimum = 100},
      {.name = "maxSlotLag",
       .type = OptionType::integer,
       .doc = "mode=cdc: bytes of write-ahead log that the slot may make the server keep. When it "
              "is more, because the target has been down for long, the slot is dropped, rows are "
              "read from the tables, and a new slot is made. 0: without limit. Not with "
              "tableless events, which only the slot knows.",
       .fallback = "0",
       .minimum = 0},
  };
}

std::vector<OptionSpec> tenant_part() {
  return {
      {.name = "tenants",
       .doc = "A pattern of the schemas (MariaDB, MySQL: databases) that each have the table. The "
              "relay serves all, and sets the header `tenant`.",
       .example = "tenant_*"},
      {.name = "tenantQuery",
       .doc = "In place of `tenants`: a query for their names. A second column is the value of "
              "the header.",
       .example = "SELECT schema_name FROM customers WHERE active"},
      {.name = "tenantKind",
       .type = OptionType::enumeration,
       .doc = "PostgreSQL: whether the names are schemas, or other databases of the server. Each "
              "database takes a connection.",
       .fallback = "schema",
       .values = {"schema", "database"}},
      {.name = "tenantScope",
       .type = OptionType::enumeration,
       .doc =
           "keys: the keys of sagas, durable queues, timers, groups and inboxes belong to the "
           "tenant of the event. all: `sql:` steps of this data source also run in its schema; with tenantKind=database, the default is keys.",
       .fallback = "all",
       .values = {"none", "keys", "all"}},
  };
}

std::vector<OptionSpec> relay_part() {
  return {
      {.name = "subscriber",
       .doc = "Name under which this route gets every event, whatever other subscribers do: each "
              "has its own progress, retries, order and dead events, in the table TABLE__NAME. "
              "Without it the routes and programs that read the outbox share its events.",
       .example = "billing"},
      {.name = "ordering",
       .type = OptionType::enumeration,
       .doc =
           "Which events wait for which: key keeps the events of one key in order; none lets "
           "every event go as soon as it can; total keeps all of them in order, one at a time, "
           "through one relay while others stand by, and one that fails holds up all later ones.",
       .fallback = "key",
       .values = {"none", "key", "total"}},
      {.name = "maximumAttempts",
       .type = OptionType::integer,
       .doc = "How often an event is tried before failurePolicy applies; 0 means without end. "
              "Only failures that the event causes count, not an outage of its target.",
       .fallback = "10",
       .minimum = 0},
      {.name = "maximumAge",
       .type = OptionType::duration,
       .doc = "From this age on every failure counts as an attempt, unless the target is "
              "unreachable or refuses everything: an event that an outage has delayed this long "
              "gets maximumAttempts more. 0 means never.",
       .fallback = "7d",
       .minimum = 0},
      {.name = "initialDelay",
       .type = OptionType::duration,
       .doc = "Wait before the second attempt.",
       .fallback = "1s",
       .minimum = 0},
      {.name = "multiplier",
       .type = OptionType::number,
       .doc = "Factor by which the wait grows from attempt to attempt.",
       .fallback = "2",
       .minimum = 1},
      {.name = "maxDelay",
       .type = OptionType::duration,
       .doc = "Longest wait between two attempts.",
       .fallback = "5m",
       .minimum = 1},
      {.name = "failurePolicy",
       .type = OptionType::enumeration,
       .doc = "What happens after the last attempt, or at once when the payload is invalid or "
              "permanently refused: skip (or deadLetter) makes the row dead and goes on with its "
              "key, park keeps the key waiting for an operator, block tries for ever and keeps the "
              "key waiting. Unless the option is written, an event without a key becomes dead.",
       .fallback = "park",
       .values = {"skip", "deadLetter", "park", "block"}},
      {.name = "minStandbys",
       .type = OptionType::integer,
       .doc = "PostgreSQL: an event is sent only when so many standbys have flushed it, so that a "
              "failover to one of them takes back no sent event. Needs the role pg_read_all_stats.",
       .fallback = "0",
       .minimum = 0},
      {.name = "fairBy",
       .doc =
           "A header of the events. A backlog with one value of it does not delay the events with "
           "other values, even those of the same key.",
       .example = "customer"},
      {.name = "changedRows",
       .type = OptionType::enumeration,
       .doc =
           "What a row is that has changed while its route ran: the same event, which is "
           "marked, or a new one, which is sent again. With compare it is a new one only if its "
           "event id differs, or two of its time of creation, its key and its contents. Unset, that holds if the route can write the table, and otherwise it is new.",
       .values = {"compare", "same", "new"}},
      {.name = "jsonPayload",
       .type = OptionType::enumeration,
       .doc = "The body of an event whose payload column has the PostgreSQL type json or jsonb. "
              "Without the option it is the document, and for tenants the text.",
       .example = "text",
       .values = {"document", "text"}},
      {.name = "retryDead",
       .type = OptionType::duration,
       .doc = "How often dead events get one more attempt, until they expire; 0 means never.",
       .fallback = "0",
       .example = "6h",
       .minimum = 0},
      {.name = "sentPolicy",
       .type = OptionType::enumeration,
       .doc = "What happens to delivered rows: mark keeps them as sent for sentRetention, delete "
              "removes them at once and is faster, archive moves them to TABLE_archive. A table "
              "of another format is marked where it has sentColumn or statusColumn, and "
              "Debezium's is deleted from otherwise.",
       .fallback = "mark",
       .values = {"mark", "delete", "archive"}},
      {.name = "sentRetention",
       .type = OptionType::duration,
       .doc =
           "How long rows marked as sent are kept; 0 keeps them for ever, and so does a table of "
           "another format unless the option is given.",
       .fallback = "1d",
       .minimum = 0},
      {.name = "maxInFlight",
       .type = OptionType::integer,
       .doc =
           "How many events may be on their way through the route at once, each of another key. "
           "Without it a route that only sends to a broker at its end works on 512, and on up to "
           "2000 small ones while the broker takes as many in 100 ms. A route that only runs sql: "
           "steps then takes the events without a key one after the other.",
       .fallback = "64",
       .minimum = 1,
       .maximum = 10000},
      {.name = "batchSize",
       .type = OptionType::integer,
       .doc =
           "How many rows are read from the table at once. Without it up to 2000 where they share "
           "a Kafka transaction, or while a backlog on PostgreSQL drains fast.",
       .fallback = "512",
       .minimum = 1,
       .maximum = 100000},
      {.name = "lease",
       .type = OptionType::duration,
       .doc = "How long a relay keeps its share of the keys without a heartbeat, before others "
              "take over (not SQLite files, where the lock of a dead process is free at once).",
       .fallback = "10s",
       .minimum = 100},
      {.name = "maxPollDelay",
       .type = OptionType::duration,
       .doc = "Longest pause between two polls of an idle table; writers in this process wake "
              "the relay at once.",
       .fallback = "1s",
       .minimum = 1},
  };
}

}  // namespace

ConfigSpec endpoint_spec() {
  ConfigSpec spec;
  spec.name = "outbox";
  spec.title = "Outbox";
  spec.doc =
      "A table of events beside the business data (transactional outbox). `to: outbox:orders` "
      "inserts the message as a row in the current transaction: the event exists exactly when the "
      "business change does. `from: outbox:orders` is the relay: it hands every committed row to "
      "its route and marks it as sent when the route has succeeded, retries with growing waits "
      "when it failed, and keeps events of one key in order, also with several relays. Delivery "
      "is at least once: after a crash an event may come again, with the same eventId, which an "
      "idempotentConsumer takes as key. Other programs, in any language, insert with a plain "
      "INSERT INTO outbox_orders (key, type, payload). Bodies that are neither text nor bytes "
      "are stored as JSON text.";
  spec.syntax = "outbox:name";
  spec.consumes = spec.produces = true;
  add_group(spec.options, OptionSide::both, common_part());
  add_group(spec.options, OptionSide::source, format_options());
  add_group(spec.options, OptionSide::target, producer_part());
  for (const auto part : {relay_part, tenant_part, cdc_part, mapping_options, debezium_options})
    add_group(spec.options, OptionSide::source, part());
  spec.example =
      "- route:\n"
      "    from:\n"
      "      uri: direct:place\n"
      "      steps:\n"
      "        - transacted:\n"
      "            steps:\n"
      "              - to: \"sql:insert into orders(id) values (:#${body[id]})\"\n"
      "              - to: \"outbox:orders?key=${body[id]}&type=order.created\"\n"
      "- route:\n"
      "    from:\n"
      "      uri: outbox:orders\n"
      "      steps:\n"
      "        - to: seda:shipping\n";
  return spec;
}

}  // namespace drom::outbox

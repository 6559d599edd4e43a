// Debezium's heartbeat: a record that tells consumers that the slot is being read.
#include "connectors/debezium_postgres/messages.hpp"
#include "connectors/debezium_postgres/records/table.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/message.hpp"

namespace drom::capture {
namespace {

Draft heartbeat_draft(const Options& options, const Content& content) {
  const RecordSettings& settings = *options.records;
  Draft out{content, settings.heartbeat_topic,
            struct_part("io.debezium.connector.common.ServerNameKey"),
            struct_part("io.debezium.connector.common.Heartbeat")};
  if (out.topic.empty())
    out.topic = settings.heartbeat_prefix + settings.delimiter + options.topic_prefix;
  out.key.version = out.value.version = 1;
  out.key.add("serverName", text_part(options.topic_prefix));
  out.value.add("ts_ms", {.type = "int64", .from = Part::From::read_time, .unit_ns = 1'000'000});
  return out;
}

}  // namespace

bool Messages::take_due_heartbeat(SteadyTime now) {
  const milliseconds every = options_.records->heartbeat_every;
  if (every.count() == 0 || now < heartbeat_at_) return false;
  heartbeat_at_ = now + every;
  return true;
}

bool Messages::add_heartbeat(WallTime now, std::vector<LogRow>& out) {
  const List none;
  Content content{none, none, none, none};
  content.read_us = now.time_since_epoch() / microseconds(1);
  Result<RecordPlan> plan = make_plan(options_, heartbeat_draft(options_, content));
  // A transform or a converter that takes only rows must not stop those.
  if (!plan && warned_.insert(plan.error().what).second)
    log_.warn(options_.uri, "no heartbeats are sent: " + plan.error().message());
  if (!plan || plan->dropped) return true;
  Object headers;
  headers.append(options_.router ? "outbox.topic" : "CamelDebeziumIdentifier", plan->topic);
  // Debezium sends it to the first partition.
  headers.append("CamelKafkaPartitionKey", int64_t{0});
  if (options_.router) headers.append("outbox.partition", int64_t{0});
  Value body;
  if (!write(*plan, content, headers, body)) return false;
  LogRow& row = out.emplace_back();
  row.key = "heartbeat";
  row.columns.resize(outbox::kColLater + 1);
  row.columns[outbox::kColKey] = row.columns[outbox::kColType] = "heartbeat";
  row.columns[outbox::kColEventId] = "heartbeat-" + std::to_string(content.read_us);
  row.columns[outbox::kColCreatedAt] = now;
  row.columns[outbox::kColHeaders] = std::move(headers);
  row.columns[outbox::kColPayload] = std::move(body);
  return true;
}

}  // namespace drom::capture

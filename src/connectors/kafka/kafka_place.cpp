// Chooses the topic, the key, the time and the partition of a message.
#include "base/to_number.hpp"
#include "connectors/kafka/kafka_message.hpp"
#include "connectors/kafka/kafka_sender.hpp"
#include "expr/guess.hpp"
#include "spi/envelope.hpp"
#include "spi/grouped_messages.hpp"

namespace drom::kafka {
namespace {

// Only a step can have set it: these names are dropped from what arrives.
const Value* partition_header(const Headers& headers) {
  for (const Headers::Entry& entry : headers)
    if (entry.origin == HeaderOrigin::route && (iequals(entry.first, "CamelKafkaPartitionKey") ||
                                                iequals(entry.first, "kafka.PARTITION_KEY")))
      return &entry.second;
  return nullptr;
}

// 0 for no value. A time without a zone is in UTC.
Result<int64_t> record_time_ms(const Result<Value>& value, const std::string& uri) {
  if (!value) return value.error();
  const std::string text = value->to_text();
  int64_t out = 0;
  if (!text.empty() && !to_number(text, out)) {
    const Result<WallTime> time = parse_iso8601(text);
    out = time ? time->time_since_epoch() / milliseconds(1) : -1;
  }
  if (out >= 0) return out;
  return Error(ErrorKind::data, uri + ": overrideTimestamp gives '" + text + "'",
               "it must give a time from 1970 on, its milliseconds, or nothing");
}

Result<void> check_losses(const Exchange& exchange, const Options& target, const EvalScope& scope) {
  using namespace envelope;
  const List* const list = exchange.message.body.as_list();
  if (list && list->empty() && exchange.message.headers.find(kOffset) &&
      !grouped_bodies(exchange) && target.keeps_envelope)
    return guessed(scope, Guess::dropped_property,
                   "the body of a record is an empty list, so no record is sent",
                   "`marshal` it to send one record, or `split` it to send its items");
  return check(exchange,
               {.holds = ~kProperties,
                .keep = target.keeps_envelope,
                .names_key = target.key != nullptr,
                .items = Target::Items::with_their_own},
               scope);
}

Value keys_of(const Exchange& exchange) {
  const auto members = grouped_bodies(exchange);
  if (!members || members->headers.empty()) return inherited_key(exchange);
  List out;
  for (size_t i = 0; i < members->headers.size(); ++i) {
    Value key = inherited_key(members->item(exchange.message.headers, i));
    out.push_back(key.is_list() ? Value() : std::move(key));  // an item can be a whole batch
  }
  return out;
}

}  // namespace

Result<Sender::Place> Sender::place_of(const Exchange& exchange, const Options& target,
                                       const Scope& scope) const {
  if (Result<void> kept = check_losses(exchange, target, scope.eval()); !kept) return kept.error();
  Place out;
  if (target.topic) {
    const Result<Value> topic = target.topic->evaluate(exchange, scope.eval());
    if (!topic) return topic.error();
    out.topic = topic->to_text();
    if (const Result<void> legal = check_topic(out.topic); !legal)
      return Error(ErrorKind::data, target.uri + ": " + legal.error().what,
                   "letters, digits, '.', '_' and '-' are allowed");
  }
  if (target.timestamp) {
    const Result<int64_t> time_ms =
        record_time_ms(target.timestamp->evaluate(exchange, scope.eval()), target.uri);
    if (!time_ms) return time_ms.error();
    out.time_ms = *time_ms;
  } else if (target.keeps_envelope) {
    out.time_ms = received_time_ms(exchange.message.headers);
  }
  if (target.key) {
    Result<Value> key = target.key->evaluate(exchange, scope.eval());
    if (!key) return std::move(key.error());
    out.key = std::move(*key);
  } else {
    out.key = keys_of(exchange);
  }
  out.partition = target.fixed_partition.value_or(RD_KAFKA_PARTITION_UA);
  const Value* const header = partition_header(exchange.message.headers);
  if (target.partition || (header && !target.fixed_partition)) {
    Result<Value> value =
        target.partition ? target.partition->evaluate(exchange, scope.eval()) : *header;
    if (!value) return std::move(value.error());
    const auto number = value->to_int();
    const bool none = value->is_null() || value->to_text().empty();  // a missing header
    if (!none && (!number || *number < 0 || *number > INT32_MAX))
      return Error(ErrorKind::data, target.uri + ": partitionKey gives '" + value->to_text() + "'",
                   "it must give a number from 0 on, or nothing");
    if (number) out.partition = static_cast<int32_t>(*number);
  }
  const List* const list = exchange.message.body.as_list();
  const List* const keys = out.key.as_list();
  if (keys && (!list || keys->size() != list->size()))
    return Error(ErrorKind::data,
                 target.uri + ": there are " + std::to_string(keys->size()) + " keys for " +
                     (list ? std::to_string(list->size()) + " records" : "one record"),
                 "key must give one value, or a list with as many as the body");
  return out;
}

}  // namespace drom::kafka

#include "history/recorder.hpp"

#include <bit>

#include "base/answer.hpp"
#include "base/value_wire.hpp"
#include "spi/saga_service.hpp"

namespace drom::history {
namespace {

constexpr size_t kTallies = 8192;
// Of equal moments the first ones are recorded, then each whose number is a power of two or that
// comes after a long pause.
constexpr uint32_t kRepeatsKept = 16;
constexpr uint32_t kRepeatPauseSeconds = 600;
constexpr size_t kLinksMax = 1000;

// A step that went well at once says nothing, unless it is a transaction, a group or part of a saga.
bool tells_the_story(const StepPlace& place, const Span& span) {
  if (place.level != SpanLevel::step || span.outcome != SpanEnd::ok || span.attempt > 1)
    return true;
  return place.traits.in_history || place.apart;
}

bool meets_duplicate(const StepPlace& place, const Exchange& exchange) {
  return place.traits.marks_duplicates && exchange.properties.find("CamelDuplicateMessage");
}

std::string_view bytes_of(const TraceId& trace) {
  if (trace == TraceId{}) return {};
  return {reinterpret_cast<const char*>(trace.data()), trace.size()};
}

uint64_t hash_with(uint64_t seed, std::string_view text) {
  return (seed + std::hash<std::string_view>{}(text)) * 0x9E3779B97F4A7C15U;
}

}  // namespace

void Recorder::add_keys(const Exchange& exchange, const Span& span) {
  const Headers& headers = exchange.message.headers;
  entry_.key = {};
  entry_.aliases.clear();
  const auto add = [this](std::string_view key) {
    key = key.substr(0, kKeyMax);
    if (entry_.key.empty())
      entry_.key = key;
    else if (!key.empty() && key != entry_.key)
      entry_.aliases.push_back(key);
  };
  add(exchange.key);
  add(group_key_of(exchange));
  header_keys_.resize(settings_.key_headers.size());
  for (size_t i = 0; i < header_keys_.size(); ++i)
    if (const Value* const value = headers.find(settings_.key_headers[i]))
      add(header_keys_[i] = value->to_text());
  if (const std::string_view saga = headers.text(kSagaHeader); !saga.empty())
    entry_.aliases.push_back(saga.substr(0, kKeyMax));
  for (const SpanContext& link : span.links.first(std::min(span.links.size(), kLinksMax)))
    if (link.trace != span.context.trace) entry_.aliases.push_back(bytes_of(link.trace));
}

bool Recorder::is_repetition(const StepPlace& place, const Exchange& exchange) {
  if (tallies_.empty()) tallies_.resize(kTallies);
  // Each delivery of an event can begin a trace of its own.
  const std::string_view message = entry_.event_id.empty() ? entry_.trace : entry_.event_id;
  uint64_t hash = place.index * 8 + static_cast<uint64_t>(entry_.outcome);
  hash = hash_with(hash_with(hash, message), entry_.key);
  // The rounds and items of a saga are different calls.
  if (const Value* const call = exchange.properties.find("SagaKey"))
    hash = hash_with(hash, call->raw());
  if (place.apart) hash = hash_with(hash, entry_.what);
  for (const std::string_view alias : entry_.aliases) hash = hash_with(hash, alias);
  Tally& tally = tallies_[(hash >> 40U) % kTallies];
  if (const auto tag = static_cast<uint32_t>(hash); tally.tag != tag) tally = {.tag = tag};
  const auto now = static_cast<uint32_t>(entry_.at / 1'000'000);
  ++tally.count;
  if (tally.count > kRepeatsKept && !std::has_single_bit(tally.count) &&
      now < tally.kept_at + kRepeatPauseSeconds)
    return true;
  entry_.repeats = tally.count - std::exchange(tally.kept, tally.count) - 1;
  tally.kept_at = now;
  return false;
}

void Recorder::ended(const StepPlace& place, const Exchange& exchange, const Span& span) {
  const bool duplicate = meets_duplicate(place, exchange);
  if (!duplicate && !tells_the_story(place, span)) return;
  entry_.at = std::chrono::duration_cast<microseconds>(span.began.time_since_epoch()).count() +
              tray_->skew_us;
  entry_.took = std::chrono::duration_cast<microseconds>(span.took).count();
  entry_.span = span.context.id;
  entry_.parent = span.parent;
  entry_.level = place.level;
  entry_.outcome = span.outcome;
  entry_.attempt = span.attempt;
  entry_.route = place.route;
  entry_.step = place.id;
  entry_.what = duplicate ? "duplicate" : what_of(place, span).substr(0, kKeyMax);
  std::string in_round;
  if (const Value* const index =
          place.in_round ? exchange.properties.find("CamelLoopIndex") : nullptr) {
    in_round =
        std::string(entry_.what) + ", round " + std::to_string(index->to_int().value_or(0) + 1);
    entry_.what = in_round;
  }
  entry_.trace = bytes_of(span.context.trace);
  entry_.event_id = event_id_of(exchange).substr(0, kKeyMax);
  add_keys(exchange, span);
  if (is_repetition(place, exchange)) return;
  std::string error, body, headers;
  if (span.error) error = shown_error(masked_(with_answer(*span.error)));
  // When the writer falls behind, the messages go first.
  if (settings_.bodies && (place.level != SpanLevel::step || span.error) &&
      !tray_->is_half_full()) {
    work::StoredMessage message = shown_copy(exchange.message);
    body = masked_(std::move(message.body));
    for (auto& [name, value] : message.headers) {
      const std::string text = value.to_text();
      if (std::string shown = masked_(text); shown != text) value = std::move(shown);
    }
    append_wire(headers, Value(std::move(message.headers)));
  }
  entry_.error = error;
  entry_.body = body;
  entry_.headers = headers;
  tray_->add(entry_);
}

}  // namespace drom::history

#include "sql/route_call.hpp"

#include <algorithm>
#include <array>
#include <cctype>

#include "base/text.hpp"
#include "rt/route_units.hpp"
#include "sql/quoting.hpp"

namespace drom::sql {
namespace {

constexpr std::array<std::string_view, 5> kQueries = {"select", "with", "values", "table", "show"};
constexpr std::array<std::string_view, 4> kChanges = {"into", "update", "delete", "merge"};

// Removes the next word from `text` and returns it in lower case. Comments are skipped. Quoted
// words are not, since the dialect is unknown and a change must not be missed.
std::string take_word(std::string_view& text) {
  std::string word;
  while (!text.empty()) {
    const char c = text.front();
    size_t length = 1;
    if (is_letter_or_digit(c, "_"))
      word += small_letter(c);
    else if (!word.empty())
      break;
    else if (const Enclosed one = enclosed_at(text, 0, nullptr);
             one.kind == Enclosed::Kind::comment)
      length = one.size;
    text.remove_prefix(length);
  }
  return word;
}

}  // namespace

Caller caller_of(const Exchange& exchange, Driver& driver) {
  std::shared_ptr<const SuspendedUnit> outer = attached<SuspendedUnit>(exchange);
  // A store passes its unit of work in an exchange that belongs to no route.
  if (!exchange.from_route && !exchange.attachments) {
    if (!exchange.unit) return {Caller::Kind::engine};
    const RouteUnits::Open* const open = RouteUnits::of(driver.shard()).find(exchange.unit);
    if (!open) return {Caller::Kind::engine};
    outer = open->outer;
  }
  Caller out{Caller::Kind::route};
  for (; outer; outer = outer->outer) {
    if (!outer->unit) continue;
    const Database* const source = &driver;
    const Result<TransactionResource*> joined = outer->unit->joined(source, driver.name());
    if (!joined || *joined) out.suspended.push_back(joined ? *joined : nullptr);
  }
  return out;
}

std::string leading_word(std::string_view statement) { return take_word(statement); }

bool only_reads(std::string_view statement) {
  std::string word = take_word(statement);
  if (std::ranges::count(kQueries, word) == 0) return false;
  while (!statement.empty()) {
    const bool locks = word == "for" || word == "key";  // FOR UPDATE, FOR NO KEY UPDATE
    word = take_word(statement);
    if (std::ranges::count(kChanges, word) > 0 && !(locks && word == "update")) return false;
  }
  return true;
}

RecallWatch::RecallWatch(const Exchange& exchange, std::span<const Command> commands)
    : unit_(exchange.unit) {
  std::shared_ptr<Recall> recall = attached<Recall>(exchange);
  // A statement that begins after the recall cleans up, and so can a store's outside a transaction.
  if (!recall || Recall::reason_for(exchange)) return;
  if (!unit_ && !std::ranges::all_of(commands, &Command::server_zone)) return;
  reads_ = !unit_ && std::ranges::all_of(commands, only_reads, &Command::sql);
  for (; recall; recall = recall->outer) {
    recall->listeners.emplace_front([this](const Recall& given) {
      if (reason_ || !may_cancel(given)) return;
      reason_ = given.reason;
      cancellation_.request();
    });
    watched_.emplace_back(recall, recall->listeners.begin());
  }
}

RecallWatch::~RecallWatch() {
  for (const auto& [recall, place] : watched_) recall->listeners.erase(place);
}

bool RecallWatch::may_cancel(const Recall& recall) const {
  if (recall.fails_caller) return true;
  // A cancelled statement ends its transaction, which a fallback may want to commit.
  if (unit_) return recall.spared != unit_ || unit_->rollback_only();
  // Without a timeout error the message can count as handled, so its write must happen.
  return reads_ || (recall.reason && recall.reason->kind == ErrorKind::timeout);
}

void RecallWatch::explain(Error& error) const {
  const bool unknown = error.kind == ErrorKind::not_connected || error.kind == ErrorKind::timeout;
  if (reason_ && !unknown) error = *reason_;
}

}  // namespace drom::sql

// Stores the message as its route has received it, not as it failed: a retry begins at the first step.
#include "connectors/dead_letters/letters.hpp"
#include "durable/letter_label.hpp"
#include "durable/shown_form.hpp"
#include "durable/stored_message.hpp"
#include "machines/group_ledger.hpp"
#include "spi/arrival.hpp"
#include "spi/call_id.hpp"
#include "spi/dead_letter.hpp"
#include "spi/load/call_sites.hpp"
#include "spi/route_graph.hpp"
#include "spi/trace_context.hpp"

namespace drom::dead_letters {
namespace {

// `transacted` takes the rollback as intended.
constexpr std::string_view kRollbackProperty = "CamelRollbackOnly";

constexpr const char* kLetterColumns =
    "name, id, correlation, timer_key, lane, bucket, created_at, size, bytes, failures, last_error, message";
constexpr const char* kLetterRow = "VALUES ($1, $2, $3, $4, $5, $6, {now}, 1, $7, 1, $8, $9)";

Error cause_of(const Exchange& exchange, const Scope& scope) {
  if (exchange.caught) return *exchange.caught;
  const std::string_view noted = exchange.message.headers.text("deadLetterReason");
  Error out(ErrorKind::rejected, noted.empty() ? "sent here without an error" : std::string(noted));
  out.where = std::string(scope.route) + "/" + std::string(scope.step);
  return out;
}

Object facts_of(const DeadLetterNote& note) {
  constexpr std::array kNames = {"first error", "kind",   "given up by",
                                 "step",        "source", "source id"};
  Object out;
  for (size_t i = 0; i < kNames.size(); ++i)
    if (const std::string& text = note.fields().at(i).second; !text.empty())
      out.set(kNames.at(i), text);
  return out;
}

class LetterWriter final : public Producer {
 public:
  LetterWriter(const durable::QueueOptions& queue, const RouteGraph& graph)
      : queue_(queue), graph_(graph) {
    const sql::Syntax& syntax = sql::Syntax::of(queue.database->dialect());
    insert_ = durable::statement(
        syntax,
        syntax.upsert({"drom_timer", kLetterColumns, kLetterRow, "timer_key, name", {"size"}}));
  }

  async<Result<void>> open() override {
    Result<void> ready = co_await durable::prepare_groups(*queue_.database, queue_.create_table);
    prepared_ = ready.ok();
    co_return ready;
  }

  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      // The retry will do the work of the transaction. SQLite could not write before its end.
      if (exchange.unit) {
        exchange.unit->mark_rollback_only();
        co_await exchange.unit->rollback();
      }
      const Result<void> kept = co_await keep(exchange, scope);
      if (!kept) {
        exchange.fail(kept.error());
        continue;
      }
      LetterWatch::tell(exchange);
      if (!exchange.unit) continue;
      exchange.properties.set(kRollbackProperty, true);
      exchange.stop_handled();
    }
  }

 private:
  async<Result<void>> keep(const Exchange& exchange, const Scope& scope) {
    const Error why = cause_of(exchange, scope);
    const std::shared_ptr<Arrival> arrival = attached<Arrival>(exchange);
    // Its row is still there, and the helper route makes it dead again.
    if (const auto retry = attached<LetterRetry>(exchange);
        arrival && retry && retry->store == queue_.name) {
      if (!retry->failure) retry->failure = std::make_unique<Error>(why);
      co_return Result<void>();
    }
    if (arrival && arrival->stored_in.contains(queue_.name)) co_return Result<void>();
    Result<void> ready;
    if (!prepared_) ready = co_await open();
    if (!ready) co_return ready;
    Result<List> row = row_of(exchange, arrival.get(), why, scope);
    if (!row) co_return row.error();
    const Result<sql::Rows> written = co_await queue_.database->execute(insert_, std::move(*row));
    if (!written) co_return written.error();
    if (arrival) arrival->stored_in.insert(queue_.name);
    co_return Result<void>();
  }

  const RouteGraph::Route* route_of(const Exchange& exchange, const Arrival* arrival) const {
    const std::string* const id = arrival ? &arrival->route : exchange.from_route;
    const auto found = id ? graph_.routes().find(*id) : graph_.routes().end();
    return found == graph_.routes().end() ? nullptr : &found->second;
  }

  Result<List> row_of(const Exchange& exchange, Arrival* arrival, const Error& why,
                      const Scope& scope) {
    Exchange letter = arrival ? arrival->exchange.copy() : exchange.copy();
    if (letter.message.stream)
      return Error(ErrorKind::data, "the body of the dead letter is a stream that was not kept",
                   "send the whole body, without streaming");
    const RouteGraph::Route* const route = route_of(exchange, arrival);
    const std::string at_source =
        (route && route->component ? id_at_source(letter.message, *route->component)
                                   : std::string());
    const std::string id =
        ordered_id(scope.clock.wall().time_since_epoch() / milliseconds(1), ids_.next());
    const DeadLetterNote note(why, scope.route, route ? route->source : "", at_source);
    durable::LetterLabel label{letter.key.empty() ? exchange.key : letter.key, at_source, ""};
    if (const Value* const event = letter.message.headers.find(kEventId))
      label.event_id = event->to_text();
    std::string unique = id;
    if (arrival && route) {
      label.route = route->id;
      store_call_place(letter);
      letter.properties.set(kRouteProperty, route->id);
      if (!route->has_own_id) letter.properties.set(kSourceProperty, route->source);
      if (arrival->letter.empty()) arrival->letter = at_source.empty() ? id : name_of(letter, id);
      unique = arrival->letter;
    } else {
      note.erase(letter.message.headers);
    }
    letter.properties.set(durable::kLetterNote, facts_of(note));
    set_trace(letter, trace_of(exchange));
    Result<std::string> message = durable::store_message(letter);
    if (!message) return message.error();
    const int64_t bytes = std::ssize(*message);
    const int64_t lane =
        durable::stable_hash(queue_.name + '@' + (letter.key.empty() ? id : letter.key));
    return List{queue_.name,
                id,
                durable::blob(label.text()),
                durable::blob(std::move(unique)),
                lane,
                lane % kLeaseBuckets,
                bytes,
                sql::storable_error(reason_of(why)),
                durable::blob(std::move(*message))};
  }

  // A source that has missed the acknowledgement delivers the message again, which gives the same
  // name. All of the message counts, because senders reuse ids.
  static std::string name_of(const Exchange& letter, const std::string& otherwise) {
    const Result<std::string> bytes = durable::store_message(letter);
    return bytes ? call_digest(std::to_string(bytes->size()), *bytes) : otherwise;
  }

  durable::QueueOptions queue_;
  const RouteGraph& graph_;
  std::string insert_;
  Rng ids_{entropy_seed()};  // a seeded engine must not repeat the ids of its last run
  bool prepared_ = false;
};

}  // namespace

std::string reason_of(const Error& why) {
  return (why.where.empty() ? "" : why.where + ": ") + DeadLetterNote(why, {}, {}, {}).reason();
}

std::unique_ptr<Producer> make_letter_writer(const durable::QueueOptions& queue,
                                             BuildContext& context) {
  return std::make_unique<LetterWriter>(queue, RouteGraph::of(context));
}

}  // namespace drom::dead_letters

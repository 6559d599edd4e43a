// How a run ends the waits of its saga: by their signals, or else by their timeout.
#include "base/utf8.hpp"
#include "config/secrets.hpp"
#include "durable/stored_message.hpp"
#include "saga/plan/plan_specs.hpp"
#include "saga/run/run.hpp"
#include "saga/run/signal_wait.hpp"
#include "saga/run/signals.hpp"

namespace drom::saga {
namespace {

constexpr size_t kRefusalBytesMax = 500;
constexpr const char* kCounts = R"(SELECT event, count(*) FROM drom_saga_event
WHERE service = $1{text} AND name = $2{text} AND {EXACT correlation = $3{text}} AND body IS NOT NULL
GROUP BY event ORDER BY min(created_at), event)";
constexpr const char* kSignals = R"(SELECT body, message_id, created_at FROM drom_saga_event
WHERE service = $1{text} AND name = $2{text} AND {EXACT correlation = $3{text}} AND event = $4{text}
  AND body IS NOT NULL AND $5{bigint} <= (SELECT count(body) FROM drom_saga_event WHERE service = $1{text}
    AND name = $2{text} AND {EXACT correlation = $3{text}} AND event = $4{text})
ORDER BY created_at, message_id {LIMIT $5{bigint}})";

}  // namespace

// A signal that was accepted must not lose against the timeout. In a straight saga it raises the
// version. With branches that would end the calls of the runner, so the timeout takes the lock that
// signals take.
async<Result<bool>> Run::end_waits(UnitOfWork& unit) {
  const std::optional<size_t> expired = record.view().expired();
  UnitOfWork* const inside = expired && !record.definition->straight ? &unit : nullptr;
  Result<void> done;
  if (inside) done = co_await node_.store.lock_row(record.id, unit);
  if (!done) co_return done.error();
  if (record.state.status == Status::compensating) {
    for (const size_t step : record.view().awaited()) done = co_await take_reply(step, inside);
    if (done && expired && record.view().awaits_reply(*expired))
      miss_reply(*expired, "no reply has come in time", false);
  } else {
    done = co_await take_in_order(inside);
    // Behind a signal that was dropped, the right one can wait.
    if (done && expired && undecided(record.state.status) && record.state.open.contains(*expired) &&
        record.untaken.empty())
      done = expire(*expired);
  }
  if (!done) co_return done.error();
  co_return inside != nullptr;
}

// The signals that may be there, in the order of arrival. With a single wait there is no order to keep.
async<Result<std::vector<Arrival>>> Run::arrivals(UnitOfWork* unit) {
  const std::vector<size_t> awaited = record.view().awaited();
  std::vector<Arrival> out;
  if (awaited.size() == 1 && !record.view().moves()) out.push_back({awaited.front()});
  if (out.size() == awaited.size()) co_return out;
  std::map<std::string, size_t, std::less<>> by_name;
  for (const size_t step : awaited) by_name[record.name(step)] = step;
  std::map<std::string, const Entry*> begun;
  for (size_t step = 0; step < record.state.entries.size(); ++step)
    begun[record.name(step)] = &record.state.entries[step];
  // Late signals are stored too.
  const auto can_come = [&begun](const SignalWait& wait) {
    std::vector<std::pair<std::string, int64_t>> steps = wait.items();
    steps.emplace_back(wait.step(), -1);
    return !wait.is_missing() && std::ranges::all_of(steps, [&begun](const auto& one) {
      const auto found = begun.find(one.first);
      return found == begun.end() || (found->second->mark == Mark::intended &&
                                      std::cmp_less(one.second, found->second->outcome));
    });
  };
  const Address& at = record.address;
  const sql::Command select = node_.store.command(kCounts, {at.service, at.name, at.correlation});
  const Result<sql::Rows> found = co_await node_.store.query(select, unit);
  if (!found) co_return found.error();
  for (const List& row : found->rows) {
    if (const auto wait = by_name.find(row[0].raw()); wait != by_name.end()) {
      if (durable::integer(row[1]) >= record.rule(wait->second).signals)
        out.push_back({wait->second, record.state.entries[wait->second].rule});
    } else if (can_come({record.definition.get(), row[0].to_text()})) {
      out.emplace_back();
    }
  }
  co_return out;
}

async<Result<void>> Run::take_in_order(UnitOfWork* unit) {
  const Result<std::vector<Arrival>> all = co_await arrivals(unit);
  if (!all) co_return all.error();
  SignalOrder order(record.view());
  Result<void> done;
  for (const Arrival& one : *all) {
    if (!order.admits(one)) continue;
    if (record.view().interrupts(one.step) && machine().interrupt()) {
      unsaved_ = true;
      done = messages_.hand_on({});
    }
    // An earlier event can have ended the wait.
    if (done && undecided(record.state.status) && record.state.open.contains(one.step))
      done = co_await take_signals(one.step, unit);
    if (!done) break;
  }
  co_return done;
}

async<Result<void>> Run::take_reply(size_t step, UnitOfWork* unit) {
  const std::vector<std::string> events = record.answers(step);
  const Address& at = record.address;
  for (const std::string& event : events) {
    const sql::Command select =
        node_.store.command(kSignals, {at.service, at.name, at.correlation, event, 1});
    const Result<sql::Rows> found = co_await node_.store.query(select, unit);
    if (!found) co_return found.error();
    if (found->rows.empty()) continue;
    record.answered = event;
    unsaved_ = true;
    if (event == events.front()) {
      machine().succeeded({Call::compensation, step});
      break;
    }
    const Result<Exchange> signal = durable::restore_message(found->rows[0][0].raw());
    const std::string body = signal ? signal->message.body.to_text() : "";
    miss_reply(step,
               "the signal '" + event + "' has refused the compensation" +
                   (body.empty() ? "" : ": " + mask_secrets(utf8_prefix(body, kRefusalBytesMax))),
               true);
  }
  co_return Result<void>();
}

void Run::miss_reply(size_t step, std::string why, bool refused) {
  unsaved_ = true;
  machine().reply_missed(step, refused, node_.shard.rng.next());
  if (record.state.entries[step].mark == Mark::undo_failed) {
    note_error(step, why);
  } else {
    ++node_.counts.retries;
    node_.shard.log.warn(record.address.name,
                         "saga " + record.key({Call::compensation, step}) + " is repeated: " + why);
  }
  record.step_errors[step] = std::move(why);
}

async<Result<void>> Run::take_signals(size_t step, UnitOfWork* unit) {
  const std::string name = record.name(step);
  const int64_t wanted = record.rule(step).signals;
  const Address& at = record.address;
  const sql::Command select =
      node_.store.command(kSignals, {at.service, at.name, at.correlation, name, wanted});
  const Result<sql::Rows> found = co_await node_.store.query(select, unit);
  if (!found) co_return found.error();
  if (found->rows.empty()) co_return Result<void>();
  const size_t loop = record.view().loop_of(step);
  List bodies, taken;
  for (const List& row : found->rows) {
    Result<Exchange> signal = durable::restore_message(row[0].raw());
    if (!signal) co_return signal.error();
    // Its round has taken another event, or has not come to the wait.
    if (const Value* const round = signal->message.headers.find(kRoundHeader);
        round && loop != kNone &&
        std::cmp_not_equal(durable::integer(*round) + 1, record.state.entries[loop].outcome)) {
      record.spent.emplace_back(name, row[1].to_text());
      ++record.untaken[name];
      unsaved_ = true;
      co_return Result<void>();
    }
    bodies.push_back(std::move(signal->message.body));
    Object one;
    one.set("message_id", row[1].to_text());
    one.set("created_at", durable::integer(row[2]));
    taken.emplace_back(std::move(one));
  }
  unsaved_ = true;
  const Result<Messages::Output> output =
      messages_.of_wait(step, wanted == 1 ? bodies[0] : Value(bodies));
  if (output) {
    record.signals[step] = std::move(taken);
    if (loop != kNone)
      for (const List& row : found->rows) record.spent.emplace_back(name, row[1].to_text());
    co_return pass_on({Call::action, step}, *output);
  }
  if (!machine().cancel()) co_return output.error();
  record.error = name + ": " + output.error().what;
  co_return Result<void>();
}

Result<void> Run::expire(size_t step) {
  const std::string name = record.name(step);
  unsaved_ = true;
  machine().wait_expired(step);
  if (name == kEventsStep) return messages_.hand_on({});
  record.step_errors[step] = "no signal has come in time";
  record.news = "the wait '" + name + "' has timed out";
  if (record.state.entries[step].mark != Mark::done) {
    ++node_.counts.timeouts;
    record.error = name + ": " + record.step_errors[step];
  }
  return messages_.hand_on({});
}

}  // namespace drom::saga

#include "saga/run/signals.hpp"

#include "durable/stored_message.hpp"
#include "expr/guess.hpp"
#include "saga/plan/plan_specs.hpp"
#include "saga/run/blocks.hpp"
#include "saga/run/run.hpp"
#include "saga/run/signal_wait.hpp"

namespace drom::saga {
namespace {

constexpr std::string_view kStatusHeader = "SagaStatus";
constexpr std::string_view kSignalHeader = "SagaSignal";
constexpr std::string_view kAccepted = "accepted", kDuplicate = "duplicate", kLate = "late";
constexpr std::string_view kUnmatched = "unmatched";

// Signals beyond those that a wait can take are not stored, nor is one whose rival was first.
// created_at gives the order of all signals of a saga, so it rises with each, whatever the clock says.
constexpr const char* kSignal = R"({insert} drom_saga_event
  (service, name, correlation, event, message_id, body, created_at)
SELECT $1{text}, $2{text}, $3{text}, $4{text}, $5{text}, $6{bytea},
  CASE WHEN known.latest >= {now} THEN known.latest + 1 ELSE {now} END
FROM (SELECT count(CASE WHEN event = $4{text} AND body IS NOT NULL THEN 1 END) AS n, max(created_at) AS latest
  FROM drom_saga_event WHERE service = $1{text} AND name = $2{text} AND {EXACT correlation = $3{text}}) AS known
WHERE known.n < $7{bigint}{first}{unless_known})";

// Holds back the saga's next commit until the signal is committed. A timeout of the wait that has
// already looked for signals loses its version check, so an accepted signal is never too late.
// With branches the timeout takes this lock instead, and $3 is 0.
// It goes by the id, as all writers do: in MariaDB, locks through two indexes can deadlock.
constexpr const char* kLockForSignal = R"(UPDATE drom_saga
SET version = version + CASE WHEN status = 'waiting' AND step = $2{text} AND wake_at IS NOT NULL
  THEN $3{bigint} ELSE 0 END
WHERE id = $1{text})";
constexpr const char* kWaitState =
    R"(SELECT s.status, s.deadline_at - {now}, t.state, t.error, t.targets
FROM drom_saga AS s LEFT JOIN drom_saga_step AS t ON t.saga_id = s.id AND t.seq >= 0 AND t.step = $2{text}
WHERE s.id = $1{text})";

constexpr const char* kRival = R"(SELECT 1 FROM drom_saga_event WHERE service = $1{text} AND
  name = $2{text} AND {EXACT correlation = $3{text}} AND event IN ({rivals}))";
constexpr const char* kAhead = R"(SELECT body FROM drom_saga_event WHERE service = $1{text} AND
  name = $2{text} AND {EXACT correlation = $3{text}} AND event IN ($4{text}{rivals}) AND body IS NOT NULL
ORDER BY created_at DESC {LIMIT $5{bigint}})";
constexpr const char* kIsSpent =
    R"(SELECT CASE WHEN body IS NULL THEN 1 ELSE 0 END FROM drom_saga_event
WHERE service = $1{text} AND name = $2{text} AND {EXACT correlation = $3{text}} AND event = $4{text} AND message_id = $5{text})";
constexpr const char* kStanding =
    R"(SELECT s.id, s.status, s.step, s.last_error, t.state, t.error, t.input
FROM drom_saga AS s LEFT JOIN drom_saga_step AS t ON t.saga_id = s.id AND t.seq >= 0 AND t.state IN ('rejected', 'result')
WHERE s.service = $1{text} AND s.name = $2{text} AND {EXACT s.correlation = $3{text}})";

// Locks the saga, stores the signal, looks for a rival or for the signal's row in a loop, and reads
// kWaitState.
std::vector<sql::Command> signal_commands(Store& store, const Address& at, const std::string& id,
                                          const SignalWait& wait, const Signal& signal, Value body,
                                          int64_t room = kSignalsMax) {
  sql::Command insert = store.command(kSignal, {at.service, at.name, at.correlation, signal.event,
                                                signal.message_id, std::move(body), room});
  sql::Command rival = store.command(kRival, {at.service, at.name, at.correlation});
  const auto with_rivals = [&](List& params) {
    const std::string list = wait.is_in_loop() ? "" : wait.rivals(store.syntax(), params);
    return list.empty() ? list : sql::fill(rival.sql, {{"rivals", list}});
  };
  const std::string lost = with_rivals(insert.params);
  insert.sql = sql::fill(std::move(insert.sql),
                         {{"first", lost.empty() ? "" : " AND NOT EXISTS (" + lost + ")"}});
  rival.sql = with_rivals(rival.params);
  std::vector<sql::Command> out{
      store.command(kLockForSignal, {id, signal.event, wait.is_straight() ? 1 : 0}),
      std::move(insert)};
  if (!lost.empty()) out.push_back(std::move(rival));
  if (wait.is_in_loop())
    out.push_back(store.command(
        kIsSpent, {at.service, at.name, at.correlation, signal.event, signal.message_id}));
  out.push_back(store.command(kWaitState, {id, wait.step()}));
  return out;
}

// From the answers to signal_commands() for a saga that exists.
Result<std::string_view> outcome_of_signal(
    const SignalWait& wait, const std::vector<sql::Rows>& done,
    std::strong_ordering progress = std::strong_ordering::equal) {
  const List& saga = done.back().rows.at(0);
  const std::string_view status = saga[0].raw(), mark = saga[2].raw();
  const bool stored = done[1].affected > 0, found = done.size() > 3 && !done[2].rows.empty();
  if (wait.is_answer()) {
    if (progress == 0 && !found) return stored ? kAccepted : kDuplicate;
    return mark == name_of(wait.is_refusal() ? Mark::undo_failed : Mark::undone) ? kDuplicate
                                                                                 : kLate;
  }
  // The repetition of a signal that was taken is not late. Only a timeout leaves an error at a wait.
  if (wait.is_in_loop() ? found && durable::integer(done[2].rows[0][0]) == 1
                        : !found && mark == name_of(Mark::done) && saga[3].is_null())
    return kDuplicate;
  if (progress > 0 || wait.is_missing() || (found && !wait.is_in_loop()) ||
      mark == name_of(Mark::skipped) || mark == name_of(Mark::done) || turned_back(status) ||
      status == name_of(Status::completing) || status == name_of(Status::completed) ||
      (!saga[1].is_null() && durable::integer(saga[1]) <= 0))
    return kLate;
  if (progress < 0)
    return Error(ErrorKind::transient, "the saga has not begun the round of the signal",
                 "rounds count from 0, as CamelLoopIndex does; deliver it again later");
  if (wait.is_in_loop() && !found)
    return Error(ErrorKind::transient, "1,000 signals already wait for the rounds of the saga",
                 "deliver it again when the saga has caught up");
  return stored ? kAccepted : kDuplicate;
}

// True if a split is off the path, or its list is shorter than the item of the signal.
async<Result<bool>> lacks_item(Store& store, std::string id, SignalWait wait, UnitOfWork* unit) {
  for (const auto& item : wait.items()) {
    const sql::Command select = store.command(kWaitState, {id, item.first});
    const Result<sql::Rows> found = co_await store.query(select, unit);
    if (!found) co_return found.error();
    for (const List& split : found->rows)
      if (split[2].raw() == name_of(Mark::skipped) || split[2].raw() == name_of(Mark::done) ||
          item.second >= in_notes(split[4], "outcome").to_int().value_or(INT64_MAX))
        co_return true;
  }
  co_return false;
}

Error no_saga(const Address& at) {
  return {ErrorKind::transient, "no saga '" + at.name + "' has this correlation",
          "the message can have overtaken the one that starts the saga; deliver it again"};
}

// Runs the saga if it waits. It looks after the commit of the signal, as a saga that begins to wait
// looks for signals after its own.
class Nudge final : public DeferredAction {
 public:
  Nudge(Node& node, Address address) : node_(node), address_(std::move(address)) {}

  async<Result<void>> run() override {
    const Result<Store::Summary> saga = co_await node_.store.find(address_, nullptr);
    // After an error recovery finds the signal.
    if (!saga || !saga->listens) co_return Result<void>();
    Record record;
    record.id = saga->id;
    const Exchange outside;
    co_await Run::follow(std::make_shared<Run>(node_, std::move(record)), outside);
    co_return Result<void>();
  }

 private:
  Node& node_;
  Address address_;
};

}  // namespace

async<Result<bool>> is_round_taken(Store& store, Address at, SignalWait wait, Signal signal,
                                   UnitOfWork& unit) {
  sql::Command select =
      store.command(kAhead, {at.service, at.name, at.correlation, signal.event, wait.count()});
  const std::string rivals = wait.rivals(store.syntax(), select.params);
  select.sql = sql::fill(std::move(select.sql), {{"rivals", rivals.empty() ? "" : ", " + rivals}});
  const Result<sql::Rows> found = co_await store.query(std::move(select), &unit);
  if (!found) co_return found.error();
  co_return wait.count() == std::ranges::count_if(found->rows, [&signal](const List& row) {
    const Result<Exchange> stored = durable::restore_message(row[0].raw());
    const Value* const round = stored ? stored->message.headers.find(kRoundHeader) : nullptr;
    return !round || std::cmp_equal(durable::integer(*round), *signal.round);
  });
}

bool turned_back(std::string_view status) {
  return status == name_of(Status::compensating) || status == name_of(Status::compensated) ||
         status == name_of(Status::compensation_failed) || status == name_of(Status::abandoned);
}

void report(Exchange& exchange, const Standing& saga) {
  Headers& headers = exchange.message.headers;
  headers.erase(kSagaHeader);
  if (!saga.id.empty()) headers.set(kSagaHeader, saga.id);
  headers.set(kStatusHeader, saga.id.empty() ? "unknown" : saga.status);
  // An error text can name internal hosts, so no producer and no reply sends these by itself.
  for (const auto& [name, text] :
       {std::pair("SagaStep", &saga.step), std::pair("SagaError", &saga.error),
        std::pair("SagaRejection", &saga.rejection)}) {
    headers.erase(name);
    if (!text->empty()) headers.set(name, *text, HeaderOrigin::parameter);
  }
}

async<Result<Standing>> standing_of(Node& node, std::string name, std::string correlation,
                                    UnitOfWork* unit) {
  const sql::Command select =
      node.store.command(kStanding, {node.options.service, name, correlation});
  const Result<sql::Rows> found = co_await node.store.query(select, unit);
  if (!found) co_return found.error();
  if (found->rows.empty()) co_return Standing();
  const List& row = found->rows.front();
  Standing out{row[0].to_text(), row[1].to_text(), row[2].to_text(), row[3].to_text(), {}};
  if (row[4].raw() == name_of(Mark::rejected)) out.rejection = row[5].to_text();
  if (out.status == name_of(Status::completed)) out.result = row[6];
  co_return out;
}

async<Result<void>> ask_status(Node& node, Signal signal, Exchange& exchange) {
  const Result<Standing> saga =
      co_await standing_of(node, signal.name, signal.correlation, exchange.unit);
  if (!saga) co_return saga.error();
  if (saga->id.empty() && signal.fails_if_unmatched)
    co_return no_saga({node.options.service, signal.name, signal.correlation});
  Result<Exchange> result = Exchange();
  if (!saga->result.is_null()) result = durable::restore_message(saga->result.raw());
  if (!result) co_return result.error();
  report(exchange, *saga);
  exchange.message.body = std::move(result->message.body);
  co_return Result<void>();
}

async<Result<void>> signal(Node& node, Signal signal, Exchange& exchange) {
  Exchange carrier;
  carrier.message.body = exchange.message.body;
  if (signal.round) carrier.message.headers.set(kRoundHeader, static_cast<int64_t>(*signal.round));
  Result<std::string> body = durable::store_message(carrier);
  if (!body) co_return body.error();
  const Address at{node.options.service, signal.name, signal.correlation};
  Headers& headers = exchange.message.headers;
  headers.set(kSignalHeader, kUnmatched);
  const Result<Store::Summary> known = co_await node.store.find(at, exchange.unit);
  if (!known) co_return known.error();
  if (known->id.empty() && (signal.fails_if_unmatched || signal.round)) co_return no_saga(at);
  const auto current = node.named.find(at.name);
  Result<DefinitionPtr> definition =
      current == node.named.end() ? DefinitionPtr() : current->second;
  if (!known->definition.empty())
    definition = co_await node.store.definition(known->definition, exchange.unit);
  // An ended saga does not need a definition that this process cannot read.
  if (!definition && definition.error().kind != ErrorKind::config) co_return definition.error();
  const SignalWait wait(definition ? definition->get() : nullptr, signal.event);
  if (wait.comes_again() && signal.message_id.empty())
    co_return Error(ErrorKind::config, "the wait for '" + signal.event + "' is in a loop",
                    "set round, or messageId for a signal that any round can take");
  // The lock keeps the saga in its round until the signal is stored.
  UnitOfWork own;
  own.isolation = Isolation::read_committed;
  UnitOfWork* unit = exchange.unit;
  std::strong_ordering progress = std::strong_ordering::equal;
  bool taken = false;
  if ((signal.round && wait.is_in_loop()) || wait.is_answer()) {
    if (!unit) unit = &own;
    const Result<Record> locked = co_await node.store.lock(known->id, *unit);
    if (!locked) co_return locked.error();
    progress = wait.progress(*locked, signal.round.value_or(0));
    if (progress == 0 && !wait.is_answer()) {
      const Result<bool> ahead = co_await is_round_taken(node.store, at, wait, signal, *unit);
      if (!ahead) co_return ahead.error();
      taken = *ahead;
    }
  }
  const int64_t room = known->id.empty() || wait.is_in_loop() ? kSignalsMax : wait.count();
  std::vector<sql::Command> commands =
      signal_commands(node.store, at, known->id, wait, signal, durable::blob(std::move(*body)),
                      progress == 0 && !taken ? room : 0);
  const Result<std::vector<sql::Rows>> done = co_await node.store.run(std::move(commands), unit);
  if (!done) co_return done.error();
  if (unit == &own) {
    const Result<void> committed = co_await own.commit();
    if (!committed) co_return committed;
  }
  // Unless it is one of those signals.
  if (taken && (*done)[2].rows.empty()) progress = std::strong_ordering::greater;
  const std::string title = "the saga " + at.name + "/" + at.correlation;
  if (done->back().rows.empty() && wait.is_missing())
    node.shard.log.warn(at.name, "the signal '" + signal.event + "' is kept for " + title +
                                     ", but these routes give it no such wait");
  if (done->back().rows.empty() && !wait.is_in_loop() && done->size() > 3 &&
      !(*done)[2].rows.empty()) {
    ++node.counts.dropped;
    node.shard.log.warn(at.name, "the signal '" + signal.event + "' is not kept for " + title +
                                     ", because another event of its wait was first");
  }
  for (const List& saga : done->back().rows) {
    Result<std::string_view> outcome = outcome_of_signal(wait, *done, progress);
    if (!outcome) co_return outcome.error();
    Result<bool> missing = wait.is_missing();
    if (*outcome != kLate && saga[2].is_null())
      missing = co_await lacks_item(node.store, known->id, wait, exchange.unit);
    if (!missing) co_return missing.error();
    if (*missing) outcome = kLate;
    headers.set(kSignalHeader, *outcome);
    if (*outcome != kAccepted) headers.set(kStatusHeader, saga[0]);
    if (*outcome != kLate) continue;
    const std::string text = *missing ? title + " has no wait for the signal '" + signal.event + "'"
                                      : "the signal '" + signal.event + "' has come too late for " +
                                            title + ", which is " + saga[0].to_text();
    if (signal.fails_if_late)
      co_return saga_error(text, *missing ? "check the event, its letter case and its item"
                                          : "undo what the signal reports");
    node.shard.log.warn(at.name, text);
  }
  auto nudge = std::make_unique<Nudge>(node, at);
  if (!exchange.unit) co_return co_await nudge->run();
  exchange.unit->defer(std::move(nudge));
  co_return Result<void>();
}

async<Result<void>> store_signal(Store& store, UnitOfWork& unit, const Record& record,
                                 std::string event, Value body) {
  const Error useless(ErrorKind::rejected, "the saga " + record.id + " does not take the signal '" +
                                               event + "' any more");
  if (std::ranges::count(record.open_signals(), event) == 0) co_return useless;
  Exchange carrier;
  carrier.message.body = std::move(body);
  Result<std::string> bytes = durable::store_message(carrier);
  if (!bytes) co_return bytes.error();
  const Signal signal{.name = {}, .correlation = {}, .event = event, .message_id = store.new_id()};
  const SignalWait wait(record.definition.get(), event);
  std::vector<sql::Command> commands = signal_commands(store, record.address, record.id, wait,
                                                       signal, durable::blob(std::move(*bytes)));
  const Result<std::vector<sql::Rows>> done = co_await store.run(std::move(commands), &unit);
  if (!done) co_return done.error();
  const Result<std::string_view> outcome = outcome_of_signal(wait, *done);
  if (!outcome || *outcome != kAccepted) co_return useless;
  // The alarm of a straight saga is its timeout, which must not ring while signals are missing.
  const size_t last = record.state.entries.size() - 1;
  if (record.definition->straight && (record.name(last) != event || record.rule(last).signals != 1))
    co_return Result<void>();
  const sql::Command ring = store.command(
      "UPDATE drom_saga SET wake_at = {now} WHERE id = $1{text} AND runner IS NULL AND signals > 0",
      {record.id});
  const Result<sql::Rows> rung = co_await store.query(ring, &unit);
  if (!rung) co_return rung.error();
  co_return Result<void>();
}

async<Result<void>> compensate(Node& node, Signal signal, Exchange& exchange) {
  const Address at{node.options.service, signal.name, signal.correlation};
  const Result<Store::Summary> saga = co_await node.store.find(at, exchange.unit);
  if (!saga) co_return saga.error();
  if (saga->id.empty()) co_return no_saga(at);
  const Decision decision = [&node](Record& record) {
    record.error = "a message has asked for the compensation";
    return undecided(record.state.status) && record.machine(node.options.policy).cancel();
  };
  const Result<Status> status = co_await decide(node, saga->id, decision, exchange);
  if (!status) co_return status.error();
  exchange.message.headers.set(kStatusHeader, name_of(*status));
  if (turned_back(name_of(*status)) && *status != Status::abandoned) co_return Result<void>();
  const std::string text = "it is too late to compensate the saga " + at.name + "/" +
                           at.correlation + ", which " +
                           (undecided(*status) ? "has reached a forwardOnly step"
                                               : "is " + std::string(name_of(*status)));
  if (signal.fails_if_late) co_return saga_error(text, "undo its effects in another way");
  node.shard.log.warn(at.name, text);
  co_return guessed(*signal.scope, Guess::no_effect,
                    "it was too late to compensate the saga, so this step has done nothing",
                    "set failIfLate=true, or read the header SagaStatus and suppress this warning");
}

}  // namespace drom::saga

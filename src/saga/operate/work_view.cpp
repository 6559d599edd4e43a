#include "saga/operate/work_view.hpp"

#include <algorithm>
#include <ranges>

#include "durable/shown_form.hpp"
#include "saga/operate/path.hpp"
#include "saga/run/node.hpp"
#include "sql/lease/prefix.hpp"

namespace drom::saga {

const char* const kPhaseOfRow = R"((CASE WHEN ended_at IS NOT NULL THEN 'done'
  WHEN status IN ('completion_failed', 'compensation_failed') THEN 'parked'
  WHEN (status = 'waiting' OR status = 'compensating' AND signals > 0) AND (wake_at IS NULL OR wake_at > {now}) THEN 'open'
  WHEN runner <> 'stopped' THEN 'running' WHEN wake_at > {now} THEN 'retrying' ELSE 'due' END))";

namespace {

using durable::integer;
using durable::moment_of;
using work::Phase;

// A block can join several times under one name, and the calls go from the last step to the first.
constexpr const char* kSagas =
    R"(SELECT s.id, s.name, s.correlation, s.definition, s.status, s.step,
  s.runner, s.wake_at, s.deadline_at, s.created_at, s.ended_at, s.last_error, s.signals, s.steps,
  {phase}, {now}, CASE WHEN s.runner IS NULL THEN 0 WHEN {alive} THEN 1 ELSE 0 END,
  t.seq, t.state, t.attempts, t.error, t.targets
FROM drom_saga AS s LEFT JOIN drom_saga_step AS t ON t.saga_id = s.id AND t.seq = (
  SELECT x.seq FROM drom_saga_step AS x WHERE x.saga_id = s.id AND x.seq >= 0 AND x.step = s.step
    AND x.state NOT IN ('refused', 'undone', 'completed') ORDER BY x.seq DESC {LIMIT 1})
WHERE s.service = $1{text} AND s.id IN ()";

struct SagaRow {
  explicit SagaRow(const List& row)
      : status(row[4].raw()),
        step(row[5].raw()),
        runner(row[6].raw()),
        wake_at(row[7]),
        deadline_at(row[8]),
        error(row[11].raw()),
        signals(integer(row[12])),
        now(integer(row[15])),
        alive(integer(row[16]) != 0),
        mark(row[18].raw()),
        counted(integer(row[19])),
        attempts(counted),
        step_error(row[20].raw()) {
    if (row[3].raw().empty()) return;
    const Value tries = in_notes(row[21], "tries");
    if (const auto index = static_cast<size_t>(call());
        tries.is_list() && index < tries.as_list()->size())
      attempts = std::max(attempts, integer((*tries.as_list())[index]));
  }

  Call call() const {
    if (status.starts_with("compensat")) return Call::compensation;
    return status.starts_with("complet") && mark != "intended" ? Call::completion : Call::action;
  }
  std::string call_text() const {
    const std::string of = "step '" + step + "'";
    if (call() == Call::action) return of;
    return (call() == Call::compensation ? "the compensation of " : "the completion of ") + of;
  }
  std::optional<WallTime> deadline() const {
    return deadline_at.is_null() ? std::nullopt : std::optional(moment_of(deadline_at));
  }

  std::string status, step, runner;
  Value wake_at, deadline_at;
  std::string error;
  int64_t signals, now;
  bool alive;
  std::string mark;
  int64_t counted;   // the failed attempts of its call that count towards the limit
  int64_t attempts;  // all that have ended
  std::string step_error;
};

work::Wait wait_for_signal(const SagaRow& row) {
  work::Wait out;
  if (!row.wake_at.is_null()) out.until = moment_of(row.wake_at);
  if (row.signals == 0) out.text = "saga:complete or saga:compensate";
  if (row.call() == Call::compensation) out.text = "the reply to " + row.call_text();
  if (!out.text.empty()) return out;
  out.text = (row.signals == 1 ? "the signal '" : std::to_string(row.signals) + " signals '") +
             row.step + (out.until ? "', or its timeout" : "'");
  return out;
}

work::Wait wait_of(const SagaRow& row, Phase phase, bool block) {
  if (phase == Phase::done) return {};
  if (phase == Phase::open) return wait_for_signal(row);
  if (phase == Phase::parked) return {.text = "an operator: " + row.call_text() + " was given up"};
  if (row.status == "waiting") return {.text = "a process that ends its wait '" + row.step + "'"};
  work::Wait out{.until = row.deadline()};
  // The rows of blocks have only the attempts that count, and an outage uses none.
  const bool uncounted = block && row.attempts == 0 && !row.step_error.empty();
  const std::string attempt =
      uncounted ? "another attempt" : "attempt " + std::to_string(row.attempts + 1);
  const bool in_block = block && row.status == "running";
  if (phase == Phase::running && !row.alive) {
    out.text = "another process: the one that ran " + (in_block ? "its block" : row.call_text()) +
               " is gone";
  } else if (in_block) {
    out.text = "the end of its block";
  } else if (phase == Phase::running) {
    out.text = "the answer to " + row.call_text() + ", " + attempt;
  } else if (phase == Phase::retrying) {
    out.text = attempt + " of " + row.call_text();
    out.until = moment_of(row.wake_at);
  } else {
    out.text = "its turn for " + attempt + " of " + row.call_text();
  }
  if (phase == Phase::retrying && row.deadline())
    out.text += "; the saga times out in " +
                to_string(milliseconds(std::max<int64_t>(0, integer(row.deadline_at) - row.now)));
  if (row.call() == Call::compensation && !row.error.empty())
    out.text += "; the saga goes back because of: " + row.error;
  return out;
}

// The saga's own error stays the reason for a compensation while that compensation fails.
std::string error_of(const SagaRow& row, Phase phase) {
  // A parked saga that is retried begins anew, and an outage uses no attempt.
  const bool in_outage = phase == Phase::due && row.attempts > 0 && row.signals != kRetryOrdered;
  const bool has_failed = phase == Phase::retrying || row.counted > 0 || in_outage;
  if (phase == Phase::parked || phase == Phase::done || !has_failed || row.step_error.empty())
    return row.error;
  return row.step + ": " + row.step_error;
}

std::string_view outcome_of(std::string_view mark) {
  if (mark == "intended") return "begun";
  if (mark == "result") return "kept";
  if (mark == "undone") return "compensated";
  if (mark == "undo_failed") return "compensation failed";
  return mark == "failed" ? "completion failed" : mark;
}

// A step keeps its last error when a later attempt succeeds.
work::Event step_event(const List& row) {
  const std::string_view mark = row[2].raw();
  work::Event out{.at = moment_of(row[5]),
                  .what = std::string(outcome_of(mark)),
                  .step = row[1].to_text(),
                  .detail = row[4].to_text()};
  out.failed = mark == "refused" || mark == "undo_failed" || mark == "failed" ||
               (mark == "intended" && !out.detail.empty());
  if (out.detail.empty()) return out;
  if (mark == "intended") out.what = "failed";
  if (!out.failed && mark != "rejected") out.detail = "earlier: " + out.detail;
  return out;
}

void add_path(const Record& record, size_t step, work::Event& event) {
  event.attempts = attempts_of(record, step);
  event.decision = decision_of(record, step);
  const Kind kind = record.rule(step).kind;
  if (record.state.open.contains(step) && undecided(record.state.status) && event.what == "begun") {
    if (kind == Kind::wait || kind == Kind::event) event.what = "waits";
    if (kind == Kind::reminder && event.attempts[0] == 0) event.what = "planned";
  }
  if (kind == Kind::wait && event.what == "begun" && !record.state.open.contains(step))
    event.what = "left";
  if (is_skipped(record, step) && event.detail.empty()) {
    event.what = "skipped";
    event.failed = false;
  }
  // A timeout that lets the saga go on is no earlier failure.
  if (kind == Kind::wait && event.what == "done" && !std::exchange(event.detail, "").empty())
    event.decision = "timeout";
  const bool back = record.state.status == Status::compensating;
  if (record.view().awaits_reply(step)) {
    event.what = "waits";
    event.decision = "for the reply to its compensation";
  } else if (constexpr std::string_view kEarlier = "earlier: ";
             record.state.open.contains(step) && event.detail.starts_with(kEarlier) &&
             record.state.entries[step].tries.at(back ? 1 : 2) > 0) {
    event.what = back ? "compensation failed" : "completion failed";
    event.detail.erase(0, kEarlier.size());
    event.failed = true;
  }
  const List signals = signals_of(record, step);
  if (signals.size() > 1) event.signal = std::to_string(signals.size()) + " signals";
  if (signals.size() != 1) return;
  const Value* const id = signals[0].as_object()->find("message_id");
  event.signal = "signal" + (id && !id->raw().empty() ? " " + id->to_text() : "");
}

// For a saga that waits in several places, or for one of several events.
std::string signals_awaited(const Record& record) {
  std::string out;
  size_t shown = 0, last_wait = kNone;
  for (const size_t step : record.view().awaited()) {
    if (++shown > 5) return out + " and more";
    const size_t wait =
        record.rule(step).kind == Kind::event ? record.state.entries[step].parent : step;
    if (!out.empty()) out += wait == last_wait || record.view().interrupts(step) ? " or " : " and ";
    last_wait = wait;
    const int64_t count = record.rule(step).signals;
    out += (count == 1 ? "the signal '" : std::to_string(count) + " signals '") +
           record.name(step) + "'";
  }
  return out;
}

work::Event order_event(const List& row) {
  work::Event out{.at = moment_of(row[5]), .what = row[1].to_text(), .detail = row[4].to_text()};
  constexpr std::string_view kBy = "by ";
  if (!out.detail.starts_with(kBy)) return out;
  const size_t colon = out.detail.find(": ");
  out.actor = out.detail.substr(0, colon).substr(kBy.size());
  out.detail = colon == std::string::npos ? "" : out.detail.substr(colon + 2);
  return out;
}

}  // namespace

std::string note_of(const work::Order& order) {
  return "by " + order.actor + (order.reason.empty() ? "" : ": " + order.reason);
}

async<Result<std::vector<WorkView::Saga>>> WorkView::read(std::vector<std::string> ids) {
  std::erase_if(ids, [](const std::string& id) { return !is_name(id); });
  const sql::Syntax& syntax = store_.syntax();
  const durable::ListSql select{durable::statement(
      syntax, kSagas,
      {{"phase", kPhaseOfRow}, {"alive", durable::is_alive(syntax, "$2", "s.runner")}})};
  durable::Trip trip(syntax.dialect);
  const Result<std::string> prefix = co_await sql::lease_prefix(store_.database(), "drom_saga");
  if (!prefix) co_return prefix.error();
  trip.add(select, {service_, *prefix + resource_of(service_)}, List(ids.begin(), ids.end()));
  const Result<std::vector<List>> rows = co_await trip.read(store_.database());
  if (!rows) co_return rows.error();
  std::map<std::string_view, const List*> by_id;
  for (const List& row : *rows) by_id[row[0].raw()] = &row;
  std::vector<Saga> out;
  for (const std::string& id : ids) {
    const auto found = by_id.extract(id);
    if (!found) continue;
    Result<Saga> saga = co_await describe(*found.mapped());
    if (!saga) co_return saga.error();
    out.push_back(std::move(*saga));
  }
  co_return out;
}

async<Result<WorkView::Saga>> WorkView::describe(const List& row) {
  const SagaRow head(row);
  const Phase phase = work::parse_phase(row[14].raw()).value_or(Phase::due);
  Saga out{.item = {.id = row[0].to_text(),
                    .key = row[2].to_text(),
                    .type = row[1].to_text(),
                    .state = head.status,
                    .phase = phase,
                    .error = error_of(head, phase),
                    .attempts = head.attempts,
                    .created = moment_of(row[9]),
                    .wait = wait_of(head, phase, row[3].raw().empty())},
           .step = row[17].to_int(),
           .hash = row[3].to_text(),
           .more = {}};
  Object& columns = out.item.columns;
  columns.set("name", out.item.type);
  columns.set("correlation", row[2]);
  columns.set("status", head.status);
  columns.set("step", row[5]);
  columns.set("created_at", moment_of(row[9]));
  columns.set("last_error", row[11]);
  out.more.set("steps begun", row[13].to_text());
  if (!head.step.empty()) out.more.set("step", head.step);
  if (!out.hash.empty()) out.more.set("definition", out.hash);
  if (phase == Phase::running) out.more.set("process", head.runner);
  if (const auto deadline = head.deadline()) out.more.set("deadline", Value(*deadline).to_text());
  if (phase == Phase::done) out.more.set("ended", Value(moment_of(row[10])).to_text());
  if (phase == Phase::done) co_return out;
  std::vector<std::string>& barred = out.item.barred = {"signal"};
  const auto bar = [&barred](const char* action, bool is_barred) {
    std::erase(barred, action);
    if (is_barred) barred.emplace_back(action);
  };
  const auto bar_retries = [&] {
    const bool repeats =
        phase == Phase::parked ||
        (head.runner.empty() && (out.item.attempts > 0 || phase == Phase::retrying));
    bar("retry", !repeats);
    bar("edit", !repeats || !out.step);
  };
  const bool may_turn =
      head.status == "running" || head.status == "waiting" || head.status == "completion_failed";
  bar("compensate", !may_turn);
  bar_retries();
  const bool several = head.step.contains(", ") && !out.hash.empty();
  if (!out.step && !several) co_return out;

  const auto block = std::make_shared<Definition>();
  Result<DefinitionPtr> steps = DefinitionPtr(block);
  if (!out.hash.empty()) steps = co_await store_.definition(out.hash, nullptr);
  // A saga whose definition cannot be read is listed all the same, so that it can be abandoned.
  if (!steps && steps.error().kind != ErrorKind::config) co_return steps.error();
  if (!steps) barred = {"retry", "edit", "signal", "compensate"};
  if (!steps || (out.hash.empty() && !block->read(row[21].raw()))) co_return out;
  const size_t index = out.hash.empty() ? 0 : (*steps)->find(rule_name(head.step));
  if (index < (*steps)->steps.size())
    out.item.wait.target = targets_((*steps)->steps[index].target(head.call()));
  if (!may_turn && phase != Phase::open) co_return out;
  const Definition& definition = **steps;
  if (definition.straight && phase != Phase::parked &&
      std::ranges::none_of(definition.rules, &Rule::forward_only)) {
    for (size_t i = index; i < definition.rules.size(); ++i)
      if (definition.rules[i].signals > 0) out.item.signals.push_back(definition.steps[i].name);
  } else {
    const Result<Record> record = co_await store_.load(out.item.id, nullptr, false);
    if (!record && record.error().retryable()) co_return record.error();
    if (!record) co_return out;
    if (!definition.straight && undecided(record->state.status) &&
        (several || phase == Phase::open))
      add_branches(out, *record, head.deadline());
    if (const std::string round = round_of(*record); !round.empty()) {
      out.more.set("loop", round);
      out.item.wait.text += ", in " + round;
    }
    out.item.signals = record->open_signals();
    bar("compensate", !record->view().can_cancel());
    bar_retries();
  }
  bar("signal", out.item.signals.empty());
  co_return out;
}

// The row of a saga does not say for which events it waits, nor which of its branches is in trouble.
void WorkView::add_branches(Saga& saga, const Record& record, std::optional<WallTime> deadline) {
  const std::vector<size_t> steps = record.current();
  const size_t first = *std::ranges::max_element(
      steps, {}, [&](size_t step) { return record.state.entries[step].tries[0]; });
  saga.step = static_cast<int64_t>(first);
  saga.item.attempts = record.state.entries[first].tries[0];
  work::Wait& wait = saga.item.wait;
  wait.target = targets_(record.text(first).target(Call::action));
  std::string calls;
  for (const size_t step : steps | std::views::take(5))
    if (record.rule(step).acts)
      calls += (calls.empty() ? "" : ", ") + ("step '" + record.name(step) + "'");
  const std::string signals = signals_awaited(record);
  wait.text = calls + (calls.empty() || signals.empty() ? "" : ", and ") + signals;
  if (saga.item.phase != Phase::open || !calls.empty()) return;
  // The alarm of the row can be that of a reminder.
  wait.until = deadline;
  for (const size_t step : steps)
    if (const auto& alarm = record.state.entries[step].alarm) {
      const WallTime end = *saga.item.created + *alarm;
      wait.until = std::min(end, wait.until.value_or(end));
    }
  if (wait.until) wait.text += ", or its timeout";
}

async<Result<Value>> WorkView::input(const Saga& saga, UnitOfWork* unit) {
  const sql::Command select = store_.command(
      "SELECT input FROM drom_saga_step WHERE saga_id = $1{text} AND seq >= 0 AND "
      "seq <= $2{bigint} ORDER BY seq DESC {LIMIT 1}",
      {saga.item.id, saga.step.value_or(INT64_MAX)});
  const Result<sql::Rows> found = co_await store_.query(select, unit);
  if (!found) co_return found.error();
  co_return found->rows.empty() ? Value() : found->rows[0][0];
}

// The steps in their order, then the signals and orders in theirs.
async<Result<void>> WorkView::add_steps(const Saga& saga, work::Detail& detail) {
  const std::string& id = saga.item.id;
  const std::string columns =
      "SELECT seq, step, state, attempts, error, changed_at FROM drom_saga_step WHERE saga_id = $1";
  const sql::Syntax& syntax = store_.syntax();
  // A compensation can be far from the last step, and its own step matters most.
  const int64_t last = saga.step ? *saga.step + (int64_t{work::kPageMax} / 2) : INT64_MAX;
  durable::Trip trip(syntax.dialect);
  trip.add(columns + " AND seq >= 0 AND seq <= $2 ORDER BY seq DESC" + syntax.limit(work::kPageMax),
           {id, last});
  trip.add(columns + " AND seq < 0 ORDER BY seq" + syntax.limit(100), {id});
  trip.add(
      "SELECT NULL, event, NULL, NULL, message_id, created_at FROM drom_saga_event "
      "WHERE name = $1 AND " +
          syntax.same("correlation", "$2") + " AND service = $3 AND body IS NOT NULL" +
          syntax.any_order() + syntax.limit(100),
      {saga.item.type, saga.item.key, service_});
  Result<std::vector<List>> rows = co_await trip.read(store_.database());
  if (!rows) co_return rows.error();
  std::ranges::reverse(*rows);
  // A saga that cannot be read is shown without its path.
  const Result<Record> record = co_await store_.load(id, nullptr, false);
  std::map<int64_t, size_t> ranks;
  if (record)
    for (const size_t step : in_order(*record)) ranks.emplace(step, ranks.size());
  const auto rank = [&ranks](const List& row) {
    const int64_t seq = row[0].to_int().value_or(-1);
    return std::pair(ranks.contains(seq) ? ranks.at(seq) : kNone, seq);
  };
  std::ranges::sort(*rows, {}, rank);
  int64_t hidden = 0;
  std::vector<work::Event> others;
  for (const List& row : *rows) {
    if (row[0].is_null()) {
      others.push_back({moment_of(row[5]), "signal", row[1].to_text(), row[4].to_text()});
    } else if (integer(row[0]) < 0) {
      others.push_back(order_event(row));
    } else if (record && rank(row).first == kNone) {
      ++hidden;
    } else {
      detail.events.push_back(step_event(row));
      if (row[0].to_int() == saga.step && saga.item.phase == Phase::open &&
          !detail.events.back().failed)
        detail.events.back().what = "waits";
      if (const auto step = static_cast<size_t>(integer(row[0]));
          record && step < record->state.entries.size())
        add_path(*record, step, detail.events.back());
    }
  }
  std::ranges::sort(others, {}, &work::Event::at);
  const size_t room = work::kPageMax - others.size();
  if (detail.events.size() > room)
    detail.events.erase(detail.events.begin(), detail.events.end() - static_cast<ptrdiff_t>(room));
  const int64_t begun = saga.more.find("steps begun")->to_int().value_or(0);
  detail.events_before = std::max<int64_t>(0, begun - hidden - std::ssize(detail.events));
  std::ranges::move(others, std::back_inserter(detail.events));
  co_return Result<void>();
}

async<Result<work::Detail>> WorkView::detail(Saga saga) {
  work::Detail out{.item = saga.item, .more = saga.more};
  const Result<void> added = co_await add_steps(saga, out);
  if (!added) co_return added.error();
  const Result<Value> stored = co_await input(saga, nullptr);
  if (!stored) co_return stored.error();
  if (!stored->raw().empty()) durable::add_message(stored->raw(), out);
  co_return out;
}

}  // namespace drom::saga

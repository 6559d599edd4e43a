#include "saga/store/store.hpp"

#include "durable/bucket_owner.hpp"
#include "saga/store/untaken.hpp"

#include "sql/constants.hpp"
#include "sql/driver.hpp"
#include "sql/last_statement.hpp"
#include "sql/storable_error.hpp"

namespace drom::saga {
namespace {

using durable::integer;

// The two statements share their first ten parameters.
constexpr const char* kInsert =
    R"({insert} drom_saga (id, stamp, status, step, steps, signals, runner,
  last_error, wake_at, ended_at, deadline_at, service, name, correlation, bucket, definition, options,
  version, created_at)
VALUES ($1{text}, $2{bigint}, $3{text}, $4{text}, $5{bigint}, $6{bigint}, $7{text}, $8{text},
  {now} + $9{bigint}, {now} + $10{bigint}, {now} + $11{bigint}, $12{text}, $13{text}, $14{text},
  $15{bigint}, $16{text}, $17{bytea}, 1, {now}){unless_known})";
// $11: 1 while the deadline counts. A lock negates the stamp, or in earlier releases sets it to 0.
constexpr const char* kUpdate = R"(UPDATE drom_saga SET stamp = $2{bigint}, status = $3{text},
  step = $4{text}, steps = $5{bigint}, signals = $6{bigint}, runner = $7{text}, last_error = $8{text},
  wake_at = CASE WHEN $11{bigint} = 1 AND ($9{bigint} IS NULL OR deadline_at < {now} + $9{bigint})
    THEN deadline_at{still_due} ELSE {now} + $9{bigint} END,
  deadline_at = CASE WHEN $11{bigint} = 1 THEN deadline_at END, ended_at = {now} + $10{bigint},
  options = CASE WHEN $10{bigint} IS NULL THEN options END, version = version + 1
WHERE id = $1{text} AND version = $12{bigint} AND abs(stamp) IN ($13{bigint}, 0))";

// The random stamp shows that the first statement has won, without a round trip in between.
constexpr const char* kWon = "FROM drom_saga WHERE id = $1{text} AND stamp = $2{bigint}";
constexpr const char* kAddStep =
    "INSERT INTO drom_saga_step (saga_id, seq, state, attempts, doubt, error, targets, input, step, "
    "changed_at) SELECT id, $3{bigint}, $4{text}, $5{bigint}, $6{bigint}, $7{text}, $8{text}, "
    "$9{bytea}, $10{text}, {now} {won}";
// Most steps of a straight saga need no more.
constexpr const char* kAddPlainStep =
    "INSERT INTO drom_saga_step (saga_id, seq, step, state, input, changed_at) "
    "SELECT id, $3{bigint}, $4{text}, $5{text}, $6{bytea}, {now} {won}";
constexpr const char* kChangePlainStep =
    "UPDATE drom_saga_step SET state = 'done', attempts = 0, doubt = 0, targets = NULL, changed_at = {now} "
    "WHERE saga_id = $1{text} AND seq = $3{bigint} AND EXISTS (SELECT 1 {won})";
constexpr const char* kChangeStep =
    "UPDATE drom_saga_step SET state = $4{text}, attempts = $5{bigint}, doubt = $6{bigint}, "
    "error = coalesce($7{text}, error), targets = nullif(coalesce($8{text}, targets), ''), "
    "input = coalesce($9{bytea}, input), changed_at = {now} "
    "WHERE saga_id = $1{text} AND seq = $3{bigint} AND EXISTS (SELECT 1 {won})";
constexpr const char* kReuseStep =
    "UPDATE drom_saga_step SET state = $4{text}, attempts = $5{bigint}, doubt = $6{bigint}, "
    "error = $7{text}, targets = $8{text}, input = $9{bytea}, step = $10{text}, changed_at = {now} "
    "WHERE saga_id = $1{text} AND seq = $3{bigint} AND EXISTS (SELECT 1 {won})";
constexpr const char* kEraseInputs =
    "UPDATE drom_saga_step SET input = NULL WHERE saga_id = $1{text} AND state <> 'result' AND "
    "EXISTS (SELECT 1 {won})";
constexpr const char* kEraseEvents =
    "DELETE FROM drom_saga_event WHERE service = $3{text} AND name = $4{text} AND "
    "{EXACT correlation = $5{text}} AND body IS NOT NULL AND EXISTS (SELECT 1 {won})";
constexpr const char* kCountEvents =
    "SELECT event, count(*) FROM drom_saga_event WHERE service = $1{text} AND name = $2{text} AND "
    "{EXACT correlation = $3{text}} AND body IS NOT NULL GROUP BY event";
// A signal that a loop has taken stays without its body, so that a duplicate ends no later wait.
constexpr const char* kSpendSignal =
    "UPDATE drom_saga_event SET body = NULL WHERE service = $3{text} AND name = $4{text} AND "
    "{EXACT correlation = $5{text}} AND event = $6{text} AND message_id = $7{text} AND "
    "EXISTS (SELECT 1 {won})";
constexpr const char* kEraseEvent =
    "DELETE FROM drom_saga_event WHERE service = $3{text} AND name = $4{text} AND "
    "{EXACT correlation = $5{text}} AND event = $6{text} AND EXISTS (SELECT 1 {won})";
constexpr const char* kForgetSignals = R"(DELETE FROM drom_saga_event
WHERE service = $3{text} AND name = $4{text} AND {EXACT correlation = $5{text}} AND event = $6{text}
  AND body IS NULL AND EXISTS (SELECT 1 {won}) AND created_at < (SELECT min(k.created_at) FROM (
    SELECT created_at FROM drom_saga_event WHERE service = $3{text} AND name = $4{text} AND
      {EXACT correlation = $5{text}} AND event = $6{text} AND body IS NULL
    ORDER BY created_at DESC {LIMIT 100}) AS k))";

// An alarm that has just become due can stay, so that PostgreSQL need not touch the four indexes.
constexpr const char* kStillDue =
    " WHEN $9{bigint} = 0 AND $7{text} IS NOT NULL AND {now} - wake_at BETWEEN 0 AND 1000 THEN wake_at";

// The same writes as parts of one statement. Each # is the next parameter. No row is changed twice.
enum MergedPart : uint8_t {
  kChanges = 1,
  kAdds = 2,
  kEnds = 4,
  kHasEvents = 8,
  kMustWin = 16,
  kNew = 32
};
constexpr const char* kChangePart =
    ", changed AS (UPDATE drom_saga_step SET state = #{text}, attempts = #{bigint}, doubt = #{bigint}, "
    "error = coalesce(#{text}, error), targets = nullif(coalesce(#{text}, targets), ''), "
    "input = coalesce(#{bytea}, {old_input}), changed_at = {now} "
    "WHERE saga_id = $1{text} AND seq = #{bigint}{if_won})";
constexpr const char* kAddPart =
    ", added AS (INSERT INTO drom_saga_step (saga_id, state, attempts, doubt, error, targets, input, "
    "seq, step, changed_at) SELECT id, #{text}, #{bigint}, #{bigint}, #{text}, #{text}, #{bytea}, "
    "#{bigint}, #{text}, {now} FROM head)";
constexpr const char* kErasePart =
    ", erased AS (UPDATE drom_saga_step SET input = NULL WHERE saga_id = $1{text} AND "
    "seq <> #{bigint} AND input IS NOT NULL AND state <> 'result'{if_won})";
constexpr const char* kEventsPart =
    ", events AS (DELETE FROM drom_saga_event "
    "WHERE service = #{text} AND name = #{text} AND correlation = #{text} AND body IS NOT NULL{if_won})";
constexpr std::string_view kDivisionByZero = "22012", kConflict = "SagaConflict";

std::string merged_text(const sql::Syntax& syntax, unsigned parts, size_t head_parameters) {
  const auto part = [parts](MergedPart which, const char* text, const char* other = "") {
    return std::string((parts & which) != 0 ? text : other);
  };
  std::string out =
      sql::fill("WITH head AS (" + part(kNew, kInsert, kUpdate) + syntax.returning("id") + ")" +
                    part(kChanges, kChangePart) + part(kAdds, kAddPart) + part(kEnds, kErasePart) +
                    part(kHasEvents, kEventsPart) + " SELECT " + part(kMustWin, "1 / ") +
                    "count(*) FROM head",
                {{"insert", syntax.insert_new()},
                 {"unless_known", syntax.unless_known()},
                 {"still_due", kStillDue},
                 {"old_input", part(kEnds, "NULL", "input")},
                 {"if_won", part(kMustWin, "", " AND EXISTS (SELECT 1 FROM head)")}});
  for (size_t at = out.find('#'); at != std::string::npos; at = out.find('#', at))
    out.replace(at, 1, "$" + std::to_string(++head_parameters));
  return out;
}

// One statement, so that the row and its steps are of one version.
constexpr const char* kLoad = R"(SELECT s.service, s.name, s.correlation, s.definition, s.status,
  s.version, s.runner, s.wake_at - {now}, s.deadline_at - {now},
  CASE WHEN t.seq = 0 THEN s.options END, CASE WHEN t.seq = 0 THEN s.last_error END,
  t.state, t.attempts, t.doubt, t.targets, CASE WHEN $2{bigint} = 1 THEN t.input END, s.steps,
  {now} - s.created_at, abs(s.stamp)
FROM drom_saga AS s LEFT JOIN drom_saga_step AS t ON t.saga_id = s.id AND t.seq >= 0
WHERE s.id = $1{text} ORDER BY t.seq)";

// The column `doubt` also holds the crashes. Older versions read any value but 0 as a doubt. For one
// of several open waits it holds the number of signals, which recovery compares in SQL.
int64_t doubt_column(const Record& record, size_t step) {
  const Entry& entry = record.state.entries[step];
  if (!record.definition->straight && record.rule(step).signals > 1)
    return record.rule(step).signals;
  return 2 * entry.crashes + (entry.doubt ? 1 : 0);
}

// Null leaves a stored input as it is.
Value input_column(const Record& record, size_t step) {
  const Entry& entry = record.state.entries[step];
  const bool is_new = !record.state.is_stored(step) || record.new_inputs.contains(step);
  const bool decided = record.rule(step).kind == Kind::choice && !entry.pending && step > 0;
  const bool erased = ended(record.state.status) && entry.mark != Mark::result;
  return is_new && !decided && !erased ? record.inputs[step] : Value();
}

// state, attempts, doubt, error, targets, input
List step_columns(const Record& record, size_t step) {
  const Entry& entry = record.state.entries[step];
  const auto error = record.step_errors.find(step);
  Value notes = record.notes(step);
  if (notes.is_null() && record.state.is_stored(step) && !record.is_block())
    notes = "";  // erases them
  return {name_of(entry.mark),
          entry.attempts,
          doubt_column(record, step),
          error == record.step_errors.end() ? Value() : Value(sql::storable_error(error->second)),
          notes,
          input_column(record, step)};
}

std::set<size_t> changed_steps(const Record& record) {
  std::set<size_t> out = record.state.changed;
  for (const auto& [step, error] : record.step_errors)
    if (step < record.state.saved) out.insert(step);
  return out;
}

void read_times(const Value& pause, const Value& deadline, const Value& age, SteadyTime now,
                Record& out) {
  out.state.pause = milliseconds(std::max<int64_t>(integer(pause), 0));
  if (pause.is_null()) out.state.pause.reset();
  out.deadline = now + milliseconds(integer(deadline));
  if (deadline.is_null()) out.deadline.reset();
  out.now = milliseconds(std::max<int64_t>(integer(age), 0));
  out.born = now - out.now;
}

// The row of a straight saga has the only alarm of its step.
void restore_alarm(Record& record) {
  if (!record.definition->straight || record.state.open.empty()) return;
  const size_t step = *record.state.open.begin();
  const Rule& rule = record.rule(step);
  const bool rings = record.state.pause && (rule.kind != Kind::wait || rule.timeout);
  record.state.entries[step].alarm =
      rings ? std::optional(record.now + *record.state.pause) : std::nullopt;
}

void before_save(Record& record) {
  const Machine machine = record.view();
  if (!machine.can_cancel()) record.deadline.reset();
  if (record.state.pause != milliseconds(0) ||
      (record.state.status == Status::waiting && machine.due().empty()))
    record.runner.clear();
}

}  // namespace

Store::Store(sql::Database& database, Clock& clock)
    : database_(database), syntax_(sql::Syntax::of(database.dialect())), clock_(clock) {}

sql::Command Store::command(const char* text, List params) {
  std::string& sql = statements_[text];
  if (sql.empty())
    sql = durable::statement(syntax_, text,
                             {{"insert", syntax_.insert_new()},
                              {"unless_known", syntax_.unless_known()},
                              {"still_due", ""},
                              {"expired", syntax_.is_past("expires_at")},
                              {"won", kWon}});
  return {sql, std::move(params)};
}

async<Result<sql::Rows>> Store::query(sql::Command command, UnitOfWork* unit) {
  Exchange carrier;
  carrier.unit = unit;
  co_return co_await sql::run(carrier, database_, std::move(command));
}

async<Result<std::vector<sql::Rows>>> Store::run(std::vector<sql::Command> commands,
                                                 UnitOfWork* unit) {
  Exchange carrier;
  carrier.unit = unit;
  co_return co_await sql::execute_all(carrier, database_, std::move(commands));
}

async<Result<DefinitionPtr>> Store::definition(std::string hash, UnitOfWork* unit) {
  if (definitions_.contains(hash)) co_return definitions_[hash];
  const sql::Command select =
      command("SELECT steps FROM drom_saga_definition WHERE hash = $1{text}", {hash});
  const Result<sql::Rows> found = co_await query(select, unit);
  if (!found) co_return found.error();
  auto out = std::make_shared<Definition>();
  out->hash = hash;
  const Result<void> read = out->read(found->rows.empty() ? "" : found->rows[0][0].raw());
  if (!read) co_return read.error();
  co_return definitions_[hash] = out;
}

async<Result<Store::Summary>> Store::find(const Address& address, UnitOfWork* unit) {
  const sql::Command select = command(
      "SELECT id, definition, CASE WHEN runner IS NULL THEN signals ELSE 0 END FROM drom_saga "
      "WHERE service = $1{text} AND name = $2{text} AND {EXACT correlation = $3{text}}",
      {address.service, address.name, address.correlation});
  const Result<sql::Rows> found = co_await query(select, unit);
  if (!found) co_return found.error();
  Summary out;
  for (const List& row : found->rows)
    out = {row[0].to_text(), row[1].to_text(), integer(row[2]) > 0};
  co_return out;
}

async<Result<Record>> Store::load(std::string id, UnitOfWork* unit, bool with_messages) {
  const sql::Command select = command(kLoad, {id, with_messages ? 1 : 0});
  const Result<sql::Rows> found = co_await query(select, unit);
  if (!found) co_return found.error();
  if (found->rows.empty()) co_return Error(ErrorKind::rejected, "there is no saga " + id);
  const List& head = found->rows[0];
  Record out;
  out.id = id;
  out.address = {head[0].to_text(), head[1].to_text(), head[2].to_text()};
  bool whole = read_name(kStatuses, head[4], out.state.status);
  out.version = integer(head[5]);
  out.stamp = integer(head[18]);
  out.runner = head[6].to_text();
  read_times(head[7], head[8], head[17], clock_.steady(), out);
  out.options = head[9];
  out.error = head[10].to_text();
  const auto blocks = std::make_shared<Definition>();
  Result<DefinitionPtr> steps = DefinitionPtr(blocks);
  if (!head[3].raw().empty()) steps = co_await definition(head[3].to_text(), unit);
  if (!steps) co_return steps.error();
  out.definition = *steps;
  for (const List& row : found->rows) {
    if (row[11].is_null() || !whole) break;
    Entry& entry = out.state.entries.emplace_back(Entry{.attempts = integer(row[12])});
    whole = read_name(kMarks, row[11], entry.mark) &&
            (!out.is_block() || row[14].is_null() || blocks->read(row[14].raw())) &&
            out.read_notes(row[14]);
    out.inputs.push_back(row[15]);
    if (!whole || out.definition->rules[entry.rule].signals > 0) continue;
    entry.doubt = integer(row[13]) % 2 != 0;
    entry.crashes = integer(row[13]) / 2;
  }
  if (!whole || out.inputs.empty() || std::ssize(out.inputs) != integer(head[16]))
    co_return Error(ErrorKind::config, "its rows are damaged, or a later version has written them");
  out.state.mark_saved();
  const Policy policy;
  out.machine(policy).restore();
  restore_alarm(out);
  co_return out;
}

async<Result<bool>> Store::refresh(Record& record) {
  const sql::Command select = command(
      "SELECT wake_at - {now}, deadline_at - {now}, {now} - created_at FROM drom_saga "
      "WHERE id = $1{text} AND version = $2{bigint} AND abs(stamp) = $3{bigint}",
      {record.id, record.version, record.stamp});
  const Result<sql::Rows> found = co_await query(select);
  if (!found) co_return found.error();
  for (const List& row : found->rows) read_times(row[0], row[1], row[2], clock_.steady(), record);
  co_return !found->rows.empty();
}

async<Result<void>> Store::lock_row(std::string id, UnitOfWork& unit) {
  const sql::Command touch =
      command("UPDATE drom_saga SET stamp = -stamp WHERE id = $1{text}", {id});
  const Result<sql::Rows> locked = co_await query(touch, &unit);
  if (!locked) co_return locked.error();
  co_return Result<void>();
}

async<Result<Record>> Store::lock(std::string id, UnitOfWork& unit) {
  const Result<void> locked = co_await lock_row(id, unit);
  if (!locked) co_return locked.error();
  co_return co_await load(id, &unit);
}

sql::Command Store::write_head(Record& record) {
  record.next_stamp = new_stamp();
  const State& state = record.state;
  std::optional<milliseconds> left, pause = state.pause;
  if (record.version == 0 && record.deadline) {
    left = std::chrono::ceil<milliseconds>(*record.deadline - clock_.steady());
    pause = std::min(*left, pause.value_or(*left));
  }
  int64_t signals = 0;  // the fewest that can end a wait
  for (const size_t step : record.view().awaited())
    if (signals == 0 || record.rule(step).signals < signals)
      signals = std::max<int64_t>(record.rule(step).signals, 1);
  List params{record.id,
              record.next_stamp,
              name_of(state.status),
              or_null(record.step()),
              std::ssize(state.entries),
              signals,
              or_null(record.runner),
              or_null(sql::storable_error(record.error)),
              or_null(pause),
              ended(state.status) ? Value(0) : Value()};
  if (record.version > 0) {
    params.insert(params.end(),
                  {Value(record.deadline ? 1 : 0), Value(record.version), Value(record.stamp)});
    return command(kUpdate, std::move(params));
  }
  const Address& at = record.address;
  params.insert(params.end(),
                {or_null(left), at.service, at.name, at.correlation, durable::bucket_of(record.id),
                 record.definition->hash, ended(state.status) ? Value() : record.options});
  return command(kInsert, std::move(params));
}

std::vector<sql::Command> Store::writes(Record& record) {
  std::vector<sql::Command> out;
  out.reserve(4);
  out.push_back(write_head(record));
  const int64_t stamp = record.next_stamp;
  const auto write = [&](const char* text, size_t step) {
    List params{record.id, stamp, static_cast<int64_t>(step)};
    std::ranges::move(step_columns(record, step), std::back_inserter(params));
    if (text != kChangeStep) params.emplace_back(record.name(step));
    out.push_back(command(text, std::move(params)));
  };
  const auto is_plain = [&](size_t step, Mark mark, int64_t tries) {
    const Entry& entry = record.state.entries[step];
    return record.definition->straight && record.rule(step).acts && entry.mark == mark &&
           entry.tries == std::array<int64_t, 3>{tries, 0, 0} && record.step_errors.empty() &&
           record.new_inputs.empty();
  };
  for (const size_t step : changed_steps(record)) {
    if (is_plain(step, Mark::done, 1)) {
      out.push_back(command(kChangePlainStep, {record.id, stamp, static_cast<int64_t>(step)}));
    } else {
      write(record.state.is_stored(step) ? kChangeStep : kReuseStep, step);
    }
  }
  for (size_t step = record.state.saved; step < record.state.entries.size(); ++step) {
    if (is_plain(step, Mark::intended, 0)) {
      out.push_back(command(kAddPlainStep,
                            {record.id, stamp, static_cast<int64_t>(step), record.text(step).name,
                             name_of(Mark::intended), record.inputs[step]}));
    } else {
      write(kAddStep, step);
    }
  }
  const Address& at = record.address;
  for (size_t i = 0; i < record.spent.size(); ++i) {
    const auto& [event, message_id] = record.spent[i];
    const List key{record.id, stamp, at.service, at.name, at.correlation, event};
    out.push_back(command(kSpendSignal, key));
    out.back().params.emplace_back(message_id);
    if (i + 1 == record.spent.size() || record.spent[i + 1].first != event)
      out.push_back(command(kForgetSignals, key));
  }
  if (!record.answered.empty())
    out.push_back(command(
        kEraseEvent, {record.id, stamp, at.service, at.name, at.correlation, record.answered}));
  if (!ended(record.state.status)) return out;
  out.push_back(command(kEraseInputs, {record.id, stamp}));
  if (counts_signals(record))
    out.push_back(command(kCountEvents, {at.service, at.name, at.correlation}));
  if (record.definition->waits())
    out.push_back(command(kEraseEvents, {record.id, stamp, at.service, at.name, at.correlation}));
  return out;
}

std::optional<sql::Command> Store::merged_write(Record& record, bool must_win) {
  if (!syntax_.writable_ctes || !record.state.reused.empty() || !record.spent.empty() ||
      !record.answered.empty() || counts_signals(record))
    return std::nullopt;
  const std::vector<Entry>& entries = record.state.entries;
  const size_t known = record.state.saved;
  const bool ends = ended(record.state.status);
  const std::set<size_t> changed = changed_steps(record);
  if (changed.size() > 1 || entries.size() > known + (ends ? 0 : 1)) return std::nullopt;
  sql::Command out = write_head(record);
  const size_t head_parameters = out.params.size();
  unsigned parts = 0;
  const auto add = [&](MergedPart part, List values) {
    parts |= part;
    std::ranges::move(values, std::back_inserter(out.params));
  };
  if (must_win) add(kMustWin, {});
  if (record.version == 0) add(kNew, {});
  const auto seq = static_cast<int64_t>(changed.empty() ? entries.size() : *changed.begin());
  if (!changed.empty()) {
    add(kChanges, step_columns(record, *changed.begin()));
    out.params.emplace_back(seq);
  }
  if (entries.size() > known) {
    add(kAdds, step_columns(record, known));
    add(kAdds, {static_cast<int64_t>(known), record.name(known)});
  }
  if (ends) add(kEnds, {Value(seq)});
  const Address& at = record.address;
  if (ends && record.definition->waits()) add(kHasEvents, {at.service, at.name, at.correlation});
  const std::string constants = sql::take_constants(out.params);
  std::string& text = merged_[{parts, constants}];
  if (text.empty())
    text = sql::with_constants(
        durable::statement(syntax_, merged_text(syntax_, parts, head_parameters), {}), constants);
  out.sql = text;
  return out;
}

async<Result<bool>> Store::save(Record& record, UnitOfWork* unit) {
  before_save(record);
  if (std::optional<sql::Command> merged = merged_write(record, false)) {
    async<Result<sql::Rows>> write =
        unit ? query(std::move(*merged), unit) : sql::run_shared(database_, std::move(*merged));
    const Result<sql::Rows> done = co_await std::move(write);
    if (!done) co_return done.error();
    if (integer(done->rows.at(0).at(0)) == 0) co_return false;
  } else {
    const Result<std::vector<sql::Rows>> done = co_await run(writes(record), unit);
    if (!done) co_return done.error();
    if (done->front().affected == 0) co_return false;
    if (counts_signals(record)) note_untaken((*done)[done->size() - 2], record);
  }
  record.mark_saved();
  co_return true;
}

// Only an error keeps the server from running the COMMIT that is sent with the statement.
bool Store::save_with_commit(Record& record, UnitOfWork& unit) {
  before_save(record);
  std::optional<sql::Command> merged = merged_write(record, true);
  const auto done = [](Result<sql::Rows>& rows) {
    if (!rows && rows.error().type == kDivisionByZero) rows.error().type = kConflict;
  };
  if (!merged || !sql::run_with_commit(unit, database_, *merged, done)) return false;
  record.mark_saved();
  return true;
}

bool Store::is_conflict(const Error& error) { return error.type == kConflict; }

}  // namespace drom::saga

#include "saga/operate/operate.hpp"

#include "base/text.hpp"
#include "durable/bucket_owner.hpp"
#include "saga/operate/path.hpp"
#include "saga/operate/work_view.hpp"
#include "saga/run/node.hpp"
#include "saga/run/signals.hpp"
#include "sql/storable_error.hpp"

namespace drom::saga {
namespace {

// Turns the columns named *_at into times.
async<Result<sql::Rows>> select(Store& store, sql::Command command) {
  Result<sql::Rows> found = co_await store.query(std::move(command));
  if (!found) co_return found;
  for (List& row : found->rows)
    for (size_t i = 0; i < row.size(); ++i)
      if (found->columns[i].ends_with("_at") && !row[i].is_null())
        row[i] = WallTime(milliseconds(durable::integer(row[i])));
  co_return found;
}

// A saga that cannot be read keeps every process from starting, so it must be possible to end it.
Record stand_in(const Object& head) {
  Record out;
  out.id = head.find("id")->to_text();
  out.version = durable::integer(*head.find("version"));
  out.stamp = std::abs(durable::integer(*head.find("stamp")));
  out.definition = std::make_shared<Definition>();
  if (!head.find("ended_at")->is_null()) out.state.status = Status::abandoned;
  return out;
}

async<Result<void>> remember(Store& store, UnitOfWork& unit, std::string id, int64_t seq,
                             std::string verb, std::string note) {
  const sql::Command insert = store.command(
      "INSERT INTO drom_saga_step (saga_id, seq, step, state, error, changed_at) "
      "VALUES ($1{text}, $2{bigint}, $3{text}, 'operator', $4{text}, {now})",
      {id, seq, verb, sql::storable_error(note)});
  const Result<sql::Rows> noted = co_await store.query(insert, &unit);
  if (!noted) co_return noted.error();
  co_return Result<void>();
}

bool retries(const std::string& verb) { return verb == "retry" || verb == "edit"; }
bool abandons(const std::string& verb) { return verb == "abandon" || verb == "discard"; }

Error not_allowed(const std::string& verb, const Record& record) {
  const char* hint =
      retries(verb) ? "only a parked saga can be retried, or one that waits for another attempt"
                    : "its outcome is decided";
  if (verb == "compensate" && undecided(record.state.status))
    hint = "it has reached a forwardOnly step";
  return {ErrorKind::rejected,
          "cannot " + verb + " the saga " + record.id + ", which is " +
              std::string(name_of(record.state.status)),
          hint};
}

}  // namespace

async<Result<sql::Rows>> count(Store& store, std::string service) {
  return select(
      store,
      store.command(
          "SELECT name, nullif(definition, '') AS definition, status, count(*) AS sagas, "
          "min(created_at) AS oldest_at, min(wake_at) AS due_at FROM drom_saga AS s "
          "WHERE service = $1{text} GROUP BY s.name, s.definition, s.status ORDER BY 1, 2, 3",
          {std::move(service)}));
}

async<Result<Value>> show(Store& store, std::string id) {
  const sql::Command of_saga = store.command(
      "SELECT id, service, name, correlation, definition, status, step, last_error, runner, version, "
      "created_at, wake_at, deadline_at, ended_at FROM drom_saga WHERE id = $1{text}",
      {id});
  const Result<sql::Rows> head = co_await select(store, of_saga);
  if (!head) co_return head.error();
  if (head->rows.empty()) co_return Error(ErrorKind::rejected, "there is no saga " + id);
  Object out = head->object(0);
  const Result<Record> record = co_await store.load(id, nullptr, false);
  if (!record) co_return record.error();
  static constexpr std::pair<const char*, const char*> kParts[] = {
      {"steps",
       "SELECT step, state, attempts, error, changed_at FROM drom_saga_step "
       "WHERE saga_id = $1{text} AND seq >= 0 ORDER BY seq"},
      {"signals",
       "SELECT e.event, e.message_id, e.created_at FROM drom_saga AS s JOIN drom_saga_event AS e "
       "ON e.name = s.name AND {EXACT e.correlation = s.correlation} AND e.service = s.service WHERE s.id = $1{text} AND e.body IS NOT NULL ORDER BY e.created_at"},
      {"operator",
       "SELECT step AS verb, error AS note, changed_at FROM drom_saga_step "
       "WHERE saga_id = $1{text} AND seq < 0 ORDER BY changed_at, seq DESC"}};
  for (const auto& part : kParts) {
    const sql::Command command = store.command(part.second, {record->id});
    const Result<sql::Rows> found = co_await select(store, command);
    if (!found) co_return found.error();
    List items;
    for (size_t i = 0; i < found->rows.size(); ++i) items.emplace_back(found->object(i));
    out.set(part.first, std::move(items));
  }
  List& steps = out.find("steps")->list();
  List shown;
  for (const size_t i : in_order(*record)) {
    if (i >= steps.size()) continue;
    Object calls, tries;
    for (size_t call = 0; call < kRoles.size(); ++call) {
      const std::string& target = record->text(i).targets.at(call);
      if (target.empty()) continue;
      calls.set(record->key({static_cast<Call>(call), i}), target);
      tries.set(kRoles.at(call), attempts_of(*record, i).at(call));
    }
    Object& step = shown.emplace_back(std::move(steps[i])).object();
    step.set("calls", std::move(calls));
    step.set("kind", name_of(record->rule(i).kind));
    step.set("attempts_made", std::move(tries));
    step.set("decision", or_null(decision_of(*record, i)));
    step.set("ended_by", signals_of(*record, i));
  }
  steps = std::move(shown);
  out.set("path", path_of(*record));
  co_return Value(std::move(out));
}

async<Result<Record>> lock_for_repair(Store& store, UnitOfWork& unit, std::string id,
                                      std::string verb) {
  Result<Record> record = co_await store.lock(id, unit);
  if (record || record.error().kind != ErrorKind::config || !abandons(verb)) co_return record;
  const sql::Command select =
      store.command("SELECT id, version, stamp, ended_at FROM drom_saga WHERE id = $1{text}", {id});
  const Result<sql::Rows> head = co_await store.query(select, &unit);
  if (!head) co_return head.error();
  co_return stand_in(head->object(0));
}

Result<void> decide_repair(Record& record, const std::string& verb, const std::string& note) {
  const Policy policy;
  Machine machine = record.machine(policy);
  const bool was_parked = parked(record.state.status);
  const bool allowed = (retries(verb) && (machine.retry() || machine.hurry())) ||
                       (verb == "compensate" && machine.cancel()) ||
                       (abandons(verb) && machine.abandon());
  if (!allowed) return not_allowed(verb, record);
  if (retries(verb) && was_parked) record.error = std::exchange(record.reason, "");
  if (verb == "compensate") record.error = "compensated " + note;
  record.runner.clear();
  return {};
}

async<Result<void>> save_repair(Store& store, UnitOfWork& unit, Record& record, std::string verb,
                                std::string note) {
  const Result<bool> saved = co_await store.save(record, &unit);
  if (!saved) co_return saved.error();
  if (!*saved) co_return Error(ErrorKind::transient, "the saga has changed meanwhile", "try again");
  for (const auto& [event, count] : record.untaken)
    note += "; drops " + counted(count, "signal") + " for '" + event + "'";
  if (retries(verb)) {
    const sql::Command mark =
        store.command("UPDATE drom_saga SET signals = $2{bigint} WHERE id = $1{text}",
                      {record.id, kRetryOrdered});
    const Result<sql::Rows> marked = co_await store.query(mark, &unit);
    if (!marked) co_return marked.error();
  }
  co_return co_await remember(store, unit, record.id, -record.version, verb, note);
}

// The saga is not saved, because a new version would end a call that is under way. So the row of the
// history cannot have the version as its number.
async<Result<void>> send_signal(Store& store, UnitOfWork& unit, const Record& record,
                                std::string event, Value body, std::string note) {
  constexpr int64_t kBelowVersions = -(int64_t{1} << 48);
  Result<void> stored = co_await store_signal(store, unit, record, event, std::move(body));
  if (!stored) co_return stored;
  const sql::Command select =
      store.command("SELECT min(seq) FROM drom_saga_step WHERE saga_id = $1{text}", {record.id});
  const Result<sql::Rows> lowest = co_await store.query(select, &unit);
  if (!lowest) co_return lowest.error();
  const int64_t seq = std::min(durable::integer(lowest->rows.at(0).at(0)), kBelowVersions) - 1;
  co_return co_await remember(store, unit, record.id, seq, "signal " + event, note);
}

}  // namespace drom::saga

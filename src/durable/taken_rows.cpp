#include "durable/taken_rows.hpp"

#include <map>
#include <set>

#include "sql/lease/witness.hpp"
#include "sql/storable_error.hpp"

namespace drom::durable {
namespace {

using Fate = Settlement::Fate;

// A timer that is set again keeps its seq and gets a new id.
std::string update_taken(const std::string& assignments) {
  return "UPDATE drom_timer SET " + assignments + " WHERE seq = $1 AND id = $2 AND owner = $3";
}

// A PostgreSQL server that has started after the take was restarted, not promoted.
std::string on_same_server(const sql::Syntax& syntax, const char* server, const char* taken_at) {
  return "(" + syntax.stores.server_number() + " = " + syntax.cast(server, "bigint") + " OR " +
         syntax.stores.server_number() + " > " + syntax.cast(taken_at, "bigint") + ")";
}

}  // namespace

TakenRows::TakenRows(sql::Database& database, std::string name, std::string owner, Log& log)
    : database_(database),
      syntax_(sql::Syntax::of(database.dialect())),
      name_(std::move(name)),
      owner_(std::move(owner)),
      log_(log),
      release_(update_taken("owner = NULL, takes = takes - 1")),
      same_server_(on_same_server(syntax_, "$1", "$2")) {
  const std::string failed = "owner = NULL, failures = $4, last_error = $5, ";
  retry_ = statement(syntax_, update_taken(failed + "due_at = {now} + $6, blocks = $7")) + " AND " +
           on_same_server(syntax_, "$8", "$9");
  bury_ = update_taken(failed +
                       "due_at = NULL, blocks = NULL, timer_key = NULL, "
                       "size = CASE WHEN size = 0 THEN 1 ELSE size END");
  const std::string timers = syntax_.by_key("drom_timer");
  const std::string named = " WHERE drom_timer.seq IN ({firsts}) AND id IN ({seconds})";
  // Without an owner the database has lost the take, and so all that the route wrote after it.
  const std::string taken = named + " AND owner IS NOT NULL AND " + same_server_;
  find_ = "SELECT id FROM " + timers + named;
  lock_ = syntax_.lock_rows(timers, "takes", named);
  delete_ = syntax_.delete_by_key("drom_timer") + taken;
  delete_members_ = syntax_.stores.delete_members(taken);
}

void TakenRows::note(const TakenRow& row, const std::string& id, std::string text,
                     Trip& trip) const {
  trip.add(update_taken("last_error = $4"), {row.seq, id, owner_, std::move(text)});
}

// The rows are of one server.
TakenRows::Write TakenRows::remove(std::vector<const Outcome*> outcomes, Trip& trip) const {
  List rows;
  int64_t taken_at = 0;
  for (const Outcome* one : outcomes) {
    rows.insert(rows.end(), {Value(one->row.seq), Value(one->end.id)});
    taken_at = std::max(taken_at, one->row.taken_at);
  }
  const List server{outcomes.front()->row.server, taken_at};
  if (outcomes.front()->row.group) {
    // The row first: whoever claims it holds its lock while it reads the members.
    if (!syntax_.single_writer) trip.add_pairs(lock_, {}, rows);
    trip.add_pairs(delete_members_, server, rows);
  }
  const size_t begin = trip.commands.size();
  trip.add_pairs(delete_, server, rows);
  return {begin, trip.commands.size(), std::move(outcomes)};
}

TakenRows::Write TakenRows::keep(const Outcome& one, Trip& trip) const {
  const auto& [row, end] = one;
  const size_t begin = trip.commands.size();
  if (end.fate == Fate::released) {
    trip.add(release_, {row.seq, end.id, owner_});
  } else if (end.fate == Fate::dead) {
    trip.add(bury_, {row.seq, end.id, owner_, end.failures, sql::storable_error(end.error)});
  } else {
    if (row.timer)
      trip.add(bury_ + " AND size = 0",
               {row.seq, end.id, owner_, end.failures,
                sql::storable_error("cancelled during this attempt: " + end.error)});
    trip.add(retry_, {row.seq, end.id, owner_, end.failures, sql::storable_error(end.error),
                      int64_t{end.delay.count()}, row.lane, row.server, row.taken_at});
  }
  return {begin, trip.commands.size(), {&one}};
}

async<Result<std::vector<sql::Rows>>> TakenRows::commit(const std::vector<Outcome>& outcomes,
                                                        Trip trip) {
  if (std::ranges::none_of(outcomes, [](const Outcome& one) { return one.end.with_it != nullptr; }))
    co_return co_await database_.execute_all(std::move(trip.commands));
  UnitOfWork unit;
  use_read_committed(unit, database_);
  Exchange member;
  member.unit = &unit;
  Result<std::vector<sql::Rows>> done =
      co_await sql::execute_all(member, database_, std::move(trip.commands));
  if (!done) co_return done;
  for (const Outcome& one : outcomes) {
    if (!one.end.with_it) continue;
    const Result<void> written = co_await one.end.with_it(unit);
    if (!written) co_return written.error();
  }
  const Result<void> committed = co_await unit.commit();
  if (!committed) co_return committed.error();
  co_return done;
}

async<Result<bool>> TakenRows::settle(std::vector<Outcome> outcomes, Trip trip) {
  std::vector<Write> writes;
  std::map<std::pair<int64_t, bool>, std::vector<const Outcome*>> confirmed;
  for (const Outcome& one : outcomes) {
    if (one.end.fate == Fate::confirmed) {
      confirmed[{one.row.server, one.row.timer}].push_back(&one);
    } else {
      writes.push_back(keep(one, trip));
    }
  }
  for (auto& [kind, rows] : confirmed) writes.push_back(remove(std::move(rows), trip));
  const Result<std::vector<sql::Rows>> done = co_await commit(outcomes, std::move(trip));
  if (!done) co_return done.error();
  std::vector<const Outcome*> doubtful;
  int64_t deleted = 0;
  for (const Write& write : writes) {
    const Outcome& first = *write.outcomes.front();
    if (first.row.timer && first.end.fate == Fate::retry && (*done)[write.begin].affected > 0)
      log_.warn(name_, "message " + first.end.id +
                           " was cancelled during its attempt, so it is dead instead");
    int64_t changed = 0;
    for (size_t i = write.begin; i < write.end; ++i) changed += (*done)[i].affected;
    if (changed == std::ssize(write.outcomes)) continue;
    deleted += changed;
    doubtful.insert(doubtful.end(), write.outcomes.begin(), write.outcomes.end());
  }
  if (doubtful.empty()) co_return true;
  co_return co_await give_back(std::move(doubtful), deleted);
}

// `deleted` of these rows were settled.
async<Result<bool>> TakenRows::give_back(std::vector<const Outcome*> outcomes, int64_t deleted) {
  Trip trip(syntax_.dialect);
  List rows;
  std::set<std::string> gone;
  bool only_timers = true;
  for (const Outcome* one : outcomes) {
    rows.insert(rows.end(), {Value(one->row.seq), Value(one->end.id)});
    gone.insert(one->end.id);
    only_timers = only_timers && one->row.timer;
    trip.add(release_, {one->row.seq, one->end.id, owner_});
  }
  trip.add_pairs(find_, {}, rows);
  const TakenRow& first = outcomes.front()->row;
  trip.add("SELECT CASE WHEN " + same_server_ + " THEN 0 ELSE 1 END",
           {first.server, first.taken_at});
  Result<std::vector<sql::Rows>> found = co_await database_.execute_all(std::move(trip.commands));
  if (!found) co_return found.error();
  const bool moved = integer(found->back().rows.at(0).at(0)) != 0;
  if (only_timers && !moved) co_return true;  // they were set again
  found->pop_back();
  for (const sql::Rows& result : *found)
    for (const List& row : result.rows) gone.erase(row[0].to_text());
  if (moved && gone.size() < outcomes.size())
    log_.warn(name_, std::to_string(outcomes.size() - gone.size()) +
                         " deliveries come again, because they began on another database server");
  std::string ids;
  for (const std::string& id : gone) ids += " " + id;
  if (std::ssize(gone) > deleted)
    log_.warn(name_, "the database no longer knows " + std::to_string(std::ssize(gone) - deleted) +
                         " of these deliveries, which were in flight:" + ids +
                         " (a failover or restore has lost them, or they were settled already)");
  co_return false;
}

}  // namespace drom::durable

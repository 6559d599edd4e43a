#include "outbox/relay/sql_store.hpp"

#include <algorithm>
#include <map>
#include <span>

#include "drom/base/json.hpp"
#include "outbox/relay/blocked_rows.hpp"
#include "outbox/relay/bursts.hpp"
#include "outbox/relay/creation_order.hpp"
#include "outbox/relay/read_budget.hpp"
#include "outbox/relay/read_command.hpp"
#include "outbox/relay/relay_row.hpp"
#include "outbox/relay/sent_purge.hpp"
#include "outbox/relay/subscriber_feed.hpp"
#include "outbox/relay/trip_failpoints.hpp"
#include "outbox/table/by_index.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/message.hpp"
#include "outbox/table/row_ids.hpp"
#include "outbox/table/subscribers.hpp"
#include "rt/failpoint.hpp"
#include "rt/run_all.hpp"
#include "sql/column.hpp"
#include "sql/lease/leases.hpp"
#include "sql/relay_lock.hpp"
#include "sql/storable_error.hpp"

namespace drom::outbox {
namespace {

std::optional<RowRange> range_of(const std::vector<SentMark>& marks) {
  std::vector<int64_t> ids, fingerprints;
  for (const SentMark& mark : marks) {
    if (mark.token != marks[0].token) return std::nullopt;
    ids.push_back(mark.id);
    fingerprints.push_back(mark.fingerprint);
  }
  return RowRange::of(ids, fingerprints);
}

class OutboxStore final : public RelayStore {
 public:
  OutboxStore(sql::Database& database, Clock& clock, StoreOptions options)
      : database_(database),
        clock_(clock),
        options_(std::move(options)),
        leases_(database, options_.shape.table, options_.owner),
        blocked_(database, clock, options_.shape),
        bursts_(options_.fair_by, syntax_, clock),
        changed_(database, options_.shape, options_.changed_row, options_.warn) {
    leases_.set_prefix(options_.lease_prefix);
    leases_.bind_to_server();
    reshape(options_.shape);
  }

  void reshape(const TableShape& shape) override {
    options_.shape = shape;
    statements_ = make_statements(syntax_.dialect, shape, options_.sent);
    copies_.assign(statements_.copy_sent.empty() ? 0 : 1, statements_.copy_sent);
    purge_ = std::make_unique<SentPurge>(database_, shape, options_.retention);
  }

  async<Result<void>> open() override;
  bool guarded() const override { return lock_ != nullptr; }
  void set_lease(milliseconds lease) override { options_.lease = lease; }
  void close() override { lock_.reset(); }
  int64_t serial() override { return leases_.witness().serial(); }
  async<LeaseAnswer> lease(LeaseRequest request, Error* failure) override;
  async<relay::DataAnswer> data(DataTrip trip, Error* failure) override;
  async<LeaseAnswer> leave(Error* failure) override;

 private:
  Value entry_of(const auto& mark) const {
    return options_.shape.by_name() ? Value(mark.name) : Value(mark.id);
  }
  // The parameters of mark_sent, for each token; there is rarely more than one.
  std::vector<List> params_of(const std::vector<SentMark>& marks) const;
  void add_sent_marks(const std::vector<SentMark>& marks, std::vector<sql::Command>& commands,
                      std::vector<size_t>& counted) const;
  void add_dead_copies(const std::vector<FailedMark>& marks,
                       std::vector<sql::Command>& commands) const;
  sql::Command failed_marks(std::span<const FailedMark> marks) const;
  sql::Command read(const ReadRequest& request,
                    const std::optional<BlockedRows::Jump>& jump) const {
    return read_command(statements_, syntax_, request, jump);
  }
  async<Result<std::vector<std::string>>> find_subscribers();
  bool is_copy(const sql::Command& command) const {
    return std::ranges::find(copies_, command.sql) != copies_.end();
  }
  async<Result<std::vector<sql::Rows>>> run(std::vector<sql::Command> commands);
  async<> run_into(std::vector<sql::Command> commands, Result<std::vector<sql::Rows>>& results);
  async<Result<std::vector<sql::Rows>>> run_apart(std::vector<sql::Command> commands, size_t cut);
  async<> read_past_bursts(const ReadRequest& request, sql::Command read, std::vector<List>& rows);
  async<Result<std::vector<RelayRow>>> finish_read(const ReadRequest& request,
                                                   const std::optional<BlockedRows::Jump>& jump,
                                                   std::vector<List> rows);
  async<relay::DataAnswer> purge(size_t max, Error* failure);
  async<relay::DataAnswer> mark_and_read(DataTrip& trip, Error* failure);
  async<> mark_changed(DataTrip& trip, relay::DataAnswer& answer, Error* failure);

  sql::Database& database_;
  const Syntax& syntax_ = Syntax::of(database_.dialect());
  Clock& clock_;
  StoreOptions options_;
  Statements statements_;
  std::vector<std::string> copies_;  // go before mark_sent, same parameters
  sql::Leases leases_;
  const sql::Leases& fence_ = options_.leases ? *options_.leases : leases_;
  const std::string& fenced_by_ = options_.shape.fenced ? fence_.resource() : *options_.server;
  std::unique_ptr<SentPurge> purge_;
  BlockedRows blocked_;
  ReadBudget budget_{database_, options_.shape, statements_};
  Bursts bursts_;
  ChangedRows changed_;
  std::unique_ptr<sql::RelayLock> lock_;  // SQLite in a file: its holder is the relay
  bool unwitnessed_ = false;              // rows were read since the witness was last advanced
  bool failed_ = false;                   // the last request for data
};

async<Result<void>> OutboxStore::open() {
  if (!syntax_.embedded) co_return co_await leases_.check_releases();
  const Result<std::string> file = co_await sql::sqlite_file(database_);
  if (!file) co_return file.error();
  // A database in memory belongs to this process; its leases are enough.
  if (file->empty()) co_return Result<void>();
  lock_ = std::make_unique<sql::RelayLock>(sql::relay_lock_path(*file, options_.shape.table));
  const Result<bool> alone = lock_->try_acquire();
  // The holder of the lock file is alone. If the file cannot be locked, lease() reports that.
  if (!alone || *alone) co_return Result<void>();
  co_return co_await leases_.check_releases();
}

async<LeaseAnswer> OutboxStore::lease(LeaseRequest request, Error* failure) {
  LeaseAnswer answer;
  answer.asked = clock_.steady();
  if (lock_) {
    Result<bool> locked = lock_->try_acquire();
    if (!locked) {
      *failure = std::move(locked.error());
      co_return answer;
    }
    if (!*locked) {  // another process is the relay: stand by
      answer.ok = true;
      co_return answer;
    }
  }
  using Takeover = sql::Leases::Takeover;
  const Takeover takeover = lock_ ? Takeover::any : Takeover::expired;
  const bool claims = request.claim > 0;
  if (failpoint("lease.renew") || (claims && failpoint("claim.before_commit"))) {
    *failure = failpoint_error("lease.renew");
    co_return answer;
  }
  Result<LeaseAnswer> granted =
      co_await leases_.update(std::move(request), options_.lease, takeover);
  if (granted && claims && failpoint("claim.after_commit"))
    granted = failpoint_error("claim.after_commit");
  if (!granted) {
    *failure = std::move(granted.error());
    co_return answer;
  }
  if (granted->went_back) blocked_.forget();
  granted->asked = answer.asked;
  co_return std::move(*granted);
}

async<LeaseAnswer> OutboxStore::leave(Error* failure) {
  LeaseAnswer answer;
  answer.asked = clock_.steady();
  Result<void> left = co_await leases_.leave();
  answer.ok = left.ok();
  if (!left) *failure = std::move(left.error());
  co_return answer;
}

std::vector<List> OutboxStore::params_of(const std::vector<SentMark>& marks) const {
  std::map<std::pair<size_t, int64_t>, std::pair<List, std::vector<int64_t>>> by_token;
  size_t count = 0;
  for (const SentMark& mark : marks) {
    auto& [entries, fingerprints] = by_token[{count++ / syntax_.rows_per_write, mark.token}];
    entries.push_back(entry_of(mark));
    fingerprints.push_back(mark.fingerprint);
  }
  std::vector<List> out;
  out.reserve(by_token.size());
  for (auto& [part, rows] : by_token) {
    std::string read = fingerprint_list(syntax_.dialect, rows.first, rows.second);
    out.push_back({row_list(syntax_.dialect, std::move(rows.first)), fenced_by_, options_.owner,
                   part.second, std::move(read)});
  }
  return out;
}

// `counted` receives the indexes of the commands whose row counts are accepted marks.
void OutboxStore::add_sent_marks(const std::vector<SentMark>& marks,
                                 std::vector<sql::Command>& commands,
                                 std::vector<size_t>& counted) const {
  if (auto range =
          statements_.mark_range.empty() || !copies_.empty() ? std::nullopt : range_of(marks)) {
    counted.push_back(commands.size());
    commands.push_back(
        {statements_.mark_range,
         {range->first, fenced_by_, options_.owner, marks[0].token, range->fingerprints}});
    return;
  }
  for (const List& params : params_of(marks)) {
    for (const std::string& copy : copies_) commands.push_back({copy, params});
    counted.push_back(commands.size());
    commands.push_back({statements_.mark_sent, params});
    if (!statements_.end_trouble.empty())
      commands.push_back({statements_.end_trouble, {params[0]}});
  }
}

// A row that a route without a subscriber name gives up can still be good for the subscribers.
void OutboxStore::add_dead_copies(const std::vector<FailedMark>& marks,
                                  std::vector<sql::Command>& commands) const {
  std::vector<SentMark> dead;
  for (const FailedMark& mark : marks)
    if (mark.to == FailedMark::To::dead && mark.attempts > 0)
      dead.push_back({mark.id, mark.bucket, mark.token, mark.name, mark.fingerprint});
  for (const List& params : params_of(dead)) {
    for (const std::string& copy : copies_)
      if (copy != statements_.copy_sent) commands.push_back({copy, params});
  }
}

sql::Command OutboxStore::failed_marks(std::span<const FailedMark> marks) const {
  List list;
  list.reserve(marks.size());
  for (const FailedMark& mark : marks) {
    Object entry;
    entry.append("id", entry_of(mark));
    entry.append("fingerprint", mark.fingerprint);
    entry.append("token", mark.token);
    entry.append("status", status_of(mark.to));
    entry.append("attempts", mark.attempts);
    entry.append("delay", int64_t{mark.delay.count()});
    entry.append("error", sql::storable_error(mark.error));
    list.push_back(std::move(entry));
  }
  return {statements_.mark_failed, {to_json(Value(std::move(list))), fenced_by_, options_.owner}};
}

// A single statement runs without a transaction, so an idle poll of SQLite takes no write lock.
// MySQL runs one statement per round trip, and locks must not outlast their statement. Only a copy
// shares a transaction with its mark or delete.
async<Result<std::vector<sql::Rows>>> OutboxStore::run(std::vector<sql::Command> commands) {
  if (syntax_.one_statement_per_trip) {
    std::vector<sql::Rows> out;
    for (size_t i = 0; i < commands.size(); ++i) {
      if (is_copy(commands[i])) {
        std::vector<sql::Command> move;
        while (is_copy(commands[i])) move.push_back(std::move(commands[i++]));
        move.push_back(std::move(commands[i]));
        Result<std::vector<sql::Rows>> moved = co_await database_.execute_all(std::move(move));
        if (!moved) co_return std::move(moved.error());
        std::ranges::move(*moved, std::back_inserter(out));
        continue;
      }
      Result<sql::Rows> rows =
          co_await database_.execute(std::move(commands[i].sql), std::move(commands[i].params));
      if (!rows) co_return std::move(rows.error());
      out.push_back(std::move(*rows));
    }
    co_return out;
  }
  if (commands.size() != 1) {
    Result<std::vector<sql::Rows>> all = co_await database_.execute_all(std::move(commands));
    co_return all;
  }
  Result<sql::Rows> one = co_await database_.execute(std::move(commands.front().sql),
                                                     std::move(commands.front().params));
  if (!one) co_return std::move(one.error());
  std::vector<sql::Rows> out;
  out.push_back(std::move(*one));
  co_return out;
}

async<> OutboxStore::run_into(std::vector<sql::Command> commands,
                              Result<std::vector<sql::Rows>>& results) {
  results = co_await run(std::move(commands));
}

// Runs the commands before and after `cut` at the same time, in two sessions.
async<Result<std::vector<sql::Rows>>> OutboxStore::run_apart(std::vector<sql::Command> commands,
                                                             size_t cut) {
  const auto middle = commands.begin() + static_cast<ptrdiff_t>(cut);
  std::vector<sql::Command> rest(std::make_move_iterator(middle),
                                 std::make_move_iterator(commands.end()));
  commands.erase(middle, commands.end());
  Result<std::vector<sql::Rows>> first = Error();
  Result<std::vector<sql::Rows>> second = Error();
  std::vector<async<>> both;
  both.push_back(run_into(std::move(commands), first));
  both.push_back(run_into(std::move(rest), second));
  co_await run_all(std::move(both));
  if (!first) co_return first;
  if (!second) co_return second;
  std::ranges::move(*second, std::back_inserter(*first));
  co_return first;
}

// After an error the rows come in the order of their ids.
async<> OutboxStore::read_past_bursts(const ReadRequest& request, sql::Command read,
                                      std::vector<List>& rows) {
  std::optional<sql::Command> past = bursts_.past(rows, std::move(read));
  if (!past) co_return;
  Result<sql::Rows> found = co_await run_by_index(database_, std::move(*past));
  if (!found) co_return;
  const Result<bool> full = co_await budget_.complete(found->rows, request.max);
  if (full) bursts_.add(std::move(found->rows), *full, rows);
}

async<Result<std::vector<RelayRow>>> OutboxStore::finish_read(
    const ReadRequest& request, const std::optional<BlockedRows::Jump>& jump,
    std::vector<List> rows) {
  if (std::optional<Error> error = repeated_id(rows, options_.shape)) co_return std::move(*error);
  if (options_.shape.by_name() && syntax_.dynamic_types) sort_by_creation(rows);
  Result<bool> full = false;
  if (request.bytes == 0) full = co_await budget_.complete(rows, request.max);
  if (!full) co_return std::move(full.error());
  if (!*full) bursts_.forget();
  if (*full && !options_.fair_by.empty())
    co_await read_past_bursts(request, read(request, jump), rows);
  const WallTime now = options_.time ? options_.time->now() : clock_.wall();
  std::vector<RelayRow> out;
  out.reserve(rows.size());
  for (List& row : rows) out.push_back(relay_row(std::move(row), options_.shape, now));
  co_return out;
}

async<relay::DataAnswer> OutboxStore::purge(size_t max, Error* failure) {
  relay::DataAnswer answer;
  const Result<SentPurge::Done> done = co_await purge_->run(static_cast<int64_t>(max));
  answer.ok = done.ok();
  if (!done) {
    *failure = done.error();
    co_return answer;
  }
  answer.purged = done->deleted;
  answer.purge_on = done->more;
  co_return answer;
}

async<Result<std::vector<std::string>>> OutboxStore::find_subscribers() {
  Result<void> found = co_await options_.feed->refresh();
  if (!found) co_return std::move(found.error());
  const std::vector<std::string>& queues = options_.feed->tables();
  copies_.resize(statements_.copy_sent.empty() ? 0 : 1);
  for (const std::string& queue : queues)
    copies_.push_back(
        copy_statement(syntax_, options_.shape, options_.to_logs ? log_table(queue) : queue));
  co_return queues;
}

// After a failure another server can answer. If that has gone back, no mark must delete a row before
// the relay has looked which of its sends are still known.
async<relay::DataAnswer> OutboxStore::data(DataTrip trip, Error* failure) {
  relay::DataAnswer answer;
  if (failed_ && !options_.leases) {
    const Result<sql::Rows> advanced = co_await database_.run(leases_.witness().advance());
    answer.ok = advanced.ok();
    if (!advanced) *failure = advanced.error();
    answer.went_back = advanced && !leases_.witness().confirm(*advanced);
    answer.refused = trip.sent.size() + trip.failed.size();
    if (!answer.ok || answer.went_back) co_return answer;
    blocked_.forget();
  }
  answer = co_await mark_and_read(trip, failure);
  // A request that is repeated can have deleted a row already, whose id SQLite gives out again.
  if (answer.ok && !answer.went_back && !(failed_ && syntax_.embedded))
    co_await mark_changed(trip, answer, failure);
  failed_ = !answer.ok;
  co_return answer;
}

// The read is repeated, because it has found the changed rows as due.
async<> OutboxStore::mark_changed(DataTrip& trip, relay::DataAnswer& answer, Error* failure) {
  Result<DataTrip> again = co_await changed_.marks_again(trip, answer.refused);
  if (!again) {
    *failure = std::move(again.error());
    answer = relay::DataAnswer();
    co_return;
  }
  const size_t marks = again->sent.size() + again->failed.size();
  if (marks == 0) co_return;
  again->read = std::move(trip.read);
  relay::DataAnswer second = co_await mark_and_read(*again, failure);
  second.refused += answer.refused - marks;
  second.purged = answer.purged;
  second.purge_on = answer.purge_on;
  answer = std::move(second);
}

async<relay::DataAnswer> OutboxStore::mark_and_read(DataTrip& trip, Error* failure) {
  relay::DataAnswer answer;
  if (trip.purge > 0) {  // uses separate transactions; the request can also have marks
    answer = co_await purge(trip.purge, failure);
    if (!answer.ok || (trip.sent.empty() && trip.failed.empty() && !trip.read)) co_return answer;
    answer.ok = false;
  }
  // Only an ordinary read can jump over blocked rows.
  if (trip.read && trip.read->bytes > 0 && (blocked_.active() || statements_.read_ahead.empty())) {
    trip.read.reset();
    answer.ok = trip.sent.empty() && trip.failed.empty();
    if (answer.ok) co_return answer;
  }
  std::vector<sql::Command> commands;
  std::vector<std::string> queues;
  if (options_.feed && (!trip.sent.empty() || gives_up(trip))) {
    Result<std::vector<std::string>> found = co_await find_subscribers();
    if (!found) {
      *failure = std::move(found.error());
      co_return answer;
    }
    queues = std::move(*found);
  }
  const bool witnessed =
      !options_.leases && (unwitnessed_ || !trip.sent.empty() || !trip.failed.empty());
  if (witnessed) commands.push_back(leases_.witness().advance());
  if ((!trip.sent.empty() || !trip.failed.empty()) && options_.shape.fenced)
    if (std::optional<sql::Command> fence = fence_.fence()) commands.push_back(std::move(*fence));
  // Lock the lease, so that a failure mark cannot overwrite the next owner's work and two relays
  // cannot copy the same row.
  if ((!trip.failed.empty() || !queues.empty()) && options_.shape.fenced)
    if (std::optional<sql::Command> lock = fence_.lock()) commands.push_back(std::move(*lock));
  if (!statements_.before_read.empty()) commands.push_back({statements_.before_read, {}});
  std::vector<size_t> counted;
  add_sent_marks(trip.sent, commands, counted);
  if (!queues.empty()) add_dead_copies(trip.failed, commands);
  for (size_t at = 0, count = 0; at < trip.failed.size(); at += count) {
    count = std::min(trip.failed.size() - at, statements_.failed_max);
    counted.push_back(commands.size());
    commands.push_back(failed_marks(std::span(trip.failed).subspan(at, count)));
  }
  const size_t marks_end = commands.size();
  // A read ahead that leaves out the sent rows need not wait for their marks. It must see a failure.
  const bool apart =
      trip.read && trip.read->bytes > 0 && (witnessed || !trip.sent.empty()) && trip.failed.empty();
  if (apart)
    for (const SentMark& mark : trip.sent) trip.read->leave_out(mark.id, mark.fingerprint);
  if (trip.read && trip.read->bytes == 0) trip.read->max = budget_.limit(trip.read->max);
  if (apart && !statements_.before_read.empty()) commands.push_back({statements_.before_read, {}});
  std::optional<BlockedRows::Jump> jump;
  if (trip.read && blocked_.active()) jump = co_await blocked_.jump_for(trip);
  if (trip.read) commands.push_back(read(*trip.read, jump));
  const SteadyTime began = clock_.steady();

  const char* const before = failing_before(trip);
  Result<std::vector<sql::Rows>> results = Result<std::vector<sql::Rows>>(Error());
  if (before)
    results = failpoint_error(before);
  else if (apart)
    results = co_await run_apart(std::move(commands), marks_end);
  else
    results = co_await run(std::move(commands));
  const char* const after = results ? failing_after(trip) : nullptr;
  if (after) results = failpoint_error(after);
  if (!results) {
    if (trip.read) budget_.read_failed(trip.read->max, clock_.steady() - began);
    *failure = std::move(results.error());
    co_return answer;
  }
  answer.ok = true;
  for (const std::string& queue : queues) database_.signal(wake_channel(queue));
  size_t taken = 0;
  for (const size_t i : counted) {
    size_t marked = static_cast<size_t>((*results)[i].affected);
    // MySQL counts an overwritten row of drom_trouble twice.
    if (i + 1 == marks_end && !trip.failed.empty()) marked = std::min(marked, trip.failed.size());
    taken += marked;
  }
  const size_t wanted = trip.sent.size() + trip.failed.size();
  answer.refused = wanted > taken ? wanted - taken : 0;
  answer.went_back = witnessed && !leases_.witness().confirm(results->front());
  unwitnessed_ = trip.read && !results->back().rows.empty();
  if (!trip.read || answer.went_back) co_return answer;
  std::vector<List>& rows = results->back().rows;
  if (!jump && trip.read->bytes == 0 && rows.size() < trip.read->max &&
      clock_.steady() - began >= options_.slow_read && !options_.shape.foreign() &&
      options_.shape.ordering == Ordering::key)
    blocked_.read_was_slow();
  Result<std::vector<RelayRow>> whole = co_await finish_read(*trip.read, jump, std::move(rows));
  answer.ok = whole.ok();
  if (whole) answer.rows = std::move(*whole);
  if (!whole) *failure = std::move(whole.error());
  co_return answer;
}

}  // namespace

std::unique_ptr<RelayStore> make_sql_store(sql::Database& database, Clock& clock,
                                           StoreOptions options) {
  return std::make_unique<OutboxStore>(database, clock, std::move(options));
}

}  // namespace drom::outbox

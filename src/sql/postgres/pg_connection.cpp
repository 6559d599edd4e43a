#include "sql/postgres/pg_connection.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <optional>
#include <thread>

#include "rt/failpoint.hpp"
#include "sql/driver_error.hpp"
#include "sql/failed_command.hpp"
#include "sql/postgres/pg_core.hpp"
#include "sql/postgres/pg_error.hpp"
#include "sql/row_spool.hpp"

namespace drom::sql {
namespace {

constexpr milliseconds kGrace{5000};  // for an answer after statementTimeout
// A cancel request that overtakes its statement has no effect, so it is repeated.
constexpr int kCancelTries = 5;
constexpr int kCancelsMax = 100;  // at a time, for one server
constexpr milliseconds kCancelInterval = kGrace / kCancelTries;

constexpr int kStaleTries = 5;  // each one meets another migration

Error unknown(const char* point) {
  return Error(ErrorKind::not_connected,
               failpoint_error(point).what + "; whether the work was committed is unknown");
}

// The message can be in any language.
bool is_stale_plan(const PGresult* answer) {
  const char* const function = PQresultErrorField(answer, PG_DIAG_SOURCE_FUNCTION);
  return (function && std::string_view(function) == "RevalidateCachedQuery") ||
         std::string_view(PQresultErrorMessage(answer)).find("cached plan must not change") !=
             std::string_view::npos;
}

// libpq flushes after each trip; this lets two share a packet. It fails for a Unix socket.
void cork(int socket, int on) { setsockopt(socket, IPPROTO_TCP, TCP_CORK, &on, sizeof on); }

List to_row(const PGresult* answer, int r) {
  const int columns = PQnfields(answer);
  List row;
  row.reserve(static_cast<size_t>(columns));
  for (int c = 0; c < columns; ++c) {
    const auto size = static_cast<size_t>(PQgetlength(answer, r, c));
    if (size == 0 && PQgetisnull(answer, r, c))
      row.emplace_back();
    else
      row.push_back(decode({PQgetvalue(answer, r, c), size}, PQftype(answer, c)));
  }
  return row;
}

// `out` has the rows that came singly before `answer`.
Rows to_rows(const PGresult* answer, Rows out) {
  for (int c = 0; c < PQnfields(answer); ++c) {
    out.columns.emplace_back(PQfname(answer, c));
    out.has_array_text |= is_array(PQftype(answer, c));
  }
  const int rows = PQntuples(answer);
  out.rows.reserve(static_cast<size_t>(rows));
  for (int r = 0; r < rows; ++r) out.rows.push_back(to_row(answer, r));
  // The tag counts the rows of a SELECT too; those are no changes.
  const std::string_view tag = PQcmdStatus(const_cast<PGresult*>(answer));
  if (!tag.starts_with("SELECT") && !tag.starts_with("FETCH"))
    out.affected = std::strtoll(PQcmdTuples(const_cast<PGresult*>(answer)), nullptr, 10);
  return out;
}

}  // namespace

bool has_failed(const PGresult* answer) {
  const ExecStatusType status = PQresultStatus(answer);
  return status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK && status != PGRES_EMPTY_QUERY;
}

PgConnection::PgConnection(PgCore& core)
    : core_(core),
      options_(core.options),
      log_(core.log),
      watcher_(core.io),
      statements_(core.options.statements_max),
      number_(++core.sessions) {}

PgConnection::~PgConnection() { watcher_.forget(); }

Error PgConnection::lost() {
  // libpq has closed the socket. A later forget() would stop the events of whichever socket has got
  // the same number meanwhile.
  if (PQsocket(handle_.get()) < 0) {
    tie_.reset();
    watcher_.forget();
  }
  return pg_not_connected("lost the connection to PostgreSQL", PQerrorMessage(handle_.get()),
                          options_.password);
}

Error PgConnection::failure(const PGresult* answer) {
  const auto field = [answer](int code) {
    const char* text = PQresultErrorField(answer, code);
    return std::string_view(text ? text : "");
  };
  const std::string_view state = field(PG_DIAG_SQLSTATE);
  // An error without SQLSTATE comes from libpq, which has lost the connection.
  if (state.empty()) return lost();
  const std::string_view message = field(PG_DIAG_MESSAGE_PRIMARY);
  if (named_ && has_lost_names(state, message)) {
    named_ = false;
    forget_all();
    unwanted_.clear();
  }
  if (state == "25006") server_->refused_write = read_only_ = true;
  Error error =
      pg_error(state, message, field(PG_DIAG_MESSAGE_HINT), field(PG_DIAG_SOURCE_FUNCTION));
  if (is_stale_plan(answer)) {
    error = Error(ErrorKind::transient, std::move(error.what),
                  "the schema has changed; the statement is prepared again at the next try");
    error.type = state;
  }
  // PgBouncer uses the same SQLSTATE for all errors that end a session.
  std::string_view severity = field(PG_DIAG_SEVERITY_NONLOCALIZED);
  if (severity.empty()) severity = field(PG_DIAG_SEVERITY);
  if (severity == "FATAL" || severity == "PANIC") error.kind = ErrorKind::not_connected;
  return error;
}

milliseconds PgConnection::patience(size_t statements) const {
  // The server times out each statement, but can return a batch's results all at once.
  return options_.statement_timeout *
             static_cast<int64_t>(std::clamp<size_t>(statements, 1, 10'000)) +
         kGrace;
}

// PQcancel connects to the server and blocks. If it fails, statementTimeout ends the statement.
void PgConnection::send_cancel() {
  cancel_sent_ = true;
  const std::shared_ptr<PGcancel> request(PQgetCancel(handle_.get()), PQfreeCancel);
  if (!request || server_->cancels >= kCancelsMax) return;
  ++server_->cancels;
  const auto work = [request, server = server_] {
    std::array<char, 256> error{};
    PQcancel(request.get(), error.data(), static_cast<int>(error.size()));
    --server->cancels;
  };
  std::thread(work).detach();  // lint: allow(thread) a frozen server would block a lane for good
}

async<FdWatcher::Event> PgConnection::cancel(FdWatcher::Interest interest) {
  cancelling_ = true;
  FdWatcher::Event event = FdWatcher::Event::timeout;
  for (int i = 0; i < kCancelTries && event == FdWatcher::Event::timeout; ++i) {
    if (i > 0 || !cancel_sent_) send_cancel();
    event = co_await watcher_.wait(interest, kCancelInterval);
  }
  co_return event;
}

// Flushes output and reads input until a result can be available.
async<Result<void>> PgConnection::fill(milliseconds patience) {
  const int unsent = PQflush(handle_.get());
  if (unsent < 0) co_return lost();
  const auto interest = unsent ? FdWatcher::Interest::read_or_write : FdWatcher::Interest::read;
  const Counted waiting(watcher_.outside().answers);
  const ServerFinder::Waiting watched(core_.servers);
  // Behind a pooler the session has no statement_timeout.
  const bool times_out = core_.pooled && has_statements_;
  FdWatcher::Event event = FdWatcher::Event::timeout;
  if (!cancelling_)
    event = co_await watcher_.wait(interest, times_out ? patience - kGrace : patience);
  if (event == FdWatcher::Event::timeout && (cancelling_ || times_out))
    event = co_await cancel(interest);
  if (event == FdWatcher::Event::timeout) {
    // They use the same path, and each would cost the same wait.
    std::erase_if(core_.idle, [this](const auto& other) { return other->server_ == server_; });
    co_return Error(ErrorKind::timeout,
                    "PostgreSQL has not answered within " + drom::to_string(patience),
                    "check the server and the network; statementTimeout sets the time");
  }
  if (event == FdWatcher::Event::broken) co_return lost();
  if (PQconsumeInput(handle_.get()) == 0) co_return lost();
  co_return Result<void>();
}

// All answers up to the end of the pipeline.
async<Result<void>> PgConnection::collect(Answers& answers, milliseconds patience) {
  int silence = 0;
  RowCollector singles(answers.singles, true);
  while (true) {
    // libpq takes this only between two statements, and forgets it after the next.
    if (unread_ == 0 && answers.list.size() == answers.spooled_at)
      PQsetSingleRowMode(handle_.get());
    if (PQisBusy(handle_.get())) {
      const Result<void> filled = co_await fill(patience);
      if (!filled) co_return filled;
      continue;
    }
    Answer answer(PQgetResult(handle_.get()));
    if (!answer) {
      // One null ends each statement; repeated nulls mean that no more results will arrive.
      if (++silence > 2 || PQstatus(handle_.get()) == CONNECTION_BAD) co_return lost();
      continue;
    }
    silence = 0;
    if (PQresultStatus(answer.get()) == PGRES_SINGLE_TUPLE) {
      singles.add(to_row(answer.get(), 0));
      continue;
    }
    if (PQresultStatus(answer.get()) == PGRES_PIPELINE_SYNC) co_return Result<void>();
    if (has_failed(answer.get()) && PQresultStatus(answer.get()) != PGRES_PIPELINE_ABORTED) {
      Error error = failure(answer.get());
      if (unread_ > 0) error.kind = ErrorKind::not_connected;  // it lacks its settings
      // The end of the session: no end of the pipeline will follow.
      if (error.kind == ErrorKind::not_connected) co_return error;
    }
    if (unread_ > 0)
      --unread_;
    else
      answers.list.push_back(std::move(answer));
  }
}

async<Result<std::vector<Rows>>> PgConnection::run(const PgTrip& trip, Cancellation* cancellation,
                                                   std::shared_ptr<PgHeir> heir) {
  for (int tries = 1;; ++tries) {
    Result<std::vector<Rows>> rows = co_await run_once(trip, cancellation, heir);
    heir.reset();
    if (!rows && guards_ahead_ && before_commit_) co_await discard_ahead();
    if (rows || !stale_ || guards_ahead_ || cancelling_ || tries == kStaleTries) co_return rows;
    if (PQtransactionStatus(handle_.get()) != PQTRANS_INERROR) continue;
    async<Result<void>> undo = continues_ ? undo_guards() : roll_back();
    const Result<void> undone = co_await std::move(undo);
    if (!undone) co_return undone.error();
  }
}

// The server has skipped that trip, since the transaction before it is still open.
async<> PgConnection::discard_ahead() {
  heir_.reset();
  locked_.clear();
  busy_ = true;
  Answers answers;
  const Result<void> collected = co_await collect(answers, patience(1));
  if (!collected) co_return;
  busy_ = false;
  guards_ahead_.reset();
}

bool PgConnection::send_ahead(const std::shared_ptr<PgHeir>& heir) {
  if (!heir || !heir->trip || !is_ready(*heir->trip)) return true;
  const bool continues = std::exchange(continues_, false);
  const size_t guard_answers = guard_answers_;
  const bool sent = send(*heir->trip);
  guards_ahead_ = std::exchange(guard_answers_, guard_answers);
  continues_ = continues;
  heir_ = heir;
  return sent;
}

std::shared_ptr<PgHeir> PgConnection::take_heir() {
  std::shared_ptr<PgHeir> heir = std::exchange(heir_, nullptr);
  const bool unfit = busy_ || cancelling_ || read_only_ || needs_cleaning_ || server_->is_left();
  return unfit ? nullptr : heir;
}

async<Result<std::vector<Rows>>> PgConnection::run_once(const PgTrip& trip,
                                                        Cancellation* cancellation,
                                                        const std::shared_ptr<PgHeir>& heir) {
  const std::optional<size_t> sent_ahead = std::exchange(guards_ahead_, std::nullopt);
  guard_answers_ = sent_ahead.value_or(0);
  continues_ = !sent_ahead && in_transaction();
  stale_ = false;
  busy_ = true;
  before_commit_ = true;
  has_statements_ = !trip.commands.empty();
  const Cancellation::Hook hook(cancellation, [this] {
    cancelling_ = true;
    watcher_.interrupt();
  });
  Result<void> ready;
  if (!sent_ahead && !is_ready(trip)) ready = co_await make_ready(trip);
  if (ready && cancelling_) ready = statement_cancelled();
  if (!ready) {
    busy_ = ready.error().retryable();
    co_return ready.error();
  }
  const bool may_commit =
      trip.commit || (!trip.begin && PQtransactionStatus(handle_.get()) == PQTRANS_IDLE);
  before_commit_ = false;
  if (trip.commit && failpoint("commit.before")) co_return failpoint_error("commit.before");
  // Only the statements of routes have server_zone.
  needs_cleaning_ |=
      named_ && !cleaning_.empty() && std::ranges::any_of(trip.commands, &Command::server_zone);
  const bool cleans = needs_cleaning_ && may_commit;
  if (heir || cleans) cork(PQsocket(handle_.get()), 1);
  if (!sent_ahead && !send(trip)) co_return lost();
  // The commit is under way, so a failure of this shows when its answer is read.
  const bool intact = (!cleans || send_cleaning()) && send_ahead(heir);
  if (heir || cleans) cork(PQsocket(handle_.get()), 0);
  if (trip.commit && failpoint("commit.sent")) co_return unknown("commit.sent");
  Answers answers;
  if (!trip.begin && trip.commands.size() == 1 && trip.commands.front().spools)
    answers.spooled_at = guard_answers_;
  const Result<void> collected = co_await collect(answers, patience(trip.commands.size()));
  if (trip.commit && failpoint("commit.done")) co_return unknown("commit.done");
  if (!collected) {
    Error error = collected.error();
    if (may_commit) error.what += "; whether the work was committed is unknown";
    co_return error;
  }
  busy_ = !intact;
  if (cleans && intact) co_await await_cleaning();
  server_->answered = true;
  for (Prepared& old : statements_.trim())
    if (!old.name.empty()) unwanted_.push_back(std::move(old.name));
  Result<std::vector<Rows>> rows = read(trip, answers);
  // A COMMIT that fails before it runs leaves its transaction open, and that refuses the BEGIN.
  if (sent_ahead && !answers.list.empty() && has_failed(answers.list.front().get())) stale_ = true;
  co_return rows;
}

Result<std::vector<Rows>> PgConnection::read(const PgTrip& trip, Answers& answers) {
  const size_t first = guard_answers_ + (trip.begin ? 1 : 0);
  std::vector<Rows> out;
  out.reserve(trip.commands.size());
  for (size_t i = 0; i < answers.list.size(); ++i) {
    const PGresult* answer = answers.list[i].get();
    const bool statement = i >= first && i - first < trip.commands.size();
    if (has_failed(answer)) {
      Error error = failure(answer);
      before_commit_ = statement || i < first;
      // Class 42: a name or a type does not fit.
      const bool misfit = error.type.starts_with("42") || error.type == "3F000";
      const bool changed = is_stale_plan(answer) || (i < first && misfit);
      stale_ = changed && (i < first || !continues_);
      if (changed) forget_all();
      // A store has begun the user's transaction, and has met a concurrent write.
      if (error.type == "40001" && statement && !continues_)
        stale_ = options_.own_tables->are_used_by(trip.commands);
      if (statement) suspect_omitted_column(error, trip.commands[i - first].sql);
      if (statement) suspect_absent_value(error, trip.commands[i - first].params);
      // No guard covers the parameters of a function.
      if (statement && (misfit || error.type.starts_with("22"))) forget(trip.commands[i - first]);
      if (statement) name_command(error, i - first, trip.commands.size());
      return error;
    }
    if (statement) out.push_back(to_rows(answer, std::exchange(answers.singles, {})));
  }
  if (out.size() != trip.commands.size())
    return Error(ErrorKind::bug, "PostgreSQL has sent too few answers");
  // The server answers COMMIT of a failed transaction with ROLLBACK, not with an error.
  if (trip.commit && std::string_view(PQcmdStatus(answers.list.back().get())) != "COMMIT")
    return refused("the transaction was rolled back", "", "25P02");
  return out;
}

async<Result<void>> PgConnection::script(const std::string& text) {
  if (text.find('\0') != std::string::npos)
    co_return refused("the script has a NUL byte", "", "22021");
  busy_ = true;
  has_statements_ = false;
  // Several statements in one text go by the simple protocol only; the server runs them as one
  // transaction.
  if (!PQexitPipelineMode(handle_.get()) || !PQsendQuery(handle_.get(), text.c_str()))
    co_return lost();
  std::optional<Error> failed;
  while (true) {
    if (PQisBusy(handle_.get())) {
      const Result<void> filled = co_await fill(patience(100));
      if (!filled) co_return filled;
      continue;
    }
    const Answer answer(PQgetResult(handle_.get()));
    if (!answer) break;
    if (PQresultStatus(answer.get()) == PGRES_COPY_IN ||
        PQresultStatus(answer.get()) == PGRES_COPY_OUT)
      co_return refused("a script cannot COPY from or to the client", "",
                        "0A000");  // discards the session
    if (has_failed(answer.get()) && !failed) failed = failure(answer.get());
  }
  if (PQstatus(handle_.get()) == CONNECTION_BAD || !PQenterPipelineMode(handle_.get()))
    co_return failed ? std::move(*failed) : lost();
  busy_ = false;
  if (failed) co_return std::move(*failed);
  co_return Result<void>();
}

async<Result<void>> PgConnection::roll_back() {
  if (cancelling_ || guards_ahead_) co_return Result<void>();  // the session is closed instead
  busy_ = true;
  has_statements_ = false;
  if (!send_text("ROLLBACK") || !PQpipelineSync(handle_.get()) ||
      (needs_cleaning_ && !send_cleaning()))
    co_return lost();
  Answers answers;
  const Result<void> collected = co_await collect(answers, patience(1));
  busy_ = !collected;
  if (collected && needs_cleaning_) co_await await_cleaning();
  co_return collected;
}

bool PgConnection::reusable() const {
  return !busy_ && !guards_ahead_ && !cancelling_ && !read_only_ && !needs_cleaning_ &&
         !server_->is_left() && PQstatus(handle_.get()) == CONNECTION_OK &&
         PQtransactionStatus(handle_.get()) == PQTRANS_IDLE;
}

bool PgConnection::in_transaction() const {
  const PGTransactionStatusType status = PQtransactionStatus(handle_.get());
  return status == PQTRANS_INTRANS || status == PQTRANS_INERROR;
}

bool PgConnection::still_there() {
  if (server_->is_left()) return false;
  // A peek is one system call in the common case, when nothing has arrived. A session that the
  // server has closed delivers a final error message and then EOF.
  char byte = 0;
  for (int i = 0; i < 3; ++i) {
    const auto got = ::recv(PQsocket(handle_.get()), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
    if (got == 0) return false;
    if (got < 0) return errno == EAGAIN || errno == EINTR;
    if (!PQconsumeInput(handle_.get())) return false;
    PQisBusy(handle_.get());  // makes libpq parse the input: settings, notices
  }
  return PQstatus(handle_.get()) == CONNECTION_OK;
}

async<Result<std::vector<PgNotification>>> PgConnection::notifications(milliseconds timeout) {
  std::vector<PgNotification> out;
  const FdWatcher::Event event = co_await watcher_.wait(FdWatcher::Interest::read, timeout);
  if (event == FdWatcher::Event::broken) co_return lost();
  if (event == FdWatcher::Event::ready && PQconsumeInput(handle_.get()) == 0) co_return lost();
  struct Free {
    void operator()(PGnotify* n) const { PQfreemem(n); }
  };
  while (const auto next = std::unique_ptr<PGnotify, Free>(PQnotifies(handle_.get())))
    out.push_back(PgNotification{next->relname, next->extra});
  co_return out;
}

// A statement would take it for its timeout.
void PgConnection::interrupt() {
  if (!busy_) watcher_.interrupt();
}

}  // namespace drom::sql

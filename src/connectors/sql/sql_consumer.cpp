// Polls a query. Each row becomes an exchange; after its route has ended, onConsume (or
// onConsumeFailed) runs with the values of the row as it was read, ignoring changes by the route.
// A row that failed through an outage of the target stays as it is, for a later poll. With
// onFailedRow, the rows behind one that must come again wait for it.
#include <bit>
#include <deque>
#include <numeric>
#include <ranges>

#include "config/guesses.hpp"
#include "connectors/sql/sql_endpoint.hpp"
#include "connectors/sql/sql_first_attempts.hpp"
#include "connectors/sql/sql_guesses.hpp"
#include "connectors/sql/sql_large_poll.hpp"
#include "connectors/sql/sql_later.hpp"
#include "connectors/sql/sql_marks.hpp"
#include "connectors/sql/sql_repeats.hpp"
#include "spi/capabilities.hpp"
#include "spi/source_failures.hpp"
#include "sql/dialect/syntax.hpp"
#include "sql/route_call.hpp"
#include "sql/schemas.hpp"
#include "sql/tokens.hpp"

namespace drom::sqlc {
namespace {

int64_t id_of(const Value& row) { return message_number(row.to_text()); }

constexpr milliseconds kMarkRetry{250};
constexpr size_t kRowsTogetherMax = 10'000;
constexpr size_t kBytesTogetherMax = 8 << 20;

class SqlConsumer final : public Consumer, public Redelivering, public KnowsDueWork {
 public:
  SqlConsumer(const SqlServices& services, const SqlOptions& options,
              std::shared_ptr<RepeatWatch> repeats)
      : s_(services),
        options_(options),
        schedule_(options.polling, s_.clock),
        failures_(s_.clock, s_.rng),
        repeats_(repeats ? std::move(repeats) : std::make_shared<RepeatWatch>()) {}

  DueWork due_work() const override {
    return repeats_->missed.due_work()
        .with(repeats_->due_work())
        .with(failures_.due_work())
        .with({.pending = schedule_.expects_more(was_full())});
  }
  // One at a time, unless the route asks for batches: onConsume of a row comes before the next row
  // starts, and may end the poll.
  ConsumerTraits traits() const override {
    const bool several = options_.use_iterator && !options_.break_batch;
    const bool stops = stops_at_failure();
    return {.keyed = stops,
            .together_max = several ? kRowsTogetherMax : 1,
            .overtakes = !stops,
            .reports_reads = true};
  }

  // The first column is usually the key.
  std::string name_of(const Exchange& exchange) const override {
    if (exchange.delivery == 0) return {};
    const Value& row = row_of(exchange);
    if (!row.is_object() || row.as_object()->empty()) return {};
    const auto& [column, value] = *row.as_object()->begin();
    const std::string first = value.to_int() ? column + "=" + value.to_text() + " and " : "";
    return "the row with " + first + "the checksum " +
           std::to_string(static_cast<uint32_t>(id_of(row)));
  }
  bool gives_up() const override { return options_.on_consume_failed.has_value(); }

  async<Result<void>> open() override {
    stops_ = stops_at_failure();
    schedule_.open();
    co_return Result<void>();
  }

  async<Result<Batch>> poll(size_t max) override {
    // Kafka's transactions also ask for many, but the route has not chosen that.
    if (s_.polled_at || !s_.route->downstream.opens_unit) max = 1;
    Batch batch;
    if (rows_.empty()) {
      bool due = !schedule_.stopped();
      if (max == 1 || options_.names_schedule || !was_full())
        due = co_await schedule_.wait(failures_.paused_until());
      if (!due) co_return batch;
      marked_ = 0;
      Result<void> queried = co_await query();
      if (!queried) co_return schedule_.failed(std::move(queried.error()));
      if (rows_.empty()) co_return schedule_.nothing();  // also signals that the query works
    }
    if (schedule_.stopped()) co_return batch;
    in_flight_.clear();
    for (size_t bytes = 0; !rows_.empty() && batch.size() < max && bytes < kBytesTogetherMax;) {
      Result<Value> row = message(rows_.front());
      if (!row && !batch.empty()) break;
      if (!row) {
        drop_rows();
        co_return schedule_.failed(std::move(row.error()));
      }
      if (max > 1 && row->is_object())
        for (const auto& [name, value] : *row->as_object()) bytes += value.raw().size();
      batch.push_back(next(std::move(*row)));
    }
    co_return batch;
  }

  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    if (options_.on_consume && std::ranges::count(receipts, Outcome::done, &Receipt::outcome) > 0 &&
        receipts.size() > 1)
      co_await await_database();
    Result<void> out;
    for (size_t i = 0, tried = 0; i < receipts.size(); ++i) {
      Receipt& receipt = receipts[i];
      if (receipt.exchange.delivery == 0) co_return out;  // made by the schedule
      if (i >= tried && receipts.size() > 1) {
        const size_t count = co_await mark_together(std::span(receipts).subspan(i));
        tried = i + count;
      }
      current_ = row_of(receipt.exchange);
      is_last_ = rows_.empty() && &row_of(receipt.exchange) == &in_flight_.back();
      Result<void> consumed = co_await consume(receipt);
      if (!consumed && out.ok()) out = std::move(consumed);
      if (!out && options_.break_batch) {
        drop_rows();
        schedule_.count_failure();
        co_return out;
      }
      if (stops_ && comes_again_) {
        drop_rows();
        shared_marks_.clear();
        rows_left_ = true;
        co_return out;
      }
    }
    if (failures_.held() && !rows_.empty()) {
      drop_rows();
      rows_left_ = true;
    }
    if (is_last_ && options_.on_batch_complete && !schedule_.stopped() && !rows_left_) {
      const Value nothing;
      const Exchange empty;
      Result<int64_t> done = co_await execute(*options_.on_batch_complete, nothing, empty);
      if (!done && out.ok()) out = std::move(done.error());
    }
    co_return out;
  }

  void stop() override {
    drop_rows();
    schedule_.stop();
  }
  async<> close() override {
    drop_rows();
    co_return;
  }

 private:
  LaterStatements later_statements() const {
    return LaterStatements::of(*s_.graph, *s_.route, s_.polled_at.value_or(s_.route->body));
  }

  bool stops_at_failure() const {
    if (s_.polled_at || !options_.use_iterator) return false;
    if (options_.on_failed_row != FailedRow::automatic)
      return options_.on_failed_row == FailedRow::stop;
    if (options_.on_consume)
      return can_pass_rows(options_.query, table_use_of(*options_.on_consume));
    // A step of the route can be the mark, and a function can write to any table.
    const sql::TableUse query = table_use_of(options_.query);
    return std::ranges::any_of(later_statements().all, [&](const auto& one) {
      return one.use.changes == &s_.database && (one.use.written.empty() || query.sees(one.use)) &&
             can_pass_rows(options_.query, one.use);
    });
  }

  // Outside the transaction of a message that polls.
  async<Result<sql::Rows>> run(sql::Command command) {
    if (options_.schema.empty()) co_return co_await s_.database.run(std::move(command));
    Exchange alone;
    std::vector<sql::Command> one(1, command);
    Result<std::vector<sql::Rows>> all =
        co_await sql::execute_in_schema(alone, s_.database, options_.schema, std::move(one));
    if (!all) co_return std::move(all.error());
    co_return std::move(all->front());
  }

  // A poller has one row, under a number of its own.
  const Value& row_of(const Exchange& exchange) const {
    return in_flight_.at(in_flight_.size() == 1 ? 0 : exchange.delivery - 1);
  }

  // The last poll was full, and all of it has left the query.
  bool was_full() const {
    return marked_ > 0 && marked_ == total_ && !repeats_->repeats() &&
           (total_ == options_.messages_per_poll_max || is_limited_to(options_.query, found_));
  }

  // Without their marks, all rows that were done before an outage would run again.
  async<> await_database() {
    for (bool first = true; !schedule_.stopped(); first = false) {
      const Result<sql::Rows> answer = co_await s_.database.execute("SELECT 1", List());
      if (answer || answer.error().kind != ErrorKind::not_connected) break;
      if (first)
        s_.log.warn(options_.uri, "onConsume waits for the database: " + answer.error().what);
      co_await s_.clock.sleep(kMarkRetry);
    }
  }

  // Runs onConsume in one transaction for the rows at the front that are done, and returns their number.
  // If that fails, each is marked alone, and so gets its own error.
  async<size_t> mark_together(std::span<const Receipt> receipts) {
    if (!options_.on_consume || !sql::is_one_of(sql::leading_word(options_.on_consume->fixed),
                                                "update delete insert merge with"))
      co_return receipts.size();
    std::vector<sql::Command> commands;
    for (const Receipt& receipt : receipts) {
      if (receipt.outcome != Outcome::done) break;
      Result<sql::Command> command =
          bind(*options_.on_consume, row_of(receipt.exchange), receipt.exchange);
      if (!command) break;
      commands.push_back(std::move(*command));
    }
    const size_t count = commands.size();
    if (count < 2) co_return count;
    for (const sql::Command& command : commands) shared_marks_.push_back({command});
    const Result<std::vector<sql::Rows>> all =
        co_await s_.database.execute_all(std::move(commands));
    for (size_t i = 0; i < count; ++i)
      shared_marks_[i].affected = all ? Result<int64_t>((*all)[i].affected) : all.error();
    // A commit that got no answer can have happened.
    if (!all && all.error().kind != ErrorKind::not_connected &&
        all.error().kind != ErrorKind::timeout)
      shared_marks_.clear();
    co_return count;
  }

  async<Result<void>> query() {
    const Value nothing;
    const Exchange empty;
    const EvalScope scope{s_.env, {}, {}};
    const SqlInput input{nothing, empty, scope, options_.separator};
    Result<sql::Command> command = bind_sql(options_.query, input);
    if (!command) co_return std::move(command.error());
    // Powers of two give few statements to prepare. One more row shows whether a repeat hides any.
    const size_t waiting = (options_.use_iterator ? failures_.size() : 0) + repeats_->missed.size();
    const bool asks_more = waiting > 0 || !failures_.empty() || repeats_->repeats();
    if (const size_t max = options_.messages_per_poll_max; max > 0 && max < INT32_MAX)
      add_limit(command->sql, sql::Syntax::of(s_.database.dialect()),
                max + (asks_more ? std::bit_ceil(waiting) : 0));
    command->spools = options_.use_iterator;
    Result<sql::Rows> rows = co_await run(std::move(*command));
    if (!rows) co_return std::move(rows.error());
    warned_of_size_ = warned_of_size_ || warn_if_large(*rows, s_.log, options_.uri);
    const std::set<std::string> copied =
        rows->has_array_text ? later_statements().bound : std::set<std::string>();
    if (Result<void> allowed = check_columns(*rows, copied, scope, &options_.where); !allowed)
      co_return allowed;
    size_t count = sql::row_count(*rows);
    // Rows that wait must not use up the limit.
    const size_t limit =
        options_.messages_per_poll_max > 0 ? options_.messages_per_poll_max : count;
    if (count == 0) attempts_.clear();
    found_ = count;
    found_more_ = count > limit;
    count = std::min(count, limit + waiting);
    total_ = index_ = 0;
    result_ = std::move(*rows);
    rows_.resize(count);
    std::iota(rows_.begin(), rows_.end(), size_t{0});
    if (const Result<void> held = co_await hold_missed(); !held) {
      drop_rows();
      co_return held;
    }
    const bool holds = rows_.size() < count;
    if (!options_.use_iterator) {
      List list;
      for (const size_t row : rows_ | std::views::take(limit))
        list.emplace_back(result_.object(row));
      rows_.assign(!list.empty() || options_.route_empty ? 1 : 0, 0);
      list_ = std::move(list);
      result_ = {};
    }
    const size_t found = rows_.size();
    const auto id_at = [this](size_t row) {
      const Result<Value> read = message(row);
      return read ? id_of(*read) : 0;  // it fails when its turn comes
    };
    failures_.listed(rows_, id_at);
    failures_.end_listing();
    const auto waits = [&](size_t row) { return s_.clock.steady() < failures_.due(id_at(row)); };
    if (!stops_)
      failures_.arrange(rows_, id_at);
    else if (!failures_.empty())
      rows_.erase(std::ranges::find_if(rows_, waits), rows_.end());
    repeats_->poll_begins(!rows_.empty());
    rows_left_ = holds || rows_.size() < found;
    if (options_.use_iterator && rows_.size() > limit) rows_.resize(limit);
    total_ = rows_.size();
    if (count > 0 && total_ > 0) schedule_.found();
    if (rows_.empty()) drop_rows();
    co_return Result<void>();
  }

  async<Result<void>> hold_missed() {
    MissedMarks& missed = repeats_->missed;
    std::vector<MissedMarks::Found> found;
    for (size_t i = 0; !missed.empty() && i < rows_.size(); ++i) {
      const Result<Object> object = sql::object_at(result_, i);
      if (!object) co_return object.error();
      const Value row(*object);
      const Result<sql::Command> mark =
          options_.on_consume ? bind(*options_.on_consume, row, Exchange()) : sql::Command();
      found.push_back({id_of(row), mark ? MissedMarks::hash_of(*mark) : 0});
    }
    const Result<std::vector<bool>> held = co_await missed.review(
        s_.database, options_.schema, std::move(found), s_.clock.steady(), s_.log, options_.uri);
    if (!held) co_return held.error();
    if (!held->empty()) std::erase_if(rows_, [&](size_t row) { return (*held)[row]; });
    co_return Result<void>();
  }

  Result<Value> message(size_t row) const {
    if (!options_.use_iterator) return list_;
    Result<Object> found = sql::object_at(result_, row);
    if (!found) return std::move(found.error());
    return Value(std::move(*found));
  }

  void drop_rows() {
    rows_.clear();
    result_ = {};
    list_ = {};
  }

  Exchange next(Value row) {
    in_flight_.push_back(row);
    rows_.pop_front();
    if (rows_.empty()) drop_rows();
    Exchange exchange;
    exchange.message.body = std::move(row);
    exchange.delivery = in_flight_.size();
    const auto first = attempts_.empty() ? std::nullopt : attempts_.take(id_of(in_flight_.back()));
    if (stops_) exchange.sequence = "poll";  // a batch releases the rows behind a failed one
    if (options_.use_iterator) PolledRow::mark(exchange, in_flight_.back(), first);
    exchange.properties.set("CamelBatchIndex", static_cast<int64_t>(index_++));
    exchange.properties.set("CamelBatchSize", static_cast<int64_t>(total_));
    exchange.properties.set("CamelBatchComplete", rows_.empty());
    return exchange;
  }

  async<Result<void>> consume(Receipt& receipt) {
    const bool done = receipt.outcome == Outcome::done;
    const bool failed = receipt.outcome == Outcome::failed;
    const int64_t id = done && failures_.empty() ? 0 : id_of(current_);
    if (done) failures_.succeeded(id);
    const bool spared = failed && !failures_.failed(id, receipt.exchange.error.get());
    const std::optional<SqlText>& text = done ? options_.on_consume : options_.on_consume_failed;
    const bool marks = text && (done || (failed && !spared));
    Result<void> out;
    const SteadyTime began = s_.clock.steady();
    missed_ = false;
    if (marks) out = co_await mark_all(*text, receipt.exchange);
    comes_again_ = !out || (!done && !marks);
    if (comes_again_) attempts_.comes_again(id_of(current_), receipt.exchange);
    if (stops_ && failed && !marks) warn_of_stop(receipt.exchange, spared);
    // Whether rows lie behind the query's own limit is unknown, so that needs a second sign.
    if (out && is_last_ && (marks || (done && options_.on_batch_complete)))
      repeats_->ended_with(
          id_of(current_),
          found_more_ || ((missed_ || !done) && is_limited_to(options_.query, found_)),
          s_.clock.steady());
    if (out && marks) out = check_return(*text, done);
    out ? failures_.unstuck(id) : failures_.stuck(id_of(current_), began, out.error());
    if (marks && out && !missed_) ++marked_;
    if (done || (marks && out)) {
      failures_.forget(id);
    } else if (!options_.on_consume || (spared && text)) {
      rows_left_ = true;
    }
    co_return out;
  }

  // An outage ends by itself, and is reported as a stall if it does not.
  void warn_of_stop(const Exchange& exchange, bool spared) {
    if (spared || std::exchange(stopped_at_, id_of(current_)) == id_of(current_)) return;
    s_.log.warn(options_.uri, "all later rows wait for " + name_of(exchange) +
                                  ", which has failed (mend that row, or take it out of the query "
                                  "with onConsumeFailed)");
  }

  // A position can leave an overlap, and a mark without parameters means no particular row.
  Result<void> check_return(const SqlText& mark, bool done) {
    if (missed_ || !repeats_->awaits_first() || mark.parameters.empty()) return {};
    const int64_t id = message_number(options_.schema + current_.to_text());
    if (!repeats_->keeps_coming(id) || moves_position(options_.query, mark)) return {};
    return guessed(EvalScope{s_.env, {}, {}}, {Guess::no_effect, "row-comes-again"},
                   std::string(done ? "onConsume" : "onConsumeFailed") +
                       " has marked a row, but each poll finds that row again",
                   "let it change what the WHERE clause of the query tests", options_.where);
  }

  // A list has no fields, so a statement that names them runs for each of its rows.
  async<Result<void>> mark_all(const SqlText& text, const Exchange& exchange) {
    const EvalScope scope{s_.env, {}, {}};
    const SqlInput whole{current_, exchange, scope, options_.separator};
    if (!current_.is_list()) co_return co_await mark(text, current_, exchange);
    Result<sql::Command> bound = bind_sql(text, whole);
    if (bound) co_return co_await mark(text, current_, exchange);
    if (Guesses::is_code(bound.error().type)) co_return std::move(bound.error());
    Result<void> out;
    for (const Value& row : *current_.as_list()) {
      Result<void> marked = co_await mark(text, row, exchange);
      if (!marked && out.ok()) out = std::move(marked);
    }
    co_return out;
  }

  async<Result<void>> mark(const SqlText& text, const Value& row, const Exchange& exchange) {
    Result<int64_t> count = co_await execute(text, row, exchange);
    if (!count) co_return std::move(count.error());
    if (options_.expected_update_count >= 0 && *count != options_.expected_update_count)
      co_return Error(ErrorKind::rejected, "expected " +
                                               std::to_string(options_.expected_update_count) +
                                               " rows to be changed after consuming, but it were " +
                                               std::to_string(*count));
    co_return Result<void>();
  }

  Result<sql::Command> bind(const SqlText& text, const Value& row, const Exchange& exchange) const {
    const EvalScope scope{s_.env, {}, {}};
    if (Result<void> allowed = check_row_fields(text, row, exchange, scope); !allowed)
      return std::move(allowed.error());
    return bind_sql(text, {row, exchange, scope, options_.separator});
  }

  struct Executed {
    sql::Command command;
    Result<int64_t> affected = 0;
  };

  async<Result<int64_t>> execute(const SqlText& text, const Value& row, const Exchange& exchange) {
    Executed done;
    if (shared_marks_.empty()) {
      Result<sql::Command> command = bind(text, row, exchange);
      if (!command) co_return std::move(command.error());
      done.command = *command;
      Result<sql::Rows> rows = co_await run(std::move(*command));
      if (!rows) co_return std::move(rows.error());
      done.affected = rows->affected;
    } else {
      done = std::move(shared_marks_.front());
      shared_marks_.pop_front();
    }
    if (done.affected && *done.affected == 0 && options_.expected_update_count < 0 &&
        counts_marked_rows(text)) {
      missed_ = true;
      if (!moves_position(options_.query, text))
        repeats_->missed.note(id_of(row), std::move(done.command));
    }
    co_return std::move(done.affected);
  }

  SqlServices s_;
  SqlOptions options_;
  PollSchedule schedule_;
  SourceFailures failures_;
  FirstAttempts attempts_;
  std::shared_ptr<RepeatWatch> repeats_;
  sql::Rows result_;         // of the last poll, with useIterator
  Value list_;               // the same, without it
  std::deque<size_t> rows_;  // numbers of the rows that are not yet passed to the route
  List in_flight_;
  std::deque<Executed> shared_marks_;  // for the next rows to be settled
  Value current_;                      // the row that is being settled
  bool is_last_ = false;               // of its poll
  size_t marked_ = 0;                  // rows of this poll
  size_t index_ = 0;
  size_t total_ = 0;
  size_t found_ = 0;          // by the last query
  bool found_more_ = false;   // than maxMessagesPerPoll
  bool missed_ = false;       // the mark of the current row has changed none
  bool stops_ = false;        // at a row that must come again
  bool comes_again_ = false;  // the current row
  int64_t stopped_at_ = 0;    // the last such row that was logged
  bool warned_of_size_ = false;
  bool rows_left_ = false;  // of this poll; onConsumeBatchComplete could remove them
};

}  // namespace

std::unique_ptr<Consumer> make_consumer(const SqlServices& services, const SqlOptions& options,
                                        std::shared_ptr<RepeatWatch> repeats) {
  return std::make_unique<SqlConsumer>(services, options, std::move(repeats));
}

}  // namespace drom::sqlc

// Commit order is not key order, so a poll has three phases. It notes the newest key as its horizon,
// waits until no row below that can still be committed, and then takes the rows up to it. That serves
// a counter as well as a time, and also a time whose zone is unknown.
#include "connectors/table/source.hpp"
#include "durable/bucket_owner.hpp"
#include "durable/tables.hpp"
#include "model/polled_row.hpp"
#include "spi/capabilities.hpp"
#include "spi/route_graph.hpp"
#include "spi/source_failures.hpp"
#include "sql/column_types.hpp"
#include "sql/dialect/poll_sql.hpp"
#include "sql/row_spool.hpp"
#include "sql/source_mark.hpp"

namespace drom::tables {
namespace {

constexpr size_t kPolledRowsMax = 10'000;
constexpr size_t kPolledBytesMax = 8 << 20;
constexpr milliseconds kWaitStep{200};  // between two looks at the open transactions or the lease
constexpr std::chrono::minutes kNullCheckPeriod{1};
constexpr int64_t kFirstRevisionMax = int64_t{1} << 52;
constexpr int kPollBucket = 0;  // the last one that its holder would pass to another process

// False if something has to follow the commit of the unit: a crash would lose it. Sends that the data
// source captures are stored now, as the commit would.
async<Result<bool>> commits_all(UnitOfWork& unit, SendStore* captures) {
  std::vector<KeptSend> kept;
  bool is_all = true;
  for (std::unique_ptr<DeferredAction>& action : unit.take_deferred()) {
    std::optional<KeptSend> send = captures ? action->take() : std::nullopt;
    is_all = is_all && send;
    send ? kept.push_back(std::move(*send)) : unit.defer(std::move(action));
  }
  if (kept.empty()) co_return is_all;
  const Result<void> stored = co_await captures->store(unit, std::move(kept));
  if (!stored) co_return stored.error();
  co_return is_all;
}

// The kind keeps error handlers from acting: the row itself is not at fault.
Result<void> check_moved(const Result<sql::Rows>& written) {
  if (!written) return written.error();
  if (written->affected > 0) return {};
  return Error(ErrorKind::cancelled, "the stored position has changed since the rows were read");
}

class PollConsumer final : public Consumer, public Redelivering, public KnowsDueWork {
 public:
  PollConsumer(std::shared_ptr<TablePoll> poll, BuildContext& context)
      : poll_(std::move(poll)),
        table_(poll_->table),
        store_(poll_->store),
        shard_(context.shard()),
        route_(RouteGraph::current(context)),
        types_(sql::ColumnTypes::of(context)),
        schedule_(poll_->schedule, shard_.clock),
        failures_(shard_.clock, shard_.rng),
        owner_(store_.database(), shard_,
               {.resource = "poll:" + store_.name(),
                .table = PositionStore::table().name,
                .lease = poll_->lease}),
        alarm_(shard_.clock.make_alarm()) {}

  ConsumerTraits traits() const override {
    return {.keyed = true, .together_max = kPolledRowsMax, .reports_reads = true};
  }
  DueWork due_work() const override {
    const bool is_held_up = horizon_ && !poll_->awaited.empty();
    return failures_.due_work()
        .with({.failing_since = unseen_since_, .last_error = unseen_})
        .with({.unmoved_since = is_held_up ? horizon_->ripe_at : kNotWaiting,
               .last_error = poll_->awaited,
               .pending = (is_polling_ && horizon_) || schedule_.expects_more(false)});
  }
  std::string name_of(const Exchange& exchange) const override {
    if (exchange.delivery == 0) return {};
    return "the row at " + page_.key_of(page_.rows().at(exchange.delivery - 1)).text();
  }

  async<Result<void>> open() override {
    schedule_.open();
    std::vector<sql::Table> tables(1, PositionStore::table());
    Result<void> ready =
        co_await durable::prepare(store_.database(), std::move(tables), true, "drom ddl");
    if (ready) ready = co_await read_position();
    if (ready) ready = co_await owner_.open();
    co_return ready;
  }

  async<Result<Batch>> poll(size_t max) override {
    if (next_ < page_.rows().size() && !owner_.holds(kPollBucket)) is_interrupted_ = true;
    if (is_interrupted_ || next_ == page_.rows().size()) {
      end_page();
      if (!is_polling_) is_polling_ = co_await schedule_.wait(failures_.paused_until());
      if (schedule_.stopped()) co_return Batch();
      Result<void> advanced = co_await advance();
      if (!advanced) co_return fail(std::move(advanced.error()));
      if (page_.rows().empty()) co_return is_polling_ ? Batch() : schedule_.nothing();
      schedule_.found();
    }
    if (schedule_.stopped()) co_return Batch();
    // Kafka's transactions also ask for many, but the route has not chosen that.
    co_return take(route_.downstream.opens_unit ? max : 1);
  }

  bool wants(const Exchange& exchange) const override {
    return exchange.delivery == 0 || (!is_interrupted_ && owner_.holds(kPollBucket));
  }

  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    size_t done = passed_;
    for (const Receipt& receipt : receipts) {
      const size_t number = receipt.exchange.delivery;
      if (number == 0) continue;  // made by the schedule
      const int64_t id = page_.rows().at(number - 1).checksum;
      if (receipt.outcome == Outcome::done) failures_.succeeded(id);
      if (number <= passed_) continue;  // by the commit of the route
      if (receipt.outcome == Outcome::failed) note_failure(receipt.exchange, id);
      is_interrupted_ = is_interrupted_ || receipt.outcome != Outcome::done;
      if (!is_interrupted_) done = number;
    }
    if (done == passed_) co_return Result<void>();
    co_return co_await pass(done);
  }

  // The SourceMark of the route. Where it does nothing, settle() moves the position.
  async<> pass_in_transaction(Batch& batch) {
    Exchange& last = *std::ranges::max_element(batch, {}, &Exchange::delivery);
    UnitOfWork& unit = *last.unit;
    sql::Database& database = store_.database();
    const Result<TransactionResource*> joined = unit.joined(&database, database.name());
    const size_t count = last.delivery;
    // A broker's transaction commits later.
    if (!joined || !*joined || count == 0 || last.transaction != 0) co_return;
    const Result<bool> is_all = co_await commits_all(unit, database.sends());
    if (is_all && !*is_all) co_return;
    Result<sql::Rows> written = is_all ? Error() : is_all.error();
    if (is_all) written = co_await sql::run(last, database, write_after(count));
    const Result<void> moved = check_moved(written);
    if (moved) co_return unit.on_commit([this, count] { note_passed(count); });
    for (Exchange& exchange : batch) exchange.fail(moved.error());
  }

  void stop() override {
    schedule_.stop();
    alarm_->ring();
  }
  async<> close() override {
    end_page();
    horizon_.reset();
    is_polling_ = false;
    co_await owner_.close();
  }

 private:
  struct Horizon {
    RowKey key;
    SteadyTime ripe_at;                           // the end of lateCommitDelay
    std::optional<std::set<std::string>> open{};  // the transactions of that moment that still last
  };

  // One step of a poll: it ends the poll, waits a little, or reads a page.
  async<Result<void>> advance() {
    if (horizon_ && shard_.clock.steady() < horizon_->ripe_at) {
      co_await alarm_->wait(
          std::chrono::ceil<milliseconds>(horizon_->ripe_at - shard_.clock.steady()));
      co_return Result<void>();
    }
    Result<void> known = co_await read_position();
    if (!known) co_return known;
    if (!horizon_) co_return co_await find_horizon();
    known = co_await review_transactions();
    if (!known) co_return known;
    if (poll_->awaited.empty() && owner_.holds(kPollBucket)) co_return co_await read_page();
    co_await alarm_->wait(kWaitStep);
    co_return known;
  }

  // Memory has all done rows of a key, so it is kept unless another writer has changed the row.
  async<Result<void>> read_position() {
    Result<PositionStore::Stored> stored = co_await store_.read();
    if (stored && stored->revision == 0) {
      const Result<void> created = co_await store_.create(shard_.rng.between(1, kFirstRevisionMax));
      if (!created) co_return created;
      stored = co_await store_.read();
    }
    if (!stored) co_return stored.error();
    if (stored->revision == revision_) co_return Result<void>();
    position_ = std::move(stored->position);
    revision_ = stored->revision;
    horizon_.reset();
    co_return Result<void>();
  }

  async<Result<void>> find_horizon() {
    poll_->awaited.clear();
    Result<PolledTable::Backlog> found = co_await table_.backlog(position_.key, store_);
    if (!found) co_return found.error();
    position_.key = std::move(found->span.after);
    is_polling_ = !found->span.last.empty();
    if (is_polling_)
      horizon_ = {std::move(found->span.last), shard_.clock.steady() + poll_->late_commit_delay};
    else
      failures_.end_listing();
    if (shard_.clock.steady() < null_check_at_) co_return Result<void>();
    null_check_at_ = shard_.clock.steady() + kNullCheckPeriod;
    Result<std::string> unseen = co_await table_.unseen_rows();
    if (!unseen) co_return unseen.error();
    if (!unseen->empty() && *unseen != unseen_) shard_.log.warn(route_.id, *unseen);
    unseen_ = std::move(*unseen);
    unseen_since_ = unseen_.empty() ? kNotWaiting : std::min(unseen_since_, shard_.clock.steady());
    co_return Result<void>();
  }

  // A transaction that begins after the delay gets keys above the horizon.
  async<Result<void>> review_transactions() {
    const sql::Piece<0>& query = sql::PollSql::of(table_.database().dialect()).open_transactions;
    const std::optional<std::set<std::string>>& before = horizon_->open;
    if (!query || !poll_->awaits_transactions || (before && before->empty()))
      co_return Result<void>();
    const Result<sql::Rows> found = co_await table_.database().execute(query(), List());
    if (!found) co_return found.error();
    std::set<std::string> open;
    poll_->awaited.clear();
    for (const List& row : found->rows) {
      if (before && !before->contains(row[0].to_text())) continue;
      open.insert(row[0].to_text());
      poll_->awaited = "new rows wait for the open transaction of process " + row[1].to_text();
    }
    horizon_->open = std::move(open);
    co_return Result<void>();
  }

  async<Result<void>> read_page() {
    Result<PolledTable::Fetched> fetched = co_await table_.fetch(position_, horizon_->key);
    if (!fetched) co_return fetched.error();
    const std::vector<Page::Row>& rows = fetched->page.rows();
    failures_.listed(rows, [](const Page::Row& row) { return row.checksum; });
    failures_.end_listing();
    if (!rows.empty() && shard_.clock.steady() < failures_.due(rows.front().checksum)) {
      is_polling_ = false;
      co_return Result<void>();
    }
    if (types_.are_wanted && !rows.empty() && fetched->result.columns != result_columns_) {
      Result<Value> types = co_await table_.column_types();
      if (!types) co_return types.error();
      column_types_ = std::move(*types);
      result_columns_ = fetched->result.columns;
    }
    result_ = std::move(fetched->result);
    page_ = std::move(fetched->page);
    has_page_ = true;
    is_last_page_ = fetched->is_last;
    if (!page_.rows().empty() || !page_.has_keys()) co_return Result<void>();
    co_return co_await pass(0);  // all rows of these keys were done before
  }

  // An interrupted poll keeps its horizon, so that the next one need not wait again.
  void end_page() {
    if (!std::exchange(has_page_, false)) return;
    if (passed_ > 0 || (page_.rows().empty() && !is_interrupted_)) position_ = page_.after(passed_);
    if (is_last_page_ && !is_interrupted_) horizon_.reset();
    if (is_last_page_ || is_interrupted_) is_polling_ = false;
    result_ = {};
    page_ = Page();
    next_ = passed_ = 0;
    is_interrupted_ = false;
  }

  Result<Batch> fail(Error error) {
    is_interrupted_ = has_page_;
    end_page();
    horizon_.reset();  // after a failover, the keys below it can be used again
    is_polling_ = false;
    return schedule_.failed(std::move(error));
  }

  Result<Batch> take(size_t max) {
    Batch batch;
    for (size_t bytes = 0;
         next_ < page_.rows().size() && batch.size() < max && bytes < kPolledBytesMax;) {
      Result<Object> row = sql::object_at(result_, page_.rows()[next_].number);
      if (!row && batch.empty()) return fail(std::move(row.error()));
      if (!row) break;
      for (const auto& [name, value] : std::as_const(*row)) bytes += value.raw().size();
      Exchange& exchange = batch.emplace_back();
      exchange.message.body = std::move(*row);
      if (table_.options().query.empty())
        exchange.message.headers.set("table.name", table_.options().table);
      if (!column_types_.is_null()) exchange.properties.set(sql::kColumnTypes, column_types_);
      exchange.delivery = ++next_;
      exchange.sequence = "poll";  // a batch releases the rows behind a failed one
      PolledRow::mark(exchange, exchange.message.body);
    }
    return batch;
  }

  sql::Command write_after(size_t count) const {
    return store_.write(page_.after(count, PositionStore::kDoneRowsMax), revision_);
  }
  void note_passed(size_t count) {
    passed_ = count;
    ++revision_;
  }
  async<Result<void>> pass(size_t count) {
    const Result<sql::Rows> written = co_await store_.database().run(write_after(count));
    const Result<void> moved = check_moved(written);
    if (moved) note_passed(count);
    is_interrupted_ = is_interrupted_ || !moved;
    co_return moved;
  }

  // An outage ends by itself, and is reported as a stall if it does not.
  void note_failure(const Exchange& exchange, int64_t id) {
    if (!failures_.failed(id, exchange.error.get()) || std::exchange(reported_, id) == id) return;
    shard_.log.warn(route_.id, "all later rows wait for " + name_of(exchange) +
                                   ", which has failed (mend that row, or give the route a dead "
                                   "letter channel)");
  }

  std::shared_ptr<TablePoll> poll_;
  PolledTable& table_;
  const PositionStore& store_;
  Shard shard_;
  const RouteGraph::Route& route_;
  const sql::ColumnTypes& types_;
  PollSchedule schedule_;
  SourceFailures failures_;
  durable::BucketOwner owner_;
  std::unique_ptr<Alarm> alarm_;

  Position position_;     // at the start of the page
  int64_t revision_ = 0;  // of the stored position
  std::optional<Horizon> horizon_;
  bool is_polling_ = false;  // the next step does not wait for the schedule

  std::vector<std::string> result_columns_;  // when their types were read
  Value column_types_;

  sql::Rows result_;
  Page page_;
  bool has_page_ = false;
  bool is_last_page_ = false;    // of the poll
  bool is_interrupted_ = false;  // the row after `passed_` must come again
  size_t next_ = 0;              // rows of the page that the route has got
  size_t passed_ = 0;            // and those that the stored position has passed

  int64_t reported_ = 0;  // the last failed row that was logged
  std::string unseen_;    // the last such warning
  SteadyTime unseen_since_ = kNotWaiting;
  SteadyTime null_check_at_ = SteadyTime::min();
};

}  // namespace

std::unique_ptr<Consumer> make_poll_consumer(std::shared_ptr<TablePoll> poll,
                                             BuildContext& context) {
  auto consumer = std::make_unique<PollConsumer>(std::move(poll), context);
  sql::SourceMarks::of(context).by_route[std::string(context.route_id())] =
      std::bind_front(&PollConsumer::pass_in_transaction, consumer.get());
  return consumer;
}

}  // namespace drom::tables

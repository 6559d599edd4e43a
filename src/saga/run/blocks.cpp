#include "saga/run/blocks.hpp"

#include "base/answer.hpp"
#include "base/text.hpp"
#include "saga/run/run.hpp"

namespace drom::saga {
namespace {

// A step joins without reading the others. $3 is its timeout, $4 the limit of steps.
constexpr const char* kJoin =
    R"(UPDATE drom_saga SET stamp = $2{bigint}, version = version + 1, steps = steps + 1,
  wake_at = CASE WHEN wake_at IS NULL OR wake_at > {now} + $3{bigint} THEN {now} + $3{bigint} ELSE wake_at END,
  deadline_at = CASE WHEN deadline_at IS NULL OR deadline_at > {now} + $3{bigint}
    THEN {now} + $3{bigint} ELSE deadline_at END
WHERE id = $1{text} AND status IN ('running', 'waiting') AND steps < $4{bigint}
  AND (deadline_at IS NULL OR deadline_at > {now}))";
constexpr const char* kAddBlock =
    "INSERT INTO drom_saga_step (saga_id, seq, step, state, targets, input, changed_at) "
    "SELECT id, steps - 1, $3{text}, 'done', $4{text}, $5{bytea}, {now} {won}";

Error too_late(const std::string& verb, Status status) {
  std::string name(name_of(status));
  for (char& c : name) c = capital_letter(c);
  return saga_error("Cannot " + verb + ": status is " + name,
                    "its timeout has passed, or another step or an operator has ended the saga");
}

bool went(Status status, SagaOutcome outcome) {
  using enum Status;
  if (outcome == SagaOutcome::complete)
    return status == completing || status == completed || status == completion_failed;
  return status == compensating || status == compensated || status == compensation_failed;
}

class BlockSaga final : public Saga {
 public:
  // A new saga. It is stored with its first step.
  BlockSaga(Node& node, std::string route)
      : node_(node),
        id_(node.store.new_id()),
        route_(std::move(route)),
        hold_(std::make_shared<Hold>(node, id_)) {}
  BlockSaga(Node& node, std::string route, std::string id)
      : node_(node), id_(std::move(id)), route_(std::move(route)), stored_(true) {}

  const std::string& id() const override { return id_; }
  const std::string& route() const override { return route_; }
  bool decided() const override { return !undecided(status_); }

  // Not in the caller's transaction: a rollback does not undo the calls that the block has made.
  async<Result<void>> enlist(const SagaStep& step, Object options, const Exchange& by) override {
    if (decided()) co_return too_late("begin", status_);
    if ((step.compensation && !node_.targets.has(step.compensation_key)) ||
        (step.completion && !node_.targets.has(step.completion_key)))
      co_return saga_error("the block has another saga service than the saga that it joins",
                           "give both the same sagaService");
    if (holds_the_writer(by))
      co_return Error(ErrorKind::config,
                      "a saga block cannot begin inside an open SQLite transaction",
                      "put it before the first SQL step, or use a saga with named steps");
    const Result<Value> input = store_options(options, by);
    if (!input) co_return input.error();
    const Result<std::vector<sql::Rows>> done =
        co_await node_.store.run(joining(step, *input), nullptr);
    if (!done) co_return done.error();
    stored_ = true;
    if (step.timeout) node_.look_at(node_.shard.clock.steady() + *step.timeout);
    if (done->back().affected > 0) co_return Result<void>();
    const Result<Record> saga = co_await node_.store.load(id_, nullptr);
    if (!saga) co_return saga.error();
    if (std::ssize(saga->inputs) >= node_.options.steps_max)
      co_return saga_error("the saga has " + std::to_string(saga->inputs.size()) + " steps",
                           "raise maxSteps of the saga service");
    co_return too_late("begin",
                       undecided(saga->state.status) ? Status::compensating : saga->state.status);
  }

  async<Result<void>> end(SagaOutcome outcome, const Exchange& by) override {
    const HoldPtr hold = release(by);
    const bool back = outcome == SagaOutcome::compensate;
    // Recovery compensates a running saga whose hold has ended.
    if (!stored_ || (back && hold && by.unit && by.unit->rollback_only())) {
      status_ = Status::compensating;
      co_return Result<void>();
    }
    const Decision decision = [&](Record& record) {
      if (!undecided(record.state.status)) return false;
      if (node_.time_out(record)) return true;
      if (back && by.failed()) record.error = with_answer(*by.error);
      if (back) return record.machine(node_.options.policy).cancel();
      record.machine(node_.options.policy).complete();
      return true;
    };
    Result<Status> status = co_await decide(node_, id_, decision, by);
    // The answer to a commit can be lost, and the caller must not take a completed saga for failed.
    if (!status && !by.unit) status = co_await decide(node_, id_, decision, by);
    if (!status) co_return status.error();
    status_ = *status;
    if (!went(status_, outcome)) co_return too_late(back ? "compensate" : "complete", status_);
    co_return Result<void>();
  }

  async<Result<void>> leave(const Exchange& by) override {
    const HoldPtr hold = release(by);
    if (decided()) co_return Result<void>();
    const Decision decision = [](Record& record) {
      if (record.state.status != Status::running) return false;
      record.state.status = Status::waiting;
      record.state.pause.reset();
      return true;
    };
    const Result<Status> status = co_await decide(node_, id_, decision, by);
    if (!status) co_return status.error();
    status_ = *status;
    co_return Result<void>();
  }

 private:
  // The hold lasts as long as the transaction that stores the end of the block.
  HoldPtr release(const Exchange& by) {
    if (by.unit) by.unit->on_commit([hold = hold_] {});
    return std::move(hold_);
  }

  bool holds_the_writer(const Exchange& by) const {
    if (!by.unit || !node_.store.syntax().single_writer) return false;
    const sql::Database& database = node_.store.database();
    const Result<TransactionResource*> joined = by.unit->joined(&database, database.name());
    return joined && *joined;
  }

  std::vector<sql::Command> joining(const SagaStep& step, const Value& input) {
    Store& store = node_.store;
    const auto definition = std::make_shared<Definition>();
    definition->add({step.route + "/" + step.id, {"", step.compensation_key, step.completion_key}},
                    {});
    std::vector<sql::Command> out;
    if (!stored_) {
      Record record;
      record.id = id_;
      record.address = {node_.options.service, route_, id_};
      record.definition = definition;
      record.options = node_.ownership.mark_of(route_);
      record.runner = node_.owner.id();
      out = store.writes(record);
    }
    const int64_t stamp = store.new_stamp();
    out.push_back(
        store.command(kJoin, {id_, stamp, or_null(step.timeout), node_.options.steps_max}));
    out.push_back(store.command(
        kAddBlock, {id_, stamp, definition->steps[0].name, definition->text(), input}));
    return out;
  }

  Node& node_;
  std::string id_, route_;
  HoldPtr hold_;  // while the block that began the saga runs
  bool stored_ = false;
  Status status_ = Status::running;
};

class BlockService final : public SagaService {
 public:
  explicit BlockService(std::shared_ptr<Node> node) : node_(std::move(node)) {}

  async<Result<SagaPtr>> begin(const SagaStep& step, const Exchange&) override {
    co_return SagaPtr(std::make_shared<BlockSaga>(*node_, step.route));
  }

  async<Result<SagaPtr>> find(std::string id) override {
    if (!is_name(id)) co_return SagaPtr();
    const sql::Command select = node_->store.command(
        "SELECT name FROM drom_saga WHERE id = $1{text} AND service = $2{text} AND definition = '' "
        "AND ended_at IS NULL",
        {id, node_->options.service});
    const Result<sql::Rows> found = co_await node_->store.query(select);
    if (!found) co_return found.error();
    if (found->rows.empty()) co_return SagaPtr();
    co_return SagaPtr(std::make_shared<BlockSaga>(*node_, found->rows[0][0].to_text(), id));
  }

  std::string key_of(const std::string& place, const std::string& uri,
                     AsyncProcessor* target) override {
    return node_->targets.add(place, uri, target);
  }
  void declare(const SagaStep& step) override { node_->ownership.add(step); }

 private:
  std::shared_ptr<Node> node_;
};

}  // namespace

async<Result<Status>> decide(Node& node, std::string id, Decision decision, const Exchange& by) {
  UnitOfWork own;
  own.isolation = Isolation::read_committed;
  UnitOfWork& unit = by.unit ? *by.unit : own;
  Result<Record> locked = co_await node.store.lock(id, unit);
  if (!locked) co_return locked.error();
  if (!decision(*locked)) {
    co_await own.rollback();
    co_return locked->state.status;
  }
  locked->runner = node.can_run(*locked) ? node.owner.id() : "";
  const auto run = std::make_shared<Run>(node, std::move(*locked));
  const Result<bool> saved = co_await node.store.save(run->record, &unit);
  if (!saved) co_return saved.error();
  if (!*saved) co_return Error(ErrorKind::transient, "the saga " + id + " has changed meanwhile");
  const Result<void> committed = co_await own.commit();
  if (!committed) co_return committed.error();
  co_await Run::follow(run, by);
  co_return run->committed.status;
}

std::shared_ptr<SagaService> block_service(std::shared_ptr<Node> node) {
  return std::make_shared<BlockService>(std::move(node));
}

}  // namespace drom::saga

// Transactional Client: one unit of work around the children, per exchange. The database
// transaction opens on first use; at the end it commits, then the held-back sends go out, then the
// source is acknowledged by the engine. An error rolls back and leaves the block as a failure, so
// that the error policy outside redelivers the whole block: one attempt is one unit of work. Shard
// thread.
//   - A failure inside that was caught leaves a transaction that cannot commit; the block then
//     fails rather than pretending.
//   - A held-back send that fails after the commit fails the exchange too; the commit stands.
#include <algorithm>
#include <array>
#include <boost/asio/io_context.hpp>
#include <iterator>
#include <set>

#include "drom/rt/unit_of_work.hpp"
#include "eip/rollback_mark.hpp"
#include "eip/send/deferred_send.hpp"
#include "eip/steps/transacted/batch_rules.hpp"
#include "eip/steps/transacted/sharing_check.hpp"
#include "eip/steps/transacted/unit_deadline.hpp"
#include "machines/batch_cutter.hpp"
#include "model/error_place.hpp"
#include "rt/route_units.hpp"
#include "spi/attachments/batched.hpp"
#include "spi/attachments/handling.hpp"
#include "spi/attachments/held_permits.hpp"
#include "spi/attachments/recall.hpp"
#include "spi/key_order.hpp"
#include "spi/specs/block_handler_spec.hpp"
#include "spi/step_support.hpp"
#include "spi/trace/places.hpp"
#include "sql/batch_block.hpp"
#include "sql/block_plan.hpp"
#include "sql/failed_command.hpp"

namespace drom {
namespace {

enum class Propagation : uint8_t { required, requires_new, suppress, mandatory };

// Puts a unit of work on an exchange and takes it off again, also when the coroutine is cancelled.
class OnExchange {
 public:
  OnExchange(Exchange& exchange, UnitOfWork* unit)
      : exchange_(exchange), outer_(exchange.unit), suspension_(exchange) {
    exchange_.unit = unit;
  }
  ~OnExchange() { exchange_.unit = outer_; }
  OnExchange(const OnExchange&) = delete;
  OnExchange& operator=(const OnExchange&) = delete;

 private:
  Exchange& exchange_;
  UnitOfWork* outer_;
  Suspension suspension_;
};

// The same for a batch that shares one unit.
class InUnit {
 public:
  InUnit(Batch& batch, UnitOfWork& unit) : batch_(batch) {
    for (Exchange& exchange : batch_) exchange.unit = &unit;
  }
  ~InUnit() {
    for (Exchange& exchange : batch_) exchange.unit = nullptr;
  }
  InUnit(const InUnit&) = delete;
  InUnit& operator=(const InUnit&) = delete;

 private:
  Batch& batch_;
};

class Transacted final : public AsyncProcessor {
 public:
  struct Options {
    Propagation propagation;
    Isolation isolation;
    BatchRules batch;
    SharingCheck sharing;
    bool streams;
  };
  Transacted(Options options, std::unique_ptr<AsyncProcessor> children, sql::BlockPlan plan,
             RouteUnits& units, Probe* probe)
      : propagation_(options.propagation),
        isolation_(options.isolation),
        batch_(options.batch),
        sharing_(std::move(options.sharing)),
        streams_(options.streams),
        children_(std::move(children)),
        plan_(std::move(plan)),
        units_(units),
        probe_(probe) {}

  bool takes_streams() const override { return streams_; }
  bool takes_batches() const override { return batch_.size > 1; }
  size_t batch_wanted() const override { return batch_.size; }

  async<> run(Batch& batch, Scope& scope) override {
    if (batch_.size == 1 || batch.size() == 1 || batch.front().unit) {
      for (Exchange& exchange : batch) co_await run_alone(exchange, scope);
      co_return;
    }
    const bool shares = co_await sharing_.allows(scope);
    const auto parts = attached<PartsOfSplit>(batch.front());
    if (!parts) co_return co_await run_in_batches(batch, shares ? batch_.size : 1, scope);
    Batch before;
    parts->suspect = 0;
    if (shares) parts->suspect = co_await run_together(batch, before, scope);
    if (parts->suspect) std::ranges::for_each(batch, &Exchange::stop);
  }

 private:
  // A bad message ends up in a transaction of its own, and so fails alone.
  async<> run_in_batches(std::span<Exchange> rest, size_t size, Scope& scope) {
    BatchCutter cutter(size);
    std::set<std::string> undone;  // keys of messages that failed: their later ones must wait
    while (!rest.empty()) {
      const std::span<Exchange> some = rest.first(batch_.count(rest, cutter.next(), undone));
      Batch before;
      if (undone.contains(some.front().ordered_by())) {
        some.front().fail(behind_failure());
      } else if (some.size() == 1) {
        before.push_back(some.front().copy());
        co_await run_alone(some.front(), scope);
        cutter.ended(1, !some.front().failed());
      } else {
        const std::optional<size_t> suspect = co_await run_together(some, before, scope);
        if (suspect) {
          cutter.rolled_back(*suspect);
          continue;
        }
        cutter.ended(some.size(), true);
      }
      // Several have failed if their commit or their sends got no answer.
      for (size_t i = 0; i < before.size(); ++i) {
        Exchange& one = some[i];
        if (!one.failed()) continue;
        if (undone.contains(one.ordered_by()))
          hold_back(one);
        else
          co_await handle_failure(one, before[i], scope);
        if (one.failed() && !one.ordered_by().empty()) undone.insert(one.ordered_by());
      }
      rest = rest.subspan(some.size());
    }
  }

  // The error policy would see the failure only after the whole batch, whose later messages would then
  // overtake a redelivery.
  async<> handle_failure(Exchange& exchange, const Exchange& before, Scope& scope) {
    struct Again final : AsyncProcessor {
      explicit Again(Transacted& own) : block(own) {}
      bool takes_streams() const override { return block.takes_streams(); }
      async<> run(Batch& batch, Scope& inner) override { return block.run(batch, inner); }
      Transacted& block;
    };
    if (!scope.errors || exchange.error_exhausted || Handling::is_left_to_caller(exchange))
      co_return;
    if (!again_.waiting) {
      again_ = Step(std::make_unique<Again>(*this));
      again_.id = scope.step;
      again_.probe = probe_;
    }
    place_error(exchange, scope.route, again_.id, ErrorAuthor::engine);
    co_await scope.errors->handle(exchange, scope.errors->redelivers() ? &before : nullptr, again_,
                                  scope);
  }

  // One transaction for all. If it rolls back, they are unchanged, and the result names a suspect.
  // If some fail although it can have committed, `before` gets all as they came.
  async<std::optional<size_t>> run_together(std::span<Exchange> members, Batch& before,
                                            Scope& scope) {
    Batch batch;
    batch.reserve(members.size());
    for (const Exchange& exchange : members) batch.push_back(exchange.copy());
    for (size_t i = 0; batch_.sends && i < batch.size(); ++i)
      attach(batch[i], std::make_shared<BatchMember>(BatchMember{i}));
    const bool done = co_await commit_together(batch, scope);
    if (done) {
      if (batch_.sends) std::ranges::for_each(batch, detach<BatchMember>);
      if (std::ranges::any_of(batch, &Exchange::failed))
        std::ranges::move(members, std::back_inserter(before));
      std::ranges::move(batch, members.begin());
      co_return std::nullopt;
    }
    const size_t suspect = sql::first_at_fault(batch);
    report_rollback(batch, scope);
    co_return suspect < batch.size() ? suspect : 0;
  }

  // The span of the step goes on with the next attempt, so the shared one gets a span of its own.
  void report_rollback(Batch& batch, const Scope& scope) const {
    OpenSpans spans(probe_, batch, scope.clock);
    for (Exchange& exchange : batch) note_rollback(probe_, exchange);
    spans.end();
  }

  async<bool> commit_together(Batch& batch, Scope& scope) {
    UnitPlan plan{.only_sql = plan_.for_unit(batch.front()).only_sql};
    UnitOfWork unit;
    unit.isolation = isolation_;
    unit.batch_max = batch_.size;
    const InUnit guard(batch, unit);
    const RouteUnits::Entry entry(units_, batch.front(), plan);
    Scope inner = scope;
    inner.errors = nullptr;
    co_await children_->run(batch, inner);
    const bool failed = std::ranges::any_of(batch, &Exchange::failed);
    // A rollback that one exchange requested must not discard the others.
    if (failed || unit.rollback_only()) {
      co_await unit.rollback();
      co_return false;
    }
    Result<void> committed = co_await unit.commit();
    if (unit.committed()) co_await send_deferred(unit, batch);
    if (committed) co_return true;
    if (!can_be_committed(unit, committed.error())) co_return false;
    // The rows are or can be committed, so leave the retry to the source and the inbox.
    for (Exchange& exchange : batch) exchange.fail(committed.error());
    co_return true;
  }

  async<> run_alone(Exchange& exchange, Scope& scope) {
    const bool inside = exchange.unit != nullptr;
    if (propagation_ == Propagation::suppress) {
      co_await run_without(exchange, scope);
    } else if (propagation_ == Propagation::mandatory && !inside) {
      exchange.fail(Error(ErrorKind::rejected,
                          "there is no transaction, and this block demands one",
                          "put it inside a transacted block, or use PROPAGATION_REQUIRED"));
    } else if (propagation_ == Propagation::requires_new || !inside) {
      const std::shared_ptr<HeldPermits> permits = attached<HeldPermits>(exchange);
      co_await run_in_new(exchange, scope);
      release_permits(exchange, permits);
    } else if (isolation_ > exchange.unit->isolation) {
      exchange.fail(Error(ErrorKind::config,
                          "this block asks for more isolation than the transaction that it joins",
                          "set `isolation` on the outer block, or use PROPAGATION_REQUIRES_NEW"));
    } else {
      co_await run_joined(exchange, scope);
    }
  }

  async<> run_without(Exchange& exchange, Scope& scope) {
    const OnExchange guard(exchange, nullptr);
    co_await run_one(*children_, exchange, scope);
  }

  // The outer block ends the transaction. After a failure in here it can only roll back.
  async<> run_joined(Exchange& exchange, Scope& scope) {
    Scope inner = scope;
    inner.errors = nullptr;
    co_await run_one(*children_, exchange, inner);
    if (exchange.failed()) exchange.unit->mark_rollback_only();
  }

  async<> run_in_new(Exchange& exchange, Scope& scope) {
    UnitPlan plan = plan_.for_unit(exchange);
    UnitOfWork unit;
    unit.isolation = isolation_;
    unit.batch_max = batch_.size;
    const OnExchange guard(exchange, &unit);
    const RouteUnits::Entry entry(units_, exchange, plan);
    Scope inner = scope;
    inner.errors = nullptr;
    co_await run_one(*children_, exchange, inner);
    Recall::obey(exchange);  // a caller that has given up must not get a late commit
    if (exchange.failed() || unit.rollback_only()) {
      co_await unit.rollback();
      note_rollback(probe_, exchange);
      if (plan.withdrawn) co_return withdraw(exchange, *plan.withdrawn);
      const bool asked = exchange.properties.find(kRollbackAsked) != nullptr;
      if (!exchange.failed() && !asked) exchange.fail(unexpected_rollback());
      co_return;
    }
    Result<void> committed = co_await unit.commit();
    if (plan.finish) plan.finish(exchange);
    if (unit.committed() && batch_.size > 1) co_await send_deferred(unit, std::span(&exchange, 1));
    if (committed) co_return;
    if (!can_be_committed(unit, committed.error())) note_rollback(probe_, exchange);
    exchange.fail(std::move(committed.error()));
    if (plan.last_failed) place_error(exchange, scope.route, plan.last_step, ErrorAuthor::engine);
  }

  // A commit that got no answer can have happened.
  static bool can_be_committed(const UnitOfWork& unit, const Error& error) {
    return unit.committed() || error.kind == ErrorKind::timeout ||
           error.kind == ErrorKind::not_connected;
  }

  // What the block has concluded from rows that never became durable does not count.
  static void withdraw(Exchange& exchange, const Error& error) {
    exchange.properties.erase(kRollbackAsked);
    exchange.error_exhausted = false;
    exchange.fail(error);
  }

  static Error unexpected_rollback() {
    return Error(ErrorKind::rejected,
                 "the transaction could only roll back, because an error inside it was caught",
                 "let the error leave the transacted block, or end the message with `rollback`");
  }

  Propagation propagation_;
  Isolation isolation_;
  BatchRules batch_;
  SharingCheck sharing_;
  bool streams_;
  std::unique_ptr<AsyncProcessor> children_;
  sql::BlockPlan plan_;
  RouteUnits& units_;
  Probe* probe_;
  Step again_;  // this block, for a redelivery
};

struct PropagationName {
  const char* name;
  Propagation propagation;
};
// Spring's names, and the short ones.
constexpr PropagationName kPropagationNames[] = {
    {"PROPAGATION_REQUIRED", Propagation::required},
    {"PROPAGATION_REQUIRES_NEW", Propagation::requires_new},
    {"PROPAGATION_NOT_SUPPORTED", Propagation::suppress},
    {"PROPAGATION_MANDATORY", Propagation::mandatory},
    {"required", Propagation::required},
    {"requiresNew", Propagation::requires_new},
    {"suppress", Propagation::suppress},
    {"mandatory", Propagation::mandatory},
};

// In the order of Isolation.
constexpr std::array kIsolations = {"DEFAULT", "READ_COMMITTED", "REPEATABLE_READ", "SERIALIZABLE"};

Isolation isolation_of(std::string_view name) {
  for (size_t i = 0; i < kIsolations.size(); ++i)
    if (iequals(name, kIsolations[i])) return static_cast<Isolation>(i);
  return Isolation::server_default;
}

ConfigSpec transacted_spec() {
  ConfigSpec spec;
  spec.name = "transacted";
  spec.title = "Transacted";
  spec.doc =
      "Makes its steps one transaction: SQL steps, the keys of idempotentConsumer and outbox rows "
      "on the same data source commit together or not at all; sends to the outside go out after "
      "the commit. An error rolls back, and a redelivery runs the whole block again. With "
      "`redeliveryPolicy` or `deadLetterUri` it has an error handler of its own. Without `steps` "
      "it takes the rest of the route.";
  OptionSpec ref =
      option("ref", OptionType::text,
             "What happens when there is a transaction already: PROPAGATION_REQUIRED joins it, "
             "PROPAGATION_REQUIRES_NEW opens another, PROPAGATION_NOT_SUPPORTED (suppress) runs "
             "outside of it, PROPAGATION_MANDATORY fails when there is none.",
             "PROPAGATION_REQUIRED");
  ref.example = "requiresNew";
  OptionSpec batch =
      option("batch", OptionType::integer,
             "How many messages of a source, rows of a poll or parts of a split may share one "
             "transaction and its round trips. The block never waits for a batch to fill, and a "
             "bad message fails alone. All steps inside must belong to the transaction.",
             "1");
  batch.minimum = 1;
  batch.maximum = 10'000;
  spec.options.push_back(std::move(ref));
  spec.options.push_back(std::move(batch));
  spec.options.push_back(
      {.name = "timeout",
       .type = OptionType::duration,
       .doc = "Rolls back when the steps of one attempt take longer. The block then fails with "
              "`timeout`, as soon as the running step has ended. 0: no limit.",
       .fallback = "0",
       .minimum = 0});
  spec.options.push_back(
      {.name = "isolation",
       .type = OptionType::enumeration,
       .doc =
           "The isolation level. A conflict fails with `transient`. SQLite is always serializable.",
       .fallback = "DEFAULT",
       .values = {kIsolations.begin(), kIsolations.end()}});
  std::ranges::move(block_handler_options(), std::back_inserter(spec.options));
  spec.steps = StepsRule::optional;
  spec.example =
      "- transacted:\n    steps:\n      - to: \"sql:insert into orders(id) values "
      "(:#${header.id})\"\n"
      "      - to: \"outbox:orders\"\n";
  return spec;
}

BuildContext::Unit unit_of(std::string_view ref) {
  for (const PropagationName& entry : kPropagationNames) {
    if (!iequals(entry.name, ref)) continue;
    if (entry.propagation == Propagation::suppress) return BuildContext::Unit::none;
    if (entry.propagation == Propagation::requires_new) return BuildContext::Unit::own;
  }
  return BuildContext::Unit::join;
}

void check_own_handler(const StepSpec& spec, const Config& config, bool opens,
                       BuildContext& context) {
  const OptionText* const handler = find_block_handler(spec);
  if (handler && (!opens || context.in_unit()))
    context.diagnostics().error(
        "E0505", handler->where,
        "'" + handler->name +
            "' acts after the rollback of an outermost transaction, which this block is not",
        "write it at the outermost `transacted`, or in the `errorHandler` of the route");
  if (config.flag("useOriginalMessage") && !spec.find("deadLetterUri"))
    context.diagnostics().error("E0503", config.where("useOriginalMessage"),
                                "useOriginalMessage has no effect without deadLetterUri",
                                "set `deadLetterUri`, or remove it");
}

Step make_transacted(const StepSpec& spec, const Config& config, BuildContext& context) {
  const std::string_view ref = bean_name(config.text("ref"));
  const size_t first_call = RouteGraph::of(context).next_call();
  const auto batch = static_cast<size_t>(config.integer("batch"));
  sql::BatchBlock& block = sql::BatchBlock::of(context);
  const sql::BatchBlock outer = std::exchange(block, {.size = batch});
  std::unique_ptr<Pipeline> children = context.parts().pipeline(spec.steps, unit_of(ref));
  block = outer;
  if (batch > 1) RouteGraph::current(context).downstream.shares_unit = true;
  const BatchRules rules = BatchRules::of(batch, first_call, context);
  std::vector<std::string> known;
  for (const PropagationName& entry : kPropagationNames) {
    if (!iequals(entry.name, ref)) {
      known.emplace_back(entry.name);
      continue;
    }
    if (!children) return Step();
    const bool joins = entry.propagation == Propagation::required ||
                       entry.propagation == Propagation::requires_new;
    check_own_handler(spec, config, joins, context);
    if (batch > 1 && (!joins || !children->takes_batches()))
      context.diagnostics().error(
          "E0506", config.where("batch"), "these steps cannot share a transaction in batches",
          "batch is for steps of the transaction only: sql, outbox, idempotentConsumer, sends that wait for the commit, "
          "steps that only change the message, and choice, filter or split around these");
    if (entry.propagation == Propagation::suppress &&
        (config.given("timeout") || config.given("isolation")))
      context.diagnostics().error("E0505", config.where("ref"),
                                  "this block runs without a transaction",
                                  "remove `timeout` and `isolation`");
    const Transacted::Options options{
        .propagation = entry.propagation,
        .isolation = isolation_of(config.text("isolation")),
        .batch = rules,
        .sharing = SharingCheck(batch > 1 ? RouteGraph::of(context).calls().subspan(first_call)
                                          : std::span<RouteGraph::Call>()),
        .streams = has_streaming_split(spec, context.registry())};
    return Step(std::make_unique<Transacted>(
        options, with_deadline(std::move(children), config.duration("timeout")),
        sql::BlockPlan(spec.steps, first_call, context), RouteUnits::of(context.io()),
        Places::of(context).innermost()));
  }
  context.diagnostics().error("E0502", config.where("ref"),
                              "no transaction policy '" + std::string(ref) + "'",
                              did_you_mean(ref, known));
  return Step();
}

}  // namespace

void register_transacted_step(Registry& registry) {
  registry.add(StepInfo{"transacted",
                        transacted_spec,
                        make_transacted,
                        {.takes_rest = true,
                         .opens_unit = true,
                         .has_span = true,
                         .in_history = true,
                         .copies = true,
                         .keeps_body = true}});
}

}  // namespace drom

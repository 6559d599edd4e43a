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

#include "drom/rt/unit_of_work.hpp"
#include "eip/batch/shared_attempt.hpp"
#include "eip/rollback_mark.hpp"
#include "eip/send/deferred_send.hpp"
#include "eip/steps/transacted/sharing_check.hpp"
#include "eip/steps/transacted/unit_deadline.hpp"
#include "model/error_place.hpp"
#include "rt/route_units.hpp"
#include "spi/attachments/batched.hpp"
#include "spi/attachments/held_permits.hpp"
#include "spi/attachments/recall.hpp"
#include "spi/load/send_targets.hpp"
#include "spi/specs/block_handler_spec.hpp"
#include "spi/step_support.hpp"
#include "spi/trace/places.hpp"
#include "sql/batch_block.hpp"
#include "sql/block_plan.hpp"
#include "sql/source_mark.hpp"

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

// The steps of a block, and then the write of the route's source.
class Marked final : public AsyncProcessor {
 public:
  Marked(std::unique_ptr<AsyncProcessor> steps, sql::SourceMark mark)
      : steps_(std::move(steps)), mark_(std::move(mark)) {}

  bool takes_streams() const override { return steps_->takes_streams(); }
  async<> run(Batch& batch, Scope& scope) override {
    co_await steps_->run(batch, scope);
    if (batch.empty() || std::ranges::any_of(batch, &Exchange::failed)) co_return;
    if (!batch.front().unit->rollback_only()) co_await mark_(batch);
  }

 private:
  std::unique_ptr<AsyncProcessor> steps_;
  sql::SourceMark mark_;
};

// The steps of a block whose messages or parts share round trips, and then the look for new triggers.
class Confirmed final : public AsyncProcessor {
 public:
  // `attempt` is null for the parts of one message.
  Confirmed(AsyncProcessor& steps, SharingCheck& sharing, SharedAttempt* attempt)
      : steps_(steps), sharing_(sharing), attempt_(attempt) {}

  bool takes_streams() const override { return steps_.takes_streams(); }
  async<> run(Batch& batch, Scope& scope) override {
    const uint64_t uses = sharing_.uses();
    if (batch.size() > 1) sharing_.watch_tables(batch.front());
    co_await steps_.run(batch, scope);
    if (batch.size() == 1 && uses == sharing_.uses()) co_return;
    if (std::ranges::any_of(batch, &Exchange::failed) || batch.front().unit->rollback_only())
      co_return;
    Result<void> confirmed = co_await sharing_.confirm_tables(batch.front(), scope);
    if (confirmed) co_return;
    attempt_ ? attempt_->refuse() : batch.front().fail(std::move(confirmed.error()));
  }

 private:
  AsyncProcessor& steps_;
  SharingCheck& sharing_;
  SharedAttempt* attempt_;
};

std::unique_ptr<AsyncProcessor> with_mark(std::unique_ptr<AsyncProcessor> steps,
                                          sql::SourceMark mark) {
  if (!mark) return steps;
  return std::make_unique<Marked>(std::move(steps), std::move(mark));
}

// Only a block that runs once for a message, and that no effect follows, commits all of its work.
sql::SourceMark mark_of_block(BuildContext& context) {
  const RouteGraph::Route& route = RouteGraph::current(context);
  const auto& marks = sql::SourceMarks::of(context).by_route;
  const auto found = marks.find(route.id);
  const bool ends_route = route.position.last && Declarations::of(context).open.size() == 1;
  return ends_route && found != marks.end() ? found->second : nullptr;
}

class Transacted final : public AsyncProcessor {
 public:
  struct Options {
    Propagation propagation;
    Isolation isolation;
    size_t batch;     // as written
    size_t trip_max;  // how many parts of one message may share a round trip
    SharingCheck sharing;
    bool streams;
    sql::SourceMark mark;  // null unless the commit of this block can acknowledge the message
  };
  Transacted(Options options, std::unique_ptr<AsyncProcessor> children, sql::BlockPlan plan,
             RouteUnits& units, Probe* probe)
      : propagation_(options.propagation),
        isolation_(options.isolation),
        batch_(options.batch),
        trip_max_(options.trip_max),
        sharing_(std::move(options.sharing)),
        streams_(options.streams),
        children_(with_mark(std::move(children), std::move(options.mark))),
        plan_(std::move(plan)),
        units_(units),
        probe_(probe) {}

  bool takes_streams() const override { return streams_; }
  bool takes_batches() const override { return batch_ > 1; }
  size_t batch_wanted() const override { return batch_; }

  async<> run(Batch& batch, Scope& scope) override {
    if (scope.attempt) co_return co_await join_attempt(batch, scope);
    for (Exchange& exchange : batch)
      if (batch_ == 1 || !WaitingFailure::restore(exchange)) co_await run_alone(exchange, scope);
  }

 private:
  async<> join_attempt(Batch& batch, Scope& scope) {
    const bool allowed = co_await sharing_.allows(scope);
    if (!allowed) scope.attempt->refuse();
    for (const Exchange& exchange : batch)
      if (const auto member = attached<BatchMember>(exchange))
        member->plain_tables = sharing_.has_plain_tables();
    const SharedAttempt::Transaction transaction{units_, isolation_,
                                                 plan_.for_unit(batch.front()).only_sql, probe_};
    Confirmed confirmed(*children_, sharing_, scope.attempt);
    AsyncProcessor& steps = sharing_.trusts_tables() ? confirmed : *children_;
    co_await scope.attempt->run_in_transaction(steps, batch, scope, transaction);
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
      // The parts of a split share round trips too.
      if (trip_max_ > 1 && !inside && sharing_.needs_links()) co_await sharing_.allows(scope);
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
    unit.batch_max = trip_max_;
    const OnExchange guard(exchange, &unit);
    const RouteUnits::Entry entry(units_, exchange, plan);
    Scope inner = scope;
    inner.errors = nullptr;
    Confirmed confirmed(*children_, sharing_, nullptr);
    co_await run_one(trip_max_ > 1 && sharing_.trusts_tables() ? confirmed : *children_, exchange,
                     inner);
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
    if (unit.committed() && trip_max_ > 1) co_await send_deferred(unit, std::span(&exchange, 1));
    if (committed) co_return;
    if (!can_be_committed(unit, committed.error())) note_rollback(probe_, exchange);
    exchange.fail(std::move(committed.error()));
    if (plan.last_failed) place_error(exchange, scope.route, plan.last_step, ErrorAuthor::engine);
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
  size_t batch_;
  size_t trip_max_;
  SharingCheck sharing_;
  bool streams_;
  std::unique_ptr<AsyncProcessor> children_;
  sql::BlockPlan plan_;
  RouteUnits& units_;
  Probe* probe_;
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

// Call it right after the steps of the block were built.
StepFacts::Block facts_of_batch(const StepSpec& spec, const Config& config,
                                std::span<const RouteGraph::Call> calls, BuildContext& context) {
  bool defers = false, computes = false, stores = false;
  for (const RouteGraph::Call& call : calls) {
    defers |= !call.deferred.empty();
    computes |= call.kind == RouteGraph::Call::Kind::computed;
    stores |= call.producer && !call.producer->data_source().empty();
  }
  return {
      .size = static_cast<size_t>(config.integer("batch")),
      .where = spec.find("batch")->where,
      .fails_later = computes || (defers && !(stores && SendTargets::of(context).keeps_sends())),
      .obstacle = SharingCheck(calls).written_obstacle()};
}

Step make_transacted(const StepSpec& spec, const Config& config, BuildContext& context) {
  const std::string_view ref = bean_name(config.text("ref"));
  const size_t first_call = RouteGraph::of(context).next_call();
  const auto batch = static_cast<size_t>(config.integer("batch"));
  const auto links = std::make_shared<sql::Links>();
  sql::BatchBlock& block = sql::BatchBlock::of(context);
  const sql::BatchBlock outer = std::exchange(block, {.size = batch, .links = links});
  std::unique_ptr<Pipeline> children = context.parts().pipeline(spec.steps, unit_of(ref));
  block = outer;
  const auto calls = RouteGraph::of(context).calls().subspan(first_call);
  if (batch > 1) {
    RouteGraph::current(context).downstream.shares_unit = true;
    Declarations::of(context).current().block = facts_of_batch(spec, config, calls, context);
  }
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
        .batch = batch,
        .trip_max = FastPaths::of(context).on ? batch : 1,
        .sharing = SharingCheck(batch > 1 ? calls : calls.first(0), links),
        .streams = has_streaming_split(spec, context.registry()),
        .mark = joins ? mark_of_block(context) : nullptr};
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

#include "engine/run/route_runner.hpp"

#include <algorithm>

#include "drom/rt/body_stream.hpp"
#include "eip/batch/batch_run.hpp"
#include "eip/batch/shared_attempt.hpp"
#include "engine/around/on_completion.hpp"
#include "model/error_place.hpp"
#include "rt/completions.hpp"
#include "spi/arrival.hpp"
#include "spi/attachments/late_send.hpp"
#include "spi/batch_cut.hpp"
#include "spi/call_id.hpp"
#include "spi/capabilities.hpp"
#include "spi/route_graph.hpp"
#include "sql/block_plan.hpp"

namespace drom {
namespace {

constexpr SpanOptions kFromSource{.stays = true};

// For a pipelining route that must do without: its send is the one step with an effect.
BatchPlan ending_with_send(std::span<Step> steps) {
  const size_t send = steps.size() - 1;
  return {
      .steps = steps, .attempt_begin = send, .attempt_end = send, .effect = send, .obstacle = {}};
}

}  // namespace

void RouteRunner::set_body(std::unique_ptr<Pipeline> pipeline,
                           std::unique_ptr<RoutePolicy> policy) {
  pipeline_ = std::move(pipeline);
  policy_ = std::move(policy);
}

bool RouteRunner::wants_original() const {
  return (policy_ && policy_->wants_original()) ||
         std::ranges::any_of(completions_, &OnCompletion::wants_original);
}

const RouteFacts& RouteRunner::facts() {
  if (facts_) return *facts_;
  const RouteGraph& graph = RouteGraph::of(context_);
  const FastPaths& fast = FastPaths::of(context_);
  const PlanInputs inputs{graph, Declarations::of(context_), fast, id_};
  RouteFacts& out =
      facts_.emplace(RouteFacts{.batches = plan_batches(pipeline_->steps(), inputs),
                                .fast = fast.on,
                                .wants_batches = !blocks_under(pipeline_->steps(), inputs).empty(),
                                .takes_batches = completions_.empty() && pipeline_->takes_batches(),
                                .pipelines = pipelines(),
                                .chooses_destinations = chooses_destinations_,
                                .waits_for_scripts = waits_for_scripts_,
                                .handlers_wait = policy_ && policy_->waits()});
  if (has_completions())
    out.batches = {.steps = pipeline_->steps(),
                   .obstacle = {"the route has onCompletion", "move its steps into the block"}};
  if (Obstacle marks = out.batches.shares() ? obstacle_of_marks(graph, id_) : Obstacle())
    out.batches = {.steps = pipeline_->steps(), .obstacle = std::move(marks)};
  const auto route = graph.routes().find(id_);
  if (route == graph.routes().end() || route->second.body == route->second.calls.end) return out;
  const RouteGraph::Call& last = graph.calls()[route->second.calls.end - 1];
  out.computes_target = last.kind == RouteGraph::Call::Kind::computed;
  out.keeps_send_order = last.producer && last.producer->traits().keeps_order;
  return out;
}

RoutePlan RouteRunner::plan(const ConsumerTraits& source, bool limit_written) {
  RouteFacts all = facts();
  all.stays_in_database =
      source.orders_keyless && stays_in_database();  // it walks all called routes
  return plan_route(all, source, limit_written);
}

bool RouteRunner::continues_work() const {
  const RouteGraph& graph = RouteGraph::of(context_);
  const auto found = graph.routes().find(id_);
  if (found == graph.routes().end()) return false;
  const RouteGraph::Route& route = found->second;
  if (route.relays_sends) return true;
  if (!route.endpoint || !route.endpoint->traits().stored) return false;
  const auto feeders_of = [&](const RouteGraph::Route* fed) {
    std::set<const RouteGraph::Route*> out;
    for (std::vector open{fed}; !open.empty();) {
      const RouteGraph::Route* const called = open.back();
      open.pop_back();
      for (const size_t call : graph.calls_to(called->source))
        if (const auto* const caller = graph.calls()[call].caller;
            caller->endpoint && out.insert(caller).second)
          open.push_back(caller);
    }
    return out;
  };
  // Stores that only feed each other would have no limit.
  return std::ranges::any_of(feeders_of(&route), [&](const RouteGraph::Route* feeder) {
    return (feeder->keeps_messages || feeder->endpoint->traits().only_clock) &&
           !feeders_of(feeder).contains(&route);
  });
}

bool RouteRunner::stays_in_database() const {
  const RouteGraph& graph = RouteGraph::of(context_);
  const auto route = graph.routes().find(id_);
  if (route == graph.routes().end()) return false;
  bool has_statement = false;
  for (const auto& [id, upstream] : graph.reach(id_, false)) {
    const RouteGraph::Route& one = graph.routes().at(id);
    for (size_t i = one.body; i < one.calls.end; ++i) {
      const Producer* const target = graph.calls()[i].producer;
      if (target && target->pipelines() && target->data_source().empty()) return false;
      has_statement |= target && target->traits().one_by_one;
    }
  }
  return has_statement && !route->second.downstream.opens_unit &&
         sql::BlockPlan::is_all_sql(route->second, context_);
}

async<> RouteRunner::run_in_order(const BatchPlan& plan, Batch& batch, Scope& scope) {
  BatchRun run(plan, BatchRun::Of::messages, scope);
  co_await run.run_ahead(batch);
  co_await run.finish(batch);
}

// True if an error handler had to act. The batch has then ended, and later ones have waited for it.
async<bool> RouteRunner::run_ahead_in_line(Batch& batch, Scope& scope) {
  const BatchPlan plan = ending_with_send(pipeline_->steps());
  BatchRun run(plan, BatchRun::Of::messages, scope);
  co_await run_before_send(plan.ahead(), batch, run.scope_ahead());
  if (!line_) line_ = std::make_shared<Gate>(scope.clock);
  const bool handles = std::ranges::any_of(batch, &Exchange::failed);
  if (!handles && line_->taken() == 0 && line_->waiting() == 0) co_return false;
  const Gate::Permit permit = co_await line_->acquire();
  if (handles) co_await run.finish(batch);
  co_return handles;
}

async<> RouteRunner::leave(Batch& batch, Scope& scope) {
  for (Exchange& exchange : batch)
    for (OnCompletion* const completion : completions_) co_await completion->leave(exchange, scope);
}

Scope RouteRunner::scope() {
  return Scope{context_.clock(), context_.log(), context_.rng(), context_.env(), id_, {},
               policy_.get()};
}

void RouteRunner::begin(Batch& batch) {
  if (keeps_arrivals_)
    for (Exchange& exchange : batch) Arrival::note(exchange, id_);
  if (origins_)
    for (Exchange& exchange : batch) {
      // Several routes can get one message from a queue in memory.
      if (exchange.from_route != &id_) enter_frame(exchange, scope(), id_);
      origins_->begin(exchange, context_.env());
    }
  for (Exchange& exchange : batch) {
    exchange.from_route = &id_;
    exchange.redeliverable |= keeps_messages_;
  }
  // Clear redelivery headers that a step of the sending route has left.
  for (Exchange& exchange : batch)
    if (!exchange.message.headers.empty()) forget_redelivery(exchange);
  if (keeps_original_)
    for (Exchange& exchange : batch)
      exchange.original = std::make_shared<const Message>(exchange.message);
}

void RouteRunner::count_attempts(OpenSpans& spans, const Batch& batch) const {
  const auto& [name, first, only_if_kept] = attempt_header_;
  for (size_t i = 0; !name.empty() && i < spans.all().size(); ++i) {
    const bool counts = !only_if_kept || batch[i].kept;
    const Value* const count = counts ? batch[i].message.headers.find(name) : nullptr;
    const int64_t value = count ? count->to_int().value_or(first) : first;
    spans.all()[i].attempt =
        static_cast<int>(std::clamp<int64_t>(value, first, INT_MAX - 1) - first + 1);
  }
}

void RouteRunner::report(const Exchange& exchange) const {
  if (!exchange.failed() || exchange.error_exhausted) return;
  const std::string where = exchange.error->where.empty() ? "its source" : exchange.error->where;
  log_about(exchange, context_.log())
      ->warn(id_, "failed at " + where + " [" + std::string(to_string(exchange.error->kind)) +
                      "]: " + exchange.error->message());
}

async<> RouteRunner::run_batch(Batch& batch) {
  const SteadyTime began = now();
  const Activity running(
      stalls_, {Activity::Kind::run, batch.empty() ? 0 : batch.front().serial, id_}, began);
  Scope inner = scope();
  if (keeps_original_ && has_streams(batch)) co_await read_in(batch);
  OpenSpans spans(probe_, batch, inner.clock, kFromSource);
  count_attempts(spans, batch);
  begin(batch);
  if (batch.size() > 1) {
    const BatchPlan plan =
        facts().batches.shares() ? facts().batches : ending_with_send(pipeline_->steps());
    co_await run_in_order(plan, batch, inner);
  } else if (!batch.empty()) {
    if (is_unreadable(batch.front(), inner)) co_await handle_unreadable(batch.front(), inner);
    co_await pipeline_->run(batch, inner);
  }
  if (!completions_.empty()) co_await leave(batch, inner);
  co_await Completions::run(batch);
  spans.end();
  counters_.took.add(now() - began, batch.size());
  for (const Exchange& exchange : batch) report(exchange);
}

async<> RouteRunner::run_to_send(Batch& batch, bool keeps_line, std::vector<FailedSend>& failed) {
  const SteadyTime began = now();
  Scope inner = scope();
  if (keeps_original_ && has_streams(batch)) co_await read_in(batch);
  // An exchange that arrives failed is no failed send: a redelivery would send it without its body.
  if (std::ranges::any_of(batch, &Exchange::failed)) co_return co_await run_batch(batch);
  OpenSpans spans(probe_, batch, inner.clock, kFromSource);
  count_attempts(spans, batch);
  begin(batch);
  Batch before;
  const auto is_keyless = [](const Exchange& one) { return one.sequence.empty(); };
  if (keeps_line && std::ranges::any_of(batch, is_keyless)) {
    const bool ended = co_await run_ahead_in_line(batch, inner);
    if (!ended) co_await run_last_send(pipeline_->steps().back(), batch, before, inner);
  } else {
    co_await pipeline_->run_to_send(batch, before, inner);
  }
  const auto is_left = [this](const Exchange& one) {
    return is_late(one) || (policy_ && one.failed() && !one.error_exhausted);
  };
  if (std::ranges::none_of(batch, is_left)) {
    co_await Completions::run(batch);
    spans.end();
    counters_.took.add(now() - began, batch.size());
    for (const Exchange& exchange : batch) report(exchange);
    co_return;
  }
  Batch ended;
  ended.reserve(batch.size());
  for (size_t i = 0; i < batch.size(); ++i) {
    if (!is_left(batch[i])) {
      ended.push_back(std::move(batch[i]));
      continue;
    }
    FailedSend& one = failed.emplace_back();
    one.began = began;
    one.span = spans.take(i);
    one.exchange = std::move(batch[i]);
    if (!before.empty()) one.before = std::move(before[i]);
  }
  batch = std::move(ended);
  spans.compact();
  co_await Completions::run(batch);
  spans.end();
  counters_.took.add(now() - began, batch.size());
}

async<> RouteRunner::await_late(std::vector<FailedSend>& late) {
  Step& step = pipeline_->steps().back();
  Scope inner = scope();
  inner.step = step.id;
  inner.errors = nullptr;
  Batch batch;
  for (FailedSend& one : late) batch.push_back(std::move(one.exchange));
  co_await run_observed(step, batch, inner);
  for (size_t i = 0; i < late.size(); ++i) {
    if (batch[i].failed()) place_error(batch[i], id_, step.id, ErrorAuthor::engine);
    late[i].exchange = std::move(batch[i]);
  }
}

async<> RouteRunner::recover(FailedSend& failed) {
  Scope inner = scope();
  OpenSpans spans(std::move(failed.span), failed.exchange, inner.clock, kFromSource);
  const Exchange* const before = failed.before ? &*failed.before : nullptr;
  if (policy_ && failed.exchange.failed())
    co_await policy_->handle(failed.exchange, before, pipeline_->steps().back(), inner);
  co_await Completions::run(failed.exchange);
  spans.end();
  counters_.took.add(now() - failed.began, 1);
  report(failed.exchange);
}

async<> RouteRunner::run(Exchange& exchange) {
  const SteadyTime began = now();
  ++counters_.received;
  // A program has sent it. A route or a saga that calls would have more to do after a retry.
  if (keeps_arrivals_ && !exchange.from_route && !exchange.unit && !call_place(exchange))
    Arrival::note(exchange, id_);
  if (!exchange.from_route) exchange.from_route = &id_;
  if (origins_) origins_->begin(exchange, context_.env());
  Scope inner = scope();
  // Inside a unit of work an error must reach the transacted step: redelivery and handlers act
  // after the rollback, never inside the transaction.
  if (exchange.unit) inner.errors = nullptr;
  Batch batch;
  batch.push_back(std::move(exchange));
  if (keeps_original_ && !batch.front().original) {
    if (has_streams(batch)) co_await read_in(batch);
    batch.front().original = std::make_shared<const Message>(batch.front().message);
  }
  OpenSpans spans(probe_, batch, inner.clock);
  co_await pipeline_->run(batch, inner);
  if (!completions_.empty()) co_await leave(batch, inner);
  const auto state = co_await boost::asio::this_coro::cancellation_state;
  spans.end(state);
  exchange = std::move(batch.front());
  // Ends the calling route too, as happens outside a transaction.
  if (exchange.unit && exchange.failed() && policy_ && policy_->deals_with(exchange, inner))
    exchange.handled = true;
  counters_.took.add(now() - began, 1);
  ++(exchange.failed() ? counters_.failed : counters_.completed);
}

async<> RouteRunner::run_attempt(Batch& batch, const Scope& caller) {
  const SteadyTime began = now();
  Scope inner = scope();
  inner.attempt = caller.attempt;
  if (policy_) inner.errors = caller.attempt;
  for (Exchange& exchange : batch) {
    if (origins_) origins_->begin(exchange, context_.env());
    if (keeps_original_ && !exchange.original)
      exchange.original = std::make_shared<const Message>(exchange.message);
  }
  OpenSpans spans(probe_, batch, inner.clock);
  co_await pipeline_->run(batch, inner);
  spans.end();
  for (const Exchange& exchange : batch)
    caller.attempt->on_success(exchange, [this, began, failed = exchange.failed()] {
      ++counters_.received;
      counters_.took.add(now() - began, 1);
      ++(failed ? counters_.failed : counters_.completed);
    });
}

}  // namespace drom

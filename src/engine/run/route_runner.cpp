#include "engine/run/route_runner.hpp"

#include <algorithm>

#include "drom/rt/body_stream.hpp"
#include "engine/around/on_completion.hpp"
#include "model/error_place.hpp"
#include "rt/completions.hpp"
#include "spi/arrival.hpp"
#include "spi/attachments/late_send.hpp"
#include "spi/call_id.hpp"
#include "spi/capabilities.hpp"
#include "spi/key_order.hpp"
#include "spi/route_graph.hpp"
#include "spi/unreadable.hpp"
#include "sql/block_plan.hpp"
#include "sql/table_use.hpp"

namespace drom {
namespace {

constexpr SpanOptions kFromSource{.stays = true};

async<> handle_unreadable(ErrorPolicy& policy, Exchange& exchange, Scope& scope) {
  Step none;  // without a copy from before, no step is repeated
  co_await policy.handle(exchange, nullptr, none, scope);
}

// Such a step would run for all messages before the block has run for the first, or after the last.
bool meets_outside_block(std::span<const RouteGraph::Call> calls) {
  std::vector<sql::TableUse> inside, outside;
  for (const RouteGraph::Call& call : calls)
    if (const auto* const user =
            call.producer ? interface_of<sql::UsesTables>(*call.producer) : nullptr)
      (call.in_unit ? inside : outside).push_back(user->table_use());
  for (sql::TableUse& one : outside) {
    if (std::ranges::any_of(inside, [&](const sql::TableUse& other) { return one.meets(other); }))
      return true;
    inside.push_back(std::move(one));
  }
  return false;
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

bool RouteRunner::runs_together(const ConsumerTraits& source) const {
  if (!batchwise()) return false;
  const bool overlaps = source.in_flight_max > 1;
  bool apart = overlaps && !source.keyed && (waits_for_scripts_ || (policy_ && policy_->waits()));
  const RouteGraph& graph = RouteGraph::of(context_);
  const auto route = graph.routes().find(id_);
  if (route == graph.routes().end()) return !apart;
  if (route->second.downstream.opens_unit)  // `transacted` has asked for batches
    return !meets_outside_block(
        graph.calls().first(route->second.calls.end).subspan(route->second.body));
  for (size_t i = route->second.body; i < route->second.calls.end; ++i) {
    const Producer* const target = graph.calls()[i].producer;
    // In a batch, a message would also miss what the later steps write for the one before it.
    if (target && send_traits_of(*target).one_by_one) apart |= overlaps || !target->only_reads();
  }
  return !apart;
}

bool RouteRunner::waits_only_for_statements() const {
  const RouteGraph& graph = RouteGraph::of(context_);
  const auto route = graph.routes().find(id_);
  if (route == graph.routes().end()) return false;
  bool has_statement = false;
  for (const auto& [id, upstream] : graph.reach(id_, false)) {
    const RouteGraph::Route& one = graph.routes().at(id);
    for (size_t i = one.body; i < one.calls.end; ++i) {
      const Producer* const target = graph.calls()[i].producer;
      if (target && target->pipelines() && target->data_source().empty()) return false;
      has_statement |= target && send_traits_of(*target).one_by_one;
    }
  }
  return has_statement && (batchwise() || (!route->second.downstream.opens_unit &&
                                           sql::BlockPlan::is_all_sql(route->second, context_)));
}

bool RouteRunner::keeps_send_order() const {
  const RouteGraph& graph = RouteGraph::of(context_);
  const auto route = graph.routes().find(id_);
  if (!pipelines() || waits_for_scripts_ || (policy_ && policy_->waits()) ||
      route == graph.routes().end())
    return false;
  for (size_t i = route->second.body; i < route->second.calls.end; ++i)
    if (const Producer* const target = graph.calls()[i].producer;
        target && interface_of<const KeepsSendOrder>(*target))
      return true;
  return false;
}

bool RouteRunner::computes_targets() const {
  const RouteGraph& graph = RouteGraph::of(context_);
  const auto route = graph.routes().find(id_);
  return route != graph.routes().end() && route->second.body < route->second.calls.end &&
         graph.calls()[route->second.calls.end - 1].kind == RouteGraph::Call::Kind::computed;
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
  for (Exchange& exchange : batch) exchange.from_route = &id_;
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
  for (Exchange& exchange : batch)
    if (exchange.failed() && policy_ && attached<Unreadable>(exchange))
      co_await handle_unreadable(*policy_, exchange, inner);
  co_await run_in_key_order(*pipeline_, batch, inner);
  if (!completions_.empty()) co_await leave(batch, inner);
  co_await Completions::run(batch);
  spans.end();
  counters_.took.add(now() - began, batch.size());
  for (const Exchange& exchange : batch) report(exchange);
}

async<> RouteRunner::run_to_send(Batch& batch, std::vector<FailedSend>& failed) {
  const SteadyTime began = now();
  Scope inner = scope();
  if (keeps_original_ && has_streams(batch)) co_await read_in(batch);
  // An exchange that arrives failed is no failed send: a redelivery would send it without its body.
  if (std::ranges::any_of(batch, &Exchange::failed)) co_return co_await run_batch(batch);
  OpenSpans spans(probe_, batch, inner.clock, kFromSource);
  count_attempts(spans, batch);
  begin(batch);
  Batch before;
  co_await pipeline_->run_to_send(batch, before, inner);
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

}  // namespace drom

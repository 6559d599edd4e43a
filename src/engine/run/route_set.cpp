#include "engine/run/route_set.hpp"

namespace drom {

void RouteSet::add(BuiltRoute built) {
  Route& route = *routes_.emplace_back(std::make_unique<Route>(std::move(built)));
  by_id_.emplace(route.runner->id(), &route);
  if (!route.auto_startup) return;
  route.wanted = RouteStatus::started;
  route.runner->counters().state = RouteState::starting;
}

RouteSet::Route* RouteSet::find(std::string_view id) const {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second;
}

RouteRunner* RouteSet::runner(std::string_view id) const {
  const Route* const route = find(id);
  return route ? route->runner.get() : nullptr;
}

Result<void> RouteSet::attach(Route& route) {
  Result<void> attached = route.inline_consumer->attach(*route.runner);
  if (!attached) return attached;
  route.runner->counters().state = RouteState::started;
  enter(route, Phase::running);
  return {};
}

Result<void> RouteSet::attach_inline() {
  for (const auto& route : routes_) {
    if (!route->inline_consumer || !route->auto_startup) continue;
    Result<void> attached = attach(*route);
    if (!attached) return attached;
  }
  return {};
}

void RouteSet::detach_inline() {
  for (const auto& route : routes_)
    if (route->inline_consumer) route->inline_consumer->detach();
}

void RouteSet::start_loops(bool home) {
  if (home)
    for (Holder* const step : holders_.steps) step->start();
  for (const auto& route : routes_) launch(*route);
  report_start();
}

void RouteSet::report_start() {
  if (!s_.source_known || s_.stop.stopping()) return;
  for (; opened_ < routes_.size(); ++opened_) {
    const Route& route = *routes_[opened_];
    if (route.auto_startup && !route.commanded && route.phase != Phase::running) return;
  }
  std::exchange(s_.source_known, nullptr)();
}

void RouteSet::enter(Route& route, Phase phase) {
  route.phase = phase;
  changed_.ring_all();
}

void RouteSet::launch(Route& route) {
  if (route.phase != Phase::idle || route.wanted != RouteStatus::started) return;
  enter(route, Phase::delayed);
  s_.tasks.spawn(route.runner->id(), run(route));
}

// One run of a route, from its start to its stop. An inline route needs no task once it is attached.
async<> RouteSet::run(Route& route) {
  const SteadyTime began = s_.clock.steady();
  while (s_.clock.steady() < began + route.delay && !s_.stop.stopping())
    co_await wait_for_change(began + route.delay);
  route.delay = milliseconds(0);
  if (route.wanted != RouteStatus::started || (s_.stop.stopping() && !route.internal())) {
    enter(route, Phase::idle);
    co_return;
  }
  if (route.inline_consumer) {
    const Result<void> attached = attach(route);
    if (attached) co_return;
    refuse(route, attached.error());
  } else {
    make_loop(route);
    co_await route.loop->run();
    if (!s_.stop.stopping()) holders_.route_stopped(route.runner->id());
  }
  enter(route, Phase::idle);
  if (!s_.stop.stopping()) launch(route);
}

void RouteSet::make_loop(Route& route) {
  LoopServices services = s_;
  services.limit_written = route.limit_written;
  route.continues_work = route.runner->continues_work();
  if (route.internal() || route.continues_work) services.intake = nullptr;
  services.fatal = [this, &route](const Error& error) { refuse(route, error); };
  services.source_known = [this, &route] {
    if (route.phase == Phase::opening) enter(route, Phase::running);
    report_start();
    if (!s_.stop.stopping()) return;
    // A loop that opens during the shutdown only works off its queue.
    route.runner->counters().state = RouteState::stopped;
    route.loop->stop();
  };
  auto lent = std::make_unique<LentConsumer>(*route.consumer);
  route.lent = lent.get();
  std::unique_ptr<HeldMessages> held =
      HeldMessages::make({holders_, *route.consumer, s_.clock, s_.log, route.runner->id(),
                          route.uri, route.runner->keeps_messages()});
  route.loop = std::make_unique<RouteLoop>(std::move(services), *route.runner, std::move(lent),
                                           route.uri, std::move(held));
  if (!s_.stop.stopping()) route.runner->counters().state = RouteState::starting;
  enter(route, Phase::opening);
}

void RouteSet::refuse(Route& route, const Error& error) {
  route.wanted = RouteStatus::failed;
  route.refusal = error;
  if (!route.commanded) return s_.fatal(error);
  route.runner->counters().state = RouteState::stopped;
  s_.log.error(route.runner->id(), "cannot start: " + error.message());
}

Result<RouteStatus> RouteSet::status(std::string_view id) const {
  const Route* const route = find(id);
  if (!route) {
    std::vector<std::string> ids;
    for (const auto& known : routes_) ids.push_back(known->runner->id());
    return Error(ErrorKind::config, "no route has the id '" + std::string(id) + "'",
                 did_you_mean(id, ids));
  }
  if (route->phase == Phase::closing) return RouteStatus::stopping;
  if (route->wanted != RouteStatus::started) return route->wanted;
  if (s_.stop.stopping())
    return route->phase == Phase::idle ? RouteStatus::stopped : RouteStatus::stopping;
  const bool open = route->runner->counters().state == RouteState::started;
  return open ? RouteStatus::started : RouteStatus::starting;
}

void RouteSet::start(std::string_view id, milliseconds delay) {
  Route& route = *find(id);
  const std::string& own = route.runner->id();
  if (on_command) on_command(own, [own, delay](RouteSet& other) { other.start(own, delay); });
  if (s_.stop.stopping() || route.phase == Phase::opening || route.phase == Phase::running) return;
  route.wanted = RouteStatus::started;
  route.commanded = true;
  route.delay = delay;
  route.refusal.reset();
  changed_.ring_all();
  launch(route);
}

void RouteSet::stop(std::string_view id, RouteStatus as) {
  Route& route = *find(id);
  const std::string& own = route.runner->id();
  if (on_command) on_command(own, [own, as](RouteSet& other) { other.stop(own, as); });
  if (s_.stop.stopping()) return;
  route.wanted = as;
  route.commanded = true;
  route.delay = milliseconds(0);
  route.refusal.reset();
  // A deliberately stopped route leaves the process ready, so that a start command can reach it.
  route.runner->counters().state =
      as == RouteStatus::failed ? RouteState::stopped : RouteState::off;
  if (route.looping()) {
    route.phase = Phase::closing;
    route.lent->keep_queue();
    route.loop->stop();
  } else if (route.phase == Phase::running) {
    route.phase = Phase::idle;
    route.inline_consumer->detach();
    holders_.route_stopped(id);
  }
  changed_.ring_all();
  report_start();
}

async<Result<void>> RouteSet::wait(std::string_view id, const Exchange& caller) {
  const Route& route = *find(id);
  const auto waits_for_caller = [&](const auto& other) {
    return other->phase == Phase::closing && other->loop->delivered(caller);
  };
  const SteadyTime deadline = s_.clock.steady() + route.delay + stop_timeout_;
  while (route.phase != Phase::idle && route.phase != Phase::running) {
    if (s_.stop.stopping() || std::ranges::any_of(routes_, waits_for_caller)) break;
    const bool in_time = co_await wait_for_change(deadline);
    if (in_time) continue;
    const char* const doing = route.phase == Phase::closing ? "stopping" : "starting";
    co_return Error(ErrorKind::timeout,
                    "route '" + route.runner->id() + "' is still " + doing + " after " +
                        to_string(stop_timeout_),
                    "the command stays in force; ask for the status later");
  }
  if (route.refusal) co_return *route.refusal;
  co_return Result<void>();
}

async<> RouteSet::run_again(std::string_view id, Batch& batch) {
  RouteCounters& counters = runner(id)->counters();
  counters.received += batch.size();
  DROM_ASSERT(batch.size() == 1);
  co_await runner(id)->run_batch(batch);
  for (const Exchange& one : batch) ++(one.failed() ? counters.failed : counters.completed);
}

// False: the deadline has passed.
async<bool> RouteSet::wait_for_change(SteadyTime deadline) {
  const auto left = std::chrono::ceil<milliseconds>(deadline - s_.clock.steady());
  if (left.count() <= 0) co_return false;
  co_await changed_.wait(s_.clock, left);
  co_return true;
}

// Also waits for the background work that these routes leave behind.
async<bool> RouteSet::stop_loops(bool internal, SteadyTime deadline) {
  for (const auto& route : routes_)
    if (route->looping() && route->internal() == internal) route->loop->stop();
  for (const auto& route : routes_) {
    while (route->consumer && route->internal() == internal && route->phase != Phase::idle) {
      const bool in_time = co_await wait_for_change(deadline);
      if (!in_time) co_return false;
    }
  }
  const auto left = std::chrono::ceil<milliseconds>(deadline - s_.clock.steady());
  co_return co_await background_.tasks.wait(left);
}

uint64_t RouteSet::exchanges_ended() const {
  uint64_t sum = holders_.groups_ended;
  for (const auto& route : routes_)
    sum += route->runner->counters().completed + route->runner->counters().failed;
  return sum;
}

async<bool> RouteSet::drain() {
  const SteadyTime deadline = s_.clock.steady() + stop_timeout_;
  for (const auto& route : routes_) {
    RouteState& state = route->runner->counters().state;
    if (state != RouteState::off) state = RouteState::stopped;
  }
  s_.stop.stop();
  holders_.engine_stops = true;
  changed_.ring_all();
  // External sources stop first. Internal queues follow in rounds, because the work of one queue
  // can fill another whose loop has ended.
  bool in_time = co_await stop_loops(false, deadline);
  while (true) {
    const uint64_t before = exchanges_ended();
    for (const auto& route : routes_)
      if (in_time && route->internal() && route->loop) launch(*route);
    const bool done = co_await stop_loops(true, deadline);
    in_time = in_time && done;
    // Open groups end last, when nothing more can arrive.
    if (in_time && exchanges_ended() == before)
      in_time = co_await holders_.finish(nullptr, deadline);
    if (!in_time || exchanges_ended() == before) break;
    in_time = s_.clock.steady() < deadline;
  }
  for (const auto& route : routes_)
    if (route->internal() && route->phase == Phase::idle) co_await report_queue(*route);
  co_await holders_.close();
  const bool left_over = std::ranges::any_of(
      routes_, [](const auto& route) { return route->runner->counters().left_over; });
  if (in_time) co_return !left_over;
  const bool abandoned = report_abandoned();
  s_.stop.abandon();
  co_return !abandoned && !left_over;
}

async<> RouteSet::report_queue(Route& route) {
  if (!route.commanded) co_return;
  route.consumer->stop();
  const Result<Batch> left = co_await route.consumer->poll(SIZE_MAX);
  if (left && !left->empty())
    s_.log.warn(route.runner->id(), "the route is stopped, so " + std::to_string(left->size()) +
                                        " messages in " + route.uri + " are lost");
}

bool RouteSet::report_abandoned() const {
  bool abandoned = background_.exchanges > 0;
  if (abandoned)
    s_.log.error("drom", "abandoned " + std::to_string(background_.exchanges) +
                             " exchanges in the background at the shutdown timeout; they are lost");
  for (const auto& route : routes_) {
    if (!route->looping()) continue;
    const RouteLoop& loop = *route->loop;
    if (loop.in_flight() == 0) {
      s_.log.warn(loop.route_id(), "the source did not close before the shutdown timeout");
      abandoned = abandoned || loop.has_unacknowledged();
      continue;
    }
    abandoned = true;
    s_.log.error(loop.route_id(), "abandoned " + std::to_string(loop.in_flight()) +
                                      " exchanges in flight at the shutdown timeout; "
                                      "sources that keep messages will deliver them again");
  }
  return abandoned;
}

std::vector<RouteAtStart> RouteSet::started() const {
  std::vector<RouteAtStart> out;
  for (const auto& route : routes_) {
    const RouteState state = route->runner->counters().state;
    if (state != RouteState::off)
      out.push_back({route->runner->id(), route->uri, state == RouteState::started});
  }
  return out;
}

std::string RouteSet::explained() const {
  std::string out;
  for (const auto& route : routes_) {
    const RouteFacts& facts = route->runner->facts();
    out += "route " + route->runner->id() + ": ";
    if (!route->consumer) {
      out += explain_called(facts);
      continue;
    }
    const ConsumerTraits source = route->consumer->traits();
    RoutePlan plan = route->runner->plan(source, route->limit_written);
    const BatchAdvice* const advice = route->runner->batch_advice();
    const bool advises = advice && facts.fast && plan.obstacle && !route->runner->has_completions();
    // Without a block, there is none to move a step into.
    if (!facts.wants_batches)
      plan.obstacle.cure = advises ? advice->limit().advice + " " + advice->limit().lines : "";
    out += explain(plan, facts, source);
  }
  return out;
}

void RouteSet::add_in_flight(InFlight& sum) const {
  for (const auto& route : routes_)
    if (route->loop) sum[route->runner->id()] += route->loop->in_flight();
}

// What a called route has done counts for its caller, but for its dead letters.
void RouteSet::add_progress(RunProgress& sum) const {
  sum.failed_copies += background_.failed_copies;
  for (const auto& route : routes_) {
    const RouteCounters& counters = route->runner->counters();
    const bool has_source = route->consumer && counters.state != RouteState::off;
    if (!has_source && counters.dead_letters == 0) continue;
    RunProgress::Route& one = sum.routes[route->runner->id()];
    one.dead_letters += counters.dead_letters;
    if (!has_source) continue;
    one.received += counters.received;
    one.done += counters.completed - counters.unacknowledged;
    one.failed += counters.failed + counters.unacknowledged;
    if (one.source_error.empty()) one.source_error = counters.trouble;
    if (!route->looping()) continue;
    sum.in_flight += route->loop->in_flight();
    sum.in_flight += route->loop->awaits_copies() ? 1 : 0;
    sum.awaits_source |= route->loop->awaits_source();
    if (sum.left.empty()) sum.left = route->loop->left_work();
    // What the run has stored belongs to the messages that it has taken.
    if (sum.question == 0 || (sum.has_taken_all && !route->continues_work)) continue;
    const Result<void>& drained = route->loop->drained(sum.question);
    if (drained) continue;
    std::string& note = drained.error().retryable() ? sum.unconfirmed : sum.undone;
    note = route->uri + ": " + drained.error().what;
  }
}

std::string RouteSet::in_flight(InFlight of_others) const {
  add_in_flight(of_others);
  std::string out;
  for (const auto& route : routes_)
    if (const size_t count = of_others[route->runner->id()]; count > 0)
      out += (out.empty() ? "" : ", ") + std::to_string(count) + " in " + route->runner->id();
  return out;
}

}  // namespace drom

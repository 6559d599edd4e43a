#include "engine/shard_set.hpp"

#include "engine/prepare/beans.hpp"
#include "observe/all_shards.hpp"
#include "rt/run_all.hpp"

namespace drom {
namespace {

async<> keep_result(async<Result<void>> work, std::shared_ptr<std::vector<Result<void>>> results,
                    size_t shard) {
  Result<void> result = co_await std::move(work);
  results->at(shard) = std::move(result);
}

// The server comes last, so that the routes are open when the first connection is handed over.
async<Result<void>> begin_intake(EngineShard& shard) {
  shard.routes.start_loops(false);
  co_await shard.clock().sleep(milliseconds(0));
  co_return co_await shard.listen();
}

async<> count_in_flight(EngineShard& shard, std::shared_ptr<RouteSet::InFlight> sum) {
  shard.routes.add_in_flight(*sum);
  co_return;
}

async<> count_progress(EngineShard& shard, std::shared_ptr<RunProgress> sum) {
  shard.routes.add_progress(*sum);
  co_return;
}

async<> do_nothing() { co_return; }

}  // namespace

std::string RoutePlacement::text() const {
  return route + ": " + std::to_string(threads) + (threads == 1 ? " thread" : " threads") +
         (because.empty() ? "" : ", because of " + because);
}

ShardSet::ShardSet(EngineShard& home)
    : home_(home),
      threads_(std::min(home.options.threads == 0 ? usable_cores() : home.options.threads,
                        kThreadsMax)) {
  home_.seat.crew->add(home_.io);
  home_.on_sources_known = [this] { count_running(); };
}

ShardSet::~ShardSet() { home_.seat.crew->dissolve(); }

void ShardSet::begin() {
  if (home_.options.threads != 1) return home_.begin_placement(nullptr);
  Placement::of(*home_.context).take_seat(home_.seat);
}

void ShardSet::place() {
  Placement& placement = Placement::of(*home_.context);
  if (!placement.recording()) return;
  plan_ = placement.decide(RouteGraph::of(*home_.context), threads_);
  for (const auto& [route, limit] : plan_->routes)
    placement_.push_back({route, limit.threads,
                          home_.properties->masked(
                              limit.because + (limit.where.empty() ? "" : " at " + limit.where))});
}

void ShardSet::build(const ContextSpec& spec) {
  if (!plan_ || !home_.options.will_start || home_.diagnostics.has_errors()) return;
  for (size_t i = 1; i < plan_->shards; ++i) {
    EngineShard& other = *others_.emplace_back(
        std::make_unique<EngineShard>(home_.options, &home_, home_.seat.of_shard(i)));
    connect(other);
    other.begin_placement(plan_);
    ContextSpec own = spec;
    make_beans(own, *other.properties, *other.context);
    other.add_routes(other.build_routes(own));
    // Routes that stay at home can lack the program's own parts here.
    if (Placement::of(*other.context).finish() && other.registry.fill_errors().empty()) continue;
    for (const Diagnostic& problem : other.diagnostics.items())
      if (problem.severity == Severity::error) home_.diagnostics.add(problem);
    home_.diagnostics.error("E0412", {}, "the routes cannot be built for a further thread",
                            "let Registry::per_thread() register the same on each call");
    return;
  }
  if (others_.empty()) return;
  home_.routes.on_command = [this](const std::string& id, const RouteSet::Command& command) {
    const size_t count = Placement::of(*home_.context).share(Placement::Kind::route, id).count;
    for (size_t i = 1; i < count; ++i)
      others_[i - 1]->seat.post([&routes = others_[i - 1]->routes, command] { command(routes); });
  };
}

void ShardSet::connect(EngineShard& other) {
  home_.seat.crew->add(other.io);
  other.on_fatal = [this](const Error& error) {
    home_.seat.post([this, error] { home_.on_fatal(error); });
  };
  other.on_sources_known = [this] { home_.seat.post([this] { count_running(); }); };
  OtherShards& others = OtherShards::of(*home_.context);
  others.all.emplace_back(&other.counters, &SampleBoard::of(*other.context));
  others.contexts.push_back(other.context.get());
}

std::vector<async<>> ShardSet::visit_others(const Work& work) const {
  std::vector<async<>> out;
  if (!home_.seat.crew->running()) return out;
  for (const auto& other : others_)
    out.push_back(home_.seat.visit(other->seat.index, home_.clock(),
                                   [work, &shard = *other] { return work(shard); }));
  return out;
}

async<Result<void>> ShardSet::on_others(async<Result<void>> (*work)(EngineShard&)) {
  const auto results = std::make_shared<std::vector<Result<void>>>(others_.size() + 1);
  std::vector<async<>> visits = visit_others([work, results](EngineShard& shard) {
    return keep_result(work(shard), results, shard.seat.index);
  });
  co_await run_all(std::move(visits));
  for (Result<void>& result : *results)
    if (!result) co_return std::move(result);
  co_return Result<void>();
}

// The home shard opens first, because it creates tables. No source opens before the ports have.
async<Result<void>> ShardSet::start(std::function<void()> on_running) {
  on_running_ = std::move(on_running);
  not_running_ = others_.empty() ? 1 : others_.size() + 2;
  Result<void> result = co_await home_.open();
  if (result && !others_.empty()) {
    for (const auto& other : others_) other->serving = home_.serving;
    home_.seat.crew->start();
    result = co_await on_others([](EngineShard& shard) { return shard.open(); });
  }
  if (result) result = co_await home_.listen();
  if (result) home_.routes.start_loops(true);
  if (!result || others_.empty()) co_return result;
  result = co_await on_others(begin_intake);
  if (result) count_running();
  co_return result;
}

void ShardSet::count_running() {
  if (--not_running_ == 0 && !home_.stop_source.stopping()) on_running_();
}

void ShardSet::ask_stop() const {
  home_.stop_asked->ring();
  for (const auto& other : others_) Bell{other->seat, other->stop_asked}.ring();
}

async<std::string> ShardSet::in_flight() {
  const auto sum = std::make_shared<RouteSet::InFlight>();
  std::vector<async<>> visits =
      visit_others([sum](EngineShard& shard) { return count_in_flight(shard, sum); });
  for (async<>& visit : visits) co_await std::move(visit);
  co_return home_.routes.in_flight(*sum);
}

void ShardSet::limit_intake(int64_t messages) {
  intake_ = std::make_shared<std::atomic<int64_t>>(messages);
  home_.routes.limit_intake(intake_);
  for (const auto& other : others_) other->routes.limit_intake(intake_);
}

async<RunProgress> ShardSet::progress(uint64_t question) {
  const auto sum = std::make_shared<RunProgress>();
  sum->question = question;
  sum->has_taken_all = intake_ && *intake_ <= 0;
  std::vector<async<>> visits =
      visit_others([sum](EngineShard& shard) { return count_progress(shard, sum); });
  for (async<>& visit : visits) co_await std::move(visit);
  home_.routes.add_progress(*sum);
  co_return *sum;
}

RunProgress ShardSet::final_progress() const {
  RunProgress sum;
  home_.routes.add_progress(sum);
  for (const auto& other : others_) other->routes.add_progress(sum);
  return sum;
}

// No shard closes before all have drained: its connections can wait for a route at home.
async<> ShardSet::stop() {
  if (!home_.seat.crew->running()) {
    co_await home_.drain();
    co_return co_await home_.close();
  }
  std::vector<async<>> draining = visit_others(&EngineShard::drain);
  draining.push_back(home_.drain());
  co_await run_all(std::move(draining));
  std::vector<async<>> closing = visit_others(&EngineShard::close);
  co_await run_all(std::move(closing));
  home_.seat.crew->stop();
  const std::function<async<>()> last = do_nothing;  // after all that the others have posted
  co_await home_.seat.visit(0, home_.clock(), last);
  co_await home_.close();
}

bool ShardSet::abandoned() const {
  return home_.abandoned ||
         std::ranges::any_of(others_, [](const auto& other) { return other->abandoned; });
}

bool ShardSet::has_tasks() const {
  return home_.has_tasks() ||
         std::ranges::any_of(others_, [](const auto& other) { return other->has_tasks(); });
}

}  // namespace drom

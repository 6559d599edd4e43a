#include "engine/engine_shard.hpp"

#include "engine/guess_setup.hpp"
#include "engine/run/divided_consumer.hpp"
#include "engine/stand_ins.hpp"
#include "engine/start_when_there.hpp"
#include "machines/crash_verdict.hpp"
#include "observe/listening.hpp"
#include "observe/samples.hpp"
#include "observe/stderr_log.hpp"
#include "resilience/policies.hpp"
#include "rt/real_clock.hpp"
#include "rt/run_all.hpp"
#include "rt/standard_streams.hpp"
#include "rt/task_failures.hpp"

namespace drom {
namespace {

constexpr milliseconds kAbandonGrace{2'000};
constexpr unsigned kShardBitsAt = 48;  // of Exchange::serial

std::shared_ptr<Log> log_of(const EngineOptions& options, const EngineProperties& properties) {
  if (options.log && !options.masks_log && !properties.has_vault()) return options.log;
  return properties.masking(options.log ? options.log : make_log(LogLevel::info, LogFormat::text));
  return options.log ? options.log : make_log(LogLevel::info, LogFormat::text);
}

uint64_t seed_of(const EngineOptions& options) {
  return options.seed != 0 ? options.seed : entropy_seed();
}

}  // namespace

EngineShard::EngineShard(EngineOptions o, EngineShard* home, Seat place)
    : options(std::move(o)),
      seat(std::move(place)),
      properties(home ? home->properties
                      : std::make_shared<EngineProperties>(options.properties, &registry)),
      log(home ? home->log : log_of(options, *properties)),
      stop_source((home ? home->stop_sources : stop_sources).emplace_back()),
      io(home && options.manual_time ? home->io : own_io.emplace(1)),
      the_clock(own_io ? start_clock() : home->the_clock),
      rng(home ? home->rng.next() : seed_of(options)),
      env(clock(), rng, *properties,
          home ? std::string(home->env.instance()) : instance_name(options, rng)),
      registry(home ? home->registry.for_another_thread() : Registry()),
      tasks(io, clock(), *log),
      context(std::make_unique<EngineContext>(EngineContext::Services{{io, clock(), *log, rng, env},
                                                                      *properties,
                                                                      diagnostics,
                                                                      registry,
                                                                      stop_source,
                                                                      counters,
                                                                      options.will_start},
                                              options.stub_schemes)),
      serial(uint64_t{seat.index} << kShardBitsAt),
      stop_asked(clock().make_alarm()) {
  env.guesses = home ? home->env.guesses : make_guesses(*context, *properties);
  context->shared<RouteControl>(
      [this] { return std::shared_ptr<RouteControl>(std::shared_ptr<void>(), &routes); });
  if (std::ranges::count(options.stub_schemes, "*") > 0) enable_stand_ins(registry);
  if (!own_io) return;
  TaskFailures::of(io).on_first = [this] {
    on_fatal(Error(ErrorKind::bug, TaskFailures::of(io).first()));
  };
}

Clock& EngineShard::start_clock() {
  if (!options.manual_time) return *(real = make_real_clock(io));
  return *(manual = std::make_unique<ManualClock>(io));
}

LoopServices EngineShard::loop_services() {
  const auto make = [] { return std::make_shared<TransactionTable>(); };
  return {.clock = clock(),
          .log = *log,
          .rng = rng,
          .tasks = tasks,
          .stop = stop_source,
          .serial = serial,
          .fatal = [this](const Error& error) { on_fatal(error); },
          .transactions = &context->shared<TransactionTable>(make),
          .source_known = [this] { on_sources_known(); }};
}

void EngineShard::begin_placement(std::shared_ptr<const Placement::Plan> plan) {
  Placement& placement = Placement::of(*context);
  placement.begin(seat, std::move(plan));
  placement.try_target = std::bind_front(&EndpointTable::try_target, &context->endpoints());
  registry.watch([this, &placement](PartKind kind, std::string_view name, std::string_view text,
                                    const Reads& reads) {
    kind == PartKind::language ? placement.evaluates(registry, name, text, reads)
                               : placement.uses(registry, kind, name);
  });
  SampleBoard::of(*context).runs_here = [&placement] { return placement.runs_here(); };
  context->shared<CrashGate>(
      [this] { return seat.crew->common<CrashGate>("", std::make_shared<CrashGate>); });
}

std::vector<BuiltRoute> EngineShard::build_routes(const ContextSpec& spec) {
  for (const Error& error : registry.fill_errors())
    diagnostics.error("E0414", {}, error.what, error.hint);
  Policies::of(*context).link();
  return context->planner().build(spec);
}

void EngineShard::add_routes(std::vector<BuiltRoute> built) {
  const Placement& placement = Placement::of(*context);
  for (BuiltRoute& route : built) {
    const ShardShare share = placement.share(Placement::Kind::route, route.runner->id());
    if (!placement.runs(Placement::Kind::route, route.runner->id()))
      route.auto_startup = false;
    else if (route.consumer && share.count > 1)
      route.consumer = std::make_unique<DividedConsumer>(std::move(route.consumer), share);
    routes.add(std::move(route));
  }
}

async<Result<void>> EngineShard::run_hooks(std::vector<EngineContext::Hook> hooks) {
  for (EngineContext::Hook& hook : hooks) {
    async<Result<void>> work = serving ? start_when_there(hook, *stop_asked, *log) : hook.work();
    Result<void> started_hook = co_await std::move(work);
    if (!started_hook) {
      Error error = started_hook.error();
      error.what = hook.name + ": " + error.what;
      co_return error;
    }
  }
  co_return Result<void>();
}

std::vector<EngineContext::Hook> EngineShard::start_hooks(bool ports) const {
  const Listening& listening = context->shared<Listening>(std::make_shared<Listening>);
  std::vector<EngineContext::Hook> out;
  for (const EngineContext::Hook& hook : context->starts())
    if (listening.hooks.contains(hook.name) == ports) out.push_back(hook);
  return out;
}

async<Result<void>> EngineShard::open() {
  Result<void> result = co_await run_hooks(context->bean_starts());
  if (!result) co_return result;
  for (auto& [key, entry] : context->endpoints().producers()) {
    if (entry.runs_here) result = co_await context->endpoints().open_producer(entry);
    if (!result) co_return result;
  }
  result = routes.attach_inline();
  if (result) result = co_await run_hooks(start_hooks(false));
  co_return result;
}

async<Result<void>> EngineShard::listen() { return run_hooks(start_hooks(true)); }

async<> EngineShard::drain() {
  const bool drained = co_await routes.drain();
  abandoned = !drained;
  has_drained = true;
}

async<> EngineShard::close() {
  const milliseconds grace = abandoned ? kAbandonGrace : milliseconds(1'000);
  co_await tasks.stop(grace, grace);
  background.tasks.cancel();
  co_await background.tasks.wait(grace);
  routes.detach_inline();
  std::vector<async<>> closing;  // concurrently: each can wait for its server
  for (auto& [key, entry] : context->endpoints().producers())
    if (entry.open) closing.push_back(entry.producer->close());
  co_await run_all(std::move(closing));
  co_await sends.close();
  std::vector<EngineContext::StopHook>& hooks = context->stops();
  for (auto hook = hooks.rbegin(); hook != hooks.rend(); ++hook) co_await hook->work();
  watch.stop();
}

}  // namespace drom

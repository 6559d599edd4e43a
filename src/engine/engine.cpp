#include "drom/engine/engine.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <list>
#include <optional>

#include "drom/rt/body_stream.hpp"
#include "engine/checks/checks.hpp"
#include "engine/guess_setup.hpp"
#include "engine/inside.hpp"
#include "engine/prepare/file_handlers.hpp"
#include "engine/prepare/prepare.hpp"
#include "engine/prepare/settings_check.hpp"
#include "engine/prepare/walk.hpp"
#include "engine/run_limits.hpp"
#include "engine/shard_set.hpp"
#include "observe/listening.hpp"
#include "observe/stalls.hpp"
#include "rt/completions.hpp"
#include "rt/kept_signals.hpp"
#include "rt/lane.hpp"
#include "rt/outside.hpp"
#include "rt/real_clock.hpp"
#include "rt/worker_pool.hpp"
#include "spi/trace/trail.hpp"

namespace drom {
namespace {

namespace asio = boost::asio;

constexpr int kExitConfig = 78;  // EX_CONFIG of sysexits.h
constexpr milliseconds kWatchInterval{500};
constexpr milliseconds kLimitInterval{100};

}  // namespace

class Engine::Impl : public EngineShard {
 public:
  explicit Impl(EngineOptions o) : EngineShard(std::move(o), nullptr, Seat()) {
    on_fatal = [this](const Error& error) {
      if (!fatal) fatal = error;
      shards.ask_stop();
    };
  }

  async<Result<void>> start();
  async<> stop();
  void follow_fork();
  void log_start();
  async<> wait_for_stop(std::function<bool()> end_early);
  async<Exchange> send(std::string uri, Exchange exchange);
  async<Exchange> deliver(std::string uri, Exchange exchange);
  struct Moments {
    std::function<void()> started, stopping;
    std::function<bool()> end_early;
  };
  Result<void> serve(const Moments& moments);
  class Driving;
  template <class T>
  T drive(async<T> work);
  void let_real_time_pass(milliseconds limit);

  ShardSet shards{*this};
  ContextSpec spec;
  pid_t process = ::getpid();
  std::optional<Error> fatal;
  RunLimits limits;
  std::optional<RunEnd> run_end;  // while a run with limits serves
  nanoseconds real_time{0};       // elapsed, but less than a millisecond of virtual time
  bool built = false, started = false, stopped = false;
  std::function<void()> when_running;
  bool warned_of_nesting = false;
  const ThreadRole* host = nullptr;  // stands for the only thread that may drive it; null: any
};

// Lives while a blocking function runs the event loop.
class Engine::Impl::Driving {
 public:
  explicit Driving(Impl& engine)
      : nested(engine.io.get_executor().running_in_this_thread()), engine_(engine) {
    if (engine.host && engine.host != &thread_role())
      Error(ErrorKind::bug, "the engine runs on a thread of its own",
            "use send() and stop() of drom::Embedded")
          .raise();
    if (nested && !std::exchange(engine.warned_of_nesting, true)) {
      const std::optional<OwnCode::At>& at = engine.env.functions->call;
      engine.log->warn(
          "drom",
          (at ? "the C++ function at " + std::string(at->route) + "/" + std::string(at->step)
              : "a C++ function") +
              " blocks the event loop with send_now() or the like (use a step `to`, or let a coroutine await send())");
    }
    engine.io.restart();
    engine.watch.set_resting(false);
  }
  // Asio stops a loop that has run out of work, and the next run() would return at once.
  ~Driving() {
    engine_.io.restart();
    engine_.watch.set_resting(!nested);
  }
  Driving(const Driving&) = delete;
  Driving& operator=(const Driving&) = delete;

  const bool nested;

 private:
  Impl& engine_;
};

// The children of one parent must share neither the descriptors of the event loop nor random numbers.
void Engine::Impl::follow_fork() {
  if (const pid_t now = ::getpid(); std::exchange(process, now) == now) return;
  io.notify_fork(asio::execution_context::fork_child);
  if (options.seed == 0) rng = Rng(entropy_seed());
  if (!built) return env.rename(instance_name(options, rng));
  log->warn("drom",
            "the routes were built before fork(), so all children that start them use the same "
            "names and ids (call build() in the child)");
}

async<Result<void>> Engine::Impl::start() {
  DROM_ASSERT(built);
  if (started) co_return Result<void>();
  started = true;
  follow_fork();
  if (std::ranges::count(options.stub_schemes, "*") > 0) {
    if (const std::string list = context->endpoints().real_schemes(); !list.empty())
      log->warn("drom", "--stub '*' replaces only what this build lacks; these are real: " + list +
                            " (name a scheme after --stub to replace it)");
  }
  std::function<void()> on_running = [this] {
    log_start();
    if (when_running && !fatal) when_running();
  };
  co_return co_await shards.start(std::move(on_running));
}

void Engine::Impl::log_start() {
  if (!serving) return;
  const Listening& listening =
      context->shared<Listening>([] { return std::make_shared<Listening>(); });
  std::vector<RouteAtStart> list = routes.started();
  // Before the report shortens them: a part of a secret would not be recognised.
  std::list<std::string> sources;
  for (RouteAtStart& route : list)
    route.source = sources.emplace_back(properties->masked_label(std::string(route.source)));
  for (const RoutePlacement& route : shards.placement()) log->info("drom", route.text());
  log->info("drom", start_report(list, listening.servers));
}

async<> Engine::Impl::stop() {
  if (stopped || !started) co_return;
  stopped = true;
  co_await shards.stop();
}

namespace {
// co_spawn requires default-constructible results.
template <class T>
async<> store(async<T> work, std::optional<T>& out) {
  T value = co_await std::move(work);
  out.emplace(std::move(value));
}
}  // namespace

// Runs the event loop until `work` ends; called from outside the loop. Advances a manual clock
// automatically, since the caller cannot meanwhile.
template <class T>
T Engine::Impl::drive(async<T> work) {
  const Driving driving(*this);
  std::optional<T> out;
  std::exception_ptr failure;
  bool done = false;
  asio::co_spawn(io, store(std::move(work), out), [&](std::exception_ptr e) {
    failure = e;
    done = true;
  });
  while (!done) {
    if (driving.nested) {
      // Asio counts the outer handler's work late, and only poll_one() sees what that has posted.
      io.restart();
      if (io.poll_one() > 0) continue;
    }
    if (manual && io.poll_one() == 0) {
      const auto due = manual->next_due();
      if (due && lane_calls_in_flight(io) == 0 && Outside::of(io).is_awaited()) {
        let_real_time_pass(*due);
      } else if (due && lane_calls_in_flight(io) == 0) {
        manual->advance(*due);
      } else {
        io.run_one();
      }
    } else if (!manual) {
      io.run_one();
    }
  }
  if (failure) std::rethrow_exception(failure);
  return std::move(*out);
}

// Waits for an event, at most `limit`. Virtual time advances equally, so that pending deadlines
// eventually expire.
void Engine::Impl::let_real_time_pass(milliseconds limit) {
  if (!real) real = make_real_clock(io);
  const SteadyTime begin = real->steady();
  io.run_one_for(std::clamp(limit, milliseconds(1), milliseconds(50)));
  real_time += real->steady() - begin;
  const auto whole = std::chrono::floor<milliseconds>(real_time);
  real_time -= whole;
  manual->advance(whole);
}

async<Exchange> Engine::Impl::send(std::string uri, Exchange exchange) {
  // A function or a connector of the program can need it to finish an accepted message.
  if (has_drained || (stopped && !env.functions->runs() && routes.in_flight().empty())) {
    exchange.fail(EngineInside::refusal());
    co_return exchange;
  }
  const std::shared_ptr<void> task = background.tasks.join();
  const Counted counted(background.exchanges);
  co_return co_await deliver(std::move(uri), std::move(exchange));
}

async<Exchange> Engine::Impl::deliver(std::string uri, Exchange exchange) {
  Result<ProducerLease> producer = co_await sends.get(uri);
  if (!producer) {
    exchange.fail(producer.error());
    co_return exchange;
  }
  exchange.serial = ++serial;
  exchange.created = clock().wall();
  note_target(exchange, uri);
  Scope scope{clock(), *log, rng, env, "send", "send", nullptr};
  co_await run_one(**producer, exchange, scope);
  co_await Completions::run(exchange);
  exchange.sent_to = nullptr;  // the plan may be gone before the answer
  // A route that stopped early counts as successful.
  if (exchange.flow == Flow::stopped) exchange.flow = Flow::running;
  if (exchange.running() && exchange.message.stream) {
    Result<void> read = co_await read_in(exchange.message);
    if (!read) exchange.fail(std::move(read.error()));
  }
  co_return exchange;
}

Engine::Engine(EngineOptions options) : impl_(std::make_unique<Impl>(std::move(options))) {}

Engine::~Engine() {
  impl_->host = nullptr;
  if (impl_->started && !impl_->stopped) stop_now();
  // A task that survived cancellation still refers to the state, so leak it rather than crash.
  if (!impl_->shards.has_tasks() && !impl_->seat.crew->running()) return;
  [[maybe_unused]] const Impl* const left = impl_.release();
}

Registry& Engine::registry() { return impl_->registry; }
Diagnostics& Engine::diagnostics() { return impl_->diagnostics; }
const Counters& Engine::counters() const { return impl_->counters; }
Log& Engine::log() { return *impl_->log; }
Clock& Engine::clock() { return impl_->clock(); }
ManualClock* Engine::manual_clock() { return impl_->manual.get(); }
asio::io_context& Engine::io() { return impl_->io; }
BuildContext& Engine::context() { return *impl_->context; }

void Engine::add(ContextSpec more) {
  FileHandlers::of(*impl_->context).note(more);
  ContextSpec& spec = impl_->spec;
  const auto append = [](auto& to, auto& from) {
    for (auto& item : from) to.push_back(std::move(item));
  };
  append(spec.templates, more.templates);
  append(spec.templated_routes, more.templated_routes);
  append(spec.properties, more.properties);
  append(spec.routes, more.routes);
  append(spec.configurations, more.configurations);
  append(spec.beans, more.beans);
  append(spec.on_exceptions, more.on_exceptions);
  append(spec.arounds, more.arounds);
  if (!more.error_handler.name.empty()) spec.error_handler = std::move(more.error_handler);
  append(spec.rests, more.rests);
  if (!more.rest_configuration.name.empty()) {
    if (!spec.rest_configuration.name.empty())
      impl_->diagnostics.error("E0315", more.rest_configuration.where, "a second restConfiguration",
                               "the first is at " + spec.rest_configuration.where.text());
    spec.rest_configuration = std::move(more.rest_configuration);
  }
}

bool Engine::build() {
  DROM_ASSERT(!impl_->built);
  impl_->follow_fork();
  impl_->built = true;
  Diagnostics earlier = impl_->diagnostics;
  impl_->shards.begin();
  walk(impl_->spec, [&](const StepSpec& step) {
    if (step.error)
      impl_->diagnostics.error("E0414", step.where, step.error->what, step.error->hint);
  });
  prepare(impl_->spec, *impl_->properties, *impl_->context);
  set_up_guesses(impl_->spec, *impl_->context);
  std::vector<BuiltRoute> routes = impl_->build_routes(impl_->spec);
  impl_->shards.place();
  check_usage(impl_->spec, routes, *impl_->context);
  impl_->add_routes(std::move(routes));
  impl_->context->endpoints().verify();
  impl_->limits = read_run_limits(*impl_->properties, impl_->diagnostics);
  check_settings(impl_->spec, *impl_->properties, *impl_->context);
  for (const std::string& name : impl_->properties->names())
    Stalls::check_property(name, impl_->properties->where(name), *impl_->context);
  impl_->env.check_properties(impl_->diagnostics);
  impl_->shards.build(impl_->spec);
  impl_->properties->mask_since(std::move(earlier), impl_->diagnostics);
  impl_->env.guesses->judge(impl_->diagnostics);
  return !impl_->diagnostics.has_errors();
}

const std::vector<RoutePlacement>& Engine::placement() const { return impl_->shards.placement(); }

async<Result<void>> Engine::start() { return impl_->start(); }
async<> Engine::stop() { return impl_->stop(); }

Result<void> Engine::start_now() { return impl_->drive(impl_->start()); }

namespace {
async<bool> then_true(async<> work) {
  co_await std::move(work);
  co_return true;
}
}  // namespace

void Engine::stop_now() { impl_->drive(then_true(impl_->stop())); }
void Engine::run_now(async<> work) { impl_->drive(then_true(std::move(work))); }

Exchange Engine::send_now(std::string uri, Exchange exchange) {
  return impl_->drive(impl_->send(std::move(uri), std::move(exchange)));
}

namespace {
async<Exchange> run_entry(RouteRunner& runner, Exchange exchange) {
  co_await runner.run(exchange);
  co_await Completions::run(exchange);
  exchange.sent_to = nullptr;
  co_return exchange;
}
}  // namespace

Exchange Engine::run_route_now(std::string_view id, Exchange exchange) {
  if (RouteRunner* const runner = impl_->routes.runner(id)) {
    exchange.serial = ++impl_->serial;
    exchange.created = clock().wall();
    return impl_->drive(run_entry(*runner, std::move(exchange)));
  }
  exchange.fail(Error(ErrorKind::config, "no route has the id '" + std::string(id) + "'"));
  return exchange;
}

async<Exchange> Engine::send(std::string uri, Exchange exchange) {
  return impl_->send(std::move(uri), std::move(exchange));
}

bool Engine::drive_until(const std::function<bool()>& ready, milliseconds timeout, Pace pace) {
  const SteadyTime deadline = clock().steady() + timeout;
  asio::io_context& io = impl_->io;
  const Impl::Driving driving(*impl_);
  while (!ready()) {
    if (io.poll_one() > 0) continue;
    const auto left = std::chrono::ceil<milliseconds>(deadline - clock().steady());
    if (left.count() <= 0) return ready();
    if (!impl_->manual) {
      io.run_one_for(std::min(left, milliseconds(50)));
      continue;
    }
    if (lane_calls_in_flight(io) > 0) {
      io.run_one_for(milliseconds(50));
      continue;
    }
    const auto due = impl_->manual->next_due();
    if (pace == Pace::real || Outside::of(io).is_awaited()) {
      impl_->let_real_time_pass(std::min(due.value_or(left), left));
      continue;
    }
    if (due && *due <= left) {
      impl_->manual->advance(*due);
    } else {
      // Nothing more is due within the time asked for.
      impl_->manual->advance(left);
    }
  }
  return true;
}

async<> Engine::Impl::wait_for_stop(std::function<bool()> end_early) {
  const milliseconds interval = run_end     ? kLimitInterval
                                : end_early ? kWatchInterval
                                            : milliseconds::max();
  while (!fatal) {
    const bool asked = co_await stop_asked->wait(interval);
    if (asked || (end_early && end_early())) break;
    if (!run_end) continue;
    const RunProgress progress = co_await shards.progress(run_end->question());
    const bool ends = run_end->review(progress, clock().steady());
    show_progress(ends ? "" : run_end->short_line(progress, clock().steady()));
    if (ends) break;
  }
}

Result<void> Engine::Impl::serve(const Moments& moments) {
  serving = true;
  if (limits.any()) run_end.emplace(limits, clock().steady());
  if (limits.messages > 0) shards.limit_intake(limits.messages);
  if (const Result<void> result = drive(start()); !result) {
    const Error error = fatal.value_or(result.error());
    if (error.kind == ErrorKind::cancelled)
      log->info("drom", "stopped before the start: " + error.message());
    else
      log->error("drom", "cannot start: " + error.message());
    drive(then_true(stop()));
    return error;
  }
  moments.started();
  drive(then_true(wait_for_stop(moments.end_early)));
  if (fatal) {
    log->error("drom", "stopping: " + fatal->message());
  } else {
    const std::string busy = drive(shards.in_flight());
    log->info("drom",
              "stopping: finishing what is in flight" + (busy.empty() ? busy : ": " + busy));
  }
  moments.stopping();
  drive(then_true(stop()));
  if (fatal) return *fatal;
  if (run_end) {
    const RunProgress progress = shards.final_progress();
    const bool fine = run_end->has_succeeded(progress);
    const std::string summary = run_end->summary(progress, clock().steady());
    log->write(fine ? LogLevel::info : LogLevel::error, "drom", summary);
    if (!fine) return Error(ErrorKind::rejected, summary);
  }
  if (shards.abandoned())
    return Error(ErrorKind::timeout,
                 "messages were abandoned at the shutdown timeout, or could not be acknowledged",
                 "the log says which");
  log->info("drom", "stopped");
  return {};
}

int Engine::run(const std::function<bool()>& end_early) {
  const KeptSignal interrupt(SIGINT), terminate(SIGTERM);
  // Installed before serving starts, since a stop signal can follow immediately. A second signal
  // ends the process at once, by the default action.
  asio::signal_set signals(impl_->io, SIGINT, SIGTERM);
  signals.async_wait([this, &signals](boost::system::error_code ec, int) {
    if (ec) return;
    signals.clear();
    impl_->shards.ask_stop();
  });
  bool has_run = false;
  const auto release_signals = [&] {
    signals.cancel();
    signals.clear();
  };
  const Result<void> ended = impl_->serve({[&] { has_run = true; }, release_signals, end_early});
  if (ended || (!has_run && !impl_->run_end && ended.error().kind == ErrorKind::cancelled))
    return 0;
  return ended.error().kind == ErrorKind::config ? kExitConfig : 1;
}

void Engine::request_stop() {
  asio::post(impl_->io, [impl = impl_.get()] { impl->shards.ask_stop(); });
}

ContextSpec& EngineInside::spec() const { return engine.impl_->spec; }
std::string EngineInside::plans() const { return engine.impl_->routes.explained(); }

bool EngineInside::is_stopping() const { return engine.impl_->stopped; }
bool EngineInside::has_drained() const { return engine.impl_->has_drained; }

Result<void> EngineInside::serve(const std::function<void()>& on_started) const {
  engine.impl_->host = &thread_role();
  engine.impl_->when_running = on_started;
  return engine.impl_->serve({[] {}, [] {}, {}});
}

async<Exchange> EngineInside::deliver(std::string uri, Exchange exchange) const {
  return engine.impl_->deliver(std::move(uri), std::move(exchange));
}

}  // namespace drom

// One event loop with its own routes, beans, clock and counters. The home shard has everything that
// is not copied; shard_set.hpp drives the others. After the build, only its own thread uses it.
#pragma once

#include <boost/asio/io_context.hpp>
#include <deque>

#include "drom/rt/manual_clock.hpp"
#include "engine/context.hpp"
#include "engine/engine_env.hpp"
#include "engine/engine_properties.hpp"
#include "engine/run/route_set.hpp"
#include "rt/crew.hpp"
#include "rt/loop_watch.hpp"
#include "spi/placement.hpp"
#include "spi/producer_cache.hpp"

namespace drom {

class EngineShard {
 public:
  // `home` is null for the home shard, and outlives the others.
  EngineShard(EngineOptions o, EngineShard* home, Seat place);
  EngineShard(const EngineShard&) = delete;
  EngineShard& operator=(const EngineShard&) = delete;

  Clock& clock() { return the_clock; }
  // Records the placement of what is built from here on. `plan` is null on the home shard.
  void begin_placement(std::shared_ptr<const Placement::Plan> plan);
  std::vector<BuiltRoute> build_routes(const ContextSpec& spec);
  // Only the routes that are placed on this shard will start.
  void add_routes(std::vector<BuiltRoute> built);

  // The start: beans, producers and inline routes; then the servers; then routes.start_loops().
  async<Result<void>> open();
  async<Result<void>> listen();
  // The stop: intake ends and exchanges finish; then everything closes.
  async<> drain();
  async<> close();
  bool has_tasks() const { return !tasks.empty() || !background.tasks.empty(); }

  EngineOptions options;
  Seat seat;
  std::function<void(const Error&)> on_fatal;
  std::function<void()> on_sources_known;
  std::shared_ptr<EngineProperties> properties;
  std::shared_ptr<Log> log;
  // Declared before own_io: waiting coroutines are destroyed with it and refer to these.
  std::deque<StopSource> stop_sources;  // of all shards
  StopSource& stop_source;
  std::unique_ptr<ManualClock> manual;
  std::unique_ptr<Clock> real;
  std::optional<boost::asio::io_context> own_io;  // on manual time only the home shard has one
  boost::asio::io_context& io;
  Clock& the_clock;
  Rng rng;
  EngineEnv env;
  Registry registry;
  Diagnostics diagnostics;
  Counters counters;
  TaskGroup tasks;
  std::unique_ptr<EngineContext> context;
  ProducerCache sends{*context, UriAuthor::program};
  uint64_t serial;
  BackgroundWork& background = BackgroundWork::of(*context);
  RouteSet routes{loop_services(), background, Holders::of(*context), options.shutdown_timeout};
  std::shared_ptr<Alarm> stop_asked;
  // Set by run(): startup waits for the beans' servers and logs its completion.
  bool serving = false;
  bool abandoned = false, has_drained = false;
  LoopWatch watch{env.functions, io, *log, options.blocking_limit};

 private:
  Clock& start_clock();
  LoopServices loop_services();
  async<Result<void>> run_hooks(std::vector<EngineContext::Hook> hooks);
  std::vector<EngineContext::Hook> start_hooks(bool ports) const;
};

}  // namespace drom

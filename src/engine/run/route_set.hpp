// The routes of an engine at run time: starts them, obeys commands for single ones, and drains them
// at shutdown. Owned by the engine; event loop thread only.
#pragma once

#include "engine/planner.hpp"
#include "engine/run/lent_consumer.hpp"
#include "engine/start_report.hpp"
#include "machines/run_end.hpp"
#include "rt/wait_list.hpp"
#include "spi/background_work.hpp"
#include "spi/operate/route_control.hpp"

namespace drom {

class RouteSet final : public RouteControl {
 public:
  // `services.source_known` is called once, when all routes have tried to open their sources.
  RouteSet(LoopServices services, BackgroundWork& background, Holders& holders,
           milliseconds stop_timeout)
      : s_(std::move(services)),
        background_(background),
        holders_(holders),
        stop_timeout_(stop_timeout) {}

  void add(BuiltRoute built);
  RouteRunner* runner(std::string_view id) const;  // null: no such route

  // The two halves of the engine's start, for the routes with autoStartup.
  Result<void> attach_inline();
  void start_loops(bool home);  // steps that hold messages run only on the home shard
  // Ends intake and waits for routes and background work. False: exchanges were abandoned or not acknowledged.
  async<bool> drain();
  void detach_inline();

  std::vector<RouteAtStart> started() const;
  std::string explained() const;                   // the plan of each route, for people
  using InFlight = std::map<std::string, size_t>;  // by route
  void add_in_flight(InFlight& sum) const;
  std::string in_flight(InFlight of_others = {}) const;  // "2 in orders, 1 in audit"

  void add_progress(RunProgress& sum) const;
  // Before the start. Queues in memory do not count.
  void limit_intake(std::shared_ptr<std::atomic<int64_t>> intake) { s_.intake = std::move(intake); }

  // Passes start() and stop() on to the other shards of the route. Can be null.
  using Command = std::function<void(RouteSet&)>;
  std::function<void(const std::string& id, const Command& command)> on_command;

  Result<RouteStatus> status(std::string_view id) const override;
  void start(std::string_view id, milliseconds delay) override;
  void stop(std::string_view id, RouteStatus as) override;
  async<Result<void>> wait(std::string_view id, const Exchange& caller) override;
  async<> run_again(std::string_view id, Batch& batch) override;

 private:
  enum class Phase : uint8_t { idle, delayed, opening, running, closing };
  struct Route : BuiltRoute {
    explicit Route(BuiltRoute built) : BuiltRoute(std::move(built)) {}
    bool internal() const { return consumer && consumer->traits().internal; }
    bool looping() const { return loop && !loop->done(); }

    RouteStatus wanted = RouteStatus::stopped;
    Phase phase = Phase::idle;
    milliseconds delay{0};         // before the next start
    bool commanded = false;        // a source that cannot work then fails only this route
    bool continues_work = false;   // as in RouteRunner
    std::optional<Error> refusal;  // of the latest start
    std::unique_ptr<RouteLoop> loop;
    LentConsumer* lent = nullptr;  // owned by the loop
  };

  Route* find(std::string_view id) const;
  void launch(Route& route);
  async<> run(Route& route);
  void make_loop(Route& route);
  Result<void> attach(Route& route);
  void refuse(Route& route, const Error& error);
  void enter(Route& route, Phase phase);
  void report_start();
  async<bool> wait_for_change(SteadyTime deadline);
  async<bool> stop_loops(bool internal, SteadyTime deadline);
  uint64_t exchanges_ended() const;
  bool report_abandoned() const;
  async<> report_queue(Route& route);

  LoopServices s_;
  BackgroundWork& background_;
  Holders& holders_;
  milliseconds stop_timeout_;
  std::vector<std::unique_ptr<Route>> routes_;
  std::map<std::string_view, Route*> by_id_;
  size_t opened_ = 0;  // the start report no longer waits for the routes before this one
  WaitList changed_;
};

}  // namespace drom

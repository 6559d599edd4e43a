// The engine's BuildContext. Owns the shared objects and the start and stop hooks, and tracks the
// place in the plan being built. Planner and EndpointTable make the parts. Event loop thread.
#pragma once

#include <deque>

#include "engine/endpoint_table.hpp"
#include "engine/planner.hpp"

namespace drom {

class Arounds;

struct BuildPlace {
  std::string_view route_id = {};  // "" outside of routes; the route's runner owns the text
  bool bean = false;
  // The data source of the enclosing transaction: "" until a step joins it, null outside of one.
  std::shared_ptr<std::string> unit = nullptr;
  Diagnostics* diagnostics = nullptr;  // null: the engine's
};

class EngineContext final : public BuildContext {
 public:
  struct Services : Shard {
    const PropertySource& properties;
    Diagnostics& diagnostics;
    Registry& registry;
    StopSource& stop;
    Counters& counters;
    bool will_start = true;
  };
  struct Hook {
    std::string name;
    std::function<async<Result<void>>()> work;
  };
  struct StopHook {
    std::string name;
    std::function<async<>()> work;
  };
  // The context answers for `place` while this object lives.
  class Visit {
   public:
    Visit(EngineContext& context, BuildPlace place) : context_(context) {
      context_.places_.push_back(std::move(place));
    }
    ~Visit() { context_.places_.pop_back(); }
    Visit(const Visit&) = delete;
    Visit& operator=(const Visit&) = delete;

   private:
    EngineContext& context_;
  };

  EngineContext(Services services, std::vector<std::string> stub_schemes);
  ~EngineContext() override;

  Planner& planner() { return planner_; }
  Arounds& arounds() { return *arounds_; }
  EndpointTable& endpoints() { return endpoints_; }
  // True if the parts with ComponentInfo::stubbed_by_star are replaced.
  bool star_stubs_more() const { return star_stubs_more_; }
  std::vector<Hook>& bean_starts() { return bean_starts_; }
  std::vector<Hook>& starts() { return starts_; }
  std::vector<StopHook>& stops() { return stops_; }

  Registry& registry() override { return s_.registry; }
  const PropertySource& properties() const override { return s_.properties; }
  Diagnostics& diagnostics() override {
    return place().diagnostics ? *place().diagnostics : s_.diagnostics;
  }
  Clock& clock() override { return s_.clock; }
  Log& log() override { return s_.log; }
  Rng& rng() override { return s_.rng; }
  const EvalEnv& env() const override { return s_.env; }
  boost::asio::io_context& io() override { return s_.io; }
  std::string_view route_id() const override { return place().route_id; }
  std::unique_ptr<Pipeline> build_pipeline(const std::vector<StepSpec>& steps) override {
    return planner_.build_pipeline(steps);
  }
  Endpoint* endpoint(const std::string& uri, const std::vector<OptionText>& parameters,
                     const Location& where) override {
    return endpoints_.endpoint(uri, parameters, where);
  }
  Producer* producer(const std::string& uri, const std::vector<OptionText>& parameters,
                     const Location& where) override;
  Result<DynamicTarget> dynamic_target(const std::string& uri, UriAuthor author) override;
  void begin_unit(Unit unit) override;
  void end_unit() override { places_.pop_back(); }
  bool in_unit() const override { return place().unit != nullptr; }
  void joins(const std::string& data_source, const Location& where) override;
  void add_route(RouteSpec route) override { planner_.add_route(std::move(route)); }
  void on_start(std::string name, std::function<async<Result<void>>()> work) override;
  void on_stop(std::string name, std::function<async<>()> work) override;
  bool will_start() const override { return s_.will_start; }

 private:
  void reads(const std::string& data_source, const Location& where);

  std::shared_ptr<void>& shared_slot(std::type_index type) override;
  const BuildPlace& place() const { return places_.back(); }

  Services s_;
  std::vector<BuildPlace> places_ = {BuildPlace()};                       // innermost last
  std::deque<std::pair<std::type_index, std::shared_ptr<void>>> shared_;  // addresses stay valid
  bool star_stubs_more_;
  EndpointTable endpoints_;
  Planner planner_;
  std::unique_ptr<Arounds> arounds_;
  std::vector<Hook> bean_starts_, starts_;
  std::vector<StopHook> stops_;
};

}  // namespace drom

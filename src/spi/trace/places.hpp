// Makes the places of observer.hpp while the routes are built. Load time.
#pragma once

#include "spi/trace/probe.hpp"

namespace drom {

class RouteGraph;

struct SendWay;

class Places {
 public:
  // While it lives, new places lie inside this one.
  class Inside {
   public:
    // `spec` names the branches, and outlives this object.
    Inside(BuildContext& context, StepPlace place, const StepSpec* spec = nullptr);
    ~Inside();
    Inside(const Inside&) = delete;
    Inside& operator=(const Inside&) = delete;

    Probe& probe() const { return probe_; }

   private:
    Places& places_;
    Probe& probe_;
  };

  // While it lives, new places are in this branch of the innermost place. "" changes nothing.
  class Branch {
   public:
    Branch(BuildContext& context, std::string name);
    ~Branch() { places_.frames_.back().branch = std::move(outer_); }
    Branch(const Branch&) = delete;
    Branch& operator=(const Branch&) = delete;

   private:
    Places& places_;
    std::string outer_;
  };

  static Places& of(BuildContext& context);
  explicit Places(BuildContext& context);

  // Null outside of routes.
  Probe* innermost() const { return frames_.back().probe; }
  // The name of the clause of the innermost step that has these very steps; "" if there is none.
  std::string branch_with(const std::vector<StepSpec>& steps) const;
  Probe& add_send(Endpoint& endpoint, const Location& where);
  // The one place for all computed targets of the innermost step. Null outside of routes.
  Probe* computed_send();
  // When all routes are built: finds the calls, masks the texts and tells the observers.
  void finish();

  std::function<std::string(std::string)> mask = std::identity();
  // The place of the send whose computed target is being made. The only members for run time.
  Probe* computing = nullptr;
  std::shared_ptr<const SendWay> computing_way;

 private:
  struct Frame {
    Probe* probe = nullptr;
    const StepSpec* spec = nullptr;
    std::string branch = {};
    Probe* computed = nullptr;
  };

  Probe& add(StepPlace place);
  Probe& add_send(std::string endpoint, const Location& where);
  void claim_calls();

  ObserverBoard& board_;
  RouteGraph& graph_;
  const Registry& registry_;
  std::vector<Frame> frames_ = {Frame()};
  std::vector<StepPlace*> unfinished_;
  std::vector<std::pair<StepPlace*, std::string>> calls_;  // with the source that is called
  size_t claimed_ = 0;                                     // of the graph's calls
};

// What a step or clause is about, as written. `scalar`: the option that can stand for all of it.
std::string label_of(const StepSpec& spec, std::string_view scalar = {});
// "when ${header.a} > 1", "otherwise"
std::string branch_of(const StepSpec& clause);

}  // namespace drom

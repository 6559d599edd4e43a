// Finds the sends that deliver a stored message: its source forgets it after that send, and no step
// reads the answer. Such a send must carry the body, and no substitute answer may end it. Load time,
// then event loop thread.
#pragma once

#include <set>
#include <span>

#include "spi/route_graph.hpp"

namespace drom {

// What a send means for its message.
struct Delivering {
  bool carries_body = false;
  bool ends_message = false;  // success acknowledges it
};

// How messages come to a send, for spi/destinations.hpp.
struct SendWay {
  bool chooses_server = false;   // other messages of the source go to other servers
  bool chooses_url = false;      // or at least to other URLs
  bool repeats_nothing = false;  // a message that goes back from here has had no effect
  bool written_server = false;   // the route names it, and no message does
  bool written_url = false;      // the same for the path
  uint32_t step = 0;             // numbers the steps whose own URI names a server; else 0
};

// For the send that the current step is about to make.
void mark_delivery(Exchange& exchange, const Scope& scope, Delivering what = {true, true});
Delivering delivery_of(const Exchange& exchange, const Scope& scope);

// True if the source of the route reads what a broker, a folder or a table has stored.
bool reads_store(const RouteGraph::Route& route);

class Deliveries {
 public:
  // Replaces the position of the step that is being built while it lives.
  class At {
   public:
    At(BuildContext& context, StepPosition position)
        : route_(RouteGraph::current(context)), outer_(std::exchange(route_.position, position)) {}
    At(const At&) = delete;
    At& operator=(const At&) = delete;
    ~At() { route_.position = outer_; }

   private:
    RouteGraph::Route& route_;
    StepPosition outer_;
  };
  struct Written {
    Location where = {};
    bool asks = true;  // its producer can ask delivery_of()
    bool leaves_body = false;
    bool computed_query = false;  // which can hold all that the target needs
    bool no_reply = false;
  };

  static Deliveries& of(BuildContext& context);
  // True if none of these steps has an effect outside the exchange.
  static bool only_rewrite(std::span<const StepSpec> steps, const Registry& registry);

  size_t sends() const { return sends_.size(); }
  // finish() fills the result.
  static std::shared_ptr<const Delivering> add_send(BuildContext& context, Written written);
  // The same for the current step as a whole, which is no send itself. It ends its message unless a later
  // effect is known.
  static std::shared_ptr<const Delivering> add_block(BuildContext& context);
  // The same for the way to the current step. `own` is what the step itself chooses.
  static std::shared_ptr<const SendWay> add_way(BuildContext& context, SendWay own = {});
  // The same for a step at which messages wait by their keys, before it has any effect.
  static std::shared_ptr<const SendWay> add_wait(BuildContext& context);
  // The current step keeps its message and fetches data. With a computed query, it needs no body.
  static void add_lookup(BuildContext& context, std::string_view uri);
  bool asks_by_query(const Scope& scope) const;
  // True, after finish(), if any message chooses its destination.
  bool chooses() const { return chooses_; }
  // Warns of each send that leaves a stored body behind and may or may not be its delivery.
  void finish(BuildContext& context);

  bool begins_fresh = false;  // StepPosition::fresh, before the current step has counted itself

 private:
  struct Place {
    const RouteGraph::Route* route;
    StepPosition position;
  };
  struct Send {
    Place place;
    Written written;
    std::shared_ptr<Delivering> result;
  };
  std::vector<Send> sends_, blocks_;
  std::vector<std::pair<Place, std::shared_ptr<SendWay>>> ways_;
  std::set<uint64_t> lookups_;  // by step key
  bool chooses_ = false;
};

}  // namespace drom

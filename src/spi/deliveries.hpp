// Finds the sends that deliver a stored message: its source forgets it after that send, and no step
// reads the answer. Such a send must carry the body, and no substitute answer may end it. Load time,
// then event loop thread.
#pragma once

#include <map>
#include <span>

#include "drom/spi/build_context.hpp"

namespace drom {

// What a send means for its message.
struct Delivering {
  bool carries_body = false;
  bool ends_message = false;  // success acknowledges it
};

// For the send that the current step is about to make.
void mark_delivery(Exchange& exchange, const Scope& scope, Delivering what = {true, true});
Delivering delivery_of(const Exchange& exchange, const Scope& scope);

// The same question for the written options of a computed URI; bound under the scheme.
struct LeavesBody {
  bool (*with_options)(const std::vector<std::string>& names);
};

class Deliveries {
 public:
  // Where the step that is being built stands.
  struct Position {
    enum class Block : uint8_t { route, group, saga };  // the last two read a table
    Block block = Block::route;
    bool first = true;  // no send before it
    bool last = true;   // only steps without an effect follow
  };
  // Replaces the position while it lives.
  class At {
   public:
    At(BuildContext& context, Position position)
        : all_(of(context)), outer_(std::exchange(all_.position_, position)) {}
    At(const At&) = delete;
    At& operator=(const At&) = delete;
    ~At() { all_.position_ = outer_; }

   private:
    Deliveries& all_;
    Position outer_;
  };
  struct Written {
    Location where = {};
    bool asks = true;  // its producer can be DeliveryAware
    bool leaves_body = false;
    bool computed_query = false;  // which can hold all that the target needs
    bool no_reply = false;
  };

  static Deliveries& of(BuildContext& context);
  // True if none of these steps has an effect outside the exchange.
  static bool only_rewrite(std::span<const StepSpec> steps, const Registry& registry);

  void begin_route(const RouteSpec& spec, Endpoint* source, const Registry& registry);
  Position position() const { return position_; }
  size_t sends() const { return sends_.size(); }
  void add_call(const Endpoint& target);
  // finish() fills the result.
  std::shared_ptr<const Delivering> add_send(Written written);
  // Warns of each send that leaves a stored body behind and may or may not be its delivery.
  void finish(Diagnostics& diagnostics);

  // True for a route that can neither store nor send what it gets.
  bool only_answers(const std::string& source) const;

 private:
  struct Route {
    std::string source;
    bool stored, only_answers;
  };
  struct Place {
    size_t route;
    Position position;
  };
  struct Send {
    Place place;
    Written written;
    std::shared_ptr<Delivering> result;
  };
  // Over all ways by which a message gets to a place.
  struct Ways {
    bool stored = false;  // some come from a store
    bool sole = true;     // all do, with no other send before or after
    bool last = true;     // all do, and then end their message
    bool in_saga = false;
  };
  Ways ways_to(const Place& place, std::vector<size_t>& open) const;

  Position position_;
  std::vector<Route> routes_;
  std::multimap<std::string, Place> calls_;  // by the source of the target
  std::vector<Send> sends_;
};

}  // namespace drom

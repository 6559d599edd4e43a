// On how many shards each route runs. Every shard builds all routes, so that names, ids and modes
// that depend on other routes are equal everywhere, but it starts only its own. While the home shard
// builds, each part notes what it uses and what limits it; decide() then gives each route the
// smallest limit that it reaches. A part that declares nothing (Registry::allow_copies) has the
// limit 1. Load time; with one thread nothing is recorded.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "drom/spi/build_context.hpp"
#include "rt/crew.hpp"

namespace drom {

class RouteGraph;

class Placement {
 public:
  // What can use other things. `engine` parts exist once for all routes and run on each shard.
  enum class Kind : uint8_t { route, bean, endpoint, producer, engine };
  using Id = std::pair<Kind, std::string>;
  struct Limit {
    size_t threads = SIZE_MAX;
    std::string because = {};
    std::string where = {};
  };
  struct Plan {
    std::map<Id, size_t> threads;                       // of everything that runs on more than one
    std::vector<std::pair<std::string, Limit>> routes;  // those with a source of their own
    size_t shards = 1;
  };

  // Declarations belong to `id` while this object lives, and the enclosing part uses `id`.
  class Building {
   public:
    Building(BuildContext& context, Kind kind, const std::string& name, const Location& where = {});
    ~Building();
    Building(const Building&) = delete;
    Building& operator=(const Building&) = delete;

   private:
    Placement& placement_;
    BuildContext& context_;
    size_t problems_ = 0;
  };

  static Placement& of(Lifetime& engine);

  // Declarations of the part that is being built. `because` completes "1 thread, because of".
  void limit(size_t threads, std::string because);
  void pin(std::string because) { limit(1, std::move(because)); }
  void uses(Kind kind, std::string_view name);
  // Its consumer can have siblings on other shards, which divide its `in_flight_max`.
  void shares_source();
  // It can run the inline route of `source`; with `prefix`, all whose source begins so.
  void calls(std::string source, bool prefix = false);
  // It sends to a URI that is resolved at run time, with ${...} in the place of message data.
  void sends_to(const std::string& uri, const std::vector<OptionText>& parameters = {}) const;
  // Pins another route; an unknown id pins all.
  void pin_route(std::string id, std::string because);

  // What this shard does.
  const Seat& seat() const { return seat_; }
  bool runs(Kind kind, const std::string& name) const;
  bool runs_here() const;                                      // the part that is being built
  ShardShare share(Kind kind, const std::string& name) const;  // after the build
  // One object for the copies of the step that is being built.
  template <class T>
  std::shared_ptr<T> common(std::string_view route,
                            const std::function<std::shared_ptr<T>()>& make) {
    if (!recording_) return make();
    return seat_.crew->common<T>(numbered(route), make);
  }

  // For the engine.
  void take_seat(Seat seat) { seat_ = std::move(seat); }    // with one thread, in place of begin()
  void begin(Seat seat, std::shared_ptr<const Plan> plan);  // `plan` is null on the home shard
  bool recording() const { return recording_; }
  void set_place(const Location& where);
  void uses(const Registry& registry, PartKind kind, std::string_view name);
  void evaluates(const Registry& registry, std::string_view language, std::string_view text,
                 const Reads& reads);
  // Notes the C++ functions and the shared variables in the options of a step or clause.
  void inspect(const StepSpec& node, BuildContext& context);
  bool source_is_shared() const;
  void add_source(std::string route) { sources_.push_back(std::move(route)); }
  std::shared_ptr<const Plan> decide(const RouteGraph& graph, size_t threads);
  // Ends the recording of another shard. False if a part that must run there has an error.
  bool finish();
  std::function<void(const std::string& uri, const std::vector<OptionText>& parameters)> try_target;

 private:
  struct Part {
    Limit limit;
    std::map<Id, std::string> uses;  // with the place of the first use
    std::set<std::pair<std::string, bool>> calls;
    std::optional<Limit> if_variables_change;
    bool shares_source = false;
    bool only_at_home = false;  // other shards cannot even build it
    bool failed = false;
  };
  struct Frame {
    Id id;
    std::string where;
  };

  Part& current() { return parts_[frames_.back().id]; }
  std::string numbered(std::string_view route);
  void note_variables(const Reads& reads);
  void link(const RouteGraph& graph);
  std::map<Id, std::string> reach(const Id& route, bool through_routes) const;

  Seat seat_;
  std::shared_ptr<const Plan> plan_;
  bool recording_ = false;
  bool variables_change_ = false;
  std::vector<Frame> frames_ = {Frame{{Kind::engine, ""}, ""}};
  std::map<Id, Part> parts_;
  std::vector<std::string> sources_;
  std::map<std::string, Limit> pinned_routes_;
  std::map<std::string, size_t, std::less<>> numbers_;
};

}  // namespace drom

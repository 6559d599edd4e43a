// The resilience policies of an engine: those that beans name, and a standard one for each remote
// service. Event loop thread only.
#pragma once

#include <map>

#include "drom/spi/build_context.hpp"

namespace drom {

class Policy;
struct PolicyOptions;

class Policies {
 public:
  static constexpr const char* kStandardProperty = "drom.resilience.standard";
  static constexpr std::string_view kNone = "none";

  static Policies& of(BuildContext& context);
  explicit Policies(BuildContext& context) : context_(context) {}

  Result<void> add(const std::string& name, PolicyOptions options);
  // Reads the property and finds the fallback routes; after the beans and before the routes.
  void link();

  Result<std::shared_ptr<Policy>> named(std::string_view reference) const;
  bool empty() const { return !standard_ && named_.empty(); }
  bool has_standard() const { return standard_ != nullptr; }
  std::shared_ptr<Policy> standard_for(const std::string& service);
  // An id for a target that has no URI.
  std::string next_id() { return std::to_string(++ids_); }
  struct Use {
    bool remote = false;      // the target can tell which calls are repeatable
    bool redelivered = true;  // the route's error handler sees the failure
  };
  // The route being built uses `policy`.
  void note_use(Policy& policy, Use use, const Location& where);
  // The same for the standard policy of a service that is not known yet.
  void note_standard_use(const Location& where);
  // The part being built shares the placement of the bean behind the standard policy.
  void place_standard() const;

 private:
  using ByName = std::map<std::string, std::shared_ptr<Policy>, std::less<>>;
  static constexpr size_t kServicesKept = 1000;

  void read_standard();
  void publish();

  BuildContext& context_;
  ByName named_, by_service_;
  std::shared_ptr<const PolicyOptions> standard_;
  Policy* model_ = nullptr;  // the bean that gave `standard_`, if any
  size_t sweep_at_ = kServicesKept;
  size_t ids_ = 0;
};

void register_resilience(Registry& registry);

}  // namespace drom

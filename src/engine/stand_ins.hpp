// With `--stub '*'`, a part that needs something from outside its file (a connector, a Java class,
// a script language, a setting) is replaced, and its errors become warnings. Mistakes stay errors.
// Load time, one thread.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom {

void enable_stand_ins(Registry& registry);

enum class StandIn : uint8_t { stub, failure, nothing };

// Watches the problems that are reported while one part is made. Does nothing unless stand-ins are
// enabled. Trials nest.
class Trial {
 public:
  Trial(const Registry& registry, Diagnostics& diagnostics);
  ~Trial();
  Trial(const Trial&) = delete;
  Trial& operator=(const Trial&) = delete;

  bool active() const { return outer_.has_value(); }
  // Ends the trial. True: all errors have become warnings, and the caller must use `stand_in`.
  bool excuse(StandIn stand_in);
  // The stand-in of a step, after excuse(): fails every exchange with the reason.
  ProcessFunction failure() const;

 private:
  void end(std::string_view excused_by);

  Diagnostics& diagnostics_;
  std::optional<Diagnostics> outer_;
  std::string reason_;
};

// The URI of the stub for an endpoint, without its options and placeholders.
std::string stub_for(std::string uri);

}  // namespace drom

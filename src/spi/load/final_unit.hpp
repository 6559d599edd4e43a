// A transaction that nothing repeats after its commit, such as that of a saga step. A send that
// waits for this commit in memory would be lost at a crash or an outage, so it is refused.
// Event loop thread only.
#pragma once

#include "drom/spi/build_context.hpp"
#include "spi/capabilities.hpp"

namespace drom {

// At load time, the context has the one whose steps are being built.
struct FinalUnit {
  bool captures = true;  // its data source has an outbox for sends

  static FinalUnit& of(BuildContext& context) {
    return context.shared<FinalUnit>([] { return std::make_shared<FinalUnit>(); });
  }

  // For a send that waits for the commit. `target` is empty if the send cannot be captured.
  Result<void> admits(Producer& producer, const std::string& target) const {
    if ((captures && !target.empty()) || producer.traits().stands_in) return {};
    return Error(
        ErrorKind::config,
        "a transacted saga step can lose its send to " +
            (target.empty() ? "a computed target" : "'" + target + "'"),
        std::string(target.empty() ? "use `to`" : "remove `outbox: none` from the data source") +
            ", or send from a step that is not transacted");
  }
};

}  // namespace drom

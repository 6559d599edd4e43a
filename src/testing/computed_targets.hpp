// What the steps that compute a target can send to, as far as their text says. After the build.
#pragma once

#include <string>
#include <vector>

#include "drom/spi/build_context.hpp"

namespace drom::text_test {

class ComputedTargets {
 public:
  explicit ComputedTargets(BuildContext& context);

  // The targets that are written in full, as in a constant list of recipients.
  const std::vector<std::string>& written() const { return written_; }
  // Whether message data can complete a target to `uri`, which is comparable and can have stars.
  bool can_become(const std::string& uri) const;

 private:
  void add(const std::string& uri, const Registry& registry);

  std::vector<std::string> written_;
  std::vector<std::string> beginnings_;  // the empty one stands for any target
};

}  // namespace drom::text_test

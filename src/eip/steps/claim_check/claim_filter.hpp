// The option `filter` of claimCheck: which parts of a kept message come back. Immutable.
#pragma once

#include "drom/model/exchange.hpp"
#include "eip/name_pattern.hpp"

namespace drom {

class ClaimFilter {
 public:
  static Result<ClaimFilter> parse(const std::vector<std::string>& rules);
  void restore(const Message& kept, Message& message) const;

 private:
  struct Parts {
    bool body = false;
    std::vector<NamePattern> headers;
    bool has(std::string_view header) const;
  };
  Parts included_, excluded_, removed_;
};

}  // namespace drom

// Merges the replies of named branches into one JSON object. The field of a failed or late branch
// is null. CamelMissingBranches lists such branches, and CamelBranchErrors gives their reasons.
#pragma once

#include "drom/model/exchange.hpp"

namespace drom {

// The body, with JSON text parsed. "12" stays a text unless its sender declares it as JSON.
Value document_of(const Message& message);
// The error of a part that has failed, also if an error handler has handled it.
std::optional<std::string> why_no_reply(const Exchange& part);

class MergeByName {
 public:
  explicit MergeByName(std::vector<std::string> names);

  void add(size_t index, Exchange& branch);
  void finish(Exchange& original);

  // The URI without scheme, credentials and options.
  static std::string name_of(std::string_view uri);
  // Fails if a name is empty or occurs twice.
  static Result<void> check(const std::vector<std::string>& names);

 private:
  struct Field {
    std::string name;
    Value value = {};
    std::optional<std::string> error = "timeout";  // until the branch arrives
  };
  std::vector<Field> fields_;
};

}  // namespace drom

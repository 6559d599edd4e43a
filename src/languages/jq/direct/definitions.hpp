// The functions that a program defines. A call becomes a copy of the body with variables of its own,
// so it costs nothing when it runs, and cannot be recursive.
#pragma once

#include "languages/jq/direct/tree.hpp"

namespace drom::jq::direct {

struct Definition {
  std::string_view name;
  std::vector<size_t> parameters;  // the slots of its nodes `parameter`
  const Node* body = nullptr;
};

// Null if the tree would get too many copies.
const Node* expand_call(Tree& tree, const Definition& function,
                        const std::vector<const Node*>& arguments);

}  // namespace drom::jq::direct

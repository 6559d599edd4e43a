#include "languages/jq/direct/definitions.hpp"

#include <map>

namespace drom::jq::direct {
namespace {

constexpr size_t kCopiesMax = 5000;

struct Expansion {
  Tree& tree;
  std::map<size_t, const Node*> arguments = {};  // by slot
  std::map<size_t, size_t> new_slots = {};
  bool whole = true;

  const Node* copy(const Node& node, size_t depth) {
    constexpr size_t kDepthMax = 400;
    if (node.op == Op::parameter && arguments.contains(node.slot))
      return copy(*arguments[node.slot], depth);
    if (node.parts.empty() && node.op != Op::variable) return &node;
    whole = whole && depth < kDepthMax && tree.copies < kCopiesMax;
    if (!whole) return &node;
    ++tree.copies;
    Node& out = tree.nodes.emplace_back(node);
    if (node.op == Op::bind || node.op == Op::reduce || node.op == Op::foreach)
      out.slot = new_slots[node.slot] = tree.slots++;
    if (node.op == Op::variable && new_slots.contains(node.slot)) out.slot = new_slots[node.slot];
    for (const Node*& part : out.parts) part = copy(*part, depth + 1);
    return &out;
  }
};

}  // namespace

const Node* expand_call(Tree& tree, const Definition& function,
                        const std::vector<const Node*>& arguments) {
  Expansion expansion{tree};
  for (size_t i = 0; i < arguments.size(); ++i)
    expansion.arguments[function.parameters[i]] = arguments[i];
  const Node* const out = expansion.copy(*function.body, 0);
  return expansion.whole ? out : nullptr;
}

}  // namespace drom::jq::direct

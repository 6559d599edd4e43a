// XML to trees of maps, lists and texts, and back, as Jackson maps them. Any thread.
#pragma once

#include <string>
#include <vector>

#include "drom/base/value.hpp"

namespace drom::xml {

struct Mapping {
  std::string root;              // empty: the Java class of the value
  std::string attribute_prefix;  // empty: attributes are read like elements, and none is written
  std::string text_key;
  std::vector<std::string> lists;  // elements that are a list even if there is one
  bool root_is_list = false;
  bool pretty = false;
  size_t bytes_max = 0;
};

Result<Value> read_tree(const Value& body, const Mapping& mapping);
Result<Value> write_tree(const Value& tree, const Mapping& mapping);

}  // namespace drom::xml

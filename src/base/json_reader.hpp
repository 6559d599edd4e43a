// The two readers behind read_json(). Neither checks JsonRules::bytes_max. Any thread.
#pragma once

#include "base/json_rules.hpp"

namespace drom {

// A test for base/byte_scan.hpp.
struct NeedsJsonEscape {
  template <class Block>
  auto operator()(Block b) const {
    return (b == '"') | (b == '\\') | ((b >= 0) & (b < ' '));
  }
};

// Reads ordinary valid JSON into `out`, which is null. False for anything else: the text is wrong,
// or has a rarity such as half a surrogate pair.
bool read_json_quickly(std::string_view text, const JsonRules& rules, Value& out);

// Reads all valid JSON, several times slower, and says what is wrong with other text.
Result<Value> read_json_thoroughly(std::string_view text, const JsonRules& rules);

}  // namespace drom

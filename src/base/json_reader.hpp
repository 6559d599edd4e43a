// The reader behind read_json(). It does not check JsonRules::bytes_max. Any thread.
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

struct DuplicateKey {
  std::string name;
  const char* end = nullptr;  // in the text; null if no key was the cause
};

// Reads valid JSON into `out`, which is null. False for anything else.
bool read_json_quickly(std::string_view text, const JsonRules& rules, Value& out,
                       DuplicateKey& twice);

}  // namespace drom

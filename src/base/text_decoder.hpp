// decode_text() for bytes that arrive in chunks; implemented in charset.cpp. Any one thread.
#pragma once

#include <memory>
#include <string>

#include "drom/base/error.hpp"

namespace drom {

class TextDecoder {
 public:
  // A byte order mark overrules `charset`. Without both, stated_charset() or UTF-8 applies.
  explicit TextDecoder(std::string charset);
  ~TextDecoder();

  // Appends whole characters to `out`, also those before an error. An empty chunk is the end.
  Result<void> add(std::string_view chunk, std::string& out);

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace drom

// What `simple` needs from higher layers while it is compiled. Load time.
#pragma once

#include "drom/expr/expression.hpp"

namespace drom::expr {

class Host {
 public:
  virtual ~Host() = default;
  // For ${jq(...)}, ${xpath(...)} and ${ref:...}. Null after filling `error`.
  virtual ExpressionPtr compile(std::string_view language, std::string_view text,
                                ExpressionError& error) = 0;
  // For ${load(...)}.
  virtual Result<std::string> load(std::string_view file) = 0;
  virtual void uses_original_body() = 0;
};

// compile_expression() with the functions that need a host. `host` can be null.
ExpressionPtr compile_builtin(std::string_view language, std::string_view text, ExpressionUse use,
                              const ExpressionOptions& options, Host* host, ExpressionError& error);

// The option `source`: the body, header:NAME, property:NAME or [variable:]NAME.
ExpressionPtr compile_source(std::string_view source);

// True if the properties ask to keep every message as it was received.
template <class Source>
bool allows_original_message(const Source& properties) {
  return properties.property("camel.main.allowUseOriginalMessage") == "true" ||
         properties.property("camel.main.allow-use-original-message") == "true";
}

}  // namespace drom::expr

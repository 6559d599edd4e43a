// The text of a document that stands for one (Value::stands_for_text()). Pure.
#pragma once

#include "drom/base/json.hpp"

namespace drom {

// With a space after each comma and colon, as PostgreSQL prints jsonb.
inline Value document_text(const Value& document) {
  std::string out;
  bool quoted = false;
  bool escaped = false;
  for (const char c : to_json(document)) {
    out += c;
    if (c == '"' && !escaped) quoted = !quoted;
    escaped = c == '\\' && !escaped;
    if (!quoted && (c == ',' || c == ':')) out += ' ';
  }
  return out;
}

}  // namespace drom

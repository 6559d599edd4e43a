// CORS response headers, and number formatting for response heads. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "drom/base/time.hpp"

namespace drom::http {

struct CorsRules {
  bool enabled = false;
  std::vector<std::string> origins;  // "*" allows any
  std::string methods;
  std::string headers;
  std::string exposed;  // response headers that scripts can read; "": the safelisted ones
  milliseconds max_age{0};
  bool credentials = false;  // allows cookies and passwords; never with "*"
};

// The response to a preflight request, without the origin.
std::string preflight_lines(const CorsRules& rules);
// Appends the headers that allow `origin` ("" if none was sent), or else only Vary.
void append_cors(std::string& out, const CorsRules& rules, std::string_view origin);

}  // namespace drom::http

// The properties drom.history.*, and the routes' option `history`. Load time.
#pragma once

#include <map>

#include "drom/spi/build_context.hpp"

namespace drom::history {

struct Limits {
  milliseconds age = std::chrono::days(7);
  int64_t bytes = int64_t{256} * 1024 * 1024;
};

struct Settings {
  bool records(const std::string& route) const;
  bool is_on() const;

  bool all = false;
  std::map<std::string, bool> routes{};  // exceptions from `all`
  std::string data_source{};
  bool bodies = false;
  std::vector<std::string> key_headers{};
  Limits limits{};
  std::string service{};
};

// Reports wrong and unknown settings to the diagnostics of `context`.
Settings read_settings(BuildContext& context);
// The line that sets the property drom.history.NAME, if any.
Location setting_place(BuildContext& context, std::string_view name);

}  // namespace drom::history

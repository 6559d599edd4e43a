// Writes the route that takes the place of a Debezium connector. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "connectors/debezium_postgres/import/files.hpp"

namespace drom::capture {

struct ImportChoices {
  std::string connector;                       // empty: the only one
  std::optional<std::pair<int, int>> version;  // of Debezium: major and minor
};

// No part has a secret or a salt.
struct TakeOver {
  std::string route;                 // YAML; only comments if it is `withheld`
  bool withheld = false;             // a refused setting may protect data
  std::vector<std::string> refused;  // a line for each setting that the route does not honour
  std::vector<std::string> notes;
  std::vector<std::string> steps;
};
Result<TakeOver> plan_take_over(const std::vector<SettingsDocument>& documents,
                                const ImportChoices& choices);

}  // namespace drom::capture

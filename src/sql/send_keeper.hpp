// Implements the option `outbox` of data sources. A plugin binds it in the registry under kName.
// Load time.
#pragma once

#include <string>

#include "drom/spi/build_context.hpp"
#include "drom/sql/database.hpp"

namespace drom::sql {

struct SendKeeper {
  static constexpr const char* kName = "outbox";
  // Makes `database` store the sends of its transactions, and adds the route that relays them.
  void (*keep)(const std::string& data_source, const std::string& outbox, const Location& where,
               Database& database, BuildContext& context) = nullptr;
};

// Applies that option to the data source `name`.
void keep_sends(const std::string& name, Database& database, const Config& config,
                BuildContext& context);

}  // namespace drom::sql

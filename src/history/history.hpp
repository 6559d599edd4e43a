// Records what happens to messages in a table, and finds it again. Home thread only.
#pragma once

#include "drom/engine/engine.hpp"
#include "drom/sql/database.hpp"
#include "history/moment.hpp"

namespace drom::history {

inline constexpr const char* kSetting = "drom.history.enabled=true";

// After the build. Reads the settings, and reports wrong ones as diagnostics.
void prepare(Engine& engine);
// Whether any route of this engine is recorded.
bool is_on(Engine& engine);

struct Search {
  std::string text;  // a key, an event id or a trace id
  std::optional<WallTime> from{};
  std::optional<WallTime> to{};
  bool failures = false;  // only those
  size_t limit = 1000;
  std::vector<std::string> also{};  // further texts of the same message
};

struct Found {
  bool has_table = false;
  std::vector<Moment> moments{};  // the latest, oldest first
  bool capped = false;
  int64_t repeats = 0;  // at least so many moments are left out because they repeat others
};

// All moments of the traces in which `text` appears, and of the groups that these went into. Past
// the limit it leaves out those of other keys and events, then repetitions, then the oldest.
async<Result<Found>> find(sql::Database& database, Search search);

}  // namespace drom::history

// Answers "what happened to this message?" from the stores and the history. Home thread only.
#pragma once

#include "drom/spi/registry.hpp"
#include "history/history.hpp"
#include "spi/stored_work.hpp"

namespace drom::admin {

struct Timeline {
  std::string summary;  // one sentence: where the message is now
  std::vector<std::pair<std::shared_ptr<work::StoredWork>, work::Detail>> stored;  // no messages
  std::vector<history::Moment> moments;  // the latest, oldest first
  bool capped = false;
  std::vector<std::string> notes;  // why something is missing
};

// `search.text` is a key, an event id or a trace id. A store or database that fails becomes a note.
async<Timeline> read_timeline(work::WorkBoard::Stores stores, std::vector<sql::Database*> databases,
                              history::Search search, const Registry& registry, bool history_on,
                              WallTime now);

}  // namespace drom::admin

// Shared by the verbs of `drom outbox`: the selection of the table.
#pragma once

#include <string>

#include "app/cli/database_session.hpp"
#include "outbox/relay/relay.hpp"

namespace drom::cli {

// Which outbox: at most one of name, table and uri.
struct OutboxPlace {
  bool is_named() const { return !name.empty() || !table.empty() || !uri.empty(); }

  std::string name;
  std::string table;
  std::string uri;  // of an endpoint, for its format and columns
  std::string subscriber;
  std::string mode = "claim";
};

struct OutboxTarget {
  outbox::TableShape shape;
  outbox::SentPolicy sent = outbox::SentPolicy::mark;
  outbox::Mode mode = outbox::Mode::claim;
  outbox::CdcOptions cdc;
  std::string outbox;      // the table of the outbox itself
  std::string subscriber;  // empty: `shape` is that table
};

Result<OutboxTarget> outbox_target(const OutboxPlace& place);

}  // namespace drom::cli

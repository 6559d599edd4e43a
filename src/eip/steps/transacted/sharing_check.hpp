// Whether the messages of a block get the same results in one transaction as each in its own. They do not
// if something lasts until the commit or happens only then. Event loop thread only.
#pragma once

#include "spi/route_graph.hpp"
#include "sql/batch_block.hpp"
#include "sql/table_use.hpp"

namespace drom {

class SharingCheck {
 public:
  // `calls` are those of the block. allows() keeps `links` up to date.
  explicit SharingCheck(std::span<const RouteGraph::Call> calls,
                        std::shared_ptr<sql::Links> links = nullptr);

  // What the statements themselves show; empty if there is nothing.
  std::string written_obstacle() const;
  // Reads the catalog once a minute, and logs each new obstacle. False also while it cannot be read.
  async<bool> allows(const Scope& scope);
  // True if the order of statements can rest on tables without a trigger.
  bool trusts_tables() const { return needs_links() && all_.changes && !links_->reach_own_tables; }
  // Before such statements, it saves confirm_tables() a round trip.
  void watch_tables(Exchange& exchange) const;
  // Call it after such statements, whose locks keep a new trigger out until the commit. An error means
  // that they have to run again.
  async<Result<void>> confirm_tables(Exchange& exchange, const Scope& scope);
  uint64_t uses() const { return links_->uses; }
  bool needs_links() const { return links_ && links_->wanted; }
  bool has_plain_tables() const { return has_plain_tables_; }  // see BatchMember

 private:
  // Empty if there is none.
  async<Result<std::string>> find_obstacle() const;
  // Changes with each new trigger. Empty if the database cannot tell.
  async<Result<std::string>> newest_trigger(Exchange& exchange) const;
  async<> note_links(Exchange& exchange, const Scope& scope);

  sql::TableUse all_;  // of all statements; its names are the written tables
  std::vector<sql::TableUse> statements_;
  std::shared_ptr<sql::Links> links_;
  std::string obstacle_, link_, newest_trigger_;
  bool has_plain_tables_ = false;
  SteadyTime known_until_ = SteadyTime::min();
};

}  // namespace drom

// Keeps the rows of drom_capture_NAME_tables in step with the catalog, decides which new tables are
// loaded, and says when a copy can differ from its table. Event loop thread.
#pragma once

#include <map>
#include <set>
#include <string>

#include "connectors/debezium_postgres/catalog.hpp"
#include "connectors/debezium_postgres/drift.hpp"
#include "drom/spi/build_context.hpp"

namespace drom::capture {

class KnownTables {
 public:
  KnownTables(sql::Database& database, Log& log, const Options& options)
      : database_(database), log_(log), options_(options) {}

  // What a checkpoint stores, and what a later reader resumes with before its first review.
  std::string note() const { return note_.text(); }
  void resume(std::string_view note) { note_ = LookNote::parse(note); }

  // Adds what the checkpoint with that note writes to the tables' rows. Give the result to stored().
  uint64_t add_unstored(std::vector<sql::Command>& out) const;
  void stored(uint64_t serial);

  // `guard` fences the writes. `inherited`: another reader has loaded the new tables.
  async<Result<void>> review(const Survey& survey, sql::Command guard, bool inherited);

  // A captured table as of the last review; null if there is none.
  const Listed* find(const std::string& name) const { return survey_.find(name); }
  // Whether a key column of the table has got another type since the last call.
  bool take_retyped_key(const std::string& table) { return retyped_keys_.erase(table) > 0; }

  // Whether table_of() needs a later review for this change.
  bool is_behind(const sql::WalRelation& relation, uint32_t xid) const;
  // The table that a change in `xid` belongs to, if it had another name only for a while.
  const Listed* table_of(const sql::WalRelation& relation, uint32_t xid);
  bool withholds(const sql::WalRelation& relation) const;
  // Those that are left out, because they can be an excluded or masked column under another name.
  // `xid` is that of a change, or 0 for a load.
  std::set<std::string> withheld_columns(const sql::WalRelation& relation, uint32_t xid = 0);

  // Warns that a copy of `table` can differ, once for each reason until load_begins().
  void doubt(const std::string& table, const std::string& why);
  void load_is_due(const std::string& table) { due_.insert(table); }
  void load_begins(const std::string& table);
  size_t doubted() const { return doubts_.size(); }

 private:
  struct Entry {
    std::string stamp;
    uint32_t since = 0;   // the table has had its name for us from this transaction on
    bool is_new = false;  // and not before
    SeenTable seen{};
  };
  using Entries = std::map<std::string, Entry>;

  async<Result<void>> enter(const Survey& survey, sql::Command guard, bool inherited,
                            XidRange recent);
  async<Result<Entries>> read_entries(const Listing& listing);
  async<Result<bool>> read_edits();
  Value doubt_of(const std::string& table) const;
  std::string protected_namesake(const std::string& table, const std::string& column) const;
  XidRange since_last_look(const Look& look) const;
  void remember(const Survey& survey);
  bool needs_load(const Listed& table) const;
  void report(const Survey& survey, const Entries& stored, bool inherited, XidRange recent);

  sql::Database& database_;
  Log& log_;
  const Options& options_;
  Survey survey_;  // of the last review
  std::string loads_name_;
  LookNote note_;
  Entries entries_;
  std::set<uint32_t> created_;  // while the route existed, and not entered yet
  std::set<std::string> left_;  // names that the route has had, and has no more
  std::set<std::string> due_;   // their loads have not begun
  std::set<std::string> retyped_keys_;
  std::map<std::string, std::set<std::string>> doubts_;
  std::map<std::string, uint64_t> unstored_;  // by table: serial_ of its last change
  uint64_t serial_ = 0;
  std::set<std::string> withheld_columns_;  // that the log has named
};

}  // namespace drom::capture

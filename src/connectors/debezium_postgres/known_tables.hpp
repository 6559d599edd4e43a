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
  std::string note() const;
  void resume(std::string_view note) { note_ = LookNote::parse(note); }

  // `guard` fences the writes. `inherited`: another reader has loaded the new tables.
  async<Result<void>> review(const Survey& survey, sql::Command guard, bool inherited);

  // Whether table_of() needs a later review for this change.
  bool is_behind(const sql::WalRelation& relation, uint32_t xid) const;
  // The table that a change in `xid` belongs to, if it had another name only for a while.
  const Listed* table_of(const sql::WalRelation& relation, uint32_t xid);
  bool withholds(const sql::WalRelation& relation) const;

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
  };
  using Entries = std::map<std::string, Entry>;

  async<Result<void>> enter(const Survey& survey, sql::Command guard, bool inherited,
                            XidRange recent);
  XidRange since_last_look(const Look& look) const;
  void remember(const Survey& survey);
  bool needs_load(const Listed& table) const;
  void report(const Survey& survey, const Entries& stored, bool inherited, XidRange recent);

  sql::Database& database_;
  Log& log_;
  const Options& options_;
  Survey survey_;  // of the last review
  LookNote note_;
  Entries entries_;
  std::set<uint32_t> created_;  // while the route existed, and not entered yet
  std::set<std::string> left_;  // names that the route has had, and has no more
  std::set<std::string> due_;   // their loads have not begun
  std::map<std::string, std::set<std::string>> doubts_;
};

}  // namespace drom::capture

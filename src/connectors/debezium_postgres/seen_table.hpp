// What the reader keeps of a table from one look at the catalog to the next, also across a stop. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "connectors/debezium_postgres/listing.hpp"

namespace drom::capture {

struct SeenTable {
  struct Column {
    Listed::Column listed;
    bool gone = false;
    std::set<std::string> former{};  // the other names of the columns that have had this one
  };
  struct Leaf {
    std::string name;
    uint32_t file = 0;
  };

  // Any other text than that of text() gives a table that was never seen.
  static SeenTable parse(std::string_view text);
  std::string text() const;
  SeenTable next(const Listing& listing, const Listed& table) const;

  const Column* find(uint32_t number) const;
  // The excluded or masked column whose values `column` has or can have; empty: none.
  std::string protected_origin(const Options& options, const std::string& table,
                               const std::string& column) const;
  // Learns from the columns of a change in `xid` what has happened between two looks. True if it finds
  // that a column can have had a protected name that no look has seen.
  bool note_passing_names(const Options& options, const std::string& table,
                          const std::vector<std::string>& names, uint32_t xid);
  // The protected column that had the name `names[index]` during `xid`; empty: none.
  std::string protected_at(const Options& options, const std::string& table,
                           const std::vector<std::string>& names, size_t index, uint32_t xid) const;

  uint32_t id = 0;  // 0: it was never seen
  uint32_t publication_altered_by = 0;
  std::string key, cover;
  std::map<std::string, Column> columns;  // by each name that one has had
  std::map<uint32_t, Leaf> leaves;
  std::map<uint32_t, uint32_t> labels;  // as in Listed
};

}  // namespace drom::capture

// Finds the migrations that change the rows of a table without a word in the stream. The reader
// stores no catalog, so after a start it goes by the transaction ids in the catalog's rows, and by a
// short note in its checkpoint. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "connectors/debezium_postgres/listing.hpp"

namespace drom::capture {

// The transactions that can have ended since the last look.
struct XidRange {
  bool contains(uint32_t xid) const { return from != 0 && xid != 0 && xid - from < to - from; }
  // Without `xid` and those before it.
  XidRange after(uint32_t xid) const { return {contains(xid) ? xid + 1 : from, to}; }

  uint32_t from = 0;  // 0: there are none
  uint32_t to = 0;
};

inline constexpr size_t kNotedMax = 100;

// What a checkpoint keeps of the last look. It is written often, so each list is cut at kNotedMax.
struct LookNote {
  struct Partitions {
    uint32_t count = 0;
    uint32_t last = 0;  // the highest oid
  };
  // A text that is no note gives an empty one.
  static LookNote parse(std::string_view text);
  std::string text() const;
  void add(const Listing& listing, const Listed& table);

  uint32_t loads_table = 0;  // its oid, which tells a restored dump
  uint32_t xid = 0;          // the look has seen all transactions before it
  uint32_t last_label = 0;   // the highest oid in pg_enum
  uint32_t problems = 0;     // for `drom status`
  std::map<uint32_t, Partitions> partitions;
  std::set<uint32_t> created;  // new tables that are not published yet
  std::set<uint32_t> doubted;
};

// Whether `table` can have been `other` or a part of it, to judge by names.
bool resembles(const Listed& table, const Listed& other);
// The transaction that seems to have detached `table` from `root`; 0: none.
uint32_t detached_by(const Listed& table, const Listed& root);

// Why a copy of `table` can differ from it. `before` is the last listing, or null after a start.
std::vector<std::string> find_drift(const Listing* before, const LookNote& note, const Listing& now,
                                    const Listed& table, XidRange recent);

}  // namespace drom::capture

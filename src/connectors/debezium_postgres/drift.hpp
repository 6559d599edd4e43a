// Finds the migrations that change the rows of a table without a word in the stream. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "connectors/debezium_postgres/seen_table.hpp"

namespace drom::capture {

// The transactions that can have ended since the last look.
struct XidRange {
  bool contains(uint32_t xid) const { return from != 0 && xid != 0 && xid - from < to - from; }
  // Without `xid` and those before it.
  XidRange after(uint32_t xid) const { return {contains(xid) ? xid + 1 : from, to}; }

  uint32_t from = 0;  // 0: there are none
  uint32_t to = 0;
};

// What a checkpoint keeps of the last look.
struct LookNote {
  // A text that is no note gives an empty one.
  static LookNote parse(std::string_view text);
  std::string text() const;

  uint32_t loads_table = 0;    // its oid, which tells a restored dump
  uint32_t xid = 0;            // the look has seen all transactions before it
  uint32_t problems = 0;       // for `drom status`
  std::set<uint32_t> created;  // new tables that are not published yet; the text has 100 at most
};

// Whether `table` can have been `other` or a part of it, to judge by names.
bool resembles(const Listed& table, const Listed& other);
// The transaction that seems to have detached `table` from `root`; 0: none.
uint32_t detached_by(const Listed& table, const Listed& root);

// Whether a column of its key has another type, which can sort the rows otherwise.
bool has_retyped_key(const SeenTable& before, const Listed& table);

// Why a copy of `table` can differ from it.
std::vector<std::string> find_drift(const Options& options, const SeenTable& before,
                                    const Listing& now, const Listed& table, XidRange recent);

}  // namespace drom::capture

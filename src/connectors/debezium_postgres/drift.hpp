// Finds the migrations that change the rows of a table without a word in the stream. The reader
// stores no catalog, so after a start it goes by the transaction ids in the catalog's rows. Pure.
#pragma once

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

// Whether `table` can have been `other` or a part of it, to judge by names.
bool resembles(const Listed& table, const Listed& other);
// The transaction that seems to have detached `table` from `root`; 0: none.
uint32_t detached_by(const Listed& table, const Listed& root);

// Why a copy of `table` can differ from it. `before` is the last listing, or null after a start.
std::vector<std::string> find_drift(const Listing* before, const Listing& now, const Listed& table,
                                    XidRange recent);

}  // namespace drom::capture

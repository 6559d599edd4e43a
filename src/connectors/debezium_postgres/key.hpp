// Which columns name a row, and which changes must therefore keep their order. Event loop thread.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "connectors/debezium_postgres/definition.hpp"

namespace drom::capture {

struct Shape;

struct RowKey {
  std::vector<size_t> columns;
  std::vector<Equality> equality;  // of each of them
  std::set<std::string> held;      // the order keys of held changes, if an equality is not exact
};

// The shape of `relation` with the key that it had in the transaction `xid`, as far as that can be
// told. An `xid` of 0 stands for the present.
async<Result<std::shared_ptr<const Shape>>> describe_with_key(sql::Database& database,
                                                              const Options& options,
                                                              sql::WalRelation relation,
                                                              const Definition& now, uint32_t xid,
                                                              std::set<std::string> withheld);

// The table and the texts of the key.
std::string exact_key(const Shape& shape, const List& row);
// The same, but alike for keys that PostgreSQL takes for equal. Changes with one keep their order.
std::string order_key(const Shape& shape, const List& row);
// Whether a row has the same order key under both shapes.
bool orders_alike(const Shape& one, const Shape& other);

}  // namespace drom::capture

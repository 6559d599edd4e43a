// The bean drom.sqlClaimStore: one row per ticket, written in the transaction of the exchange.
// Event loop thread only.
#pragma once

#include "drom/sql/database.hpp"
#include "spi/claim_store.hpp"

namespace drom::sqlc {

struct ClaimTable {
  std::string name;  // checked by sql::is_table_name()
  bool creates = true;
};

std::shared_ptr<ClaimStore> make_claim_store(sql::Database& database, ClaimTable table);
BeanInfo claim_store_bean();

}  // namespace drom::sqlc

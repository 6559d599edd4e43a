// Transactions that end with the exchange rather than with a step, such as broker transactions. The
// connector registers itself in the engine's TransactionTable. The route loop reports which
// exchanges run together and when they end. Event loop thread.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "drom/spi/endpoint.hpp"

namespace drom {

class ExchangeTransactions {
 public:
  virtual ~ExchangeTransactions() = default;
  // Called before the exchanges enter their route. With `together` they share one transaction, and
  // their source redelivers them if the commit fails.
  virtual void begin(Batch& batch, bool together) = 0;
  // Commits or aborts before the source settles, and updates the outcome of receipts that could not
  // be committed. A transaction begun by a source is left to that source.
  virtual async<> end(std::vector<Receipt>& receipts) = 0;
};

// Shared by the parts of an engine.
struct TransactionTable {
  ExchangeTransactions* keeper = nullptr;     // set while transactional targets exist
  std::set<std::string, std::less<>> routes;  // routes known to have such targets
};

}  // namespace drom

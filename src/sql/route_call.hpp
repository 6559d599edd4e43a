// What a driver needs to know about the exchange that makes a call: which of its transactions are
// open, and when a timeout has ended its interest in the result. Event loop thread only.
#pragma once

#include <span>

#include "spi/attachments/recall.hpp"
#include "sql/driver.hpp"

namespace drom::sql {

Caller caller_of(const Exchange& exchange, Driver& driver);

// In lower case; comments are skipped.
std::string leading_word(std::string_view statement);
// False if the statement can change rows, as far as its words tell.
bool only_reads(std::string_view statement);

// Cancels `commands` when the exchange is recalled, unless their effect is still needed. Lives for
// the time of the call.
class RecallWatch {
 public:
  RecallWatch(const Exchange& exchange, std::span<const Command> commands);
  ~RecallWatch();
  RecallWatch(const RecallWatch&) = delete;
  RecallWatch& operator=(const RecallWatch&) = delete;

  // Null if nothing can cancel the call.
  Cancellation* cancellation() { return watched_.empty() ? nullptr : &cancellation_; }
  // Replaces the error of a cancelled statement with the reason of the recall.
  void explain(Error& error) const;

 private:
  bool may_cancel(const Recall& recall) const;

  const UnitOfWork* unit_;
  bool reads_ = false;
  Cancellation cancellation_;
  std::optional<Error> reason_;
  std::vector<std::pair<std::shared_ptr<Recall>, Recall::Listeners::iterator>> watched_;
};

}  // namespace drom::sql

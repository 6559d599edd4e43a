// The rows that log mode holds: an ordinary relay of claim mode works them behind the log. What it
// hands out waits here, one batch at a time, until the consumer of the log takes it along. Owned by
// that consumer; shard thread.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "outbox/relay/relay.hpp"

namespace drom::outbox {

class HeldRows {
 public:
  // Rings `news` when some() may find rows.
  HeldRows(const OutboxServices& services, const OutboxOptions& options, Alarm& news);

  async<Result<void>> open();
  // Runs beside the rest, until stop().
  async<> take();
  // At most `max`. The rest of a key waits until its first part has come back, because nothing may
  // pass a row that fails.
  Batch some(size_t max);
  async<Result<void>> settle(std::vector<Receipt> receipts);
  // The relay of the held rows cannot see by itself that the target takes other rows.
  void log_row_settled(bool sent) { target_works_ = sent; }
  void stop();
  async<> close();

 private:
  void add(Receipt receipt, std::vector<Receipt>& to);
  void keep(Batch rest);

  Log& log_;
  std::string uri_;
  size_t poll_max_;
  Alarm& news_;
  std::unique_ptr<Consumer> relay_;
  std::unique_ptr<Alarm> room_;  // batch_ is empty
  Batch batch_;
  std::map<std::string, int> out_;  // rows of a key that were taken, and have not come back
  bool target_works_ = false;       // a row of the log was sent since the last failure
  bool stopped_ = false;
};

}  // namespace drom::outbox

// Keeps the order of a key inside a batch of a source. After a message has failed, the source
// delivers the later ones of its key again, so these must have no effect before. Event loop thread.
#pragma once

#include <map>
#include <span>

#include "drom/spi/processor.hpp"

namespace drom {

inline Error behind_failure() {
  return {ErrorKind::cancelled, "an earlier message of the same key failed"};
}

// It goes back to its source, and no error handler sees it.
inline void hold_back(Exchange& exchange) {
  exchange.fail(behind_failure());
  exchange.error_exhausted = true;
}

// For a step that stores the messages of a batch, of which each can fail alone.
class FailedKeys {
 public:
  // Call it for each exchange in turn, before its effect. False: it does not run, or no longer.
  bool admits(Exchange& exchange) {
    note(exchange);
    if (exchange.running() && is_behind(exchange)) hold_back(exchange);
    return exchange.running();
  }
  void fail(Exchange& exchange, Error error) {
    exchange.fail(std::move(error));
    note(exchange);
  }
  bool is_behind(const Exchange& exchange) const {
    const auto failed = serials_.find(exchange.sequence);
    // The parts of one message have its serial.
    return failed != serials_.end() && failed->second != exchange.serial;
  }
  // A transaction undoes all of its messages.
  void note(const Exchange& exchange) {
    if (exchange.failed() && !exchange.unit && !exchange.sequence.empty())
      serials_.try_emplace(exchange.sequence, exchange.serial);
  }

 private:
  std::map<std::string, uint64_t> serials_;
};

// Pipeline::run(), in which no step that waits gets a message behind a failed one of its key.
async<> run_in_key_order(Pipeline& pipeline, Batch& batch, Scope& scope);
// Pipeline::run() for some of its steps.
async<> run_some_steps(std::span<Step> steps, Batch& batch, Scope& scope);

}  // namespace drom

// Actions that run when an exchange ends, whatever the outcome: e.g. idempotentConsumer confirms or
// releases its key. Redelivery copies share the list; each part of a split or multicast has a
// separate one. Event loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "drom/model/exchange.hpp"
#include "drom/rt/async.hpp"

namespace drom {

class Completions {
 public:
  using Work = std::function<async<>(Exchange&)>;

  // `work` sees the outcome of the exchange and can still fail it.
  static void add(Exchange& exchange, Work work) {
    if (!exchange.completions) exchange.completions = std::make_shared<Completions>();
    exchange.completions->works_.push_back(std::move(work));
  }

  // Called by the code that started the exchange, before it is settled with the source.
  static async<> run(Exchange& exchange);
  static async<> run(Batch& batch);

 private:
  std::vector<Work> works_;
};

}  // namespace drom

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

  // As add(), but earlier copies do not get `work`: a redelivery drops it with the failed attempt.
  static void add_to_attempt(Exchange& exchange, Work work) {
    if (exchange.completions.use_count() > 1)
      exchange.completions = std::make_shared<Completions>(*exchange.completions);
    add(exchange, std::move(work));
  }
  // For a copy that began with an empty list and replaces its original, whose list is `earlier`.
  static void inherit(Exchange& copy, std::shared_ptr<Completions> earlier) {
    const std::shared_ptr<Completions> own = std::exchange(copy.completions, std::move(earlier));
    if (own)
      for (const Work& work : own->works_) add_to_attempt(copy, work);
  }

  // Called by the code that started the exchange, before it is settled with the source.
  static async<> run(Exchange& exchange);
  static async<> run(Batch& batch);

 private:
  std::vector<Work> works_;
};

}  // namespace drom

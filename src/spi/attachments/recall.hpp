// Ends an exchange and its copies at their next step border, in whichever route they are. The step
// that is running completes, unless it listens for the recall. Event loop thread only.
#pragma once

#include <functional>
#include <list>

#include "drom/spi/processor.hpp"
#include "model/attachment.hpp"

namespace drom {

struct Recall {
  using Listeners = std::list<std::function<void(const Recall&)>>;

  // detach<Recall>() ends its effect on an exchange.
  static std::shared_ptr<Recall> attach_to(Exchange& exchange) {
    auto recall = std::make_shared<Recall>();
    recall->outer = attached<Recall>(exchange);
    recall->spared = exchange.unit;
    attach(exchange, recall);
    return recall;
  }
  // The reason of the innermost recall that has one; null if the exchange may go on.
  static const Error* reason_for(const Exchange& exchange) {
    for (const Recall* one = attached<Recall>(exchange).get(); one; one = one->outer.get())
      if (one->reason) return &*one->reason;
    return nullptr;
  }
  // Fails a running exchange that is recalled.
  static void obey(Exchange& exchange) {
    const Error* const why = exchange.running() ? reason_for(exchange) : nullptr;
    if (!why) return;
    exchange.fail(*why);
    exchange.error_exhausted = true;
  }
  // Runs steps that clean up, also for a recalled exchange. Not in a transaction, whose timeout
  // must end all steps.
  static async<> run_despite(AsyncProcessor& steps, Exchange& exchange, Scope& scope) {
    const bool hides = !exchange.unit && attached<Recall>(exchange);
    if (hides) attach<Recall>(exchange, nullptr);
    co_await run_one(steps, exchange, scope);
    if (hides) detach<Recall>(exchange);
  }

  // Sets the reason and tells the listeners.
  void give(Error why) {
    reason = std::move(why);
    for (const auto& listener : listeners) listener(*this);
  }

  std::optional<Error> reason;  // once set, the exchanges fail with it; no error handler acts
  std::shared_ptr<Recall> outer;
  const UnitOfWork* spared = nullptr;  // an enclosing unit that can commit despite the recall
  bool fails_caller = false;  // the caller gets an error, although the reason is no timeout
  Listeners listeners = {};   // running steps that can end early
};

}  // namespace drom

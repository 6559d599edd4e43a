// What an error handler has done with an exchange. A handler that took one part of a split accounts
// for that part alone, so the split needs to know this before it ends the whole message.
// Event loop thread only.
#pragma once

#include "drom/spi/processor.hpp"
#include "model/attachment.hpp"

namespace drom {

struct Handling {
  enum class By : uint8_t { clause, dead_letter, failed_dead_letter, caller };

  // Keeps a step's error from the policy of `scope`, if that would act next. The policy sees the
  // error when the enclosing step or the calling route fails with it.
  static void leave_to_caller(Exchange& exchange, const Scope& scope) {
    if (scope.errors && exchange.failed() && !exchange.error_exhausted)
      attach(exchange, std::make_shared<Handling>(Handling{By::caller}));
  }
  // True once for each leave_to_caller().
  static bool is_left_to_caller(Exchange& exchange) {
    const std::shared_ptr<Handling> handling = attached<Handling>(exchange);
    if (!handling || handling->by != By::caller) return false;
    detach<Handling>(exchange);
    return true;
  }

  // Null unless a handler has stopped the exchange.
  static std::shared_ptr<Handling> of_stopped(const Exchange& exchange) {
    if (exchange.flow != Flow::stopped || !exchange.handled) return nullptr;
    return attached<Handling>(exchange);
  }
  static bool lacks_dead_letter(const Exchange& failed) {
    const std::shared_ptr<Handling> handling = attached<Handling>(failed);
    return handling && handling->by == By::failed_dead_letter;
  }
  // Exchange::stop_like() with the handling of `other`.
  static void stop_like(Exchange& exchange, const Exchange& other) {
    exchange.stop_like(other);
    if (std::shared_ptr<Handling> handling = of_stopped(other))
      attach(exchange, std::move(handling));
  }
  static bool is_partial(const Exchange& exchange) {
    const std::shared_ptr<Handling> handling = of_stopped(exchange);
    return handling && handling->partial;
  }

  // Call it when a stopped exchange skips a step. If its handler has seen only a part, the other
  // parts would miss that step without a trace, so the same handler gets the whole.
  static async<> complete(Exchange& exchange, Scope& scope) {
    if (!is_partial(exchange)) co_return;
    const std::shared_ptr<Handling> handling = attached<Handling>(exchange);
    attach<Handling>(exchange, nullptr);
    exchange.fail(handling->error);
    if (exchange.unit) co_return;  // handlers act after the rollback
    Step none;                     // without a copy from before, no step is repeated
    co_await handling->policy->handle(exchange, nullptr, none, scope);
  }

  By by = By::clause;
  ErrorPolicy* policy = nullptr;  // owned by the plan
  Error error{};
  std::shared_ptr<const Message> original{};  // set if the handler got this message instead
  bool partial = false;                       // the handler got only a part of this exchange
};

}  // namespace drom

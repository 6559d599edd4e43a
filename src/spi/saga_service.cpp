#include "spi/saga_service.hpp"

#include "drom/rt/unit_of_work.hpp"
#include "model/attachment.hpp"
#include "spi/attachments/required_call.hpp"

namespace drom {
namespace {

// Detached copies lose the attachment and keep this property. No source fills it from a message.
constexpr std::string_view kSagaProperty = "CamelLongRunningAction";

struct LentProperties {
  Object values;
};

}  // namespace

void lend_saga_properties(Exchange& exchange, Object values) {
  const auto lent = std::make_shared<LentProperties>();
  for (auto& [name, value] : values) {
    if (exchange.properties.find(name)) continue;
    exchange.properties.set(name, value);
    lent->values.append(name, std::move(value));
  }
  attach_lasting(exchange, typeid(LentProperties), lent);
}

void erase_saga_properties(const Exchange& exchange, Properties& properties) {
  const std::shared_ptr<LentProperties> lent = attached<LentProperties>(exchange);
  if (!lent) return;
  for (const auto& [name, value] : std::as_const(lent->values))
    if (const Value* const own = properties.find(name); own && *own == value)
      properties.erase(name);
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): overriders keep it
async<Result<void>> Saga::enlist_with(const SagaStep& /*step*/,
                                      std::shared_ptr<SagaInput> /*input*/,
                                      const Exchange& /*by*/) {
  co_return saga_error("a saga in memory cannot join the stored saga '" + route() + "'",
                       "give it propagation REQUIRES_NEW");
}

async<Result<SagaPtr>> saga_of(const Exchange& exchange, const Registry& registry) {
  SagaPtr own = attached<Saga>(exchange);
  const Value* const id = exchange.properties.find(kSagaProperty);
  if (own || !id) co_return own;
  for (const std::string& name : registry.names<SagaService>()) {
    Result<SagaPtr> found = co_await registry.find<SagaService>(name)->find(id->to_text());
    if (!found || *found) co_return found;
  }
  co_return saga_error("the saga of this message has ended",
                       "keep it open with completionMode MANUAL, or use propagation REQUIRES_NEW");
}

void set_saga(Exchange& exchange, const SagaPtr& saga) {
  detach<Saga>(exchange);
  if (saga) {
    attach(exchange, saga);
    exchange.properties.set(kSagaProperty, saga->id());
    exchange.message.headers.set(kSagaHeader, saga->id());
  } else {
    exchange.properties.erase(kSagaProperty);
    exchange.message.headers.erase(kSagaHeader);
  }
}

void fail_if_cut_short(Exchange& exchange) {
  if (exchange.failed()) return;
  const std::shared_ptr<RequiredCall> required = attached<RequiredCall>(exchange);
  if (required && required->handled) {
    exchange.fail(*required->handled);
  } else if (exchange.handled) {
    exchange.fail(exchange.caught ? *exchange.caught
                                  : Error(ErrorKind::rejected, "an error was handled"));
  } else if (exchange.properties.find("CamelRollbackOnly") ||
             (exchange.unit && exchange.unit->rollback_only())) {
    exchange.fail(Error(ErrorKind::rejected, "the transaction was marked for rollback"));
  }
}

Error saga_error(std::string what, std::string hint) {
  Error out(ErrorKind::rejected, std::move(what), std::move(hint));
  out.type = "java.lang.IllegalStateException";
  return out;
}

}  // namespace drom

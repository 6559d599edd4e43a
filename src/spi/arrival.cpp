#include "spi/arrival.hpp"

namespace drom {

void Arrival::note(Exchange& exchange, const std::string& route) {
  // A source that could not read the message has nothing that the steps could take.
  if (exchange.failed()) return;
  // Another route waits for this one, and a retry would leave out the rest of that.
  if (exchange.from_route && exchange.pattern == ExchangePattern::in_out) return;
  attach(exchange, std::make_shared<Arrival>(Arrival{route, exchange.detached()}));
}

void Arrival::renew(Exchange& exchange) {
  const std::shared_ptr<Arrival> arrival = attached<Arrival>(exchange);
  if (!arrival) return;
  arrival->exchange.message = exchange.message;
  arrival->exchange.properties = exchange.properties;
}

std::shared_ptr<const LetterWatch> LetterWatch::begin(Exchange& exchange) {
  if (!attached<Arrival>(exchange)) return nullptr;
  auto watch = std::make_shared<LetterWatch>();
  attach(exchange, watch);
  return watch;
}

void LetterWatch::tell(const Exchange& exchange) {
  for (const Attachment* one = exchange.attachments.get(); one; one = one->next.get())
    if (*one->type == typeid(LetterWatch)) static_cast<LetterWatch*>(one->value.get())->dead = true;
}

}  // namespace drom

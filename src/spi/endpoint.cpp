#include "drom/spi/endpoint.hpp"

#include "spi/traits.hpp"

namespace drom {

SendTraits Producer::traits() const { return {}; }

EndpointTraits Endpoint::traits() const { return {}; }

Result<std::unique_ptr<Consumer>> Endpoint::make_consumer() {
  return Error(ErrorKind::config, "'" + uri() + "' cannot be the source of a route");
}

Result<std::unique_ptr<Producer>> Endpoint::make_producer() {
  return Error(ErrorKind::config, "'" + uri() + "' cannot be sent to");
}

async<> RouteEntry::run_attempt(Batch& batch, const Scope&) {
  for (Exchange& exchange : batch)
    exchange.fail(Error(ErrorKind::transient, "this route takes one message at a time"));
  co_return;
}

}  // namespace drom

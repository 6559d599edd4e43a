// Helpers for small connectors. Load time, event loop thread.
#pragma once

#include "spi/step_support.hpp"

namespace drom {

// Error::type of an endpoint that lacks something outside the route files, such as a registered
// function. `--stub '*'` replaces such an endpoint.
inline constexpr std::string_view kNeedsStub = "needs_stub";

inline Error needs_stub(std::string what, std::string hint) {
  Error out(ErrorKind::config, std::move(what), std::move(hint));
  out.type = kNeedsStub;
  return out;
}

// An option of Camel that cannot change a result here.
inline OptionSpec inert_option(std::string name, OptionType type, const std::string& reason) {
  return {.name = std::move(name), .type = type, .doc = "Has no effect: " + reason + "."};
}

inline OptionSpec as_secret(OptionSpec spec) {
  spec.secret = true;
  return spec;
}

// bridgeErrorHandler, for a source without errors of its own.
inline OptionSpec nothing_to_bridge() {
  return inert_option("bridgeErrorHandler", OptionType::boolean, "this source cannot fail");
}

// An endpoint that is only its factories. One that is null means that the direction is missing.
struct EndpointParts {
  std::string uri;
  std::function<std::unique_ptr<Consumer>()> consumer = nullptr;
  std::function<std::unique_ptr<Producer>()> producer = nullptr;
};
std::unique_ptr<Endpoint> endpoint_of(EndpointParts parts);

inline Batch batch_of_one(Exchange exchange) {
  Batch out;
  out.push_back(std::move(exchange));
  return out;
}

}  // namespace drom

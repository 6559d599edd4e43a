// Runs a route once per Idempotency-Key and answers repeats from the KeyStore, after
// draft-ietf-httpapi-idempotency-key-header. Event loop thread.
#pragma once

#include "connectors/platform_http/key_store.hpp"
#include "spi/capabilities.hpp"

namespace drom::http {

struct KeyedOperation {
  KeyStore& keys;
  std::string path;
  std::string produces;
  AnswerRules answer;
};

std::unique_ptr<Pipeline> keyed_route(const KeyedOperation& operation,
                                      const RouteFrame::BuildSteps& build, BuildContext& context);

}  // namespace drom::http

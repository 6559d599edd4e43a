// The condition and the steps of one interceptor or onCompletion, built for one route.
// Event loop thread only.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

struct Hook final : AsyncProcessor {
  // True in the hook's own steps and in the routes that they reach, where it would loop.
  bool inside(const Exchange& exchange) const { return exchange.properties.find(mark) != nullptr; }
  // An error of the condition fails the exchange.
  bool holds(Exchange& exchange, const Scope& scope) const;
  bool reads_body() const { return when && when->reads_body(); }

  // Runs the steps.
  async<> run(Batch& batch, Scope& scope) override;
  bool takes_streams() const override { return true; }
  // Runs the steps also on a stopped or failed exchange, which stays so.
  async<> run_regardless(Exchange& exchange, Scope& scope);

  // The name of the property behind inside(), equal in all routes. Unlike an attachment, a property
  // follows the message through queues.
  std::string mark;
  std::string route;
  std::string source;  // of the route, as messages show it
  ExpressionPtr when;  // null: always
  std::unique_ptr<Pipeline> steps;
};

}  // namespace drom

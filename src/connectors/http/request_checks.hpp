// Finds the headers of a request that were meant for an earlier body or call. Event loop thread only.
#pragma once

#include "connectors/http/outgoing.hpp"
#include "spi/deliveries.hpp"
#include "spi/sent_type.hpp"

namespace drom::http {

class RequestChecks : public ChecksHeaders {
 public:
  Result<void> check_headers(Exchange& exchange, Scope& scope) const final;
  bool retypes_as_json(const Exchange& exchange) const final {
    return type_.becomes_json(exchange);
  }

 protected:
  RequestChecks(const ProducerOptions& options, BuildContext& context);
  virtual const ProducerOptions& request_options() const = 0;

  // begin_request() with the type that fits the body. Errors: also those of guesses.
  Result<Outgoing> checked_request(Exchange& exchange, Scope& scope) const;

 private:
  Result<void> check_body(const Exchange& exchange, const Scope& scope, Outgoing& out) const;
  void report_withheld(const Headers& headers, const Scope& scope) const;

  SentType type_;
  std::string place_;
  const Deliveries& deliveries_;
  mutable bool told_of_credential_ = false;
};

}  // namespace drom::http

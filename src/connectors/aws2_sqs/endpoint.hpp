// What the endpoints of aws2-sqs and aws2-sns share. Event loop thread only.
#pragma once

#include "connectors/aws2_sqs/destination.hpp"
#include "spi/capabilities.hpp"
#include "spi/span_names.hpp"

namespace drom::sqs {

class AwsEndpoint : public Endpoint, public Examined, public EndpointSpans {
 public:
  AwsEndpoint(Config config, BuildContext& context, std::shared_ptr<aws::Client> client,
              Address address)
      : config_(std::move(config)),
        context_(context),
        client_(std::move(client)),
        address_(std::move(address)) {}

  // The same name in another account is another queue or topic.
  std::string uri() const final {
    return "aws2-" + service() + ":" + (address_.account.empty() ? "" : address_.account + "/") +
           address_.name;
  }
  SpanFacts fixed_facts(SpanLevel level) const final {
    SpanFacts out = messaging::facts(
        level, {.system = service() == "sqs" ? "aws_sqs" : "aws.sns", .name = address_.name});
    const http::Target& server = client_->settings().http.target;
    add_server(out, server.host, server.port);
    return out;
  }

 protected:
  const std::string& service() const { return client_->settings().service; }

  Config config_;
  BuildContext& context_;
  std::shared_ptr<aws::Client> client_;
  Address address_;
};

}  // namespace drom::sqs

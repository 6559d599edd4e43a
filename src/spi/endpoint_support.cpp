#include "spi/endpoint_support.hpp"

namespace drom {
namespace {

class FactoryEndpoint final : public Endpoint {
 public:
  explicit FactoryEndpoint(EndpointParts parts) : parts_(std::move(parts)) {}

  std::string uri() const override { return parts_.uri; }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    return parts_.consumer ? parts_.consumer() : Endpoint::make_consumer();
  }
  Result<std::unique_ptr<Producer>> make_producer() override {
    return parts_.producer ? parts_.producer() : Endpoint::make_producer();
  }

 private:
  EndpointParts parts_;
};

}  // namespace

std::unique_ptr<Endpoint> endpoint_of(EndpointParts parts) {
  return std::make_unique<FactoryEndpoint>(std::move(parts));
}

}  // namespace drom

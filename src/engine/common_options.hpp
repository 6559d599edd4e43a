// The options that Camel gives every endpoint. The engine handles those that a component does not
// declare itself. Load time.
#pragma once

#include "drom/config/config.hpp"
#include "drom/spi/endpoint.hpp"

namespace drom {

class CommonEndpointOptions {
 public:
  // Adds to `spec` the ones that are written.
  CommonEndpointOptions(const std::vector<OptionText>& written, ConfigSpec& spec);
  // `config` was validated by that spec.
  std::unique_ptr<Endpoint> apply(const Config& config, std::unique_ptr<Endpoint> endpoint) const;

 private:
  bool pattern_ = false;
};

}  // namespace drom

// The options that every endpoint has. The engine handles those that a component does not
// declare itself. Load time.
#pragma once

#include "drom/config/config.hpp"
#include "drom/spi/endpoint.hpp"
#include "resilience/guarded_endpoint.hpp"

namespace drom {

class CommonEndpointOptions {
 public:
  // Adds to `spec` the ones that are written.
  CommonEndpointOptions(const std::vector<OptionText>& written, ConfigSpec& spec,
                        BuildContext& context);
  // `config` was validated by that spec.
  std::unique_ptr<Endpoint> apply(const Config& config, std::unique_ptr<Endpoint> endpoint) const;
  PolicyChoice policy(const Config& config) const;

 private:
  bool pattern_ = false;
  bool policy_ = false;
  bool retries_ = false;
};

}  // namespace drom

// The options that name an HTTP proxy. Load time.
#pragma once

#include "drom/config/config.hpp"
#include "net/http/client/proxy.hpp"

namespace drom::http {

std::vector<OptionSpec> proxy_options();
// Null: there is none. Errors: config.
Result<std::shared_ptr<const Proxy>> read_proxy(const Config& config);

}  // namespace drom::http

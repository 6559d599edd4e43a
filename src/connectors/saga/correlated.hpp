// The saga endpoints that address a named saga by its correlation. Load time.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

Result<std::unique_ptr<Endpoint>> make_correlated_endpoint(const Config& config,
                                                           BuildContext& context);

}  // namespace drom

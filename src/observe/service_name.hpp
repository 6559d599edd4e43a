// What `drom ps`, the console and the history call a process. Home thread, after the build.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

// OTEL_SERVICE_NAME, camel.main.name, the name of the first route file, or "drom".
std::string service_name(BuildContext& context);

}  // namespace drom

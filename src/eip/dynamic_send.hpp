// A send whose URI is computed per message. A message can fill in names, but cannot choose the kind
// of endpoint or add options: the scheme must be written in the template or be listed in
// `allowedSchemes`, and separators in values are escaped. Event loop thread.
#pragma once

#include "eip/send.hpp"

namespace drom {

// Adds uri, parameters, allowedSchemes, ignoreInvalidEndpoint and cacheSize.
void add_dynamic_send_options(ConfigSpec& spec);

// Empty after a problem was reported.
Step make_dynamic_send(const StepSpec& spec, const Config& config, SendOptions send,
                       BuildContext& context);

}  // namespace drom

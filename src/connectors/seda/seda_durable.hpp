// A seda queue in a database, with delayed messages and timers. Event loop thread only.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom::seda {

void add_durable_options(ConfigSpec& spec);
// Null for a queue in memory. All endpoints of a queue must agree on where it is.
Result<std::unique_ptr<Endpoint>> make_durable(const std::string& name, const Config& config,
                                               BuildContext& context);

}  // namespace drom::seda

// The bean types for the option credentialsProvider: drom.aws gives keys, drom.awsRds the password
// of a database, and drom.awsMsk the token for Kafka. Load time.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom::aws {

void register_beans(Registry& registry);

}  // namespace drom::aws

// The bean types for the option credentialsProvider: drom.aws gives keys, drom.awsRds the password
// of a database, and drom.awsMsk the token for Kafka. Load time.
#pragma once

#include "credentials/login.hpp"

namespace drom::aws {

void register_beans(Registry& registry);

// The login of a drom.awsMsk without properties. Errors: config.
Result<credentials::Login> msk_login(BuildContext& context, credentials::Target broker);

}  // namespace drom::aws

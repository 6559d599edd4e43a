// The options by which Camel's kafka: names a login and TLS, as settings of librdkafka. Load time.
#pragma once

#include "connectors/kafka/kafka_options.hpp"

namespace drom::kafka {

inline constexpr const char* kBearer = "OAUTHBEARER";

std::vector<OptionSpec> camels_login_options();

struct Login {
  std::string protocol, mechanism;
  std::optional<std::string> username, password;
  bool protocol_given = false;
  Settings stores = {};  // trusted certificates and the own key
};

// Changes what `config` gives in Camel's terms. Errors: config.
Result<void> read_camels_login(const Config& config, Login& out);

// Warns of a user or a certificate that the protocol does not use.
void warn_of_idle_login(const Config& config, const Options& options, Diagnostics& problems);

}  // namespace drom::kafka

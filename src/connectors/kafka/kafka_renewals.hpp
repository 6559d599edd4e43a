// Reads where the password, token and certificates of a kafka: endpoint are renewed from. Load time.
#pragma once

#include "connectors/kafka/kafka_options.hpp"
#include "drom/spi/build_context.hpp"

namespace drom::kafka {

// Sets `options.renewals`, and adds kLoginId to the settings. Errors: config.
Result<void> read_renewals(const Config& config, const ConnectionFactory* factory,
                           BuildContext& context, Options& options);

}  // namespace drom::kafka

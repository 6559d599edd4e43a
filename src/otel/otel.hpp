// Sends the spans and metrics of an engine by OTLP/HTTP, as the OTEL_* variables say. Home thread only.
#pragma once

#include "drom/engine/engine.hpp"

namespace drom::otel {

// After the build and before the start. Does nothing without an endpoint; a wrong setting only warns.
void export_from(Engine& engine);
// For `drom doctor`.
void add_collector_checks(BuildContext& context);

}  // namespace drom::otel

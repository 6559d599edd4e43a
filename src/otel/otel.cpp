#include "otel/otel.hpp"

namespace drom::otel {

void export_from(Engine&) {}

}  // namespace drom::otel

#include "observe/service_name.hpp"

#include <filesystem>

#include "spi/trace/observer.hpp"

namespace drom {

std::string service_name(BuildContext& context) {
  const PropertySource& properties = context.properties();
  std::string name = properties.environment("OTEL_SERVICE_NAME").value_or("");
  if (name.empty()) name = resolved_property(properties, "camel.main.name").value_or("");
  if (!name.empty()) return name;
  for (const StepPlace& place : ObserverBoard::of(context).places())
    if (place.level == SpanLevel::route && place.where.file)
      return std::filesystem::path(*place.where.file).stem();
  return "drom";
}

}  // namespace drom

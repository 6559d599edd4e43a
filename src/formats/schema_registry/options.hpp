// The options of the format schemaRegistry, and the route's own schema. Load time.
#pragma once

#include "formats/schema_registry/client.hpp"

namespace drom::schema_registry {

ConfigSpec format_spec();
CodecOptions codec_options(const Config& config);

struct OwnSchema {
  Document document;  // its text is empty if the route has none
  // The .proto files that it imports from beside itself, and the imports of each.
  Texts files;
  std::map<std::string, std::vector<std::string>> imports;
};

Result<OwnSchema> load_own_schema(const Config& config);

}  // namespace drom::schema_registry

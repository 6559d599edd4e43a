// Tells a route file from the other YAML files of a project. It looks at the keys of the lines and
// does not parse, so that a route file with a mistake is still one. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>

namespace drom {

enum class YamlKind : uint8_t {
  routes,
  test,      // for `drom test`
  settings,  // of Camel, as Spring Boot and Quarkus keep them
  empty,
  other,
};

YamlKind kind_of_yaml(std::string text);

}  // namespace drom

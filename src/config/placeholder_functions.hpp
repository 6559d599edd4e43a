// The functions of {{function:argument}} that PropertySource::call() resolves, and the meaning of
// its errors. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

#include "drom/base/error.hpp"

namespace drom {

// There is no such value, so the placeholder's default applies.
inline constexpr ErrorKind kValueAbsent = ErrorKind::data;
// No provider is set up. The default does not apply, because the value might exist.
inline constexpr ErrorKind kProviderAbsent = ErrorKind::not_connected;

inline constexpr std::array<std::string_view, 5> kCloudVaults = {"aws", "gcp", "azure", "hashicorp",
                                                                 "cyberark"};

inline bool is_cloud_vault(std::string_view name) {
  return std::ranges::count(kCloudVaults, name) > 0;
}

inline bool is_vault(std::string_view name) {
  return is_cloud_vault(name) || name == "secret" || name == "configmap";
}

inline bool is_service_function(std::string_view name) {
  return name == "service" || name == "service.host" || name == "service.name" ||
         name == "service.port";
}

inline bool is_placeholder_function(std::string_view name) {
  return is_vault(name) || is_service_function(name) || name == "bean";
}

}  // namespace drom

// The settings of Confluent's clients as options of the format schemaRegistry. Load time.
#pragma once

#include <map>

#include "codec/options.hpp"
#include "drom/spi/data_format.hpp"

namespace drom::codec {

using RegistrySetting = std::pair<std::string_view, const char*>;  // its option can be null
using RegistryOptions = std::map<std::string, std::string>;

const RegistrySetting* find_registry_setting(std::string_view name);
// `value` is that of the setting.
void set_registry_option(const std::string& option, std::string value, RegistryOptions& out);
// Empty options are left out.
Result<std::shared_ptr<DataFormat>> make_registry_format(const RegistryOptions& texts,
                                                         const Location& where,
                                                         BuildContext& context);

}  // namespace drom::codec

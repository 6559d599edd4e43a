// Reads kamelet:NAME/ID?parameter=value. As in Camel, values are not URL-decoded. Load time.
#pragma once

#include "engine/prepare/templates.hpp"

namespace drom {

// lint: allow(plugin-name) the scheme of URIs
constexpr std::string_view kKameletScheme = "kamelet";

// nullopt: `uri` is no kamelet endpoint. Placeholders in the values stay unresolved.
std::optional<TemplateUse> read_kamelet_uri(std::string uri,
                                            const std::vector<OptionText>& parameters,
                                            const Location& where, BuildContext& context);

}  // namespace drom

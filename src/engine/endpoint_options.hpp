// Collects the options of an endpoint from all their sources.
#pragma once

#include <string>
#include <vector>

#include "drom/config/config.hpp"
#include "drom/spi/registry.hpp"
#include "engine/uri.hpp"

namespace drom {

// Merges the URI's options, `parameters`, and the properties camel.component.NAME.OPTION, which
// apply to all endpoints of a component.
std::vector<OptionText> endpoint_options(const EndpointUri& uri,
                                         const std::vector<OptionText>& parameters,
                                         const ComponentInfo& component, const ConfigSpec& spec,
                                         const PropertySource& properties, const Location& where);

// The option that camel.component.NAME.`written` sets; empty if there is none.
std::string component_option(const ConfigSpec& spec, std::string_view written);

// The options of the stub that replaces an endpoint: only its name. `path_option` is the real
// endpoint's option after `scheme:`, which a route can also write as a parameter.
std::vector<OptionText> stub_options(const EndpointUri& uri,
                                     const std::vector<OptionText>& parameters,
                                     const std::string& path_option, const Location& where);

// Adds to `spec` the Camel options in `options` that the component `scheme` lacks, so that their
// diagnostics name an alternative.
void add_foreign_options(const Registry& registry, const std::string& scheme,
                         const std::vector<OptionText>& options, ConfigSpec& spec);

// The option that is written after `scheme:`; empty if there is none.
std::string path_option(const ConfigSpec& spec);

// The options in the query of `uri` and in `parameters`, without those whose placeholders fail.
std::vector<std::pair<std::string, std::string>> written_options(
    std::string_view uri, const std::vector<OptionText>& parameters,
    const PropertySource& properties);

}  // namespace drom

// The options of an endpoint, from wherever they are written.
#pragma once

#include <string>
#include <vector>

#include "drom/config/config.hpp"
#include "drom/spi/registry.hpp"
#include "engine/uri.hpp"

namespace drom {

// What the URI says, the parameters beside it, and the properties camel.component.NAME.OPTION for
// all endpoints of a component.
std::vector<OptionText> endpoint_options(const EndpointUri& uri,
                                         const std::vector<OptionText>& parameters,
                                         const ComponentInfo& component, const ConfigSpec& spec,
                                         const PropertySource& properties, const Location& where);

// Those of the stub that stands in for an endpoint: its name alone. `path_option` is the option of
// the real endpoint that stands behind `scheme:`; a route may write it as a parameter.
std::vector<OptionText> stub_options(const EndpointUri& uri,
                                     const std::vector<OptionText>& parameters,
                                     const std::string& path_option, const Location& where);

// Options of Camel's endpoints among `options` that the component `scheme` has not: to its spec, so
// that the message about them says what to do instead.
void add_foreign_options(const Registry& registry, const std::string& scheme,
                         const std::vector<OptionText>& options, ConfigSpec& spec);

// The option that stands behind `scheme:`; empty without one.
std::string path_option(const ConfigSpec& spec);

}  // namespace drom

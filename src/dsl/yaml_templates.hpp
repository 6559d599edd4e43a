// Readers for route templates and for Camel's Kubernetes resources. Each reads into the ContextSpec
// and reports its errors.
#pragma once

#include "dsl/yaml_context.hpp"

namespace drom {

void read_route_template(const YamlEntry& entry, ContextSpec& out, YamlContext& context);
void read_templated_route(const YamlEntry& entry, ContextSpec& out, YamlContext& context);
void read_kamelet(const YamlNode& resource, ContextSpec& out, YamlContext& context);
void read_pipe(const YamlNode& resource, ContextSpec& out, YamlContext& context);
// A map with `kind`.
void read_resource(const YamlNode& resource, ContextSpec& out, YamlContext& context);
// The properties of comments such as `# camel-k: property=name=value`.
void read_modelines(std::string_view text, Location where, ContextSpec& out, YamlContext& context);
// The list that is a route file.
void read_items(const YamlNode& list, ContextSpec& out, YamlContext& context);

// The node below nested maps; a null node if there is none.
const YamlNode& below(const YamlNode& node, std::initializer_list<std::string_view> path);

}  // namespace drom

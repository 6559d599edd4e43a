// A send whose URI is computed per message. A message can fill in names, but cannot choose the kind
// of endpoint or add options: the scheme must be written in the template or be listed in
// `allowedSchemes`, and separators in values are escaped. Event loop thread.
#pragma once

#include "eip/send/send.hpp"
#include "eip/send/uri_template.hpp"

namespace drom {

// Adds uri, parameters, allowedSchemes, ignoreInvalidEndpoint and cacheSize.
void add_dynamic_send_options(ConfigSpec& spec);

size_t cache_size_of(const Config& config);

// False after reporting that a message could write code, such as a query.
bool check_schemes(const std::vector<std::string>& schemes, const Location& where,
                   BuildContext& context);
// The same for a template, which also must not fill the path through an option.
bool check_template(const UriTemplate& uri, const Location& where, BuildContext& context);

// True if `uri` or a parameter holds ${...}.
bool has_computed_uri(const StepSpec& spec, const Config& config);
// The template of `uri` and the parameters, checked by the rules above. nullopt: reported.
std::optional<UriTemplate> guarded_uri(const StepSpec& spec, const Config& config,
                                       const std::vector<std::string>& allowed,
                                       BuildContext& context);

// Empty after a problem was reported.
Step make_dynamic_send(const StepSpec& spec, const Config& config, SendOptions send,
                       BuildContext& context);

}  // namespace drom

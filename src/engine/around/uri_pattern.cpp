#include "engine/around/uri_pattern.hpp"

#include <algorithm>

#include "config/option_value.hpp"
#include "config/secrets.hpp"
#include "engine/endpoint_options.hpp"
#include "spi/trace/trail.hpp"

namespace drom {

std::string normal_uri(std::string_view uri, const std::vector<OptionText>& parameters,
                       BuildContext& context) {
  EndpointUri parts = split_uri(uri);
  Diagnostics ignored;  // the endpoint reports its own placeholders
  for (const OptionText& one : parameters)
    if (auto text = resolve_placeholders(one.text, context.properties(), one.where, ignored))
      parts.query.emplace_back(one.name, std::move(*text));
  const ComponentInfo* const component = context.registry().component(parts.scheme);
  const std::string path = !parts.path.empty() ? ""
                           : component         ? path_option(component->spec())
                                               : "name";
  std::ranges::sort(parts.query);
  std::string query;
  for (const auto& [name, value] : parts.query) {
    if (!same_option(name, path)) {
      query += (query.empty() ? "?" : "&") + name + "=" + value;
    } else {
      parts.path = value.starts_with(parts.scheme + "://") ? split_uri(value).path : value;
    }
  }
  return parts.scheme + ":" + parts.path + query;
}

std::string shown_uri(std::string_view normal) {
  return mask_secrets(camel_uri(normal.substr(0, normal.find('?'))));
}

UriPattern::UriPattern(const std::string& text, BuildContext& context)
    : exact_(normal_uri(text, {}, context)) {
  if (text.empty() || text.ends_with('*')) prefix_ = text.substr(0, text.rfind('*'));
  // Many URIs are not valid regular expressions; they match in the other two ways.
  if (Result<expr::Regex> regex = expr::Regex::compile(text)) regex_ = std::move(*regex);
}

bool UriPattern::matches(const std::string& normal) const {
  const auto fits = [this](std::string_view uri) {
    if (prefix_ && iequals(uri.substr(0, prefix_->size()), *prefix_)) return true;
    const Result<bool> found = regex_ ? regex_->matches_all(uri) : Result<bool>(false);
    return found && *found;
  };
  return iequals(normal, exact_) || fits(normal) || fits(camel_uri(normal));
}

}  // namespace drom

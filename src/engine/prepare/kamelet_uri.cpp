#include "engine/prepare/kamelet_uri.hpp"

#include "config/option_value.hpp"
#include "engine/prepare/walk.hpp"

namespace drom {
namespace {

// Removes and returns the text up to the first `sign` outside of braces.
std::string_view take_until(std::string_view& text, char sign) {
  size_t at = 0;
  for (int depth = 0; at < text.size() && (text[at] != sign || depth > 0); ++at) {
    if (text[at] == '{') ++depth;
    if (text[at] == '}' && depth > 0) --depth;
  }
  const std::string_view out = text.substr(0, at);
  text.remove_prefix(std::min(at + 1, text.size()));
  return trimmed(out);
}

std::string_view take_value(std::string_view& text) {
  if (!text.starts_with("RAW(") && !text.starts_with("RAW{")) return take_until(text, '&');
  const std::string_view close = text[3] == '(' ? ")&" : "}&";
  const size_t end = std::min(text.find(close), text.size() - 1);
  if (text[end] != close[0]) return take_until(text, '&');
  const std::string_view out = text.substr(4, end - 4);
  text.remove_prefix(std::min(end + 2, text.size()));
  return out;
}

// An unresolved text stays as written; whoever uses it reports that.
std::string resolved(std::string_view text, BuildContext& context) {
  Diagnostics ignored;
  return resolve_placeholders(text, context.properties(), {}, ignored).value_or(std::string(text));
}

}  // namespace

std::optional<TemplateUse> read_kamelet_uri(std::string uri,
                                            const std::vector<OptionText>& parameters,
                                            const Location& where, BuildContext& context) {
  if (uri.starts_with("{{")) uri = resolved(uri, context);
  std::string_view query = trimmed(uri);
  std::string_view path = take_until(query, '?');
  if (take_until(path, ':') != kKameletScheme) return std::nullopt;
  if (path.starts_with("//")) path.remove_prefix(2);
  TemplateUse use;
  use.where = where;
  use.name = resolved(take_until(path, '/'), context);
  use.route_id = resolved(path, context);
  use.values = parameters;
  while (!query.empty()) {
    const std::string name(take_until(query, '='));
    if (find_text(use.values, name))
      context.diagnostics().error("E0206", where, "the parameter '" + name + "' is given twice",
                                  "keep one");
    set_text(use.values, name, std::string(take_value(query)), where);
  }
  std::erase_if(use.values, [&](const OptionText& value) {
    std::string* const part = value.name == "templateId" ? &use.name
                              : value.name == "routeId"  ? &use.route_id
                                                         : nullptr;
    if (!part || !part->empty()) return false;
    *part = resolved(value.text, context);
    return true;
  });
  return use;
}

}  // namespace drom

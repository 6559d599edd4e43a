#include "engine/catalog/catalog.hpp"

#include <algorithm>

#include "config/option_value.hpp"
#include "drom/config/language.hpp"
#include "engine/catalog/catalog_names.hpp"
#include "engine/uri.hpp"

namespace drom::catalog {
namespace {

std::string_view first_line(std::string_view text) { return text.substr(0, text.find('\n')); }

// Iterates over the table.
class Rows {
 public:
  explicit Rows(Kind kind) : rest_(rows(kind)) {}

  std::optional<Entry> next() {
    while (!rest_.empty()) {
      const std::string_view line = first_line(rest_);
      rest_.remove_prefix(std::min(rest_.size(), line.size() + 1));
      if (line.starts_with("  ")) return entry(line.substr(2));
      if (!line.empty()) start_group(line);
    }
    return std::nullopt;
  }

 private:
  void start_group(std::string_view line) {
    relation_ = line[0] == '='   ? Relation::same
                : line[0] == '!' ? Relation::namesake
                                 : Relation::nearest;
    use_ = trimmed(line.substr(1));
  }

  Entry entry(std::string_view line) const {
    const std::string_view name = line.substr(0, line.find(' '));
    return {name, trimmed(line.substr(name.size())), use_, relation_};
  }

  std::string_view rest_;
  std::string_view use_;
  Relation relation_ = Relation::nearest;
};

bool is_anything(const Registry& registry, std::string_view name) {
  return registry.component(name) || registry.step(name) ||
         is_here(registry, Kind::language, name) || is_here(registry, Kind::format, name);
}

// True if every name in brackets is registered.
bool applies(const Registry& registry, std::string_view alternative) {
  for (size_t at = 0; (at = alternative.find('[', at)) != std::string_view::npos; ++at) {
    const std::string_view name = alternative.substr(at + 1, alternative.find(']', at) - at - 1);
    if (!is_anything(registry, name)) return false;
  }
  return true;
}

std::string in_backticks(std::string_view advice) {
  std::string out(advice);
  std::ranges::replace_if(out, [](char c) { return c == '[' || c == ']'; }, '`');
  return out;
}

// "circuit breaker" and "CircuitBreaker" are one name.
std::string folded(std::string_view name) {
  std::string out = folded_name(name);
  std::erase(out, ' ');
  return out;
}

std::vector<std::string> names_here(const Registry& registry, Kind kind) {
  if (kind == Kind::component) return registry.component_names();
  return kind == Kind::step ? registry.step_names() : registry.languages().names();
}

// Of two equally near names, the registered one wins.
std::string nearest_name(const Registry& registry, Kind kind, std::string_view name) {
  const std::vector<std::string> here = names_here(registry, kind);
  std::vector<std::string> all = here;
  add_suggestions(kind, all);
  const std::string out = did_you_mean(name, all);
  if (out.empty() && kind == Kind::language) return registry.languages().suggest(name);
  return out.empty() ? did_you_mean(name, here) : out;
}

}  // namespace

std::vector<Entry> entries(Kind kind) {
  std::vector<Entry> out;
  Rows rows(kind);
  while (const std::optional<Entry> entry = rows.next()) out.push_back(*entry);
  return out;
}

std::optional<Entry> find(Kind kind, std::string_view name) {
  const std::string wanted = kind == Kind::other ? folded(name) : std::string();
  Rows rows(kind);
  while (const std::optional<Entry> entry = rows.next())
    if (kind == Kind::other ? folded(entry->name) == wanted : entry->name == name) return entry;
  return std::nullopt;
}

void add_suggestions(Kind kind, std::vector<std::string>& names) {
  constexpr size_t kShort = 3;
  for (const Entry& entry : entries(kind))
    if (entry.name.size() > kShort) names.emplace_back(entry.name);
}

std::optional<Entry> find_option(Kind kind, std::string_view owner, std::string_view name) {
  Rows rows(kind);
  while (const std::optional<Entry> row = rows.next()) {
    if (row->name != "*" && row->name != owner) continue;
    for (std::string_view rest = row->title; !rest.empty();) {
      const std::string_view option = rest.substr(0, rest.find(' '));
      if (option == name) return Entry{option, {}, row->use, row->relation};
      rest.remove_prefix(std::min(rest.size(), option.size() + 1));
    }
  }
  return std::nullopt;
}

bool is_here(const Registry& registry, Kind kind, std::string_view name) {
  switch (kind) {
    case Kind::component: return registry.component(name) != nullptr;
    case Kind::step: return registry.step(name) || !step_with_clause(registry, name).empty();
    case Kind::language: return registry.languages().has(name);
    case Kind::format: return registry.format(name) != nullptr;
    default: return false;
  }
}

std::string step_with_clause(const Registry& registry, std::string_view name) {
  for (const std::string& step : registry.step_names())
    for (const ConfigSpec& clause : registry.step(step)->spec().clauses)
      if (clause.name == name) return step;
  return {};
}

std::string_view advice(const Registry& registry, const Entry& entry) {
  std::string_view rest = entry.use;
  while (!rest.empty()) {
    const std::string_view alternative = rest.substr(0, rest.find(" | "));
    if (applies(registry, alternative)) return alternative;
    rest.remove_prefix(std::min(rest.size(), alternative.size() + 3));
  }
  return {};
}

std::string hint(const Registry& registry, const std::optional<Entry>& entry) {
  if (!entry) return {};
  const std::string text = in_backticks(advice(registry, *entry));
  return entry->relation == Relation::same && !text.empty() ? "write " + text : text;
}

Report unknown(const Registry& registry, Kind kind, std::string_view name) {
  struct Words {
    const char* code;
    std::string what;
  };
  const Words words = kind == Kind::component ? Words{"E0401", "component"}
                      // lint: allow(plugin-name) the word, not the step of that name
                      : kind == Kind::step ? Words{"E0406", "step"}
                                           : Words{"E0307", "language"};
  const std::optional<Entry> entry = find(kind, name);
  const bool replaceable = kind != Kind::step;
  if (entry ? entry->use.starts_with(kOptional)
            : kind == Kind::component && std::ranges::count(kOwnOptional, name) > 0)
    return {"E0303", "this build was made without the " + words.what + " " + in_quotes(name),
            "install it, or build with its library; see \"Optional parts\" in the guide Installing",
            replaceable ? LoadCause::absent : LoadCause::mistake};
  if (entry)
    return {"E0303", not_supported("the " + words.what, name), hint(registry, entry),
            replaceable ? LoadCause::replaceable : LoadCause::unsupported};
  const char* const more = kind == Kind::language ? "expression " : "";
  std::string use = hint(registry, find(Kind::other, name));
  if (use.empty()) use = nearest_name(registry, kind, name);
  return {words.code, "unknown " + (more + words.what) + " '" + std::string(name) + "'",
          std::move(use)};
}

std::string direction_hint(const Registry& registry, Kind kind, const std::string& uri,
                           const Error& error) {
  return error.hint.empty() ? hint(registry, find(kind, split_uri(uri).scheme)) : error.hint;
}

std::string not_supported(std::string_view kind, std::string_view name) {
  return std::string(kind) + " '" + std::string(name) + "' is known in Camel, not supported yet";
}

}  // namespace drom::catalog

#include "history/settings.hpp"

#include <algorithm>

#include "config/option_value.hpp"
#include "engine/engine_properties.hpp"
#include "observe/service_name.hpp"
#include "spi/trace/history_choices.hpp"
#include "spi/trace/observer.hpp"

namespace drom::history {
namespace {

constexpr std::string_view kPrefix = "drom.history.";
constexpr int64_t kSizeMin = int64_t{64} * 1024;

class SettingsReader {
 public:
  explicit SettingsReader(BuildContext& context) : context_(context) {}

  // Undefined placeholders stay visible, so the value is refused as it was written.
  std::string text(std::string_view name) {
    const std::string key = known_.emplace_back(std::string(kPrefix).append(name));
    const std::optional<std::string> raw = context_.properties().property(key);
    if (!raw) return {};
    return std::string(trimmed(resolved_property(context_.properties(), key).value_or(*raw)));
  }

  // `parse` returns nullopt for a wrong value.
  template <class T, class Parse>
  void read(std::string_view name, T& out, Parse parse, const char* hint) {
    const std::string value = text(name);
    if (value.empty()) return;
    if (const std::optional<T> parsed = parse(value))
      out = *parsed;
    else
      context_.diagnostics().error(
          "E0620", setting_place(context_, name),
          "the property " + known_.back() + " cannot be " + in_quotes(value), hint);
  }

  void report_unknown() const {
    const auto* const all = dynamic_cast<const EngineProperties*>(&context_.properties());
    if (!all) return;
    for (const std::string& name : all->names()) {
      if (!name.starts_with("drom.hist") || std::ranges::count(known_, name) > 0) continue;
      context_.diagnostics().warning("E0217", all->where(name), name + " has no effect",
                                     did_you_mean(name, known_));
    }
  }

 private:
  BuildContext& context_;
  std::vector<std::string> known_;
};

std::optional<milliseconds> parse_age(std::string_view text) {
  const Result<milliseconds> age = parse_duration(text);
  if (!age || *age < std::chrono::seconds(1) || *age > std::chrono::days(3650)) return std::nullopt;
  return *age;
}

std::optional<int64_t> parse_limit(std::string_view text) {
  const std::optional<int64_t> size = parse_size(text);
  return size && *size >= kSizeMin ? size : std::nullopt;
}

void report_unknown_routes(const Settings& settings, BuildContext& context) {
  std::vector<std::string> ids;
  for (const StepPlace& place : ObserverBoard::of(context).places())
    if (place.level == SpanLevel::route) ids.push_back(place.route);
  for (const auto& [id, on] : settings.routes)
    if (std::ranges::count(ids, id) == 0)
      context.diagnostics().warning(
          "E0217", setting_place(context, "routes"),
          "drom.history.routes names " + in_quotes(id) + ", which is no route",
          did_you_mean(id, ids));
}

}  // namespace

bool Settings::records(const std::string& route) const {
  const auto found = routes.find(route);
  return found == routes.end() ? all : found->second;
}

bool Settings::is_on() const {
  return all || std::ranges::any_of(routes, [](const auto& route) { return route.second; });
}

Location setting_place(BuildContext& context, std::string_view name) {
  const auto* const all = dynamic_cast<const EngineProperties*>(&context.properties());
  return all ? all->where(std::string(kPrefix).append(name)) : Location();
}

Settings read_settings(BuildContext& context) {
  Settings out;
  SettingsReader reader(context);
  reader.read("enabled", out.all, parse_boolean, "write true or false");
  reader.read("bodies", out.bodies, parse_boolean, "write true or false");
  reader.read("maxAge", out.limits.age, parse_age, "write a duration from 1s to 3650d, such as 7d");
  reader.read("maxSize", out.limits.bytes, parse_limit, "write a size from 64KB, such as 256MB");
  out.data_source = reader.text("dataSource");
  out.key_headers = split_list(reader.text("keyHeaders"));
  for (const std::string& route : split_list(reader.text("routes"))) out.routes[route] = true;
  reader.report_unknown();
  if (!out.routes.empty()) report_unknown_routes(out, context);
  for (const auto& [route, on] : HistoryChoices::of(context).routes) out.routes[route] = on;
  if (!out.is_on()) return out;
  out.service = service_name(context);
  return out;
}

}  // namespace drom::history

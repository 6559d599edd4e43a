#include "engine/prepare/file_handlers.hpp"

#include <algorithm>

#include "config/option_value.hpp"
#include "config/suggest.hpp"
#include "engine/prepare/walk.hpp"
#include "expr/guess.hpp"
#include "spi/specs/route_template.hpp"

namespace drom {
namespace {

constexpr std::string_view kConfigurationPrefix = "drom.file.";

std::string file_of(const Location& where) { return where.file ? *where.file : ""; }

}  // namespace

std::vector<const RouteConfigurationSpec*> configurations_of(const RouteSpec& spec,
                                                             const ContextSpec& context,
                                                             Diagnostics& problems) {
  std::vector<const RouteConfigurationSpec*> out;
  for (const RouteConfigurationSpec& one : context.configurations)
    if (one.id.empty()) out.push_back(&one);
  const auto is_named = [](const RouteConfigurationSpec& one) {
    return !one.id.empty() && !FileHandlers::is_of_file(one);
  };
  std::string wanted;
  for (const OptionText& option : spec.options)
    if (option.name == "routeConfigurationId") wanted = option.text;
  for (const std::string& id : split_list(wanted)) {
    const bool many = id.ends_with('*');
    const size_t before = out.size();
    for (const RouteConfigurationSpec& one : context.configurations)
      if (many ? is_named(one) && one.id.starts_with(id.substr(0, id.size() - 1)) : one.id == id)
        out.push_back(&one);
    if (many || out.size() > before) continue;
    std::vector<std::string> names;
    for (const RouteConfigurationSpec& one : context.configurations)
      if (is_named(one)) names.push_back(one.id);
    problems.error("E0411", spec.where, "no routeConfiguration has the id '" + id + "'",
                   did_you_mean(id, names));
  }
  return out;
}

bool FileHandlers::is_of_file(const RouteConfigurationSpec& configuration) {
  return configuration.id.starts_with(kConfigurationPrefix);
}

bool FileHandlers::Document::has(const Location& where) const {
  return files.contains(file_of(where));
}

void FileHandlers::note(const ContextSpec& document) {
  Document out;
  for (const RouteSpec& route : document.routes) out.files.insert(file_of(route.where));
  for (const auto& use : document.templated_routes) out.files.insert(file_of(use->node.where));
  for (const StepSpec& rest : document.rests) out.files.insert(file_of(rest.where));
  out.has_routes = !out.files.empty();
  for (const auto* const handlers : {&document.on_exceptions, &document.arounds})
    for (const StepSpec& handler : *handlers) out.files.insert(file_of(handler.where));
  out.error_handler = document.error_handler;
  if (!out.error_handler.name.empty()) out.files.insert(file_of(out.error_handler.where));
  documents_.push_back(std::move(out));
}

void FileHandlers::apply(ContextSpec& spec, BuildContext& context) const {
  warn_of_replaced(context.diagnostics());
  const auto has_handler = [](const Document& one) { return !one.error_handler.name.empty(); };
  if (covers_other_files(spec) || std::ranges::count_if(documents_, has_handler) > 1)
    separate(spec);
}

void FileHandlers::separate(ContextSpec& spec) const {
  spec.error_handler = {};
  for (const Document& document : documents_) {
    if (!document.has_routes) {
      if (!document.error_handler.name.empty()) spec.error_handler = document.error_handler;
      continue;
    }
    RouteConfigurationSpec own;
    own.id = std::string(kConfigurationPrefix) + std::to_string(spec.configurations.size());
    own.error_handler = document.error_handler;
    const auto take = [&](std::vector<StepSpec>& from, std::vector<StepSpec>& to) {
      for (StepSpec& handler : std::exchange(from, {}))
        (document.has(handler.where) ? to : from).push_back(std::move(handler));
    };
    take(spec.on_exceptions, own.on_exceptions);
    take(spec.arounds, own.arounds);
    for (RouteSpec& route : spec.routes) {
      if (!document.has(route.where)) continue;
      if (OptionText* const named = find_text(route.options, "routeConfigurationId"))
        named->text += "," + own.id;
      else
        set_text(route.options, "routeConfigurationId", own.id, route.where);
    }
    // Interceptors run in the order of their configurations, and those of a file come first.
    spec.configurations.insert(spec.configurations.begin(), std::move(own));
  }
}

// True if a handler of a file with routes would cover a route of another one.
bool FileHandlers::covers_other_files(const ContextSpec& spec) const {
  return std::ranges::any_of(documents_, [&](const Document& document) {
    const auto is_own = [&](const StepSpec& handler) { return document.has(handler.where); };
    const auto is_other = [&](const RouteSpec& route) { return !document.has(route.where); };
    return document.has_routes && std::ranges::any_of(spec.routes, is_other) &&
           (!document.error_handler.name.empty() ||
            std::ranges::any_of(spec.on_exceptions, is_own) ||
            std::ranges::any_of(spec.arounds, is_own));
  });
}

// Of the shared error handlers, only the last one acts.
void FileHandlers::warn_of_replaced(Diagnostics& out) const {
  const StepSpec* last = nullptr;
  for (auto document = documents_.rbegin(); document != documents_.rend(); ++document) {
    const StepSpec& handler = document->error_handler;
    if (handler.name.empty() || document->has_routes) continue;
    if (last)
      out.warning(code_of({Guess::no_effect, "replaced-handler"}), handler.where,
                  "this errorHandler never acts: the one at " + last->where.text() + " replaces it",
                  "keep one of them");
    else
      last = &handler;
  }
}

}  // namespace drom

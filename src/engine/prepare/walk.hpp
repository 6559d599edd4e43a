// Visits the nodes of specs, parents first. Load time.
#pragma once

#include "drom/spi/route_spec.hpp"

namespace drom {

using NodeVisitor = std::function<void(StepSpec&)>;

inline void walk(std::vector<StepSpec>& nodes, const NodeVisitor& visit) {
  for (StepSpec& node : nodes) {
    visit(node);
    walk(node.steps, visit);
    walk(node.clauses, visit);
  }
}

// `owner` is a route, a route configuration or a context.
template <class Owner>
void walk_handlers(Owner& owner, const NodeVisitor& visit) {
  visit(owner.error_handler);
  walk(owner.on_exceptions, visit);
  walk(owner.arounds, visit);
}

inline void walk(RouteSpec& route, const NodeVisitor& visit) {
  visit(route.from);
  walk(route.steps, visit);
  walk_handlers(route, visit);
}

inline void walk(ContextSpec& spec, const NodeVisitor& visit) {
  for (RouteSpec& route : spec.routes) walk(route, visit);
  for (RouteConfigurationSpec& one : spec.configurations) walk_handlers(one, visit);
  walk_handlers(spec, visit);
}

inline OptionText* find_text(std::vector<OptionText>& options, std::string_view name) {
  for (OptionText& option : options)
    if (option.name == name && !option.reported) return &option;
  return nullptr;
}

inline void set_text(std::vector<OptionText>& options, const std::string& name, std::string text,
                     const Location& where) {
  OptionText* option = find_text(options, name);
  if (!option) option = &options.emplace_back();
  option->name = name;
  option->text = std::move(text);
  option->where = where;
}

// The text, or the items of a list with commas between them.
inline std::string joined_text(const OptionText& option) {
  std::string out = option.text;
  for (const std::string& item : option.values) out += (out.empty() ? "" : ",") + item;
  return out;
}

inline void prefix_ids(RouteSpec& route, const std::string& prefix) {
  walk(route, [&](StepSpec& node) {
    if (OptionText* const id = find_text(node.options, "id")) id->text.insert(0, prefix);
  });
}

}  // namespace drom

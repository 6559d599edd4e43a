// The steps that the engine writes into routes, for kamelets and interceptors. Load time.
#pragma once

#include "drom/spi/route_spec.hpp"

namespace drom {

inline StepSpec endpoint_node(std::string name, std::string uri, const Location& where) {
  StepSpec out;
  out.name = std::move(name);
  out.where = where;
  out.set("uri", std::move(uri));
  return out;
}

inline StepSpec send_node(std::string uri, const Location& where) {
  return endpoint_node("to", std::move(uri), where);
}

inline StepSpec group_node(std::vector<StepSpec> steps, const Location& where) {
  StepSpec out;
  out.name = "pipeline";
  out.where = where;
  out.steps = std::move(steps);
  out.has_steps = true;
  return out;
}

// True if its steps can replace it.
inline bool is_bare_group(const StepSpec& node) {
  return node.name == "pipeline" && node.options.empty();
}

// Sets an exchange property to the value of the `simple` expression in `value`.
inline StepSpec property_node(const std::string& name, const OptionText& value) {
  StepSpec out;
  out.name = "setProperty";
  out.where = value.where;
  out.set("name", name).set("expression", {"simple", value.text, value.where, nullptr});
  return out;
}

}  // namespace drom

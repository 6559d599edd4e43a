#include "spi/steering.hpp"

#include <algorithm>
#include <map>

#include "spi/load/call_sites.hpp"

namespace drom {
namespace {

struct Seen {
  static Seen& of(BuildContext& context) {
    return context.shared<Seen>([] { return std::make_shared<Seen>(); });
  }

  std::map<std::string, Location> set;            // by name, the first step
  std::map<std::string, SteeringHeader> refused;  // by prefix
};

bool matches(std::string_view name, const SteeringHeader& header) {
  return iequals(name.substr(0, header.prefix.size()), header.prefix);
}

std::string finding(const std::string& name) {
  return "the header '" + name + "' steers nothing and is not sent";
}

}  // namespace

std::string check_steering(BuildContext& context, const std::string& name, const Location& where,
                           std::string_view constant) {
  Diagnostics& out = context.diagnostics();
  for (const std::string& scheme : context.registry().component_names()) {
    for (const SteeringHeader& header : context.registry().component(scheme)->steering) {
      if (!matches(name, header)) continue;
      const auto* const obeys = context.registry().find<ObeysConstant>(header.prefix);
      const auto is_it = [&](const std::string& value) { return iequals(value, constant); };
      if (obeys && iequals(name, header.prefix) && std::ranges::any_of(obeys->values, is_it))
        return obeys->mark;
      if (header.with_bridge)
        out.warning("E0510", where,
                    "'" + name + "' steers " + scheme + ": only with bridgeEndpoint",
                    header.instead);
      else
        out.error("E0510", where, finding(name), header.instead);
      return {};
    }
  }
  CallSites::of(context).add_header(context.route_id(), name);
  Seen& seen = Seen::of(context);
  seen.set.try_emplace(name, where);
  for (const auto& [prefix, header] : seen.refused)
    if (matches(name, header)) out.error("E0510", where, finding(name), header.instead);
  return {};
}

Result<void> refuse_steering(BuildContext& context, const SteeringHeader& header) {
  Seen& seen = Seen::of(context);
  if (seen.refused.contains(header.prefix)) return {};
  for (const auto& [name, where] : seen.set) {
    if (!matches(name, header)) continue;
    if (context.route_id().empty()) return Error(ErrorKind::config, finding(name), header.instead);
    context.diagnostics().error("E0510", where, finding(name), header.instead);
  }
  seen.refused.emplace(header.prefix, header);
  return {};
}

}  // namespace drom

// Follows the messages of each source with tenants through the routes, and warns of the keys that
// they meet after their tenant is no longer attached, or where it never was.
#include <algorithm>
#include <array>
#include <cctype>

#include "base/text.hpp"
#include "engine/checks/checks.hpp"
#include "engine/uri.hpp"
#include "expr/guess.hpp"
#include "spi/attachments/tenant.hpp"
#include "spi/forwarding.hpp"
#include "spi/route_graph.hpp"
#include "spi/step_support.hpp"
#include "sql/table_use.hpp"

namespace drom {
namespace {

std::string_view written_text(const OptionText& option) {
  return option.is_expression ? option.expression.text : option.text;
}

bool mentions_name(std::string_view text, std::string_view word) {
  const auto is_letter = [&](size_t at) {
    return at < text.size() && is_letter_or_digit(text[at]);
  };
  for (size_t at = text.find(word); at != kNone; at = text.find(word, at + 1))
    if (!is_letter(at - 1) && !is_letter(at + word.size())) return true;
  return false;
}

// A text that only contains the name, such as body[tenant_no], can be anything.
bool reads_header(std::string_view written, const std::string& name) {
  const std::string text = "." + ascii_lower(written) + " ";
  for (const char* const start : {".", "header[", "headers[", "header('", "header(\""})
    for (const char* const end : {"}", "]", "'", "\"", " ", ")"})
      if (text.find(start + name + end) != kNone) return true;
  return false;
}

// An event id is a UUID, unless the application writes another.
bool is_unique(std::string_view key) {
  return reads_header(key, "eventid") ||
         std::ranges::any_of(std::array{"exchangeId", "CamelDeliveryId", "SagaKey"},
                             [key](const char* id) { return mentions_name(key, id); });
}

std::vector<const StepSpec*> nodes_of_route(const RouteSpec& route) {
  std::vector<const StepSpec*> out;
  for (const auto* const part : {&route.steps, &route.on_exceptions, &route.arounds})
    std::ranges::copy(enabled_nodes(*part), std::back_inserter(out));
  return out;
}

class TenantKeys {
 public:
  TenantKeys(const ContextSpec& spec, BuildContext& context, Diagnostics& out)
      : graph_(RouteGraph::of(context)), registry_(context.registry()), out_(out) {
    for (const StepSpec* const node : enabled_nodes(spec))
      if (const OptionText* const value = node->find("expression");
          value && !node->text("name").empty() && names_tenant(written_text(*value)))
        derived_.push_back(ascii_lower(node->text("name")));
  }

  // The routes that `route` hands messages to, in a call or through a queue.
  std::set<const RouteGraph::Route*> next_routes(const std::string& id,
                                                 const RouteSpec& route) const {
    std::set<const RouteGraph::Route*> out;
    const RouteGraph::Range calls = graph_.routes().at(id).calls;
    for (size_t i = calls.begin; i < calls.end; ++i)
      for (const RouteGraph::Route* const called : graph_.consumers(graph_.calls()[i].source))
        out.insert(called);
    for (const StepSpec* const node : nodes_of_route(route)) {
      const StepTraits traits = traits_of(*node, registry_);
      const std::string_view uri = node->text("uri");
      const size_t computed = uri.find("${");
      if (traits.computes_uri && computed != kNone && computed > 0) {
        const std::string_view start = uri.substr(0, std::min(computed, uri.find('?')));
        for (const auto& [other, called] : graph_.routes())
          if (called.uri.starts_with(start)) out.insert(&called);
      } else if (traits.lists_targets || (traits.computes_uri && computed == 0)) {
        for (const auto& [other, facts] : graph_.reach(id, false))
          out.insert(&graph_.routes().at(other));
      }
    }
    return out;
  }

  bool has_statements(const RouteGraph::Route& route,
                      const std::set<std::string>& data_sources) const {
    return std::ranges::any_of(calls_of(route), [&](const RouteGraph::Call& call) {
      const auto* const user =
          call.producer ? interface_of<sql::UsesTables>(*call.producer) : nullptr;
      return user && !user->table_use().is_own &&
             data_sources.contains(call.producer->data_source());
    });
  }

  // A route that names the tenant in a send knows that it has to.
  void check_statements(const std::string& id, const RouteSpec& route,
                        const std::set<std::string>& data_sources, const char* why) const {
    const auto is_aware = [&](const StepSpec* node) {
      const auto names = [&](const OptionText& one) { return names_tenant(written_text(one)); };
      const std::string uri = ascii_lower(node->text("uri"));
      return mentions_name(uri, "tenant") || std::ranges::any_of(node->parameters, names) ||
             names_tenant(uri);
    };
    if (has_statements(graph_.routes().at(id), data_sources) &&
        std::ranges::none_of(nodes_of_route(route), is_aware))
      out_.warning(
          code_of(Guess::mixed_tenants), route.where,
          std::string("the statements of all tenants would run in the same tables, because ") + why,
          "name the tenant in the statement, as :#tenant; if the tables are shared, write tenantScope=keys on the tenants' source");
  }

  void check(const RouteSpec& route, const char* cure) const {
    for (const StepSpec* const node : nodes_of_route(route)) {
      const StepTraits traits = traits_of(*node, registry_);
      const auto examine = [&](const std::string& name, std::string_view text, const Location& at) {
        if (name == "correlation" || name == "timerKey" ||
            (name == "correlationExpression" && traits.role == StepRole::groups))
          warn_of(name, text, at, cure);
        if (name == "expression" && traits.marks_duplicates && !is_unique(text))
          warn_of("key", text, at, cure);
      };
      for (const auto* const options : {&node->options, &node->parameters})
        for (const OptionText& option : *options)
          examine(option.name, written_text(option), option.where);
      if (const OptionText* const uri = node->find("uri"))
        for (const auto& [name, text] : split_uri(uri->text).query) examine(name, text, uri->where);
    }
  }

 private:
  std::span<const RouteGraph::Call> calls_of(const RouteGraph::Route& route) const {
    return graph_.calls().subspan(route.calls.begin, route.calls.end - route.calls.begin);
  }

  bool names_tenant(std::string_view written) const {
    const std::string text = ascii_lower(written);
    return reads_header(text, "tenant") || std::ranges::any_of(derived_, [&](const auto& name) {
             return mentions_name(text, name);
           });
  }

  // The text of a C++ function or of a placeholder is not known here.
  void warn_of(const std::string& name, std::string_view text, const Location& where,
               const char* cure) const {
    if (text.empty() || text.find("{{") != kNone || names_tenant(text)) return;
    out_.warning(code_of(Guess::mixed_tenants), where,
                 "all tenants share this " + name + ", so their equal values are taken for one",
                 cure);
  }

  const RouteGraph& graph_;
  const Registry& registry_;
  Diagnostics& out_;
  std::vector<std::string> derived_;  // values that a step makes from the tenant
};

// It is `lost` in a broker.
enum class Tenant : uint8_t { never, attached, lost };

Tenant tenant_in(const RouteGraph::Route& next, Tenant before, const TenantSources& sources) {
  if (next.is_inline || (next.component && next.component->in_process != InProcess::no))
    return before;
  return sources.relays.contains(next.id) && before == Tenant::attached ? before : Tenant::lost;
}

}  // namespace

void check_tenant_keys(const ContextSpec& spec, std::span<const BuiltRoute> routes,
                       BuildContext& context, Diagnostics& out) {
  const TenantSources& sources = TenantSources::of(context);
  std::vector<std::pair<std::string, Tenant>> open;
  for (const auto& [id, attaches] : sources.routes)
    open.emplace_back(id, attaches ? Tenant::attached : Tenant::never);
  if (open.empty()) return;
  std::map<std::string, const RouteSpec*> specs;
  for (size_t i = 0; i < spec.routes.size(); ++i) specs[routes[i].runner->id()] = &spec.routes[i];
  const TenantKeys keys(spec, context, out);
  std::set<std::pair<std::string, Tenant>> seen;
  while (!open.empty()) {
    const auto [id, tenant] = open.back();
    open.pop_back();
    if (!specs.contains(id) || !seen.emplace(id, tenant).second) continue;
    if (tenant != Tenant::attached)
      keys.check(*specs[id],
                 tenant == Tenant::never
                     ? "set tenantScope=keys on the source, or begin it with ${header.tenant}/"
                     : "begin it with ${header.tenant}/, because tenantScope ends at a broker");
    if (tenant == Tenant::lost)
      keys.check_statements(id, *specs[id], sources.data_sources, "tenantScope ends at a broker");
    keys.check_statements(id, *specs[id], sources.of_databases, "they stay in one database");
    for (const RouteGraph::Route* const next : keys.next_routes(id, *specs[id]))
      open.emplace_back(next->id, next->id == id ? tenant : tenant_in(*next, tenant, sources));
  }
  const auto has_tenants = [&](const std::string& id) {
    return seen.contains({id, Tenant::attached});
  };
  const auto reaches_statements = [&](const RouteGraph::Route* first) {
    std::set<const RouteGraph::Route*> reached{first};
    for (std::vector ahead{first}; !ahead.empty();) {
      const RouteGraph::Route* const one = ahead.back();
      ahead.pop_back();
      if (keys.has_statements(*one, sources.data_sources)) return true;
      if (!specs.contains(one->id)) continue;
      for (const RouteGraph::Route* const next : keys.next_routes(one->id, *specs[one->id]))
        if (!sources.routes.contains(next->id) && reached.insert(next).second)
          ahead.push_back(next);
    }
    return false;
  };
  for (const auto& [id, route] : specs) {
    if (has_tenants(id)) continue;
    for (const RouteGraph::Route* const next : keys.next_routes(id, *route))
      if (has_tenants(next->id) && !sources.routes.contains(next->id) && reaches_statements(next))
        out.warning(code_of(Guess::mixed_tenants), route->where,
                    "its messages have no tenant, but go on to the route '" + next->id +
                        "' of tenants, whose statements then run in the schema of the data source",
                    "write the event into the tenant's outbox, or give it a route of its own");
  }
}

}  // namespace drom

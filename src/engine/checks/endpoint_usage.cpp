#include <algorithm>
#include <set>

#include "base/text.hpp"
#include "config/option_value.hpp"
#include "config/uri_text.hpp"
#include "eip/step_reads.hpp"
#include "engine/checks/checks.hpp"
#include "expr/guess.hpp"
#include "spi/forwarding.hpp"
#include "spi/option_sides.hpp"
#include "spi/route_graph.hpp"
#include "spi/step_support.hpp"
#include "sql/table_use.hpp"

namespace drom {
namespace {

bool has_simple_function(std::string_view text) {
  return text.find('}', text.find("${")) != std::string_view::npos;
}

// A text option that takes ${...} shows that in its declaration.
bool takes_functions(const OptionSpec& option) {
  return option.type == OptionType::expression || option.type == OptionType::predicate ||
         has_simple_function(option.doc) || has_simple_function(option.example);
}

bool restates_default(const OptionText& option, const OptionSpec& declared) {
  if (option.is_expression || option.is_list) return false;
  if (declared.type == OptionType::boolean && declared.fallback.empty())
    return iequals(option.text, "false");
  return iequals(option.text, declared.fallback);
}

bool has_setting(const WrittenEndpoint& endpoint, std::string_view setting) {
  const size_t equals = setting.find('=');
  const OptionSpec* const declared = endpoint.declared(setting.substr(0, equals));
  if (!declared) return false;
  const auto option = std::ranges::find(endpoint.all, declared->name, &OptionText::name);
  const bool given = option != endpoint.all.end();
  if (equals == std::string_view::npos) return given && !restates_default(*option, *declared);
  const std::string& value = given ? option->text : declared->fallback;
  return has_simple_function(value) ||
         folded_name(value) == folded_name(setting.substr(equals + 1));
}

// True if `key` reads something, and nothing but these names.
bool reads_only(const OptionText& key, const std::set<std::string>& names, BuildContext& context) {
  const Reads reads = option_reads(key, context);
  Reads::Names all = reads.headers;
  (all |= reads.properties) |= reads.variables;
  return !reads.body && !reads.varying && !reads.outside && !all.empty() && all.within(names);
}

class EndpointUsage {
 public:
  EndpointUsage(const WrittenEndpoint& endpoint, std::span<const WrittenEndpoint> all,
                Diagnostics& out)
      : endpoint_(endpoint), side_(endpoint.mention.side), all_(all), out_(out) {}

  void check(const OptionText& option) {
    const OptionSpec* const declared = endpoint_.declared(option.name);
    if (declared ? !takes_functions(*declared) : endpoint_.spec->free_parameters)
      check_literal(option, declared);
    if (!declared || restates_default(option, *declared)) return;
    check_side(option, *declared);
    if (!endpoint_.rules) return;
    for (const UsageRules::Need& need : endpoint_.rules->needs) check_need(option, need);
    for (const UsageRules::Conflict& one : endpoint_.rules->conflicts) check_conflict(option, one);
  }

 private:
  bool has_same_path(const WrittenEndpoint& other) const {
    return other.component == endpoint_.component && other.path == endpoint_.path;
  }

  // One URI can serve both sides.
  bool is_on_other_side_too(const OptionText& option) const {
    const auto same = [&](const OptionText& one) {
      return one.name == option.name && one.text == option.text && one.values == option.values;
    };
    return std::ranges::any_of(all_, [&](const WrittenEndpoint& other) {
      return other.mention.side != side_ && has_same_path(other) &&
             std::ranges::any_of(other.all, same);
    });
  }

  const char* cure_for_literal() const {
    if (side_ == OptionSide::source) return "write {{name}} for a property, or use the step `poll`";
    return endpoint_.component->path_is_code
               ? "choose among written targets with `choice`"
               : "use toD for a target that depends on the message, or {{name}} for a property";
  }

  // Such a value can be a password, which contains ${ by chance.
  bool is_only_from_property(const OptionText& option) const {
    const EndpointMention& written = endpoint_.mention;
    for (const OptionText& one : written.parameters)
      if (same_option(one.name, option.name))
        return one.text.contains("{{") && !has_simple_function(one.text);
    return written.uri.contains(option.name + "=") && !has_simple_function(written.uri);
  }

  void check_literal(const OptionText& option, const OptionSpec* declared) {
    if (endpoint_.mention.computed || option.is_expression || option.data) return;
    if (!has_simple_function(option.text) &&
        std::ranges::none_of(option.values, has_simple_function))
      return;
    if (!(declared && declared->path) && is_only_from_property(option)) return;
    out_.add({Severity::warning, code_of(Guess::literal_text), option.where,
              "${...} is not filled in here: '" + option.name + "' is used as it is written",
              cure_for_literal(), declared && declared->secret});
  }

  void check_side(const OptionText& option, const OptionSpec& declared) {
    const ConfigSpec& spec = *endpoint_.spec;
    const OptionSide other = side_ == OptionSide::source ? OptionSide::target : OptionSide::source;
    if (!spec.consumes || !spec.produces || side_of(spec, declared) != other ||
        is_on_other_side_too(option))
      return;
    out_.warning(code_of(Guess::other_side), option.where,
                 "'" + option.name + "' is an option of the " + side_name(other) + " of " +
                     spec.name + ", and does nothing on a " + side_name(side_),
                 std::string("move it to the ") +
                     (other == OptionSide::source ? "`from` that reads" : "`to` that sends") +
                     " these messages, or remove it");
  }

  void check_need(const OptionText& option, const UsageRules::Need& need) {
    if (need.side != side_ || std::ranges::count(need.options, option.name) == 0) return;
    for (const std::string& setting : need.settings)
      if (has_setting(endpoint_, setting)) return;
    if (endpoint_.declared(option.name)->side == OptionSide::both && is_on_other_side_too(option))
      return;
    out_.warning(code_of(Guess::no_effect), option.where,
                 "'" + option.name + "' works only with " + need.settings.front(),
                 "add " + need.settings.front() + ", or remove " + option.name);
  }

  void check_conflict(const OptionText& option, const UsageRules::Conflict& conflict) {
    if (conflict.option != option.name) return;
    for (const WrittenEndpoint& other : all_)
      if (other.mention.side == OptionSide::target && has_same_path(other) &&
          has_setting(other, conflict.setting))
        out_.warning(code_of({Guess::unsafe_combination, "conflicting-options"}), option.where,
                     conflict.what, conflict.cure);
  }

  const WrittenEndpoint& endpoint_;
  OptionSide side_;
  std::span<const WrittenEndpoint> all_;
  Diagnostics& out_;
};

// Follows the name of a file through a route and those that it hands the message to.
class ReusedNames {
 public:
  ReusedNames(const UsageRules::ReusedName& rule, std::span<const WrittenEndpoint> all,
              BuildContext& context, Diagnostics& out)
      : rule_(rule), all_(all), context_(context), out_(out) {}

  // NOLINTNEXTLINE(misc-no-recursion): once for each route
  void check(const RouteSpec& route, std::set<std::string> names) {
    if (!seen_.insert(&route).second) return;
    for (const StepSpec* const step : enabled_nodes(route.steps)) {
      if (const RouteSpec* const next = called_by(*step)) check(*next, names);
      const OptionText* const key = step->find("expression");
      if (!key) continue;
      const StepTraits traits = traits_of(*step, context_.registry());
      // A copy of a name is a name, and a header that is overwritten is none.
      if (traits.role == StepRole::sets_value && reads_only(*key, names, context_))
        names.insert(ascii_lower(step->text("name")));
      else if (traits.role == StepRole::sets_value)
        names.erase(ascii_lower(step->text("name")));
      if (!traits.marks_duplicates || step->text("skipDuplicate") == "false" ||
          !reads_only(*key, names, context_))
        continue;
      out_.warning(code_of({Guess::unsafe_combination, "name-as-key"}), key->where,
                   "this key is the name alone: new content under a known name counts as a "
                   "duplicate, and the source deletes or moves it unprocessed",
                   "write the key in `simple`, and add ${header." + rule_.version + "} to it");
    }
  }

 private:
  const RouteSpec* called_by(const StepSpec& step) const {
    const OptionText* const uri = step.find("uri");
    const ComponentInfo* const component =
        uri ? context_.registry().component_of(uri->text) : nullptr;
    if (!component || !component->stays_in_process()) return nullptr;
    const std::string path = resolved_target(step, context_).path;
    const auto source = std::ranges::find_if(all_, [&](const WrittenEndpoint& one) {
      return one.mention.starts && one.component == component && one.path == path;
    });
    return source == all_.end() ? nullptr : source->mention.starts;
  }

  const UsageRules::ReusedName& rule_;
  std::span<const WrittenEndpoint> all_;
  BuildContext& context_;
  Diagnostics& out_;
  std::set<const RouteSpec*> seen_;
};

}  // namespace

void check_endpoint_usage(std::span<const WrittenEndpoint> endpoints, Diagnostics& out) {
  for (const WrittenEndpoint& endpoint : endpoints) {
    EndpointUsage usage(endpoint, endpoints, out);
    for (const OptionText& option : endpoint.own) usage.check(option);
  }
}

void check_forgetful_target(const WrittenEndpoint& target, BuildContext& context,
                            Diagnostics& out) {
  if (!target.rules || target.rules->keeping_options.empty() ||
      target.mention.side != OptionSide::target)
    return;
  const auto is_written = [&](const OptionText& option) {
    return std::ranges::contains(target.rules->keeping_options, option.name);
  };
  if (std::ranges::any_of(target.all, is_written)) return;
  const RouteGraph& graph = RouteGraph::of(context);
  const std::string source = target.component->scheme + ":" + target.path;
  const auto ends_there = [&](const RouteGraph::Call& call) {
    return call.kind == RouteGraph::Call::Kind::written &&
           call.source.substr(0, call.source.find('?')) == source && call.position.last &&
           !call.tapped;
  };
  for (const auto& [id, route] : graph.routes()) {
    if (!route.keeps_messages) continue;
    for (const auto& [reached, upstream] : graph.reach(id, false)) {
      const RouteGraph::Route& one = graph.routes().at(reached);
      if (std::ranges::any_of(graph.calls().first(one.calls.end).subspan(one.body), ends_there))
        return out.error("E0516", target.mention.where,
                         "a message of " + route.uri +
                             " would count as delivered although nobody listens to " + source,
                         target.rules->keeping_cure);
    }
  }
}

void check_row_order(const WrittenEndpoint& source, const std::string& id, BuildContext& context,
                     Diagnostics& out) {
  if (!source.rules || source.rules->row_order.settings.empty()) return;
  const UsageRules::RowOrder& rule = source.rules->row_order;
  if (std::ranges::any_of(rule.settings, std::bind_front(has_setting, std::cref(source)))) return;
  const auto writes = [](const RouteGraph::Call& call) {
    const auto* const user =
        call.producer ? interface_of<sql::UsesTables>(*call.producer) : nullptr;
    return user && !user->table_use().is_own && !call.producer->only_reads();
  };
  const RouteGraph& graph = RouteGraph::of(context);
  for (const auto& [reached, upstream] : graph.reach(id, false)) {
    const RouteGraph::Route& route = graph.routes().at(reached);
    if (std::ranges::any_of(graph.calls().first(route.calls.end).subspan(route.body), writes))
      return out.warning(code_of(Guess::overtaking_rows), source.mention.where, rule.what,
                         rule.cure);
  }
}

void check_reused_names(const WrittenEndpoint& source, std::span<const WrittenEndpoint> all,
                        BuildContext& context, Diagnostics& out) {
  if (!source.mention.starts || !source.rules) return;
  const UsageRules::ReusedName& rule = source.rules->reused_name;
  const auto is_set = [&](const std::string& setting) { return has_setting(source, setting); };
  if (std::ranges::none_of(rule.settings, is_set)) return;
  std::set<std::string> names;
  for (const std::string& name : rule.names) names.insert(ascii_lower(name));
  ReusedNames(rule, all, context, out).check(*source.mention.starts, std::move(names));
}

}  // namespace drom

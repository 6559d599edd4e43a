#include "spi/placement.hpp"

#include <algorithm>

#include "drom/config/language.hpp"
#include "drom/spi/thread_safe.hpp"
#include "expr/variables.hpp"
#include "spi/load/option_reads.hpp"
#include "spi/route_graph.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

std::string file_and_line(const Location& where) {
  if (!where.file) return {};
  return *where.file + (where.line > 0 ? ":" + std::to_string(where.line) : "");
}

std::string title_of(PartKind kind, std::string_view name) {
  if (kind == PartKind::bean) return "the C++ bean '" + std::string(name) + "'";
  if (kind == PartKind::function) return "the C++ function '" + std::string(name) + "'";
  return std::string(name);
}

}  // namespace

Placement& Placement::of(Lifetime& engine) {
  return engine.shared<Placement>(std::make_shared<Placement>);
}

Placement::Building::Building(BuildContext& context, Kind kind, const std::string& name,
                              const Location& where)
    : placement_(of(context)), context_(context) {
  if (!placement_.recording_) return;
  problems_ = context.diagnostics().items().size();
  placement_.uses(kind, name);
  placement_.frames_.push_back({{kind, name}, file_and_line(where)});
}

Placement::Building::~Building() {
  if (!placement_.recording_) return;
  const std::vector<Diagnostic>& items = context_.diagnostics().items();
  for (size_t i = problems_; i < items.size(); ++i)
    if (items[i].severity == Severity::error) placement_.current().failed = true;
  placement_.frames_.pop_back();
}

void Placement::begin(Seat seat, std::shared_ptr<const Plan> plan) {
  seat_ = std::move(seat);
  plan_ = std::move(plan);
  recording_ = true;
}

void Placement::set_place(const Location& where) {
  if (recording_) frames_.back().where = file_and_line(where);
}

void Placement::limit(size_t threads, std::string because) {
  threads = std::max<size_t>(threads, 1);
  if (recording_ && threads < current().limit.threads)
    current().limit = {threads, std::move(because), frames_.back().where};
}

void Placement::uses(Kind kind, std::string_view name) {
  if (recording_) current().uses.emplace(Id(kind, name), frames_.back().where);
}

void Placement::shares_source() {
  if (recording_) current().shares_source = true;
}

bool Placement::source_is_shared() const {
  const auto part = parts_.find(frames_.back().id);
  return part != parts_.end() && part->second.shares_source;
}

void Placement::calls(std::string source, bool prefix) {
  if (recording_) current().calls.emplace(std::move(source), prefix);
}

void Placement::sends_to(const std::string& uri, const std::vector<OptionText>& parameters) const {
  if (recording_) try_target(uri, parameters);
}

void Placement::pin_route(std::string id, std::string because) {
  if (recording_) pinned_routes_.emplace(std::move(id), Limit{1, std::move(because), ""});
}

std::string Placement::numbered(std::string_view route) {
  const std::string name(route);
  return name + "/" + std::to_string(++numbers_[name]);
}

void Placement::uses(const Registry& registry, PartKind kind, std::string_view name) {
  if (!recording_ || name.empty()) return;
  if (kind == PartKind::bean) uses(Kind::bean, name);
  if (!registry.allows_copies(kind, name)) pin(title_of(kind, name));
  if (kind != PartKind::function && !registry.is_per_thread(kind, name))
    current().only_at_home = true;
}

void Placement::evaluates(const Registry& registry, std::string_view language,
                          std::string_view text, const Reads& reads) {
  if (!recording_) return;
  const bool plugin = registry.languages().plugin(language) != nullptr;
  if (plugin) uses(registry, PartKind::bean, bean_name(text));  // as in `ref`
  uses(registry, PartKind::language, language);
  note_variables(reads);
}

// The names of variables can be computed. A part that might write a shared one pins itself, and
// also those that might read one. Without a writer, all shards see the same defaults.
void Placement::note_variables(const Reads& reads) {
  const bool named = std::ranges::any_of(reads.variables.known, is_shared_variable);
  if (named || reads.sets_shared_variables) {
    variables_change_ = true;
    pin(named ? "a shared variable" : "a script that can set a shared variable");
  } else if (reads.shared_variables && !current().if_variables_change) {
    current().if_variables_change =
        Limit{1, "an expression that can read a shared variable", frames_.back().where};
  }
}

void Placement::inspect(const StepSpec& node, BuildContext& context) {
  if (!recording_) return;
  if (node.function && !is_thread_safe(node.function)) pin("a C++ function");
  for (const std::vector<OptionText>* const list : {&node.options, &node.parameters}) {
    for (const OptionText& option : *list) {
      if (option.name == "id" || option.name == "description" || option.name == "note") continue;
      if (option.expression.native) pin("a C++ expression");
      if (!option.is_expression) note_variables(option_reads(option, context));
      const bool names_variable =
          option.name.contains("ariable") ||
          (node.name.contains("ariable") && (option.name == "name" || option.name == "toName"));
      if (!names_variable || option.is_expression || !resolved_text(option, context).contains('{'))
        continue;
      variables_change_ = true;
      pin("a computed name of a variable");
    }
  }
  for (const StepSpec& clause : node.clauses) inspect(clause, context);
}

bool Placement::runs(Kind kind, const std::string& name) const {
  return seat_.home() || kind == Kind::engine || seat_.index < share(kind, name).count;
}

bool Placement::runs_here() const {
  return !recording_ || runs(frames_.back().id.first, frames_.back().id.second);
}

ShardShare Placement::share(Kind kind, const std::string& name) const {
  if (!plan_) return {};
  const auto found = plan_->threads.find({kind, name});
  return {seat_.index, found == plan_->threads.end() ? 1 : found->second};
}

// Each part with the place in a route that leads to it.
std::map<Placement::Id, std::string> Placement::reach(const Id& route, bool through_routes) const {
  std::map<Id, std::string> out = {{route, ""}};
  for (std::vector<Id> open = {route}; !open.empty();) {
    const auto part = parts_.find(open.back());
    open.pop_back();
    if (part == parts_.end()) continue;
    for (const auto& [id, where] : part->second.uses) {
      if (id.first == Kind::route && !through_routes) continue;
      if (out.emplace(id, where.empty() ? out.at(part->first) : where).second) open.push_back(id);
    }
  }
  return out;
}

// Turns what is known only with all routes into uses and limits.
void Placement::link(const RouteGraph& graph) {
  for (auto& [id, part] : parts_) {
    if (variables_change_ && part.if_variables_change && part.limit.threads > 1)
      part.limit = *part.if_variables_change;
    for (const auto& [source, prefix] : part.calls) {
      for (const RouteGraph::Route* const route : graph.consumers(source))
        if (route->is_inline) part.uses.emplace(Id(Kind::route, route->id), "");
      if (!prefix) continue;
      for (const auto& [name, route] : graph.routes())
        if (route.is_inline && route.source.starts_with(source))
          part.uses.emplace(Id(Kind::route, name), "");
    }
  }
  const auto pin_now = [this](const std::string& route, const Limit& limit) {
    Limit& own = parts_[{Kind::route, route}].limit;
    if (own.threads > 1) own = limit;
  };
  for (const auto& [id, limit] : pinned_routes_) {
    if (!id.empty() && graph.routes().contains(id)) {
      pin_now(id, limit);
    } else {
      for (const auto& [name, route] : graph.routes()) pin_now(name, limit);
    }
  }
  // Stored names of a called route depend on its callers, and other shards see this one in part.
  const auto only_at_home = [this](const auto& entry) { return parts_[entry.first].only_at_home; };
  for (const auto& [name, route] : graph.routes()) {
    if (name.empty() || std::ranges::none_of(reach({Kind::route, name}, false), only_at_home))
      continue;
    for (const auto& [id, where] : reach({Kind::route, name}, true))
      if (id.first == Kind::route)
        pin_now(id.second, {1, "the C++ parts of the route '" + name + "'", ""});
  }
}

std::shared_ptr<const Placement::Plan> Placement::decide(const RouteGraph& graph, size_t threads) {
  recording_ = false;
  link(graph);
  const auto plan = std::make_shared<Plan>();
  for (const std::string& route : sources_) {
    const std::map<Id, std::string> reached = reach({Kind::route, route}, true);
    Limit limit{.threads = threads};
    for (const auto& [id, where] : reached) {
      const Limit& own = parts_[id].limit;
      const bool is_source = id == Id(Kind::route, route);
      if (own.threads > limit.threads || own.threads >= threads) continue;
      if (own.threads == limit.threads && !is_source) continue;
      limit = own;
      if (limit.where.empty()) limit.where = where;
    }
    plan->shards = std::max(plan->shards, limit.threads);
    for (const auto& [id, where] : reached)
      if (limit.threads > 1) plan->threads[id] = std::max(plan->threads[id], limit.threads);
    plan->routes.emplace_back(route, std::move(limit));
  }
  parts_.clear();
  return plan_ = plan;
}

bool Placement::finish() {
  recording_ = false;
  return std::ranges::none_of(std::exchange(parts_, {}), [this](const auto& entry) {
    const auto& [kind, name] = entry.first;
    return entry.second.failed && kind != Kind::engine && runs(kind, name);
  });
}

}  // namespace drom

#include "engine/context.hpp"

#include <algorithm>

#include "engine/around/arounds.hpp"
#include "engine/catalog/catalog_names.hpp"
#include "engine/checks/written.hpp"
#include "engine/engine_properties.hpp"
#include "resilience/guarded_endpoint.hpp"
#include "spi/load/call_sites.hpp"
#include "spi/load/run_services.hpp"
#include "spi/placement.hpp"
#include "spi/trace/places.hpp"

namespace drom {

EngineContext::EngineContext(Services services, std::vector<std::string> stub_schemes)
    : s_(services),
      star_stubs_more_(std::ranges::count(stub_schemes, "*") > 0 &&
                       std::ranges::count(stub_schemes, catalog::kMissingOnly) == 0),
      endpoints_(*this, std::move(stub_schemes)),
      planner_(*this, s_.counters, s_.stop),
      arounds_(std::make_unique<Arounds>(*this)) {
  Placement::of(*this);  // first, so that it is destroyed last
  if (const auto* const known = dynamic_cast<const EngineProperties*>(&s_.properties))
    Places::of(*this).mask = std::bind_front(&EngineProperties::masked_label, known);
  RunServices::of(*this) = {
      .stopping = [this] { return s_.stop.stopping(); },
      .make_endpoint = std::bind_front(&EndpointTable::dynamic_endpoint, &endpoints_)};
  // Lets steps find the counters. The engine owns them.
  shared<Counters>(
      [this] { return std::shared_ptr<Counters>(std::shared_ptr<void>(), &s_.counters); });
}

EngineContext::~EngineContext() {
  arounds_.reset();
  endpoints_.clear();
  while (!shared_.empty()) shared_.pop_back();
}

void EngineContext::begin_unit(Unit unit) {
  BuildPlace inside = place();
  if (unit == Unit::none) {
    inside.unit = nullptr;
  } else if (unit == Unit::own || !inside.unit) {
    inside.unit = std::make_shared<std::string>();
  }
  places_.push_back(std::move(inside));
}

Producer* EngineContext::producer(const std::string& uri, const std::vector<OptionText>& parameters,
                                  const Location& where) {
  if (!place().diagnostics) FixedTargets::of(*this).all.push_back({uri, parameters, where});
  Producer* const found = endpoints_.producer(uri, parameters, where);
  if (!found) return nullptr;
  if (found->only_reads())
    reads(found->data_source(), where);
  else
    joins(found->data_source(), where);
  std::optional<CallSites::Uncertain> can_be_refused;
  if (note_guarded_send(*found, where, *this)) can_be_refused.emplace(*this);
  Endpoint& target = *endpoint(uri, parameters, where);
  // An endpoint that is computed, or only tried, exists on some shards only.
  Producer& observed = place().diagnostics ? *found : endpoints_.observed(*found, target, where);
  Producer* const wrapped = arounds_->wrap(observed, uri, parameters);
  CallSites& sites = CallSites::of(*this);
  const size_t call = sites.next();
  RouteGraph::add_call(*this, {.source = target.source(), .producer = wrapped});
  if (!route_id().empty()) sites.add_block(*wrapped, call);
  return wrapped;
}

Result<DynamicTarget> EngineContext::dynamic_target(const std::string& uri, UriAuthor author) {
  Result<DynamicTarget> target = endpoints_.dynamic_target(uri, author);
  if (target) arounds_->wrap(*target, uri);
  return target;
}

void EngineContext::joins(const std::string& data_source, const Location& where) {
  RouteGraph::Route& route = RouteGraph::current(*this);
  if (!data_source.empty() && (in_unit() || route.is_inline)) route.writes.insert(data_source);
  reads(data_source, where);
}

void EngineContext::reads(const std::string& data_source, const Location& where) {
  if (!in_unit() || data_source.empty()) return;
  std::string& joined = *place().unit;
  if (joined.empty()) joined = data_source;
  if (joined == data_source) return;
  diagnostics().error("E0507", where,
                      "the transaction belongs to data source '" + joined +
                          "' and cannot include '" + data_source + "' as well",
                      "two databases cannot commit together: keep the steps of one transacted "
                      "block on one data source and reach the other through an outbox");
}

void EngineContext::on_start(std::string name, std::function<async<Result<void>>()> work) {
  if (!Placement::of(*this).runs_here()) return;
  (place().bean ? bean_starts_ : starts_).push_back(Hook{std::move(name), std::move(work)});
}

void EngineContext::on_stop(std::string name, std::function<async<>()> work) {
  stops_.push_back(StopHook{std::move(name), std::move(work)});
}

std::shared_ptr<void>& EngineContext::shared_slot(std::type_index type) {
  for (auto& [known, object] : shared_)
    if (known == type) return object;
  return shared_.emplace_back(type, nullptr).second;
}

}  // namespace drom

#include "saga/plan/targets.hpp"

#include "config/secrets.hpp"
#include "spi/call_id.hpp"
#include "spi/load/call_sites.hpp"
#include "spi/load/run_services.hpp"

namespace drom::saga {

bool Targets::is_route(const std::string& uri) const {
  const ComponentInfo* const component =
      context_.registry().component(uri.substr(0, uri.find(':')));
  return component && component->calls_route;
}

std::string Targets::add(const std::string& place, const std::string& uri, AsyncProcessor* target) {
  if (!target) return {};
  known_[place] = target;
  if (!uri.empty()) shown_[place] = mask_secrets(uri.substr(0, uri.find('?')));
  if (!is_route(uri)) return place;
  known_[uri] = target;
  return uri;
}

std::string Targets::shown(const std::string& key) const {
  const auto found = shown_.find(key);
  return found == shown_.end() ? key : found->second;
}

std::vector<const AsyncProcessor*> Targets::actions(const Definition& definition,
                                                    size_t count) const {
  std::vector<const AsyncProcessor*> out;
  for (size_t i = 0; i < count; ++i)
    if (const auto found = known_.find(definition.steps[i].target(Call::action));
        found != known_.end())
      out.push_back(found->second);
  return out;
}

void Targets::pass_ids(Exchange& first, const Scope& scope, const Definition& definition) const {
  store_saga_ids(first, scope, CallSites::of(context_),
                 actions(definition, definition.steps.size()));
}

bool Targets::adopt(const std::string& uri) {
  if (!is_route(uri)) return false;
  // An endpoint of its own, because verify() finds a missing route only after make_producer().
  Result<std::unique_ptr<Endpoint>> endpoint =
      RunServices::of(context_).make_endpoint(uri, UriAuthor::message);
  if (!endpoint) return false;
  Result<std::unique_ptr<Producer>> producer = (*endpoint)->make_producer();
  if (!producer || !(*endpoint)->verify()) return false;
  known_[uri] = producer->get();
  adopted_.push_back({std::move(*endpoint), std::move(*producer), nullptr, uri});
  return true;
}

Result<void> Targets::check(const Definition& definition) {
  for (const StepText& step : definition.steps)
    for (const std::string& key : step.targets)
      if (!key.empty() && !finds(key))
        return Error(ErrorKind::config,
                     "its step '" + step.name + "' needs '" + key + "', which these routes lack",
                     "keep that target until `drom saga status` shows no such open saga, or end "
                     "them with `drom saga abandon`");
  return {};
}

}  // namespace drom::saga

#include "resilience/policies.hpp"

#include "resilience/policy.hpp"
#include "spi/placement.hpp"
#include "spi/route_graph.hpp"
#include "spi/step_support.hpp"

namespace drom {

Policies& Policies::of(BuildContext& context) {
  return context.shared<Policies>([&] { return std::make_shared<Policies>(context); });
}

Result<void> Policies::add(const std::string& name, PolicyOptions options) {
  if (name == kNone || named_.contains(name))
    return Error(
        ErrorKind::config,
        name == kNone ? "`resilience: none` means no policy" : "another policy has this name",
        "choose another name");
  if (options.last_good_key) Placement::of(context_).pin("lastGood of the policy '" + name + "'");
  named_[name] = std::make_shared<Policy>(name, Policy::Of::bean, std::move(options), context_);
  return {};
}

void Policies::link() {
  read_standard();
  for (const auto& [name, policy] : named_) {
    const std::string& uri = policy->options().fallback_uri;
    const Location& where = policy->options().fallback_where;
    if (uri.empty()) continue;
    const Placement::Building building(context_, Placement::Kind::bean, name, where);
    const ComponentInfo* const component =
        context_.registry().component(uri.substr(0, uri.find(':')));
    if (!component || !component->calls_route) {
      context_.diagnostics().error(
          "E0505", where, "the fallback of " + policy->title() + " is no route",
          "write `direct:NAME`, and send to other targets from that route");
    } else if (Producer* const route = context_.producer(uri, {}, where)) {
      policy->fallback() = {route, context_.endpoint(uri, {}, where)->source()};
    }
  }
  if (standard_ || !named_.empty()) publish();
}

void Policies::read_standard() {
  const std::string value =
      resolved_property(context_.properties(), kStandardProperty).value_or("false");
  if (iequals(value, "false")) return;
  Diagnostics& problems = context_.diagnostics();
  if (iequals(value, "true")) {
    const Config defaults =
        Config::validate(policy_spec(), {}, {}, context_.properties(), problems);
    standard_ = std::make_shared<PolicyOptions>(read_policy_options(defaults, problems));
  } else if (const Result<std::shared_ptr<Policy>> model = named(value)) {
    model_ = model->get();
    standard_ = std::make_shared<PolicyOptions>(model_->options());
  } else {
    problems.error("E0212", {}, std::string(kStandardProperty) + " is '" + value + "'",
                   "write true, false or the name of a bean of the type drom.resilience");
  }
}

void Policies::publish() {
  SampleBoard& board = SampleBoard::of(context_);
  const auto read = [this](Samples& out, const Labels&, int) {
    for (const ByName* const group : {&named_, &by_service_})
      for (const auto& [name, policy] : *group) policy->read(out);
  };
  const auto why_not_ready = [this] {
    std::string why;
    for (const ByName* const group : {&named_, &by_service_})
      for (const auto& [name, policy] : *group)
        if (why.empty() && policy->options().unready_when_open) why = policy->why_not_ready();
    return why;
  };
  board.add(this, {.read = read, .health_name = "resilience", .why_not_ready = why_not_ready});
}

Result<std::shared_ptr<Policy>> Policies::named(std::string_view reference) const {
  const std::string name(bean_name(reference));
  Placement::of(context_).uses(Placement::Kind::bean, name);
  if (const auto found = named_.find(name); found != named_.end()) return found->second;
  std::vector<std::string> names;
  for (const auto& [known, policy] : named_) names.push_back(known);
  const std::string hint = did_you_mean(name, names);
  return Error(ErrorKind::config, "there is no resilience policy '" + name + "'",
               hint.empty() ? "declare a bean of the type drom.resilience" : hint,
               LoadCause::absent);
}

std::shared_ptr<Policy> Policies::standard_for(const std::string& service) {
  if (const auto found = by_service_.find(service); found != by_service_.end())
    return found->second;
  // Computed URIs can name any number of services.
  if (by_service_.size() >= sweep_at_) {
    std::erase_if(by_service_, [](const auto& entry) {
      return entry.second.use_count() == 1 && !entry.second->breaker().forced();
    });
    sweep_at_ = by_service_.size() + kServicesKept;
  }
  const auto made = std::make_shared<Policy>(service, Policy::Of::service, *standard_, context_);
  if (model_) made->fallback() = model_->fallback();
  return by_service_[service] = made;
}

void Policies::note_use(Policy& policy, Use use, const Location& where) {
  const RouteGraph::Route& route = RouteGraph::current(context_);
  if (policy.fallback().route)
    RouteGraph::add_call(context_, {RouteGraph::Call::Kind::fallback, policy.fallback().source});
  const PolicyOptions& options = policy.options();
  const bool retries = options.retry.retries_max > 0 && (use.remote || options.repeatable);
  if (retries && use.redelivered && route.errors && route.errors->redelivers())
    context_.diagnostics().warning(
        "E0570", where,
        "the route redelivers around " + policy.title() + ", so each redelivery makes up to " +
            std::to_string(options.retry.retries_max + 1) + " attempts",
        "keep one of the two: maximumRedeliveries, or maxRetries of the policy");
  if (!retries && options.asks_for_retries)
    context_.diagnostics().warning(
        "E0511", where,
        policy.title() +
            " retries nothing here: it cannot tell whether this call can be made twice",
        "set `repeatable: true` in the policy if it can");
}

void Policies::place_standard() const {
  if (model_) Placement::of(context_).uses(Placement::Kind::bean, model_->name());
}

void Policies::note_standard_use(const Location& where) {
  place_standard();
  if (model_) return note_use(*model_, {.remote = true}, where);
  Policy any("standard", Policy::Of::service, *standard_, context_);
  note_use(any, {.remote = true}, where);
}

void register_resilience(Registry& registry) {
  const auto make = [](const std::string& name, const Config& config, BuildContext& context) {
    return Policies::of(context).add(name, read_policy_options(config, context.diagnostics()));
  };
  registry.add(
      BeanInfo{.type = "drom.resilience", .spec = policy_spec, .make = make, .aliases = {}});
  registry.allow_copies(PartKind::bean_type, "drom.resilience");
}

}  // namespace drom

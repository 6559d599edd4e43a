#include "resilience/guarded_endpoint.hpp"

#include "resilience/follow_up.hpp"
#include "resilience/policies.hpp"
#include "rt/outside.hpp"
#include "spi/capabilities.hpp"
#include "spi/placement.hpp"

namespace drom {
namespace {

Error two_retries(const std::string& policy) {
  return Error(
      ErrorKind::config,
      "maxRetries stands beside " +
          (policy.empty() ? "the standard resilience policy" : "the policy '" + policy + "'") +
          ", which would multiply the attempts",
      "set maxRetries in a policy, or write `resilience: none`");
}

// A cache can drop a producer while a late attempt uses it. The last such attempt closes it.
class SharedProducer final : public AsyncProcessor {
 public:
  SharedProducer(std::shared_ptr<Endpoint> endpoint, std::unique_ptr<Producer> producer)
      : endpoint_(std::move(endpoint)), producer_(std::move(producer)) {}

  Producer& producer() const { return *producer_; }
  bool takes_streams() const override { return producer_->takes_streams(); }
  async<> run(Batch& batch, Scope& scope) override {
    {
      const Counted running(running_);
      co_await producer_->run(batch, scope);
    }
    if (closing_) co_await close();
  }
  async<> close() {
    closing_ = running_ > 0;
    if (!closing_) co_await producer_->close();
  }

 private:
  std::shared_ptr<Endpoint> endpoint_;
  std::unique_ptr<Producer> producer_;
  size_t running_ = 0;
  bool closing_ = false;
};

class GuardedProducer final : public ForwardingProducer {
 public:
  GuardedProducer(std::shared_ptr<Policy> policy, SharedProducer& shared, Guarded::Target target)
      : ForwardingProducer(shared.producer()),
        policy_(std::move(policy)),
        shared_(shared),
        guarded_(*policy_, std::move(target)) {}

  // Not a coroutine: the common case costs no frame of its own.
  async<> run(Batch& batch, Scope& scope) override {
    if (batch.size() == 1 && batch.front().running()) return guarded_.call(batch.front(), scope);
    return run_each(batch, scope);
  }
  SendTraits traits() const override {
    SendTraits out = inner_->traits();
    out.delivery_aware = out.guarded = true;
    out.written_timeout = std::max(out.written_timeout, policy_->options().written_timeout);
    return out;
  }
  const Guarded& guarded() const { return guarded_; }
  async<> close() override { return shared_.close(); }
  // A retry would let later messages overtake.
  bool takes_batches() const override { return false; }
  bool pipelines() const override { return false; }
  bool takes_streams() const override {
    const ExpressionPtr& key = policy_->options().last_good_key;
    return guarded_.target().bounded && inner_->takes_streams() && (!key || !key->reads_body());
  }

 private:
  async<> run_each(Batch& batch, Scope& scope) {
    for (Exchange& exchange : batch)
      if (exchange.running()) co_await guarded_.call(exchange, scope);
  }

  std::shared_ptr<Policy> policy_;
  SharedProducer& shared_;  // the target owns it
  Guarded guarded_;
};

class GuardedEndpoint final : public ForwardingEndpoint {
 public:
  GuardedEndpoint(std::unique_ptr<Endpoint> inner, PolicyChoice choice, std::string id,
                  Policies& policies)
      : ForwardingEndpoint(std::move(inner)),
        choice_(std::move(choice)),
        id_(std::move(id)),
        policies_(policies) {}

  Result<std::unique_ptr<Producer>> make_producer() override {
    Result<std::unique_ptr<Producer>> made = inner_->make_producer();
    if (!made) return made;
    Producer& producer = **made;
    auto* const remote = interface_of<RemoteCall>(producer);
    if (standard() && !remote) return made;
    if (choice_.own_retries) return two_retries(choice_.name);
    std::shared_ptr<Policy> policy =
        standard() ? policies_.standard_for(remote->service()) : *policies_.named(choice_.name);
    if (policy->options().last_good_key && producer.defers_in_transaction())
      return Error(ErrorKind::config,
                   uri() + " gives no reply, so lastGood would hide a lost message",
                   "name a policy without lastGood");
    if (auto* const more = interface_of<FollowsUp>(producer)) more->guard_with(policy, standard());
    const auto shared = std::make_shared<SharedProducer>(inner_, std::move(*made));
    Guarded::Target target{shared, id_,       uri(), dynamic_cast<BoundedCall*>(&producer),
                           remote, standard()};
    *made = std::make_unique<GuardedProducer>(std::move(policy), *shared, std::move(target));
    return made;
  }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    if (standard()) return inner_->make_consumer();
    return Error(ErrorKind::config, "a source takes no resilience policy",
                 "name it at the targets of the route");
  }
  std::unique_ptr<InlineConsumer> make_inline_consumer() override {
    return standard() ? inner_->make_inline_consumer() : nullptr;
  }

 private:
  bool standard() const { return choice_.name.empty(); }

  PolicyChoice choice_;
  std::string id_;
  Policies& policies_;
};

// A computed URI has no producer yet. Those that are a RemoteCall take an idempotency key.
bool can_be_remote(const std::string& scheme, BuildContext& context) {
  const ComponentInfo* const component = context.registry().component(scheme);
  if (!component) return true;
  const ConfigSpec spec = component->spec();
  return std::ranges::count(spec.options, "idempotencyKey", &OptionSpec::name) > 0;
}

bool can_apply(const PolicyChoice& choice, const Policies& policies) {
  return choice.name.empty() ? policies.has_standard() : choice.name != Policies::kNone;
}

}  // namespace

Result<std::unique_ptr<Endpoint>> guard_endpoint(std::unique_ptr<Endpoint> endpoint,
                                                 const PolicyChoice& choice, std::string id,
                                                 BuildContext& context) {
  Policies& policies = Policies::of(context);
  if (!can_apply(choice, policies)) return endpoint;
  if (choice.name.empty() && Placement::of(context).recording()) {
    const std::string uri = endpoint->uri();
    if (can_be_remote(uri.substr(0, uri.find(':')), context)) policies.place_standard();
  }
  if (!choice.name.empty()) {
    if (const auto policy = policies.named(choice.name); !policy) return policy.error();
    if (choice.own_retries) return two_retries(choice.name);
  }
  return std::unique_ptr<Endpoint>(
      std::make_unique<GuardedEndpoint>(std::move(endpoint), choice, std::move(id), policies));
}

bool stays_a_parameter(const std::string& name, const Location& where, BuildContext& context) {
  if (name.empty() || name == Policies::kNone || !Policies::of(context).empty()) return false;
  context.diagnostics().warning(
      "E0511", where, "no resilience policy is declared, so `resilience` is an ordinary parameter",
      "declare a bean of the type drom.resilience if a policy is meant");
  return true;
}

bool note_guarded_send(Producer& producer, const Location& where, BuildContext& context) {
  const auto* const found = interface_of<GuardedProducer>(producer);
  if (found)
    Policies::of(context).note_use(found->guarded().policy(),
                                   {.remote = found->guarded().target().remote != nullptr}, where);
  return found != nullptr;
}

void check_computed_send(const std::string& scheme, const PolicyChoice& choice,
                         const Location& where, BuildContext& context) {
  Policies& policies = Policies::of(context);
  if (!can_apply(choice, policies) || choice.name.contains("${")) return;
  const auto report = [&](const Error& error) {
    context.diagnostics().error("E0402", where, error);
  };
  if (stays_a_parameter(choice.name, where, context)) return;
  const bool remote = can_be_remote(scheme, context);
  if (choice.name.empty() && !remote) return;
  if (choice.own_retries) return report(two_retries(choice.name));
  if (choice.name.empty()) return policies.note_standard_use(where);
  const Result<std::shared_ptr<Policy>> policy = policies.named(choice.name);
  if (!policy) return report(policy.error());
  policies.note_use(**policy, {.remote = remote}, where);
}

}  // namespace drom

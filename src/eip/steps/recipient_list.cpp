// Recipient List: sends a copy of the message to each endpoint that an expression names, and merges
// the replies. Which endpoints are allowed: dynamic_targets.hpp. Errors: fan_out.hpp.
#include "eip/fan_out.hpp"
#include "eip/send/dynamic_targets.hpp"
#include "eip/send/send.hpp"
#include "model/attachment.hpp"
#include "spi/call_id.hpp"
#include "spi/trace/trail.hpp"

namespace drom {
namespace {

struct Recipient {
  std::string uri;  // without credentials and options
  ProducerLease producer;
  std::string place;  // in the list
  std::string name;   // of its field in MergeByName
};
using Recipients = std::vector<std::shared_ptr<Recipient>>;

// A step of its own, so that the error policy redelivers to one recipient only.
class SendToRecipient final : public AsyncProcessor {
 public:
  explicit SendToRecipient(BuildContext& context) {
    options_.delivering = Deliveries::add_send(context, {});
  }

  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      const std::shared_ptr<Recipient> recipient = attached<Recipient>(exchange);
      DROM_ASSERT(recipient);
      detach<Recipient>(exchange);  // copies that the endpoint keeps must not hold the lease
      const CallFrame frame(exchange, scope, recipient->place);
      co_await send(exchange, *recipient->producer, options_, scope, recipient->producer);
    }
  }

 private:
  SendOptions options_;
};

class Addressed final : public PartSource {
 public:
  Addressed(const Exchange& original, Recipients recipients, Pipeline& send, const EvalEnv& env)
      : original_(original), recipients_(std::move(recipients)), send_(send), env_(env) {}

  std::optional<size_t> size() const override { return recipients_.size(); }
  AsyncProcessor* next(Exchange& part) override {
    if (next_ == recipients_.size()) return nullptr;
    part = branch_copy(original_, next_, recipients_.size(), env_);
    const std::shared_ptr<Recipient>& recipient = recipients_[next_++];
    part.properties.set("CamelRecipientListEndpoint", recipient->uri);
    note_target(part, recipient->uri);
    attach(part, recipient);
    return &send_;
  }
  std::vector<std::string> names() const override {
    std::vector<std::string> out;
    for (const auto& recipient : recipients_) out.push_back(recipient->name);
    return out;
  }

 private:
  const Exchange& original_;
  Recipients recipients_;
  Pipeline& send_;
  const EvalEnv& env_;
  size_t next_ = 0;
};

class RecipientList final : public AsyncProcessor {
 public:
  RecipientList(std::shared_ptr<DynamicTargets> targets, FanOut fan_out, std::vector<Step> send)
      : targets_(std::move(targets)), fan_out_(std::move(fan_out)), send_(std::move(send)) {}

  async<> run(Batch& batch, Scope& scope) override {
    // The planner names this step after it is made.
    if (send_.steps().front().id.empty()) send_.steps().front().id = scope.step;
    for (Exchange& exchange : batch) {
      Result<void> sent = co_await scatter(exchange, scope);
      if (!sent) exchange.fail(std::move(sent.error()));
    }
  }

 private:
  // Sends nothing unless all recipients are valid.
  async<Result<void>> scatter(Exchange& exchange, Scope& scope) {
    auto targets = targets_->evaluate(exchange, scope.eval());
    if (!targets) co_return std::move(targets.error());
    Recipients recipients;
    for (const DynamicTargets::Target& target : *targets) {
      Result<ProducerLease> producer = co_await targets_->producer(target);
      if (!producer) co_return std::move(producer.error());
      if (!*producer) continue;
      Recipient& recipient = *recipients.emplace_back(std::make_shared<Recipient>());
      recipient.uri = std::string(scheme_of(target.uri)) + "://" + MergeByName::name_of(target.uri);
      recipient.name = target.name.empty() ? MergeByName::name_of(target.uri) : target.name;
      recipient.place = std::to_string(recipients.size());
      recipient.producer = std::move(*producer);
    }
    Addressed parts(exchange, std::move(recipients), send_, scope.env);
    Result<void> named;
    if (fan_out_.rules.by_name) named = MergeByName::check(parts.names());
    if (named) co_await fan_out_.run(exchange, parts, scope);
    co_return named;
  }

  std::shared_ptr<DynamicTargets> targets_;
  FanOut fan_out_;
  Pipeline send_;
};

ConfigSpec recipient_list_spec() {
  ConfigSpec spec;
  spec.name = "recipientList";
  spec.title = "Recipient List";
  spec.doc =
      "Sends a copy of the message to each endpoint that an expression names and merges the "
      "replies, by default by keeping the last. Failures are treated as in multicast.";
  spec.options = {
      {.name = "expression",
       .type = OptionType::expression,
       .doc =
           "The endpoints: a list, or a text that is cut at the delimiter. NAME=URI names the field of a recipient in MergeByName, and so does the key in an object of URIs.",
       .required = true},
      {.name = "delimiter",
       .doc = "Separates the endpoints in a text; `false` leaves the text whole.",
       .fallback = ","},
      {.name = "ignoreInvalidEndpoints",
       .type = OptionType::boolean,
       .doc = "Skips a URI that is not a valid endpoint.",
       .fallback = "false"}};
  DynamicTargets::add_options(spec);
  FanOut::add_options(spec, FanOut::Parts::branches);
  spec.inline_expression = "expression";
  spec.example = "- recipientList:\n    simple: \"log:${header.region},log:audit\"\n";
  return spec;
}

Step make_recipient_list(const StepSpec& spec, const Config& config, BuildContext& context) {
  auto targets = DynamicTargets::make(spec, config,
                                      {.delimiter = config.text("delimiter"),
                                       .ignore_invalid = config.flag("ignoreInvalidEndpoints"),
                                       .named = true},
                                      context);
  std::optional<FanOut> fan_out = FanOut::make(spec, config, FanOut::Parts::branches, context);
  if (!targets || !fan_out) return Step();
  fan_out->rules.keeps_failed_result =
      !fan_out->rules.merge.keeps_original && !fan_out->rules.stop_on_exception;
  std::vector<Step> send;
  send.emplace_back(std::make_unique<SendToRecipient>(context));
  return Step(
      std::make_unique<RecipientList>(std::move(targets), std::move(*fan_out), std::move(send)));
}

}  // namespace

void register_recipient_list_step(Registry& registry) {
  registry.add(StepInfo{
      "recipientList",
      recipient_list_spec,
      make_recipient_list,
      {.lists_targets = true, .delimiter_option = "delimiter", .has_span = true, .copies = true}});
}

}  // namespace drom

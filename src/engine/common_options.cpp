#include "engine/common_options.hpp"

#include <algorithm>

#include "config/option_value.hpp"
#include "spi/attachments/caller.hpp"
#include "spi/capabilities.hpp"
#include "spi/forwarding.hpp"

namespace drom {
namespace {

class PatternProducer final : public ForwardingProducer {
 public:
  PatternProducer(std::unique_ptr<Producer> inner, ExchangePattern pattern)
      : ForwardingProducer(std::move(inner)), pattern_(pattern) {}

  async<> run(Batch& batch, Scope& scope) override {
    std::vector<ExchangePattern> before;
    for (Exchange& exchange : batch) {
      before.push_back(exchange.pattern);
      set_pattern(exchange, pattern_);
    }
    co_await inner_->run(batch, scope);
    for (size_t i = 0; i < batch.size(); ++i) batch[i].pattern = before[i];
  }
  bool defers_in_transaction() const override {
    return in_only() && (inner_->defers_in_transaction() || inner_->defers_when_in_only());
  }
  bool defers_when_in_only() const override { return in_only() && inner_->defers_when_in_only(); }
  SendTraits traits() const override {
    SendTraits out = inner_->traits();
    out.asks = SendTraits::Asks::no;  // the option has decided
    return out;
  }
  bool pipelines() const override { return in_only() && inner_->pipelines(); }

 private:
  bool in_only() const { return pattern_ == ExchangePattern::in_only; }

  ExchangePattern pattern_;
};

class InOutConsumer final : public ForwardingConsumer {
 public:
  using ForwardingConsumer::ForwardingConsumer;

  async<Result<Batch>> poll(size_t max) override {
    Result<Batch> polled = co_await inner_->poll(max);
    if (polled)
      for (Exchange& exchange : *polled) set_pattern(exchange, ExchangePattern::in_out);
    co_return polled;
  }
};

class PatternEndpoint final : public ForwardingEndpoint {
 public:
  PatternEndpoint(std::unique_ptr<Endpoint> inner, ExchangePattern pattern)
      : ForwardingEndpoint(std::move(inner)), pattern_(pattern) {}

  // As in Camel, a request stays a request, and an exchange of another route keeps its pattern.
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    Result<std::unique_ptr<Consumer>> made = inner_->make_consumer();
    if (made && pattern_ == ExchangePattern::in_out && !(*made)->traits().internal)
      *made = std::make_unique<InOutConsumer>(std::move(*made));
    return made;
  }
  Result<std::unique_ptr<Producer>> make_producer() override {
    Result<std::unique_ptr<Producer>> made = inner_->make_producer();
    if (made) *made = std::make_unique<PatternProducer>(std::move(*made), pattern_);
    return made;
  }

 private:
  ExchangePattern pattern_;
};

}  // namespace

CommonEndpointOptions::CommonEndpointOptions(const std::vector<OptionText>& written,
                                             ConfigSpec& spec, BuildContext& context) {
  const auto add = [&](const OptionSpec& option) {
    const auto same = [&](const auto& other) { return same_option(other.name, option.name); };
    if (std::ranges::none_of(written, same) || std::ranges::any_of(spec.options, same))
      return false;
    spec.options.push_back(option);
    return true;
  };
  pattern_ = add(
      {.name = "exchangePattern", .type = OptionType::enumeration, .values = {"InOnly", "InOut"}});
  const auto forwarded = [&](const OptionText& one) {
    return spec.free_parameters && same_option(one.name, "resilience") &&
           stays_a_parameter(one.text, one.where, context);
  };
  policy_ = std::ranges::none_of(written, forwarded) && add({.name = "resilience"});
  retries_ = std::ranges::count(spec.options, "maxRetries", &OptionSpec::name) > 0;
  // These have no effect: targets connect when they are used, and waiting blocks no thread.
  add({.name = "lazyStartProducer", .type = OptionType::boolean});
  if (!spec.free_parameters) add({.name = "synchronous", .type = OptionType::boolean});
}

PolicyChoice CommonEndpointOptions::policy(const Config& config) const {
  return {policy_ ? config.text("resilience") : "", retries_ && config.given("maxRetries")};
}

std::unique_ptr<Endpoint> CommonEndpointOptions::apply(const Config& config,
                                                       std::unique_ptr<Endpoint> endpoint) const {
  if (!pattern_ || !config.has("exchangePattern")) return endpoint;
  const bool in_out = config.text("exchangePattern") == "InOut";
  return std::make_unique<PatternEndpoint>(
      std::move(endpoint), in_out ? ExchangePattern::in_out : ExchangePattern::in_only);
}

}  // namespace drom

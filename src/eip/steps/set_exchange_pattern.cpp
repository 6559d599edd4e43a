// setExchangePattern: decides whether the following sends wait for a reply. Plain.
#include "drom/spi/build_context.hpp"
#include "spi/attachments/caller.hpp"

namespace drom {
namespace {

class SetPattern final : public Processor {
 public:
  explicit SetPattern(ExchangePattern pattern) : pattern_(pattern) {}
  bool takes_streams() const override { return true; }
  void run(Batch& batch, Scope&) override {
    for (Exchange& exchange : batch) set_pattern(exchange, pattern_);
  }

 private:
  ExchangePattern pattern_;
};

ConfigSpec exchange_pattern_spec() {
  ConfigSpec spec;
  spec.name = "setExchangePattern";
  spec.title = "Set Exchange Pattern";
  spec.doc = "Sets whether the following sends to a queue wait for a reply.";
  spec.options = {{.name = "pattern",
                   .type = OptionType::enumeration,
                   .doc = "InOut waits for replies, InOnly does not.",
                   .values = {"InOnly", "InOut"},
                   .required = true}};
  spec.scalar = "pattern";
  spec.example = "- setExchangePattern: InOnly\n";
  return spec;
}

Step make_pattern(const StepSpec&, const Config& config, BuildContext&) {
  const bool replies = iequals(config.text("pattern"), "InOut");
  return Step(
      std::make_unique<SetPattern>(replies ? ExchangePattern::in_out : ExchangePattern::in_only));
}

}  // namespace

void register_set_exchange_pattern_step(Registry& registry) {
  registry.add(StepInfo{"setExchangePattern",
                        exchange_pattern_spec,
                        make_pattern,
                        {.pure = true, .copies = true, .keeps_body = true}});
}

}  // namespace drom

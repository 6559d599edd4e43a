// Sampler: lets one message of a period, or every n-th message, go on and ends the others. Plain.
#include "drom/spi/build_context.hpp"

namespace drom {
namespace {

class Sample final : public Processor {
 public:
  Sample(int64_t frequency, milliseconds period) : frequency_(frequency), period_(period) {}
  bool takes_streams() const override { return true; }
  void run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch)
      if (!passes(scope.clock)) exchange.stop();
  }

 private:
  bool passes(const Clock& clock) {
    if (frequency_ > 0) return ++seen_ % frequency_ == 0;
    const SteadyTime now = clock.steady();
    if (passed_ && std::chrono::floor<milliseconds>(now - *passed_) < period_) return false;
    passed_ = now;
    return true;
  }

  int64_t frequency_;  // 0: by period
  milliseconds period_;
  int64_t seen_ = 0;
  std::optional<SteadyTime> passed_;
};

ConfigSpec sample_spec() {
  ConfigSpec spec;
  spec.name = "sample";
  spec.title = "Sample";
  spec.doc = "Lets some messages go on. The others end here as with `stop`, and are acknowledged.";
  spec.options = {{.name = "samplePeriod",
                   .type = OptionType::duration,
                   .doc = "After a message has passed, none passes for this long.",
                   .fallback = "1000",
                   .minimum = 1},
                  {.name = "messageFrequency",
                   .type = OptionType::integer,
                   .doc = "Every n-th message passes; replaces samplePeriod.",
                   .minimum = 1}};
  spec.scalar = "samplePeriod";
  spec.example = "- sample: 5s\n";
  return spec;
}

Step make_sample(const StepSpec&, const Config& config, BuildContext&) {
  return Step(std::make_unique<Sample>(config.integer("messageFrequency"),
                                       config.duration("samplePeriod")));
}

}  // namespace

void register_sample_step(Registry& registry) {
  registry.add(StepInfo{"sample", sample_spec, make_sample});
}

}  // namespace drom

// A producer that records how long its sends take. Steps get their producers wrapped in this, so
// that sends after a commit, from an outbox and to a dead letter channel count as well. Shard
// thread only.
#pragma once

#include "observe/durations.hpp"
#include "spi/forwarding.hpp"

namespace drom {

class BuildContext;
class Stalls;

// Where the sends to one target are recorded. Valid as long as the engine.
struct SendMeter {
  // `endpoint`: as for Counters::sends().
  static SendMeter of(BuildContext& context, std::string_view endpoint);

  std::string_view target;
  Durations& took;
  Stalls& stalls;
  milliseconds written_timeout{0};  // see Activity::Facts
};

// The longest of the timeouts and deadlines among the options of a target; 0 if it has none.
milliseconds written_timeout(std::string uri, const std::vector<OptionText>& parameters,
                             const PropertySource& properties);

class TimedProducer final : public ForwardingProducer {
 public:
  TimedProducer(std::shared_ptr<Producer> inner, const SendMeter& meter)
      : ForwardingProducer(std::move(inner)), meter_(meter) {}

  async<> run(Batch& batch, Scope& scope) override;
  SendTraits traits() const override {
    SendTraits out = inner_->traits();
    out.durations = &meter_.took;
    return out;
  }

 private:
  SendMeter meter_;
};

}  // namespace drom

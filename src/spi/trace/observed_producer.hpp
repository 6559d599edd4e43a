// A producer at one place: it makes the spans of the sends, puts the trace into the messages, and
// passes a chosen destination's checks. Event loop thread only.
#pragma once

#include "spi/capabilities.hpp"
#include "spi/destinations.hpp"
#include "spi/trace/probe.hpp"

namespace drom {

class ObservedProducer final : public ForwardingProducer {
 public:
  struct Options {
    bool carries = true;  // false: the exchange stays in the process, and its trace with it
    std::optional<SendTarget> computed{};
    Address address{};
    std::shared_ptr<const SendWay> way{};  // null: the target is in this process, or a database
  };

  // Opens and closes only what it owns.
  ObservedProducer(Producer& target, std::unique_ptr<Producer> owned, Probe& probe, Options options)
      : ForwardingProducer(target),
        owned_(std::move(owned)),
        probe_(probe),
        options_(std::move(options)) {
    if (target.traits().answers_caller) options_.carries = false;
  }

  // Not a coroutine: without observers a send costs no frame.
  async<> run(Batch& batch, Scope& scope) override {
    const bool seen = anyone_observes() && (probe_.active() || probe_.board.traces());
    return seen ? run_in_spans(batch, scope) : send(batch, scope);
  }
  async<Result<void>> open() override;
  async<> close() override;

  // The same target at another place, which names it in its spans.
  std::unique_ptr<ObservedProducer> at(Probe& probe, std::shared_ptr<const SendWay> way) const;

 private:
  async<> send(Batch& batch, Scope& scope);
  async<> run_in_spans(Batch& batch, Scope& scope);

  std::unique_ptr<Producer> owned_;
  Probe& probe_;
  Options options_;
};

}  // namespace drom

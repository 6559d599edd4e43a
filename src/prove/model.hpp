// The model of outside sources and targets, and the rule of order. `drom prove` and the combination
// test share them. Event loop thread only.
#pragma once

#include <map>
#include <set>
#include <span>

#include "drom/rt/clock.hpp"
#include "drom/spi/endpoint.hpp"
#include "machines/target_watch.hpp"

namespace drom::prove {

// A message that a source has.
struct Input {
  enum class State : uint8_t { waiting, delivered, acknowledged, given_up };
  std::string item;  // names it
  std::string key;
  State state = State::waiting;
  int attempts = 0;
  bool has_run = false;
  milliseconds due{0};

  bool settled() const { return state >= State::acknowledged; }
};

// Decides when a message whose route has failed comes again, as the real sources do.
class Redelivery {
 public:
  void succeeded(SteadyTime now) { watch_.sent(now); }
  // `error` is null for a message that was released.
  void put_back(std::span<Input* const> inputs, const Error* error, SteadyTime steady,
                milliseconds now);

 private:
  TargetWatch watch_{Backoff()};
  uint64_t failures_ = 0;
};

// Delivers each input until it is acknowledged, or given up for faults of its own.
class ModelSource : public Consumer {
 public:
  struct Rules {
    bool in_order = true;  // a message that comes again holds up the later ones of its key
    size_t together = 0;   // so many inputs can be one exchange; 0: each is its own
    milliseconds looks_every = milliseconds::max();  // for changes that nobody rings for
  };
  ModelSource(Clock& clock, Rules rules)
      : clock_(clock), rules_(rules), changed_(clock.make_alarm()) {}

  async<Result<void>> open() override;
  async<Result<Batch>> poll(size_t max) override;
  bool wants(const Exchange& exchange) const override {
    return !overtaking_.contains(exchange.delivery);
  }
  async<Result<void>> settle(std::vector<Receipt> receipts) override;
  void stop() override;
  async<> close() override { co_return; }
  void ring() { changed_->ring(); }

 protected:
  virtual std::vector<Input*> inputs() = 0;  // its own, in their order
  virtual milliseconds now() const = 0;      // on the scale of Input::due
  virtual Exchange exchange_of(std::span<Input* const> inputs) = 0;
  virtual void ended(Input& /*input*/, const Exchange& /*exchange*/) {}
  // Sets the state of the input.
  virtual async<> acknowledge(Input& input, const Exchange& ended) = 0;
  // The input has its new state already.
  virtual void failed(Input& input, const Error& error) = 0;
  // Why the exchange is no success for its sender; nullopt: it is one.
  virtual std::optional<Error> error_of(const Receipt& receipt) const;

 private:
  std::vector<Input*> due(size_t max, milliseconds& wait);
  Exchange deliver(std::vector<Input*> inputs);
  async<> settle_one(const Receipt& receipt);

  Clock& clock_;
  Rules rules_;
  std::unique_ptr<Alarm> changed_;
  Redelivery redelivery_;
  std::map<uint64_t, std::vector<Input*>> delivered_;
  std::set<uint64_t> overtaking_;  // deliveries behind one of their key that came back
  uint64_t last_delivery_ = 0;
  bool stopped_ = false;
};

// Ends a call to a model of a target, and tells a saga or a policy whether it can have had an effect.
void end_call(Exchange& exchange, std::optional<Error> error);

// The first arrival of an effect. Repeats have no place in the order.
struct FirstArrival {
  std::string key;
  size_t input = 0;  // the position of its message at the source
};
// The positions of the first arrival that has overtaken an earlier message of its key, and of that one.
std::optional<std::pair<size_t, size_t>> overtaking(std::span<const FirstArrival> arrivals);

}  // namespace drom::prove

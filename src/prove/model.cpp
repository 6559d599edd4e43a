#include "prove/model.hpp"

#include "machines/verdict.hpp"
#include "spi/call_record.hpp"

namespace drom::prove {
namespace {

constexpr milliseconds kReturnTrip{10};

}  // namespace

void Redelivery::put_back(std::span<Input* const> inputs, const Error* error, SteadyTime steady,
                          milliseconds now) {
  Verdict verdict{.counts = false};
  if (error)
    verdict = judge(*error, {message_number(inputs.front()->item), inputs.front()->attempts},
                    {.attempts_max = 3}, watch_, steady, ++failures_);
  for (Input* const input : inputs) {
    if (input->settled()) continue;  // by another process
    input->state = verdict.give_up ? Input::State::given_up : Input::State::waiting;
    input->attempts += verdict.counts ? 1 : 0;
    input->due = now + verdict.delay + kReturnTrip;
  }
}

async<Result<void>> ModelSource::open() {
  stopped_ = false;
  co_return Result<void>();
}

void ModelSource::stop() {
  stopped_ = true;
  ring();
}

async<Result<Batch>> ModelSource::poll(size_t max) {
  Batch batch;
  while (!stopped_) {
    milliseconds wait = rules_.looks_every;
    std::vector<Input*> ready = due(rules_.together > 0 ? rules_.together : max, wait);
    if (rules_.together == 0) {
      for (Input* const input : ready) batch.push_back(deliver({input}));
    } else if (!ready.empty()) {
      batch.push_back(deliver(std::move(ready)));
    }
    if (!batch.empty()) break;
    co_await changed_->wait(wait);
  }
  co_return batch;
}

// None comes before an earlier one of its key. Shortens `wait` to the time of the next.
std::vector<Input*> ModelSource::due(size_t max, milliseconds& wait) {
  std::vector<Input*> out;
  if (!overtaking_.empty()) return out;
  std::set<std::string> waiting_keys;
  for (Input* const input : inputs()) {
    if (input->state != Input::State::waiting || waiting_keys.contains(input->key)) continue;
    if (input->due > now()) {
      if (rules_.in_order) waiting_keys.insert(input->key);
      wait = std::min(wait, input->due - now());
    } else if (out.size() < max) {
      out.push_back(input);
    }
  }
  return out;
}

Exchange ModelSource::deliver(std::vector<Input*> inputs) {
  for (Input* const input : inputs) input->state = Input::State::delivered;
  Exchange exchange = exchange_of(inputs);
  for (Input* const input : inputs) exchange.redelivered |= std::exchange(input->has_run, true);
  exchange.delivery = ++last_delivery_;
  delivered_[exchange.delivery] = std::move(inputs);
  return exchange;
}

async<Result<void>> ModelSource::settle(std::vector<Receipt> receipts) {
  for (const Receipt& receipt : receipts) co_await settle_one(receipt);
  ring();
  co_return Result<void>();
}

std::optional<Error> ModelSource::error_of(const Receipt& receipt) const {
  return receipt.outcome == Outcome::failed ? std::optional(*receipt.exchange.error) : std::nullopt;
}

async<> ModelSource::settle_one(const Receipt& receipt) {
  const uint64_t delivery = receipt.exchange.delivery;
  const std::vector<Input*> inputs = std::move(delivered_.extract(delivery).mapped());
  overtaking_.erase(delivery);
  for (Input* const input : inputs) ended(*input, receipt.exchange);
  const std::optional<Error> error = error_of(receipt);
  if (!error && receipt.outcome == Outcome::done) {
    redelivery_.succeeded(clock_.steady());
    for (Input* const input : inputs) co_await acknowledge(*input, receipt.exchange);
    co_return;
  }
  redelivery_.put_back(inputs, error ? &*error : nullptr, clock_.steady(), now());
  if (error)
    for (Input* const input : inputs) failed(*input, *error);
  if (!rules_.in_order) co_return;
  for (const auto& [later, others] : delivered_)
    if (later > delivery && (rules_.together > 0 || others[0]->key == inputs[0]->key))
      overtaking_.insert(later);
}

void end_call(Exchange& exchange, std::optional<Error> error) {
  if (error) exchange.fail(std::move(*error));
  record_call(exchange);
}

std::optional<std::pair<size_t, size_t>> overtaking(std::span<const FirstArrival> arrivals) {
  std::map<std::string_view, size_t> latest;
  for (size_t i = 0; i < arrivals.size(); ++i) {
    size_t& before = latest.try_emplace(arrivals[i].key, i).first->second;
    if (arrivals[before].input > arrivals[i].input) return std::pair(before, i);
    before = i;
  }
  return std::nullopt;
}

}  // namespace drom::prove

// Bases for wrappers of producers, consumers and endpoints. They forward every virtual function, so
// a wrapper overrides only what it changes; tools/lint_architecture.py checks that none is missing.
// Event loop thread only.
#pragma once

#include <memory>
#include <type_traits>

#include "drom/spi/endpoint.hpp"
#include "spi/traits.hpp"

namespace drom {

template <class T>
class Wrapper : public T {
 public:
  explicit Wrapper(std::shared_ptr<T> inner) : inner_(std::move(inner)) {}
  // Does not own `inner`, which must outlive the wrapper.
  explicit Wrapper(T& inner) : inner_(std::shared_ptr<void>(), &inner) {}

  T& wrapped() const { return *inner_; }

 protected:
  std::shared_ptr<T> inner_;
};

// The outermost of `object` and what it wraps that is an Interface (capabilities.hpp), or null.
template <class Interface, class T>
Interface* interface_of(T& object) {
  if (auto* const own = dynamic_cast<Interface*>(&object)) return own;
  const auto* const wrapper = dynamic_cast<const Wrapper<std::remove_const_t<T>>*>(&object);
  return wrapper ? interface_of<Interface>(wrapper->wrapped()) : nullptr;
}

// A wrapper that sends one exchange at a time must override takes_batches() and pipelines().
class ForwardingProducer : public Wrapper<Producer> {
 public:
  using Wrapper::Wrapper;

  async<> run(Batch& batch, Scope& scope) override { return inner_->run(batch, scope); }
  bool takes_batches() const override { return inner_->takes_batches(); }
  size_t batch_wanted() const override { return inner_->batch_wanted(); }
  bool pipelines() const override { return inner_->pipelines(); }
  bool takes_streams() const override { return inner_->takes_streams(); }
  async<Result<void>> open() override { return inner_->open(); }
  async<> close() override { return inner_->close(); }
  std::string data_source() const override { return inner_->data_source(); }
  bool defers_in_transaction() const override { return inner_->defers_in_transaction(); }
  bool defers_when_in_only() const override { return inner_->defers_when_in_only(); }
  bool only_reads() const override { return inner_->only_reads(); }
  SendTraits traits() const override { return inner_->traits(); }
};

class ForwardingConsumer : public Wrapper<Consumer> {
 public:
  using Wrapper::Wrapper;

  ConsumerTraits traits() const override { return inner_->traits(); }
  async<Result<void>> open() override { return inner_->open(); }
  async<Result<Batch>> poll(size_t max) override { return inner_->poll(max); }
  bool wants(const Exchange& exchange) const override { return inner_->wants(exchange); }
  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    return inner_->settle(std::move(receipts));
  }
  void stop() override { inner_->stop(); }
  async<> close() override { return inner_->close(); }
};

class ForwardingEndpoint : public Wrapper<Endpoint> {
 public:
  using Wrapper::Wrapper;

  std::string uri() const override { return inner_->uri(); }
  std::string source() const override { return inner_->source(); }
  Result<std::unique_ptr<Consumer>> make_consumer() override { return inner_->make_consumer(); }
  std::unique_ptr<InlineConsumer> make_inline_consumer() override {
    return inner_->make_inline_consumer();
  }
  Result<std::unique_ptr<Producer>> make_producer() override { return inner_->make_producer(); }
  Result<void> verify() const override { return inner_->verify(); }
  EndpointTraits traits() const override { return inner_->traits(); }
};

}  // namespace drom

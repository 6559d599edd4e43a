#include "connectors/grpc/ends.hpp"
#include "connectors/grpc/served_call.hpp"
#include "connectors/grpc/server.hpp"
#include "spi/capabilities.hpp"

namespace drom::grpc {
namespace {

class GrpcConsumer final : public Consumer {
 public:
  GrpcConsumer(BuildContext& context, Server& server, Options options)
      : server_(server),
        intake_{std::move(options), context.log(), Outside::of(context.io()),
                context.clock().make_alarm()},
        offer_(server.offers[intake_.options.service.name()]) {
    offer_.service = intake_.options.service;
    offer_.serving = false;
    offer_.serve = [this](const std::shared_ptr<Call>& call, const protobuf::Method& method) {
      return [served = std::make_shared<ServedCall>(intake_, call, method)] { served->advance(); };
    };
  }

  ConsumerTraits traits() const override {
    return {.in_flight_max = intake_.options.concurrency,
            .poll_max = intake_.options.concurrency,
            .in_flight_option = "concurrency"};
  }

  async<Result<void>> open() override {
    set_serving(true);
    co_return Result<void>();
  }

  async<Result<Batch>> poll(size_t max) override {
    if (intake_.ready.empty() && intake_.open) co_await intake_.arrived->wait(milliseconds::max());
    Batch out;
    while (out.size() < max && !intake_.ready.empty()) {
      std::shared_ptr<ServedCall> call = std::move(intake_.ready.front());
      intake_.ready.pop_front();
      std::optional<Exchange> exchange = call->begin_exchange();
      if (!exchange) continue;
      exchange->delivery = ++deliveries_;
      running_.emplace(deliveries_, std::move(call));
      out.push_back(std::move(*exchange));
    }
    co_return out;
  }

  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    for (const Receipt& receipt : receipts) {
      const auto entry = running_.extract(receipt.exchange.delivery);
      DROM_ASSERT(entry);
      entry.mapped()->settle(receipt);
    }
    co_return Result<void>();
  }

  // Requests in the queue are still polled.
  void stop() override {
    set_serving(false);
    intake_.arrived->ring();
  }

  async<> close() override {
    set_serving(false);
    for (const auto& call : std::exchange(intake_.ready, {})) call->settle(Receipt());
    co_return;
  }

 private:
  void set_serving(bool serving) {
    offer_.serving = intake_.open = serving;
    server_.announce();
  }

  Server& server_;
  Intake intake_;
  Offer& offer_;
  std::unordered_map<uint64_t, std::shared_ptr<ServedCall>> running_;
  uint64_t deliveries_ = 0;
};

class ReplyProducer final : public Producer {
 public:
  SendTraits traits() const override { return {.answers_caller = true}; }
  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      const std::shared_ptr<Caller> caller = attached<Caller>(exchange);
      const std::shared_ptr<ServedCall> call = caller ? caller->call.lock() : nullptr;
      if (!caller) {
        exchange.fail(Error(ErrorKind::config, "the exchange belongs to no gRPC call",
                            "set routeControlledStreamObserver=true at the source, and "
                            "inheritExchangePropertiesForReplies=true beside streamRepliesTo"));
      } else if (!call) {
        exchange.fail(Error(ErrorKind::cancelled, "the gRPC call has ended"));
      } else {
        Result<void> sent = co_await call->emit(exchange.message, scope.clock);
        if (!sent) exchange.fail(std::move(sent.error()));
      }
    }
  }
};

}  // namespace

Result<std::unique_ptr<Consumer>> make_source(BuildContext& context, Options options) {
  const Result<Server*> server = Server::of(context, options.transport);
  if (!server) return server.error();
  if ((*server)->offers.contains(options.service.name()))
    return Error(ErrorKind::config, "another route serves " + options.service.name() + " there",
                 "one route serves all methods: choose by the header CamelGrpcMethodName");
  return std::unique_ptr<Consumer>(
      std::make_unique<GrpcConsumer>(context, **server, std::move(options)));
}

std::unique_ptr<Producer> make_reply_target() { return std::make_unique<ReplyProducer>(); }

}  // namespace drom::grpc

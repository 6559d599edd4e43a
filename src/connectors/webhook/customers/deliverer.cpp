#include "connectors/webhook/customers/deliverer.hpp"

#include "connectors/webhook/customers/delivery.hpp"
#include "connectors/webhook/customers/flows.hpp"
#include "durable/queue_consumer.hpp"
#include "model/attachment.hpp"
#include "spi/capabilities.hpp"
#include "spi/forwarding.hpp"
#include "sql/storable_error.hpp"

namespace drom::webhooks {
namespace {

using Fate = durable::Settlement::Fate;

// Attached to the exchange of a delivery.
struct WebhookDelivery {
  std::shared_ptr<const EndpointRow> endpoint;  // null: it is gone, and so is the delivery
  Event event;
  WallTime queued_at;
  Attempt attempt;
  bool expired = false;
};

class Dispatch {
 public:
  explicit Dispatch(Service& service)
      : upkeep(service), service_(service), flows_(service, upkeep) {}

  durable::QueueSource source() {
    durable::QueueSource out{
        .queue = service_.settings().queue,
        .recovery = {},
        .mark = [this](Exchange& exchange, const durable::Delivery& one) { begin(exchange, one); },
        .judge = [this](const durable::Delivery& one,
                        const Exchange& ended) { return end(one, ended); }};
    out.queue.gate = &flows_;
    out.queue.records = &service_.log();
    return out;
  }

  void settled() { flows_.settled(); }

  Upkeep upkeep;

 private:
  void begin(Exchange& exchange, const durable::Delivery& delivery) {
    exchange.kept = true;
    exchange.sequence = delivery.key;  // its mark
    const auto one = std::make_shared<WebhookDelivery>(WebhookDelivery{
        flows_.endpoint(delivery.size), queued_event(exchange), queued_at(exchange), {}});
    one->attempt.at = service_.now();
    // The row of the endpoint can have been given to another customer.
    if (one->endpoint && one->endpoint->customer != one->event.customer) one->endpoint.reset();
    if (one->endpoint) exchange.message.headers.set("endpoint", one->endpoint->id);
    one->expired = time_left(exchange, one->attempt.at).count() <= 0;
    if (!one->endpoint || one->endpoint->state == "disabled" || one->expired) exchange.stop();
    attach(exchange, one);
  }

  durable::Settlement end(const durable::Delivery& delivery, const Exchange& ended) {
    // The log of attempts has the failures, which would flood that of the process.
    durable::Settlement out{.id = delivery.id, .fate = Fate::confirmed, .awaits_destination = true};
    const std::shared_ptr<WebhookDelivery> one = attached<WebhookDelivery>(ended);
    if (!one->endpoint) return out;
    const EndpointRow& endpoint = *one->endpoint;
    Attempt& attempt = one->attempt;
    const char* outcome = kFailed;
    if (endpoint.state == "disabled") {
      attempt.error = Error(ErrorKind::rejected, "not sent, as the endpoint is disabled");
    } else if (one->expired) {
      attempt.error = Error(ErrorKind::rejected, "not sent, as the event has expired");
    } else if (!ended.failed()) {
      flows_.succeeded(endpoint, attempt.took);
      outcome = kDelivered;
    } else {
      attempt.error = *ended.error;
      const auto age = std::chrono::ceil<milliseconds>(service_.now() - one->queued_at);
      const Health::Verdict verdict =
          flows_.failed(endpoint, delivery, *ended.error, age, attempt.took);
      if (verdict.wait) {
        outcome = kRetrying;
        out.fate = Fate::retry;
        out.failures = delivery.failures + (verdict.counts ? 1 : 0);
        out.delay = std::clamp(time_left(ended, service_.now()), milliseconds(0), *verdict.wait);
        out.error = std::string(verdict.refused ? durable::kRefused : "") + ended.error->what;
      }
    }
    out.record = log_record(endpoint, one->event, attempt, delivery.failures + 1, outcome);
    if (outcome == std::string_view(kFailed) && endpoint.state != "disabled") add_notice(*one, out);
    return out;
  }

  void add_notice(const WebhookDelivery& given_up, durable::Settlement& end) const {
    Object more;
    more.set("eventId", given_up.event.id);
    more.set("eventType", given_up.event.type);
    more.set("reason", sql::storable_error(given_up.attempt.error.value_or(Error()).what));
    std::optional<Notice> notice =
        service_.notice(kGivenUpNotice, *given_up.endpoint, std::move(more));
    if (!notice) return;
    end.with_it = [&service = service_, kept = std::make_shared<Notice>(std::move(*notice))](
                      UnitOfWork& unit) { return service.write(*kept, unit); };
  }

  Service& service_;
  Flows flows_;
};

class DeliverySource final : public ForwardingConsumer, public KnowsDueWork {
 public:
  DeliverySource(Service& service, std::unique_ptr<Dispatch> dispatch, BuildContext& context)
      : ForwardingConsumer(durable::make_queue_consumer(dispatch->source(), context)),
        service_(service),
        dispatch_(std::move(dispatch)) {}

  async<Result<void>> open() override {
    Result<void> ready = co_await service_.prepare();
    Exchange nobody;
    if (ready) ready = co_await service_.guard().check(nobody);
    if (ready) ready = co_await ForwardingConsumer::open();
    if (ready) dispatch_->upkeep.start();
    co_return ready;
  }
  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    Result<void> written = co_await ForwardingConsumer::settle(std::move(receipts));
    dispatch_->settled();
    co_return written;
  }
  DueWork due_work() const override {
    return service_.guard().due_work().with(interface_of<KnowsDueWork>(wrapped())->due_work());
  }
  async<Result<void>> confirm_drained() override {
    return interface_of<KnowsDueWork>(wrapped())->confirm_drained();
  }
  async<> close() override {
    co_await ForwardingConsumer::close();
    co_await dispatch_->upkeep.stop();
  }

 private:
  Service& service_;
  std::unique_ptr<Dispatch> dispatch_;
};

class Sender final : public Producer {
 public:
  explicit Sender(Service& service) : service_(service) {}

  async<> run(Batch& batch, Scope&) override {
    for (Exchange& exchange : batch) {
      const std::shared_ptr<WebhookDelivery> one = attached<WebhookDelivery>(exchange);
      one->attempt = co_await service_.post(*one->endpoint, one->event, exchange.message.headers);
      if (!one->attempt.error) continue;
      exchange.fail(*one->attempt.error);
      exchange.error_exhausted = true;
    }
  }

 private:
  Service& service_;
};

}  // namespace

std::unique_ptr<Consumer> make_delivery_source(Service& service, BuildContext& context) {
  return std::make_unique<DeliverySource>(service, std::make_unique<Dispatch>(service), context);
}

std::unique_ptr<Producer> make_sender(Service& service) {
  return std::make_unique<Sender>(service);
}

}  // namespace drom::webhooks

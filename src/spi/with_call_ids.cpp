#include "spi/with_call_ids.hpp"

#include <algorithm>
#include "generated/header_names.hpp"
#include "spi/forwarding.hpp"

namespace drom {
namespace {

constexpr std::string_view kMessageId = "drom.messageId";

class WithCallIds final : public ForwardingProducer, public Receiver {
 public:
  WithCallIds(std::unique_ptr<Producer> inner, BuildContext& context, const Traits& traits)
      : ForwardingProducer(std::move(inner)),
        Receiver(context, traits),
        message_ids_(traits.message_ids),
        stores_(traits.stores) {}

  // Not a coroutine: the only send of an event changes no header and costs no frame.
  async<> run(Batch& batch, Scope& scope) override {
    std::vector<Change> changes;
    for (size_t i = 0; i < batch.size(); ++i) {
      const Exchange& exchange = batch[i];
      const auto change = [&](std::string_view name, std::string value) {
        if (!value.empty()) changes.push_back({i, name, std::move(value)});
      };
      if (stores_ && message_ids_) {
        for (auto& [name, value] : stored_ids(exchange, scope, *this))
          if (exchange.message.headers.text(name) != value) changes.push_back({i, name, value});
      } else if (stores_) {
        // A row has its own event id, but the key of its request.
        if (sent_header(exchange.message.headers, kIdempotencyKey))
          change(kIdempotencyKey, idempotency_key(exchange, scope, *this));
      } else {
        change(kEventId, event_id(exchange, scope, *this));
        if (!message_ids_) continue;
        std::string id = call_id(exchange, scope, *this);
        if (id != message_id(exchange.message.headers)) change(kMessageId, std::move(id));
      }
    }
    // A reply brings the headers of another system.
    const bool replies =
        !stores_ && std::ranges::count(batch, ExchangePattern::in_out, &Exchange::pattern) > 0;
    return changes.empty() && !replies ? inner_->run(batch, scope)
                                       : run_changed(batch, scope, std::move(changes));
  }

 private:
  struct Change {
    size_t index;
    std::string_view name;
    std::string value;  // empty: the header is removed
    std::vector<Headers::Entry> before = {};
  };

  async<> run_changed(Batch& batch, Scope& scope, std::vector<Change> changes) {
    for (Change& change : changes) {
      Headers& headers = batch[change.index].message.headers;
      for (const Headers::Entry& entry : headers)
        if (iequals(entry.first, change.name)) change.before.push_back(entry);
      const Headers::Entry* const sent = sent_header(headers, change.name);
      if (change.value.empty())
        headers.erase(change.name);
      else
        headers.set(change.name, change.value, sent ? sent->origin : HeaderOrigin::route);
    }
    co_await inner_->run(batch, scope);
    for (Exchange& exchange : batch)
      if (exchange.message.answer) note_received_headers(exchange);
    for (Change& change : changes) {
      Headers& headers = batch[change.index].message.headers;
      if (headers.text(change.name) != change.value) continue;  // a reply has replaced the message
      headers.erase(change.name);
      for (Headers::Entry& entry : change.before)
        headers.append(entry.first, std::move(entry.second), entry.origin);
    }
  }

  bool message_ids_, stores_;
};

}  // namespace

Result<std::unique_ptr<Producer>> with_call_ids(Result<std::unique_ptr<Producer>> producer,
                                                BuildContext& context, Receiver::Traits receiver) {
  if (!producer) return producer;
  return std::unique_ptr<Producer>(
      std::make_unique<WithCallIds>(std::move(*producer), context, receiver));
}

std::string message_id(const Headers& headers) {
  // A request parameter must not set the id that receivers use for deduplication.
  for (const std::string_view name : {kMessageId, kStoredEventId})
    for (const Headers::Entry& entry : headers)
      if (entry.origin == HeaderOrigin::route && iequals(entry.first, name))
        return entry.second.to_text();
  return {};
}

}  // namespace drom

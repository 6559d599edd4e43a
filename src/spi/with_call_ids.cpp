#include "spi/with_call_ids.hpp"

#include <algorithm>
#include "generated/header_names.hpp"
#include "spi/forwarding.hpp"
#include "spi/kept_form.hpp"
#include "spi/sent_type.hpp"

namespace drom {
namespace {

constexpr std::string_view kMessageId = "drom.messageId";

class WithCallIds final : public ForwardingProducer, public Receiver, public ChecksHeaders {
 public:
  WithCallIds(std::unique_ptr<Producer> inner, BuildContext& context, const Traits& traits,
              TypeOf typed)
      : ForwardingProducer(std::move(inner)),
        Receiver(context, traits),
        type_(context, traits.endpoint),
        typed_(typed),
        message_ids_(traits.message_ids),
        stores_(traits.stores) {}

  SendTraits traits() const override {
    SendTraits out = inner_->traits();
    out.takes_message_ids = message_ids_ || stores_ || is_third_party();
    return out;
  }
  Result<void> check_headers(Exchange& exchange, Scope& scope) const override {
    return has_type(exchange) ? type_.check(exchange, scope.eval()) : Result<void>();
  }
  bool retypes_as_json(const Exchange& exchange) const override {
    return has_type(exchange) && type_.becomes_json(exchange);
  }

  async<> run(Batch& batch, Scope& scope) override {
    bool refused = false;
    for (Exchange& exchange : batch) {
      Result<void> allowed = check_headers(exchange, scope);
      if (allowed) continue;
      exchange.fail(std::move(allowed.error()));
      refused = true;
    }
    return refused ? send_running(batch, scope) : send_all(batch, scope);
  }

 private:
  bool has_type(const Exchange& exchange) const {
    // The target of a kept send has judged its body, which can have another form in the table.
    if (stores_ && exchange.properties.find(kKeptTarget)) return false;
    if (typed_ != TypeOf::items) return typed_ == TypeOf::body;
    const List* const items = exchange.message.body.as_list();
    return !items || (!items->empty() && (items->front().is_object() || items->front().is_list()));
  }

  async<> send_running(Batch& batch, Scope& scope) {
    Batch running;
    std::vector<Exchange*> places;
    for (Exchange& exchange : batch) {
      if (!exchange.running()) continue;
      places.push_back(&exchange);
      running.push_back(std::move(exchange));
    }
    if (!running.empty()) co_await send_all(running, scope);
    for (size_t i = 0; i < places.size(); ++i) *places[i] = std::move(running[i]);
  }

  // Not a coroutine: the only send of an event changes no header and costs no frame.
  async<> send_all(Batch& batch, Scope& scope) {
    std::vector<Change> changes;
    for (size_t i = 0; i < batch.size(); ++i) {
      const Exchange& exchange = batch[i];
      const auto change = [&](std::string_view name, std::string value) {
        if (!value.empty()) changes.push_back({i, name, std::move(value)});
      };
      if (retypes_as_json(exchange)) change("Content-Type", std::string(kTypeOfJson));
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
      // A reply can have the same type, but it is not parsed.
      const Value& body = batch[change.index].message.body;
      if (change.value == kTypeOfJson && !body.is_list() && !body.is_object()) continue;
      headers.erase(change.name);
      for (Headers::Entry& entry : change.before)
        headers.append(entry.first, std::move(entry.second), entry.origin);
    }
  }

  SentType type_;
  TypeOf typed_;
  bool message_ids_, stores_;
};

}  // namespace

Result<std::unique_ptr<Producer>> with_call_ids(Result<std::unique_ptr<Producer>> producer,
                                                BuildContext& context, Receiver::Traits receiver,
                                                TypeOf typed) {
  if (!producer) return producer;
  return std::unique_ptr<Producer>(
      std::make_unique<WithCallIds>(std::move(*producer), context, receiver, typed));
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

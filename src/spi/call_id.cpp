#include "spi/call_id.hpp"

#include <algorithm>

#include "generated/header_names.hpp"
#include "model/attachment.hpp"
#include "model/polled_row.hpp"
#include "spi/arrival.hpp"
#include "spi/call_place.hpp"
#include "spi/load/call_sites.hpp"
#include "spi/step_ids.hpp"

namespace drom {
namespace {

constexpr std::string_view kDeliveryId = "CamelDeliveryId";
constexpr std::string_view kSagaKey = "SagaKey";
// These names are stored. Each is present only where it differs from the header that it stands for.
constexpr std::string_view kStoredId = "drom.callId";
constexpr std::string_view kStoredKey = "drom.requestId";
constexpr std::string_view kSetHeaders = "drom.setHeaders";  // their names, in a captured send
constexpr std::string_view kLaterPart = "drom.laterPart";    // in a captured send

// With a suffix it stays below the 128 characters of the strictest broker.
constexpr size_t kBaseMax = 100;

std::string sent_text(const Headers& headers, std::string_view name) {
  const Headers::Entry* const entry = sent_header(headers, name);
  return entry ? entry->second.to_text() : std::string();
}

// For the engine's own headers, which no request or answer may supply.
std::string own_text(const Headers& headers, std::string_view name) {
  const Headers::Entry* const entry = sent_header(headers, name);
  return entry && entry->origin == HeaderOrigin::route ? entry->second.to_text() : std::string();
}

uint64_t mark_of(const Headers::Entry& header) {
  return call_hash(header_key(header.first), header.second.to_text());
}

using Origin = CallOrigin;

// The place goes to the end of the list, because some steps look only at the newest attachment.
// NOLINTNEXTLINE(misc-no-recursion): an exchange has few attachments
std::shared_ptr<const Attachment> with_place(const Attachment* list, const CallPlacePtr& place) {
  if (list && *list->type == typeid(CallPlace)) return with_place(list->next.get(), place);
  return std::make_shared<const Attachment>(
      list ? Attachment{list->type, list->value, with_place(list->next.get(), place), list->lasting}
           : Attachment{&typeid(CallPlace), std::const_pointer_cast<CallPlace>(place), {}, true});
}

void move_to(Exchange& exchange, const CallPlacePtr& place) {
  exchange.attachments = with_place(exchange.attachments.get(), place);
  if (place->origin->saga_key.empty()) return;
  if (Value* const shown = exchange.properties.find(kSagaKey))
    *shown = place->origin->saga_key + place->parts;
}

void begin_at(Exchange& exchange, Origin origin) {
  move_to(exchange,
          std::make_shared<CallPlace>(CallPlace{std::make_shared<Origin>(std::move(origin))}));
}

Origin origin_in(const Headers& headers) {
  Origin out;
  out.id = {own_text(headers, kStoredEventId), own_text(headers, kStoredId)};
  out.event = {sent_text(headers, kEventId), own_text(headers, kStoredEvent)};
  out.key = {sent_text(headers, kIdempotencyKey), own_text(headers, kStoredKey)};
  out.is_reusable = headers.find(kReusableId) != nullptr;
  return out;
}

// A program can give each of its starts the same instance name, and serials begin at 1 again.
std::string unique_id(const Exchange& exchange, const EvalEnv& env) {
  const PolledRow::Attempt first = PolledRow::first_attempt(exchange);
  std::string out = std::string(env.instance()) + "-" + std::to_string(first.serial);
  if (env.instance().starts_with("drom-")) return out;
  return out + "-" + std::to_string(first.created.time_since_epoch().count());
}

void set_or_erase(Headers& headers, std::string_view name, std::string value) {
  if (value.empty())
    headers.erase(name);
  else
    headers.set(name, std::move(value));
}

}  // namespace

// The ids of one send. A store has the targets of its readers.
class Calls {
 public:
  Calls(const Exchange& exchange, const Scope& scope, CallSites* sites,
        const CallSites::Targets* targets)
      : headers_(exchange.message.headers),
        place_(call_place(exchange)),
        scope_(scope),
        sites_(sites),
        targets_(targets) {}
  Calls(const Exchange& exchange, const Scope& scope, const Receiver& to)
      : Calls(exchange, scope, &to.sites_,
              to.traits_.stores ? &to.sites_.behind(to.traits_.endpoint) : nullptr) {
    to_ = &to;
  }

  std::string id() const {
    if (std::string named = named_id(); !named.empty()) return named;
    std::string own = own_text(headers_, kStoredEventId);
    if (!place_ || (!own.empty() && own != origin().id.header)) return own;
    return derive(origin().id.value());
  }

  std::string event() const {
    const Headers::Entry* const header = place_ ? sent_header(headers_, kEventId) : nullptr;
    if (!header || header->second.to_text() != origin().event.header) return {};
    std::string out = derive(origin().event.value());
    return out == origin().event.header ? std::string() : out;
  }

  std::string key() const {
    if (!place_ || (to_ && to_->traits_.service.empty())) return {};
    const Origin& from = origin();
    if (!from.saga_key.empty())
      return from.saga_key + place_->parts +
             (is_first(true, call_hash(0, place_->parts)) ? "" : suffix());
    const Headers::Entry* const header = sent_header(headers_, kIdempotencyKey);
    if (!header) return {};
    const std::string text = header->second.to_text();
    // Some services repeat the key of a request in their answer.
    const bool echoed = header->origin == HeaderOrigin::answer && !from.key.header.empty();
    const bool set =
        header->origin == HeaderOrigin::route && (text != from.key.header || from.key_is_received);
    if (set || text.empty()) return {};
    const std::string& base = echoed || text == from.key.header ? from.key.value() : text;
    std::string out = !place_->later_part && is_first(true) ? base : with_suffix(base);
    return out == text ? std::string() : out;
  }

  std::string lasting_id() const { return place_ && origin().lasting ? id() : named_id(); }

  // For a captured send, whose row keeps the id and loses the place.
  void leave_place(Headers& headers) const {
    if (!to_) return;
    if (!to_->traits_.id_header.empty()) headers.erase(to_->traits_.id_header);
    if (to_->traits_.names_parts && place_ && place_->later_part) headers.set(kLaterPart, true);
  }

  StoredIds stored() const {
    std::string own = lasting_id();
    if (own == own_text(headers_, kStoredEventId)) own.clear();
    const bool keyed = sent_header(headers_, kIdempotencyKey) != nullptr;
    return {{{kStoredId, own}, {kStoredEvent, event()}, {kStoredKey, keyed ? key() : ""}}};
  }

 private:
  Origin& origin() const { return *place_->origin; }
  // A received header has the same origin, so a step must be known to set it. The calls of a saga
  // share their headers, and need different ids.
  std::string named_id() const {
    if (!to_ || to_->traits_.id_header.empty() || (place_ && !origin().saga_key.empty())) return {};
    const std::string& name = to_->traits_.id_header;
    std::string out = own_text(headers_, name);
    if (out.empty() || sites_->sets_header(to_->endpoint_, name)) return out;
    return headers_.find(kStoredEventId) && sites_->any_sets_header(name) ? out : std::string();
  }
  uint64_t site() const { return call_hash(place_->path, scope_.step); }
  std::string suffix() const { return "/" + call_digest(std::to_string(site())).substr(0, 16); }

  std::string with_suffix(const std::string& base) const {
    return (base.size() > kBaseMax ? call_digest(base) : base) + suffix();
  }

  template <class Predicate>
  bool all_targets(bool services, Predicate holds) const {
    if (!targets_) return holds(services ? to_->service_ : to_->endpoint_);
    bool all = true;
    for (const uint64_t target : *targets_)
      if (is_service(target) == services) all = holds(target) && all;
    return all;
  }

  bool claim(uint64_t part, uint64_t target) const {
    auto& calls = origin().first_calls;
    if (const auto known = calls.find({part, target}); known != calls.end())
      return known->second == site();
    const uint64_t any = is_service(target) ? CallSites::kAnyService : CallSites::kAnyEndpoint;
    for (auto other = calls.lower_bound({part, 0});
         other != calls.end() && other->first.first == part; ++other) {
      const uint64_t called = other->first.second;
      const bool overlaps =
          called == any || (target == any && is_service(called) == is_service(any));
      if (overlaps && other->second != site()) return false;
    }
    calls.emplace(std::pair(part, target), site());
    return true;
  }

  bool is_first(bool services, uint64_t part = 0) const {
    // A message that goes round, as a timer that sets itself again does, needs an id in each round.
    if (to_ && targets_ && targets_->contains(to_->endpoint_) && headers_.find(kDeliveryId))
      return false;
    return all_targets(services, [&](uint64_t target) {
      uint64_t step = CallSites::step_key(scope_.route, scope_.step);
      for (const CallPlace* at = place_.get(); at; at = at->outer.get()) {
        if (step != 0 && sites_ && sites_->before(step).contains(target)) return false;
        step = at->step;
      }
      return claim(part, target);
    });
  }

  bool saga_inherits() const {
    return origin().earlier_actions && all_targets(false, [&](uint64_t target) {
             return std::ranges::none_of(*origin().earlier_actions, [&](const auto* action) {
               const CallSites::Targets& called = sites_->of_block(action);
               return called.contains(target) || called.contains(CallSites::kAnyEndpoint) ||
                      (target == CallSites::kAnyEndpoint && !called.empty());
             });
           });
  }

  std::string derive(const std::string& base) const {
    const std::string& saga = origin().saga_key;
    if (place_->later_part || !is_first(false)) return with_suffix(saga.empty() ? base : saga);
    if (saga.empty() || (!base.empty() && saga_inherits())) return base;
    return saga.size() > kBaseMax ? call_digest(saga) : saga;
  }

  const Headers& headers_;
  CallPlacePtr place_;
  const Scope& scope_;
  CallSites* sites_;  // null: no step is known to be uncertain
  const CallSites::Targets* targets_;
  const Receiver* to_ = nullptr;
};

const Headers::Entry* sent_header(const Headers& headers, std::string_view name) {
  for (const Headers::Entry& entry : headers)
    if (entry.first.size() == name.size() && entry.origin != HeaderOrigin::parameter &&
        (entry.first == name || iequals(entry.first, name)))
      return entry.second.is_null() ? nullptr : &entry;
  return nullptr;
}

Receiver::Receiver(BuildContext& context, Traits traits)
    : traits_(std::move(traits)),
      sites_(CallSites::of(context)),
      endpoint_(endpoint_target(traits_.endpoint)),
      service_(service_target(traits_.service)) {}

std::string call_id(const Exchange& exchange, const Scope& scope, const Receiver& to) {
  return Calls(exchange, scope, to).id();
}

std::string event_id(const Exchange& exchange, const Scope& scope, const Receiver& to) {
  return Calls(exchange, scope, to).event();
}

std::string idempotency_key(const Exchange& exchange, const Scope& scope, const Receiver& to) {
  return Calls(exchange, scope, to).key();
}

std::string step_id(const Exchange& exchange, const Scope& scope) {
  const CallPlacePtr place = call_place(exchange);
  if (!place || place->origin->is_reusable) return {};
  uint64_t site = call_hash(call_hash(place->path, scope.route), scope.step);
  // A repeat can have other items at the same positions, as after a query for what is left.
  if (exchange.properties.find("CamelSplitIndex") || exchange.properties.find("CamelLoopIndex"))
    site = call_hash(site, exchange.message.body.to_text());
  return call_digest(place->origin->saga_key + place->origin->id.value(), std::to_string(site));
}

bool is_later_part(const Exchange& exchange) {
  const CallPlacePtr place = call_place(exchange);
  return (place && place->later_part) || !own_text(exchange.message.headers, kLaterPart).empty();
}

void begin_calls(Exchange& exchange, const EvalEnv& env, std::string source_id) {
  const Headers& headers = exchange.message.headers;
  Origin origin = origin_in(headers);
  const Headers::Entry* const key = sent_header(headers, kIdempotencyKey);
  origin.key_is_received = key && key->origin == HeaderOrigin::request;
  std::string& base = origin.id.base;
  if (origin.id.value().empty()) base = own_text(headers, kDeliveryId);
  if (origin.id.value().empty()) base = std::move(source_id);
  origin.lasting = !origin.id.value().empty();
  if (!origin.lasting) base = unique_id(exchange, env);
  begin_at(exchange, std::move(origin));
}

void begin_keyed_calls(Exchange& exchange, const std::string& key) {
  if (!call_place(exchange)) return;
  Origin origin = origin_in(exchange.message.headers);
  origin.id.base = key;
  origin.key_is_received = true;
  origin.received = call_place(exchange)->origin->received;
  begin_at(exchange, std::move(origin));
}

void begin_calls_as(Exchange& exchange, std::string id) {
  Headers& headers = exchange.message.headers;
  Origin origin = origin_in(headers);
  // Only a header that the route has chosen can be meant for the whole group.
  const CallPlacePtr member = call_place(exchange);
  if (origin.event.header == (member ? member->origin->event.header : origin.id.header))
    origin.event.base = id;
  const Headers::Entry* const key = sent_header(headers, kIdempotencyKey);
  if (key && key->origin != HeaderOrigin::route) origin.key.base = id;
  origin.id.base = std::move(id);
  begin_at(exchange, std::move(origin));
  watch_headers(exchange);
}

void begin_saga_calls(Exchange& exchange, std::string key,
                      std::optional<std::vector<const AsyncProcessor*>> earlier) {
  Origin origin = origin_in(exchange.message.headers);
  exchange.properties.set(kSagaKey, key);
  origin.saga_key = std::move(key);
  origin.earlier_actions = std::move(earlier);
  begin_at(exchange, std::move(origin));
  watch_headers(exchange);
}

void end_calls(Exchange& exchange) {
  exchange.attachments = with_place(exchange.attachments.get(), nullptr);
}

CallPlacePtr call_place(const Exchange& exchange) { return attached<CallPlace>(exchange); }

void return_to(Exchange& exchange, const CallPlacePtr& place) {
  if (place) move_to(exchange, place);
}

void enter_part(Exchange& part, const CallPlacePtr& whole, int64_t index) {
  if (!whole) return;
  const std::string name = "/" + std::to_string(index);
  move_to(part,
          std::make_shared<CallPlace>(CallPlace{
              whole->origin, whole, 0, call_hash(whole->path, name), whole->later_part || index > 0,
              whole->origin->saga_key.empty() ? std::string() : whole->parts + name,
              call_hash(whole->parts_path, name)}));
}

void enter_frame(Exchange& exchange, const Scope& scope, std::string_view name) {
  const CallPlacePtr outer = call_place(exchange);
  if (!outer) return;
  move_to(exchange, std::make_shared<CallPlace>(CallPlace{
                        outer->origin, outer, CallSites::step_key(scope.route, scope.step),
                        call_hash(call_hash(outer->path, scope.step), name), outer->later_part,
                        outer->parts, outer->parts_path}));
}

CallFrame::CallFrame(Exchange& exchange, const Scope& scope, std::string_view name)
    : exchange_(exchange), outer_(call_place(exchange)) {
  if (outer_) enter_frame(exchange, scope, name);
}

CallPlacePtr member_place(const Exchange& member) {
  if (CallPlacePtr own = call_place(member)) return own;
  Origin origin = origin_in(member.message.headers);
  if (origin.id.header.empty()) return nullptr;
  origin.received.emplace();
  return std::make_shared<CallPlace>(CallPlace{std::make_shared<Origin>(std::move(origin))});
}

std::optional<Exchange> with_part_id(const Exchange& member) {
  const CallPlacePtr place = call_place(member);
  if (!place || !place->later_part || place->origin->id.header.empty()) return std::nullopt;
  Exchange out = member.copy();
  out.message.headers.set(kStoredId,
                          call_digest(place->origin->id.value(), std::to_string(place->path)));
  return out;
}

void store_call_place(Exchange& exchange) {
  const CallPlacePtr place = call_place(exchange);
  if (!place) return;
  const Origin& origin = *place->origin;
  if (origin.is_reusable) exchange.message.headers.set(kReusableId, true);
  for (const auto& [name, carried] :
       {std::pair(kStoredId, &origin.id), std::pair(kStoredEvent, &origin.event),
        std::pair(kStoredKey, &origin.key)})
    if (!carried->value().empty())
      exchange.message.headers.set(
          name, call_digest(origin.saga_key + carried->value(), std::to_string(place->path)));
}

void watch_headers(Exchange& exchange) {
  if (const CallPlacePtr place = call_place(exchange)) place->origin->received.emplace();
  note_received_headers(exchange);
}

void note_received_headers(Exchange& exchange) {
  const CallPlacePtr place = call_place(exchange);
  if (!place || !place->origin->received) return;
  Headers& headers = exchange.message.headers;
  const std::string set = own_text(headers, kSetHeaders);
  for (const Headers::Entry& header : headers)
    if (header.origin == HeaderOrigin::route && !is_engine_header(header.first) &&
        (set.empty() || !set.contains(' ' + header.first + ' ')))
      place->origin->received->insert(mark_of(header));
  if (!set.empty()) headers.erase(kSetHeaders);
}

// A step can set the value that the header had, so the names in setHeader steps count too.
bool is_set_by_route(const Headers::Entry& header, const Exchange& exchange, const Receiver& to) {
  if (header.origin != HeaderOrigin::route || is_engine_header(header.first)) return false;
  if (to.sites_.sets_header(to.endpoint_, header.first)) return true;
  const CallPlacePtr place = call_place(exchange);
  return place && place->origin->received && !place->origin->received->contains(mark_of(header));
}

StoredIds stored_ids(const Exchange& exchange, const Scope& scope, const Receiver& queue) {
  return Calls(exchange, scope, queue).stored();
}

void store_saga_ids(Exchange& first, const Scope& scope, CallSites& sites,
                    const std::vector<const AsyncProcessor*>& actions) {
  CallSites::Targets targets;
  for (const AsyncProcessor* const action : actions)
    std::ranges::copy(sites.of_block(action), std::inserter(targets, targets.end()));
  // The saga's own keys replace that of the message, which stays free for the route's calls.
  std::erase_if(targets, is_service);
  for (auto& [name, value] : Calls(first, scope, &sites, &targets).stored())
    set_or_erase(first.message.headers, name, std::move(value));
}

// The row's own event id serves only if the message has none that lasts: a message that comes again
// writes a new row.
void capture_call_ids(Exchange& send, const Scope& scope, const Receiver* to,
                      const std::string& target) {
  Headers& headers = send.message.headers;
  const CallSites::Targets targets{endpoint_target(target), service_target(target)};
  const Calls calls = to ? Calls(send, scope, *to) : Calls(send, scope, nullptr, &targets);
  std::string set;
  for (const Headers::Entry& header : headers)
    if (to && to->is_third_party() && is_set_by_route(header, send, *to))
      set += ' ' + header.first + ' ';
  set_or_erase(headers, kSetHeaders, std::move(set));
  const std::string id = calls.lasting_id();
  const Headers::Entry* const given = sent_header(headers, kIdempotencyKey);
  if (std::string key = calls.key(); !key.empty() && (to || given))
    headers.set(kIdempotencyKey, std::move(key),
                given && saga_key(send).empty() ? given->origin : HeaderOrigin::route);
  set_or_erase(headers, kStoredId, id);
  set_or_erase(headers, kStoredEvent, id);
  headers.erase(kStoredKey);
  if (const std::string delivery = own_text(headers, kDeliveryId); !delivery.empty())
    headers.set(kDeliveryId, delivery + part_suffix(send));
  calls.leave_place(headers);
  end_calls(send);  // the outbox stores these ids as they are
}

}  // namespace drom

// What makes a type of the program an event: the name of its type and, if order matters, its key.
//
//   struct OrderPlaced {
//     static constexpr auto kEventType = "order.placed";
//     int64_t event_key() const { return id; }
//     int64_t id;
//   };
//
// Its ValueConverter makes the payload. Any thread.
#pragma once

#include "drom/model/exchange.hpp"

namespace drom {

// Specialise it for a type that cannot have these members, such as a message of Protobuf.
template <class T>
struct EventMapping {
  using Unspecialised = void;
  static std::string_view type() {
    static_assert(
        requires { T::kEventType; }, "an event needs kEventType, or a drom::EventMapping");
    return T::kEventType;
  }
  static auto key(const T& event)
    requires requires { &T::event_key; }
  {
    return std::invoke(&T::event_key, event);
  }
};

namespace cpp_detail {

template <class T>
concept HasKey = requires(T& event) { EventMapping<T>::key(event); };

template <class T>
concept IsEvent =
    requires { T::kEventType; } || !requires { typename EventMapping<T>::Unspecialised; };

template <class T>
std::string event_type() {
  return std::string(EventMapping<T>::type());
}

template <class T>
Value event_key(const T& event) {
  if constexpr (HasKey<T>)
    return Value::of(EventMapping<T>::key(event));
  else
    return {};
}

// A property with the type and the body of an event that Embedded::send() has taken.
inline constexpr const char* kSentEvent = "DromSentEvent";

// Makes `value` the body. An event brings its type and key if the exchange is `sent`, or was so before.
template <class T>
void put_body(Exchange& exchange, T&& value, bool sent) {
  using Plain = std::remove_cvref_t<T>;
  if constexpr (IsEvent<Plain>) {
    const bool marks = sent || exchange.properties.find(kSentEvent);
    if (marks && HasKey<Plain>) exchange.key = cpp_detail::event_key<Plain>(value).to_text();
    exchange.message.body = Value::of(std::forward<T>(value));
    if (marks)
      exchange.properties.set(kSentEvent, List{event_type<Plain>(), exchange.message.body});
  } else {
    exchange.message.body = Value::of(std::forward<T>(value));
  }
}

// Keeps an event in properties for the send that follows.
struct IntoEvent {
  static constexpr const char* kPayload = "DromEventPayload";
  static constexpr const char* kKey = "DromEventKey";

  template <class T>
  static void take(Exchange& exchange, const T& event) {
    exchange.properties.set(kPayload, cpp_detail::payload_of(event));
    exchange.properties.set(kKey, cpp_detail::event_key(event));
  }
  template <class T>
  static void take(Exchange& exchange, const std::optional<T>& event) {
    if (event) return take(exchange, *event);
    exchange.properties.erase(kPayload);
  }
};

}  // namespace cpp_detail
}  // namespace drom

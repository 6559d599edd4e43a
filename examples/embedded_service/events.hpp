// The messages of the service, as structs that Boost.JSON reads and writes.
#pragma once

#include <boost/describe/class.hpp>
#include <boost/json.hpp>
#include <drom/drom.hpp>

namespace shop {

struct OrderPlaced {
  static constexpr auto kEventType = "order.placed";
  int64_t event_key() const { return id; }  // the events of one order keep their order

  int64_t id = 0;
  std::string item;
};
BOOST_DESCRIBE_STRUCT(OrderPlaced, (), (id, item))

struct OrderShipped {
  static constexpr auto kEventType = "order.shipped";
  int64_t event_key() const { return id; }

  int64_t id = 0;
  std::string carrier;
};
BOOST_DESCRIBE_STRUCT(OrderShipped, (), (id, carrier))

}  // namespace shop

template <class T>
  requires boost::json::is_described_class<T>::value
struct drom::ValueConverter<T> {
  static std::string to_json(const T& value) {
    return boost::json::serialize(boost::json::value_from(value));
  }
  static T from_json(std::string_view text) {
    return boost::json::value_to<T>(boost::json::parse(text));
  }
};

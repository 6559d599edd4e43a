// The messages of the service, as structs whose fields Boost.Describe lists.
#pragma once

#include <boost/describe.hpp>
#include <boost/mp11/algorithm.hpp>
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

// A field that the reader does not know is skipped, and a std::optional that the writer did not know is empty.
template <class T>
  requires boost::describe::has_describe_members<T>::value
struct drom::ValueConverter<T> {
  using Members = boost::describe::describe_members<T, boost::describe::mod_public>;
  static Value to_value(const T& value) {
    Object out;
    boost::mp11::mp_for_each<Members>(
        [&](auto one) { out.set(one.name, Value::of(value.*one.pointer)); });
    return out;
  }
  static T from_value(const Value& value) {
    const Value fields = value.get<Object>();
    T out{};
    boost::mp11::mp_for_each<Members>([&](auto one) {
      auto& member = out.*one.pointer;
      member = fields.field<std::remove_reference_t<decltype(member)>>(one.name);
    });
    return out;
  }
};

// Finds the optional second interfaces of an endpoint or a consumer behind its wrappers.
#pragma once

#include <type_traits>

namespace drom {

template <class T>
class Wrapper {
 public:
  virtual ~Wrapper() = default;
  virtual T& wrapped() const = 0;
};

// Null if neither `object` nor anything that it wraps is an Interface.
template <class Interface, class T>
Interface* interface_of(T& object) {
  if (auto* const own = dynamic_cast<Interface*>(&object)) return own;
  const auto* const wrapper = dynamic_cast<const Wrapper<std::remove_const_t<T>>*>(&object);
  return wrapper ? interface_of<Interface>(wrapper->wrapped()) : nullptr;
}

}  // namespace drom

// Converts between Value and the types of a program. Numbers, bool, std::string, times, std::optional and
// std::vector are built in. Any thread.
#pragma once

#include <limits>

#include "drom/base/value.hpp"

namespace drom {

// Specialise it with one pair of static functions. Each can throw, or return a Result.
//
//   std::string to_json(const T&)    T from_json(std::string_view)
//   std::string to_bytes(const T&)   T from_bytes(std::string_view)
//   Value to_value(const T&)         T from_value(const Value&)
template <class T>
struct ValueConverter {};

namespace cpp_detail {

template <class T, template <class...> class Template>
inline constexpr bool kIs = false;
template <template <class...> class Template, class... T>
inline constexpr bool kIs<Template<T...>, Template> = true;

// The value of a Result, or else the argument.
template <class T>
T unwrap(T value) {
  return value;
}
template <class T>
T unwrap(Result<T> result) {
  return std::move(result).value();
}

[[noreturn]] void raise_mismatch(const Value& found, std::string_view wanted);
// Call it in a catch clause. `name` can be empty.
[[noreturn]] void raise_unreadable(std::string_view what, std::string_view name);
// The JSON text of a converter as a document.
Value document_from(const Value& json);
std::string as_json_string(const Value& text);
Value member_of(const Value& object, std::string_view name);
std::string_view json_of(const Value& value, std::string& storage);
std::string_view bytes_of(const Value& value);
int64_t signed_of(const Value& value, int64_t least, int64_t most);
uint64_t unsigned_of(const Value& value, uint64_t most);
void read_into(const Value& value, bool& out);
void read_into(const Value& value, double& out);
void read_into(const Value& value, float& out);
void read_into(const Value& value, std::string& out);
void read_into(const Value& value, Decimal& out);
void read_into(const Value& value, Bytes& out);
void read_into(const Value& value, WallTime& out);
void read_into(const Value& value, List& out);
void read_into(const Value& value, Object& out);

// JSON has bytes as base64. While this lives, the texts inside of `whole` are read so where bytes are wanted.
class InConverter {
 public:
  explicit InConverter(const Value& whole);
  ~InConverter();
  InConverter(const InConverter&) = delete;
  InConverter& operator=(const InConverter&) = delete;

 private:
  const Value* outer_;
};
// For what to_value() has made: no bytes in it will be written as a text that looks like base64.
Value with_clear_bytes(Value whole);

// A text is JSON, or else the content of a JSON string, as Value::of() gives it for an enum or an id.
template <class T>
T read_json_as(const Value& value) {
  std::string storage;
  try {
    return cpp_detail::unwrap(ValueConverter<T>::from_json(json_of(value, storage)));
  } catch (...) {
    if (!value.is_text()) throw;
    const std::exception_ptr first = std::current_exception();
    try {
      return cpp_detail::unwrap(
          ValueConverter<T>::from_json(std::string_view(as_json_string(value))));
    } catch (...) {
      std::rethrow_exception(first);
    }
  }
}

template <class T>
T read_as(const Value& value) {
  using Own = ValueConverter<T>;
  if constexpr (requires { Own::from_json(value.raw()); }) {
    return read_json_as<T>(value);
  } else if constexpr (requires { Own::from_bytes(value.raw()); }) {
    return cpp_detail::unwrap(Own::from_bytes(bytes_of(value)));
  } else if constexpr (requires { Own::from_value(value); }) {
    const InConverter inside(value);
    return cpp_detail::unwrap(Own::from_value(value));
  } else if constexpr (std::same_as<T, Value>) {
    return value;
  } else if constexpr (requires(T& out) { cpp_detail::read_into(value, out); }) {
    T out{};
    cpp_detail::read_into(value, out);
    return out;
  } else if constexpr (std::signed_integral<T>) {
    return static_cast<T>(
        signed_of(value, std::numeric_limits<T>::min(), std::numeric_limits<T>::max()));
  } else if constexpr (std::unsigned_integral<T>) {
    return static_cast<T>(unsigned_of(value, std::numeric_limits<T>::max()));
  } else if constexpr (std::floating_point<T>) {
    return static_cast<T>(read_as<double>(value));
  } else if constexpr (kIs<T, std::optional>) {
    return value.is_null() ? T() : T(read_as<typename T::value_type>(value));
  } else {
    static_assert(
        kIs<T, std::vector>,
        "specialise drom::ValueConverter to read this type; from_json and from_bytes take a std::string_view");
    T out;
    for (const Value& item : read_as<List>(value))
      out.push_back(read_as<typename T::value_type>(item));
    return out;
  }
}

template <class T>
T read_named(const Value& value, std::string_view what, std::string_view name = {}) {
  try {
    return read_as<T>(value);
  } catch (...) {
    raise_unreadable(what, name);
  }
}

// As Value::of(), but JSON stays the text that its library has written.
template <class T>
Value payload_of(const T& value) {
  if constexpr (requires { ValueConverter<T>::to_json(value); }) {
    Value json = cpp_detail::unwrap(ValueConverter<T>::to_json(value));
    document_from(json);  // raises unless it is JSON
    return json;
  } else {
    return Value::of(value);
  }
}

}  // namespace cpp_detail

template <class T>
Value Value::of(T&& value) {
  using Plain = std::remove_cvref_t<T>;
  using Own = ValueConverter<Plain>;
  if constexpr (requires { Own::to_json(value); }) {
    return cpp_detail::document_from(cpp_detail::unwrap(Own::to_json(value)));
  } else if constexpr (requires { Own::to_bytes(value); }) {
    return Bytes(cpp_detail::unwrap(Own::to_bytes(value)));
  } else if constexpr (requires { Own::to_value(value); }) {
    return cpp_detail::with_clear_bytes(cpp_detail::unwrap(Own::to_value(value)));
  } else if constexpr (cpp_detail::kIs<Plain, std::optional> ||
                       (std::is_pointer_v<Plain> && !std::is_convertible_v<T, const char*>)) {
    return value ? of(*value) : Value();
  } else if constexpr (std::is_constructible_v<Value, T>) {
    return Value(std::forward<T>(value));
  } else {
    static_assert(cpp_detail::kIs<Plain, std::vector>,
                  "specialise drom::ValueConverter to write this type");
    List out;
    for (const auto& item : value) out.push_back(of(item));
    return out;
  }
}

template <class T>
T Value::get(std::string_view what) const {
  return cpp_detail::read_named<T>(*this, what);
}

template <class T>
T Value::field(std::string_view name) const {
  return cpp_detail::read_named<T>(cpp_detail::member_of(*this, name), "the field", name);
}

}  // namespace drom

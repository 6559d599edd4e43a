// A std::function that does not drop a returned error. A Result, an Error or a std::optional<Error> is
// raised, and whoever calls the function turns that into a failure. Any thread.
#pragma once

#include <functional>

#include "drom/base/converter.hpp"

namespace drom::cpp_detail {

inline void raise_if_failed(const Error& error) { error.raise(); }
inline void raise_if_failed(const std::optional<Error>& error) {
  if (error) error->raise();
}

template <class T>
concept OnlyError = std::same_as<std::remove_cvref_t<T>, Error> ||
                    std::same_as<std::remove_cvref_t<T>, std::optional<Error>>;
template <class T>
concept Fallible = OnlyError<T> || kIs<std::remove_cvref_t<T>, Result>;

// Returns what the function returns beside its error.
template <class F, class... Arguments>
decltype(auto) call_checked(F& function, Arguments&&... arguments) {
  using Returned = std::invoke_result_t<F&, Arguments...>;
  if constexpr (OnlyError<Returned>)
    return cpp_detail::raise_if_failed(
        std::invoke(function, std::forward<Arguments>(arguments)...));
  else if constexpr (Fallible<Returned>)
    return cpp_detail::unwrap(std::invoke(function, std::forward<Arguments>(arguments)...));
  else
    return std::invoke(function, std::forward<Arguments>(arguments)...);
}

// The type beside the error.
template <class T>
struct ValueIn : std::conditional<OnlyError<T>, void, T> {};
template <class T>
struct ValueIn<Result<T>> : std::type_identity<T> {};
template <class F, class... Arguments>
using CheckedResult = typename ValueIn<std::invoke_result_t<F&, Arguments...>>::type;

// A builder that returns itself drops nothing.
template <class T, class... Arguments>
concept Dropped = !std::is_void_v<T> &&
                  (!std::is_reference_v<T> || std::is_const_v<std::remove_reference_t<T>>) &&
                  (!std::same_as<T&, Arguments> && ...);

template <class Signature>
class Callback;

// NOLINTBEGIN(google-explicit-constructor)
template <class R, class... Arguments>
class Callback<R(Arguments...)> : public std::function<R(Arguments...)> {
  using Base = std::function<R(Arguments...)>;
  template <class T>
  static constexpr bool kFits =
      std::is_void_v<R> ? !Dropped<T, Arguments...> : std::is_convertible_v<T, R>;
  template <class T>
  static constexpr bool kThreeWay =
      std::same_as<R, bool> && std::signed_integral<T> && sizeof...(Arguments) == 2;

 public:
  Callback() = default;
  Callback(std::nullptr_t) {}
  template <class F, class T = CheckedResult<F, Arguments...>>
    requires(kFits<T> && !kThreeWay<T>)
  Callback(F given) : Base(checked(std::move(given))) {}
  template <class F, class T = CheckedResult<F, Arguments...>>
    requires(std::is_void_v<R> && !kFits<T>)
  Callback(F) = delete;  // its result is dropped, and a coroutine never runs: return Result<void>
  template <class F, class T = CheckedResult<F, Arguments...>>
    requires kThreeWay<T>
  Callback(F) = delete;  // every number but 0 counts as less: return a bool

 private:
  template <class F>
  static Base checked(F given) {
    if constexpr (Fallible<std::invoke_result_t<F&, Arguments...>>)
      return [own = std::move(given)](Arguments... arguments) mutable {
        return cpp_detail::call_checked(own, std::forward<Arguments>(arguments)...);
      };
    else
      return given;
  }
};
// NOLINTEND(google-explicit-constructor)

}  // namespace drom::cpp_detail

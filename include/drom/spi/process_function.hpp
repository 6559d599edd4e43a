// A C++ function as a step. It is plain or a coroutine, and has one of these forms:
//
//   (Exchange&)                            changes the exchange
//   (const T&) or (const T&, Exchange&)    gets the body as a T; what it returns is the new body
//
// It fails its message by throwing, or by returning a Result, an Error or a std::optional<Error>.
// Event loop thread.
#pragma once

#include "drom/base/argument_location.hpp"
#include "drom/model/exchange.hpp"
#include "drom/rt/async.hpp"
#include "drom/spi/event_mapping.hpp"

#pragma GCC diagnostic push
#ifndef __clang__  // g++ objects to a lambda in the frame of a coroutine
#pragma GCC diagnostic ignored "-Wsubobject-linkage"
#endif

namespace drom {

// A coroutine as a processor, called for one exchange at a time. State owned by the step, including
// lambda captures, outlives each call.
using ProcessCoroutine = std::function<async<>(Exchange&)>;

template <class T>
inline constexpr bool is_async = false;
template <class T>
inline constexpr bool is_async<async<T>> = true;
// Callables that return async<> or async<Result<void>>, whose error fails the exchange.
template <class F>
concept WaitingFunction = is_async<std::invoke_result_t<F&, Exchange&>>;

template <class F>
async<> fail_by_result(F& function, Exchange& exchange) {
  Result<void> done = co_await function(exchange);
  if (!done) exchange.fail(std::move(done.error()));
}

namespace cpp_detail {

template <class Function>
struct TypedSignature {};
// The changes to a T& would be lost.
template <class R, class T, class... Rest>
  requires(std::is_constructible_v<T, std::remove_cvref_t<T>> &&
           !std::same_as<std::remove_cvref_t<T>, Exchange> && sizeof...(Rest) <= 1 &&
           (std::is_convertible_v<Exchange&, Rest> && ...))
struct TypedSignature<std::function<R(T, Rest...)>> {
  using Input = std::remove_cvref_t<T>;
  using Returned = R;
};

template <class F>
struct Signature {};
template <class F>
  requires std::is_invocable_v<F&, Exchange&>
struct Signature<F> {
  using Input = void;
  using Returned = std::invoke_result_t<F&, Exchange&>;
};
template <class F>
  requires(!std::is_invocable_v<F&, Exchange&> && requires(F function) { std::function(function); })
struct Signature<F> : TypedSignature<decltype(std::function(std::declval<F>()))> {};

template <class F>
using InputOf = typename Signature<F>::Input;
template <class F>
concept Typed = !std::is_void_v<InputOf<F>>;
template <class T>
struct ValueInAwaited : ValueIn<T> {};
template <class T>
struct ValueInAwaited<async<T>> : ValueIn<T> {};
template <class F>
using OutputOf = typename ValueInAwaited<typename Signature<F>::Returned>::type;

// A property: a function has read the body as a struct, so a text of JSON has fields for later steps.
inline constexpr const char* kReadAsType = "DromTypedBody";

template <class T>
concept HasFields = requires { ValueConverter<T>::from_json(""); } ||
                    requires { ValueConverter<T>::from_value(Value()); };

template <class F>
auto input_for(Exchange& exchange) {
  if constexpr (Typed<F>) {
    if (std::is_void_v<OutputOf<F>> && HasFields<InputOf<F>> && exchange.message.body.is_readable())
      exchange.properties.set(kReadAsType, true);
    return exchange.body<InputOf<F>>();
  } else {
    return nullptr;
  }
}

template <class F, class Input>
decltype(auto) call_with(F& function, Input& input, Exchange& exchange) {
  if constexpr (!Typed<F>)
    return std::invoke(function, exchange);
  else if constexpr (std::is_invocable_v<F&, Input, Exchange&>)
    return function(std::move(input), exchange);
  else
    return function(std::move(input));
}

// The sinks for what a function returns beside an error.
struct Nowhere {
  template <class T>
  static void take(Exchange&, const T&) {}
};
struct IntoBody {
  template <class T>
  static void take(Exchange& exchange, T&& value) {
    cpp_detail::put_body(exchange, std::forward<T>(value), false);
  }
};

template <class Sink, class R>
void conclude(Exchange& exchange, R&& returned) {
  if constexpr (OnlyError<R>) {
    if (std::optional<Error> error = std::forward<R>(returned)) exchange.fail(std::move(*error));
  } else if constexpr (Fallible<R>) {
    if (!returned)
      exchange.fail(returned.error());
    else if constexpr (!std::is_void_v<decltype(returned.value())>)
      conclude<Sink>(exchange, std::forward<R>(returned).value());
  } else if (!exchange.failed()) {
    Sink::take(exchange, std::forward<R>(returned));
  }
}

template <class Sink, class F>
async<> await_and_conclude(F& function, Exchange& exchange) {
  auto input = input_for<F>(exchange);
  auto work = cpp_detail::call_with(function, input, exchange);
  if constexpr (std::same_as<decltype(work), async<>>) {
    co_await std::move(work);
  } else {
    auto returned = co_await std::move(work);
    conclude<Sink>(exchange, std::move(returned));
  }
}

// The target of the result is a ProcessCoroutine if `function` waits.
template <class Sink, class F>
std::function<void(Exchange&)> adapt(F function) {
  static_assert(std::is_copy_constructible_v<F>,
                "the function of a step is copied: capture a std::shared_ptr, or a reference");
  using Returned = typename Signature<F>::Returned;
  if constexpr (!Typed<F> && std::is_void_v<Returned>)
    return function;
  else if constexpr (!Typed<F> && std::same_as<Returned, async<>>)
    return ProcessCoroutine(std::move(function));
  else if constexpr (is_async<Returned>)
    return ProcessCoroutine([own = std::move(function)](Exchange& exchange) mutable {
      return await_and_conclude<Sink>(own, exchange);
    });
  else
    return [own = std::move(function)](Exchange& exchange) mutable {
      auto input = input_for<F>(exchange);
      if constexpr (std::is_void_v<Returned>)
        cpp_detail::call_with(own, input, exchange);
      else
        conclude<Sink>(exchange, cpp_detail::call_with(own, input, exchange));
    };
}

}  // namespace cpp_detail

// NOLINTBEGIN(google-explicit-constructor)
class CheckedFunction : public std::function<void(Exchange&)> {
  using Base = std::function<void(Exchange&)>;

 public:
  CheckedFunction() = default;
  CheckedFunction(std::nullptr_t) {}
  // A std::function wraps the CheckedFunction that it was made of.
  CheckedFunction(Base plain)
      : Base(std::move(plain.target<CheckedFunction>() ? *plain.target<CheckedFunction>()
                                                       : plain)) {}
  template <class F>
    requires(!requires { typename F::TypedInput; } &&
             (cpp_detail::Typed<F> || !cpp_detail::Dropped<cpp_detail::OutputOf<F>>))
  CheckedFunction(F own, std::source_location at = std::source_location::current())
      : Base(cpp_detail::adapt<
             std::conditional_t<cpp_detail::Typed<F>, cpp_detail::IntoBody, cpp_detail::Nowhere>>(
            std::move(own))),
        place{at, cpp_detail::kPlacesArguments} {}
  template <class F>
    requires(!cpp_detail::Typed<F> && cpp_detail::Dropped<cpp_detail::OutputOf<F>>)
  CheckedFunction(F) = delete;  // its result is dropped: use set_body() or filter()

  // A coroutine fails the exchange here: only make_process_step() can run one.
  void operator()(Exchange& exchange) const;

  cpp_detail::ArgumentLocation place;
};
// NOLINTEND(google-explicit-constructor)

// What blocking() makes of a function over a type. It still says what that takes and returns.
template <class Input, class Output>
struct TypedFunction : CheckedFunction {
  using TypedInput = Input;
  using TypedOutput = Output;
  using CheckedFunction::CheckedFunction;
  // NOLINTNEXTLINE(google-explicit-constructor)
  TypedFunction(CheckedFunction plain) : CheckedFunction(std::move(plain)) {}
};

namespace cpp_detail {
template <class F>
struct TypesOf {};
template <Typed F>
struct TypesOf<F> : std::type_identity<TypedFunction<InputOf<F>, OutputOf<F>>> {};
template <class Input, class Output>
struct TypesOf<TypedFunction<Input, Output>> : std::type_identity<TypedFunction<Input, Output>> {};
template <class F>
concept OverType = requires { typename TypesOf<F>::type; };
}  // namespace cpp_detail

// The name for programs.
using ProcessFunction = CheckedFunction;

template <WaitingFunction F>
CheckedFunction as_process_function(F function) {
  static_assert(std::is_void_v<cpp_detail::OutputOf<F>>,
                "a processor that waits returns async<> or async<Result<void>>");
  return function;
}

}  // namespace drom

#pragma GCC diagnostic pop

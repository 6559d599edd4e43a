// An expression is parsed once, at load time, and evaluated many times without side effects.
// Languages: constant, simple, json, jsonpath, header, exchangeProperty, variable; C++ callables
// count as expressions too. Compiled expressions are immutable and thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "drom/base/error.hpp"
#include "drom/base/value.hpp"
#include "drom/expr/reads.hpp"
#include "drom/model/exchange.hpp"

namespace drom {

class GuessSink;  // internal to the engine
struct Location;  // drom/config/location.hpp

// The impure inputs of an expression. Implemented by the engine and by tests.
class EvalEnv {
 public:
  virtual ~EvalEnv() = default;
  virtual WallTime now() const = 0;
  virtual uint64_t random() const = 0;
  virtual std::optional<std::string> environment(std::string_view name) const = 0;
  // A property of application.properties or -D; nullopt when undefined.
  virtual std::optional<std::string> property(std::string_view key) const = 0;
  virtual std::string_view instance() const = 0;  // prefix of exchange ids
  // Variables that outlive an exchange, by their full name ("global:a"). Null: there are none.
  virtual Properties* shared_variables() const { return nullptr; }
  // The `group` of a route; empty if it has none.
  virtual std::string_view route_group(std::string_view) const { return {}; }
  // Takes the warnings about guesses. Null: they are dropped.
  virtual GuessSink* guess_sink() const { return nullptr; }
  struct OwnCode;  // internal to the engine
  virtual OwnCode* own_code() const { return nullptr; }
};

struct EvalScope {
  const EvalEnv& env;
  std::string_view route;  // ${routeId}
  std::string_view step;   // ${stepId}
};

struct ExpressionTraits {
  bool sandboxed = false;  // it can run in a child process, and changes an exchange only at its end
};

class Expression {
 public:
  Expression() = default;
  explicit Expression(Reads reads) : reads_(std::move(reads)) {}
  virtual ~Expression() = default;
  // Errors are ErrorKind::data. Must not wait.
  virtual Result<Value> evaluate(const Exchange& exchange, const EvalScope& scope) const = 0;
  // As a predicate, by Camel's truth rules; the default evaluates and calls is_truthy().
  virtual Result<bool> matches(const Exchange& exchange, const EvalScope& scope) const;
  virtual ExpressionTraits traits() const { return {}; }
  // Everything, unless the constructor was given less.
  const Reads& reads() const { return reads_; }
  bool reads_body() const { return reads_.body; }

  // For the warnings about guesses. The engine sets it at load time.
  struct WrittenAs {
    std::shared_ptr<const Location> where;
    const char* identifier = nullptr;  // "the key", if no part of the result may be missing
    bool is_shown = false;             // only people read the result, so bytes need not be text
    bool names_file = false;           // a name can have any bytes
  };
  mutable WrittenAs written_as;

 protected:
  Reads reads_ = Reads::everything();
};
using ExpressionPtr = std::shared_ptr<const Expression>;

// Camel: booleans as they are, null, empty lists, blank text and the text "false" (any case) are
// false, all else is true.
bool is_truthy(const Value& value);

enum class ExpressionUse : uint8_t { value, predicate };

// A syntax error with the byte offset in the expression text.
struct ExpressionError {
  std::string what;
  std::string hint;
  size_t offset = 0;
  std::string option = {};  // set if the error is in this option, not in the text
  LoadCause cause = LoadCause::mistake;

  struct Warning {
    std::string code, what, hint;
    size_t offset = 0;
  };
  std::vector<Warning> warnings = {};  // about a text that compiles
};

// Language options as written: {"resultType", "int"}.
using ExpressionOptions = std::vector<std::pair<std::string, std::string>>;

// Compiles `text` of `language`; on failure returns null and fills `error`.
ExpressionPtr compile_expression(std::string_view language, std::string_view text,
                                 ExpressionUse use, ExpressionError& error);
ExpressionPtr compile_expression(std::string_view language, std::string_view text,
                                 ExpressionUse use, const ExpressionOptions& options,
                                 ExpressionError& error);
// The names compile_expression knows, for did-you-mean and the schema.
const std::vector<std::string>& expression_languages();
// The names of the options that a language takes.
std::vector<std::string> expression_options(std::string_view language);

namespace cpp_detail {

template <class F>
using Evaluated = std::remove_cvref_t<CheckedResult<F, const Exchange&>>;
template <class T>
concept OtherPointer = std::is_pointer_v<T> && !std::is_convertible_v<T, const Value*> &&
                       !std::is_convertible_v<T, const char*>;

using UsedFunction = std::function<Value(const Exchange&, ExpressionUse)>;
ExpressionPtr expression_of(UsedFunction function);

template <class F>
UsedFunction by_use(F function) {
  return [own = std::move(function)](const Exchange& exchange,
                                     [[maybe_unused]] ExpressionUse use) mutable -> Value {
    using T = Evaluated<F>;
    static_assert(!OtherPointer<T>,
                  "a pointer becomes a Boolean: return *pointer, or pointer != nullptr");
    if constexpr (std::is_void_v<T>) {
      static_assert(Fallible<std::invoke_result_t<F&, const Exchange&>>,
                    "an expression returns a value");
      cpp_detail::call_checked(own, exchange);
      if (use == ExpressionUse::value)
        Error(ErrorKind::bug, "the expression has returned no value", "use process()").raise();
      return true;
    } else {
      if constexpr (std::is_arithmetic_v<T> || std::is_enum_v<T> ||
                    std::is_convertible_v<T, const Value*>)
        if (use == ExpressionUse::predicate)
          return static_cast<bool>(cpp_detail::call_checked(own, exchange));
      return Value::of(cpp_detail::call_checked(own, exchange));
    }
  };
}

}  // namespace cpp_detail

// C++ callables as expressions. They return what Value::of() takes, or a Result of it. As a predicate, a
// number or a `const Value*` counts as in an `if`.
ExpressionPtr make_expression(std::function<Value(const Exchange&)> function);
template <class F, class = cpp_detail::Evaluated<F>>
ExpressionPtr make_expression(F function) {
  return cpp_detail::expression_of(cpp_detail::by_use(std::move(function)));
}

}  // namespace drom

// Errors are values: a kind that selects the reaction (retry, dead letter, refuse to start), a
// message, a location and a hint. Any thread.
#pragma once

#ifdef _GLIBCXX_DEBUG
#warning "_GLIBCXX_DEBUG crashes unless Dromedary is built with it too: use _GLIBCXX_ASSERTIONS"
#endif

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "drom/base/assert.hpp"

namespace drom {

// Selects the reaction. `transient`, `timeout` and `not_connected` are retryable.
enum class ErrorKind : uint8_t {
  config,         // the route file or an option is wrong; the engine does not start
  data,           // the payload is wrong; retrying cannot help
  transient,      // may work next time
  timeout,        // a deadline passed
  not_connected,  // the peer is unreachable; does not count as a delivery attempt
  rejected,       // the peer permanently refused this message (4xx, constraint, unroutable)
  denied,         // all messages are refused until a setting is fixed (password, grant, topic)
  cancelled,      // stopped before completion
  bug,            // a programming error
};

std::string_view to_string(ErrorKind kind);

// The likely cause of a retryable failure. An outbox uses it to decide whether the failure counts
// as an attempt of the message.
enum class Blame : uint8_t {
  unclear,  // decided by the outcomes of other messages
  suspect,  // the target failed on this message; counts unless other messages fail too
  message,  // the target refuses this message, but might accept it later
  nobody,   // the destination is full or missing; does not count, other messages continue
};

// Why a part of a route file cannot be loaded. `--stub '*'` and the summary of `drom validate`
// read it.
enum class LoadCause : uint8_t {
  mistake,      // the file needs a correction
  absent,       // something outside the route files is missing; a stand-in can replace it
  unsupported,  // a feature that this program does not have
  replaceable,  // unsupported, and a stand-in can replace it
};

// What has happened, where more than the kind matters. It is set where a server's answer is read,
// so that no decision has to read the text of an error.
enum class ErrorReason : uint8_t {
  none,
  unknown,       // the server's code is in no table, so it can concern one message or all
  wrong_login,   // the user or the password is refused
  login_paused,  // a refused password is not sent again yet
  no_right,      // the user lacks a right
  missing,       // a table, column, publication or queue does not exist
  over_limit,    // a reply or a result needs more than one of our options allows
  clock,         // this machine's clock differs from the server's
  proxy,         // our own proxy has not passed the request on
  no_session,    // a connection has to log in first
};

class Destination;  // internal to the engine

struct Error {
  ErrorKind kind = ErrorKind::bug;
  std::string what;   // what happened, one sentence, no secrets
  std::string where;  // `route/step` or `file:line:column`; filled in by the engine when empty
  std::string hint;   // what to change; may be empty
  std::string type;   // Camel exception name given by a route, or a stable code; may be empty
  std::optional<std::chrono::milliseconds> retry_after;
  bool thrown = false;  // raised by a route step; does not indicate who is at fault
  Blame blame = Blame::unclear;
  uint16_t status = 0;  // of the reply that caused the error: ${exception.statusCode}; 0: none
  LoadCause cause = LoadCause::mistake;  // only read at load time
  uint16_t command = 0;  // which of the commands of one call has failed, from 1; 0: unknown
  // Which of the source's several destinations has failed; null if the failure concerns all.
  std::shared_ptr<Destination> destination;
  ErrorReason reason = ErrorReason::none;

  Error() = default;
  Error(ErrorKind k, std::string text, std::string fix = {}, LoadCause why = LoadCause::mistake)
      : kind(k), what(std::move(text)), hint(std::move(fix)), cause(why) {}

  bool retryable() const {
    return kind == ErrorKind::transient || kind == ErrorKind::timeout ||
           kind == ErrorKind::not_connected;
  }
  // True if the peer refused this message or refuses all messages.
  bool refused() const { return kind == ErrorKind::rejected || kind == ErrorKind::denied; }
  // "what (hint)" for logs.
  std::string message() const;

  // Throws it as an Exception. Out of a function of a route, that fails the message with this error.
  [[noreturn]] void raise() const;
  struct Exception;
};

struct Error::Exception : std::runtime_error {
  explicit Exception(Error raised) : runtime_error(raised.message()), error(std::move(raised)) {}
  Error error;
};

// A value or an Error. Reading the value of an error raises that error; error() of a value aborts.
// It is a plain union because a std::variant for each T is slow to compile.
template <class T>
class [[nodiscard]] Result {
 public:
  Result(T value) : value_(std::move(value)), ok_(true) {}       // NOLINT: implicit
  Result(Error error) : error_(std::move(error)), ok_(false) {}  // NOLINT: implicit
  Result(const Result& other)
    requires std::is_copy_constructible_v<T>
  {
    construct(other);
  }
  Result(Result&& other) noexcept(std::is_nothrow_move_constructible_v<T>) {
    construct(std::move(other));
  }
  // By value, so `other` may be a part of what it replaces.
  Result& operator=(Result other) noexcept {
    destroy();
    construct(std::move(other));
    return *this;
  }
  ~Result() { destroy(); }

  bool ok() const { return ok_; }
  explicit operator bool() const { return ok(); }

  T& value() & {
    if (!ok_) error_.raise();
    return value_;
  }
  const T& value() const& {
    if (!ok_) error_.raise();
    return value_;
  }
  T&& value() && {
    if (!ok_) error_.raise();
    return std::move(value_);
  }
  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  T&& operator*() && { return std::move(*this).value(); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }

  Error& error() {
    DROM_ASSERT(!ok());
    return error_;
  }
  const Error& error() const {
    DROM_ASSERT(!ok());
    return error_;
  }

 private:
  template <class Other>
  void construct(Other&& other) {
    ok_ = other.ok_;
    if (ok_)
      std::construct_at(std::addressof(value_), std::forward<Other>(other).value_);
    else
      std::construct_at(&error_, std::forward<Other>(other).error_);
  }
  void destroy() {
    if (ok_)
      value_.~T();
    else
      error_.~Error();
  }

  union {
    T value_;
    Error error_;
  };
  bool ok_;
};

template <>
class [[nodiscard]] Result<void> {
 public:
  Result() = default;
  Result(Error error) : error_(std::move(error)) {}  // NOLINT: implicit

  bool ok() const { return !error_; }
  explicit operator bool() const { return ok(); }
  void value() const {
    if (error_) error_->raise();
  }
  Error& error() {
    DROM_ASSERT(error_);
    return *error_;
  }
  const Error& error() const {
    DROM_ASSERT(error_);
    return *error_;
  }

 private:
  std::optional<Error> error_;
};

}  // namespace drom

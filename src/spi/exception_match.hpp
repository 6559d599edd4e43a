// Camel routes name Java classes where errors are caught (doCatch, onException); our errors carry a
// kind and perhaps a type. This table maps between them. Pure; any thread.
//
// Accepted names and the errors they catch:
//   - an error kind: data, transient, timeout, not_connected, rejected, denied, config, bug; or
//     `retryable` (transient, timeout, not_connected);
//   - the full or simple name of a Java class in the table of the .cpp: IOException catches
//     connection and timeout errors, SQLException catches database errors, and so on;
//   - a C++ class, or a base class, of what a function of the program has thrown;
//   - any other name: errors with exactly this type (throwException's exceptionType, an SQLSTATE,
//     a connector's code). Classes that are not in the table count as RuntimeExceptions.
// Errors of kind `cancelled` never match: the engine is stopping and the message is redelivered.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "drom/base/error.hpp"

namespace drom {

// How far the written name is from the error: 0 is the error's own type, larger is more general.
// nullopt when it does not match. Camel takes the closest of several onException.
std::optional<int> exception_distance(std::string_view written, const Error& error);

inline bool matches_exception(std::string_view written, const Error& error) {
  return exception_distance(written, error).has_value();
}

// The kind of an error that a route throws with this class name: java.net.ConnectException is
// not_connected, and our own kinds are themselves. Classes without a counterpart are `rejected`.
ErrorKind kind_of_exception(std::string_view class_name);

// True if the name matches an error of the engine, or one of the types that routes have `thrown`.
// The codes of servers are not known here.
bool can_match_an_error(std::string_view written, std::span<const std::string> thrown);
std::vector<std::string> error_kind_names();
std::vector<std::string> exception_class_names();  // simple names

}  // namespace drom

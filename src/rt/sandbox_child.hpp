// The side of a Sandbox that runs in its child, and the messages between the two.
//
// The engine sends a list of calls, each the wire form of [request, milliseconds, bytes, known
// answers]. For each the child sends any number of questions [subject, name], which the engine answers with a value, and
// then [result] or [null, what, hint]. The engine writes only while the child waits for it.
#pragma once

#include "rt/sandbox.hpp"

namespace drom::sandbox {

inline constexpr int kSocket = 3;

// A message is its size and a value.
std::string to_message(const Value& value);
// Removes the value of the first message from `bytes`; nullopt if it is incomplete.
std::optional<std::string_view> take_message(std::string_view& bytes);

// Serves kSocket until it closes.
[[noreturn]] void serve_calls(Sandbox::MakeServe make_serve) noexcept;

}  // namespace drom::sandbox

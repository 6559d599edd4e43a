// Groups errors by cause. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace drom::admin {

// The first line of `error`, with # for what differs from message to message: its `key`, numbers,
// ids and quoted data. Hosts, statuses, error codes and the words of a quoted reason stay. Never empty.
std::string cause_of(std::string_view error, std::string_view key);

}  // namespace drom::admin

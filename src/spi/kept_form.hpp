// A send that waits in a table keeps only text or bytes as its body, and gets its endpoint as its key
// if it has none. This undoes both for producers to which it matters. Event loop thread only.
#pragma once

#include "drom/model/exchange.hpp"

namespace drom {

// A property of a send on its way into the table: the name of its target.
inline constexpr const char* kKeptTarget = "dromTarget";

// Rewrites the body so that restore_body() returns it with all its kinds.
void preserve_body(Message& message);
// Can be repeated, and ignores other messages. Errors: data.
Result<void> restore_body(Message& message);

// The eventId for an item of a captured list, so that an inbox does not take it for the first one.
// Empty if the item keeps the message's header.
std::string item_event_id(const Message& message, size_t index);

// Gives a send a key that only orders its row.
void lend_key(Exchange& exchange, const std::string& key);
// The key to pass on. As a group, a lent key would make all messages wait for each other.
std::string_view own_key(const Exchange& exchange);

}  // namespace drom

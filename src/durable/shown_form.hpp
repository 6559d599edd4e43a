// A stored message (stored_message.hpp) as an operator sees and edits it. Text and bytes stay as they
// are; a list or an object is shown as JSON. Pure; any thread.
#pragma once

#include "spi/stored_work.hpp"

namespace drom::durable {

// Fails with `data` for damaged bytes.
Result<work::StoredMessage> shown_form(std::string_view stored);

// The stored message with the body and headers of `edited`. Each value that the operator has not
// changed keeps its kind. Fails with `data` if a list or an object is replaced by malformed JSON.
Result<std::string> edited_form(std::string_view stored, const work::StoredMessage& edited);

// Adds the message to the detail, or says there why it cannot be read. The first gives the trace id.
void add_message(std::string_view stored, work::Detail& detail);

// Of the span in which it was stored, or else of its header `traceparent`. Empty without either.
std::string trace_id_of(std::string_view stored);

// The property of a stored dead letter that has the facts of its first failure, as an object.
inline constexpr std::string_view kLetterNote = "drom.letter";

}  // namespace drom::durable

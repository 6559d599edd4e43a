// Masks the secrets of a message for an operator's eyes, and puts them back after an edit. All else
// stays byte for byte. Pure functions; any thread.
#pragma once

#include "spi/stored_work.hpp"

namespace drom::work {

bool is_secret_header(std::string_view name);

// Values under secret names become `***`: in headers, and in bodies of JSON, XML or form fields.
StoredMessage masked(StoredMessage message);
// `edited` is a changed form of masked(stored). An error of kind data if a `***` has no place in `stored`.
Result<StoredMessage> unmasked(StoredMessage edited, const StoredMessage& stored);

}  // namespace drom::work

// Compression of whole bodies. Errors are of kind data. Pure functions; any thread.
#pragma once

#include <string>
#include <string_view>

#include "drom/base/value.hpp"

namespace drom::codec {

// The bytes of a body that is text or bytes; an error for other bodies.
Result<std::string_view> bytes_of(const Value& body, std::string_view format);
// The tree of a body that is the JSON text of an object or a list, as the payload of an outbox row
// is. Readable bytes become text, and other bodies stay as they are.
Result<Value> tree_of(const Value& body);
// Unpacked bytes as a body: they count as text if they look like it.
Result<Value> unpacked(Result<std::string> bytes);

enum class Framing : uint8_t { gzip, zlib, none };
Result<std::string> compress(std::string_view bytes, Framing framing, int level);
Result<std::string> decompress(std::string_view bytes, Framing framing, size_t bytes_max);

}  // namespace drom::codec

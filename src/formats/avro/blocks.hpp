// The codecs of the blocks of a container file. The first block that needs a library loads it.
// Any thread.
#pragma once

#include <string>
#include <string_view>

#include "drom/base/error.hpp"

namespace drom::avro {

// Errors: data; config if the codec's library is missing.
Result<std::string> unpack_block(std::string_view method, std::string_view block, size_t bytes_max);

}  // namespace drom::avro

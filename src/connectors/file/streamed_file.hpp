// The body of a large file on its way to a streaming split.
#pragma once

#include "rt/files/file_source.hpp"

namespace drom::file {

// The charset that read_body() would guess; "" for UTF-8 and for a file that states its own.
// Blocks: use a Lane.
std::string guess_charset(const OpenFile& file);

struct StreamRules {
  std::string charset;  // the option
  std::string guessed;
  size_t body_max = 0;  // for a step that needs the whole body
};

// Event loop thread. `lane` outlives all reading.
std::shared_ptr<BodyStream> stream_file(OpenFile file, Lane& lane, StreamRules rules);

}  // namespace drom::file

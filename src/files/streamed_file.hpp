// The body of a large file on its way to a step that takes a stream.
#pragma once

#include "drom/rt/body_stream.hpp"
#include "files/folder.hpp"

namespace drom::file {

// The charset that read_body() would guess; "" for UTF-8 and for a file that states its own.
// It looks at the first `bytes_max`. Blocks: use a Lane.
std::string guess_charset(Input& file, uint64_t bytes_max);

struct StreamRules {
  std::string shown;    // the file, for messages
  std::string charset;  // the option
  std::string guessed;
  size_t body_max = 0;  // for a step that needs the whole body
};

// Event loop thread.
std::shared_ptr<BodyStream> stream_file(std::shared_ptr<Input> file,
                                        std::shared_ptr<FileSystem> files, StreamRules rules);

}  // namespace drom::file

// The body of a large file on its way to a step that takes a stream.
#pragma once

#include "drom/rt/body_stream.hpp"
#include "files/folder.hpp"

namespace drom::file {

struct StreamRules {
  std::string shown;    // the file, for messages
  std::string charset;  // the option
  size_t body_max = 0;  // for a step that needs the whole body
};

// Event loop thread.
std::shared_ptr<BodyStream> stream_file(std::shared_ptr<Input> file,
                                        std::shared_ptr<FileSystem> files, StreamRules rules);

}  // namespace drom::file

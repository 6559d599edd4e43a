// Compiles .proto texts, as protoc does. Errors are of kind config. Any thread.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "drom/base/error.hpp"

namespace drom::protobuf {

struct CompiledText {
  std::string set;  // a descriptor set with all imports
  // The full names of the first file's messages, by their position at each level of nesting.
  std::map<std::vector<int>, std::string> messages;
  std::map<std::string, std::vector<std::string>> imports;  // of each file
};

// Returns the text of a file by its import path. google/protobuf/*.proto are built in.
using TextReader = std::function<std::optional<std::string>(const std::string& name)>;

Result<CompiledText> compile_text(const std::string& name, const TextReader& read);

}  // namespace drom::protobuf

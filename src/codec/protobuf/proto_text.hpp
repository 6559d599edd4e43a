// Compiles .proto texts, as protoc does. Errors are of kind config. Any thread.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "drom/base/error.hpp"

namespace drom::protobuf {

// The keys of the tree of a message.
struct Outline {
  std::map<std::string, bool, std::less<>> keys;  // true: reading always gives it
  size_t always = 0;
};

struct CompiledText {
  std::string set;  // a descriptor set with all imports
  // The full names of the first file's messages, by their position at each level of nesting.
  std::map<std::vector<int>, std::string> messages;
  std::map<std::string, Outline> outlines;                  // of these messages
  std::map<std::string, std::vector<std::string>> imports;  // of each file
};

// Returns a file by its import path: its text, or its FileDescriptorProto in base64.
// google/protobuf/*.proto are built in, and so is a missing google/type/*.proto.
using TextReader = std::function<std::optional<std::string>(const std::string& name)>;

Result<CompiledText> compile_text(const std::string& name, const TextReader& read);

}  // namespace drom::protobuf

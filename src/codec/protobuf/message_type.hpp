// A Protocol Buffers message type from a descriptor set, and its messages as value trees.
// libprotobuf stays behind this header. Immutable; any thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "drom/base/value.hpp"

namespace drom::protobuf {

struct Options {
  bool with_defaults = true;  // reading gives 0, "" and [] for fields that the wire omits
  bool json = false;          // reading gives the names and types of ProtoJSON
  bool opens_any = true;      // false: the content of an Any is not read
  size_t bytes_max = 0;
};

class MessageType {
 public:
  // `set` is what protoc --include_imports --descriptor_set_out writes. `name` is the full name,
  // or any name whose last part only one message has. Errors are of kind config.
  static Result<MessageType> load(const std::string& set, const std::string& name);

  // Errors are of kind data.
  Result<Value> read(std::string_view bytes, const Options& options) const;
  Result<Value> write(const Value& tree, const Options& options) const;

 private:
  struct State;
  std::shared_ptr<const State> state_;
};

}  // namespace drom::protobuf

// A service of a descriptor set, with the files that describe it. libprotobuf stays
// behind this header. Immutable; any thread. Errors of loading are of kind config.
#pragma once

#include <vector>

#include "codec/protobuf/message_type.hpp"

namespace google::protobuf {
class Message;
}

namespace drom::protobuf {

// The requests or the replies of a method. Valid as long as a copy of their Service.
struct Messages {
  const google::protobuf::Message* prototype = nullptr;
  bool stream = false;
  bool scalar = false;  // a wrapper such as StringValue
  bool plain = false;   // its tree is a map of its fields
  bool empty = false;   // it has no fields

  // Errors are of kind data.
  Result<Value> read(std::string_view bytes, const Options& options) const;
  Result<std::string> write(const Value& tree, const Options& options) const;
  bool starts_with_field(std::string_view bytes) const;
};

struct Method {
  std::string name;
  std::string path;  // "/package.Service/Name"
  Messages request;
  Messages reply;
  bool idempotent = false;  // by its option idempotency_level
};

class Service {
 public:
  // `name` begins with the package or the java_package.
  static Result<Service> load(const std::string& set, const std::string& name);

  const std::string& name() const;
  const std::vector<Method>& methods() const;

  // The serialized FileDescriptorProto of a file, then those of all its imports. Empty: unknown.
  std::vector<std::string> file_named(const std::string& name) const;
  std::vector<std::string> file_of_symbol(const std::string& symbol) const;
  std::vector<std::string> file_of_extension(const std::string& type, int number) const;
  std::optional<List> extension_numbers(const std::string& type) const;

 private:
  struct State;
  std::shared_ptr<const State> state_;
};

}  // namespace drom::protobuf

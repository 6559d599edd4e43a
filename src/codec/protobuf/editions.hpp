// Debian's libprotobuf 3.21 knows neither editions nor the options of later releases. These functions
// rewrite a file as proto3 or proto2 with the same encoding. Any thread.
#pragma once

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/tokenizer.h>

#include <string>
#include <vector>

namespace drom::protobuf {

// `literal` has its quotes.
bool is_known_edition(const std::string& literal);
// The text of an edition in the grammar of proto3, on the same lines.
std::string as_proto3(std::vector<google::protobuf::io::Tokenizer::Token> tokens);
// For a parsed text: encodes the features as protoc does, and drops the other new options.
void adapt_options(google::protobuf::Message& element);

// Like DescriptorPool::BuildFile(). `errors` can be null.
const google::protobuf::FileDescriptor* build_file(
    google::protobuf::DescriptorPool& pool, const google::protobuf::FileDescriptorProto& file,
    google::protobuf::DescriptorPool::ErrorCollector* errors);

// True if build_file() had to make it proto2, although its enums can be open.
bool is_lowered(const google::protobuf::FileDescriptor& file);
// Like has_presence(), as the original file means it.
bool tracks_presence(const google::protobuf::FieldDescriptor& field);

}  // namespace drom::protobuf

// The files of Google that schemas import without shipping them. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace drom::protobuf {

// The text of google/type/*.proto, or of a file that declares the features of a code generator.
std::optional<std::string> google_file(std::string_view name);

}  // namespace drom::protobuf

// Tells in an error which file and which part of a split it is about. Event loop thread only.
#pragma once

#include "model/attachment.hpp"

namespace drom {

// Attached to the parts of a split within a split.
struct OuterPart {
  std::string number;
};

// "3" for the third part, "3.1" for the first part of that; "" outside of a split.
inline std::string part_number(const Exchange& exchange) {
  const int64_t* index = nullptr;
  for (const auto& [name, value] : exchange.properties) {
    if (name == "CamelSplitIndex") index = value.as_int();
    // A group has the properties of one member. A later split appends its index behind this one.
    if (name == "CamelAggregatedSize") index = nullptr;
  }
  if (!index || *index < 0) return {};
  const auto outer = attached<OuterPart>(exchange);
  return (outer ? outer->number + "." : "") + std::to_string(static_cast<uint64_t>(*index) + 1);
}

// "'a.zip', 'b.csv', part 2.7"; "" if the message is neither a file nor a part.
inline std::string data_place(const Exchange& exchange) {
  std::string out;
  if (!exchange.properties.find("CamelAggregatedSize"))
    // lint: allow(plugin-name) Camel's headers for the name of a file
    for (const char* header : {"CamelFileNameConsumed", "zipFileName"})
      if (const std::string_view name = exchange.message.headers.text(header); !name.empty())
        out.append(out.empty() ? "'" : ", '").append(name).append("'");
  if (const std::string part = part_number(exchange); !part.empty())
    out.append(out.empty() ? "part " : ", part ").append(part);
  return out;
}

// Who has written the text of an error. That of the user is never changed.
enum class ErrorAuthor : uint8_t { engine, user };

// Sets `where` of a failed exchange that has none yet.
inline void place_error(Exchange& exchange, std::string_view route, std::string_view step,
                        ErrorAuthor author) {
  if (!exchange.failed() || !exchange.error->where.empty()) return;
  Error& error = *exchange.error;
  error.where = std::string(route).append("/").append(step);
  if (error.kind != ErrorKind::data && error.kind != ErrorKind::rejected && !error.thrown) return;
  const std::string place = data_place(exchange);
  if (place.empty()) return;
  // The line of an error in a reply is not a line of the file.
  if (error.kind == ErrorKind::data && author == ErrorAuthor::engine && !error.thrown &&
      !exchange.message.answer) {
    error.what.insert(0, place + ": ");
  } else {
    error.where += " (" + place + ")";
  }
}

}  // namespace drom

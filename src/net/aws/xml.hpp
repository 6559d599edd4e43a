// Reads the XML answers of AWS, with the limits of codec/xml. Text keeps its blanks, because an S3
// key can begin with one. Any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "drom/base/error.hpp"

namespace drom::aws {

inline constexpr size_t kXmlElementsMax = 200'000;

// An element. Attributes are dropped.
struct Xml {
  std::string name;  // without a namespace prefix
  std::string text;
  std::vector<Xml> children;

  // The first element at a path of child names, "PublishResult/MessageId"; null if there is none.
  const Xml* find(std::string_view path) const;
  // Its text; "" if there is none.
  std::string_view text_of(std::string_view path) const;
  // The children with this name.
  std::vector<const Xml*> all(std::string_view child_name) const;
};

// Returns the root. Errors: data, with the line.
Result<Xml> parse_xml(std::string_view document);
// For the text of an element in a request.
std::string escape_xml(std::string_view text);

}  // namespace drom::aws

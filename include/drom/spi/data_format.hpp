// The interface behind marshal and unmarshal. Runs on the event loop; must not wait or throw.
#pragma once

#include <string_view>

#include "drom/base/value.hpp"

namespace drom {

class Headers;

struct FormatTraits {
  bool has_elements = false;  // as XML, it makes a list only of a repeated name
  // The text of a list is the texts of its parts in a row, so that marshal can stream.
  bool writes_in_parts = false;
};

class DataFormat {
 public:
  virtual ~DataFormat() = default;
  virtual Result<Value> marshal(const Value& body) const = 0;
  // What marshal calls. Override it in a format that also reads or sets headers.
  virtual Result<Value> marshal_with_headers(const Value& body, Headers&) const {
    return marshal(body);
  }
  virtual Result<Value> unmarshal(const Value& body) const = 0;
  // What the step calls. Override it in a format that also sets headers, on success only.
  virtual Result<Value> unmarshal_with_headers(const Value& body, Headers&) const {
    return unmarshal(body);
  }
  virtual std::string_view content_type() const = 0;  // "" when the header stays as it is
  virtual FormatTraits traits() const { return {}; }
};

}  // namespace drom

// The interface behind marshal and unmarshal. Runs on the event loop; must not wait or throw.
#pragma once

#include <string_view>

#include "drom/base/value.hpp"

namespace drom {

class Headers;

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
};

}  // namespace drom

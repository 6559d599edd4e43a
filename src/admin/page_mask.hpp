// Masks the secrets in the pages of the management server, which needs no login. Event loop thread
// only.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace drom {

class PageMask {
 public:
  // `masked` replaces the secrets of a text.
  explicit PageMask(std::function<std::string(std::string)> masked) : masked_(std::move(masked)) {}

  // Masks the quoted values of metrics or JSON. With `distinct`, values that differ only in their
  // secrets get a number, since Prometheus refuses a series that appears twice.
  std::string apply(std::string_view page, bool distinct);
  std::string masked(std::string text) const { return masked_(std::move(text)); }
  // The value that apply() has shown as `shown`.
  std::string original(const std::string& shown) const;

 private:
  std::string show(std::string value, bool distinct);

  std::function<std::string(std::string)> masked_;
  std::map<std::string, std::string> shown_, originals_;
};

}  // namespace drom

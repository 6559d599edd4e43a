// The endpoint and the options that validators share. It checks a message and never changes it.
#pragma once

#include <functional>

#include "codec/options.hpp"

namespace drom::codec {

// What is wrong with one document. Only the first findings are kept.
class Findings {
 public:
  bool full() const { return count_ >= 10; }
  void add(const std::string& finding) {
    if (!full()) text_.append(count_ ? "; " : "").append(finding);
    ++count_;
  }
  Result<void> result(const std::string& subject) const;

 private:
  size_t count_ = 0;
  std::string text_;
};

struct Validator {
  std::string scheme;
  std::function<Result<void>(const Value&)> check;
  // Camel's exceptions.
  std::string invalid;
  std::string no_body;
  std::string no_header;
};

ConfigSpec validator_spec(const std::string& scheme, const std::string& example_file);
std::unique_ptr<Endpoint> validator_endpoint(Validator validator, const Config& config);

// An endpoint whose sends run `step`.
std::unique_ptr<Endpoint> step_endpoint(std::string uri, Step step);

}  // namespace drom::codec

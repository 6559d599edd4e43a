// What a dead letter says about its failure, whoever sends it and to whichever broker. Pure
// functions; any thread.
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "drom/base/error.hpp"
#include "drom/model/headers.hpp"

namespace drom {

class DeadLetterNote {
 public:
  using Fields = std::array<std::pair<std::string_view, std::string>, 6>;

  // `origin` is the source of the message, and `id` its name there, if it has one.
  DeadLetterNote(const Error& why, std::string_view route, std::string_view origin,
                 std::string_view id);

  // Each value is one line of UTF-8 without secrets, and short: brokers refuse large headers, and
  // the message could then never be given up. An empty value is not sent.
  const Fields& fields() const { return fields_; }
  const std::string& reason() const { return fields_[0].second; }

  // Replaces the note of an earlier failure.
  void write(Headers& headers) const;
  void erase(Headers& headers) const;

 private:
  Fields fields_;
};

struct ComponentInfo;
// The values of the headers by which a source names its messages; empty if one is missing.
std::string id_at_source(const Message& message, const ComponentInfo& source);

}  // namespace drom

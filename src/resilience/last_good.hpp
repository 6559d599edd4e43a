// The latest good reply for each key, in memory. The oldest leave when the room is used up.
// Event loop thread only.
#pragma once

#include <list>
#include <map>

#include "drom/model/exchange.hpp"

namespace drom {

class LastGood {
 public:
  static constexpr std::string_view kAgeHeader = "Last-Good-Age";  // in seconds, as HTTP's Age

  LastGood(milliseconds age_max, size_t bytes_max) : age_max_(age_max), bytes_max_(bytes_max) {}

  // Keeps the body and the headers that the call has set. Those in `before` belong to one caller,
  // as do credentials and cookies.
  void keep(const std::string& key, const Headers& before, const Message& reply, SteadyTime now);
  void forget(const std::string& key);
  // False: there is no reply, or it is too old.
  bool answer(const std::string& key, Message& message, SteadyTime now) const;

 private:
  struct Reply {
    std::string key;
    Value body;
    Headers headers;
    SteadyTime at;
    size_t bytes;
  };

  milliseconds age_max_;
  size_t bytes_max_;
  size_t bytes_ = 0;
  std::list<Reply> replies_;  // oldest first
  std::map<std::string_view, std::list<Reply>::iterator> by_key_;
};

}  // namespace drom

// A message without an id of its own, such as a polled row, keeps the id of its first exchange while
// it fails, so that its calls and events are known as repeats. Event loop thread only.
#pragma once

#include <map>

#include "model/attachment.hpp"

namespace drom {

struct FirstAttempt {
  static FirstAttempt of(const Exchange& exchange) {
    const auto first = attached<FirstAttempt>(exchange);
    return first ? *first : FirstAttempt{exchange.serial, exchange.created};
  }

  decltype(Exchange::serial) serial;
  decltype(Exchange::created) created;
};

// Of one source. `message` is a hash of the content, which several messages can share.
class FirstAttempts {
 public:
  bool empty() const { return failed_.empty(); }
  void comes_again(int64_t message, const Exchange& exchange) {
    if (failed_.size() == kKeptMax) failed_.erase(failed_.begin());
    failed_.emplace(message, FirstAttempt::of(exchange));
  }
  void resume(int64_t message, Exchange& exchange) {
    if (const auto known = failed_.extract(message))
      attach_lasting(exchange, typeid(FirstAttempt),
                     std::make_shared<FirstAttempt>(known.mapped()));
  }
  void clear() { failed_.clear(); }

 private:
  static constexpr size_t kKeptMax = 100'000;
  std::multimap<int64_t, FirstAttempt> failed_;
};

}  // namespace drom

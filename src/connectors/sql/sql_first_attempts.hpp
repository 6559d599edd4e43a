// Remembers PolledRow::first_attempt() of the rows that come again. Event loop thread only.
#pragma once

#include <map>

#include "model/polled_row.hpp"

namespace drom::sqlc {

// `row` is a hash of the values, which several rows can share.
class FirstAttempts {
 public:
  bool empty() const { return failed_.empty(); }
  void comes_again(int64_t row, const Exchange& exchange) {
    if (failed_.size() == kKeptMax) failed_.erase(failed_.begin());
    failed_.emplace(row, PolledRow::first_attempt(exchange));
  }
  std::optional<PolledRow::Attempt> take(int64_t row) {
    const auto known = failed_.extract(row);
    return known ? std::optional(known.mapped()) : std::nullopt;
  }
  void clear() { failed_.clear(); }

 private:
  static constexpr size_t kKeptMax = 100'000;
  std::multimap<int64_t, PolledRow::Attempt> failed_;
};

}  // namespace drom::sqlc

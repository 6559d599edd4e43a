// The decisions of `loadBalance`: which target gets a message, and which one after a failure.
// Messages can overlap. No I/O, clock or randomness; memory does not grow with messages or keys.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace drom {

class Balancer {
 public:
  enum class Order : uint8_t {
    fixed,     // the first target
    rotating,  // the target after the one chosen last
    random,
    by_key,     // the same target for equal keys
    last_good,  // the target that succeeded last
  };
  struct Options {
    size_t targets = 1;
    Order order = Order::fixed;
    // For `rotating` and `random`: the messages of each target in one round. Not all zero.
    std::vector<uint64_t> weights = {};
    uint64_t failovers_max = 0;  // per message
  };
  struct Attempt {
    size_t target = 0;
    uint64_t failovers = 0;
  };

  explicit Balancer(Options options);

  // `dice` is a uniform random number.
  Attempt first(std::string_view key, uint64_t dice);
  // The next attempt of the same message; nullopt: give up.
  std::optional<Attempt> failed(Attempt attempt);
  void succeeded(Attempt attempt) { last_good_ = attempt.target; }

 private:
  size_t rotate();
  size_t by_key(std::string_view key);
  size_t by_weight(uint64_t dice);

  Options options_;
  size_t next_ = 0;
  size_t last_good_ = 0;
  std::vector<uint64_t> left_;  // of the weights, in this round
  uint64_t left_sum_ = 0;
  std::vector<std::optional<size_t>> groups_;  // the target of each group of keys
};

}  // namespace drom

// The everyday part of jq, evaluated directly on Values and within a budget. It gives exactly the
// outputs of libjq or none: it declines each program and each input for which an error, a long number
// or the version of libjq could matter. Immutable once compiled; any thread; never waits.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "drom/base/value.hpp"

namespace drom::jq::direct {

// Refers to a callable that outlives it, without allocating.
template <class Out, class... In>
class Callback {
 public:
  template <class F>
  Callback(const F& callable)  // NOLINT: implicit
      : callable_(&callable), call_([](const void* own, In... arguments) -> Out {
          return (*static_cast<const F*>(own))(arguments...);
        }) {}
  Out operator()(In... arguments) const { return call_(callable_, arguments...); }

 private:
  const void* callable_;
  Out (*call_)(const void*, In...);
};

// Reads the exchange: a subject, such as "header", and a name. The subject "guess" reports a Doubt.
using Ask = Callback<Value, std::string_view, std::string_view>;

// The most steps of an evaluation with these limits. A step takes about 10 ns.
int64_t steps_within(milliseconds cpu_time, int64_t memory_bytes);

struct Options {
  // Asked whenever the steps are used up. True grants more.
  bool (*may_continue)() = nullptr;
  std::string* failed_at = nullptr;  // after an uncaught error, gets the last field that was read
};

struct Tree;

class Program {
 public:
  // Nullopt unless every version of libjq accepts the text in its old syntax, and it uses only what
  // is built in here. `why` then says what is lacking.
  static std::optional<Program> compile(std::string_view text, std::string* why = nullptr);

  // Nullopt if libjq must decide. The budget grows with the size of the input,
  // up to `steps_max`.
  std::optional<List> outputs(const Value& input, Ask ask, int64_t steps_max,
                              const Options& options = {}) const;
  // False if the outputs are the same for every input.
  bool reads_input() const;

 private:
  explicit Program(std::shared_ptr<const Tree> tree) : tree_(std::move(tree)) {}
  std::shared_ptr<const Tree> tree_;
};

}  // namespace drom::jq::direct

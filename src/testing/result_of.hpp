// Awaits from outside the event loop, by running it.
#pragma once

#include <optional>

#include "drom/base/assert.hpp"
#include "drom/engine/engine.hpp"

namespace drom::text_test {

template <class T>
async<> store_result(async<T> work, std::optional<T>& out) {
  T result = co_await std::move(work);
  out.emplace(std::move(result));
}

template <class T>
T result_of(Engine& engine, async<T> work) {
  std::optional<T> out;
  engine.run_now(store_result(std::move(work), out));
  DROM_ASSERT(out.has_value());
  return std::move(*out);
}

}  // namespace drom::text_test

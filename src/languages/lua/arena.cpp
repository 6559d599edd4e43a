#include "languages/lua/arena.hpp"

#include <algorithm>
#include <cstring>

#include "languages/lua/values.hpp"
#include "rt/coarse_clock.hpp"

namespace drom::lua {

// Pages that no script has needed stay untouched.
Arena::Arena() : memory_(std::make_unique_for_overwrite<Memory>()) {}

void Arena::clear() {
  memory_->head = Head();
  light = nullptr;
}

std::string Arena::save() const {
  return {reinterpret_cast<const char*>(memory_.get()), memory_->head.used};
}

void Arena::restore(const std::string& image) {
  std::memcpy(static_cast<void*>(memory_.get()), image.data(), image.size());
}

inline void* Arena::take(size_t grains) {
  Head& head = memory_->head;
  if (grains < head.free.size() && head.free[grains])
    return std::exchange(head.free[grains], *static_cast<void**>(head.free[grains]));
  if (grains > (kBytes - head.used) / kGrain) throw GiveUp();
  // A table that is its own __call fills the stack in quadratic time, and no hook sees it.
  if (grains >= head.free.size() && coarse_time() > deadline) throw GiveUp();
  if (grains > kLargeBytes / kGrain && light) {
    lua_sethook(light, lua_gethook(light), LUA_MASKCOUNT | LUA_MASKCALL, lua_gethookcount(light));
    light = nullptr;
  }
  void* const out = reinterpret_cast<std::byte*>(memory_.get()) + head.used;
  head.used += grains * kGrain;
  return out;
}

inline void Arena::give(void* block, size_t grains) {
  Head& head = memory_->head;
  if (grains < head.free.size())
    *static_cast<void**>(block) = std::exchange(head.free[grains], block);
}

void* Arena::allocate(void* arena, void* memory, size_t old_size, size_t size) {
  Arena& self = *static_cast<Arena*>(arena);
  const auto grains = [](size_t bytes) { return (bytes - 1) / kGrain + 1; };
  void* const out = size > 0 ? self.take(grains(size)) : nullptr;
  if (!memory) return out;
  if (out) std::memcpy(out, memory, std::min(old_size, size));
  self.give(memory, grains(old_size));
  return out;
}

}  // namespace drom::lua

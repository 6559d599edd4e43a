#include "languages/lua/in_process.hpp"

#include <atomic>
#include <unordered_map>

#include "base/c_locale.hpp"
#include "languages/lua/arena.hpp"
#include "languages/lua/guards.hpp"
#include "languages/lua/run.hpp"
#include "rt/coarse_clock.hpp"

namespace drom::lua {
namespace {

constexpr int64_t kStepsInProcess = 200'000;
constexpr int64_t kStepsOfHook = 100;
constexpr size_t kImagesMax = 1000;

// One instruction or library function can take time in proportion to the arena, so the clock counts
// as well as the instructions.
void check_allowance(lua_State* state, lua_Debug* event) {
  Allowance& allowance = *StateOwner::of(state).allowance;
  if (event->event == LUA_HOOKCOUNT && --allowance.hooks == 0) throw GiveUp();
  if (coarse_time() > allowance.deadline) throw GiveUp();
}

struct Image {
  lua_State* state = nullptr;  // null: the script does not fit
  std::string bytes;
};

// A state is never closed: all that it has is in the arena.
class Images {
 public:
  lua_State* restore(uint64_t id, const std::string& text, int hook_steps, bool light,
                     milliseconds time) {
    auto found = images_.find(id);
    if (found == images_.end()) {
      if (images_.size() >= kImagesMax) images_.clear();
      found = images_.emplace(id, Image()).first;
      found->second = make(text, hook_steps, light);
    }
    arena_.restore(found->second.bytes);
    arena_.deadline = coarse_time() + time;
    arena_.light = light ? found->second.state : nullptr;
    return found->second.state;
  }

  milliseconds deadline() const { return arena_.deadline; }

  std::vector<Allowance::Origin> origins;  // keeps its capacity

 private:
  lua_State* new_state() {
    arena_.clear();
    arena_.deadline = milliseconds::max();
    lua_State* const state = lua_newstate(Arena::allocate, &arena_);
    lua_gc(state, LUA_GCSTOP);
    return state;
  }

  Image make(const std::string& text, int hook_steps, bool light) {
    if (prelude_.empty()) prelude_ = *to_byte_code(new_state(), prelude_text(), true);
    const Result<std::string> code = to_byte_code(new_state(), text, false);
    if (!code) return {};
    lua_State* const state = new_state();
    open_libraries(state);
    guard_libraries(state);
    if (!load_script(state, prelude_, *code)) return {};
    lua_checkstack(state, 4 * LUA_MINSTACK);  // else most runs would enlarge it
    lua_sethook(state, check_allowance, LUA_MASKCOUNT | (light ? 0 : LUA_MASKCALL), hook_steps);
    return {state, arena_.save()};
  }

  Arena arena_;
  std::string prelude_;
  std::unordered_map<uint64_t, Image> images_;
};

uint64_t next_script_id() {
  static std::atomic<uint64_t> last = 0;
  return ++last;
}

}  // namespace

InProcess::InProcess(std::string text, int64_t steps_max, milliseconds time_max)
    : text_(std::move(text)),
      steps_(std::min(steps_max, kStepsInProcess)),
      time_max_(time_max),
      id_(next_script_id()) {}

std::optional<Result<Value>> InProcess::run(bool script, const Sandbox::Ask& ask) const {
  const CLocale locale;
  thread_local Images images;
  const int64_t hook_steps = std::min(steps_, kStepsOfHook);
  const bool light = steps_ == kStepsInProcess;  // a change of the hook loses up to one count
  try {
    lua_State* const state =
        images.restore(id_, text_, static_cast<int>(hook_steps), light, time_max_);
    if (!state) return std::nullopt;
    images.origins.clear();
    Allowance allowance{.hooks = steps_ / hook_steps - (light ? 1 : 0),
                        .deadline = images.deadline(),
                        .bytes = 2 * Arena::kBytes,
                        .origins = images.origins};
    Run run(state, ask, &allowance);
    return run.execute(script);
  } catch (const GiveUp&) {
    return std::nullopt;
  }
}

}  // namespace drom::lua

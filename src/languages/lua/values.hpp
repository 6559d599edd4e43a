// Values to Lua and back. Lua has no key order, decimals, times or null fields, so each table
// remembers its origin, and what a script leaves alone returns as it was. Raises no Lua error.
#pragma once

#include <map>

#include "drom/base/value.hpp"
#include "languages/lua/lua_api.hpp"
#include "model/json_scalars.hpp"

namespace drom::lua {

// Ends a run in the engine's process from anywhere, also through the frames of the Lua library. No
// script can catch it, and the state is not used again.
struct GiveUp {};

// What is left of a run in the engine's process.
struct Allowance {
  using Origin = std::pair<const void*, const Value*>;

  void spend(size_t work) {
    if (work > bytes) throw GiveUp();
    bytes -= work;
  }

  int64_t hooks;
  milliseconds deadline;
  size_t bytes;  // that may be converted
  // Such a run collects no garbage, so the address of a table identifies it.
  std::vector<Origin>& origins;
  size_t origins_sorted = 0;
};

// push() and pop() need a state that has an owner.
struct StateOwner {
  StateOwner(lua_State* state, Allowance* given) : allowance(given) { place_in(state) = this; }
  StateOwner(const StateOwner&) = delete;
  virtual ~StateOwner() = default;
  // Tells the engine of a guess, by the subject of a question.
  virtual void report(std::string_view subject) = 0;
  static StateOwner& of(lua_State* state) { return *place_in(state); }

  Allowance* const allowance;   // null in a child process
  bool has_finalizers = false;  // a script has set a metatable with __gc
  JsonScalars json_scalars;
  // The origins of floats and strings: results of functions, and the exchange's values.
  // One that stands for several values gives its plain self.
  std::map<double, Value> decimals;
  std::map<std::string, Value, std::less<>> strings;

 private:
  static StateOwner*& place_in(lua_State* state) {
    return *static_cast<StateOwner**>(lua_getextraspace(state));
  }
};

// Stops the collector while values are read, if a finalizer could change a table meanwhile. Each restart
// makes the collector work, so other scripts do without.
class CollectorPause {
 public:
  explicit CollectorPause(lua_State* state)
      : state_(StateOwner::of(state).has_finalizers ? state : nullptr) {
    if (state_) lua_gc(state_, LUA_GCSTOP);
  }
  CollectorPause(const CollectorPause&) = delete;
  ~CollectorPause() {
    if (state_) lua_gc(state_, LUA_GCRESTART);
  }

 private:
  lua_State* state_;
};

// `value` must outlive the state.
void push(lua_State* state, const Value& value);

// Pushes the result of a function, so that pop() gives a time or a decimal its kind again. False,
// with nothing pushed, for a decimal that no float identifies; pop() takes a userdata with its digits.
bool push_result(lua_State* state, const Value& value);

// Pops the top of the stack. `before` is the value that was in the same place, or null.
Result<Value> pop(lua_State* state, const Value* before = nullptr, size_t depth = 0);

// Empty if the value is not a string.
std::string_view text_at(lua_State* state, int index);

}  // namespace drom::lua

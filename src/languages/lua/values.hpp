// Values to Lua and back. Lua has no key order, decimals, times or null fields, so each table
// remembers its origin, and what a script leaves alone returns as it was. Raises no Lua error.
#pragma once

#include <lua5.4/lua.hpp>

#include "drom/base/value.hpp"

namespace drom::lua {

// `value` must outlive the state.
void push(lua_State* state, const Value& value);

// Pops the top of the stack. `before` is the value that was in the same place, or null.
Result<Value> pop(lua_State* state, const Value* before = nullptr, size_t depth = 0);

// Empty if the value is not a string.
std::string_view text_at(lua_State* state, int index);

}  // namespace drom::lua

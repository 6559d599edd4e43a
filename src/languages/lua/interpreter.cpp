#include "languages/lua/interpreter.hpp"

#include "languages/lua/run.hpp"

namespace drom::lua {
namespace {

constexpr size_t kProgramsMax = 1000;

// Never returns null, so no allocation raises a Lua error, which would skip C++ destructors.
void* allocate(void*, void* memory, size_t, size_t size) {
  if (size == 0) {
    std::free(memory);
    return nullptr;
  }
  void* const out = std::realloc(memory, size);
  if (!out) Sandbox::exceed(Sandbox::Budget::memory);
  return out;
}

// Only a metatable that has __gc at this moment gives its table a finalizer.
int watched_setmetatable(lua_State* state) {
  if (lua_istable(state, 2)) {
    lua_pushliteral(state, "__gc");
    if (lua_rawget(state, 2) != LUA_TNIL) StateOwner::of(state).has_finalizers = true;
    lua_pop(state, 1);
  }
  return lua_tocfunction(state, lua_upvalueindex(1))(state);
}

using State = std::unique_ptr<lua_State, void (*)(lua_State*)>;
State new_state() { return {lua_newstate(allocate, nullptr), lua_close}; }

struct Interpreter {
  std::string prelude;
  std::map<std::string, std::string> programs;

  Result<Value> operator()(const List& request, const Sandbox::Ask& ask) {
    if (prelude.empty()) prelude = *to_byte_code(new_state().get(), prelude_text(), true);
    const std::string& text = *request[0].as_text();
    if (!programs.contains(text)) {
      Result<std::string> code = to_byte_code(new_state().get(), text, false);
      if (!code) return code.error();
      if (programs.size() >= kProgramsMax) programs.clear();
      programs[text] = std::move(*code);
    }
    if (request.size() < 3) return Value();
    std::optional<Run> run;  // outlives the state, whose finalizers can use it
    const State state = new_state();
    open_libraries(state.get());
    lua_getglobal(state.get(), "setmetatable");
    lua_pushcclosure(state.get(), watched_setmetatable, 1);
    lua_setglobal(state.get(), "setmetatable");
    if (Result<void> loaded = load_script(state.get(), prelude, programs[text]); !loaded)
      return loaded.error();
    lua_sethook(
        state.get(), [](lua_State*, lua_Debug*) { Sandbox::exceed(Sandbox::Budget::steps); },
        LUA_MASKCOUNT, static_cast<int>(*request[1].as_int()));
    run.emplace(state.get(), ask, nullptr);
    return run->execute(*request[2].as_bool());
  }
};

}  // namespace

Sandbox::Serve make_interpreter() { return Interpreter(); }

}  // namespace drom::lua

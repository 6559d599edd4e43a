#include "languages/lua/values.hpp"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <set>

#include "base/utf8.hpp"
#include "drom/base/json.hpp"
#include "model/body_text.hpp"

namespace drom::lua {
namespace {

constexpr int kSlotsPerLevel = 8;
constexpr size_t kWorkOfValue = 128;  // in bytes

Error cannot(const std::string& what, std::string hint = {}) {
  return Error(ErrorKind::data, "lua: a message cannot hold " + what, std::move(hint));
}

void push_text(lua_State* state, std::string_view text) {
  lua_pushlstring(state, text.data(), text.size());
}

// Pushes the registry's key for the decimal that came as this float.
void push_origin_key(lua_State* state, double number) {
  push_text(state, "float " + Value(number).to_text());
}

// A float cannot hold all digits of a long decimal, so the registry keeps them for its way back. Its
// entry is false if the float alone does not tell them.
void note_origin(lua_State* state, const std::string& digits, double number) {
  constexpr size_t kSafeDigits = 15;
  if (digits.size() <= kSafeDigits) return;
  const std::string shortest = Value(number).to_text();
  const Value decimal = Decimal{digits};
  // The script itself can make a float such as 1.0.
  const bool common = shortest.size() <= kSafeDigits;
  char full[32];  // C writes 0.1 as 0.10000000000000001
  char* const end = std::to_chars(full, std::end(full), number, std::chars_format::general, 17).ptr;
  if (common && (decimal == Value(number) || decimal == Value(Decimal{std::string(full, end)})))
    return;
  push_origin_key(state, number);
  lua_pushvalue(state, -1);
  const bool other = lua_rawget(state, LUA_REGISTRYINDEX) != LUA_TNIL &&
                     Value(Decimal{std::string(text_at(state, -1))}) != decimal;
  lua_pop(state, 1);
  common || other ? lua_pushboolean(state, 0) : push_text(state, digits);
  lua_rawset(state, LUA_REGISTRYINDEX);
}

Result<Value> read_float(lua_State* state) {
  const double number = lua_tonumber(state, -1);
  if (!std::isfinite(number))
    return cannot("an infinite number or NaN", "look for a division by zero");
  push_origin_key(state, number);
  const int type = lua_rawget(state, LUA_REGISTRYINDEX);
  const Value origin = Decimal{std::string(text_at(state, -1))};
  const bool longer = type == LUA_TSTRING && origin != Value(number);
  const auto& results = StateOwner::of(state).decimals;
  const auto result = results.find(number);
  if (type == LUA_TBOOLEAN || (longer && result != results.end()))
    return Error(ErrorKind::data, "lua would round the digits of a long fraction",
                 "leave the field in its place, or copy it with jq");
  if (result != results.end()) return result->second;
  return longer ? origin : Value(number);
}

void spend(lua_State* state, size_t work) {
  if (Allowance* const allowance = StateOwner::of(state).allowance) allowance->spend(work);
}

// These two are about the table on top of the stack.
void set_origin(lua_State* state, const Value& value) {
  if (Allowance* const allowance = StateOwner::of(state).allowance) {
    allowance->origins.emplace_back(lua_topointer(state, -1), &value);
    return;
  }
  lua_pushvalue(state, -1);
  lua_pushlightuserdata(state, const_cast<Value*>(&value));
  lua_rawset(state, LUA_REGISTRYINDEX);
}

const Value* origin_of(lua_State* state) {
  if (Allowance* const allowance = StateOwner::of(state).allowance) {
    auto& all = allowance->origins;
    if (std::exchange(allowance->origins_sorted, all.size()) != all.size())
      std::ranges::sort(all, {}, &Allowance::Origin::first);
    const void* const table = lua_topointer(state, -1);
    const auto found = std::ranges::lower_bound(all, table, {}, &Allowance::Origin::first);
    return found != all.end() && found->first == table ? found->second : nullptr;
  }
  lua_pushvalue(state, -1);
  lua_rawget(state, LUA_REGISTRYINDEX);
  const auto* const origin = static_cast<const Value*>(lua_touserdata(state, -1));
  lua_pop(state, 1);
  return origin;
}

// The table's own push() has made room on the stack.
void push_item(lua_State* state, const Value& item) {
  if (item.is_int()) return lua_pushinteger(state, *item.as_int());
  push(state, item);
}

// A list gets the room that appending would give it, because `#` of a list with gaps depends on it.
void push_table(lua_State* state, const Value& value) {
  const Object* const object = value.as_object();
  const size_t size = object ? object->size() : value.as_list()->size();
  const int room = size == 0 ? 0 : static_cast<int>(std::bit_ceil(std::min<size_t>(size, 1 << 20)));
  lua_createtable(state, object ? 0 : room, object ? room : 0);
  set_origin(state, value);
  if (object) {
    for (const auto& [key, item] : *object) {
      push_text(state, key);
      push_item(state, item);
      lua_rawset(state, -3);
    }
    return;
  }
  lua_Integer index = 0;
  for (const Value& item : *value.as_list()) {
    // A nil would end the list; this is json.null.
    item.is_null() ? lua_pushlightuserdata(state, nullptr) : push_item(state, item);
    lua_rawseti(state, -2, ++index);
  }
}

void push_plain(lua_State* state, const Value& value) {
  if (!lua_checkstack(state, kSlotsPerLevel)) std::abort();
  if (value.is_null()) return lua_pushnil(state);
  if (value.is_bool()) return lua_pushboolean(state, *value.as_bool());
  if (value.is_int()) return lua_pushinteger(state, *value.as_int());
  if (value.as_real()) return lua_pushnumber(state, *value.as_real());
  if (value.is_list() || value.is_object()) return push_table(state, value);
  if (const std::string* const text = value.as_text()) return push_text(state, *text);
  if (const Bytes* const bytes = value.as_bytes()) {
    // A child gets bytes of another character set as text, and gives that back.
    spend(state, bytes->encoded() ? SIZE_MAX : value.raw().size());
    return push_text(state, value.is_readable() ? value.letters() : value.raw());
  }
  const std::string text = value.to_text();
  spend(state, kWorkOfValue + text.size());
  const bool fraction = value.is_number() && text.find_first_of(".eE") != std::string::npos;
  if (const auto real = value.to_double(); real && fraction) {
    note_origin(state, text, *real);
    return lua_pushnumber(state, *real);
  }
  if (const auto whole = value.to_int(); whole && value.is_number())
    return lua_pushinteger(state, *whole);
  push_text(state, text);  // a time, or an integer that a float would round
}

Result<Value> read_list(lua_State* state, size_t size, const List* before, size_t depth) {
  List out;
  for (size_t i = 0; i < size; ++i) {
    if (lua_rawgeti(state, -1, static_cast<lua_Integer>(i) + 1) == LUA_TNIL)
      return cannot("a table whose keys are neither all strings nor 1 to n",
                    "use tostring(key), or json.null for a gap");
    Result<Value> item = pop(state, before && i < before->size() ? &(*before)[i] : nullptr, depth);
    if (!item) return item;
    out.push_back(std::move(*item));
  }
  return Value(std::move(out));
}

Result<Value> read_table(lua_State* state, size_t depth) {
  if (depth > kJsonDepthMax)
    return cannot("a table that contains itself or nests deeper than 64 levels");
  const Value* const origin = origin_of(state);
  std::set<std::string_view> names;
  size_t size = 0;
  for (lua_pushnil(state); lua_next(state, -2) != 0; lua_pop(state, 1), ++size) {
    spend(state, kWorkOfValue + text_at(state, -2).size());
    if (lua_type(state, -2) == LUA_TSTRING) names.insert(text_at(state, -2));
  }
  const Object* const object = origin ? origin->as_object() : nullptr;
  if (size > names.size() || (size == 0 && !object))
    return read_list(state, size, origin ? origin->as_list() : nullptr, depth);
  std::vector<std::pair<std::string_view, const Value*>> fields;
  if (object)
    for (const auto& [name, item] : *object)
      if (names.erase(name) > 0 || item.is_null()) fields.emplace_back(name, &item);
  for (const std::string_view name : names) fields.emplace_back(name, nullptr);
  Object out;
  for (const auto& [name, before] : fields) {
    if (!before && find_invalid_utf8(name) != std::string_view::npos)
      return cannot("a key that is not UTF-8");
    push_text(state, name);
    lua_rawget(state, -2);
    Result<Value> item = pop(state, before, depth);
    if (!item) return item;
    out.append(std::string(name), std::move(*item));
  }
  return Value(std::move(out));
}

Result<Value> read(lua_State* state, const Value* before, size_t depth) {
  spend(state, kWorkOfValue + text_at(state, -1).size());
  if (before && !before->is_list() && !before->is_object()) {
    push(state, *before);
    const bool same =
        lua_rawequal(state, -1, -2) && lua_isinteger(state, -1) == lua_isinteger(state, -2);
    lua_pop(state, 1);
    if (same) return *before;
  }
  switch (lua_type(state, -1)) {
    case LUA_TNIL:
    case LUA_TLIGHTUSERDATA:
    case LUA_TBOOLEAN: {
      Value out = lua_isboolean(state, -1) ? Value(lua_toboolean(state, -1) != 0) : Value();
      if (StateOwner& owner = StateOwner::of(state); !owner.json_scalars.leave(out))
        owner.report("function:json");
      return out;
    }
    case LUA_TNUMBER:
      if (lua_isinteger(state, -1)) return Value(lua_tointeger(state, -1));
      return read_float(state);
    case LUA_TSTRING: {
      const std::string_view text = text_at(state, -1);
      const auto& strings = StateOwner::of(state).strings;
      const auto known = strings.find(text);
      Value out = known != strings.end() ? known->second : text_or_bytes(text);
      // It would be bytes of two charsets, or a part of a character.
      if (known == strings.end() && (out.is_bytes() || text.contains('\0')))
        for (const auto& [bytes, given] : strings)
          if (Result<void> fine = check_labelled(given); !fine) return std::move(fine.error());
      // In a document it would be written in base64.
      if (depth == 0 || !out.is_bytes()) return out;
      if (Result<void> fine = check_labelled(out); !fine) return std::move(fine.error());
      if (known != strings.end() || is_binary_data(text, "")) return out;
      return Error(ErrorKind::data, "lua: a string in a table is not UTF-8",
                   "sub() counts bytes; cut a text at utf8.offset(text, n)");
    }
    case LUA_TUSERDATA:
      lua_getiuservalue(state, -1, 1);
      return Value(Decimal{std::string(text_at(state, -1))});
    case LUA_TTABLE: return read_table(state, depth + 1);
    default: return cannot(std::string("a ") + luaL_typename(state, -1));
  }
}

}  // namespace

std::string_view text_at(lua_State* state, int index) {
  size_t size = 0;
  const char* const text =
      lua_type(state, index) == LUA_TSTRING ? lua_tolstring(state, index, &size) : "";
  return {text, size};
}

void push(lua_State* state, const Value& value) {
  push_plain(state, value);
  StateOwner& owner = StateOwner::of(state);
  if (value.is_null() || value.is_bool()) return owner.json_scalars.enter(value);
  if (lua_type(state, -1) == LUA_TSTRING) {
    const auto [known, added] = owner.strings.emplace(text_at(state, -1), value);
    if (!added && known->second.kind() != value.kind()) known->second = text_or_bytes(known->first);
  } else if (value.is_number() && !lua_isinteger(state, -1) &&
             Value(lua_tonumber(state, -1)) == value) {
    const auto [known, added] = owner.decimals.emplace(lua_tonumber(state, -1), value);
    if (!added && known->second.to_text() != value.to_text()) known->second = known->first;
  }
}

bool push_result(lua_State* state, const Value& value) {
  StateOwner& owner = StateOwner::of(state);
  if (const WallTime* const time = value.as_time()) owner.strings.emplace(value.to_text(), *time);
  if (!value.as_decimal()) {
    push(state, value);
    return true;
  }
  const double number = value.to_double().value_or(0);
  push_origin_key(state, number);
  const int type = lua_rawget(state, LUA_REGISTRYINDEX);
  const bool taken = type != LUA_TNIL && Value(Decimal{std::string(text_at(state, -1))}) != value;
  lua_pop(state, 1);
  if (!taken && Value(number) == value) {
    owner.decimals[number] = value;
    lua_pushnumber(state, number);
    return true;
  }
  const std::optional<int64_t> whole = value.to_int();
  if (whole) lua_pushinteger(state, *whole);
  return whole.has_value();
}

Result<Value> pop(lua_State* state, const Value* before, size_t depth) {
  if (!lua_checkstack(state, kSlotsPerLevel)) std::abort();
  const int top = lua_gettop(state);
  Result<Value> out = read(state, before, depth);
  lua_settop(state, top - 1);
  return out;
}

}  // namespace drom::lua

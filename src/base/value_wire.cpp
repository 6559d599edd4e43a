#include "base/value_wire.hpp"

#include <bit>

namespace drom {
namespace {

using Kind = Value::Kind;
constexpr int kDepthMax = 1000;
// Tags beside those of Kind.
constexpr char kEncoded = 16;   // bytes, character set, letters
constexpr char kCaseless = 17;  // precedes an object
static_assert(static_cast<int>(Kind::object) == 9, "the numbers of the kinds are stored");

// Seven bits in a byte, lowest first.
void put(std::string& out, uint64_t number) {
  for (; number > 127; number >>= 7) out += static_cast<char>(number | 128);
  out += static_cast<char>(number);
}

void put(std::string& out, std::string_view text) {
  put(out, text.size());
  out += text;
}

// A tag is a number too. Needless zeros in it, which every release skips, count its Value::Former.
void put_tag(std::string& out, const Value& value) {
  out += static_cast<char>(value.kind());
  for (auto left = static_cast<int>(value.former()); left > 0; --left) {
    out.back() = static_cast<char>(out.back() | 128);
    out += '\0';
  }
}

struct Reader {
  std::string_view rest;
  bool damaged = false;

  uint64_t number() {
    uint64_t out = 0;
    for (int shift = 0; shift < 64 && !rest.empty(); shift += 7) {
      const uint64_t byte = static_cast<uint8_t>(rest.front());
      rest.remove_prefix(1);
      out |= (byte & 127) << shift;
      if (byte < 128) return out;
    }
    damaged = true;
    return 0;
  }
  std::string text() {
    const uint64_t size = number();
    damaged |= size > rest.size();
    std::string out(rest.substr(0, size));
    rest.remove_prefix(out.size());
    return out;
  }
  Value value(int depth) {
    damaged |= depth > kDepthMax;
    const size_t before = rest.size();
    const uint64_t tag = number();
    const auto former = static_cast<Value::Former>(before - rest.size() - 1);
    Value out = tagged(tag, depth);
    if (former == Value::Former::json_value || former == Value::Former::bytes)
      out.set_former(former);
    return out;
  }
  Value tagged(uint64_t tag, int depth) {
    if (tag == kEncoded) {
      Bytes bytes(text());
      std::string charset = text();
      return Bytes::received(std::move(bytes), std::move(charset), text());
    }
    const bool caseless = tag == kCaseless;
    if (caseless) tag = number();
    switch (static_cast<Kind>(tag)) {
      case Kind::null: return {};
      case Kind::boolean: return number() != 0;
      case Kind::integer: return static_cast<int64_t>(number());
      case Kind::real: return std::bit_cast<double>(number());
      case Kind::decimal: return Decimal{text()};
      case Kind::text: return text();
      case Kind::bytes: {
        const uint64_t origin = number();
        return origin == 0   ? Bytes(text())
               : origin == 1 ? Bytes::received(Bytes(text()))
                             : Bytes::labelled(Bytes(text()));
      }
      case Kind::time: return WallTime(microseconds(static_cast<int64_t>(number())));
      case Kind::list: {
        List out;
        for (uint64_t left = number(); left > 0 && !damaged; --left)
          out.push_back(value(depth + 1));
        return out;
      }
      case Kind::object: {
        Object out;
        if (caseless) out.ignore_case();
        for (uint64_t left = number(); left > 0 && !damaged; --left) {
          std::string key = text();
          out.append(std::move(key), value(depth + 1));
        }
        return out;
      }
    }
    damaged = true;
    return {};
  }
};

// Looks the first name with a letter up in another spelling.
bool ignores_case(const Object& object) {
  for (const auto& [key, item] : object) {
    std::string other = key;
    for (char& c : other)
      if ((c | ' ') >= 'a' && (c | ' ') <= 'z') c ^= ' ';
    if (other != key) return object.find(other) == &item;
  }
  return false;
}

}  // namespace

void append_wire(std::string& out, const Value& value) {
  if (value.is_bytes() && value.as_bytes()->encoded()) return append_wire(out, value.letters());
  put_tag(out, value);
  switch (value.kind()) {
    case Kind::null: return;
    case Kind::boolean: return put(out, *value.as_bool());
    case Kind::integer: return put(out, *value.as_int());
    case Kind::real: return put(out, std::bit_cast<uint64_t>(*value.as_real()));
    case Kind::decimal: return put(out, value.as_decimal()->digits);
    case Kind::bytes:  // release 0.5.0 reads 2 as 1
      put(out, value.as_bytes()->label() ? 2 : value.as_bytes()->is_received() ? 1 : 0);
      [[fallthrough]];
    case Kind::text: return put(out, value.raw());
    case Kind::time: return put(out, value.as_time()->time_since_epoch().count());
    case Kind::list:
      put(out, value.as_list()->size());
      for (const Value& item : *value.as_list()) append_wire(out, item);
      return;
    case Kind::object:
      put(out, value.as_object()->size());
      for (const auto& [key, item] : *value.as_object()) {
        put(out, key);
        append_wire(out, item);
      }
  }
}

bool append_exact(std::string& out, const Value& value, int depth) {
  if (depth > kDepthMax) return false;
  if (const List* const list = value.as_list()) {
    out += static_cast<char>(Kind::list);
    put(out, list->size());
    for (const Value& item : *list)
      if (!append_exact(out, item, depth + 1)) return false;
  } else if (const Object* const object = value.as_object()) {
    if (ignores_case(*object)) out += kCaseless;
    out += static_cast<char>(Kind::object);
    put(out, object->size());
    for (const auto& [key, item] : *object) {
      put(out, key);
      if (!append_exact(out, item, depth + 1)) return false;
    }
  } else if (value.is_bytes() && value.as_bytes()->encoded()) {
    out += kEncoded;
    put(out, value.raw());
    put(out, value.as_bytes()->encoded()->charset);
    put(out, value.as_bytes()->encoded()->letters);
  } else {
    append_wire(out, value);
  }
  return true;
}

std::optional<Value> take_wire(std::string_view& bytes) {
  Reader reader{bytes};
  Value out = reader.value(0);
  if (reader.damaged) return std::nullopt;
  bytes = reader.rest;
  return out;
}

std::optional<Value> read_wire(std::string_view bytes) {
  std::optional<Value> out = take_wire(bytes);
  if (!bytes.empty()) return std::nullopt;
  return out;
}

size_t footprint(const Value& value) {
  size_t out = sizeof(Value) + value.raw().size();
  if (const List* const list = value.as_list())
    for (const Value& item : *list) out += footprint(item);
  if (const Object* const object = value.as_object())
    for (const auto& [name, item] : *object)
      out += sizeof(std::string) + name.size() + footprint(item);
  return out;
}

}  // namespace drom

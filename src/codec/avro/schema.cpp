#include "codec/avro/schema.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "codec/avro/branches.hpp"
#include "codec/member.hpp"
#include "codec/walk.hpp"
#include "config/option_value.hpp"
#include "drom/base/json.hpp"

namespace drom::avro {
namespace {

using codec::Walk;

constexpr std::array<std::string_view, 13> kKinds = {
    "null",   "boolean", "int",  "long",  "float", "double", "bytes",
    "string", "record",  "enum", "fixed", "array", "map"};

struct TimeType {
  std::string_view name;
  Kind kind;
  Logical logical;
  int64_t unit_ns;
};
constexpr TimeType kTimeTypes[] = {
    {"date", Kind::int32, Logical::date, 86'400'000'000'000},
    {"time-millis", Kind::int32, Logical::clock, 1'000'000},
    {"time-micros", Kind::int64, Logical::clock, 1000},
    {"timestamp-millis", Kind::int64, Logical::timestamp, 1'000'000},
    {"timestamp-micros", Kind::int64, Logical::timestamp, 1000},
    {"timestamp-nanos", Kind::int64, Logical::timestamp, 1},
    {"local-timestamp-millis", Kind::int64, Logical::local, 1'000'000},
    {"local-timestamp-micros", Kind::int64, Logical::local, 1000},
    {"local-timestamp-nanos", Kind::int64, Logical::local, 1},
};

using codec::member;

std::string full_name(const std::string& name, const std::string& space) {
  return space.empty() || name.contains('.') ? name : space + "." + name;
}

std::vector<std::string> aliases_of(const Value& node) {
  std::vector<std::string> out;
  if (const Value names = member(node, "aliases"); names.is_list())
    for (const Value& name : *names.as_list()) out.push_back(name.to_text());
  return out;
}

// Lower is better; 3 is no match.
int distance(const Type& writer, const Type& reader) {
  const Kind from = writer.kind;
  const Kind to = reader.kind;
  if (from != to) {
    const bool wider = from >= Kind::int32 && from < to && to <= Kind::float64;
    const bool letters = std::min(from, to) == Kind::bytes && std::max(from, to) == Kind::string;
    return wider || letters ? 2 : 3;
  }
  if (writer.size != reader.size) return 3;
  if (writer.name == reader.name) return 0;
  return is_called(reader, writer.name) ? 1 : 3;
}

class Parser {
 public:
  Result<Schema> parse(const Value& document, const Object& before) {
    for (const auto& [name, other] : before) {
      const Walk::Level level(walk_, name);
      type(other, "");
      defined_.clear();
    }
    const Type* const root = type(document, "");
    if (!walk_.ok()) return walk_.result({}).error();
    const auto is_root = [&](const auto& one) { return one.get() == root; };
    std::swap(schema_.types.front(), *std::ranges::find_if(schema_.types, is_root));
    schema_.json = to_json(document);
    return std::move(schema_);
  }

 private:
  const Type* type(const Value& node, const std::string& space) {
    Type& out = *schema_.types.emplace_back(std::make_unique<Type>());
    if (!walk_.spend(sizeof(Type) + space.size())) return &out;
    if (node.is_list()) return choice(out, *node.as_list(), space);
    out.name = node.is_object() ? text(node, "type") : walk_.text(node);
    out.kind = static_cast<Kind>(std::ranges::find(kKinds, out.name) - kKinds.begin());
    if (out.name == "error") out.kind = Kind::record;
    if (out.kind == Kind::choice || (out.kind > Kind::string && !node.is_object())) {
      for (const std::string& name : {full_name(out.name, space), out.name})
        if (named_.contains(name)) return named_[name];
      walk_.fail("unknown type " + in_quotes(out.name), "define a type before its first use");
    } else if (out.kind == Kind::array || out.kind == Kind::map) {
      out.parts.push_back(type_at(node, out.kind == Kind::array ? "items" : "values", space));
    } else if (out.kind > Kind::string) {
      define(out, node, space);
    }
    read_logical(out, node);
    out.written = node;
    return &out;
  }

  const Type* choice(Type& out, const List& branches, const std::string& space) {
    out.kind = Kind::choice;
    for (const Value& branch : branches) {
      const Walk::Level level(walk_, out.parts.size());
      if (branch.is_list()) walk_.fail("a union cannot contain a union");
      if (!walk_.ok()) break;
      out.parts.push_back(type(branch, space));
      if (out.name.size() < 200)
        out.name += (out.name.empty() ? "" : " or ") + out.parts.back()->name;
    }
    return &out;
  }

  void define(Type& out, const Value& node, const std::string& outer) {
    const Value own = member(node, "namespace");
    out.name = full_name(text(node, "name"), own.is_null() ? outer : own.to_text());
    out.aliases = aliases_of(node);
    out.fallback = member(node, "default").to_text();
    named_[out.name] = &out;
    if (!defined_.insert(out.name).second) walk_.fail(in_quotes(out.name) + " is defined twice");
    if (out.kind == Kind::fixed) {
      out.size = integer(node, "size", 0, INT32_MAX);
      return;
    }
    const size_t dot = out.name.rfind('.');
    const std::string space = out.name.substr(0, dot == std::string::npos ? 0 : dot);
    const bool is_record = out.kind == Kind::record;
    const char* const key = is_record ? "fields" : "symbols";
    const Walk::Level list_level(walk_, key);
    const Value items = member(node, key);
    if (!items.is_list()) return walk_.expected("a list", items);
    std::set<std::string> names;
    for (const Value& item : *items.as_list()) {
      const Walk::Level level(walk_, out.fields.size());
      Field field{.name = is_record ? text(item, "name") : walk_.text(item)};
      if (!names.insert(field.name).second) walk_.fail(in_quotes(field.name) + " is defined twice");
      if (!walk_.ok()) return;
      if (is_record) {
        field.aliases = aliases_of(item);
        field.type = type_at(item, "type", space);
        if (const Value* const fallback = item.as_object()->find("default"))
          field.fallback = *fallback;
      }
      out.fields.push_back(std::move(field));
    }
    if (is_record)
      out.layout = layouts_.emplace(std::move(names), layouts_.size() + 1).first->second;
  }

  // An unknown or invalid logical type counts as its underlying type, as the specification says.
  static void read_logical(Type& out, const Value& node) {
    const std::string name = member(node, "logicalType").to_text();
    for (const TimeType& time : kTimeTypes) {
      if (name != time.name || out.kind != time.kind) continue;
      out.logical = time.logical;
      out.unit_ns = time.unit_ns;
    }
    if (name != "decimal" || (out.kind != Kind::bytes && out.kind != Kind::fixed)) return;
    const int64_t precision = member(node, "precision").to_int().value_or(0);
    const Value given = member(node, "scale");
    const int64_t scale = given.is_null() ? 0 : given.to_int().value_or(-1);
    if (precision < 1 || precision > INT32_MAX || scale < 0 || scale > precision) return;
    out.logical = Logical::decimal;
    out.precision = precision;
    out.scale = scale;
  }

  const Type* type_at(const Value& node, std::string_view key, const std::string& space) {
    const Walk::Level level(walk_, key);
    return type(member(node, key), space);
  }
  std::string text(const Value& node, std::string_view key) {
    const Walk::Level level(walk_, key);
    return walk_.text(member(node, key));
  }
  int64_t integer(const Value& node, std::string_view key, int64_t least, int64_t most) {
    const Walk::Level level(walk_, key);
    return walk_.integer(member(node, key), least, most);
  }

  Walk walk_{"invalid Avro schema", size_t{64} << 20};
  Schema schema_;
  std::map<std::string, const Type*> named_;
  std::map<std::set<std::string>, size_t> layouts_;
  std::set<std::string> defined_;  // by the current document
};

}  // namespace

Result<Schema> parse_schema(const Value& document, const Object& before) {
  return Parser().parse(document, before);
}

const Type* match(const Type& writer, const Type& reader) {
  const auto rank = [&](const Type* type) { return distance(writer, *type); };
  const bool has_branches = reader.kind == Kind::choice && !reader.parts.empty();
  const Type* const best = has_branches ? std::ranges::min(reader.parts, {}, rank) : &reader;
  return rank(best) < 3 ? best : nullptr;
}

std::string to_binary(const std::string& digits, bool negative) {
  std::string out(digits.size() / 2 + 1, '\0');
  for (const char digit : digits) {
    unsigned carry = digit - '0';
    for (size_t i = out.size(); i-- > 0; carry >>= 8) {
      carry += static_cast<uint8_t>(out[i]) * 10U;
      out[i] = static_cast<char>(carry);
    }
  }
  if (negative) negate(out);
  while (out.size() > 1 && out[0] == ((out[1] & 0x80) ? '\xFF' : '\0')) out.erase(0, 1);
  return out;
}

void negate(std::string& number) {
  unsigned carry = 1;
  for (size_t i = number.size(); i-- > 0; carry >>= 8) {
    carry += static_cast<uint8_t>(~number[i]);
    number[i] = static_cast<char>(carry);
  }
}

}  // namespace drom::avro

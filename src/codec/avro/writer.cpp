#include <algorithm>
#include <bit>
#include <map>

#include "base/charset.hpp"
#include "codec/avro/branches.hpp"
#include "codec/exact_number.hpp"
#include "codec/walk.hpp"
#include "config/option_value.hpp"
#include "expr/time_guess.hpp"
#include "spi/guess_site.hpp"

namespace drom::avro {
namespace {

using codec::kTypeKey;
using codec::Walk;

constexpr int64_t kDigitsMax = 1200;  // converting a decimal takes quadratic time

// The digits 7 to 9 of the fraction of a second, which a WallTime lacks.
int64_t last_nanoseconds(std::string_view text) {
  const size_t point = text.find('.');
  if (point == std::string_view::npos) return 0;
  text.remove_prefix(point + 1);
  std::string digits(text.substr(0, text.find_first_not_of("0123456789")));
  digits.resize(9, '0');
  return std::stoi(digits.substr(6));
}

// Only a timestamp is an instant. The other types keep the day and the hour that the text shows:
// applying its offset would move midnight of 1 March into February.
Result<WallTime> parse_time(std::string text, Logical logical) {
  if (logical == Logical::clock) text.insert(0, "1970-01-01T");
  Result<WallTime> instant = parse_iso8601(text);
  if (!instant || logical == Logical::timestamp) return instant;
  return parse_iso8601(text.substr(0, text.find_first_of("Z+-", 10)));
}

// A number in a coarser unit gives early 1970. One in a finer unit, or yyyyMMdd as days, gives a year
// after 9999. The largest and the negative numbers are left alone, since they often mark "never".
bool has_other_unit(const Type& type, int64_t number) {
  constexpr double kApril1970 = 1e7, kYear10000 = 2.535e11, kSecondsOf2001 = 1e9;
  if (type.logical == Logical::clock || number == INT64_MAX) return false;
  const auto count = static_cast<double>(number);
  const double seconds = count * static_cast<double>(type.unit_ns) / 1e9;
  return (seconds > kYear10000 && number != INT32_MAX) ||
         (seconds < kApril1970 && count >= kSecondsOf2001);
}

class Writer {
 public:
  explicit Writer(size_t bytes_max) : walk_("cannot write Avro", bytes_max) {}

  void datum(const Type& type, const Value& value) {
    if (type.kind != Kind::choice && fit(type, value) == Fit::none)
      walk_.expected(type.name, value);
    if (!walk_.ok()) return;
    switch (type.kind) {
      case Kind::null: return;
      case Kind::boolean: return little_endian(walk_.boolean(value) ? 1 : 0, 1);
      case Kind::int32: return number(walk_.integer(ticks(type, value), INT32_MIN, INT32_MAX));
      case Kind::int64: return number(walk_.integer(ticks(type, value), INT64_MIN, INT64_MAX));
      case Kind::float32: return little_endian(std::bit_cast<uint32_t>(walk_.single(value)), 4);
      case Kind::float64: return little_endian(std::bit_cast<uint64_t>(walk_.real(value)), 8);
      case Kind::bytes: return sized(binary(type, value));
      case Kind::fixed: return fixed(type, binary(type, value));
      case Kind::string: return sized(walk_.text(value));
      case Kind::record: return record(type, *value.as_object());
      case Kind::enumeration: return number(index_of(type, walk_.text(value), "symbol"));
      case Kind::choice: return choice(type, value, nullptr);
      case Kind::array:
        if (!value.as_list()->empty()) number(std::ssize(*value.as_list()));
        items(*type.parts[0], *value.as_list());
        return number(0);
      case Kind::map: return map(*type.parts[0], *value.as_object());
    }
  }

  void container(const Schema& schema, const List& values, std::string_view marker) {
    items(*schema.types[0], values);
    const std::string block = std::exchange(out_, kMagic);
    number(1);
    sized("avro.schema");
    sized(schema.json);
    number(0);
    out_ += marker;
    if (values.empty()) return;
    number(std::ssize(values));
    sized(block);
    out_ += marker;
  }

  void fallback(const Field& field) {
    in_default_ = true;
    datum(*field.type, field.fallback.value_or(Value()));
  }

  // Returns the branch, or null after an error.
  const Type* unnamed(const Type& type, const Value& value) {
    const size_t start = out_.size();
    if (value.is_object() && has_rivals(type)) return closest(type, value);
    for (const Fit wanted : {Fit::exact, Fit::near, Fit::converted, Fit::remote})
      for (const Type* const part : type.parts)
        if (fit(*part, value) == wanted && attempt(type, *part, value, start)) return part;
    walk_.expected(type.name, value);
    return nullptr;
  }

  Result<Value> result(const GuessSite& site = {}) {
    if (walk_.ok() && !unclear_time_.empty()) {
      const Result<void> fine =
          site.guessed(Guess::unclear_time, unclear_time_,
                       "read it with parseTime first, which takes a unit or a zone");
      if (!fine) return fine.error();
    }
    return walk_.result(Bytes(std::move(out_)));
  }

 private:
  void number(int64_t value) {
    uint64_t bits = (static_cast<uint64_t>(value) << 1) ^ static_cast<uint64_t>(value >> 63);
    for (; bits >= 0x80; bits >>= 7) out_ += static_cast<char>(bits | 0x80);
    out_ += static_cast<char>(bits);
  }
  void little_endian(uint64_t bits, int size) {
    for (; size > 0; --size, bits >>= 8) out_ += static_cast<char>(bits);
  }
  void sized(std::string_view bytes) {
    number(std::ssize(bytes));
    out_ += bytes;
  }
  void fixed(const Type& type, std::string_view bytes) {
    if (bytes.size() != type.size)
      walk_.fail("expected " + std::to_string(type.size) + " bytes, found " +
                 std::to_string(bytes.size()));
    out_ += bytes;
  }

  [[gnu::cold]] void note_unclear_time(const char* what) {
    if (in_default_ || !unclear_time_.empty()) return;
    unclear_time_ =
        "the time" + (field_ ? " in the field " + in_quotes(field_->name) : "") + " " + what;
  }

  // A time as the number that its logical type counts.
  Value ticks(const Type& type, const Value& value) {
    if (type.unit_ns == 0) return value;
    // What is read as a number can come back as its text. As a date, 20240301 must not count days.
    if (value.is_number() || (!is_read_as_time(type) && value.to_int())) {
      if (has_other_unit(type, value.to_int().value_or(0)))
        note_unclear_time("is a number that seems to have another unit than its Avro type");
      return value;
    }
    const bool is_instant = value.as_time() && type.logical != Logical::clock;
    const std::string text = is_instant ? "" : value.to_text();
    const Result<WallTime> time = is_instant ? *value.as_time() : parse_time(text, type.logical);
    if (!time) {
      walk_.expected("a number or a time in ISO 8601", value);
      return {};
    }
    if (type.logical == Logical::timestamp && expr::is_local_time(text))
      note_unclear_time("has no offset, and is read as UTC");
    int64_t since = time->time_since_epoch().count();
    if (const int64_t unit = type.unit_ns / 1000; unit > 0)
      return since / unit - (since % unit < 0 ? 1 : 0);
    if (__builtin_mul_overflow(since, 1000, &since) ||
        __builtin_add_overflow(since, last_nanoseconds(text), &since))
      walk_.fail("the time is too far from 1970 for nanoseconds");
    return since;
  }

  std::string binary(const Type& type, const Value& value) {
    if (in_default_ && value.is_text()) {  // a schema writes each byte as one character
      if (Result<std::string> bytes = encode_text(value.raw(), "ISO-8859-1"))
        return std::move(*bytes);
    }
    if (type.logical != Logical::decimal) return walk_.binary(value);
    const auto exact = codec::ExactNumber::parse(value.to_text());
    const int64_t zeros = exact ? exact->exponent + type.scale : -1;
    if (zeros < 0 || std::ssize(exact->digits) + zeros > type.precision) {
      walk_.fail("expected a number with at most " + std::to_string(type.precision - type.scale) +
                 " digits before the point and " + std::to_string(type.scale) + " after it");
      return {};
    }
    if (std::ssize(exact->digits) + zeros > kDigitsMax) {
      walk_.fail("the decimal has more than " + std::to_string(kDigitsMax) + " digits");
      return {};
    }
    std::string out = to_binary(exact->digits + std::string(zeros, '0'), exact->negative);
    if (out.size() < type.size)
      out.insert(0, type.size - out.size(), exact->negative ? '\xFF' : '\0');
    return out;
  }

  int64_t index_of(const Type& type, const std::string& name, const char* noun) {
    const auto found = std::ranges::find(type.fields, name, &Field::name);
    if (found == type.fields.end())
      walk_.fail(type.name + " has no " + noun + " " + in_quotes(name));
    return found - type.fields.begin();
  }

  void record(const Type& type, const Object& object) {
    size_t used = 0;
    for (const Field& field : type.fields) {
      const Walk::Level level(walk_, field.name);
      const Value* const value = object.find(field.name);
      field_ = &field;
      const bool outer = std::exchange(in_default_, in_default_ || !value);
      if (value && field.type->kind == Kind::choice && has_rivals(*field.type)) {
        choice(*field.type, *value, object.find(field.name + kTypeKey));
      } else {
        datum(*field.type, value ? *value : field.fallback.value_or(Value()));
      }
      in_default_ = outer;
      if (value) ++used;
    }
    if (used == object.size()) return;
    for (const auto& [key, value] : object) {
      if (!walk_.ok()) return;
      if (!key.ends_with(kTypeKey)) {
        index_of(type, key, "field");
      } else if (std::ranges::count(type.fields, key, &Field::name) > 0) {
        continue;
      } else if (key != kTypeKey) {
        index_of(type, key.substr(0, key.rfind('@')), "field");
      } else if (!is_called(type, value.raw())) {
        walk_.fail("the @type is " + in_quotes(value.to_text()) + "; expected " + type.name,
                   "to write it as another type, change or remove its @type");
      }
    }
  }

  void items(const Type& type, const List& list) {
    for (size_t i = 0; i < list.size() && walk_.ok(); ++i) {
      const Walk::Level level(walk_, i);
      datum(type, list[i]);
    }
  }

  void map(const Type& type, const Object& object) {
    if (!object.empty()) number(std::ssize(object));
    for (const auto& [key, value] : object) {
      const Walk::Level level(walk_, key);
      sized(walk_.text(key));
      datum(type, value);
    }
    number(0);
  }

  // `beside` is the name that the record states for this field, if any.
  void choice(const Type& type, const Value& value, const Value* beside) {
    if (!walk_.ok()) return;
    const size_t start = out_.size();
    const Object* const object = value.as_object();
    const auto unknown = [&](const Value& name) {
      walk_.fail("the @type is " + in_quotes(name.to_text()) + "; expected " + type.name,
                 "change or remove it");
    };
    const Type* part = nullptr;
    if (beside && !value.is_null()) {
      part = branch_called(type, beside->raw());
      return part ? branch(type, *part, value) : unknown(*beside);
    }
    if (const Value* const name = object ? object->find(kTypeKey) : nullptr) {
      part = branch_called(type, name->raw());
      const bool is_key = part && part->kind == Kind::record &&
                          std::ranges::count(part->fields, kTypeKey, &Field::name) == 0;
      if (is_key) return branch(type, *part, value);
      const Value* const content = object->size() == 2 ? object->find("value") : nullptr;
      if (part && content) return branch(type, *part, *content);
      if (std::ranges::none_of(type.parts, takes_type_key)) return unknown(*name);
    }
    if (unnamed(type, value) || !object || object->size() != 1) return;
    // Avro's JSON encoding: {"string": "tea"}, with a character for each byte.
    const auto& [name, content] = *object->begin();
    part = branch_called(type, name);
    if (!part) return;
    const bool outer = std::exchange(in_default_, in_default_ || content.is_text());
    attempt(type, *part, content, start);
    in_default_ = outer;
  }

  static bool takes_type_key(const Type* type) {
    return type->kind == Kind::map || std::ranges::count(type->fields, kTypeKey, &Field::name) > 0;
  }
  void branch(const Type& type, const Type& part, const Value& value) {
    number(std::ranges::find(type.parts, &part) - type.parts.begin());
    datum(part, value);
  }
  // After a tie, an outer union must not settle for a branch that fits less well.
  bool retry() { return !tied_ && walk_.retry(); }
  bool attempt(const Type& type, const Type& part, const Value& value, size_t start) {
    if (!retry()) return false;
    out_.resize(start);
    const bool was_clear = unclear_time_.empty();
    branch(type, part, value);
    if (was_clear && !walk_.ok()) unclear_time_.clear();
    return walk_.ok();
  }

  // Tries the records by their gap to the value. A map that follows a record comes after all that
  // can fit.
  const Type* closest(const Type& type, const Value& value) {
    std::multimap<Gap, const Type*> order;
    for (const Type* const part : type.parts) {
      if (part->kind == Kind::record) order.emplace(gap(*part, *value.as_object()), part);
      if (part->kind == Kind::map)
        order.emplace(Gap{.missing = order.empty() ? 0 : SIZE_MAX}, part);
    }
    const size_t start = out_.size();
    for (auto at = order.begin(); at != order.end(); ++at) {
      const auto [own, part] = *at;
      if (own.unfit > 0 && at != order.begin()) break;  // the first gives the error
      if (!attempt(type, *part, value, start)) continue;
      const size_t end = out_.size();
      // A default belongs to the first branch that takes it.
      const bool can_tie = part->kind == Kind::record && !in_default_;
      for (++at; can_tie && at != order.end() && at->first == own; ++at) {
        if (!attempt(type, *at->second, value, end)) continue;
        tied_ = true;
        walk_.fail("the value fits both " + part->name + " and " + at->second->name,
                   "give it the key @type with one of these names, or read it with "
                   "includeType: always");
        return nullptr;
      }
      out_.resize(end);
      return retry() ? part : nullptr;
    }
    walk_.expected(type.name, value);
    return nullptr;
  }

  Walk walk_;
  std::string out_;
  const Field* field_ = nullptr;  // the latest; a path could show the keys of a map
  std::string unclear_time_;      // the first guess
  bool in_default_ = false;
  bool tied_ = false;
};

}  // namespace

Result<Value> write_datum(const Schema& schema, const Value& value, size_t bytes_max,
                          const GuessSite& site) {
  Writer writer(bytes_max);
  writer.datum(*schema.types[0], value);
  return writer.result(site);
}

const Type* branch_taken(const Type& choice, const Value& value) {
  return Writer(SIZE_MAX).unnamed(choice, value);
}

Result<Value> write_default(const Field& field) {
  Writer writer(size_t{16} << 20);
  writer.fallback(field);
  return writer.result();
}

Result<Value> write_container(const Schema& schema, const List& values, std::string_view marker,
                              size_t bytes_max, const GuessSite& site) {
  Writer writer(bytes_max);
  writer.container(schema, values, marker);
  return writer.result(site);
}

}  // namespace drom::avro

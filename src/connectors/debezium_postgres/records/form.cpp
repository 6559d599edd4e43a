#include "connectors/debezium_postgres/records/form.hpp"

#include <algorithm>

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "connectors/debezium_postgres/records/schemas.hpp"
#include "drom/base/json.hpp"
#include "spi/guess_site.hpp"

namespace drom::capture {
namespace {

constexpr size_t kGapBytes = 32;
constexpr size_t kDatumBytesMax = size_t{1} << 31U;

// Java's toString()
std::string java_text(const Value& value) {
  if (value.is_list()) return "[" + separated(*value.as_list(), ", ", java_text) + "]";
  if (!value.is_object()) return value.is_null() ? "null" : value.to_text();
  std::vector<std::string> fields;
  for (const auto& [name, member] : *value.as_object())
    if (!member.is_null()) fields.push_back(name + "=" + java_text(member));
  return "Struct{" + separated(fields, ",") + "}";
}

// The bytes of a key choose its partition, so it needs Jackson's escapes: capital digits, and
// surrogates for a character of four bytes.
std::string with_java_escapes(std::string json) {
  const auto is_special = [](unsigned char c) { return c == '\\' || c >= 0xF0; };
  if (std::ranges::none_of(json, is_special)) return json;
  std::string out;
  const auto escape = [&](unsigned code) {
    if (code == '\b' || code == '\f') return static_cast<void>(out += code == '\b' ? "\\b" : "\\f");
    out += "\\u" + ascii_upper(hex_number(code, 4));
  };
  for (std::string_view rest = json; !rest.empty();) {
    const size_t size = rest.starts_with("\\u00") ? 6
                        : rest[0] == '\\'         ? 2
                        : is_special(rest[0])     ? 4
                                                  : 1;
    const std::string_view one = rest.substr(0, size);
    if (size == 6) escape(hex_digit(one[4]) * 16 + hex_digit(one[5]));
    if (size == 4) std::ranges::for_each(to_utf16(one), escape);
    if (size < 4) out += one;
    rest.remove_prefix(one.size());
  }
  return out;
}

}  // namespace

Result<Form> Form::make(const Part& part, const Converter& converter, Encoding encoding,
                        const std::string& topic) {
  using enum Converter::Kind;
  Form out;
  if (part.is_null() && (part.type.empty() || converter.kind != json)) return out;
  if (converter.kind == bytes && !is_among(part.type, {"bytes", "string"}))
    return Error(ErrorKind::config,
                 "its " + converter.side + " is of the type " + part.type +
                     ", and its converter takes bytes",
                 "choose another converter");
  encoding.decimals_as_numbers = converter.decimals_as_numbers;
  encoding.java_reals = converter.kind == json;
  encoding.flat_arrays = converter.with_schema || converter.kind == avro;
  out.kind_ = converter.kind == none && (part.from == Part::From::fields || part.type == "array")
                  ? json
                  : converter.kind;
  out.encoding_ = encoding;
  out.is_json_key_ = converter.kind == json && converter.side == "key";
  // The registry's clients write a schema of only bytes without the length.
  out.is_binary_ =
      part.type == "bytes" && (converter.kind == avro ? !part.optional : part.name.empty());
  if (converter.with_schema)
    out.tail_ = R"({"schema":)" + connect_schema(part, encoding) + R"(,"payload":)";
  Result<void> done = out.add(part, converter);
  if (converter.with_schema) out.tail_ += '}';
  out.size_ += out.tail_.size();
  if (done && converter.kind == avro) done = out.prepare_avro(part, converter, topic);
  if (!done) return done.error();
  return out;
}

Result<void> Form::add(const Part& part, const Converter& converter) {
  if (part.from == Part::From::fields) {
    tail_ += '{';
    for (const Part& one : part.fields) {
      if (part.find(one.field) != &one)
        return Error(ErrorKind::config, "it has two fields named " + one.field,
                     "rename or exclude one");
      tail_ += (&one == part.fields.data() ? "" : ",") + to_json(one.field) + ":";
      if (Result<void> added = add(one, converter); !added) return added;
    }
    tail_ += '}';
    return {};
  }
  Part leaf = part;
  if (converter.replaces_null && !leaf.fallback.is_null()) leaf.if_null = leaf.fallback;
  if (leaf.from == Part::From::json) {
    const List none;
    fill(tail_, leaf, {none, none, none, none});
  } else {
    size_ += tail_.size() + kGapBytes;
    gaps_.push_back({std::exchange(tail_, {}), std::move(leaf)});
  }
  return {};
}

Result<void> Form::prepare_avro(const Part& part, const Converter& converter,
                                const std::string& topic) {
  const Result<Value> tree = avro_schema(part, encoding_, converter);
  Result<avro::Schema> parsed = tree ? avro::parse_schema(*tree) : tree.error();
  if (!parsed) return parsed.error();
  schema = to_json(*tree);
  avro_ = std::move(*parsed);
  // Connect's JSON has the numbers and bytes of logical types already.
  for (const std::unique_ptr<avro::Type>& type : avro_.types) {
    type->logical = avro::Logical::none;
    type->unit_ns = 0;
  }
  const avro::Type& root = *avro_.types.front();
  const bool by_topic = converter.subject == Converter::Subject::topic;
  if (!by_topic && root.kind != avro::Kind::record)
    return Error(ErrorKind::config,
                 "its " + converter.side + " is no record, so it has no name for the subject",
                 "use the TopicNameStrategy");
  subject = (converter.subject == Converter::Subject::record ? "" : topic + "-") +
            (by_topic ? converter.side : root.name);
  return {};
}

void Form::fill(std::string& out, const Part& part, const Content& content) const {
  const auto column = [&](const Value& text) {
    append_connect_json(out, text.is_null() ? part.if_null : text, part.column_type, encoding_);
  };
  const size_t start = out.size();
  switch (part.from) {
    case Part::From::before: column(content.before[part.column]); break;
    case Part::From::after: column(content.after[part.column]); break;
    case Part::From::key: column(content.key[part.column]); break;
    case Part::From::other_key: column(content.other_key[part.column]); break;
    case Part::From::commit_time: append_json(out, content.commit_us * 1000 / part.unit_ns); break;
    case Part::From::read_time: append_json(out, content.read_us * 1000 / part.unit_ns); break;
    case Part::From::xid: append_json(out, content.xid); break;
    case Part::From::lsn: append_json(out, content.lsn); break;
    default: part.is_null() ? column(Value()) : static_cast<void>(out += part.json);
  }
  if (!part.shown_as.empty() && std::string_view(out).substr(start) != "null")
    out.replace(start, kNone, part.shown_as);
}

Result<Value> Form::write(const Content& content) const {
  if (size_ == 0) return Value();
  std::string json;
  json.reserve(size_);
  for (const Gap& gap : gaps_) fill(json += gap.before, gap.part, content);
  json += tail_;
  if (kind_ == Converter::Kind::json)
    return Value(is_json_key_ ? with_java_escapes(std::move(json)) : std::move(json));
  Result<Value> tree = parse_json(json);
  if (!tree || tree->is_null()) return tree;
  if (is_binary_) return Value(Bytes(decode_base64(tree->raw()).value_or("")));
  if (kind_ == Converter::Kind::avro) return avro::write_datum(avro_, *tree, kDatumBytesMax, {});
  return Value(kind_ == Converter::Kind::string ? java_text(*tree) : tree->to_text());
}

}  // namespace drom::capture

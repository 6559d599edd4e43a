// The schemas of columns, as Debezium's PostgresValueConverter and PostgresDefaultValueConverter
// make them. connect_json.cpp writes their values.
#include "base/text.hpp"
#include "connectors/debezium_postgres/records/schemas.hpp"
#include "drom/base/json.hpp"

namespace drom::capture {
namespace {

Part logical_part(const char* type, const std::string& name) {
  return {.type = type, .name = "io.debezium." + name, .version = 1};
}

Part connect_part(const char* type, const std::string& name) {
  return {.type = type, .name = "org.apache.kafka.connect.data." + name, .version = 1};
}

Part decimal_part(const Type& type, Encoding::Decimals mode) {
  if (mode != Encoding::Decimals::precise)
    return {.type = mode == Encoding::Decimals::real ? "double" : "string"};
  if (type.oid == kNumeric && type.modifier < 0) {
    Part out = logical_part("struct", "data.VariableScaleDecimal");
    out.doc = "Variable scaled decimal";
    out.add("scale", {.type = "int32"});
    out.add("value", {.type = "bytes"});
    return out;
  }
  Part out = connect_part("bytes", "Decimal");
  out.parameters.append("scale", std::to_string(type.oid == kMoney ? 2 : scale_of(type.modifier)));
  if (type.oid == kNumeric)
    out.parameters.append("connect.decimal.precision",
                          std::to_string((type.modifier - 4) / 0x10000));
  return out;
}

Part point_part() {
  Part out = logical_part("struct", "data.geometry.Point");
  out.doc = "Geometry (POINT)";
  out.add("x", {.type = "double"});
  out.add("y", {.type = "double"});
  out.add("wkb", {.type = "bytes", .optional = true});
  out.add("srid", {.type = "int32", .optional = true});
  return out;
}

Part string_part(const Type& type, const ColumnFacts& facts) {
  if (!facts.labels.is_null()) {
    Part out = logical_part("string", "data.Enum");
    out.parameters.append("allowed", facts.labels);
    return out;
  }
  for (const char* const name : {"Uuid", "Xml", "Ltree", "Tsvector"})
    if (iequals(facts.type_name, name)) return logical_part("string", std::string("data.") + name);
  const bool known =
      type.textual || is_among(facts.type_name, {"char", "inet", "cidr", "macaddr", "macaddr8",
                                                 "tsrange", "tstzrange", "daterange", "int4range",
                                                 "int8range", "numrange", "isbn"});
  return {.type = known ? "string" : ""};
}

Part scalar_part(const Type& type, const ColumnFacts& facts, const Encoding& encoding) {
  const bool connect = encoding.times == Encoding::Times::connect;
  switch (type.oid) {
    case kBool: return {.type = "boolean"};
    case kInt2: return {.type = "int16"};
    case kInt4: return {.type = "int32"};
    case kInt8:
    case kOid: return {.type = "int64"};
    case kFloat4: return {.type = "float"};
    case kFloat8: return {.type = "double"};
    case kNumeric:
    case kMoney: return decimal_part(type, encoding.decimals);
    case kDate: return connect ? connect_part("int32", "Date") : logical_part("int32", "time.Date");
    case kTime:
      if (connect) return connect_part("int32", "Time");
      return counts_ms(type, encoding) ? logical_part("int32", "time.Time")
                                       : logical_part("int64", "time.MicroTime");
    case kTimestamp:
      if (connect) return connect_part("int64", "Timestamp");
      return logical_part("int64",
                          counts_ms(type, encoding) ? "time.Timestamp" : "time.MicroTimestamp");
    case kTimestamptz: return logical_part("string", "time.ZonedTimestamp");
    case kTimetz: return logical_part("string", "time.ZonedTime");
    case kInterval:
      return encoding.intervals_as_text ? logical_part("string", "time.Interval")
                                        : logical_part("int64", "time.MicroDuration");
    case kBytea: return {.type = encoding.binary == Encoding::Binary::bytes ? "bytes" : "string"};
    case kBit:
    case kVarbit: {
      if (type.modifier == 1) return {.type = "boolean"};
      Part out = logical_part("bytes", "data.Bits");
      out.parameters.append("length",
                            std::to_string(type.modifier < 0 ? INT32_MAX : type.modifier));
      return out;
    }
    case kPoint: return point_part();
    case kJson:
    case kJsonb:
    case kHstore: return logical_part("string", "data.Json");
    default: return string_part(type, facts);
  }
}

// With the digits that the column has after the point. Null if it is no such number.
Value number_text(std::string text, const Type& type) {
  const Result<Value> number = parse_json(text);
  const bool whole = type.oid == kInt2 || type.oid == kInt4 || type.oid == kInt8;
  if (!number || !(whole ? number->is_int() : number->is_number())) return {};
  if (type.oid != kNumeric || type.modifier < 0) return text;
  if (text.find('.') == kNone) text += '.';
  const size_t size =
      text.find('.') + 1 + static_cast<size_t>(std::max(0, scale_of(type.modifier)));
  if (text.find_first_not_of('0', size) != kNone) return {};
  text.resize(size, '0');
  return trim(text, ".");
}

// What Debezium makes up where a column cannot be null.
Value zero_text(const Type& type) {
  if (type.array) return "{}";
  switch (type.oid) {
    case kNumeric: return number_text("0", type);
    case kDate: return "1970-01-01";
    case kTimestamp: return "1970-01-01 00:00:00";
    case kTimestamptz: return "1970-01-01 00:00:00+00";
    case kTime:
    case kTimetz:
    case kInterval: return "00:00:00";
    case kPoint: return "(0,0)";
    case kHstore: return "{}";
    case kBytea: return "";
    default: return is_written_as_text(type.oid) ? "" : "0";
  }
}

bool is_generated(std::string_view sql) {
  const std::string lower = ascii_lower(sql.substr(sql.starts_with('(') ? 1 : 0));
  const size_t end = lower.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_.");
  return (end != kNone && end > 0 && lower[end] == '(') ||
         is_among(lower, {"current_timestamp", "current_time", "current_date", "localtime",
                          "localtimestamp"});
}

// The first text in quotes, or else all.
std::string first_literal(std::string_view sql) {
  if (sql.find('\'') == kNone) return std::string(sql);
  take_field(sql, '\'');
  std::string out(take_field(sql, '\''));
  while (sql.starts_with('\'')) {
    sql.remove_prefix(1);
    out.append("'").append(take_field(sql, '\''));
  }
  return out;
}

Value default_text(const Type& type, const ColumnFacts& facts) {
  const std::string &sql = facts.default_sql, &name = facts.type_name;
  if (sql.empty() || sql.starts_with("NULL::") || type.array) return {};
  const bool generated = is_generated(sql);
  const std::string text = generated ? zero_text(type).to_text() : first_literal(sql);
  if (is_among(name, {"int2", "int4", "int8", "float4", "float8", "numeric"}))
    return number_text(text, type);
  if (name == "bool") return text == "true" ? "t" : "f";
  if (is_among(name, {"json", "jsonb"})) return generated ? "{}" : text;
  if (is_among(name, {"text", "varchar", "bpchar", "xml"})) return text;
  if (!generated && !sql.starts_with('\'')) return {};
  if (name == "uuid") return generated ? "00000000-0000-0000-0000-000000000000" : text;
  if (is_among(name, {"bit", "varbit", "date", "time", "timestamp", "timestamptz", "interval"}))
    return text;
  return facts.labels.is_null() || generated ? Value() : Value(text);
}

}  // namespace

Part column_part(const Type& type, const ColumnFacts& facts, const Encoding& encoding) {
  Part out = scalar_part(type, facts, encoding);
  if (type.array && !out.type.empty()) {
    out.optional = facts.labels.is_null();
    out = Part{.type = "array", .fields = {out}};
  }
  out.column_type = type;
  out.optional = !facts.required;
  if (out.type != "struct" && (encoding.enum_defaults || facts.labels.is_null()))
    out.fallback = default_text(type, facts);
  if (facts.required) out.if_null = out.fallback.is_null() ? zero_text(type) : out.fallback;
  // This one has no digits after the second.
  if (facts.required && out.fallback.is_null() && type.oid == kTimestamptz && !type.array)
    out.if_null = "1970-01-01T00:00:00Z";
  return out;
}

}  // namespace drom::capture

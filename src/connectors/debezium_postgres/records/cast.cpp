#include "connectors/debezium_postgres/records/cast.hpp"

#include "base/text.hpp"

namespace drom::capture {
namespace {

constexpr int kPlainScaleMax = 6;  // beyond it, Java writes small decimals with an exponent

// Makes the part write its content as `type`. False if it cannot.
bool retype_content(Part& part, const std::string& type) {
  const auto is_integer = [](std::string_view one) {
    return is_among(one, {"int16", "int32", "int64"});
  };
  if (part.type == type || (is_integer(part.type) && is_integer(type) && part.type < type))
    return true;
  if (!part.shown_as.empty()) return false;
  if (type == "boolean" && is_among(part.json, {R"("true")", R"("false")"})) {
    part.json = std::string(trim(part.json, "\""));
    return true;
  }
  Type& column = part.column_type;
  const bool decimal = column.oid == kNumeric && part.name == kConnectDecimal;
  const bool whole =
      !column.array && (column.oid == kInt2 || column.oid == kInt4 || column.oid == kInt8);
  const int scale = decimal ? scale_of(column.modifier) : 0;
  if (!decimal && !whole) return false;
  if (type != "double" && (type != "string" || scale < 0 || scale > kPlainScaleMax)) return false;
  column = {type == "double" ? kFloat8 : kText};
  return true;
}

}  // namespace

Result<void> cast_field(Part& part, const std::string& type) {
  if (!retype_content(part, type))
    return Error(ErrorKind::config,
                 "it cannot cast the field " + part.field + " from " + part.type + " to " + type,
                 std::string(kCasts) + "; write other casts as steps of the route");
  part.type = type;
  part.name.clear();
  part.version = 0;
  part.parameters = {};
  return {};
}

}  // namespace drom::capture

#include "sql/sqlite/sqlite_names.hpp"

#include <sqlite3.h>

#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"

namespace drom::sql {
namespace {

std::string_view literal_of(sqlite3_value* value) {
  const auto* const text = reinterpret_cast<const char*>(sqlite3_value_text(value));
  return {text, static_cast<size_t>(sqlite3_value_bytes(value))};
}

// FNV-1a, folded.
void drom_hash(sqlite3_context* context, int /*count*/, sqlite3_value** values) {
  const uint64_t hash = fnv1a(literal_of(values[0]));
  sqlite3_result_int64(context, static_cast<int64_t>((hash ^ hash >> 53) & ((1ULL << 53) - 1)));
}

void drom_unquote(sqlite3_context* context, int /*count*/, sqlite3_value** values) {
  const std::string_view literal = literal_of(values[0]);
  std::string out;
  int64_t integer = 0;
  double real = 0;
  if (literal.starts_with('\'')) {
    out = replace_all(literal.substr(1, literal.size() - 2), "''", "'");
    sqlite3_result_text64(context, out.data(), out.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
  } else if (literal.starts_with("X'")) {
    out = from_hex(literal.substr(2, literal.size() - 3)).value_or("");
    sqlite3_result_blob64(context, out.data(), out.size(), SQLITE_TRANSIENT);
  } else if (to_number(literal, integer)) {
    sqlite3_result_int64(context, integer);
  } else if (to_number(literal, real)) {
    sqlite3_result_double(context, real);
  }
}

}  // namespace

void add_name_functions(sqlite3* db) {
  constexpr int kFlags = SQLITE_UTF8 | SQLITE_DETERMINISTIC;
  sqlite3_create_function_v2(db, "drom_hash", 1, kFlags, nullptr, drom_hash, nullptr, nullptr,
                             nullptr);
  sqlite3_create_function_v2(db, "drom_unquote", 1, kFlags, nullptr, drom_unquote, nullptr, nullptr,
                             nullptr);
}

}  // namespace drom::sql

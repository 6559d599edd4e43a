#include "sql/sqlserver/odbc.hpp"

#include <unistr.h>

#include <bit>

#include "base/utf8.hpp"

namespace drom::sql {

OdbcHandle make_handle(SQLSMALLINT type, SQLHANDLE parent) {
  SQLHANDLE made = nullptr;
  return {SQL_SUCCEEDED(SQLAllocHandle(type, parent, &made)) ? made : nullptr, OdbcFree{type}};
}

OdbcHandle make_environment() {
  OdbcHandle out = make_handle(SQL_HANDLE_ENV, nullptr);
  if (out) SQLSetEnvAttr(out.get(), SQL_ATTR_ODBC_VERSION, as_attribute(SQL_OV_ODBC3), 0);
  return out;
}

// A batch with an error can end in SQL_SUCCESS_WITH_INFO.
std::vector<Diagnostic> errors_of(const OdbcHandle& handle, SQLRETURN code) {
  std::vector<Diagnostic> out, warnings;
  if (code == SQL_SUCCESS) return out;
  constexpr SQLSMALLINT kTextMax = 2048;
  std::u16string state(6, 0), text(kTextMax, 0);
  SQLINTEGER number = 0;
  SQLSMALLINT size = 0;
  for (SQLSMALLINT i = 1;
       SQL_SUCCEEDED(SQLGetDiagRecW(handle.get_deleter().type, handle.get(), i, wide(state),
                                    &number, wide(text), kTextMax, &size));
       ++i)
    (state.starts_with(u"01") || state.starts_with(u"00") ? warnings : out)
        .push_back({from_utf16(state.substr(0, 5)), number,
                    valid_utf8(from_utf16(text.substr(0, text.find(u'\0'))))});
  // The driver manager reports a missing driver as a warning.
  if (out.empty() && !SQL_SUCCEEDED(code) && code != SQL_NO_DATA)
    out.push_back(
        {"08S01", 0,
         warnings.empty() ? "the driver has failed without a reason" : warnings.back().text});
  return out;
}

SQLPOINTER as_attribute(uintptr_t number) { return std::bit_cast<SQLPOINTER>(number); }

std::string from_utf16(std::u16string_view text) {
  std::string out;
  out.reserve(text.size());
  const auto* const units = reinterpret_cast<const uint16_t*>(text.data());
  for (size_t at = 0; at < text.size();) {
    ucs4_t code = text[at];
    const int size = code < 0x80 ? 1 : u16_mbtoucr(&code, units + at, text.size() - at);
    if (code < 0x80)
      out += static_cast<char>(code);
    else if (size > 0)
      append_utf8(out, code);
    else
      out += {'\xED', static_cast<char>(0x80U | (text[at] >> 6U & 0x3FU)),
              static_cast<char>(0x80U | (text[at] & 0x3FU))};
    at += static_cast<size_t>(std::max(size, 1));
  }
  return out;
}

}  // namespace drom::sql

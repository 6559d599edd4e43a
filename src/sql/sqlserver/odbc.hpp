// Handles, diagnostics and texts of ODBC. Texts are UTF-16, which no locale changes. Any thread.
#pragma once

#include <sql.h>
#include <sqlext.h>
#include <sqlucode.h>

#include <memory>
#include <string>
#include <vector>

#include "base/utf8.hpp"
#include "sql/sqlserver/sqlserver_error.hpp"

namespace drom::sql {

struct OdbcFree {
  SQLSMALLINT type;
  void operator()(SQLHANDLE handle) const { SQLFreeHandle(type, handle); }
};
using OdbcHandle = std::unique_ptr<void, OdbcFree>;

// Null if it fails.
OdbcHandle make_handle(SQLSMALLINT type, SQLHANDLE parent);
OdbcHandle make_environment();

// What the last call on the handle has reported, without warnings. Never empty after SQL_ERROR.
std::vector<Diagnostic> errors_of(const OdbcHandle& handle, SQLRETURN code);

// ODBC passes numbers as pointers.
SQLPOINTER as_attribute(uintptr_t number);

// Half of a surrogate pair keeps its number, in three bytes that are no valid UTF-8.
std::string from_utf16(std::u16string_view text);
inline SQLWCHAR* wide(std::u16string& text) { return reinterpret_cast<SQLWCHAR*>(text.data()); }

}  // namespace drom::sql

// Reads the forms that browsers send: application/x-www-form-urlencoded, and multipart/form-data
// (RFC 7578). Strict: what is no clean form is refused as a whole. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "drom/base/error.hpp"
#include "drom/base/value.hpp"

namespace drom::http {

bool is_form(std::string_view content_type);

// curl -d, PowerShell, PHP and Java say that it is a form whatever they send. No form begins like
// JSON or XML, as it would have escapes there, and none is a bare word. The type that is right;
// empty: it is a form.
std::string_view type_of_mislabelled(std::string_view content_type, std::string_view body);
// The same with escapes (curl --data-urlencode, URLSearchParams): a name like JSON, and nothing
// else. Null: it is a form.
const std::string* escaped_json(const Object& form);

// An entry per name: a text; a file as an object with fileName, contentType and content (bytes); a
// list of them when the name comes more than once. Errors: data.
Result<Object> read_form(std::string_view content_type, std::string body);

}  // namespace drom::http

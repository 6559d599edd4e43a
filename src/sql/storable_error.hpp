// The form in which all tables keep the text of an error. Pure.
#pragma once

#include <string>

namespace drom::sql {

// Makes an error text storable in every database: UTF-8 without NUL, at most 2000 bytes, cut at a
// character boundary. Errors can quote arbitrary data from a broker or server.
std::string storable_error(std::string text);

}  // namespace drom::sql

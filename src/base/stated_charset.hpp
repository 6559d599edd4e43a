// What bytes say about their own character set. Implemented in charset.cpp. Pure; any thread.
#pragma once

#include <string_view>

namespace drom {

// The charset of a leading byte order mark, or "". It also overrules a charset that was named.
std::string_view marked_charset(std::string_view bytes);

// The encoding in a leading XML declaration, or "". The result points into `bytes`.
std::string_view declared_charset(std::string_view bytes);

// By byte order mark, else as an XML document states it; "" if the bytes state nothing.
std::string_view stated_charset(std::string_view bytes);

// True if some bytes are a UTF-8 character that windows-1252 text does not form by accident.
bool has_utf8_letters(std::string_view bytes);

}  // namespace drom
